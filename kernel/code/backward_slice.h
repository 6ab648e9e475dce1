// Finds the expressions of a function that may influence one of its calls, or the top-level variables that a cell
// leaves behind. It follows variables and conditions, and treats every other call as if its result depended on all of
// its arguments. So it may find too much, but not too little.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "kernel/types/core.h"

namespace m31::code {

struct SliceCriterion {
  std::optional<std::uint32_t>
      offset;  // The call begins here in the source. Without it, the end of the function counts.
  std::set<std::string_view> globals;        // These matter at that point.
  const core::FnInstance* callee = nullptr;  // The call runs this function, perhaps through the library.
  // If it does so directly, only the arguments that are marked here matter. Without a list, all of them do.
  std::optional<std::vector<bool>> arguments;
  bool includes_sends = false;    // Everything that may be sent on a channel matters.
  bool may_have_stopped = false;  // The function may not have reached its end, so no assignment is certain.
};

struct BackwardSlice {
  struct Mark {
    bool is_carried = false;  // A value from an earlier iteration of a loop around the call may reach it.
    bool is_outside = false;  // A loop repeats the call, but not this expression.
  };
  std::unordered_map<std::uint32_t, Mark> marks;  // The keys are the offsets of calls and assignments.
  std::vector<bool> parameters;                   // These say whose values matter when the function begins.
  std::set<std::string_view> globals;             // So do these.
  std::set<const core::FnInstance*> functions;    // The marked expressions call these, or make closures of them.
  bool is_in_loop = false;                        // This is about the call.
  bool is_chained = false;                        // A pipeline may run the callee twice, as `x | f | f` does.
  bool receives = false;                          // A marked expression uses the receiving end of a channel.
};

// Returns nothing if there is no such call, or if the function is too intricate for a quick answer.
std::optional<BackwardSlice> backward_slice(const core::FnInstance& function, const SliceCriterion& criterion);

}  // namespace m31::code
