// The stable order of many keys without comparing them: each part of a key becomes a number that sorts as it does, and
// a radix sort goes over the parts from the last to the first. Allocates in no heap; has cancellation points.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "kernel/types/type.h"
#include "kernel/vm/key_rules.h"

namespace m31::words {

// Returns the order of vm::compare_keys. Returns nothing if there are few keys, or unless they are all numbers,
// strings, or tuples and records of those.
std::optional<std::vector<std::uint32_t>> radix_order(const types::Type* type, std::span<const vm::Slot> keys,
                                                      vm::KeyOrder order = vm::KeyOrder::plain);

}  // namespace m31::words
