// Keeps the variables of the program's calls for `:debug`, while an error leaves them or a fibril is at a breakpoint.
//
// A frame only has the variables that it still needs. They are encoded in FrameInfo::variables, and so travel with the
// trace to other fibrils and nodes.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "kernel/vm/fibril.h"

namespace m31::vm {

inline constexpr std::size_t copied_variables_bytes_max = std::size_t{16} << 20;

struct FailedVariable {
  enum class Form : std::uint8_t {
    glimpse,  // The value is too large, or has a function or a handle.
    copy,     // `value` is its compact form.
    global,   // `value` is the symbol of a global of the failed fibril.
    last = global
  };
  std::uint32_t level = 0, local = 0;  // FrameInfo::level, and the index among the locals of that function
  Form form = Form::glimpse;
  std::string glimpse{}, value{};
  auto fields() { return std::tie(level, local, form, glimpse, value); }
};

// Returns those of one function of `told`. It leaves out what does not fit the function, since an agent may have lied.
std::vector<FailedVariable> variables_of(const FrameInfo& told);

class VariableKeeper {
 public:
  // Returns nothing if the host wants no variables, or if the program itself may catch the fibril's error.
  static std::optional<VariableKeeper> for_error(Fibril& fibril);
  VariableKeeper(Fibril& fibril, KeptVariables kept) : fibril_(fibril), kept_(kept) {}

  // It neither collects nor throws, and returns null if there are none.
  std::shared_ptr<const std::string> keep(const Slot* frame, const code::FnCode& code, std::uint32_t pc,
                                          bool under_way) noexcept;

 private:
  void add(FailedVariable variable, const types::Type* type, Slot value);

  Fibril& fibril_;
  KeptVariables kept_;
  bool is_rationed_ = false;
  std::size_t bytes_left_ = copied_variables_bytes_max;
  std::vector<FailedVariable> found_;
};

// Returns the calls of a fibril that waits, in the form of `take_trace`, with copies of their variables.
std::vector<FrameInfo> calls_with_variables(Fibril& fibril);

}  // namespace m31::vm
