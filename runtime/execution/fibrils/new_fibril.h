// What a fibril is given before it begins: its arguments, and what its function captured.
#pragma once

#include "kernel/vm/fibril.h"
#include "runtime/execution/fibrils/fibril_record.h"

namespace m31::runtime {

// A fibril that is being made, and its place among those of its session and of its sandbox, which were charged with it. All of that is given back
// unless it gets as far as a record.
class Unborn {
 public:
  Unborn(SessionState& session, Sandbox* sandbox) : session_(session), sandbox_(sandbox) {}
  ~Unborn();
  Unborn(const Unborn&) = delete;
  vm::Fibril* vm = nullptr;
  vm::Fibril* born() {
    is_born_ = true;
    return vm;
  }

 private:
  SessionState& session_;
  Sandbox* sandbox_;
  bool is_born_ = false;
};

// Copies a slot into the child; its argument slots may move while its heap grows.
void give_argument(vm::Fibril& child, std::uint32_t index, vm::Slot value, bool is_ref);
// What `closure`, of some other heap, captured; behind the parameters.
void give_captures(vm::Fibril& child, vm::Slot closure);
// Decides whether a script waits for the child at its end (runtime/execution/liveness/pending_work.h).
void decide_whether_awaited(FibrilRecord& child, const FibrilRecord& parent);

const code::FnCode* code_of(vm::Slot closure);

}  // namespace m31::runtime
