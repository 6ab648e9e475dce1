// Names: every place in a text where a name stands, with what it names, as the language's scopes have it (kernel/syntax/normalise.cc knows the
// same ones for fingerprints). Two places name the same thing when their keys are equal:
//
//   f         at top level, of this text or of the library        geo.f     of a module
//   f(b       a parameter of the function f, or a field of what the constructor f makes: f(b: 1)
//   #7        a local                                             .x        a field of who knows what: p.x
//   {x        a field of a record without a declared type
//
// Made from a text that parses; pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/syntax/ast.h"

namespace m31::shell {

struct Named {
  std::string key;
  syntax::Span span;
  bool is_definition = false;
  bool is_called = false;        // f(..), x | f, x.f(..): a local there, unless it cannot be called
  bool is_short = false;         // {name} for {name: name}
};

struct Names {
  std::vector<Named> all;                    // in the order of the tree
  std::map<std::string, std::string, std::less<>> imports;   // the path of each, by the name that the text uses

  explicit Names(const syntax::Tree& tree);
  const Named* at(std::uint32_t offset) const;            // null: none stands there
  const Named* definition(std::string_view key) const;    // the first; null: it is none of this text's
};

}  // namespace m31::shell
