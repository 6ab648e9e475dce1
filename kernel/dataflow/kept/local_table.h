// A native function that needs all columns of its first argument is wrapped in this, which fetches a distant list.
#pragma once

#include "kernel/vm/native.h"
#include "kernel/vm/packed_list.h"

namespace m31::dataflow {

template <vm::NativeFunction function>
vm::NativeStatus with_local_table(vm::NativeCall& call) {
  if (vm::distant_rows_of(call.args[0])) call.args[0] = vm::make_packed_list(call.heap, vm::rows_of(call.args[0]));
  return function(call);
}

}  // namespace m31::dataflow
