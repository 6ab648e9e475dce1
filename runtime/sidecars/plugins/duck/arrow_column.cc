#include "runtime/sidecars/plugins/duck/arrow_column.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <utility>

#include "runtime/sidecars/plugins/duck/duck_library.h"

namespace m31::duck {
namespace {

using data::ColumnKind;
using Form = data::BatchTable::Form;

constexpr std::int64_t us_per_day = 86'400'000'000;
constexpr unsigned decimal_digits_max = 38;

bool is_short_decimal(const data::BatchTable::Column& column) { return column.digits <= 18; }

std::size_t bytes_of_rows(const data::BatchTable::Column& column, std::size_t rows) {
  if (column.form == Form::boolean) return (rows + 7) / 8;
  if (column.form >= Form::bytes) return (rows + 1) * sizeof(std::int64_t);
  if (column.form == Form::decimal && !is_short_decimal(column)) return rows * sizeof(__int128);
  return rows * (column.form == Form::date ? sizeof(std::int32_t) : sizeof(std::int64_t));
}

template <class Byte>
void set_bit(Byte* bits, std::size_t row, bool is_set) {
  bits[row / 8] = static_cast<Byte>(bits[row / 8] | (is_set ? 1 : 0) << row % 8);
}

}  // namespace

std::string ArrowColumn::format_of(const data::BatchTable::Column& column) {
  constexpr const char* formats[] = {"b", "l", "g", "", "tdD", "tsu:UTC", "tsu:", "tsn:", "tDu", "Z", "U", "U"};
  if (column.form != Form::decimal) return formats[std::to_underlying(column.form)];
  return "d:" + std::to_string(column.digits) + "," + std::to_string(column.scale) +
         (is_short_decimal(column) ? ",64" : "");
}

void ArrowColumn::clear() {
  rows_ = 0;
  valid_.clear();
  numbers_.clear();
  text_.clear();
}

std::span<const void*> ArrowColumn::buffers() {
  buffers_ = {valid_.data(), numbers_.data(), text_.data()};
  return {buffers_.data(), column_.form >= Form::bytes ? 3U : 2U};
}

std::int64_t ArrowColumn::null_count() const {
  auto count = static_cast<std::int64_t>(rows_);
  for (const std::uint8_t bits : valid_) count -= bits == UINT8_MAX ? 8 : std::popcount(bits);
  return count;
}

bool ArrowColumn::takes(const SentCells& cells) const {
  return cells.kind() != ColumnKind::missing_word || column_.keeps_missing_words;
}

void ArrowColumn::set_valid(const SentCells& cells, Rows rows) {
  for (std::size_t i = 0; i < rows.count;) {
    const std::size_t whole_bytes = cells.has_nulls() || (rows_ + i) % 8 != 0 ? 0 : (rows.count - i) / 8;
    if (whole_bytes > 0)
      std::fill_n(&valid_[(rows_ + i) / 8], whole_bytes, UINT8_MAX);
    else
      set_bit(valid_.data(), rows_ + i, cells.has_value(rows.first + i));
    i += std::max<std::size_t>(8 * whole_bytes, 1);
  }
}

template <class Number, class Make>
void ArrowColumn::convert(const SentCells& cells, Rows rows, Make make) {
  char* const to = numbers_.data() + rows_ * sizeof(Number);
  for (std::size_t i = 0; i < rows.count; ++i) {
    if (!cells.has_value(rows.first + i)) continue;
    const auto number = static_cast<Number>(make(rows.first + i));
    std::memcpy(to + i * sizeof number, &number, sizeof number);
  }
}

// The shell has chosen a type that holds all digits. Those of a real are exact once they are rounded.
template <class Digits>
void ArrowColumn::add_decimals(const SentCells& cells, Rows rows) {
  if (column_.scale > column_.digits || column_.digits > decimal_digits_max) refuse_sent_rows();
  std::vector<Digits> powers{1};
  while (powers.size() <= column_.scale) powers.push_back(10 * powers.back());
  const auto scaled = [&](std::int64_t digits, unsigned scale) {
    if (scale > column_.scale) refuse_sent_rows();
    return powers[column_.scale - scale] * static_cast<Digits>(digits);
  };
  if (cells.kind() == ColumnKind::integer)
    return convert<Digits>(cells, rows, [&](auto row) { return scaled(cells.integer(row), 0); });
  if (cells.kind() == ColumnKind::decimal)
    return convert<Digits>(cells, rows,
                           [&](auto row) { return scaled(cells.integer(row), data::decimals_of(cells.format(row))); });
  if (cells.kind() != ColumnKind::spelt_real) refuse_sent_rows();
  convert<Digits>(cells, rows, [&](auto row) {
    const unsigned scale = data::decimals_of(cells.format(row));
    return scaled(std::llround(cells.real(row) * std::pow(10, scale)), scale);
  });
}

void ArrowColumn::add_numbers(const SentCells& cells, Rows rows) {
  const Form form = column_.form;
  const ColumnKind kind = cells.kind();
  const auto multiply = [&](std::uint64_t factor) {
    convert<std::int64_t>(cells, rows, [&](auto row) { return factor * cells.integer(row); });
  };
  const bool is_time = form >= Form::utc_time && form <= Form::time_ns;
  if (form == Form::boolean && kind == ColumnKind::boolean) {
    for (std::size_t i = 0; i < rows.count; ++i)
      set_bit(numbers_.data(), rows_ + i, cells.has_value(rows.first + i) && cells.boolean(rows.first + i));
  } else if (form == Form::real &&
             (kind == ColumnKind::real || kind == ColumnKind::spelt_real || kind == ColumnKind::decimal)) {
    convert<double>(cells, rows, [&](auto row) { return cells.real(row); });
  } else if (form == Form::real && (kind == ColumnKind::integer || kind == ColumnKind::duration)) {
    const double divisor = kind == ColumnKind::duration ? 1e9 : 1;
    convert<double>(cells, rows, [&](auto row) { return static_cast<double>(cells.integer(row)) / divisor; });
  } else if (form == Form::decimal) {
    is_short_decimal(column_) ? add_decimals<std::uint64_t>(cells, rows) : add_decimals<unsigned __int128>(cells, rows);
  } else if (form == Form::date && kind == ColumnKind::date) {
    convert<std::int32_t>(cells, rows, [&](auto row) { return cells.integer(row); });
  } else if (is_time && kind == ColumnKind::date) {
    multiply(form == Form::time_ns ? 1000 * us_per_day : us_per_day);
  } else if ((form == Form::integer && kind == ColumnKind::integer) ||
             (form == Form::time_ns && kind == ColumnKind::time)) {
    multiply(1);
  } else if ((is_time && kind == ColumnKind::time) || (form == Form::duration && kind == ColumnKind::duration)) {
    convert<std::int64_t>(cells, rows, [&](auto row) { return cells.integer(row) / 1000; });
  } else {
    refuse_sent_rows();
  }
}

void ArrowColumn::add_strings(std::span<const SentCells> all, Rows rows) {
  const auto set_end = [&](std::size_t i, std::uint64_t end) {
    std::memcpy(numbers_.data() + (rows_ + i + 1) * sizeof end, &end, sizeof end);
  };
  const bool is_json = column_.form == Form::json;
  const ColumnKind own = column_.form == Form::bytes ? ColumnKind::bytes : ColumnKind::text;
  for (const SentCells& cells : all)
    if (!is_json && cells.kind() != own && cells.kind() != ColumnKind::missing_word) refuse_sent_rows();
  if (!is_json && all.size() == 1 && takes(all[0])) {
    const std::uint64_t shift = text_.size() - all[0].offset(rows.first);
    for (std::size_t i = 0; i < rows.count; ++i) set_end(i, shift + all[0].offset(rows.first + i + 1));
    text_ += all[0].text(rows.first, rows.count);
    return;
  }
  for (std::size_t i = 0, row = rows.first; i < rows.count; ++i, ++row) {
    const auto cells = std::ranges::find_if(all, [&](const SentCells& each) { return each.has_value(row); });
    if (cells != all.end() && takes(*cells)) is_json ? cells->append_json(row, text_) : void(text_ += cells->text(row));
    set_end(i, text_.size());
  }
}

void ArrowColumn::add(std::span<const SentCells> all, std::size_t first, std::size_t count) {
  valid_.resize((rows_ + count + 63) / 64 * 8);
  numbers_.resize(bytes_of_rows(column_, rows_ + count));
  if (column_.form >= Form::bytes) add_strings(all, {first, count});
  for (const SentCells& cells : all) {
    if (!takes(cells)) continue;
    if (column_.form < Form::bytes) add_numbers(cells, {first, count});
    set_valid(cells, {first, count});
  }
  rows_ += count;
}

}  // namespace m31::duck
