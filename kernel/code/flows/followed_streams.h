// The rule that brings the stages of a stream to its consumer, wherever they were written. It moves no code. If `rows`
// is predicted to be `files(..) | csv | filter(f)` (stream_origins.h), then `rows | sum` becomes
//
//   if parts.match(rows, pattern): (parts = parts.take(rows, pattern); csv.opened(parts[1]) | filter(parts[2]) | sum)
//   else: rows | sum
//
// and the later rules see one pipeline. A function of the program that is passed such a stream gets a copy that expects
// it.
#pragma once

#include <deque>
#include <string>
#include <unordered_map>

#include "kernel/base/arena.h"
#include "kernel/code/flows/stream_origins.h"

namespace m31::code {

// Cells have to come in their order, so that all processes make the same code. The functions that it makes live as long
// as it does.
class FollowedStreams {
 public:
  const core::Expr* rewrite(core::FnInstance& function, Arena& arena);  // Returns its new body.

  // Returns a copy of the function for arguments with these origins, or null if it would gain nothing.
  const core::FnInstance* expecting(const core::FnInstance& function, std::span<const OriginPtr> arguments);
  // Returns a stage that passes its items on, and counts them in its second argument.
  const core::FnInstance& counter(const types::Type* stream, std::int64_t number);

 private:
  GlobalOrigins globals_;
  Arena arena_;
  std::deque<core::FnInstance> functions_;
  std::unordered_map<std::string, const core::FnInstance*> by_identity_;
  unsigned depth_ = 0, copies_ = 0;  // These count the calls of `expecting` that are open, and those for one function.
};

inline constexpr std::string_view expecting_mark = "-expecting-";
inline bool expects_streams(const core::FnInstance& function) { return function.identity.contains(expecting_mark); }

}  // namespace m31::code
