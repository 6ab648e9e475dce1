// The keys of a join. Their parts are compared as in kernel/vm/key_rules.h, but they come from two tables, each of
// which has decided by itself how to read its cells. All keys here are Anys.
#pragma once

#include <cstdint>
#include <string>

#include "kernel/vm/key_rules.h"

namespace m31::dataflow {

// How the parts of keys are compared, once both tables are known. Each part has a bit.
struct KeyKinds {
  std::uint32_t spelt = 0;   // One table has labels, so 3.1 and 3.10 are different in both.
  std::uint32_t parsed = 0;  // One table has other values than strings, so the strings of the other one count as those.
  bool operator==(const KeyKinds&) const = default;
};
std::uint32_t parts_with_labels(vm::Slot key);
// Only numbers count if the key has a match, because a numeral such as 007 may be another one.
std::uint32_t parts_to_parse(vm::Slot key, vm::Slot other_key, bool has_match);
bool has_part_with_text_form(vm::Slot key);

// Returns whether a part is missing, so that the key matches nothing. NA may be a code until its column has a value.
bool is_gap_key(vm::Slot key);
bool do_keys_match(vm::Slot a, vm::Slot b, KeyKinds kinds);
// Returns whether keys like these could match, as a date and a string that spells another date could.
bool are_comparable_keys(vm::Slot a, vm::Slot b);
// These return the message of an error, or "". Two keys may not match although they are probably meant to, or an
// undecided cell may meet a number or a date.
std::string about_near_miss(vm::Slot a, vm::Slot b);
std::string about_undecided_key(vm::Slot a, vm::Slot b);

// Keys that may match have the same hash, whatever their kinds.
std::uint64_t hash_of_join_key(vm::Slot key);
// Keys with the same result have the same types in the same places.
std::uint64_t types_of_join_key(vm::Slot key);

}  // namespace m31::dataflow
