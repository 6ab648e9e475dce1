#include "kernel/data/rows.h"

#include "kernel/data/cell_text.h"
#include "kernel/data/moment.h"

namespace m31::data {

using types::Type;
using types::TypeKind;

Typed unboxed(Typed v) {
  while (v.value->kind == DatumKind::boxed) v = {v.value->type, &v.value->items[0]};
  return v;
}

bool has_cells(const Type* row) {
  return row->kind == TypeKind::tuple || row->kind == TypeKind::record || (row->kind == TypeKind::named && !row->decl->is_sum && !is_moment(row) && !types::is_set(row));
}

std::span<const std::string_view> cell_names(const Type* row) {
  return row->kind == TypeKind::named ? row->constructors[0].fields : row->names;
}

bool is_number(const Type* cell) {
  return cell->kind == TypeKind::int_ || cell->kind == TypeKind::float_ || cell->kind == TypeKind::duration;
}

std::size_t row_count(Typed v) {
  v = unboxed(v);
  if (v.type->kind == TypeKind::list) return v.value->items.size();
  if (v.type->kind == TypeKind::map) return v.value->items.size() / 2;
  return 1;
}

std::string without_controls(std::string_view raw) {
  std::string text(raw);
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<unsigned char>(text[i]);
    if (byte < 0x20 || byte == 0x7f) text[i] = ' ';
    // U+0080 to U+009F: some terminals take them as commands, too.
    else if (byte == 0xc2 && i + 1 < text.size() && static_cast<unsigned char>(text[i + 1]) < 0xa0) text.replace(i, 2, " ");
  }
  return text;
}

std::string one_line(Typed cell) {
  if (cell.type->kind == TypeKind::int_ || cell.type->kind == TypeKind::float_) return cell_text(cell.type, *cell.value);
  if (cell.type->kind != TypeKind::string) return display(cell.type, *cell.value);
  return without_controls(cell.value->text.view());
}

}  // namespace m31::data
