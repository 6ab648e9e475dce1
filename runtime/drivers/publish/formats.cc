#include "runtime/drivers/publish/formats.h"

#include <fmt/format.h>

#include <ranges>

#include "kernel/data/markup.h"
#include "kernel/data/moment.h"
#include "kernel/data/plot_svg.h"
#include "kernel/data/rich.h"

namespace m31::runtime::publish {
namespace {

using data::TextFormat;
using data::Typed;
using types::TypeKind;

Written json_between(std::string_view before, Typed value, std::string_view after) {
  Written text = data::to_json(value.type, *value.value);
  if (text) text->insert(0, before).append(after);
  return text;
}

Written json_lines(Typed value) {
  if (value.type->kind != TypeKind::list) return json_between("", value, "\n");
  std::string lines;
  for (const data::Datum& item : value.value->items) {
    Written line = json_between("", {value.type->args[0], &item}, "\n");
    if (!line) return line;
    lines += *line;
  }
  return lines;
}

std::string escaped_lines(std::string_view text) {
  std::string html;
  for (const auto line : std::views::split(text, '\n')) html.append(data::escaped(std::string_view(line))) += '\n';
  return html;
}

std::string html_cell(Typed cell) {
  if (!cell.value || data::unboxed(cell).value->kind == data::DatumKind::none) return "<td></td>";
  cell = data::unboxed(cell);
  return fmt::format("<td{}>{}</td>", data::is_number(cell.type) ? " class=\"number\"" : "",
                     data::escaped(data::one_line(cell)));
}

// The page's policy keeps scripts from running, and a picture is not a part of its document.
std::string html_of_rich(const data::Rich& rich) {
  const std::string_view mime = rich.mime.view(),
                         content = rich.bytes.view().empty() ? rich.text.view() : rich.bytes.view();
  if (mime == "text/html") return std::string(content) + "\n";
  if (!mime.starts_with("image/")) return fmt::format("<pre>{}</pre>\n", escaped_lines(rich.plain.view()));
  return fmt::format("<img alt=\"picture\" src=\"data:{};base64,{}\">\n", data::escaped(mime), data::base64(content));
}

std::string html_of(Typed value) {
  if (const auto rich = data::rich_of(value.type, *value.value)) return html_of_rich(*rich);
  if (value.type->kind == TypeKind::string && value.value->text.view().contains('\n'))
    return fmt::format("<pre>\n{}</pre>\n", escaped_lines(value.value->text.view()));
  if (const auto plot = data::plot_of(value.type, *value.value)) return data::draw_svg(*plot) + "\n";
  const bool is_record = !types::field_names(value.type).empty() && !data::is_moment(value.type);
  if (value.type->kind != TypeKind::list && value.type->kind != TypeKind::map && !is_record)
    return fmt::format("<pre>{}</pre>\n", data::escaped(data::one_line(value)));
  data::Columns columns;
  if (value.type->kind != TypeKind::map) columns.add_all(value);
  std::string rows, heads;
  std::vector<bool> is_number;
  data::each_row(value, columns, [&](const std::vector<Typed>& cells, data::RowForm) {
    for (std::size_t i = is_number.size(); i < cells.size(); ++i)
      is_number.push_back(cells[i].value && data::is_number(data::unboxed(cells[i]).type));
    rows += "<tr>";
    for (const Typed& cell : cells) rows += html_cell(cell);
    rows += "</tr>\n";
    return true;
  });
  is_number.resize(columns.names().size());
  for (std::size_t i = 0; i < is_number.size(); ++i)
    heads += fmt::format("<th{}>{}</th>", is_number[i] ? " class=\"number\"" : "", data::escaped(columns.names()[i]));
  return fmt::format("<table>\n{}<tbody>\n{}</tbody>\n</table>\n",
                     heads.empty() ? "" : "<thead><tr>" + heads + "</tr></thead>\n", rows);
}

}  // namespace

Written value_text(Typed value, TextFormat format) {
  value = data::unboxed(value);
  switch (format) {
    case TextFormat::json:
      return json_between("", value, "\n");
    case TextFormat::csv:
      return data::to_table(value.type, *value.value, data::Table::csv);
    case TextFormat::ndjson:
      return json_lines(value);
    case TextFormat::m31:
      return data::show(value.type, *value.value) + "\n";
    case TextFormat::html:
      break;
  }
  return html_of(value);
}

std::string_view content_type_of(TextFormat format) {
  constexpr std::array<std::string_view, 5> by_format{"application/json", "text/csv; charset=utf-8",
                                                      "application/x-ndjson", "text/plain; charset=utf-8",
                                                      "text/html; charset=utf-8"};
  return by_format[static_cast<std::size_t>(format)];
}

std::size_t estimated_bytes(const data::Datum& value, std::size_t enough) {
  std::size_t bytes = 16 + value.text.view().size();
  for (auto item = value.items.begin(); item != value.items.end() && bytes <= enough; ++item)
    bytes += estimated_bytes(*item, enough - bytes);
  return bytes;
}

Written event_text(Typed value) { return json_between("data: ", value, "\n\n"); }

std::string_view ItemWriter::content_type() const { return format_ ? content_type_of(*format_) : "text/event-stream"; }

Written ItemWriter::item(Typed value) {
  const bool is_first = !std::exchange(has_items_, true);
  if (!format_) return event_text(value);
  if (format_ == TextFormat::json) return json_between(is_first ? "[" : ",\n", value, "");
  if (format_ == TextFormat::m31) return value_text(value, TextFormat::m31);
  if (format_ != TextFormat::csv) return json_between("", value, "\n");
  value = data::unboxed(value);
  const types::Type* const list = types::list_of(value.type);
  const data::Datum rows = data::Datum::of_items({*value.value});
  const std::size_t width = head_.columns.names().size();
  head_.columns.add_all({list, &rows});
  if (!is_first && head_.columns.names().size() > width)
    return std::unexpected(fmt::format(
        "a later row has the column `{}`, which the header of the CSV lacks; ask for fmt=ndjson, or return a list",
        head_.columns.names()[width].substr(0, 100)));
  return data::to_table(list, rows, data::Table::csv, head_);
}

// A browser opens a stream of events again when it ends, unless the page is told to stop.
std::string ItemWriter::end(const types::Type* list) const {
  if (!format_) return "event: end\ndata: null\n\n";
  if (format_ == TextFormat::csv && !has_items_)
    return data::to_table(list, data::Datum::of_items({}), data::Table::csv).value_or("");
  return format_ != TextFormat::json ? "" : has_items_ ? "]\n" : "[]\n";
}

}  // namespace m31::runtime::publish
