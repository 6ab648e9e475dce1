#include "kernel/data/text_table.h"

#include <algorithm>
#include <charconv>
#include <cstring>

#include "kernel/data/cell_format.h"
#include "kernel/data/width.h"

namespace m31::data {

using types::TypeKind;

namespace {

constexpr std::size_t column_gap = 2;

// Only characters of one column each: from blank to tilde.
bool is_plain(std::string_view text) {
  if (text.empty()) return true;
  constexpr std::uint64_t high = 0x8080808080808080u, blanks = 0x2020202020202020u, ones = 0x0101010101010101u;
  std::uint64_t other = 0;
  const char* at = text.data();
  std::size_t left = text.size();
  const auto look = [&](std::uint64_t word) { other |= word | ~((word | high) - blanks) | (word + ones); };
  for (; left >= 8; left -= 8, at += 8) {
    std::uint64_t word;
    std::memcpy(&word, at, 8);
    look(word);
  }
  std::uint64_t last = blanks;
  std::memcpy(&last, at, left);
  look(last);
  return (other & high) == 0;
}

}  // namespace

void TextTable::note(std::size_t bytes, std::size_t width, bool is_number) {
  cells_.push_back({bytes, width});
  if (column_ == columns_.size()) columns_.emplace_back();
  Column& column = columns_[column_++];
  column.width = std::max(column.width, width);
  if (!is_number) column.is_right = false;
}

void TextTable::add(std::string_view shown, bool is_number) {
  text_.append(shown);
  note(shown.size(), is_plain(shown) ? shown.size() : display_width(shown), is_number);
}

void TextTable::add_text(std::string_view text) {
  if (!is_plain(text)) return add(without_controls(text), false);
  text_.append(text);
  note(text.size(), text.size(), false);
}

void TextTable::add_int(std::int64_t number) {
  char digits[24];
  const auto size = static_cast<std::size_t>(std::to_chars(digits, digits + sizeof digits, number).ptr - digits);
  text_.append(digits, size);
  note(size, size, true);
}

void TextTable::add(Typed cell) {
  if (cell.type->kind == TypeKind::string) return add_text(cell.value->text.view());
  if (cell.type->kind == TypeKind::int_ && cell.value->tag != kept_text) return add_int(cell.value->integer);
  add(one_line(cell), is_number(cell.type));
}

std::size_t TextTable::bytes() const {
  return text_.size() + cells_.size() * sizeof(Cell) + ends_.size() * sizeof(std::size_t);
}

void TextTable::finish(std::span<const std::string> names) {
  has_names_ = !names.empty() && row_count() > 0;
  if (has_names_ && columns_.size() < names.size()) columns_.resize(names.size());
  if (has_names_)
    for (const std::string& each : names) {
      const std::string name = without_controls(each);
      std::size_t& width = columns_[name_cells_.size()].width;
      name_cells_.push_back({name.size(), display_width(name)});
      names_ += name;
      width = std::max(width, name_cells_.back().width);
    }
}

void TextTable::write_cells(std::string_view& text, const Cell* from, const Cell* to, std::string& line) const {
  std::size_t blanks = 0;                        // that are written once something follows them
  const auto put = [&](std::string_view part) {
    const std::size_t size = part.find_last_not_of(' ') + 1;
    if (size > 0) line.append(std::exchange(blanks, 0), ' ').append(part, 0, size);
    blanks += part.size() - size;
  };
  for (const Cell* cell = from; cell != to; ++cell) {
    const Column& column = columns_[static_cast<std::size_t>(cell - from)];
    std::string_view shown = text.substr(0, cell->bytes);
    text.remove_prefix(cell->bytes);
    const std::size_t room = column.width - cell->width;
    if (cell != from) blanks += column_gap;
    if (column.is_right) blanks += room;
    put(shown);
    if (!column.is_right) blanks += room;
  }
}

bool TextTable::write_line(std::string& to) {
  if (std::exchange(has_names_, false)) {
    std::string_view names = names_;
    write_cells(names, name_cells_.data(), name_cells_.data() + name_cells_.size(), to);
    to += "\n";
    return true;
  }
  if (next_row_ == row_count()) return false;
  const std::size_t begin = next_row_ ? ends_[next_row_ - 1] : 0;
  std::string_view text = text_.view().substr(next_byte_);
  write_cells(text, cells_.data() + begin, cells_.data() + ends_[next_row_], to);
  to += '\n';
  next_byte_ = text_.size() - text.size();
  ++next_row_;
  return true;
}

}  // namespace m31::data
