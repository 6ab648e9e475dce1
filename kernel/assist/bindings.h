// Bindings: where in a tree names are bound, and what is always there to be named. Used by whoever knows a text that parses.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/assist/place.h"
#include "kernel/checker/program.h"
#include "kernel/syntax/ast.h"
#include "kernel/syntax/targets.h"

namespace m31::assist {

// Where names are bound: visit(name, node, Bound::Kind).
template <class Visit>
void each_binding(const syntax::Node& node, const Visit& visit) {
  using syntax::Kind;
  switch (node.kind) {
    case Kind::fn: visit(node.text, node, Bound::Kind::function); break;
    case Kind::type_decl:
    case Kind::type_ctor: visit(node.text, node, Bound::Kind::type); break;
    case Kind::param:
    case Kind::pat_bind:
    case Kind::pat_rest:
      if (!node.text.empty()) visit(node.text, node, Bound::Kind::variable);
      break;
    case Kind::typed_assign:
      if (node[0].is(Kind::name)) visit(node[0].text, node[0], Bound::Kind::variable);
      break;
    case Kind::assign:
    case Kind::multi_assign:
      syntax::each_assigned_place(node, [&](const syntax::Node& place) {
        if (place.is(Kind::name)) visit(place.text, place, Bound::Kind::variable);
      });
      break;
    default: break;
  }
  for (const syntax::Node* kid : node.kids) each_binding(*kid, visit);
}

// Where in a node its name stands.
syntax::Span name_in(const syntax::Node& node, std::string_view name, std::string_view text);

// Of a local of the innermost function around, or a name at top level; null when neither is of this name.
const types::Type* type_of_name(const types::Checked& checked, std::string_view source_name, std::string_view name, std::uint32_t offset);

std::span<const std::string_view> keywords();
std::span<const std::string_view> built_in_names();      // in scope everywhere, and in no module
std::span<const std::string_view> commands();            // of a prompt, without the colon
// What stands behind the dot of a module, capability or type that is named so; empty when it is none.
std::vector<std::string> members_of(types::Program& program, std::string name);

}  // namespace m31::assist
