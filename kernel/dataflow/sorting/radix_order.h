// The stable order of many keys without comparing them: each part of a key becomes a number that sorts as it does, and
// a radix sort goes over the parts from the last to the first. Allocates in no heap; has cancellation points.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "kernel/dataflow/sorting/lent_cores.h"
#include "kernel/types/type.h"
#include "kernel/vm/key_rules.h"

namespace m31::dataflow {

// Returns the order of vm::compare_keys. Returns nothing if there are few keys, or unless they are all numbers,
// strings, or tuples and records of those.
std::optional<std::vector<std::uint32_t>> radix_order(const types::Type* type, std::span<const vm::Slot> keys,
                                                      vm::KeyOrder order = vm::KeyOrder::plain);

// These are its steps, for keys that are not in a heap.
std::uint64_t ordered_bits(double real);
struct RankedText {
  std::string_view text;
  bool is_numeral = false;
  bool operator==(const RankedText&) const = default;
};
// Replaces each word by the rank of its text among the different ones. Numerals are ranked by their values.
void rank_texts(std::span<std::uint64_t> words, const std::function<RankedText(std::uint64_t)>& text_of,
                bool are_numerals_last = false);
// Each part has a number for each key, and the first part decides first.
std::vector<std::uint32_t> radix_order_of_parts(std::span<const std::span<const std::uint64_t>> parts,
                                                const LentCores& cores);

}  // namespace m31::dataflow
