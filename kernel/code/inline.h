// Inlining and folding: core in, core out. Calls of small functions without loops, handlers, effects on the world or
// changes in place are replaced by the function's body; a parameter becomes the argument itself where that is a constant
// or a variable, else a local. What is then constant is folded, unless it would raise, and dead branches fall away.
//
// Loops over lists that one word makes for the next become one loop (fuse_loops.cc), and tuples and records that are taken apart
// where they are made become variables (small_values.h).
//
// What came from another function says so: Expr::site is an index in `sites`, from which a trace tells the frames that
// would have been there. Site 0 is the function itself. Deterministic: sizes decide, never profiles or addresses.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kernel/base/arena.h"
#include "kernel/types/core.h"

namespace m31::code {

class FlowRules;

// Where a variable of an inlined function of the program can be found when that function fails.
struct InlinedVariable {
  enum class Place : std::uint8_t { local, word, text, global };
  std::uint32_t local = 0;                      // in the inlined function
  Place place = Place::local;
  std::uint64_t word = 0;                       // the caller's local, or the constant
  std::string text{};                           // the constant, or the symbol
};

struct InlineSite {
  const core::FnInstance* function = nullptr;   // whose body this is
  std::uint32_t parent = 0;                     // the site of the call
  std::uint32_t offset = 0;                     // of the call, in the parent's source
  std::vector<InlinedVariable> variables{};
};

struct Inlined {
  core::FnInstance function;                    // the original with another body and more locals
  std::vector<InlineSite> sites;
  Arena arena;                                  // of the new body
  Inlined(const core::FnInstance& original, FlowRules& flows);
};

}  // namespace m31::code
