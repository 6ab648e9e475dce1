// The modules that a program imports. Each is a name node, whose text is `geo`, `lib.geo` or `lib.geo as g`.
#pragma once

#include <string_view>
#include <vector>

#include "kernel/syntax/ast.h"

namespace m31::syntax {

struct Import {
  static constexpr std::string_view separator = " as ";

  static Import of(const Node& name);

  std::string_view path;  // lib.geo
  std::string_view name;  // The importing code uses this: the name after `as`, or else the last part of the path.
  Span span;
  bool is_renamed = false;
};

// Returns the imports at any depth, in the order of the text.
std::vector<Import> imports_in(const Node& root);

}  // namespace m31::syntax
