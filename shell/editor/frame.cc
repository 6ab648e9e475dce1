// What the editor looks like. Only the lines around the cursor are laid out.
#include <algorithm>
#include <ranges>

#include "kernel/data/width.h"
#include "shell/editor/editor.h"
#include "shell/editor/word_wrap.h"

namespace m31::shell {

namespace {

constexpr Style dim{.dim = true};
constexpr std::size_t list_rows_max = 10;
constexpr std::size_t shown_bytes_max = 16 << 10;  // of one line, on each side of the cursor

void add_cut(Row& row, std::string_view text, Style style, std::size_t columns) {
  if (row.width < columns && row.add(text, style, columns - 1) < text.size()) row.add("…", style, columns);
}

void pad(Row& row, std::size_t columns, Style style = {}) {
  row.add(std::string(columns - std::min(columns, row.width), ' '), style);
}

}  // namespace

void Editor::highlight_around(std::size_t lines) {
  const std::string_view text = buffer_.text();
  std::size_t from = buffer_.line_start(buffer_.cursor), to = buffer_.line_end(buffer_.cursor);
  for (std::size_t i = 0; i < lines && from > 0; ++i) from = buffer_.line_start(from - 1);
  for (std::size_t i = 0; i < lines && to < text.size(); ++i) to = buffer_.line_end(to + 1);
  const std::array<std::uint64_t, 3> wanted = {buffer_.revision(), from, to};
  if (highlighted_ != wanted) highlights_ = syntax_.highlight(text.substr(0, to), from);
  highlighted_ = wanted;
}

std::optional<std::pair<std::size_t, std::size_t>> Editor::brackets_at_cursor() {
  for (const std::size_t at : {buffer_.cursor, buffer_.cursor - 1})
    for (const auto& [open, close] : highlights_.brackets)
      if (at == open || at == close) return std::pair(at, open + close - at);
  return std::nullopt;
}

Row Editor::prompt_row(std::size_t line, std::size_t columns) const {
  constexpr std::string_view more = "...> ";
  const std::string text =
      line == 0 ? prompt_
                : std::string(std::max(data::display_width(prompt_), more.size()) - more.size(), ' ').append(more);
  Row row;
  row.add(std::string_view(text).substr(text.size() - std::min(text.size(), columns * 2 / 3)), {.color = Color::green});
  return row;
}

Frame Editor::wrapped(std::size_t line, std::size_t columns, bool has_aids) {
  const std::string_view text = buffer_.text();
  const std::size_t cursor = has_aids ? buffer_.cursor : SIZE_MAX;
  std::size_t at = line, end = buffer_.line_end(line);
  const bool has_cursor = cursor >= line && cursor <= end;
  if (has_aids) {
    const std::size_t blocks = (std::clamp(cursor, line, end) - line) / shown_bytes_max;
    if (blocks > 1) at = buffer_.before(line + (blocks - 1) * shown_bytes_max);
    end = std::min(end, line + (blocks + 2) * shown_bytes_max);
  }
  const auto brackets = has_aids ? brackets_at_cursor() : std::nullopt;
  const bool has_remark = has_aids && remark_.revision == buffer_.revision();
  Frame frame{.rows = {prompt_row(line, columns)}};
  const auto put = [&](std::string_view part, Style style, bool is_at_cursor) {
    std::size_t column = frame.rows.back().width;
    if (column >= columns || frame.rows.back().add(part, style, columns) < part.size()) {
      pad(frame.rows.back(), columns);
      frame.rows.back().continues = true;
      frame.rows.emplace_back().add(part, style);
      column = 0;
    }
    if (is_at_cursor) frame.cursor_row = frame.rows.size() - 1, frame.cursor_column = column;
  };
  for (std::size_t next = 0; at < end; at = next) {
    next = std::min(buffer_.after(at), end);
    Style style = highlights_.styles[at - highlights_.from];
    if (brackets && (at == brackets->first || at == brackets->second)) style = {.color = Color::cyan, .bold = true};
    if (has_remark && at >= remark_.from && at < remark_.to) style = {.color = Color::red, .underline = true};
    put(text.substr(at, next - at), style, at <= cursor && cursor < next);
  }
  if (has_cursor && cursor == end) {
    put("", {}, true);
    add_cut(frame.rows.back(), suggestion(), dim, columns - 1);
  }
  return frame;
}

std::vector<Row> Editor::list_rows(std::size_t columns, std::size_t rows) const {
  const bool is_search = list_.kind == List::Kind::search;
  const std::size_t count = list_.items.size();
  const bool has_count = count + is_search > rows && rows > 2;
  const std::size_t page = rows - std::min<std::size_t>(rows, is_search + has_count);
  const std::size_t first = list_.selected < count && page > 0 ? list_.selected / page * page : 0,
                    end = std::min(first + page, count);
  std::vector<Row> made;
  if (is_search && rows > 0) {
    made.emplace_back().add(count > 0 ? "search: " : "no match: ", {.bold = true}, columns / 2);
    add_cut(made[0], list_.typed, {}, columns - 1);
  }
  std::size_t names = 0, details = 0;
  for (std::size_t i = first; i < end && !is_search; ++i) {
    names = std::max(names, data::display_width(list_.items[i].text) + 2);
    details = std::max(details, data::display_width(list_.items[i].detail) + 1);
  }
  for (std::size_t i = first; i < end; ++i) {
    const auto& [text, detail, doc] = list_.items[i];
    Row& row = made.emplace_back();
    add_cut(row, text, {.reverse = i == list_.selected}, columns);
    if (is_search || names + 8 > columns) continue;
    const std::size_t doc_column =
        doc.empty() || columns < 50 ? columns : names + std::min(details, (columns - names) / 2);
    pad(row, names);
    add_cut(row, detail, {.color = Color::cyan}, doc_column);
    if (doc_column == columns) continue;
    pad(row, doc_column + 1);
    add_cut(row, doc, dim, columns);
  }
  if (has_count)
    add_cut(made.emplace_back(),
            std::to_string(first + 1) + " to " + std::to_string(end) + " of " + std::to_string(count), dim, columns);
  return made;
}

std::vector<Row> Editor::remark_rows(std::size_t columns, std::size_t rows) const {
  std::vector<Row> made;
  if (remark_.revision != buffer_.revision()) return made;
  // The few rows of a very narrow terminal would hold too little with ragged ends.
  const std::string text = columns < 30 ? remark_.text : wrap_at_words(remark_.text, columns);
  for (const auto line : std::views::split(text, '\n'))
    for (std::string_view rest(line.begin(), line.end()); !rest.empty() && made.size() < rows;)
      rest.remove_prefix(made.emplace_back().add(rest, dim, columns));
  return made;
}

Frame Editor::frame(std::size_t columns, std::size_t rows) {
  highlight_around(rows);
  const std::size_t below_max = std::min(rows - 1, list_rows_max);
  // Terminals differ in what follows a full row, so only the cell itself uses the last column.
  const std::vector<Row> below =
      has_list() ? list_rows(columns - 1, below_max) : remark_rows(columns - 1, std::min(below_max, rows / 2));
  const std::size_t room = page_rows_ = rows - below.size();
  std::size_t top = buffer_.line_start(buffer_.cursor);
  Frame frame = wrapped(top, columns, true);
  const auto add_above = [&] {
    top = buffer_.line_start(top - 1);
    const std::vector<Row> above = wrapped(top, columns, true).rows;
    frame.rows.insert(frame.rows.begin(), above.begin(), above.end());
    frame.cursor_row += above.size();
  };
  // The first line stays while the cursor can be seen.
  while (top > top_line_ && frame.cursor_row + 1 < room) add_above();
  for (std::size_t end = buffer_.line_end(buffer_.cursor); end < buffer_.text().size() && frame.rows.size() < room;
       end = buffer_.line_end(end + 1))
    std::ranges::move(wrapped(end + 1, columns, true).rows, std::back_inserter(frame.rows));
  while (top > 0 && frame.rows.size() < room) add_above();
  top_line_ = top;
  const std::size_t hidden = std::max(frame.cursor_row + 1, room) - room;
  frame.rows.erase(frame.rows.begin(), frame.rows.begin() + hidden);
  frame.cursor_row -= hidden;
  frame.rows.resize(std::min(frame.rows.size(), room));
  frame.rows.back().continues = false;
  if (list_.kind == List::Kind::search && !below.empty())
    frame.cursor_row = frame.rows.size(), frame.cursor_column = below[0].width;
  frame.rows.insert(frame.rows.end(), below.begin(), below.end());
  return frame;
}

std::vector<Row> Editor::all_lines() {
  highlight_around(SIZE_MAX);
  std::vector<Row> rows;
  for (std::size_t line = 0; line <= buffer_.text().size(); line = buffer_.line_end(line) + 1)
    rows.push_back(std::move(wrapped(line, SIZE_MAX / 2, false).rows[0]));
  return rows;
}

}  // namespace m31::shell
