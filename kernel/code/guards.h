// Decides where code may rely on an earlier test of a value. A state that comes back from an agent can stop at any
// safepoint and hold any value of the register's type there, so a test only counts until the next safepoint. Where it
// does not count, the code generator repeats it with a guard instruction.
#pragma once

#include "kernel/code/drafts.h"

namespace m31::code {

// Both look at the drafts since the last label, which are the only way to the instruction that comes next.
// `type_index` is the index of the type in the code. With `is_only_member`, a test for None is enough.
bool is_type_known(const Drafts& drafts, Reg box, std::uint32_t type_index, bool is_only_member);
bool is_tag_known(const Drafts& drafts, Reg variant, std::uint32_t tag);

}  // namespace m31::code
