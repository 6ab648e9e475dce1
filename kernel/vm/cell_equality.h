// Where cells of tables are equal to values of another type: a date to a string that spells it, and a Bool to "true".
// The numbers among them are in key_rules.cc, because they also share their hashes.
#pragma once

#include <array>

#include "kernel/vm/held.h"

namespace m31::vm {

// A value outside its boxes, and the innermost box that held it, or 0.
struct Unboxed : Held {
  Slot box;
};
inline Unboxed unboxed(const types::Type* type, Slot value) {
  Slot box = 0;
  while (value && is_boxed(type)) {
    box = value;
    type = types::by_id(static_cast<std::uint32_t>(as<Box>(value)->type_id));
    value = as<Box>(value)->value;
  }
  return {held(type, value), box};
}

bool has_text_form(const types::Type* type);  // It is a date, a time or a Bool.
// `text` is a String, and `other` is anything but a number.
bool equals_text(Unboxed other, Unboxed text);

// A date or Bool does not hash as its text does. After a key was not found in a map with keys of type Any, this looks
// for it in its other form.
MapEntry* find_in_other_form(Slot map, Slot boxed_key);
// Returns the hashes under which to look for it. Unused ones are 0.
using OtherHashes = std::array<std::uint64_t, 4>;
OtherHashes hashes_in_other_form(Slot boxed_key);
// A map has this flag once a boxed date, time or Bool has been among its keys. No other map needs a string parsed.
inline constexpr std::uint64_t flag_text_form_keys = flag_ascii;

// Returns whether it is None, or a missing cell that `typed` would convert to None. If nothing else is known about the
// column of such a cell, it counts as None, with a warning.
bool counts_as_none(Fibril& fibril, Slot boxed);

// Called after `==` was False. It warns if a cell was compared with a value that no cell of its kind can equal. Returns
// false after raising an error, if the two may be meant to be equal, as a time and its date. May collect then.
[[nodiscard]] bool check_unequal(Fibril& fibril, Unboxed a, Unboxed b);

}  // namespace m31::vm
