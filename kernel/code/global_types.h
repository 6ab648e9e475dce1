// The types that top-level variables may hold at one point of a function, for the check of the typed core. Few
// variables change their type, so a first walk only finds those, and a second walk follows them.
#pragma once

#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "kernel/types/core.h"

namespace m31::code {

class GlobalTypes {
 public:
  // A null type stands for the value that the variable had when the function began.
  using State = std::set<std::pair<std::string_view, const types::Type*>>;

  // Call it after the first walk. It returns false if each variable is used with only one type.
  bool begin_following();

  // Returns a type that the variable may hold and that cannot be read as `type`, or null if there is none.
  const types::Type* read(std::string_view symbol, const types::Type* type);
  void write(std::string_view symbol, const types::Type* type);
  // Adds all that `code` may have written, because it may have stopped anywhere.
  void may_have_run(const core::Expr& code);

  State& state() { return state_; }

 private:
  bool is_followed(std::string_view symbol, const types::Type* type);

  // In the first walk, these are the types of the first uses. In the second, they are those of the initial values.
  std::map<std::string_view, const types::Type*> first_types_;
  std::set<std::string_view> changing_;
  State state_;
  bool is_following_ = false;
};

}  // namespace m31::code
