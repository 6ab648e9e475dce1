// Reads the most frequent cells of a column of Anys with few branches. The result is that of read_cell.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>
#include <string_view>

#include "kernel/words/streams/cell_reading.h"

namespace m31::formats {

// Reads digits with at most one point between them. REQUIRES: `text` has 1 to 8 bytes, and lies in `record`, which has
// at least 8.
[[gnu::always_inline]] inline bool read_eight_digits(std::string_view record, std::string_view text,
                                                     words::Cell& cell) {
  constexpr std::uint64_t each_byte = 0x0101'0101'0101'0101;
  static constexpr double tens[] = {1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7};
  const auto end = static_cast<std::size_t>(text.end() - record.begin()), loaded_end = end < 8 ? 8 : end;
  std::uint64_t bytes = 0;
  std::memcpy(&bytes, record.data() + loaded_end - 8, 8);
  // The last digit is in the highest byte, and zeros come before the first one.
  std::uint64_t digits = (bytes ^ '0' * each_byte) << 8 * (loaded_end - end) & ~std::uint64_t{0}
                                                                                   << 8 * (8 - text.size());
  const std::uint64_t others = ((digits + 0x76 * each_byte) | digits) & 0x80 * each_byte;
  std::size_t decimals = 0, whole_digits = text.size();
  if (others != 0) {
    decimals = static_cast<std::size_t>(std::countl_zero(others)) / 8;
    whole_digits -= decimals + 1;
    if ((others & (others - 1)) != 0 || decimals == 0 || whole_digits == 0 || text[whole_digits] != '.') return false;
    digits = (digits & ~(2 * others - 1)) | (digits & ((others >> 7) - 1)) << 8;
  }
  if (static_cast<int>(text[0] == '0') + static_cast<int>(whole_digits > 1) == 2) return false;
  digits = (digits * 10 + (digits >> 8)) & 0x00ff'00ff'00ff'00ff;
  digits = (digits * 100 + (digits >> 16)) & 0x0000'ffff'0000'ffff;
  cell.integer = static_cast<std::uint32_t>(digits * 10'000 + (digits >> 32));
  cell.state = others != 0 ? words::Cell::State::real : words::Cell::State::integer;
  cell.format = data::with_decimals(decimals);
  if (others != 0) cell.real = static_cast<double>(cell.integer) / tens[decimals];
  return true;
}

// Returns false if read_cell has to decide. REQUIRES: `text` lies in `record`, and has no quotes.
[[gnu::always_inline]] inline bool read_usual_cell(const words::Column& column, std::string_view record,
                                                   std::string_view text, words::Cell& cell) {
  using Of = data::KindOfColumn::Of;
  const data::KindOfColumn& kind = column.cells;
  if (column.kind != words::Column::Kind::any) return false;
  cell.text = text;
  if (text.empty()) return cell.state = words::Cell::State::none, true;
  if (kind.of == Of::number)
    return kind.decimal == '.' && kind.sign == data::no_sign && text.size() <= 8 && record.size() >= 8 &&
           read_eight_digits(record, text, cell);
  cell.state = words::Cell::State::text;
  cell.format = data::plain_cell;
  if (kind.of == Of::text) return text[0] > '9' && !kind.is_quoted;
  return kind.of == Of::regular && data::layout_of(text) == kind.layout;
}

}  // namespace m31::formats
