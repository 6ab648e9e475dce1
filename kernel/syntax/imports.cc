#include "kernel/syntax/imports.h"

namespace m31::syntax {

namespace {

void collect_imports(const Node& node, std::vector<Import>& found) {
  for (const Node* kid : node.kids) {
    if (node.is(Kind::import)) found.push_back(Import::of(*kid));
    collect_imports(*kid, found);
  }
}

}  // namespace

Import Import::of(const Node& name) {
  const std::string_view text = name.text;
  if (const std::size_t at = text.find(separator); at != text.npos)
    return {text.substr(0, at), text.substr(at + separator.size()), name.span, true};
  return {text, text.substr(text.rfind('.') + 1), name.span};
}

std::vector<Import> imports_in(const Node& root) {
  std::vector<Import> found;
  collect_imports(root, found);
  return found;
}

}  // namespace m31::syntax
