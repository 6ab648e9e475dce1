// Traced code: core in, core out. What `trace(f)` calls runs another code than it does otherwise, so that tracing costs nothing where
// nobody asked for it: nothing inlined or fused, and every function of the user tells the host (kernel/vm/host.h, by name) of itself:
//
//   trace.enter   its name, then its arguments          trace.leave      its result, when it returns one
//   trace.sent    a message that was sent               trace.received   one that came
//
// A function that is left by an error says nothing: whoever listens sees it by the depth of the stack of what comes next. All that a
// traced function calls, makes closures of or spawns is traced code, too. Deterministic, like all code.
//
// It also keeps the user's variables until their function ends, for `:debug`. In a function with n locals, the local n + i says whether
// the local i has a value.
#pragma once

#include <string_view>

#include "kernel/base/arena.h"
#include "kernel/types/core.h"

namespace m31::code {

inline constexpr std::string_view traced_prefix = "traced ";   // of the identity of such code

// `trace`, and the function behind `:debug`: what they call is traced.
bool traces_what_it_calls(const core::FnInstance& function);

// A handle is not kept, because a sender would hold its channel open.
bool is_kept_when_traced(const core::FnInstance& original, std::uint32_t local);

struct Traced {
  core::FnInstance function;           // the original with another body and more locals
  Arena arena;                         // of the new body
  explicit Traced(const core::FnInstance& original);
};

}  // namespace m31::code
