#include "runtime/sidecars/plugins/duck/batch_writer.h"

#include <charconv>
#include <cmath>
#include <cstring>

#include "kernel/data/varint.h"

namespace m31::duck {
namespace {

using data::ColumnKind;
using Rows = std::span<const std::uint64_t>;

struct DuckList {
  std::uint64_t offset, size;
};
struct DuckHuge {  // It is not aligned as an __int128 is.
  std::uint64_t low;
  std::int64_t high;
};

std::string uuid_text(DuckHuge id) {
  // DuckDB flips the first bit, so that they sort as their texts do.
  const auto bits =
      static_cast<unsigned __int128>(static_cast<std::uint64_t>(id.high) ^ std::uint64_t{1} << 63) << 64 | id.low;
  std::string text;
  for (int digit = 0; digit < 32; ++digit) {
    if (digit == 8 || digit == 12 || digit == 16 || digit == 20) text += '-';
    text += "0123456789abcdef"[static_cast<unsigned>(bits >> (124 - 4 * digit)) & 15];
  }
  return text;
}

class ColumnWriter {
 public:
  ColumnWriter(void* vector, const SchemaNode& schema, SentColumn& column, Rows rows, std::string& to)
      : vector_(vector),
        type_(owned_type(call<void*>("duckdb_vector_get_column_type", vector))),
        values_(call<void*>("duckdb_vector_get_data", vector)),
        valid_(call<const std::uint64_t*>("duckdb_vector_get_validity", vector)),
        schema_(schema),
        column_(column),
        rows_(rows),
        to_(to) {}

