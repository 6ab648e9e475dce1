// The table in a worksheet: which row has the names of the columns, and what the cells below it are.
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <span>

#include "kernel/base/utf8.h"
#include "kernel/data/cell_format.h"
#include "kernel/data/figures.h"
#include "kernel/data/moment.h"
#include "kernel/formats/csv/table_form.h"
#include "runtime/sidecars/parse/xlsx_sheet.h"

namespace m31::runtime {
namespace {

using data::PackedCell;
using Kind = PackedCell::Kind;
using SheetRow = std::vector<SheetCell>;

constexpr std::size_t sheet_rows_max = 1 << 20, sheet_cells_max = 32'000'000;

ParseResult too_many_cells() { return refused("xlsx: the sheet has more than 32 million cells"); }

std::size_t filled_cells(const SheetRow& row) {
  return row.size() - std::ranges::count(row, Kind::none, &SheetCell::kind);
}

std::string_view first_text(const Sheet& sheet, const SheetRow& row) {
  const auto cell = std::ranges::find_if(row, [](const SheetCell& each) { return each.kind != Kind::none; });
  if (cell == row.end() || cell->kind != Kind::text) return {};
  const std::string_view text = words::trim(sheet.texts[static_cast<std::size_t>(cell->number)]);
  return text.size() <= 60 ? text : text.substr(0, words::boundary_before(text, 60));
}

// Names are strings, or else years, dates or evenly spaced numbers.
bool could_be_names(const SheetRow& row) {
  std::vector<SheetCell> others;
  std::ranges::copy_if(row, std::back_inserter(others),
                       [](const SheetCell& cell) { return cell.kind != Kind::none && cell.kind != Kind::text; });
  const auto is_year = [](const SheetCell& cell) {
    return cell.kind == Kind::real && cell.number == std::trunc(cell.number) && cell.number > 1800 &&
           cell.number < 2200;
  };
  if (std::ranges::all_of(others, is_year)) return true;
  if (others.size() > 1 && std::ranges::all_of(others, [](const SheetCell& cell) { return cell.kind == Kind::day; }))
    return true;
  for (std::size_t i = 2; i < others.size(); ++i)
    if (others[i].number - others[i - 1].number != others[1].number - others[0].number) return false;
  return others.size() > 2;
}

// Titles above the names fill one cell, and notes such as "Exported:" and a date fill two.
std::size_t row_of_names(const Sheet& sheet) {
  constexpr std::size_t looked_at = 20;
  const std::size_t first = std::ranges::find_if(sheet.rows, filled_cells) - sheet.rows.begin();
  std::size_t found = first, widest = 0;
  bool has_label = false;
  for (std::size_t i = first; i < std::min(sheet.rows.size(), first + looked_at) && widest <= 2; ++i) {
    const SheetRow& row = sheet.rows[i];
    const std::size_t filled = filled_cells(row);
    const bool has_gap = i > first && filled_cells(sheet.rows[i - 1]) == 0;
    const bool is_wider = widest == 1 ? filled > 1 : filled > 2 * widest || (has_gap && (filled > widest || has_label));
    if (i > first && filled > 1 && is_wider && (could_be_names(row) || (has_gap && widest == 1 && filled > 2))) {
      found = i;
      has_label = false;
    }
    widest = std::max(widest, filled);
    has_label = has_label || (filled == 2 && first_text(sheet, row).ends_with(':'));
  }
  return found;
}

PackedCell packed_number(double number) {
  if (number != std::trunc(number) || std::abs(number) >= 1e15) return PackedCell::of(number);
  return {Kind::integer, static_cast<std::uint64_t>(std::llround(number))};
}

// `has_times` says that other cells of the column have a time of day, so that a day is its midnight.
PackedCell packed_cell(const Sheet& sheet, SheetCell cell, bool has_times, std::string& room) {
  constexpr std::int64_t day_ms = 86'400'000;
  const Kind kind = cell.kind == Kind::day && has_times ? Kind::time : cell.kind;
  if (cell.has_text) {
    const std::string& text = sheet.texts[static_cast<std::size_t>(cell.number)];
    std::int64_t integer = 0;
    if (kind == Kind::integer) std::from_chars(text.data(), text.data() + text.size(), integer);
    return {kind, static_cast<std::uint64_t>(integer), text};
  }
  if (kind == Kind::none || kind == Kind::boolean) return {kind, cell.number != 0};
  if (kind == Kind::real) return packed_number(cell.number);
  const std::int64_t ms = std::llround(cell.number * day_ms), within = ms % day_ms;
  if (kind == Kind::duration) return {kind, static_cast<std::uint64_t>(ms * 1'000'000)};
  // Excel counts a 29 February 1900.
  const auto day = data::CivilDay::of_number(ms / day_ms - (sheet.is_from_1904 ? 24107
                                                            : cell.number < 61 ? 25568
                                                                               : 25569));
  room = fmt::format("{:04}-{:02}-{:02}", day.year, day.month, day.day);
  if (kind != Kind::time) return {kind, 0, room};
  room += fmt::format("T{:02}:{:02}:{:02}.{:03}", within / 3'600'000, within / 60'000 % 60, within / 1000 % 60,
                      within % 1000);
  const int offset = std::abs(cell.offset_minutes);
  room +=
      offset == 0 ? "Z" : fmt::format("{}{:02}:{:02}", cell.offset_minutes < 0 ? '-' : '+', offset / 60, offset % 60);
  return {kind, 0, room};
}

bool is_same_row(const Sheet& sheet, const SheetRow& a, const SheetRow& b) {
  return std::ranges::equal(a, b, [&](const SheetCell& x, const SheetCell& y) {
    if (x.kind != y.kind || x.has_text != y.has_text) return false;
    const auto text = [&](const SheetCell& cell) -> const std::string& {
      return sheet.texts[static_cast<std::size_t>(cell.number)];
    };
    return x.has_text ? text(x) == text(y) : x.number == y.number;
  });
}

ParseResult check_names(Sheet& sheet, std::size_t head, SheetOptions options) {
  const std::size_t first = std::ranges::find_if(sheet.rows, filled_cells) - sheet.rows.begin();
  if (options.skip < 0 && head > first)
    sheet.warn(fmt::format("the names of the columns are in row {}, below `{}`; pass `skip: {}` if they are in row {}",
                           head + 1, first_text(sheet, sheet.rows[first]), first, first + 1));
  else if (options.skip < 0 && options.header < 0 && head < sheet.rows.size() && !could_be_names(sheet.rows[head]))
    return sheet.refuse(fmt::format(
        "row {} looks like data: pass `header: False` if it is, or `header: True` if it names the columns", head + 1));
  return {};
}

// Units are short strings, and at least one is above a column of only numbers. A row of data has a first cell.
bool holds_units(const Sheet& sheet, std::size_t row) {
  const auto is_number = [](const SheetCell& cell) { return cell.kind == Kind::real || cell.kind == Kind::integer; };
  std::size_t above_numbers = 0;
  for (std::size_t column = 0; row < sheet.rows.size() && column < sheet.rows[row].size(); ++column) {
    const SheetCell unit = sheet.rows[row][column];
    if (unit.kind == Kind::none) continue;
    const std::string_view text =
        unit.kind == Kind::text ? sheet.texts[static_cast<std::size_t>(unit.number)] : std::string_view();
    if (text.empty() || text.size() > 12 || data::is_figure(text)) return false;
    std::size_t numbers = 0, others = 0;
    for (std::size_t below = row + 1; below < sheet.rows.size(); ++below)
      if (const SheetCell cell = sheet.at({below, column}); cell.kind != Kind::none)
        ++(is_number(cell) ? numbers : others);
    above_numbers += numbers > 0 && others == 0 && !data::is_missing(text) && !text.starts_with('#') ? 1 : 0;
  }
  return above_numbers > 1 || (above_numbers == 1 && sheet.at({row, sheet.first_column}).kind == Kind::none);
}

ParseResult check_last_rows(const Sheet& sheet, std::size_t head) {
  if (head + 2 >= sheet.rows.size() || filled_cells(sheet.rows[head]) < 2) return {};
  const auto refuse_from = [&](std::size_t row, std::string_view what) {
    const auto count = std::ranges::count_if(std::span(sheet.rows).subspan(row), filled_cells);
    return sheet.refuse(fmt::format(
        "from row {} on, it seems to hold {}: pass `footer: {}` to leave that out, or `footer: 0` to read it as data",
        row + 1, what, count));
  };
  std::size_t last = sheet.rows.size() - 1;
  bool has_gap = false;
  for (; last > head + 1 && filled_cells(sheet.rows[last]) <= 1; --last)
    has_gap = has_gap || filled_cells(sheet.rows[last]) == 0;
  const auto has_sum = [&](std::size_t row) { return std::ranges::any_of(sheet.rows[row], &SheetCell::is_sum); };
  for (const std::size_t row : {last, sheet.rows.size() - 1})
    if (formats::is_total(first_text(sheet, sheet.rows[row]), {.separator = '\n'}) ||
        (row > head + 1 && has_sum(row) && !has_sum(head + 1)))
      return refuse_from(row, "totals");
  return has_gap && !first_text(sheet, sheet.rows.back()).empty() ? refuse_from(last + 1, "notes") : ParseResult();
}

void drop_footer(Sheet& sheet, std::size_t first_row, int rows) {
  while (sheet.rows.size() > first_row && (rows > 0 || filled_cells(sheet.rows.back()) == 0)) {
    rows -= filled_cells(sheet.rows.back()) > 0 ? 1 : 0;
    sheet.rows.pop_back();
  }
}

// An amount is not repeated, because a sum would count it in each row.
ParseResult fill_merged(Sheet& sheet) {
  for (const auto& [from, to] : sheet.merged) {
    const SheetCell cell = sheet.at(from);
    const bool is_amount = cell.kind == Kind::real || cell.kind == Kind::integer || cell.kind == Kind::duration;
    if (cell.kind == Kind::none || is_amount || from.column > to.column) continue;
    for (std::size_t row = from.row; row <= to.row && row < sheet.rows.size(); ++row)
      for (std::size_t column = from.column; column <= to.column && column < sheet.width; ++column)
        if (auto put = sheet.put({row, column}, cell); !put) return put;
  }
  return {};
}

}  // namespace

ParseResult Sheet::put(SheetPosition place, SheetCell cell) {
  if (place.row >= sheet_rows_max || place.column >= data::table_columns_max)
    return refused("xlsx: a cell lies outside of the sheet");
  rows.resize(std::max(rows.size(), place.row + 1));
  SheetRow& row = rows[place.row];
  cell_count += std::max(place.column + 1, row.size() + 1) - row.size();
  if (cell_count > sheet_cells_max) return too_many_cells();
  row.resize(std::max(row.size(), place.column + 1));
  row[place.column] = cell;
  width = std::max(width, row.size());
  first_column = std::min(first_column, place.column);
  return {};
}

ParseResult write_sheet_table(Sheet& sheet, SheetOptions options, Payload& table) {
  const bool has_names = options.header != 0;
  const std::size_t first = std::ranges::find_if(sheet.rows, filled_cells) - sheet.rows.begin();
  const std::size_t head = options.skip >= 0 ? options.skip : has_names ? row_of_names(sheet) : first;
  const std::size_t first_row = has_names ? head + 1 + (options.units == 1 ? 1 : 0) : head;
  if (options.footer > 0) drop_footer(sheet, first_row, options.footer);
  if (auto checked = check_names(sheet, head, options); !checked) return checked;
  if (auto checked = options.footer < 0 ? check_last_rows(sheet, head) : ParseResult(); !checked) return checked;
  if (has_names && options.units < 0 && holds_units(sheet, first_row))
    return sheet.refuse(
        "the row below the header seems to hold units: pass `units: True` to leave it out, or `units: False` to read "
        "it as data");
  if (auto filled = fill_merged(sheet); !filled) return filled;
  std::vector<std::string> names;
  std::string room;
  for (std::size_t column = sheet.first_column; column < sheet.width; ++column) {
    const SheetCell name = has_names ? sheet.at({head, column}) : SheetCell();
    const PackedCell cell = packed_cell(sheet, name, false, room);
    names.push_back(name.has_text || cell.kind >= Kind::text || cell.kind == Kind::none
                        ? std::string(words::trim(cell.text))
                        : fmt::format("{}", name.number));
  }
  if (sheet.rows.size() * names.size() > sheet_cells_max) return too_many_cells();
  std::vector<bool> has_times(sheet.width);
  for (std::size_t row = first_row; row < sheet.rows.size(); ++row)
    for (std::size_t column = 0; column < sheet.rows[row].size(); ++column)
      if (sheet.rows[row][column].kind == Kind::time) has_times[column] = true;
  // In a table of one column, an empty row is a missing value.
  const auto is_left_out = [&](const SheetRow& row) {
    return names.size() > 1 && (filled_cells(row) == 0 || (has_names && is_same_row(sheet, row, sheet.rows[head])));
  };
  data::write_column_names(sheet.warnings, table.bytes());
  data::write_column_names(names, table.bytes());
  for (std::size_t row = first_row; row < sheet.rows.size(); ++row)
    for (std::size_t column = is_left_out(sheet.rows[row]) ? sheet.width : sheet.first_column; column < sheet.width;
         ++column) {
      packed_cell(sheet, sheet.at({row, column}), has_times[column], room).write(table.bytes());
      if (table.overfull()) return std::unexpected(table.too_large());
    }
  return {};
}

}  // namespace m31::runtime
