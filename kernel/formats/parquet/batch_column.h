// BatchColumn: one column of a batch (kernel/data/column_batch.h). Batches also come from m31-duck, from Python and
// from other nodes, so nothing in them is trusted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "kernel/data/column_batch.h"
#include "kernel/words/streams/column_block.h"

namespace m31::formats {

struct MomentTypes {
  const types::Type *date = nullptr, *time = nullptr;
  const types::Type* set = nullptr;  // This is Set[Any]. Without it, a set becomes a list.
  auto fields() { return std::tie(date, time); }
};

class BatchColumn {
 public:
  // Takes a column with so many rows off the front of `bytes`, into which it then points. Returns false if they are
  // malformed.
  bool read(std::string_view& bytes, std::size_t rows, unsigned level = 0);

  // These are for a record.
  bool is_record() const { return kind_ == data::ColumnKind::record; }
  const std::vector<std::string>& names() const { return names_; }
  const BatchColumn& field(std::size_t number) const { return parts_[number]; }

  data::ColumnKind kind() const { return kind_; }
  // Writers give a column without values an arbitrary type, which is mostly that of strings.
  bool shows_kind() const {
    if (is_blank() || rows_ == 0) return !is_blank() && kind_ != data::ColumnKind::text;
    for (std::size_t row = 0; row < rows_; ++row)
      if (!is_null(row)) return true;
    return false;
  }
  bool is_blank() const { return kind_ == data::ColumnKind::none; }
  // Returns false unless the value is None, a Bool, a string, or a number that needs no text.
  bool read_cell(std::size_t row, words::Cell& cell) const;
  // Returns whether a cell differs from the key of a folder. Only strings, integers and dates have one spelling there.
  bool contradicts_key(const std::optional<std::string>& key) const;
  vm::Slot make(vm::Heap& heap, std::size_t row, const MomentTypes& moments) const;  // Returns an Any. May collect.
  const types::Type* declared_type(
      const MomentTypes& moments) const;  // Returns the type of its values other than None.

  // These are as in ColumnBlock.
  words::ColumnGuess guess() const;
  void write_words(words::ColumnGuess wanted, vm::Slot* to) const;
  data::CellFormat format_of_reals() const { return kind_ == data::ColumnKind::decimal ? decimal_format() : 0; }
  bool is_small(std::size_t row) const;

 private:
  static constexpr std::uint64_t exact_scale_max = 15;
  static constexpr std::int64_t exact_digits_limit = 1'000'000'000'000'000, ns_per_second = 1'000'000'000;

  data::CellFormat decimal_format() const { return data::with_decimals(scale_) | data::decimal_mark; }
  data::CellFormat time_format() const { return text_.empty() ? data::clock_cell : data::plain_cell; }
  double power_of_ten() const;  // REQUIRES: the scale is at most exact_scale_max.
  template <class Convert>
  void convert_integers(vm::Slot* to, Convert convert) const;
  bool write_usual_words(words::ColumnGuess wanted, vm::Slot* to) const;
  bool read_offsets(std::string_view& bytes, std::size_t& last);
  bool read_integers(std::string_view& bytes, std::size_t width_max);
  bool read_fields(std::string_view& bytes, unsigned level);
  bool read_time(std::string_view& bytes);
  bool read_items(std::string_view& bytes, unsigned level);
  // These are for the kinds that only Python sends (batch_values.cc).
  bool read_python_kind(std::string_view& bytes, unsigned level);
  bool read_tuple(std::string_view& bytes, unsigned level);
  bool read_mixed(std::string_view& bytes, unsigned level);
  vm::Slot make_python_kind(vm::Heap& heap, std::size_t row, const MomentTypes& moments) const;
  vm::Slot make_table(vm::Heap& heap, std::size_t row, const MomentTypes& moments) const;
  vm::Slot make_json(vm::Heap& heap, std::size_t row) const;
  vm::Slot make_set(vm::Heap& heap, std::size_t row, const MomentTypes& moments) const;
  template <class Number>
  Number number_at(std::size_t row) const {
    Number number{};
    std::memcpy(&number, numbers_.data() + row * sizeof number, sizeof number);
    return number;
  }
  std::int64_t integer_at(std::size_t row) const;
  __int128 digits_at(std::size_t row) const;
  static bool has_bit(std::string_view bits, std::size_t row) { return (bits[row / 8] >> row % 8 & 1) != 0; }
  bool is_null(std::size_t row) const { return !valid_.empty() && !has_bit(valid_, row); }
  std::uint32_t begin_of(std::size_t row) const { return number_at<std::uint32_t>(row); }
  std::uint32_t end_of(std::size_t row) const { return begin_of(row + 1); }
  bool read_exact_number(std::size_t row, words::Cell& cell) const;
  vm::Slot make_unusual(vm::Heap& heap, std::size_t row, const MomentTypes& moments) const;
  vm::Slot make_long_number(vm::Heap& heap, std::size_t row) const;
  vm::Slot make_long_decimal(vm::Heap& heap, std::size_t row) const;
  vm::Slot make_moment(vm::Heap& heap, std::size_t row, const MomentTypes& moments) const;
  vm::Slot make_list(vm::Heap& heap, std::size_t row, const MomentTypes& moments) const;
  vm::Slot make_map(vm::Heap& heap, std::size_t row, const MomentTypes& moments) const;
  vm::Slot make_record(vm::Heap& heap, std::size_t row, const MomentTypes& moments) const;

  data::ColumnKind kind_ = data::ColumnKind::record;
  std::size_t rows_ = 0;
  std::uint64_t scale_ = 0;  // For a time, these are the units in a second.
  std::uint64_t width_ = 0;  // Each of its integers has so many bytes.
  std::string_view valid_, numbers_,
      text_;  // The text of a time is its zone if it has one, and that of a table is its schema.
  std::vector<std::uint32_t> places_;  // For a mixed column, these are the numbers of the rows in their parts.
  std::vector<std::string> names_;
  std::vector<BatchColumn> parts_;
  const types::Type* type_ = nullptr;  // It is set for a list, a map and a record.
};

}  // namespace m31::formats
