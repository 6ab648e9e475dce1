// Handing over: a large list of numbers that its sender no longer uses goes into a message without being copied. Its
// array already lies in a block of its own, so the block only changes from one heap's list to the other's.
//
// In a message, a small Raw object with flag_wide stands for such an array, and holds the address of its block.
#pragma once

#include "kernel/vm/fibril.h"

namespace m31::vm {

// As `detach`, but it returns null if there is no array to hand over. This must be the last use of `value`, which is an
// argument register of the host call at which the fibril stands, or else a copy of its result. Lists that were handed
// over are empty afterwards, but nothing else can reach them.
Message* hand_over(Heap& from, const Slot& value);

// These are between this file and message.cc.
inline bool stands_for_array(const Object* o) { return o->kind() == ObjectKind::raw && (o->header & flag_wide); }
void note_arrays(Message& message);
std::size_t bytes_of_array(const Object* stand_in);
Slot adopt_array(Heap& to, const Object* stand_in);  // It never collects.
void free_array(const Object* stand_in);

}  // namespace m31::vm
