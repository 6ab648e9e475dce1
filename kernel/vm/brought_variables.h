// A closure that is sent to another fibril brings the top-level variables that it reads.
//
// Such a closure has one more capture (kernel/checker/bringing.h). It is None until the closure is copied into a
// message, where it becomes a list of the sender's values:
//
//   Any --> {rate: 3, <next>: Any} --> {names: ["a"], <next>: None}
//
// For the time of a call, these replace the variables of the calling fibril. They are ordinary values, so they pass
// through checkpoints and to agents like any other capture. A main fibril drops them, because it has the current ones.
#pragma once

#include <array>
#include <forward_list>
#include <utility>
#include <vector>

#include "kernel/vm/fibril.h"

namespace m31::vm {

// Adds a sender's variables to its closures while they are copied, without allocating in its heap.
class VariableLender {
 public:
  explicit VariableLender(Fibril& sender) : sender_(sender) {}
  ~VariableLender() {
    for (Slot* capture : lent_to_) *capture = 0;
  }
  VariableLender(const VariableLender&) = delete;
  VariableLender& operator=(const VariableLender&) = delete;

  void lend_to(Closure& closure);

 private:
  struct Link {
    std::array<Slot, 3> box, record;
  };

  Slot list_for(const code::FnCode& code);

  Fibril& sender_;
  std::forward_list<Link> links_;
  std::vector<std::pair<const code::FnCode*, Slot>> lists_;
  std::vector<Slot*> lent_to_;
};

// Must be called for each closure that has been copied into the fibril's heap.
void receive_closure(Fibril& receiver, Closure& closure);

// Returns the list of the innermost call that has brought variables. A closure that is created there inherits it.
Slot brought_variables(Fibril& fibril);

// Returns whether a call of the code may give a fibril this variable.
bool may_bring(const code::FnCode& code, std::uint32_t symbol, const types::Type* type);

}  // namespace m31::vm
