// TypedObject: an object of a heap together with the static type that a register or another object expects it to have.
#pragma once

#include <string_view>

#include "kernel/types/type.h"
#include "kernel/vm/value.h"

namespace m31::vm {

struct TypedObject {
  const types::Type* type;
  Slot slot;

  // Returns why the object itself, without its parts, is not of the type, or "" if it is. It does not look at what a
  // handle refers to. REQUIRES: the type is a reference type, and the object is not null.
  std::string_view misfit() const;

  // The rest REQUIRES: there is no misfit. The parts include scalars, unless there are only scalars.
  std::size_t part_count() const;
  TypedObject part(std::size_t index) const;
};

// Returns whether a slot of one type is a valid slot of the other one without a conversion.
bool is_usable_as(const types::Type* type, const types::Type* expected);

}  // namespace m31::vm
