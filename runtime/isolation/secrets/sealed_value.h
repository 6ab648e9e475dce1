// SealedValue: the plain value of a secret, in a heap that belongs to no fibril of the session. Any thread may copy it.
#pragma once

#include <memory>
#include <mutex>

#include "kernel/vm/fibril.h"
#include "runtime/isolation/secrets/memory_charge.h"

namespace m31::runtime {

struct DestroyHolder {
  void operator()(vm::Fibril* fibril) const;
};
// A VM state that no processor knows, so nothing can list, inspect, trace, save or move it.
using Holder = std::unique_ptr<vm::Fibril, DestroyHolder>;

Holder make_empty_holder();
// Returns whether the heap has a channel, a sandbox or a stream.
bool has_way_out(const vm::Fibril& holder);

class SealedValue {
 public:
  // `value` lies in the heap of `holder`, which does not run again. Its memory is charged to `payer`.
  SealedValue(Holder holder, const types::Type* type, vm::Slot value, Sandbox* payer);

  vm::Slot copy_into(vm::Heap& heap) const;
  // Frees all that the value does not need. REQUIRES: no other thread has it yet.
  void shrink();

 private:
  mutable std::mutex mutex_;  // Copying marks the objects of the source.
  const Holder holder_;
  const types::Type* const type_;
  MemoryCharge charge_;
};

}  // namespace m31::runtime
