// A table column by column, a Map[String, List[Any]], as the native functions that build and read one share it. Boxes
// are never changed, so equal cells share one where that is cheap to see.
#pragma once

#include <string_view>

#include "kernel/vm/held.h"
#include "kernel/vm/map_ops.h"

namespace m31::formats {

inline constexpr std::size_t cell_work = 64, shared_boxes = 1 << 15;

inline vm::Slot& column_at(vm::Slot table, std::size_t i) { return vm::entries_of(table)[i].value; }
vm::Slot list_of_nones(vm::Heap& heap, std::size_t count);
// Returns the number of the column. A new one has `rows` Nones.
std::size_t column_named(vm::Heap& heap, vm::Root& table, std::string_view name, std::size_t rows);

inline void append_cell(vm::Heap& heap, vm::Slot column, vm::Slot cell) {
  if (auto* list = vm::as<vm::List>(column); list->room() > 0) {
    list->slots()[list->count++] = cell;
    return;
  }
  vm::Root kept(heap, column);
  vm::list_append(heap, kept, cell);
}

inline vm::Slot shared_box(vm::Heap& heap, const types::Type* type, vm::Slot value) {
  const vm::Slot box = vm::boxed_part(heap, type, value);
  vm::share(box);
  return box;
}

// Returns whether NA and its like are missing values in this column. Among strings they may be codes, as for Namibia.
bool are_words_missing_in(vm::Slot column);

}  // namespace m31::formats
