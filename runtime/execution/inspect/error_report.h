// What a person reads when an error leaves a program: the error as a diagnostic at the innermost line of their own
// code, then the calls that led there. Pure.
#pragma once

#include <string>
#include <vector>

#include "kernel/syntax/diagnostic.h"
#include "kernel/vm/fibril.h"
#include "runtime/isolation/recording/function_names.h"

namespace m31::runtime {

struct ErrorReport {
  std::string text;
  std::vector<syntax::Diagnostic> places;       // the innermost place; empty when no code is left of it
};

// "ValueError: three is not allowed". `error` is the boxed value that was raised.
std::string headline(const data::Datum& error);
ErrorReport report_error(const std::string& headline, const std::vector<vm::FrameInfo>& trace);

}  // namespace m31::runtime
