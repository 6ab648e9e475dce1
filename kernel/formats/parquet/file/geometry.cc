#include "kernel/formats/parquet/file/geometry.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>

#include "kernel/data/json_events.h"
#include "kernel/formats/parquet/file/cursor.h"

namespace m31::parquet {
namespace {

// It looks for {"columns": {NAME: {"encoding": "WKB"}}}.
class GeometryColumns final : public data::JsonEvents {
 public:
  explicit GeometryColumns(Field& root) : root_(root) {}

 private:
  void text(std::string_view value) override {
    if (keys_.size() != 3 || keys_[0] != "columns" || keys_[2] != "encoding" || value != "WKB") return;
    const auto column = std::ranges::find(root_.parts, keys_[1], &Field::name);
    if (column != root_.parts.end() && column->kind == Field::Kind::bytes) column->kind = Field::Kind::geometry;
  }
  void begin_object() override { keys_.emplace_back(); }
  void key(std::string_view name) override { keys_.back() = name; }
  void end_object() override { keys_.pop_back(); }
  void none() override {}
  void boolean(bool) override {}
  void integer(std::int64_t) override {}
  void real(double) override {}
  void begin_list() override {}
  void end_list() override {}
  bool unusual_number(std::string_view) override { return true; }

  Field& root_;
  std::vector<std::string> keys_;
};

class GeometryWriter {
 public:
  explicit GeometryWriter(std::string_view stored) : in_(stored) {}
  std::string text() && {
    add_geometry(Shape::collection, 0);
    return std::move(text_);
  }

 private:
  enum class Shape : std::uint8_t { point = 1, line, polygon, points, lines, polygons, collection };

  template <class Bits>
  Bits take() {
    return is_little_endian_ ? in_.fixed<Bits>() : std::byteswap(in_.fixed<Bits>());
  }

  template <class AddItem>
  void add_list(AddItem add_item) {
    const auto count = take<std::uint32_t>();
    for (std::uint32_t i = 0; i < count; ++i) {
      text_ += i == 0 ? "(" : ", ";
      add_item();
    }
    text_ += count == 0 ? "EMPTY" : ")";
  }

  // An empty point is stored with NaN for each coordinate.
  void add_position(unsigned dimensions, bool has_brackets) {
    std::array<double, 4> position{};
    for (unsigned i = 0; i < dimensions; ++i) position[i] = std::bit_cast<double>(take<std::uint64_t>());
    if (std::isnan(position[0]) && std::isnan(position[1])) return void(text_ += "EMPTY");
    text_ += has_brackets ? "(" : "";
    for (unsigned i = 0; i < dimensions; ++i) text_ += fmt::format("{}{}", i > 0 ? " " : "", position[i]);
    text_ += has_brackets ? ")" : "";
  }

  // The thousands of a type say whether positions have a height, a measure or both. PostGIS has flags for that.
  void add_geometry(Shape outer, unsigned depth) {
    constexpr std::array names{"POINT",           "LINESTRING",   "POLYGON",           "MULTIPOINT",
                               "MULTILINESTRING", "MULTIPOLYGON", "GEOMETRYCOLLECTION"};
    constexpr std::array suffixes{" ", " Z ", " M ", " ZM "};
    is_little_endian_ = in_.fixed<std::uint8_t>() == 1;
    const auto type = take<std::uint32_t>();
    if ((type >> 29 & 1) != 0) take<std::uint32_t>();  // This is the number of a coordinate system.
    const unsigned number = (type & 0xffff) % 1000, extras = (type & 0xffff) / 1000 | type >> 31 | (type >> 29 & 2);
    if (number - 1 >= names.size() || extras >= suffixes.size() || depth > field_depth_max)
      fail_damaged("a geometry is malformed");
    if (outer == Shape::collection) (text_ += names[number - 1]) += suffixes[extras];
    const auto shape = static_cast<Shape>(number);
    const unsigned dimensions = 2 + std::popcount(extras);
    const auto add_line = [&] { add_list([&] { add_position(dimensions, false); }); };
    if (shape == Shape::point)
      add_position(dimensions, outer == Shape::collection);
    else if (shape == Shape::line)
      add_line();
    else if (shape == Shape::polygon)
      add_list(add_line);
    else
      add_list([&] { add_geometry(shape, depth + 1); });
  }

  Cursor in_;
  bool is_little_endian_ = true;
  std::string text_;
};

}  // namespace

void mark_geometries(std::string_view metadata, Field& root) {
  std::string text(metadata);
  GeometryColumns columns(root);
  std::ignore = data::read_json(text.data(), text.size(), columns);
}

std::string geometry_text(std::string_view stored) { return GeometryWriter(stored).text(); }

}  // namespace m31::parquet
