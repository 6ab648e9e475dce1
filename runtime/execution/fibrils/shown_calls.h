// The calls of the program's own functions with their variables, as `:debug` and `breakpoint()` show them.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "kernel/vm/failed_variables.h"

namespace m31::runtime {

struct ShownVariable {
  std::string name;
  const types::Type* type = nullptr;
  vm::FailedVariable kept{};  // Its glimpse is empty if the call no longer had the variable.
};

struct ShownCall {
  const core::FnInstance* function = nullptr;
  std::uint32_t line = 0;
  bool keeps_all = false;
  std::vector<ShownVariable> variables{};

  std::string heading() const;  // "in dist (vec.m31:4)"
};

// The frames are those of vm::told. The innermost call comes first.
std::vector<ShownCall> shown_calls(std::span<const vm::FrameInfo> frames);
// Returns a line for each variable that has a glimpse.
std::string variable_lines(const ShownCall& call);

}  // namespace m31::runtime
