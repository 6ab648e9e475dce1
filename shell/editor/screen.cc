#include "shell/editor/screen.h"

#include "kernel/base/utf8.h"
#include "kernel/data/width.h"

namespace m31::shell {

namespace {

std::string visible(std::string_view character) {
  const auto lead = static_cast<unsigned char>(character[0]);
  if (lead == '\t') return "  ";
  if (lead == '\n') return "↵";
  if (lead < ' ' || lead == 0x7f) return {'^', static_cast<char>(lead ^ 0x40)};
  return std::string(lead < 0x80 && character.size() == 1                               ? character
                     : words::is_valid(character) && data::display_width(character) > 0 ? character
                                                                                        : "�");
}

std::string csi(std::size_t count, char command) { return count == 0 ? "" : "\x1b[" + std::to_string(count) + command; }

}  // namespace

std::size_t Row::add(std::string_view text, Style style, std::size_t columns) {
  std::size_t at = 0;
  while (at < text.size()) {
    const std::size_t next = at + 1 == text.size() || !(text[at + 1] & 0x80) ? at + 1 : data::next_character(text, at);
    const std::string shown = visible(text.substr(at, next - at));
    const std::size_t wider = width + data::display_width(shown);
    if (wider > columns && width > 0) break;
    if (runs.empty() || runs.back().style != style) runs.push_back({{}, style});
    runs.back().text += shown;
    width = wider;
    at = next;
  }
  return at;
}

std::string Screen::bytes_of(const Row& row) const {
  std::string bytes;
  for (const auto& [text, style] : row.runs) {
    std::string codes;
    if (style.bold) codes += ";1";
    if (style.dim) codes += ";2";
    if (style.underline) codes += ";4";
    if (style.reverse) codes += ";7";
    if (has_color_ && style.color != Color::plain) codes += ";3" + std::to_string(static_cast<int>(style.color));
    bytes += codes.empty() ? text : "\x1b[" + codes.substr(1) + "m" + text + "\x1b[0m";
  }
  return bytes;
}

// Down by line feeds, which scroll.
std::string Screen::move_to(std::size_t row, std::size_t column) {
  const std::size_t from = shown_.cursor_row;
  if (row == from && column == shown_.cursor_column) return {};
  shown_.cursor_row = row;
  shown_.cursor_column = column;
  return "\r" + (row < from ? csi(from - row, 'A') : std::string(row - from, '\n')) + csi(column, 'C');
}

std::string Screen::draw(Frame next, std::size_t columns) {
  // These blanks wrap only behind output that lacks its line end, which so is kept.
  std::string bytes = shown_.rows.empty() ? std::string(columns, ' ') + "\r" : "";
  if (shown_.rows.size() > next.rows.size()) bytes += move_to(next.rows.size(), 0) + "\x1b[J";
  for (std::size_t i = 0; i < next.rows.size(); ++i) {
    if (i < shown_.rows.size() && shown_.rows[i] == next.rows[i]) continue;
    bytes += move_to(i, 0) + "\x1b[K" + bytes_of(next.rows[i]);
    shown_.cursor_column = next.rows[i].width;
  }
  bytes += move_to(next.cursor_row, next.cursor_column);
  shown_ = std::move(next);
  return bytes;
}

std::string Screen::erase(std::size_t columns) {
  if (shown_.rows.empty()) return {};
  std::size_t above = shown_.cursor_column / columns;
  // Behind a row that has just room, the cursor has not wrapped yet.
  if (above > 0 && above * columns == shown_.rows[shown_.cursor_row].width) --above;
  for (std::size_t i = 0; i < shown_.cursor_row; ++i)
    above += std::max<std::size_t>(1, (shown_.rows[i].width + columns - 1) / columns);
  shown_ = {};
  // From the second column on: some terminals save a screen that is erased whole in their scrollback.
  return "\r" + csi(above, 'A') + " \x1b[J\r\x1b[K";
}

}  // namespace m31::shell