  void write() {
    using enum TypeId;
    switch (id_of(type_.get())) {
      case boolean:
        return begin(ColumnKind::boolean).numbers<std::uint8_t>();
      case null:
        return void(begin(ColumnKind::none));
      case int8:
        return begin(ColumnKind::integer).numbers<std::int8_t>();
      case int16:
        return begin(ColumnKind::integer).numbers<std::int16_t>();
      case int32:
        return begin(ColumnKind::integer).numbers<std::int32_t>();
      case int64:
        return begin(ColumnKind::integer).numbers<std::int64_t>();
      case uint8:
        return begin(ColumnKind::integer).numbers<std::uint8_t>();
      case uint16:
        return begin(ColumnKind::integer).numbers<std::uint16_t>();
      case uint32:
        return begin(ColumnKind::integer).numbers<std::uint32_t>();
      case uint64:
        return begin(ColumnKind::wide_integer).numbers<std::uint64_t, __int128>();
      case int128:
        return begin(ColumnKind::wide_integer).numbers<DuckHuge, DuckHuge>();
      case float32:
        return begin(ColumnKind::real).numbers<float, double>();
      case float64:
        begin(ColumnKind::real);
        return schema_.is_wide_decimal ? wide_decimals() : numbers<double, double>();
      case date:
        return begin(ColumnKind::date).numbers<std::int32_t>();
      case timestamp_s:
        return times(1);
      case timestamp_ms:
        return times(1'000);
      case timestamp:
      case timestamp_tz:
        return times(1'000'000);
      case timestamp_ns:
      case timestamp_tz_ns:
        return times(1'000'000'000);
      case time:
        return begin(ColumnKind::duration).fill<std::int64_t>([&](std::uint64_t row) {
          return 1000 * at<std::uint64_t>(row);
        });
      case time_ns:
        return begin(ColumnKind::duration).numbers<std::int64_t>();
      case decimal:
        return decimals();
      case uuid:
        return begin(ColumnKind::text).texts([&](std::uint64_t row) { return uuid_text(at<DuckHuge>(row)); });
      case varchar:
        return begin(ColumnKind::text).strings();
      case blob:
        return begin(ColumnKind::bytes).strings();
      case list:
        return begin(ColumnKind::list).items();
      case map:
        return begin(ColumnKind::map).items();
      case structure:
        return begin(ColumnKind::record).fields();
      default:
        throw Error("a column has an unknown type");
    }
  }

 private:
  bool is_valid(std::uint64_t row) const { return !valid_ || (valid_[row / 64] >> row % 64 & 1) != 0; }
  template <class Value>
  const Value& at(std::uint64_t row) const {
    return static_cast<const Value*>(values_)[row];
  }

  ColumnWriter& begin(ColumnKind kind) {
    (to_ += static_cast<char>(kind)) += static_cast<char>(valid_ != nullptr);
    if (!valid_) return *this;
    std::string bits((rows_.size() + 7) / 8, '\0');
    for (std::size_t i = 0; i < rows_.size(); ++i)
      if (is_valid(rows_[i])) bits[i / 8] = static_cast<char>(bits[i / 8] | 1 << i % 8);
    to_ += bits;
    return *this;
  }

  template <class Sent, class Make>
  void fill(Make make) {
    to_.resize(to_.size() + rows_.size() * sizeof(Sent));
    char* next = to_.data() + to_.size() - rows_.size() * sizeof(Sent);
    for (const std::uint64_t row : rows_) {
      const auto value = static_cast<Sent>(make(row));  // NOLINT(bugprone-signed-char-misuse): a TINYINT has a sign
      std::memcpy(next, &value, sizeof value);
      next += sizeof value;
    }
  }
  template <class Stored, class Sent = std::int64_t>
  void numbers() {
    fill<Sent>([&](std::uint64_t row) { return at<Stored>(row); });
  }

  void times(std::uint64_t units_per_second) {
    begin(ColumnKind::time);
    data::write_varint(units_per_second, to_);
    numbers<std::int64_t>();
  }

  void decimals() {
    begin(ColumnKind::decimal);
    data::write_varint(call<std::uint8_t>("duckdb_decimal_scale", type_.get()), to_);
    switch (call<TypeId>("duckdb_decimal_internal_type", type_.get())) {
      case TypeId::int16:
        return numbers<std::int16_t, __int128>();
      case TypeId::int32:
        return numbers<std::int32_t, __int128>();
      case TypeId::int64:
        return numbers<std::int64_t, __int128>();
      default:
        return numbers<DuckHuge, DuckHuge>();
    }
  }

  // DuckDB rounds up to four times on its way to a DOUBLE, so that 1.5 arrives as 1.4999999999999998. That error is
  // smaller than half a unit of the 15th digit.
  void wide_decimals() {
    constexpr int exact_digits = 15;
    constexpr double relative_error_max = 5e-16;
    fill<double>([&](std::uint64_t row) {
      const double given = is_valid(row) ? at<double>(row) : 0;
      char text[32];
      double rounded = given;
      std::from_chars(text, std::to_chars(text, std::end(text), given, std::chars_format::general, exact_digits).ptr,
                      rounded);
      const bool is_short = std::fabs(rounded - given) <= std::fabs(given) * relative_error_max;
      column_.has_lost_digits |= !is_short;
      return is_short ? rounded : given;
    });
  }

  // A batch whose ends overflow is far too large to be sent, and is written again in parts.
  template <class Text>
  void texts(Text text) {
    std::uint64_t end = 0;
    fill<std::uint32_t>([&](std::uint64_t row) { return end += is_valid(row) ? text(row).size() : 0; });
    std::size_t next = to_.size();
    to_.resize(next + end);
    for (const std::uint64_t row : rows_)
      if (is_valid(row)) next += text(row).copy(to_.data() + next, end);
  }
  void strings() {
    texts([&](std::uint64_t row) { return at<DuckString>(row).view(); });
  }

  void items() {
    std::vector<std::uint64_t> items;
    fill<std::uint32_t>([&](std::uint64_t row) {
      for (std::uint64_t i = 0; is_valid(row) && i < at<DuckList>(row).size; ++i)
        items.push_back(at<DuckList>(row).offset + i);
      return items.size();
    });
    ColumnWriter(call<void*>("duckdb_list_vector_get_child", vector_), schema_, column_, items, to_).write();
  }

  void fields() {
    const auto count = call<std::uint64_t>("duckdb_struct_type_child_count", type_.get());
    data::write_varint(count, to_);
    for (std::uint64_t i = 0; i < count; ++i) {
      char* const name = call<char*>("duckdb_struct_type_child_name", type_.get(), i);
      data::write_sized(schema_.name_of_field(i, count, name), to_);
      call("duckdb_free", name);
      ColumnWriter(call<void*>("duckdb_struct_vector_get_child", vector_, i), schema_.field(i, count), column_, rows_,
                   to_)
          .write();
    }
  }

  void* const vector_;
  const Owned type_;
  const void* const values_;
  const std::uint64_t* const valid_;  // It is null if no row is.
  const SchemaNode& schema_;
  SentColumn& column_;  // The vector is this column, or a part of it.
  const Rows rows_;
  std::string& to_;
};

}  // namespace

bool can_write_column(void* type) {
  const auto can_write = [](void* part) { return can_write_column(owned_type(part).get()); };
  const TypeId id = id_of(type);
  if (id == TypeId::list) return can_write(call<void*>("duckdb_list_type_child_type", type));
  if (id == TypeId::map)
    return can_write(call<void*>("duckdb_map_type_key_type", type)) &&
           can_write(call<void*>("duckdb_map_type_value_type", type));
  if (id == TypeId::structure) {
    for (std::uint64_t i = 0; i < call<std::uint64_t>("duckdb_struct_type_child_count", type); ++i)
      if (!can_write(call<void*>("duckdb_struct_type_child_type", type, i))) return false;
    return true;
  }
  return (id >= TypeId::boolean && id <= TypeId::timestamp_ns && id != TypeId::interval) || id == TypeId::uuid ||
         id == TypeId::timestamp_tz || id == TypeId::time_ns || id == TypeId::timestamp_tz_ns || id == TypeId::null;
}

void write_chunk(void* chunk, std::vector<SentColumn>& columns, Rows rows, std::string& to) {
  (to += static_cast<char>(ColumnKind::record)) += '\0';
  data::write_varint(columns.size(), to);
  std::uint64_t next = 0;
  for (SentColumn& column : columns) {
    data::write_sized(column.name, to);
    if (column.schema)
      ColumnWriter(call<void*>("duckdb_data_chunk_get_vector", chunk, next++), *column.schema, column, rows, to)
          .write();
    else
      (to += static_cast<char>(ColumnKind::none)) += '\0';
  }
}

}  // namespace m31::duck
