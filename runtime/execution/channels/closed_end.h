// ClosedEnd: what a sender becomes when its holder closes it. The handle stays, and names this object from then on.
#pragma once

#include "kernel/vm/value.h"

namespace m31::runtime {

class ClosedEnd final : public vm::HostObject {
 public:
  void retain() override {}
  void drop() override {}
  std::uint64_t identity() const override { return 0; }
  std::uint8_t role() const override { return static_cast<std::uint8_t>(vm::HandleRole::sender); }
};
inline ClosedEnd closed_end;

}  // namespace m31::runtime
