#include "kernel/data/html_table.h"

#include "kernel/data/markup.h"

namespace m31::data {

namespace {

// A wider column wraps its text, but stays wide enough to read when the table has to scroll.
constexpr std::size_t unwrapped_width_max = 40;
constexpr const char* wrapping = "; white-space: normal; overflow-wrap: anywhere; min-width: 20em";

std::string element(const std::string& tag, const Grid::Column& column, const Grid::Cell& cell) {
  const std::size_t size = column.is_right ? cell.text.find_last_not_of(' ') + 1 : cell.text.size();
  std::string html = "<" + tag + " style=\"text-align: " + (column.is_right ? "right" : "left") +
                     (cell.is_dim && size > 0 ? "; color: gray" : "") +
                     (column.may_cut && column.width > unwrapped_width_max ? wrapping : "") + "\">";
  html += escaped(cell.text.substr(0, size));
  // Blanks as wide as a point, and as a digit.
  for (std::size_t i = size; size > 0 && i < cell.text.size(); ++i)
    html += i == size && !cell.text.contains('.') ? "&#8200;" : "&#8199;";
  return html + "</" + tag + ">";
}

}  // namespace

std::string html_table(const Grid& grid) {
  std::string html = "<table class=\"m31\">\n";
  if (grid.has_names) {
    html += std::string("<thead class=\"") + no_formulas + "\"><tr>";
    for (const Grid::Column& column : grid.columns) html += element("th", column, {column.name});
    html += "</tr></thead>\n";
  }
  html += std::string("<tbody class=\"") + no_formulas + "\">\n";
  for (std::size_t row = 0; row < grid.columns[0].cells.size(); ++row) {
    html += "<tr>";
    for (const Grid::Column& column : grid.columns) html += element("td", column, column.cells[row]);
    html += "</tr>\n";
  }
  html += "</tbody>\n</table>\n";
  return grid.count.empty() ? html : html + "<p>" + grid.count + "</p>\n";
}

}  // namespace m31::data
