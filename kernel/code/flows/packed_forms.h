// The checker gives a call on a table a second form, which reads the columns of a packed list
// (kernel/checker/flows/packed_calls.h). The call as it was written stays the specification:
//
//   if the list is packed: try the second form, with its warnings held back
//   after an error or a warning, and for an ordinary list: make the written call
//
// Expr::packed_form is a block of two expressions: the variable from which the second form reads the list, and that
// form. Its `index` says how many calls deep the list is the first argument. Earlier passes only see the written call.
#pragma once

#include <deque>
#include <string_view>

#include "kernel/base/arena.h"
#include "kernel/types/core.h"

namespace m31::code {

inline constexpr std::string_view packed_form_name = "<packed form>";

// Each second form becomes a function with that name, which lives as long as this object.
class PackedForms {
 public:
  const core::Expr* expanded(const core::Expr& expr, core::FnInstance& function, Arena& arena);

 private:
  const core::Expr* with_both_forms(const core::Expr& written, core::FnInstance& function, Arena& arena);
  const core::Expr* call_of_form(const core::Expr& form, core::FnInstance& caller, Arena& arena);

  Arena arena_;
  std::deque<core::FnInstance> functions_;
};

}  // namespace m31::code
