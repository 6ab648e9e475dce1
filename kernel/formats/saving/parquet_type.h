// ParquetType: the type that holds all values which a column has had so far.
//
// A Parquet file needs its types before its first row. So the rows wait in batches (kernel/data/batch_table.h), from
// which m31-duck can make whatever type their column ends up with.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "kernel/code/typed/cell_words.h"
#include "kernel/data/batch_table.h"
#include "kernel/formats/saving/batch_builder.h"
#include "kernel/vm/held.h"
#include "kernel/words/streams/row_shape.h"

namespace m31::formats {

class ParquetType {
 public:
  // These widen the type for values, and add those to a batch. The first throws UnsavableRow. The others return false,
  // and add nothing, if they need the values in boxes.
  void add(vm::Held declared, BatchBuilder::Place to);
  bool add(const words::Cell& cell, BatchBuilder::Place to);  // It is inline in parquet_cells.cc.
  // These cells of consecutive rows are words of a typed loop, and none is odd. Numbers have this format.
  bool add_words(std::span<const vm::Slot> words, code::CellKind kind, data::CellFormat format, BatchBuilder::Place to);
  // Gives the type to each part that no value has decided yet.
  void declare(const types::Type* type, std::vector<const types::Type*> outer = {});
  void merge(const ParquetType& other);

  void keep_all_digits();  // It is called after the last value.
  // Adds a column of this type to the table, and returns the expression that selects it.
  std::string add_column_to(data::BatchTable& table, std::string name) const;

  auto fields() {
    return std::tie(kind_, needs_json_, is_distant_, has_binary_, has_clocks_, has_others_, whole_digits_, long_digits_,
                    scale_, names_, parts_);
  }

 private:
  static constexpr std::uint8_t int_digits_max = 19;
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
  void widen(Kind other) {
    if (kind_ != other) widen_unlike(other);
  }
  void widen_unlike(Kind other);
  ParquetType& part_named(std::string_view name, ParquetType& unused);
  bool add_scalar(vm::Held x, vm::Slot box, BatchBuilder::Place to);
  bool add_text(std::string_view text, data::CellFormat format, BatchBuilder::Place to);
  bool add_strings(std::span<const vm::Slot> words, BatchBuilder::Place to);
  bool add_days(std::span<const vm::Slot> numbers, BatchBuilder::Place to);
  void add_times(std::span<const vm::Slot> times_ns, data::CellFormat format, BatchBuilder::Place to);
  void note_clock(bool is_clock) { (is_clock ? has_clocks_ : has_others_) = true; }
  bool is_of_clocks() const { return has_clocks_ && !has_others_; }
  void widen_for_integer(std::int64_t value);
  void widen_for_real(data::CellFormat format);
  void note_digits(std::string_view number);
  bool is_time_of_day() const { return kind_ == Kind::real && is_of_clocks() && !needs_json_; }
  bool widen_for_decimal(double value, unsigned scale);
  void add_json(vm::Held declared, std::string& json, unsigned level);
  void add_string(vm::Held x, vm::Slot box, std::string& json);
  void add_outlier(bool is_moment, std::string_view text);
  void add_number(vm::Held x, vm::Slot box, std::string& json);
  void add_moment(vm::Held x, vm::Slot box, std::string& json);
  void add_list(vm::Held x, std::string& json, unsigned level);
  void add_record(vm::Held x, std::string& json, unsigned level);
  void add_map(vm::Held x, std::string& json, unsigned level);
  std::uint8_t decimal_digits() const;  // Returns 0 unless it is a DECIMAL.
  std::string sql(bool is_for_json) const;

  Kind kind_ = Kind::none;
  bool needs_json_ = false;                       // Some of its cells can only be converted by way of JSON.
  bool is_distant_ = false;                       // It has a moment that nanoseconds cannot count.
  bool has_binary_ = false;                       // It has a Float that was not written as a plain decimal.
  bool has_clocks_ = false, has_others_ = false;  // Some of its cells are data::clock_cell, or are not.
  std::uint8_t whole_digits_ = 0, scale_ = 0;
  std::uint8_t long_digits_ = 0;    // Unless this is 0, a number that a Float would round has so many whole digits.
  std::vector<std::string> names_;  // A list has one part, and a map has two.
  std::vector<ParquetType> parts_;
};

data::BatchTable parquet_table(const std::vector<std::string>& columns, const std::vector<ParquetType>& types);

}  // namespace m31::formats
