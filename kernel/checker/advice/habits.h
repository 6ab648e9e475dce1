// Looks up the names of other languages in habits.def.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace m31::types {

struct Rewrite {
  std::string_view kinds;  // one letter for each argument, or "." for a constant
  std::string_view code;

  // Returns the code for these arguments. They are put in parentheses where that is needed.
  std::string applied_to(std::span<const std::string> arguments) const;
  // Returns the code with names such as `s` and `xs` for the arguments.
  std::string example() const;
};

// Returns whether the names differ at most in case and underscores.
bool is_spelled_alike(std::string_view a, std::string_view b);
// Returns the M31 names that may be meant by `name`.
std::vector<std::string_view> synonyms_of(std::string_view name);
std::vector<Rewrite> rewrites_of(std::string_view name);

// These return an empty string if there is no advice.
std::string_view advice_for_call(std::string_view name);
std::string_view advice_for_name(std::string_view name);
std::string_view advice_for_prefix(std::string_view name);

// Returns `code`, in parentheses unless a `.` or an operator can follow it as it is.
std::string as_operand(std::string_view code);

}  // namespace m31::types
