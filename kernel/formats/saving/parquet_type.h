// ParquetType: the type that holds all values which a column has had so far.
//
// A Parquet file needs its types before its first row. So the rows wait as lines of JSON, in a form that DuckDB can
// read as whatever type their column ends up with, and never guesses about.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "kernel/vm/held.h"

namespace m31::words {

class ParquetType {
 public:
  // Widens the type for this value, and appends the value's JSON. Throws UnsavableRow.
  void add(vm::Held declared, std::string& json, unsigned level = 0);
  // Gives the type to each part that no value has decided yet.
  void declare(const types::Type* type, std::vector<const types::Type*> outer = {});
  void merge(const ParquetType& other);

  // Returns the type as which DuckDB has to read the JSON, and the expression that makes the column of that.
  std::string read_as() const { return has_gaps_ && kind_ < Kind::text ? "VARCHAR" : sql(true); }
  std::string converted(const std::string& read) const;

  auto fields() { return std::tie(kind_, has_gaps_, is_distant_, whole_digits_, scale_, names_, parts_); }

 private:
  // The scalars come first, and `text` holds any mixture of them. `json` holds everything.
  enum class Kind : std::uint8_t {
    none,
    boolean,
    integer,
    decimal,
    real,
    date,
    time,
    time_ns,
    bytes,
    text,
    list,
    record,
    map,
    json,
    last = json
  };
  void widen(Kind other);
  ParquetType& part_named(std::string_view name, ParquetType& unused);
  void add_string(vm::Held x, vm::Slot box, std::string& json, unsigned level);
  void add_outlier(bool is_moment, std::string_view text);
  void add_number(vm::Held x, vm::Slot box, std::string& json, unsigned level);
  void add_moment(vm::Held x, std::string& json);
  void add_list(vm::Held x, std::string& json, unsigned level);
  void add_record(vm::Held x, std::string& json, unsigned level);
  void add_map(vm::Held x, std::string& json, unsigned level);
  std::string sql(bool is_for_json) const;

  Kind kind_ = Kind::none;
  bool has_gaps_ = false;    // It has cells such as "NA", which are null unless the column holds strings.
  bool is_distant_ = false;  // It has a moment that nanoseconds cannot count.
  std::uint8_t whole_digits_ = 0, scale_ = 0;
  std::vector<std::string> names_;  // A list has one part, and a map has two.
  std::vector<ParquetType> parts_;
};

// Returns the key of a column in the lines of JSON. DuckDB ignores letter case, so it has only small letters.
std::string parquet_key_of(std::string_view column);
// Returns the query that selects the table from the lines of JSON at `path`.
std::string parquet_query(const std::vector<std::string>& columns, const std::vector<ParquetType>& types,
                          std::string_view path);

}  // namespace m31::words
