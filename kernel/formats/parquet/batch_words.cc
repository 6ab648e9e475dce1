// The part of BatchColumn that serves typed loops.
#include <algorithm>
#include <cmath>

#include "kernel/formats/parquet/batch_column.h"

namespace m31::formats {

using code::CellKind;
using data::ColumnKind;

words::ColumnGuess BatchColumn::guess() const {
  switch (kind_) {
    case ColumnKind::boolean:
      return {CellKind::boolean};
    case ColumnKind::integer:
      return {CellKind::integer};
    case ColumnKind::real:
      return {CellKind::real};
    case ColumnKind::decimal:
      return scale_ > 0 ? words::ColumnGuess{CellKind::real} : words::ColumnGuess{CellKind::integer, decimal_format()};
    case ColumnKind::date:
      return {CellKind::date};
    case ColumnKind::time:
      return {CellKind::time, text_.empty() ? data::clock_cell : data::CellFormat{0}};
    case ColumnKind::text:
      return {CellKind::text};
    default:
      return {};
  }
}

bool BatchColumn::is_small(std::size_t row) const {
  if (is_null(row) || kind_ <= ColumnKind::real) return true;
  if (kind_ == ColumnKind::text) return end_of(row) - begin_of(row) <= words::ColumnBlock::small_text_bytes;
  if (kind_ == ColumnKind::time)
    return std::abs(static_cast<double>(digits_at(row))) < 9e9 * static_cast<double>(scale_);
  if (words::Cell cell; kind_ == ColumnKind::decimal) return read_exact_number(row, cell);
  return kind_ <= ColumnKind::date && width_ <= 8;
}

// REQUIRES: they are at most 8 bytes wide.
template <class Convert>
void BatchColumn::convert_integers(vm::Slot* to, Convert convert) const {
  const auto write = [&, from = numbers_.data(), count = rows_](auto number) {
    for (std::size_t row = 0; row < count; ++row) {
      std::memcpy(&number, from + row * sizeof number, sizeof number);
      to[row] = convert(number);
    }
  };
  if (width_ <= 2) return width_ == 1 ? write(std::int8_t{}) : write(std::int16_t{});
  width_ == 4 ? write(std::int32_t{}) : write(std::int64_t{});
}

// Returns false if there is no quicker way than cell by cell. The words of null rows are left undefined.
bool BatchColumn::write_usual_words(words::ColumnGuess wanted, vm::Slot* to) const {
  const words::ColumnGuess own = guess();
  const bool is_own = wanted.kind == own.kind || (wanted.kind == CellKind::number && own.kind == CellKind::real);
  if (kind_ == ColumnKind::real && is_own) {
    std::memcpy(to, numbers_.data(), numbers_.size());
  } else if (kind_ == ColumnKind::text && is_own) {
    for (std::size_t row = 0, count = rows_; row < count; ++row)
      to[row] = code::TextWord::of({text_.data() + begin_of(row), text_.data() + end_of(row)}, 0);
  } else if (kind_ == ColumnKind::date && is_own) {
    convert_integers(to, [](std::int64_t day) { return day > -INT32_MAX && day < INT32_MAX ? day : code::odd_word; });
  } else if (kind_ == ColumnKind::date && wanted.kind == CellKind::midnight) {
    convert_integers(to, words::word_of_midnight);
  } else if (kind_ == ColumnKind::time && is_own && width_ <= 8) {
    const std::int64_t factor = ns_per_second / static_cast<std::int64_t>(scale_), limit = INT64_MAX / factor;
    convert_integers(
        to, [=](std::int64_t units) { return units > -limit && units < limit ? units * factor : code::odd_word; });
  } else if (own.kind == CellKind::integer && width_ <= 8 && wanted == own) {
    convert_integers(to, [](std::int64_t whole) { return whole; });
  } else if (own.kind == CellKind::integer && width_ <= 8 && wanted.kind == CellKind::number) {
    convert_integers(to, [](std::int64_t whole) { return words::number_word_of(whole); });
  } else if (kind_ == ColumnKind::decimal && own.kind == CellKind::real && is_own && width_ <= 8 &&
             scale_ <= exact_scale_max) {
    convert_integers(to, [divisor = power_of_ten()](std::int64_t digits) {
      const bool is_exact = digits > -exact_digits_limit && digits < exact_digits_limit;
      return is_exact ? std::bit_cast<vm::Slot>(static_cast<double>(digits) / divisor) : code::odd_float_word;
    });
  } else {
    return false;
  }
  return true;
}

void BatchColumn::write_words(words::ColumnGuess wanted, vm::Slot* to) const {
  const vm::Slot odd = code::odd_word_of(wanted.kind);
  if (words::Cell cell; !write_usual_words(wanted, to))
    for (std::size_t row = 0; row < rows_; ++row) to[row] = read_cell(row, cell) ? words::word_of(cell, wanted) : odd;
  for (std::size_t row = 0; !valid_.empty() && row < rows_; ++row) to[row] = has_bit(valid_, row) ? to[row] : odd;
}

}  // namespace m31::formats
