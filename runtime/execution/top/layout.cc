#include "runtime/execution/top/layout.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "kernel/data/markup.h"
#include "kernel/data/rows.h"
#include "kernel/data/width.h"

namespace m31::runtime::top {
namespace {

constexpr std::size_t column_gap = 2, cell_width_max = 60, cut_width_min = 12;

std::string cell_at(const std::vector<std::string>& row, std::size_t column) {
  if (column >= row.size()) return {};
  return data::without_controls(row[column]);
}

std::string fitted_line(const std::string& text, std::size_t columns) {
  return data::cut_to_width(data::without_controls(text), columns);
}

std::vector<std::string> heads_of(const Table& table) {
  std::vector<std::string> heads(table.columns.size());
  std::ranges::transform(table.columns, heads.begin(), &Column::head);
  return heads;
}

class TableLayout {
 public:
  TableLayout(const Table& table, std::size_t columns) : table_(table), columns_(columns) {
    const std::vector<std::string> heads = heads_of(table);
    for (std::size_t i = 0; i < heads.size(); ++i) {
      std::size_t width = 0;
      for (const auto& row : table.rows) width = std::max(width, data::display_width(cell_at(row, i)));
      widths_.push_back(width == 0 ? 0 : std::min(std::max(width, data::display_width(heads[i])), cell_width_max));
    }
    while (total_width() > columns && (leave_out_column() || narrow_widest_column())) {
    }
  }

  std::string line(const std::vector<std::string>& row) const {
    std::string text;
    for (std::size_t i = 0; i < widths_.size(); ++i) {
      if (widths_[i] == 0) continue;
      const std::string cell = data::cut_to_width(cell_at(row, i), widths_[i]);
      const std::string padding(widths_[i] - std::min(widths_[i], data::display_width(cell)), ' ');
      text += table_.columns[i].is_number ? padding + cell : cell + padding;
      text.append(column_gap, ' ');
    }
    text.resize(text.find_last_not_of(' ') + 1);
    return data::cut_to_width(std::move(text), columns_);
  }

 private:
  std::size_t total_width() const {
    std::size_t total = 0;
    for (const std::size_t width : widths_) total += width == 0 ? 0 : width + column_gap;
    return total - std::min(total, column_gap);
  }

  bool leave_out_column() {
    std::size_t chosen = 0;
    const auto spare = [this](std::size_t i) { return widths_[i] == 0 ? 0 : table_.columns[i].spare; };
    for (std::size_t i = 0; i < widths_.size(); ++i)
      if (spare(i) > spare(chosen)) chosen = i;
    if (spare(chosen) == 0) return false;
    widths_[chosen] = 0;
    return true;
  }

  bool narrow_widest_column() {
    std::size_t& widest = *std::ranges::max_element(widths_);
    if (widest <= cut_width_min) return false;
    --widest;
    return true;
  }

  const Table& table_;
  const std::size_t columns_;
  std::vector<std::size_t> widths_;  // A column that is empty or left out has 0.
};

// Gives one row to each table in turn, so that a long table does not push out a short one.
std::vector<std::size_t> shares_of_rows(const std::vector<const Table*>& tables, std::size_t rows) {
  std::vector<std::size_t> shares(tables.size());
  for (bool has_given = true; std::exchange(has_given, false);)
    for (std::size_t i = 0; i < tables.size() && rows > 0; ++i) {
      if (shares[i] == tables[i]->rows.size()) continue;
      ++shares[i];
      --rows;
      has_given = true;
    }
  return shares;
}

void add_table(const Table& table, std::size_t columns, std::size_t share, std::optional<std::size_t> selected,
               std::vector<Line>& lines) {
  const TableLayout layout(table, columns);
  lines.emplace_back();
  lines.push_back({Line::Role::heads, layout.line(heads_of(table))});
  const bool says_more = share < table.rows.size() && share > 1;
  const std::size_t shown = share - says_more;
  const std::size_t first = selected && *selected >= shown && *selected < table.rows.size() ? *selected + 1 - shown : 0;
  for (std::size_t i = first; i < first + shown; ++i)
    lines.push_back({i == selected ? Line::Role::selected : Line::Role::plain, layout.line(table.rows[i])});
  if (says_more)
    lines.push_back({Line::Role::plain, fitted_line(fmt::format("({} more)", table.rows.size() - shown), columns)});
}

std::string html_table(const Table& table) {
  std::vector<std::size_t> shown;
  for (std::size_t i = 0; i < table.columns.size(); ++i)
    if (std::ranges::any_of(table.rows, [i](const auto& row) { return !cell_at(row, i).empty(); })) shown.push_back(i);
  std::string text = "<table class=\"top\">\n";
  const auto add_row = [&](const std::vector<std::string>& row, std::string_view tag) {
    text += "<tr>";
    for (const std::size_t i : shown)
      text += fmt::format("<{0}{1}>{2}</{0}>", tag, table.columns[i].is_number ? " class=\"number\"" : "",
                          data::escaped(cell_at(row, i)));
    text += "</tr>\n";
  };
  add_row(heads_of(table), "th");
  for (const auto& row : table.rows) add_row(row, "td");
  return text + "</table>\n";
}

}  // namespace

std::vector<Line> lay_out(const Page& page, Area area, std::optional<std::size_t> selected) {
  std::vector<Line> lines{{Line::Role::headline, fitted_line(page.headline, area.columns)}};
  for (const std::string& note : page.notes) lines.push_back({Line::Role::note, fitted_line(note, area.columns)});
  std::vector<const Table*> tables;
  for (const Table& table : page.tables)
    if (!table.rows.empty() && !table.columns.empty()) tables.push_back(&table);
  const std::size_t fixed = lines.size() + 2 * tables.size();
  const std::vector<std::size_t> shares = shares_of_rows(tables, area.rows - std::min(area.rows, fixed));
  for (std::size_t i = 0; i < tables.size(); ++i)
    add_table(*tables[i], area.columns, shares[i], tables[i]->keys.empty() ? std::nullopt : selected, lines);
  for (const std::string& line : page.lines) lines.push_back({Line::Role::plain, fitted_line(line, area.columns)});
  lines.resize(std::min(lines.size(), area.rows));
  return lines;
}

std::string plain_text(const Page& page, Area area) {
  std::string text;
  for (const Line& line : lay_out(page, area)) text += line.text + "\n";
  return text;
}

std::string html_text(const Page& page, std::string_view picture) {
  std::string text = fmt::format("<pre>{}</pre>\n", data::escaped(page.headline));
  for (const std::string& note : page.notes) text += fmt::format("<p class=\"note\">{}</p>\n", data::escaped(note));
  for (const Table& table : page.tables) {
    if (!table.rows.empty()) text += html_table(table);
    text += std::exchange(picture, {});
  }
  return text;
}

}  // namespace m31::runtime::top
