#include "shell/editor/screen.h"

#include <algorithm>
#include <utility>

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

// Wraps the lines of a frame as a terminal does when it gets a new width.
Frame rewrapped(const Frame& frame, std::size_t columns) {
  Frame made{.rows = {Row()}};
  for (std::size_t i = 0; i < frame.rows.size(); ++i) {
    const Row& row = frame.rows[i];
    std::string text = i > 0 && frame.rows[i - 1].continues && row.width == 0 ? " " : "";
    for (const Row::Run& run : row.runs) text += run.text;
    bool seeks_cursor = i == frame.cursor_row;
    for (std::size_t at = 0, next = 0, column = 0; at < text.size(); at = next) {
      next = data::next_character(text, at);
      const std::string_view character = std::string_view(text).substr(at, next - at);
      if (made.rows.back().add(character, {}, columns) == 0) {
        made.rows.back().continues = true;
        made.rows.emplace_back().add(character, {});
      }
      const std::size_t width = data::display_width(character);
      column += width;
      if (!seeks_cursor || column <= frame.cursor_column) continue;
      seeks_cursor = false;
      made.cursor_row = made.rows.size() - 1, made.cursor_column = made.rows.back().width - width;
    }
    if (seeks_cursor) made.cursor_row = made.rows.size() - 1, made.cursor_column = made.rows.back().width;
    if (!row.continues) made.rows.emplace_back();
  }
  return made;
}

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
    // The terminal joins two rows only if the text runs from one into the other, and forgets it when either is cleared.
    const std::size_t first = i - (i > 0 && next.rows[i - 1].continues);
    for (; next.rows[i].continues; ++i) bytes += move_to(i, 0) + "\x1b[K";
    bytes += move_to(i, 0) + "\x1b[K";
    bytes += move_to(first, 0);
    for (std::size_t row = first; row <= i; ++row) bytes += bytes_of(next.rows[row]);
    const bool wraps_for_cursor = first < i && next.rows[i].width == 0;
    if (wraps_for_cursor) bytes += ' ';
    shown_.cursor_row = i;
    shown_.cursor_column = next.rows[i].width + wraps_for_cursor;
  }
  bytes += move_to(next.cursor_row, next.cursor_column);
  shown_ = std::move(next);
  columns_ = columns;
  return bytes;
}

void Screen::note_erased_at(Position cursor) {
  if (cursor.row >= erased_.size()) return;
  scrolled_away_.assign(erased_.begin(), erased_.end() - cursor.row);
  scrolled_away_.back().continues = false;
}

std::string Screen::erase(std::size_t columns, std::optional<Position> cursor) {
  if (shown_.rows.empty()) return {};
  Frame frame = std::exchange(shown_, {});
  frame.rows.insert(frame.rows.begin(), scrolled_away_.begin(), scrolled_away_.end());
  frame.cursor_row += std::exchange(scrolled_away_, {}).size();
  if (columns != columns_) {
    Frame wrapped = rewrapped(frame, columns);
    // The cursor's column shows which kind of terminal this is, unless it would be the same in both.
    const auto is_at = [&](const Frame& in) {
      return cursor && std::min(cursor->column, columns - 1) == std::min(in.cursor_column, columns - 1);
    };
    if (is_at(wrapped) != is_at(frame)) rewraps_ = is_at(wrapped);
    if (rewraps_) frame = std::move(wrapped);
  }
  erased_.assign(frame.rows.begin(), frame.rows.begin() + frame.cursor_row);
  if (cursor) note_erased_at(*cursor);
  // From the second column on: some terminals save a screen that is erased whole in their scrollback.
  return "\r" + csi(frame.cursor_row, 'A') + " \x1b[J\r\x1b[K";
}

}  // namespace m31::shell
