// Prepares the closures of a checked cell to bring the top-level variables that they read to another fibril
// (kernel/vm/brought_variables.h). Such a closure gets one more capture, `list`, and this body:
//
//   if list == None: original(..)
//   else:
//     outer, replaced = brought.innermost(), brought.enter(list)
//     try: original(..)
//     finally: brought.leave(replaced, outer)
#pragma once

#include <deque>
#include <set>
#include <span>
#include <string_view>

#include "kernel/checker/checker.h"

namespace m31::types {

// `reached` begins with the cell. New functions are added to `functions`.
void let_closures_bring_variables(Checker& checker, std::span<Instance* const> reached);

// A main fibril drops the variables that closures bring, so a cell that may receive a closure of an earlier cell has
// to read them itself.
class VariablesOfClosures {
 public:
  void add_cell(core::FnInstance& cell);

 private:
  std::set<std::string_view> names_;
};

}  // namespace m31::types
