#include "kernel/vm/empty_table.h"

#include <vector>

#include "kernel/data/rows.h"
#include "kernel/vm/held.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/packed_list.h"
#include "kernel/vm/table_schema.h"

namespace m31::vm {
namespace {

const types::Type* record_like(Held row) {
  if (data::has_cells(row.type)) return row.type->kind == types::TypeKind::tuple ? nullptr : row.type;
  if (row.type->kind != types::TypeKind::map || row.type->args[0]->kind != types::TypeKind::string) return nullptr;
  // Types are never freed, so maps that are not rows must not get one each.
  constexpr std::size_t keys_max = 256;
  if (as<Map>(row.value)->live > keys_max) return nullptr;
  std::vector<std::string_view> names;
  for (const MapEntry& entry : entries_of(row.value))
    if (entry.hash) names.push_back(text_of(entry.key));
  return types::record_of(names, std::vector(names.size(), types::basic(types::TypeKind::any)));
}

}  // namespace

Slot make_empty_table(Heap& heap, const types::Type* row) {
  if (!row) return make_list(heap, true, 0);
  const Root list(heap, make_list(heap, true, 1));
  const Slot mark = make_box(heap, types::list_of(row)->id, 0, true);
  as<List>(list.get())->slots()[0] = mark;
  return list.get();
}

Slot columns_mark(Slot list) {
  const List* const empty = as<List>(list);
  if (empty->count != 0 || empty->room() == 0) return 0;
  const Slot mark = empty->slots()[0];
  if (!mark || object(mark)->kind() != ObjectKind::box) return 0;
  return as<Box>(mark)->value == 0 && held(mark).type->kind == types::TypeKind::list ? mark : 0;
}

const types::Type* row_type_of_empty(Slot list) {
  const Slot mark = columns_mark(list);
  return mark ? held(mark).type->args[0] : nullptr;
}

Slot empty_table_like(Heap& heap, Slot list) {
  if (is_packed(list)) return first_rows_of(list).make_list(heap, 0, 0);
  const bool is_empty = list_count(list) == 0;
  const types::Type* const row = is_empty ? row_type_of_empty(list) : record_like(held(list_at(list, 0)));
  const Root schema(heap, schema_of(is_empty ? columns_mark(list) : list_at(list, 0)));
  const Root table(heap, make_empty_table(heap, row));
  if (row && schema.get()) set_schema_of_empty(heap, table, schema);
  return table.get();
}

}  // namespace m31::vm
