#include "kernel/formats/columns/column_lists.h"

#include "kernel/data/moment_spelling.h"
#include "kernel/data/packed_table.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/work.h"

namespace m31::formats {

vm::Slot list_of_nones(vm::Heap& heap, std::size_t count) {
  const vm::Slot list = vm::make_list(heap, true, count);
  vm::as<vm::List>(list)->count = count;
  return list;
}

std::size_t column_named(vm::Heap& heap, vm::Root& table, std::string_view name, std::size_t rows) {
  if (const vm::MapEntry* known = vm::map_find_text(table.get(), name))
    return known - vm::entries_of(table.get()).data();
  if (table.as<vm::Map>()->used == data::table_columns_max)
    throw vm::LimitPassed("a table can have at most 16,384 columns");
  const std::string kept(name);
  vm::map_put_text(heap, table, kept, list_of_nones(heap, rows));
  return table.as<vm::Map>()->used - 1;
}

bool are_words_missing_in(vm::Slot column) {
  bool is_first = true;
  for (std::size_t i = 0; i < vm::list_count(column); ++i) {
    vm::note_cancellable_work(sizeof(vm::Box));
    const vm::Slot cell = vm::list_at(column, i);
    if (vm::is_missing_number(cell)) continue;
    const vm::Held x = vm::held(cell);
    if (x.type->kind != types::TypeKind::string) return true;
    const std::string_view text = vm::text_of(x.value);
    if (std::exchange(is_first, false) && (data::SpeltMoment::of(text) || data::read_bool(text))) return true;
  }
  return false;
}

}  // namespace m31::formats
