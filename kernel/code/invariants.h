// Invariants: expressions of the program that read a whole collection, have no effects, and are the same for each row,
// such as the mean in `t | filter(r => r.x > t.meanBy(.x))`. Each is evaluated where it is written, so errors and
// warnings stay as they are, and the fibril remembers its value (kernel/vm/memos.h):
//
//   if memo.find(number, globals, locals..) has a value: that value
//   else: value = the expression; memo.keep(number, globals, locals.., value); value
//
// The memo compares all variables that the expression reads. Whether they stay the same is therefore only a guess,
// which decides about speed alone.
#pragma once

#include <string>
#include <vector>

#include "kernel/base/arena.h"
#include "kernel/types/core.h"

namespace m31::code {

struct Invariant {
  const core::Expr* expr = nullptr;
  std::vector<std::uint32_t> locals;
  std::string globals;  // The names are separated by line ends.
};

std::vector<Invariant> invariants_of(const core::FnInstance& function);
// Replaces the body of `function`, which is a copy that the caller owns.
void remember_invariants(core::FnInstance& function, Arena& arena);

}  // namespace m31::code
