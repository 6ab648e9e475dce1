#include "runtime/sidecars/plugins/duck/batch_writer.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <optional>
#include <type_traits>

#include "kernel/data/batch_values.h"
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

struct DuckInterval {
  std::int32_t months, days;
  std::int64_t us;

  // Returns nothing unless it is a Duration.
  std::optional<std::int64_t> nanoseconds() const {
    const __int128 ns = 1000 * (__int128{days} * 86'400'000'000 + us);
    return months == 0 && ns == static_cast<std::int64_t>(ns) ? std::optional<std::int64_t>(ns) : std::nullopt;
  }
};

std::string taken_string(char* made) {
  std::string text = made ? made : "";
  call("duckdb_free", made);
  return text;
}

// DuckDB flips the first bit, so that they sort as their texts do.
std::string uuid_text(DuckHuge id) {
  const std::uint64_t halves[] = {std::byteswap(static_cast<std::uint64_t>(id.high) ^ std::uint64_t{1} << 63),
                                  std::byteswap(id.low)};
  return data::uuid_text({reinterpret_cast<const char*>(halves), sizeof halves});
}

class ColumnWriter {
 public:
  ColumnWriter(void* vector, Rows rows, bool is_run, std::string& to)
      : vector_(vector),
        type_(owned_type(call<void*>("duckdb_vector_get_column_type", vector))),
        values_(call<void*>("duckdb_vector_get_data", vector)),
        valid_(call<const std::uint64_t*>("duckdb_vector_get_validity", vector)),
        rows_(rows),
        is_run_(is_run),
        to_(to) {}

