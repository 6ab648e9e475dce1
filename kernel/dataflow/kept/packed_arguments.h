// What the native functions on packed lists share for their arguments and results.
#pragma once

#include "kernel/base/ensure.h"
#include "kernel/vm/host.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/native.h"
#include "kernel/vm/packed_list.h"
#include "kernel/vm/work.h"

namespace m31::dataflow {

// A function that needs all columns of its first argument is wrapped in this, which fetches a distant list.
template <vm::NativeFunction function>
vm::NativeStatus with_local_table(vm::NativeCall& call) {
  if (vm::distant_rows_of(call.args[0])) call.args[0] = vm::make_packed_list(call.heap, vm::rows_of(call.args[0]));
  return function(call);
}

inline bool may_pack(const vm::NativeCall& call) { return call.fibril.host && call.fibril.host->may_pack(call.fibril); }
inline vm::NativeStatus declined(vm::NativeCall& call) { return done(call, vm::make_list(call.heap, true, 0)); }
inline vm::NativeStatus refuse_rows(vm::NativeCall& call) {
  return call.raise(ErrorKind::type_error, "these rows cannot be read as columns");
}

// The table may share columns with these arguments.
inline vm::NativeStatus derived_from(vm::NativeCall& call, vm::ColumnTable table,
                                     std::initializer_list<const vm::Slot*> sources) {
  return done(call,
              may_pack(call) ? vm::list_of_table(call.heap, std::move(table), sources) : table.make_list(call.heap));
}
inline vm::NativeStatus derived_from_first(vm::NativeCall& call, vm::ColumnTable table) {
  return derived_from(call, std::move(table), {call.args});
}

// A row of -1 stays None.
inline vm::RowNumbers row_numbers_in(vm::Slot list, std::size_t limit) {
  vm::RowNumbers rows(vm::list_count(list));
  vm::note_work(rows.size() * sizeof(vm::Slot));
  vm::Slot end = 0;
  for (std::uint32_t* next = rows.begin(); const vm::Slot row : std::span(vm::items_of(list), rows.size())) {
    end = std::max(end, row + 1);
    *next++ = static_cast<std::uint32_t>(row);
  }
  ENSURE(end <= limit, end, limit);
  return rows;
}

}  // namespace m31::dataflow
