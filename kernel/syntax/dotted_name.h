// Reads an expression such as `lib.geo.Shape` as one name.
#pragma once

#include <string>

#include "kernel/syntax/ast.h"

namespace m31::syntax {

// Returns an empty string unless the node is a name, followed by any number of members.
inline std::string dotted_name(const Node& node) {
  std::string members;
  const Node* root = &node;
  for (; root->is(Kind::member); root = root->kids[0]) members.insert(0, root->text).insert(0, ".");
  return root->is(Kind::name) ? members.insert(0, root->text) : std::string();
}

}  // namespace m31::syntax
