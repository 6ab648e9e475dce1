// The fields of a row in a heap, whether it is a record, a Map or a tuple.
#pragma once

#include <string>
#include <string_view>

#include "kernel/data/columns.h"
#include "kernel/data/moment.h"
#include "kernel/vm/held.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/value_ops.h"

namespace m31::formats {

// Returns whether it is a record whose fields are columns. Dates, times and Sets are single cells.
inline bool is_record_row(const types::Type* type) {
  return type->kind == types::TypeKind::record ||
         (type->kind == types::TypeKind::named && data::has_cells(type) && !types::is_set(type));
}

// Returns the text of a value for which data::is_name holds. It may be written into `room`.
inline std::string_view name_text(vm::Held declared, std::string& room) {
  const vm::Held x = vm::held(declared.type, declared.value);
  if (x.type->kind == types::TypeKind::string) return vm::text_of(x.value);
  const data::Datum value = vm::read(declared.type, declared.value);
  return room = data::name_of({declared.type, &value});
}

// Returns whether it is a record, or a Map whose keys can all be names. `row` is not boxed.
inline bool has_named_fields(vm::Held row) {
  if (row.type->kind != types::TypeKind::map) return is_record_row(row.type);
  if (!vm::is_boxed(row.type->args[0])) return data::is_name(row.type->args[0]);
  for (const vm::MapEntry& entry : vm::entries_of(row.value))
    if (entry.hash != 0 && !data::is_name(vm::held(entry.key).type)) return false;
  return true;
}

// Calls visit(name, value) for each field. The values are still in their boxes. REQUIRES: has_named_fields(row).
template <class Visit>
void each_field(vm::Held row, Visit visit) {
  if (row.type->kind == types::TypeKind::map) {
    std::string room;
    for (const vm::MapEntry& entry : vm::entries_of(row.value))
      if (entry.hash != 0)
        visit(name_text({row.type->args[0], entry.key}, room), vm::Held{row.type->args[1], entry.value});
    return;
  }
  const auto names = types::field_names(row.type);
  const auto types = vm::field_types(row.type, 0);
  for (std::uint32_t i = 0; i < names.size(); ++i) visit(names[i], vm::Held{types[i], vm::field_slot(row.value, i)});
}

// Calls visit(value) for each item of a tuple or a list.
template <class Visit>
void each_item(vm::Held row, Visit visit) {
  if (row.type->kind == types::TypeKind::tuple)
    for (std::uint32_t i = 0; i < row.type->args.size(); ++i)
      visit(vm::Held{row.type->args[i], vm::field_slot(row.value, i)});
  else
    for (std::size_t i = 0; i < vm::list_count(row.value); ++i)
      visit(vm::Held{row.type->args[0], vm::list_at(row.value, i)});
}

// This is thrown for a row that cannot be saved.
struct UnsavableRow {
  std::string reason;
};

// Appends the value as JSON. Throws UnsavableRow.
void append_json(vm::Held value, std::string& to);
void append_json_string(std::string_view text, std::string& to);

// `json` reads a file that holds one array as one item, which is hardly ever meant as one row.
inline bool is_array_of_objects(vm::Slot boxed) {
  const vm::Held row = vm::held(boxed);
  return row.type->kind == types::TypeKind::list && vm::list_count(row.value) > 0 &&
         has_named_fields(vm::held(row.type->args[0], vm::list_at(row.value, 0)));
}

}  // namespace m31::formats
