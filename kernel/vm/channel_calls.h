// The call on channels, or the spawn, at which a fibril stands. The fibril may be about to make it, or wait in it.
#pragma once

#include <span>
#include <vector>

#include "kernel/vm/fibril.h"

namespace m31::vm {

enum class SelectArmKind : Slot { receive, send, after };  // This is the first of the three arguments of an arm.

struct ChannelCall {
  enum class Kind : std::uint8_t { none, make, send, receive, close, select, spawn } kind = Kind::none;
  const code::FnCode* code = nullptr;
  std::uint32_t site = 0;  // It is an index into the call sites of that code.
  std::span<Slot> args{};

  static ChannelCall of(Fibril& fibril);
  // Returns the ends at which the call sends or receives.
  std::vector<HostObject*> ends() const;
  // Makes the `after` arms of a select fire so much sooner when the call is made again.
  void shorten_timeouts(std::uint64_t by_ns) const;
};

}  // namespace m31::vm
