// VectorPlan: the body of a typed loop as steps that each work on many rows. vectorizer.h makes it, and
// kernel/dataflow/splits/vector_run.h runs it.
#pragma once

#include <array>
#include <cstdint>
#include <span>

#include "kernel/types/core.h"

namespace m31::code {

using StepNumber = std::uint16_t;

inline constexpr std::array vector_arithmetic{core::Prim::int_add,      core::Prim::int_sub,     core::Prim::int_mul,
                                              core::Prim::int_floordiv, core::Prim::int_mod,     core::Prim::wrap_add,
                                              core::Prim::wrap_mul,     core::Prim::float_add,   core::Prim::float_sub,
                                              core::Prim::float_mul,    core::Prim::float_div,   core::Prim::float_neg,
                                              core::Prim::int_neg,      core::Prim::int_to_float};

// For each row, a step computes a word, a bit or both. It has no effect and cannot fail, whatever its inputs are.
struct VectorStep {
  enum class Kind : std::uint8_t {
    // These compute words. Those of the first two are the same for all rows.
    constant,    // `value`
    argument,    // `value` is the number of an argument of the run, as for the next two and for `flag`.
    column,      // The argument is a list with a word for each row.
    gather,      // The argument is a list, and input 0 has indexes into it.
    row_number,  // It counts from the start of the block.
    choose,      // It takes input 1 where the bit of input 0 is set, and otherwise input 2.
    // These compute words, and set the bit of each row for which they have none.
    arithmetic,  // `prim`
    call,        // It calls the fast path of `native` with the inputs from 1 on, where the bit of input 0 is set.
    // These compute bits.
    bit,       // `value`
    flag,      // The argument is a Bool.
    compare,   // `prim`
    is_small,  // The magnitude of input 0 is at most `value`.
    both,
    either,
    first_only,  // Input 0 is set, and input 1 is not.
    earliest,    // It keeps one bit of input 0 in each part of the block.
  };
  Kind kind = Kind::bit;
  core::Prim prim{};
  std::array<StepNumber, 4> inputs{};
  std::uint64_t value = 0;
  const core::Expr* native = nullptr;
  bool operator==(const VectorStep&) const = default;
};

// The words of one step, for the rows that reach some place in the loop.
struct VectorOutput {
  StepNumber rows = 0, words = 0;
  bool has_words = true;    // Otherwise the rows are only counted.
  bool is_ordered = false;  // The rows that are left to the loop must not overtake these.
  bool operator==(const VectorOutput&) const = default;
};

struct VectorPlan {
  std::span<const VectorStep> steps;  // The inputs of a step come before it.
  std::span<const VectorOutput> outputs;
  StepNumber left_rows = 0;  // The loop has to run for these rows, so they are in no output.
};

// The Ints that are added by the block are so small that their order only matters close to an overflow.
inline constexpr std::uint64_t block_summand_max = std::uint64_t{1} << 40;

}  // namespace m31::code
