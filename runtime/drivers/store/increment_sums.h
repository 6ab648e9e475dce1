// Adds up the Increments of many flushes on several threads, so that the store's one thread changes each record once.
// Word counts of many books mostly have the same keys, so that is a small part of the work.
#pragma once

#include <span>

#include "runtime/drivers/store/store_write.h"

namespace m31::runtime {

inline constexpr std::size_t summed_flushes_max = 4096;  // Command::writes can count them.

// Returns whether all these spaces exist, and keep no versions, of which each flush would make one.
bool can_be_summed(const std::vector<store::Space>& spaces, std::span<const Flush::Names> names);

// Returns one batch for all the writes, or nothing if one of them does not fit its space, or memory is short.
// REQUIRES: there is a write, and each has increments.
std::optional<store::Batch> sum_of_increments(const std::vector<store::Space>& spaces,
                                              std::span<const StoreWrite* const> writes, unsigned threads_max);

}  // namespace m31::runtime
