// Frozen objects belong to the variables of a session (kept_value.h). The main fibril of a cell borrows them: it refers
// to them, but its collector neither moves nor visits them. They are marked as shared, so a change makes a copy first.
// A frozen object only refers to frozen objects and to constants.
//
// Only three caches are ever written in them: the length and the offsets of a long string, and the trace number of an
// error.
#pragma once

#include "kernel/vm/fibril.h"

namespace m31::vm {

// A constant is never in the space of large objects, so no other object has both flags.
inline constexpr std::uint64_t flags_frozen = flag_static | flag_large;

inline bool is_frozen(std::uint64_t header) { return (header & flags_frozen) == flags_frozen; }
inline bool is_constant(std::uint64_t header) { return (header & flags_frozen) == flag_static; }

// Returns `used_bytes` without the objects that the fibril borrows. Limits on memory apply to this.
std::size_t own_bytes(const Fibril& fibril);

// This is like `copy_to`, but the copy refers to the same frozen objects. REQUIRES: `reference` is not frozen or null.
Slot copy_unfrozen(Heap& to, Slot reference);

}  // namespace m31::vm
