#include "kernel/words/outline/outline.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "kernel/data/plot_scale.h"
#include "kernel/data/rows.h"
#include "kernel/data/size_text.h"
#include "kernel/data/width.h"
#include "kernel/vm/packed_list.h"
#include "kernel/vm/reachable_bytes.h"

namespace m31::words {
namespace {

constexpr std::size_t outlined_columns_max = 100, outlined_name_columns_max = 48;

void add_outlined_columns(const ValueShape& shape, const std::string& path, Outline& outline) {
  outline.has_more_columns |= shape.has_more_fields;
  for (const auto& field : shape.fields) {
    const std::string name = path.empty() ? field->name : path + "." + field->name;
    outline.columns.push_back({name, field->text(false), shape.object_count - field->count,
                               field->examples.empty() && field->item ? field->item->examples : field->examples,
                               !path.empty()});
    add_outlined_columns(*field, name, outline);
  }
  if (shape.item) add_outlined_columns(*shape.item, path + "[]", outline);
}

std::string counted_noun(std::size_t count, std::string_view one, std::string_view several) {
  return fmt::format("{} {}", data::grouped(count), count == 1 ? one : several);
}

std::string outlined_columns_text(const Outline& outline) {
  std::vector<std::array<std::string, 4>> lines{{outline.is_table ? "column" : "field", "type", "missing", "examples"}};
  for (const Outline::Column& column : outline.columns) {
    if (lines.size() > outlined_columns_max) break;
    std::string examples;
    for (const auto& [text, is_string] : column.examples)
      examples += (examples.empty() ? "" : ", ") + (is_string ? data::show(types::basic(types::TypeKind::string),
                                                                           data::Datum::of_text(std::string_view(text)))
                                                              : text);
    lines.push_back({data::cut_to_width(data::without_controls(column.name), outlined_name_columns_max),
                     data::without_controls(column.type), data::grouped(column.missing),
                     data::without_controls(examples)});
  }
  std::array<std::size_t, 3> widths{};
  for (const auto& line : lines)
    for (std::size_t i = 0; i < widths.size(); ++i) widths[i] = std::max(widths[i], data::display_width(line[i]));
  std::string text;
  for (const auto& line : lines) {
    const auto gap = [&](std::size_t i) { return std::string(widths[i] - data::display_width(line[i]), ' '); };
    text += fmt::format("  {}{}  {}{}  {}{}{}{}\n", line[0], gap(0), line[1], gap(1), gap(2), line[2],
                        line[3].empty() ? "" : "  ", line[3]);
  }
  if (outline.columns.size() > outlined_columns_max)
    text += fmt::format("  .. and {}{} more\n", outline.has_more_columns ? "at least " : "",
                        data::grouped(outline.columns.size() - outlined_columns_max));
  return text;
}

}  // namespace

std::string length_text(const types::Type* type, vm::Slot value) {
  const vm::Held x = vm::held(type, value);
  if (x.type->kind == types::TypeKind::map) return counted_noun(vm::as<vm::Map>(x.value)->live, "entry", "entries");
  if (x.type->kind != types::TypeKind::list) return "";
  const std::size_t count = vm::list_count(x.value);
  const types::Type* const first = vm::is_packed(x.value) ? vm::first_rows_of(x.value).row_type
                                   : count > 0            ? vm::held(x.type->args[0], vm::list_at(x.value, 0)).type
                                                          : nullptr;
  return first && ValueShape::is_object(first) ? counted_noun(count, "row", "rows")
                                               : counted_noun(count, "item", "items");
}

std::string detail_line(std::string_view name, std::string_view value) {
  return fmt::format("  {}: {}\n", name, data::without_controls(value));
}

Outline Outline::of(const types::Type* type, vm::Slot value, bool fetches_rows) {
  ValueShape shape;
  shape.fetches_rows = fetches_rows;
  shape.add(type, value);
  Outline outline{.length = length_text(type, value),
                  .rows = shape.item ? vm::list_count(vm::held(type, value).value) : 0,
                  .memory_bytes = type->is_ref ? vm::reachable_bytes(value) : sizeof value,
                  .examined_rows = shape.item_count,
                  .is_table = shape.item && !shape.item->fields.empty() && shape.item->object_count == shape.item_count,
                  .shape = shape.text(true)};
  add_outlined_columns(outline.is_table ? *shape.item : shape, "", outline);
  return outline;
}

std::string Outline::text() const {
  if (length.empty() && columns.empty()) return "";
  std::string head = length.empty() ? "" : length + ", ";
  if (is_table)
    head = fmt::format("{}, {}, ", counted_noun(rows, "row", "rows"),
                       counted_noun(std::ranges::count(columns, false, &Column::is_nested), "column", "columns"));
  head += examined_rows < rows
              ? fmt::format("persisted on agents, or read again where they are lost; the first {} rows are described",
                            examined_rows)
              : data::size_text(memory_bytes) + " of memory";
  if (!columns.empty()) return fmt::format("  {}\n\n{}", head, outlined_columns_text(*this));
  return fmt::format("  {}\n{}", head, rows > 0 ? detail_line("shape", shape) : "");
}

}  // namespace m31::words
