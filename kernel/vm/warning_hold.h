// WarningHold: while a fibril has one, its warnings go there instead of to its host.
#pragma once

#include <string_view>

#include "kernel/vm/fibril.h"

namespace m31::vm {

class WarningHold {
 public:
  // The handle of the current one is in this global. No program can have a variable of this name.
  static constexpr std::string_view symbol = "<held warnings>";
  virtual void hold(std::string_view message) = 0;

 protected:
  ~WarningHold() = default;
};

}  // namespace m31::vm
