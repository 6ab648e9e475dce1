#include "kernel/formats/csv/table_form.h"

#include <algorithm>
#include <charconv>
#include <span>
#include <vector>

#include "kernel/base/strings.h"
#include "kernel/base/utf8.h"
#include "kernel/data/cell_format.h"
#include "kernel/data/figures.h"

namespace m31::formats {
namespace {

constexpr std::string_view separators = ",;\t|";
constexpr std::size_t rows_max = 1000;     // that are looked at
constexpr std::size_t names_row_max = 40;  // the names stand above it
constexpr std::string_view fence = "```";

std::string_view without_end(std::string_view line) {
  if (line.ends_with('\n')) line.remove_suffix(1);
  if (line.ends_with('\r')) line.remove_suffix(1);
  return line;
}
std::string_view line_at(std::string_view text, std::size_t at) {
  const std::size_t end = text.find('\n', at);
  return text.substr(at, end == std::string_view::npos ? end : end + 1 - at);
}

// A text cut into rows and cells by one separator.
struct Grid {
  struct Row {
    std::size_t begin, line;   // in the text; lines before it
    std::size_t cells, count;  // the first one's number, and how many they are
    std::size_t used;          // of them, up to the last that is not empty
    std::size_t filled;        // that are not empty
    bool is_comment;
  };
  std::vector<std::string_view> cells;  // without blanks around them, and without quotes
  std::vector<Row> rows;                // that are not blank
  std::vector<std::size_t> gaps;        // rows before which a line without a cell stands

