// Carry: the state that `enumerate`, `window` or `chunk` has between two splits. That is the next index, or the items
// that have not left the stage yet (kernel/code/flows/carrying_stages.h).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "kernel/dataflow/splits/attempt.h"

namespace m31::dataflow {

class Carry {
 public:
  Carry(const code::FnCode& flow, const types::Type* type, vm::Slot state);  // It keeps a copy.
  // One of these returns nothing if the state holds what cannot travel, such as a function.
  static std::optional<Carry> decode(const code::FnCode& flow, std::string_view bytes);
  std::optional<std::string> encode(const code::FnCode& flow) const;

  // Returns nothing if an agent has sent a state of another type.
  std::optional<vm::Slot> copy_to(vm::Heap& heap, const types::Type* type) const;

 private:
  explicit Carry(OwnedFibril holder) : holder_(std::move(holder)) {}
  OwnedFibril holder_;
};

}  // namespace m31::dataflow
