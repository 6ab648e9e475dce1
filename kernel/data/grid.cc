#include "kernel/data/grid.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <ranges>

#include "kernel/data/decimal.h"
#include "kernel/data/moment.h"
#include "kernel/data/plot_scale.h"
#include "kernel/data/width.h"

namespace m31::data {

namespace {

using types::TypeKind;

constexpr std::size_t grid_gap = 2, text_width = 32, text_width_min = 4, significant_digits = 9;

std::string float_text(Typed cell, int digits) {
  const double number = cell.value->real, size = std::abs(number);
  if (digits >= 0 && size < 1e15) return with_places(number, digits);
  std::string written = one_line(cell);
  if (written.size() <= significant_digits + 1) return written;
  if (size >= 1e8 && size < 1e15) return with_places(number, 0);
  return show(cell.type,
              Datum::of_float(std::strtod(fmt::format("{:.{}g}", number, significant_digits).c_str(), nullptr)));
}

bool is_none(Typed cell) { return !cell.value || cell.value->kind == DatumKind::none; }

bool is_gap(Typed cell) {
  constexpr std::string_view gaps[] = {"", "NA", "N/A", "n/a", "NaN", "null"};
  return is_none(cell) || (cell.type->kind == TypeKind::string && std::ranges::count(gaps, cell.value->text.view()));
}

std::string shown_cell(Typed cell, const GridLimits& limits) {
  if (cell.type->kind == TypeKind::float_) return float_text(cell, limits.settings.digits);
  if (cell.type->kind != TypeKind::string) return one_line(cell);
  const std::string_view text = cell.value->text.view().substr(0, std::max(limits.width, limits.width * 16));
  if (limits.quotes_strings) return show(cell.type, Datum::of_text(text));
  return limits.width == SIZE_MAX ? without_controls(text) : with_visible_ends(without_controls(text));
}

void align_points(Grid::Column& column) {
  const auto behind = [](const std::string& text) {
    return text.size() - std::min(text.find_first_of(".e"), text.size());
  };
  std::size_t most = 0;
  for (const Grid::Cell& cell : column.cells) most = std::max(most, behind(cell.text));
  for (Grid::Cell& cell : column.cells) cell.text.append(most - behind(cell.text), ' ');
}

Grid::Column make_column(std::string name, const std::vector<Typed>& cells, const GridLimits& limits) {
  Grid::Column column{.name = std::move(name)};
  bool has_numbers = false, has_others = false;
  for (const Typed& cell : cells) {
    if (is_gap(cell)) continue;
    (is_number(cell.type) ? has_numbers : has_others) = true;
    column.may_cut |= !is_number(cell.type) && !is_moment(cell.type);
  }
  column.is_right = has_numbers && !has_others;
  for (const Typed& cell : cells) {
    cancellable_work(sizeof(Datum));
    column.cells.push_back({!is_none(cell)                   ? shown_cell(cell, limits)
                            : cell.value && !column.is_right ? one_line(cell)
                                                             : "",
                            is_none(cell)});
  }
  if (column.is_right) align_points(column);
  column.width = std::max<std::size_t>(1, display_width(column.name));
  for (const Grid::Cell& cell : column.cells) column.width = std::max(column.width, display_width(cell.text));
  return column;
}

std::size_t narrowed(const Grid::Column& column, std::size_t to) {
  return column.may_cut ? std::min(column.width, std::max(to, display_width(column.name))) : column.width;
}

std::size_t line_width(std::span<const Grid::Column> columns, std::size_t texts) {
  std::size_t sum = 0;
  for (const Grid::Column& column : columns) sum += narrowed(column, texts) + grid_gap;
  return sum - grid_gap;
}

// Gives how many columns are left.
std::size_t fit_columns(std::vector<Grid::Column>& columns, std::size_t width) {
  std::size_t texts = std::clamp(width / 2, text_width_min, text_width), shown = columns.size();
  if (width == SIZE_MAX) return shown;
  if (line_width(columns, texts) <= width || shown == 1) {
    while (texts < width && line_width(columns, texts + 1) <= width) ++texts;
  } else {
    Grid::Column last = columns.back();
    const std::size_t tail = grid_gap + 1 + grid_gap + narrowed(last, texts);
    std::size_t first = 1;
    while (line_width(std::span(columns).first(first + 1), texts) + tail <= width) ++first;
    columns.resize(first);
    shown = first + (line_width(columns, texts) + tail <= width);
    columns.push_back({"…", std::vector<Grid::Cell>(last.cells.size(), {"…", true}), 1});
    if (shown > first) columns.push_back(std::move(last));
  }
  for (Grid::Column& column : columns) {
    column.width = narrowed(column, texts);
    for (Grid::Cell& cell : column.cells) cell.text = cut_to_width(std::move(cell.text), column.width);
  }
  return shown;
}

std::string counted_as(std::size_t count, const char* what) {
  return grouped(count) + " " + what + (count == 1 ? "" : "s");
}

// Returns the type of all values of a map if they are records or tuples, and null otherwise.
const types::Type* type_of_summaries(Typed map) {
  if (map.type->kind != TypeKind::map || map.value->items.empty()) return nullptr;
  const auto type_at = [&](std::size_t i) { return unboxed({map.type->args[1], &map.value->items[i]}).type; };
  const types::Type* const type = type_at(1);
  for (std::size_t i = 3; i < map.value->items.size(); i += 2)
    if (type_at(i) != type) return nullptr;
  return has_cells(type) && !type->args.empty() && type->kind != TypeKind::named ? type : nullptr;
}

// A map from keys to summaries, as `groupBy | mapValues` returns, gets a column for each field.
Grid grid_of_summaries(Typed map, const types::Type* summary, const GridLimits& limits) {
  std::vector<const types::Type*> fields{map.type->args[0]};
  fields.insert(fields.end(), summary->args.begin(), summary->args.end());
  std::string key = "key";
  while (std::ranges::count(summary->names, key) > 0) key += '_';
  std::vector<std::string_view> names{key};
  names.insert(names.end(), summary->names.begin(), summary->names.end());
  Datum rows = Datum::of_items({});
  for (std::size_t i = 0; i + 1 < map.value->items.size(); i += 2) {
    cancellable_work(fields.size() * sizeof(Datum));
    const std::vector<Datum>& parts = unboxed({map.type->args[1], &map.value->items[i + 1]}).value->items;
    Datum& row = rows.items.emplace_back(Datum::of_items({map.value->items[i]}));
    row.items.insert(row.items.end(), parts.begin(), parts.end());
  }
  const bool has_names = summary->kind == TypeKind::record;
  return make_grid({types::list_of(has_names ? types::record_of(names, fields) : types::tuple_of(fields)), &rows},
                   limits);
}

}  // namespace

Grid make_grid(Typed value, const GridLimits& limits) {
  if (const types::Type* const summary = type_of_summaries(unboxed(value)))
    return grid_of_summaries(unboxed(value), summary, limits);
  const std::size_t here = row_count(value), all = std::max(here, limits.all_rows);
  const std::size_t shown = std::min(here, limits.settings.rows       ? limits.settings.rows
                                           : all <= limits.whole_rows ? all
                                                                      : limits.rows);
  const std::size_t head = (shown + 1) / 2;
  Columns names;
  names.add_all(unboxed(value));
  std::vector<std::vector<Typed>> cells(names.names().size(), std::vector<Typed>(shown));
  Grid grid;
  bool has_others = false;
  std::size_t next = 0;
  each_row(value, names, [&](const std::vector<Typed>& row, RowForm form) {
    const std::size_t at = next++;
    if (at >= head && at < here - (shown - head)) return true;
    while (cells.size() < row.size()) cells.emplace_back(shown);
    for (std::size_t i = 0; i < row.size(); ++i) cells[i][at < head ? at : at - (here - shown)] = row[i];
    grid.has_cells |= form != RowForm::one;
    has_others |= form == RowForm::one && !is_none(row[0]);
    return true;
  });
  if (cells.empty() || shown == 0) return {};
  GridLimits of_cells = limits;
  of_cells.quotes_strings &= !grid.has_cells;
  grid.has_cells &= !has_others;
  grid.has_names = names.are_all_named() && names.names().size() == cells.size();
  for (std::size_t i = 0; i < cells.size(); ++i) {
    Grid::Column& column = grid.columns.emplace_back(
        make_column(grid.has_names ? without_controls(names.names()[i]) : "", cells[i], of_cells));
    if (shown < all) column.cells.insert(column.cells.begin() + head, {"…", true});
  }
  const std::size_t columns = fit_columns(grid.columns, limits.width);
  if (shown == all && columns == cells.size()) return grid;
  const auto size = [&](std::size_t rows, std::size_t of_columns) {
    return counted_as(rows, "row") + (grid.has_cells ? ", " + counted_as(of_columns, "column") : "");
  };
  grid.count = size(all, cells.size()) + " (" + size(shown, columns) + " shown)";
  return grid;
}

std::string with_visible_ends(std::string text) {
  for (std::size_t at = text.size(); at > 0 && text[at - 1] == ' '; --at) text.replace(at - 1, 1, "·");
  for (std::size_t at = 0; at < text.size() && text[at] == ' '; at += std::string_view("·").size())
    text.replace(at, 1, "·");
  return text;
}

std::string grid_text(const Grid& grid, bool has_color, std::size_t width) {
  std::string text;
  const auto styled = [&](const std::string& part, const char* style) {
    return has_color && style && !part.empty() ? style + part + "\x1b[0m" : part;
  };
  constexpr const char *bold = "\x1b[1m", *dim = "\x1b[2m";
  for (std::size_t row = !grid.has_names; !grid.columns.empty() && row <= grid.columns[0].cells.size(); ++row) {
    for (const Grid::Column& column : grid.columns) {
      const std::string& part = row == 0 ? column.name : column.cells[row - 1].text;
      const std::size_t room = column.width - std::min(column.width, display_width(part));
      text.append(column.is_right ? room : 0, ' ');
      text += styled(part, row == 0 ? bold : column.cells[row - 1].is_dim ? dim : nullptr);
      text.append((column.is_right ? 0 : room) + grid_gap, ' ');
    }
    text.resize(text.find_last_not_of(' ') + 1);
    text += '\n';
    cancellable_work(grid.columns.size() * sizeof(Datum));
  }
  std::string count = grid.count;
  for (const char* from : {" (", ", "})
    if (count.size() > width) count = count.substr(0, count.find(from));
  return count.empty() ? text : text + styled(count, dim) + "\n";
}

std::optional<std::string> as_lines(std::string_view text) {
  if (!text.contains('\n') || text.find_first_not_of(" \t\r\n") == std::string_view::npos) return std::nullopt;
  std::string lines;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of("\n\t"), text.size());
    lines += without_controls(text.substr(0, end));
    lines += text.substr(end, 1);
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  if (lines.ends_with('\n')) lines.pop_back();
  return lines;
}

}  // namespace m31::data