  std::span<const std::string_view> of(const Row& row) const { return std::span(cells).subspan(row.cells, row.count); }
};

// The end of the cell at `at`: where its separator or line end stands, or the text ends. npos: a quote is open there.
std::size_t end_of_cell(std::string_view text, std::size_t at, char separator) {
  const std::size_t begin = separator == ' ' ? at : std::min(text.find_first_not_of(' ', at), text.size());
  if (begin < text.size() && text[begin] == '"') {
    at = begin + 1;
    for (;;) {
      at = text.find('"', at);
      if (at == std::string_view::npos) return at;
      if (at + 1 == text.size() || text[at + 1] != '"') break;
      at += 2;
    }
  }
  while (at < text.size() && text[at] != separator && text[at] != '\n') ++at;
  return at;
}

std::string_view inside(std::string_view cell) {
  cell = words::trim(cell);
  if (cell.size() >= 2 && cell.front() == '"' && cell.back() == '"')
    cell = words::trim(cell.substr(1, cell.size() - 2));
  return cell;
}

Grid grid_of(std::string_view text, bool is_whole, std::size_t from, std::size_t line, char separator) {
  Grid grid;
  for (std::size_t at = from; at < text.size() && grid.rows.size() < rows_max;) {
    Grid::Row row{at, line, grid.cells.size(), 0, 0, 0, text[at] == '#'};
    for (bool ends = false; !ends;) {
      const std::size_t end = end_of_cell(text, at, separator);
      if (end == std::string_view::npos || (end == text.size() && !is_whole)) {
        grid.cells.resize(row.cells);
        return grid;
      }
      const std::string_view cell = inside(text.substr(at, end - at));
      grid.cells.push_back(cell);
      ++row.count;
      if (!cell.empty()) {
        row.used = row.count;
        ++row.filled;
      }
      ends = end == text.size() || text[end] == '\n';
      at = end + 1;
    }
    line += static_cast<std::size_t>(
        std::ranges::count(text.substr(row.begin, std::min(at, text.size()) - row.begin), '\n'));
    if (row.filled > 0) {
      grid.rows.push_back(row);
      continue;
    }
    grid.cells.resize(row.cells);
    if (grid.gaps.empty() || grid.gaps.back() != grid.rows.size()) grid.gaps.push_back(grid.rows.size());
  }
  return grid;
}

bool fits(const Grid::Row& row, std::size_t width) { return row.used <= width && row.count >= width; }

// Of the rows from `first` on that are no comments: how many have `width` cells, and how many others there are.
struct Fit {
  std::size_t fitting = 0, others = 0;
  bool is_good() const { return others * 10 <= fitting; }
};
Fit fit_of(const Grid& grid, std::size_t first, std::size_t width) {
  Fit fit;
  for (std::size_t i = first; i < grid.rows.size(); ++i)
    if (!grid.rows[i].is_comment) ++(fits(grid.rows[i], width) ? fit.fitting : fit.others);
  return fit;
}

bool is_missing(std::string_view cell) { return data::is_missing(cell) || cell == "-" || cell == "?"; }

bool could_be_names(std::span<const std::string_view> cells) {
  while (!cells.empty() && cells.back().empty()) cells = cells.first(cells.size() - 1);
  if (cells.size() < 2) return false;
  std::vector<std::string_view> sorted(cells.begin(), cells.end());
  std::ranges::sort(sorted);
  return std::ranges::adjacent_find(sorted) == sorted.end() &&
         std::ranges::none_of(sorted, [](std::string_view cell) { return is_missing(cell) || data::is_figure(cell); });
}

// How many rows below `row` have a figure in a column, and how many a word.
struct Below {
  std::size_t figures = 0, words = 0;
};
Below below(const Grid& grid, std::size_t row, std::size_t column) {
  Below found;
  for (std::size_t i = row + 1; i < grid.rows.size(); ++i) {
    const auto cells = grid.of(grid.rows[i]);
    if (column < cells.size() && !is_missing(cells[column]))
      ++(data::is_figure(cells[column]) ? found.figures : found.words);
  }
  return found;
}

// Words above figures: of what stands in `row` some are names, as the rows below show.
bool stands_above_figures(const Grid& grid, std::size_t row) {
  const auto cells = grid.of(grid.rows[row]);
  for (std::size_t column = 0; column < cells.size(); ++column) {
    if (cells[column].empty() || data::is_figure(cells[column])) continue;
    if (const Below rows = below(grid, row, column); rows.figures > 4 * rows.words) return true;
  }
  return false;
}

// Which row of the grid has the names.
std::size_t names_row(const Grid& grid) {
  std::size_t first = 0;
  while (first < grid.rows.size() && grid.rows[first].is_comment) ++first;
  if (first > 0) {
    // The last of the lines with # may be that of the names: `#chrom`, or numpy's `# x,y`.
    const Grid::Row& last = grid.rows[first - 1];
    const bool is_like_rows = last.count >= 2 && (first == grid.rows.size() || fits(grid.rows[first], last.used));
    const bool is_note = first < grid.rows.size() && could_be_names(grid.of(grid.rows[first])) &&
                         (stands_above_figures(grid, first) || grid.cells[last.cells].starts_with("# "));
    if (first == grid.rows.size() || (is_like_rows && !is_note)) return first - 1;
  }
  // Titles and notes are narrower than the table, or notes of two cells, "Exported:" and when, with a gap below them.
  const bool begins_with_note = first < grid.rows.size() && grid.cells[grid.rows[first].cells].ends_with(':');
  std::size_t filled_above = 0, count_above = 0;
  for (std::size_t row = first; row < std::min(grid.rows.size(), first + names_row_max); ++row) {
    const Grid::Row& here = grid.rows[row];
    if (here.is_comment) continue;
    const bool has_gap = std::ranges::find(grid.gaps, row) != grid.gaps.end();
    // Spreadsheets put separators behind a title, too: then a gap tells it from a first row that is not full, or how
    // full the names are.
    const bool is_fuller = here.filled > filled_above && (has_gap || here.count > count_above ||
                                                          (here.filled > 2 && 2 * filled_above <= here.filled + 1));
    const bool is_below = row > first && (is_fuller || (has_gap && begins_with_note));
    // A column of row names has none itself.
    filled_above =
        std::max(filled_above, here.filled + (row == first && here.count > 2 && grid.cells[here.cells].empty()));
    count_above = std::max(count_above, here.count);
    // Of a table of one column: words above it, a gap, one word, and figures below.
    if (has_gap && row > first && here.count == 1 && filled_above == 1 && !data::is_figure(grid.cells[here.cells]) &&
        grid.cells[grid.rows[first].cells].find(' ') != std::string_view::npos) {
      const Below rows = below(grid, row, 0);
      if (rows.figures > 0 && rows.words == 0) return row;
    }
    if (!is_below || !could_be_names(grid.of(here)) || !fit_of(grid, row + 1, here.used).is_good()) continue;
    if (stands_above_figures(grid, row) || (has_gap && grid.rows[first].filled == 1)) return row;
  }
  return first;
}

// Figures above figures: the row with the names is data, unless it numbers the columns or names their years.
bool begins_with_data(const Grid& grid, std::size_t names) {
  const auto cells = grid.of(grid.rows[names]);
  std::vector<long> numbers;
  bool is_count = true;
  std::size_t above_figures = 0;
  for (std::size_t column = 0; column < cells.size(); ++column) {
    if (cells[column].empty() || !data::is_figure(cells[column])) continue;
    const Below rows = below(grid, names, column);
    above_figures += rows.figures > 4 * rows.words;
    long number = 0;
    const std::string_view cell = cells[column];
    is_count = is_count && std::from_chars(cell.begin(), cell.end(), number).ptr == cell.end();
    numbers.push_back(number);
  }
  if (above_figures == 0) return false;
  for (std::size_t i = 0; is_count && i < numbers.size(); ++i)
    is_count = numbers.size() == 1 ? numbers[0] > 1800 && numbers[0] < 2200
                                   : i < 2 || numbers[i] - numbers[i - 1] == numbers[1] - numbers[0];
  return !is_count;
}

// A row of words where all others have figures: "kg", "$".
bool has_units_below(const Grid& grid, std::size_t names) {
  if (names + 1 >= grid.rows.size()) return false;
  const auto cells = grid.of(grid.rows[names + 1]);
  std::size_t above_figures = 0;
  for (std::size_t column = 0; column < cells.size(); ++column) {
    const Below rows = below(grid, names + 1, column);
    if (data::is_figure(cells[column]) || cells[column].size() > 12) return false;
    if (rows.figures == 0 || rows.words > 0) continue;
    above_figures += !cells[column].empty();
  }
  return above_figures > 1 || (above_figures == 1 && cells[0].empty());
}

struct Candidate {
  char separator;
  Grid grid;
  std::size_t names = 0, width = 0;
  Fit fit;
};

Candidate candidate_of(std::string_view text, bool is_whole, std::size_t from, std::size_t line, char separator) {
  Candidate made{separator, grid_of(text, is_whole, from, line, separator)};
  if (made.grid.rows.empty()) return made;
  made.names = names_row(made.grid);
  made.width = made.grid.rows[made.names].used;
  made.fit = fit_of(made.grid, made.names, made.width);
  return made;
}

// Returns whether the rows are divided as the names are, although some leave out their last cells.
bool has_only_short_rows(const Candidate& made) {
  const auto rows = std::span(made.grid.rows).subspan(made.names);
  return made.width > 2 && std::ranges::all_of(rows, [&](const Grid::Row& row) {
           return row.is_comment || (row.count > 1 && row.used <= made.width);
         });
}

// Does each comma of the rows stand between two digits, as a decimal mark does?
bool has_commas_in_numbers_only(const Candidate& made, std::string_view text) {
  if (made.names + 1 >= made.grid.rows.size()) return false;
  for (std::size_t at = made.grid.rows[made.names + 1].begin; (at = text.find(',', at)) != std::string_view::npos; ++at)
    if (at == 0 || at + 1 >= text.size() || !is_ascii_digit(text[at - 1]) || !is_ascii_digit(text[at + 1]))
      return false;
  return true;
}

// A title has fewer cells than half of the header below it, unless a gap or a colon sets it apart.
bool may_be_header_above(const Grid& grid, std::size_t names) {
  if (names == 0 || std::ranges::count(grid.gaps, names) > 0) return false;
  const Grid::Row& above = grid.rows[names - 1];
  return !above.is_comment && above.filled > 1 && 2 * above.filled > grid.rows[names].filled &&
         !grid.cells[above.cells].ends_with(':');
}

std::string doubt_about_header(const Candidate& made, const FormSaid& said, std::size_t line) {
  const std::string number = std::to_string(line);
  if (!said.skipped_lines && may_be_header_above(made.grid, made.names))
    return "line " + number + " has more cells than the line above it, so either may be the header: pass `skip: " +
           std::to_string(line - 1) + "` if it is line " + number + ", and otherwise correct that row";
  if (!said.has_names && begins_with_data(made.grid, made.names))
    return "line " + number +
           " looks like data: pass `header: False` if it is, or `header: True` if it names the columns";
  if (!said.rows.has_units && has_units_below(made.grid, made.names))
    return "the row below the header seems to hold units: pass `units: True` to leave it out, or `units: False` to "
           "read it as data";
  return {};
}

// A table as most are: names and a row, with as many cells, separated as usual.
bool is_usual(std::string_view text, char usual) {
  const std::string_view names = line_at(text, 0);
  if (names.empty() || names[0] == usual || names[0] == '#' || names[0] == ' ') return false;
  std::size_t count = 0;
  for (std::size_t i = 0; i < names.size(); ++i) {
    const char c = names[i];
    if (c == usual) {
      const char next = i + 1 < names.size() ? names[i + 1] : '\n';
      if (next == usual || next == '\n' || next == '\r' || next == ' ' || next == '-' || is_ascii_digit(next))
        return false;
      ++count;
    } else if (c == '"' || separators.find(c) != std::string_view::npos) {
      return false;
    }
  }
  if (count == 0 || is_ascii_digit(names[0]) || names[0] == '-') return false;
  const std::string_view row = line_at(text, names.size());
  if (row.find('"') != std::string_view::npos || static_cast<std::size_t>(std::ranges::count(row, usual)) != count)
    return false;
  if (std::ranges::none_of(row, is_ascii_digit)) return false;  // perhaps units
  // Notes above the names have an empty line below them.
  const std::string_view above = text.substr(0, std::size_t{2} << 10);
  return above.find("\n\n") == std::string_view::npos && above.find("\n\r\n") == std::string_view::npos;
}

bool is_padded(const Candidate& made, std::string_view text) {
  std::size_t behind = 0;
  for (const Grid::Row& row : made.grid.rows) {
    const auto cells = made.grid.of(row);
    for (std::size_t i = 1; i < cells.size(); ++i) {
      if (cells[i].empty()) continue;
      const auto at = static_cast<std::size_t>(cells[i].data() - text.data());
      if (text[at - 1] == '"') continue;
      if (text[at - 1] != ' ') return false;
      ++behind;
    }
  }
  return behind > 1;
}

}  // namespace

bool could_be_header(std::string_view text, const TableForm& form) {
  const Grid grid = grid_of(text.substr(0, form_bytes_max), true, 0, 0, form.separator);
  return !grid.rows.empty() && could_be_names(grid.of(grid.rows[0]));
}

bool is_remark(std::string_view line, const TableForm& form) {
  return (form.has_comments && line.starts_with('#')) || (form.is_fenced && line.starts_with(fence));
}

bool is_total(std::string_view row, const TableForm& form) {
  std::string word = words::lower(inside(row.substr(0, std::min<std::size_t>(row.find(form.separator), 40))));
  if (word.ends_with(':')) word.pop_back();
  static constexpr std::string_view totals[] = {"total",  "totals", "grand total", "sum",   "summe",
                                                "gesamt", "somme",  "suma",        "totale"};
  return std::ranges::find(totals, word) != std::end(totals);
}

std::optional<TableForm> form_of(std::string_view text, bool is_whole, char usual, const FormSaid& said) {
  const bool is_all = is_whole || text.size() >= form_bytes_max;
  if (text.size() > form_bytes_max) {
    text = text.substr(0, form_bytes_max);
    is_whole = false;
  }
  if (!is_all && std::ranges::count(text, '\n') < 2) return std::nullopt;
  TableForm form;
  form.separator = said.separator.value_or(usual);
  form.has_names = said.has_names.value_or(true);
  const bool is_plain = is_usual(text, usual);
  if (is_plain && usual == ',' && !said.separator && !said.skipped_lines) return form;

  std::size_t at = 0, line = 0;
  const auto pass = [&] {
    at += line_at(text, at).size();
    ++line;
  };
  bool is_separator_known = said.separator.has_value();
  std::string_view above;
  for (std::size_t i = 0; i < said.skipped_lines.value_or(0) && at < text.size(); ++i) pass();
  if (!said.skipped_lines) {
    std::string_view first = without_end(line_at(text, at));
    if (first.starts_with(fence)) {
      above = first;
      form.is_fenced = true;
      pass();
      first = without_end(line_at(text, at));
    }
    if (first.starts_with('"') && first.ends_with('"') && first.size() > 1) first = first.substr(1, first.size() - 2);
    if (first.size() == 5 && words::lower(first).starts_with("sep=")) {  // for Excel
      if (!is_separator_known) form.separator = first[4];
      is_separator_known = true;
      pass();
    }
  }

  bool may_change = false;
  Candidate best = candidate_of(text, is_whole, at, line, form.separator);
  if (!is_separator_known && !is_plain)
    for (const char separator : separators) {
      if (separator == form.separator) continue;
      Candidate other = candidate_of(text, is_whole, at, line, separator);
      const bool is_ragged = other.fit.others * 20 > other.fit.fitting;
      if (other.width < 2 || (is_ragged && (best.width > 1 || !has_only_short_rows(other)))) continue;
      if (other.fit.fitting < 2 && !is_ragged && !is_whole) {
        may_change = true;
        continue;
      }
      const bool is_better =
          best.width < 2 || !best.fit.is_good() || other.fit.fitting > best.fit.fitting ||
          (best.separator == ',' && other.fit.fitting == best.fit.fitting && has_commas_in_numbers_only(best, text));
      if (is_better) best = std::move(other);
    }
  const std::vector<Grid::Row>& rows = best.grid.rows;
  // One column, though something in the rows may separate cells: some more of them show whether it does.
  const bool is_doubtful = !best.fit.is_good() || (best.width < 2 && !is_separator_known &&
                                                   text.find_first_of(separators) != std::string_view::npos);
  if (!is_all && (may_change || rows.size() < 2 || best.names + 1 == rows.size() || (rows.size() < 4 && is_doubtful)))
    return std::nullopt;

  form.separator = best.separator;
  const bool has_table = best.names < rows.size();
  if (said.skipped_lines || !form.has_names || !has_table) {
    if (said.skipped_lines) best.names = 0;
    form.skipped_lines = line;
    form.skipped_bytes = at;
  } else {
    form.skipped_lines = rows[best.names].line;
    form.skipped_bytes = rows[best.names].begin;
    form.has_comments = best.names > 0 && rows[0].is_comment && !rows[best.names].is_comment;
    if (best.names > 0) above = without_end(line_at(text, rows[0].begin));
  }
  if (!above.empty())
    form.told = "the names of the columns are in line " + std::to_string(form.skipped_lines + 1) + ", below `" +
                std::string(above.substr(0, 60)) + "`";
  if (has_table && form.has_names) form.doubt = doubt_about_header(best, said, form.skipped_lines + 1);
  form.is_padded = has_table && form.separator != ' ' && is_padded(best, text);
  return form;
}

}  // namespace m31::formats