  void write() {
    using enum TypeId;
    switch (const TypeId id = id_of(type_.get())) {
      case boolean:
        return begin(ColumnKind::boolean).bits([&](std::uint64_t row) { return at<std::uint8_t>(row) != 0; });
      case null:
        (to_ += static_cast<char>(ColumnKind::none)) += '\1';
        return bits([](std::uint64_t) { return false; });
      case int8:
        return begin(ColumnKind::integer).integers<std::int8_t>();
      case int16:
        return begin(ColumnKind::integer).integers<std::int16_t>();
      case int32:
        return begin(ColumnKind::integer).integers<std::int32_t>();
      case int64:
        return begin(ColumnKind::integer).integers<std::int64_t>();
      case uint8:
        return begin(ColumnKind::integer).integers<std::uint8_t>();
      case uint16:
        return begin(ColumnKind::integer).integers<std::uint16_t>();
      case uint32:
        return begin(ColumnKind::integer).integers<std::uint32_t>();
      case uint64:
        return begin(ColumnKind::integer).integers<std::uint64_t>();
      case int128:
        return begin(ColumnKind::integer).huge_integers();
      case float32:
        return begin(ColumnKind::real).fill<double>([&](std::uint64_t row) { return data::widened(at<float>(row)); });
      case float64:
        return begin(ColumnKind::real).numbers<double, double>();
      case date:
        return begin(ColumnKind::date).integers<std::int32_t>();
      case interval:
        return intervals();
      case timestamp_s:
        return times(1, false);
      case timestamp_ms:
        return times(1'000, false);
      case timestamp:
      case timestamp_tz:
        return times(1'000'000, id == timestamp_tz);
      case timestamp_ns:
      case timestamp_tz_ns:
        return times(1'000'000'000, id == timestamp_tz_ns);
      case time:
        return begin(ColumnKind::time_of_day).width(8).fill<std::int64_t>([&](std::uint64_t row) {
          return 1000 * at<std::uint64_t>(row);
        });
      case time_ns:
        return begin(ColumnKind::time_of_day).integers<std::int64_t>();
      case decimal:
        return decimals();
      case uuid:
        return texts([&](std::uint64_t row) { return uuid_text(at<DuckHuge>(row)); });
      case enumeration:
        return enumerations();
      case varchar: {
        const bool is_json = taken_string(call<char*>("duckdb_logical_type_get_alias", type_.get())) == "JSON";
        return begin(is_json ? ColumnKind::json : ColumnKind::text).strings();
      }
      case blob:
        return begin(ColumnKind::bytes).strings();
      case list:
      case array:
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

  // Returns room for so many bytes.
  char* extend(std::size_t size) {
    const std::size_t end = to_.size() + size;
    to_.resize_and_overwrite(end, [end](char*, std::size_t) { return end; });
    return to_.data() + end - size;
  }

  template <class Test>
  void bits(Test test) {
    char* const bytes = extend((rows_.size() + 7) / 8);
    std::fill_n(bytes, (rows_.size() + 7) / 8, 0);
    for (std::size_t i = 0; i < rows_.size(); ++i)
      bytes[i / 8] = static_cast<char>(bytes[i / 8] | (test(rows_[i]) ? 1 : 0) << i % 8);
  }

  ColumnWriter& begin(ColumnKind kind) {
    const bool has_same_bits = valid_ && is_run_ && !rows_.empty() && rows_[0] == 0;
    if (has_same_bits && std::all_of(valid_, valid_ + (rows_.size() + 63) / 64, [](auto word) { return ~word == 0; }))
      valid_ = nullptr;
    (to_ += static_cast<char>(kind)) += static_cast<char>(valid_ != nullptr);
    if (valid_ && has_same_bits)
      to_.append(reinterpret_cast<const char*>(valid_), (rows_.size() + 7) / 8);
    else if (valid_)
      bits([&](std::uint64_t row) { return is_valid(row); });
    return *this;
  }

  ColumnWriter& width(std::size_t bytes) {
    to_ += static_cast<char>(bytes);
    return *this;
  }

  // The compiler turns the loop over consecutive rows into vector instructions.
  template <class Visit>
  void for_each_row(Visit visit) const {
    if (!is_run_ || rows_.empty()) return void(std::ranges::for_each(rows_, visit));
    for (std::uint64_t row = rows_[0], end = row + rows_.size(); row < end; ++row) visit(row);
  }

  template <class Sent, class Make>
  void fill(Make make) {
    for_each_row([next = extend(rows_.size() * sizeof(Sent)), make](std::uint64_t row) mutable {
      const auto value = static_cast<Sent>(make(row));  // NOLINT(bugprone-signed-char-misuse): a TINYINT has a sign
      std::memcpy(next, &value, sizeof value);
      next += sizeof value;
    });
  }
  template <class Stored, class Sent>
  void numbers() {
    fill<Sent>([values = static_cast<const Stored*>(values_)](std::uint64_t row) { return values[row]; });
  }

  // Each byte has to pass through a pipe, so they get the least width that holds them all.
  template <class Stored>
  void integers() {
    using Bits = std::make_unsigned_t<Stored>;
    Bits all = 0;
    for_each_row([&all, values = static_cast<const Stored*>(values_)](std::uint64_t row) {
      all |= static_cast<Bits>(values[row] ^ (std::is_signed_v<Stored> ? values[row] >> (8 * sizeof(Stored) - 1) : 0));
    });
    const std::uint64_t magnitude = all;
    if (magnitude <= INT8_MAX) return width(1).numbers<Stored, std::int8_t>();
    if (magnitude <= INT16_MAX) return width(2).numbers<Stored, std::int16_t>();
    if (magnitude <= INT32_MAX) return width(4).numbers<Stored, std::int32_t>();
    magnitude <= INT64_MAX ? width(8).numbers<Stored, std::int64_t>() : width(16).numbers<Stored, __int128>();
  }
  void huge_integers() {
    const auto fits = [&](std::uint64_t row) {
      return !is_valid(row) || at<DuckHuge>(row).high == static_cast<std::int64_t>(at<DuckHuge>(row).low) >> 63;
    };
    if (!std::ranges::all_of(rows_, fits)) return width(16).numbers<DuckHuge, DuckHuge>();
    width(8).fill<std::uint64_t>([&](std::uint64_t row) { return at<DuckHuge>(row).low; });
  }

  void times(std::uint64_t units_per_second, bool has_zone) {
    begin(has_zone ? ColumnKind::time : ColumnKind::zoned_time);
    if (!has_zone) data::write_sized("", to_);
    data::write_varint(units_per_second, to_);
    integers<std::int64_t>();
  }

  void decimals() {
    begin(ColumnKind::decimal);
    data::write_varint(call<std::uint8_t>("duckdb_decimal_scale", type_.get()), to_);
    switch (call<TypeId>("duckdb_decimal_internal_type", type_.get())) {
      case TypeId::int16:
        return integers<std::int16_t>();
      case TypeId::int32:
        return integers<std::int32_t>();
      case TypeId::int64:
        return integers<std::int64_t>();
      default:
        return huge_integers();
    }
  }

  // Writes the offsets, and returns the number of bytes. A batch whose offsets overflow is far too large to be sent,
  // and is written again in parts.
  template <class Size>
  std::uint64_t offsets(Size size_of) {
    std::uint64_t end = 0;
    to_.append(sizeof(std::uint32_t), '\0');
    fill<std::uint32_t>([&](std::uint64_t row) { return end += is_valid(row) ? size_of(row) : 0; });
    return end;
  }
  template <class Make>
  void texts(Make text_of) {
    std::string all;
    begin(ColumnKind::text).offsets([&](std::uint64_t row) {
      const std::size_t before = all.size();
      return (all += text_of(row)).size() - before;
    });
    to_ += all;
  }
  void enumerations() {
    const auto stored = call<TypeId>("duckdb_enum_internal_type", type_.get());
    texts([&](std::uint64_t row) {
      const std::uint64_t number = stored == TypeId::uint8    ? at<std::uint8_t>(row)
                                   : stored == TypeId::uint16 ? at<std::uint16_t>(row)
                                                              : at<std::uint32_t>(row);
      return taken_string(call<char*>("duckdb_enum_dictionary_value", type_.get(), number));
    });
  }

  // Those with months, which have no fixed length, become strings.
  void intervals() {
    const auto is_text = [&](std::uint64_t row) { return is_valid(row) && !at<DuckInterval>(row).nanoseconds(); };
    std::vector<std::uint64_t> parts[2];
    for (const std::uint64_t row : rows_) parts[is_text(row) ? 1 : 0].push_back(row);
    if (parts[1].empty())
      return begin(ColumnKind::duration).width(8).fill<std::int64_t>([&](std::uint64_t row) {
        return at<DuckInterval>(row).nanoseconds().value_or(0);
      });
    if (parts[0].empty())
      return texts([&](std::uint64_t row) {
        const Owned value(call<void*>("duckdb_create_interval", at<DuckInterval>(row)), "duckdb_destroy_value");
        return taken_string(call<char*>("duckdb_get_varchar", value.get()));
      });
    ((to_ += static_cast<char>(ColumnKind::mixed)) += '\0') += static_cast<char>(std::size(parts));
    width(1).fill<std::int8_t>(is_text);
    for (const Rows part : parts) ColumnWriter(vector_, part, false, to_).write();
  }

  void strings() {
    const auto* const values = static_cast<const DuckString*>(values_);
    char* next = extend(offsets([values](std::uint64_t row) { return values[row].size; }) + sizeof(DuckString));
    for (const std::uint64_t row : rows_) {
      if (!is_valid(row)) continue;
      const DuckString& text = values[row];
      // A copy of a fixed size needs no call.
      text.size <= sizeof text.bytes ? std::memcpy(next, text.bytes, sizeof text.bytes)
                                     : std::memcpy(next, text.view().data(), text.view().size());
      next += text.size;
    }
    to_.resize(to_.size() - sizeof(DuckString));
  }

  void items() {
    const bool is_array = id_of(type_.get()) == TypeId::array;
    const std::uint64_t length = is_array ? call<std::uint64_t>("duckdb_array_type_array_size", type_.get()) : 0;
    std::vector<std::uint64_t> items;
    offsets([&](std::uint64_t row) {
      const DuckList list = is_array ? DuckList{row * length, length} : at<DuckList>(row);
      for (std::uint64_t i = 0; i < list.size; ++i) items.push_back(list.offset + i);
      return list.size;
    });
    void* const child =
        call<void*>(is_array ? "duckdb_array_vector_get_child" : "duckdb_list_vector_get_child", vector_);
    ColumnWriter(child, items, false, to_).write();
  }

  void fields() {
    const auto count = call<std::uint64_t>("duckdb_struct_type_child_count", type_.get());
    data::write_varint(count, to_);
    for (std::uint64_t i = 0; i < count; ++i) {
      const std::string name = taken_string(call<char*>("duckdb_struct_type_child_name", type_.get(), i));
      data::write_sized(name, to_);
      ColumnWriter(call<void*>("duckdb_struct_vector_get_child", vector_, i), rows_, is_run_, to_).write();
    }
  }

  void* const vector_;
  const Owned type_;
  const void* const values_;
  const std::uint64_t* valid_;  // It is null if no row is.
  const Rows rows_;
  const bool is_run_;  // The rows are consecutive.
  std::string& to_;
};

}  // namespace

std::set<TypeId> leaf_types(void* type) {
  const TypeId id = id_of(type);
  std::set<TypeId> found;
  const auto add = [&](void* part) { found.merge(leaf_types(owned_type(part).get())); };
  if (id == TypeId::list || id == TypeId::array) {
    add(call<void*>(id == TypeId::list ? "duckdb_list_type_child_type" : "duckdb_array_type_child_type", type));
  } else if (id == TypeId::map) {
    add(call<void*>("duckdb_map_type_key_type", type));
    add(call<void*>("duckdb_map_type_value_type", type));
  } else if (id == TypeId::structure) {
    for (std::uint64_t i = 0; i < call<std::uint64_t>("duckdb_struct_type_child_count", type); ++i)
      add(call<void*>("duckdb_struct_type_child_type", type, i));
  } else {
    found.insert(id);
  }
  return found;
}

bool can_write_leaf(TypeId id) {
  return (id >= TypeId::boolean && id <= TypeId::enumeration) || id == TypeId::uuid || id == TypeId::timestamp_tz ||
         id == TypeId::time_ns || id == TypeId::timestamp_tz_ns || id == TypeId::null;
}

void write_chunk(void* chunk, std::span<const SentColumn> columns, Rows rows, std::string& to) {
  (to += static_cast<char>(ColumnKind::record)) += '\0';
  data::write_varint(columns.size(), to);
  std::uint64_t next = 0;
  for (const SentColumn& column : columns) {
    data::write_sized(column.name, to);
    if (column.is_used)
      ColumnWriter(call<void*>("duckdb_data_chunk_get_vector", chunk, next++), rows, true, to).write();
    else
      (to += static_cast<char>(ColumnKind::none)) += '\0';
  }
}

}  // namespace m31::duck
