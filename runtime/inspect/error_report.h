// What a person reads when an error leaves a program: the error as a diagnostic at the innermost line of their own
// code, then the calls that led there. Pure.
#pragma once

#include <string>
#include <vector>

#include "kernel/syntax/diagnostic.h"
#include "kernel/vm/fibril.h"

namespace m31::runtime {

struct ErrorReport {
  std::string text;
  std::vector<syntax::Diagnostic> places;       // the innermost place; empty when no code is left of it
};

// "ValueError: three is not allowed". `error` is the boxed value that was raised.
std::string headline(const data::Datum& error);
ErrorReport report_error(const std::string& headline, const std::vector<vm::FrameInfo>& trace);

// Has it a source of the user's own? The library's is not the user's to mend.
bool is_users(const core::FnInstance& function);
// Returns whether traces leave the function out, because the checker generated it or it is private to the library.
bool is_internal(const core::FnInstance& function);
// Returns the name of a fibril that started in this function.
std::string fibril_name_for(const core::FnInstance& function);

}  // namespace m31::runtime
