// The check of the typed core. It compares the types that meet in a function, independently of how they were inferred,
// so a mistake of the checker or of a rewrite becomes an internal error instead of a wrong value or a crash. Code that
// cannot be reached is skipped. The C++ of natives, kernel/code/typed and the JIT are trusted.
#pragma once

#include <optional>
#include <string>

#include "kernel/types/core.h"

namespace m31::code {

struct CoreFault {
  std::string problem;
  const core::Expr* at = nullptr;
};

// Returns the first fault of the function's own body. Its callees are checked when their code is generated.
std::optional<CoreFault> fault_in(const core::FnInstance& function);

}  // namespace m31::code
