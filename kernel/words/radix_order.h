// The stable order of many keys without comparing them: each part of a key becomes a number that sorts as it does, and
// a radix sort goes over the parts from the last to the first. Allocates in no heap; has cancellation points.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "kernel/types/type.h"
#include "kernel/vm/value.h"

namespace m31::words {

// Nothing: there are few, or they are not all numbers, texts, or tuples and records of such. Else as vm::compare has
// them, but for where None stands.
std::optional<std::vector<std::uint32_t>> radix_order(const types::Type* type, std::span<const vm::Slot> keys,
                                                      bool none_is_last = false);

}  // namespace m31::words
