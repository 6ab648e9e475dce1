#include "shell/render.h"

#include <string>
#include <vector>

#include "kernel/data/exchange.h"
#include "kernel/data/width.h"

namespace m31::shell {

namespace {

using data::Datum;
using data::Typed;
using types::Type;
using types::TypeKind;

template <class Write>
void write_escaped(std::string_view text, const Write& write) {
  for (;;) {
    const std::size_t special = text.find_first_of("\t\n\r\\");
    write(text.substr(0, special));
    if (special == std::string_view::npos) return;
    switch (text[special]) {
      case '\t': write("\\t"); break;
      case '\n': write("\\n"); break;
      case '\r': write("\\r"); break;
      default: write("\\\\");
    }
    text.remove_prefix(special + 1);
  }
}

void write_tsv_cell(Typed cell, Output& to, bool guards_formulas) {
  if (cell.type->kind != TypeKind::string && cell.type->kind != TypeKind::bytes) {
    to.write(data::one_line(cell));
    return;
  }
  const std::string_view text = cell.value->text.view();
  if (!guards_formulas || !data::is_formula_without_quotes(text)) return write_escaped(text, [&](std::string_view part) { to.write(part); });
  std::string escaped, guarded;
  write_escaped(text, [&](std::string_view part) { escaped += part; });
  data::CellWriter{data::Table::tsv, data::FormulaGuard::narrow, guarded}.write_text(escaped);
  to.write(guarded);
}

}  // namespace

void render_tsv(const Type* type, const Datum& value, data::Columns& columns, Output& to, bool guards_formulas) {
  const Typed whole = data::unboxed({type, &value});
  if (whole.type->kind == TypeKind::none) return;
  // A lone string is text: it goes out as it is, so that programs can write files.
  if (whole.type->kind == TypeKind::string || whole.type->kind == TypeKind::bytes) {
    to.write(whole.value->text.view());
    if (whole.type->kind == TypeKind::string && !whole.value->text.view().ends_with('\n')) to.put('\n');
    return;
  }
  columns.add_all(whole);
  data::each_row(whole, columns, [&](const std::vector<Typed>& cells, data::RowForm) {
    for (std::size_t i = 0; i < cells.size(); ++i) {
      if (i) to.put('\t');
      if (cells[i].value) write_tsv_cell(cells[i], to, guards_formulas);
    }
    to.put('\n');
    return to.error() == 0;
  });
}

void render_tsv(const Type* type, const Datum& value, Output& to) {
  data::Columns columns;
  render_tsv(type, value, columns, to);
}

bool render_lines(const Type* type, const Datum& value, Output& to) {
  const Typed whole = data::unboxed({type, &value});
  if (whole.type != types::list_of(types::basic(TypeKind::string))) return false;
  for (const Datum& line : whole.value->items) {
    to.write(line.text.view());
    to.put('\n');
  }
  return true;
}

void render_m31(const Type* type, const Datum& value, Output& to) {
  const Typed whole = data::unboxed({type, &value});
  to.write(data::show(whole.type, *whole.value));
  to.put('\n');
}

void render_table(const Type* type, const Datum& value, const TableOptions& options, Output& to) {
  const Typed whole = data::unboxed({type, &value});
  if (whole.type->kind == TypeKind::none) return;
  const bool is_collection = whole.type->kind == TypeKind::list || whole.type->kind == TypeKind::map;
  if (!is_collection) {
    if (whole.type->kind == TypeKind::string && !options.at_prompt) {
      to.write(whole.value->text.view());
      if (!whole.value->text.view().ends_with('\n')) to.put('\n');
    } else if (const auto lines = whole.type->kind == TypeKind::string ? data::as_lines(whole.value->text.view()) : std::nullopt) {
      to.write(*lines + "\n");
    } else {
      to.write(whole.type->kind == TypeKind::string ? data::show(whole.type, *whole.value) : data::one_line(whole));
      to.put('\n');
    }
    return;
  }
  if (data::row_count(whole) == 0) {
    to.write(whole.type->kind == TypeKind::map ? "[:]\n" : "[]\n");
    return;
  }
  // Beside the rows stand the names and the next prompt; beside a part of them also a line of dots, and the count.
  const std::size_t height = std::max<std::size_t>(options.height_rows, 6), count = data::row_count(whole);
  data::GridLimits limits{options.width_columns, height - 2, height - 4, options.all_rows, options.settings, options.at_prompt};
  data::Grid grid = data::make_grid(whole, limits);
  if (!options.at_prompt && !grid.has_names && !grid.count.empty()) {   // the lines that a program gives, which has no :page
    limits.whole_rows = SIZE_MAX;
    grid = data::make_grid(whole, limits);
  }
  if ((options.at_prompt && !grid.has_cells && count <= options.width_columns / 3) || grid.columns.empty())
    if (const std::string line = data::one_line(whole); count == 1 || grid.columns.empty() || data::display_width(line) <= options.width_columns)
      return to.write(data::cut_to_width(line, options.width_columns) + "\n");
  to.write(data::grid_text(grid, options.color, options.width_columns));
}

}  // namespace m31::shell
