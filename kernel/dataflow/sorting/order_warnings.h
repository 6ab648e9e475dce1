// OrderWarnings: looks at the first keys of a sort, and warns if their order is probably not the one that is meant.
#pragma once

#include <span>

#include "kernel/vm/held.h"

namespace m31::words {

class OrderWarnings {
 public:
  void check(vm::Fibril& fibril, vm::Held key) {
    if (keys_left_ > 0 && key.type->is_ref) check_key(fibril, key);
  }
  bool wants_more() const { return keys_left_ > 0; }
  void check_all(vm::Fibril& fibril, const types::Type* type, std::span<const vm::Slot> keys);

 private:
  void check_key(vm::Fibril& fibril, vm::Held key);
  void check_cell(vm::Fibril& fibril, vm::Slot cell);

  int keys_left_ = 16;
};

}  // namespace m31::words
