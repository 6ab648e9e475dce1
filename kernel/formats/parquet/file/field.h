// Field: a column of a Parquet file, or a part of one, as M31 presents it.
//
// A file only stores its primitive fields, which are called leaves. Each entry of a leaf has a repetition level, which
// says in which of the lists around it a new item begins, and a definition level, which counts the optional fields and
// lists around it that are not null or empty (Melnik et al., "Dremel", section 4).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace m31::parquet {

inline constexpr std::int64_t ns_per_second = 1'000'000'000;
inline constexpr unsigned field_depth_max = 96;

enum class Physical : std::uint8_t { boolean, int32, int64, int96, float32, float64, bytes, fixed_bytes };

struct Field {
  enum class Kind : std::uint8_t {
    null,
    boolean,
    integer,
    real,
    decimal,
    date,
    time,
    time_of_day,
    duration,
    interval,
    text,
    json,
    uuid,
    geometry,
    bytes,
    list,     // Its only part is its item.
    map,      // Its only part is a record of a key and a value.
    variant,  // Its parts are as in the file.
    record,
  };

  std::string name;
  Kind kind = Kind::null;
  std::optional<std::int64_t> id;
  std::string stored_name;  // The files of a table may have this name for it instead (table_types.h).
  std::vector<Field> parts;

  // The levels of this leaf show where the field has values. Without one, the field is always null.
  std::optional<std::size_t> leaf;
  std::uint8_t repetition = 0;       // It is inside of so many lists.
  std::uint8_t item_definition = 0;  // From this level on, the innermost of those lists has an item.
  std::uint8_t definition = 0;       // From this level on, the field is not null.

  // The rest is for primitive fields.
  Physical physical = Physical::int64;
  std::uint32_t width = 0;  // This is the size of a stored value, or 0 for a Bool and for `bytes`.
  std::uint32_t precision = 0, scale = 0;
  std::int64_t units_per_second = ns_per_second;
  bool is_unsigned = false, has_zone = false;

  bool is_primitive() const { return kind < Kind::list; }
  bool is_stored_as_bytes() const { return physical == Physical::int96 || physical >= Physical::bytes; }
  // Returns whether each value is decoded to 64 bits, which are those of a double for a real. Others stay bytes.
  bool has_numbers() const {
    return !is_stored_as_bytes() || kind == Kind::real || (kind == Kind::decimal && precision <= 18);
  }
};

}  // namespace m31::parquet
