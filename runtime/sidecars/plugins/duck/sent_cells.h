// SentCells: the cells of one kind in one column of a batch that m31-duck was sent (kernel/data/batch_table.h). They
// point into the batch. An agent may have written that, so all sizes are checked.
#pragma once

#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/data/cell_format.h"
#include "kernel/data/column_batch.h"

namespace m31::duck {

[[noreturn]] void refuse_sent_rows();  // Throws Error.

class SentCells {
 public:
  SentCells(std::string_view& bytes, std::size_t rows);  // Takes them off the front of the bytes. Throws Error.

  data::ColumnKind kind() const { return kind_; }
  bool has_nulls() const { return !valid_.empty(); }
  bool has_value(std::size_t row) const { return valid_.empty() || bit_at(valid_, row); }
  // REQUIRES for the next four: the row has a value.
  bool boolean(std::size_t row) const { return bit_at(numbers_, place_of(row)); }
  std::int64_t integer(std::size_t row) const { return integers_[place_of(row)]; }  // A decimal has its digits.
  double real(std::size_t row) const {
    return kind_ == data::ColumnKind::decimal ? static_cast<double>(integer(row)) / divisor_
                                              : number_at<double>(numbers_, place_of(row));
  }
  data::CellFormat format(std::size_t row) const {
    return kind_ == data::ColumnKind::decimal ? data::with_decimals(scale_)
                                              : number_at<data::CellFormat>(more_, place_of(row));
  }
  // The strings of consecutive rows follow each other.
  std::uint32_t offset(std::size_t row) const { return number_at<std::uint32_t>(numbers_, place_of(row)); }
  std::string_view text(std::size_t row, std::size_t count = 1) const {
    return {more_.data() + offset(row), more_.data() + offset(row + count)};
  }
  void append_json(std::size_t row, std::string& to) const;

 private:
  void read_integers(std::string_view& bytes, std::size_t count);
  std::size_t place_of(std::size_t row) const { return valid_.empty() ? row : earlier_values_[row]; }
  static bool bit_at(std::string_view bits, std::size_t row) { return (bits[row / 8] >> row % 8 & 1) != 0; }
  template <class Number>
  static Number number_at(std::string_view numbers, std::size_t row) {
    Number number{};
    std::memcpy(&number, numbers.data() + row * sizeof number, sizeof number);
    return number;
  }

  data::ColumnKind kind_{};
  std::string_view valid_, numbers_, more_;
  std::vector<std::uint32_t> earlier_values_;
  std::vector<std::int64_t> integers_;
  std::uint64_t scale_ = 0;
  double divisor_ = 1;
};

}  // namespace m31::duck
