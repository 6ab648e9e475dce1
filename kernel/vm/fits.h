// Whether what an Any holds can be cast to a type.
#pragma once

#include <string>

#include "kernel/vm/held.h"

namespace m31::vm {

// Spends fuel by the size of what is looked at. `misfit`, if given, says where it does not fit; it stays empty where the whole is of another form.
bool fits(NativeCall& call, Slot boxed, const types::Type* to, std::string* misfit);
// The same, except that a String cell also fits as the number that it spells (spelt_number.h), alone or in a list.
bool fits_as_number(NativeCall& call, Slot boxed, const types::Type* to);

}  // namespace m31::vm
