#include "kernel/dataflow/partitions/record_columns.h"

#include "kernel/vm/map_ops.h"
#include "kernel/vm/ops.h"

namespace m31::dataflow {

using types::TypeKind;
using vm::Slot;

RecordColumns::RecordColumns(vm::Heap& heap, vm::Held columns) : values_(heap, 0) {
  const vm::Root all(heap, columns.value);
  values_.set(vm::make_list(heap, true, 0));
  add(heap, {columns.type, all.get()});
}

void RecordColumns::add(vm::Heap& heap, vm::Held columns) {
  if (columns.type->kind == TypeKind::list || columns.type->kind == TypeKind::map) {
    types_.push_back(columns.type);
    return vm::list_append(heap, values_, columns.value);
  }
  const vm::Root all(heap, columns.value);
  for (std::uint32_t i = 0; i < columns.type->args.size(); ++i)
    add(heap, {columns.type->args[i], vm::field_slot(all.get(), i)});
}

bool RecordColumns::write(std::size_t at, FlatTypes& types, RecordBytes& to, std::size_t bytes_max) const {
  for (std::size_t i = 0; i < types_.size(); ++i) {
    const Slot column = vm::list_at(values_.get(), i);
    const auto parts = types_[i]->args;
    if (types_[i]->kind == TypeKind::map) {
      const vm::MapEntry* const entry =
          vm::as<vm::Map>(column)->live > 0 ? vm::map_find(column, parts[0], at) : nullptr;
      to.add_byte(entry ? 1 : 0);
      if (entry && !write_flat({parts[1], entry->value}, types, to, bytes_max)) return false;
    } else if (at >= vm::list_count(column)) {
      to.add_byte(0);  // A list of counts or of lists ends with the last group that has something.
    } else if (!parts[0]->is_ref) {
      write_flat_scalar({parts[0], vm::list_at(column, at)}, to);
    } else if (!write_flat({parts[0], vm::list_at(column, at)}, types, to, bytes_max)) {
      return false;
    }
  }
  return true;
}

Slot RecordColumns::read(vm::Heap& heap, const types::Type* type, FlatTypes& types,
                         std::span<std::string_view> records) {
  if (type->kind == TypeKind::list) return read_flat_of_each(heap, type->args[0], types, records);
  if (type->kind == TypeKind::map) {
    vm::Root map(heap, vm::make_map(heap, false, type->args[1]->is_ref, 0));
    for (std::size_t i = 0; i < records.size(); ++i)
      if (std::uint64_t is_there = 0; take_varint(records[i], is_there) && is_there != 0)
        vm::map_set(heap, map, type->args[0], i, read_flat(heap, type->args[1], types, records[i]));
    return map.get();
  }
  const vm::Root all(heap, vm::make_record(heap, type, 0));
  for (std::uint32_t i = 0; i < type->args.size(); ++i) {
    const Slot column = read(heap, type->args[i], types, records);
    vm::field_slot(all.get(), i) = column;
  }
  return all.get();
}

}  // namespace m31::dataflow
