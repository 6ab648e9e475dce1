// NodeMaker: makes syntax that replaces a part of the program. Each new node gets the source position of that part, so
// error messages point at the original code.
#pragma once

#include "kernel/checker/flows/group_uses.h"

namespace m31::types {

class NodeMaker {
 public:
  using Node = syntax::Node;
  using Kind = syntax::Kind;
  using Nodes = std::vector<const Node*>;

  NodeMaker(Arena& arena, const Node& written) : arena_(arena), written_(written) {}

  const Node* operator()(Kind kind, std::string_view text = {}, const Nodes& kids = {}, std::int64_t number = 0) const {
    Node made{.kind = kind, .span = written_.span, .id = written_.id, .text = arena_.copy(text)};
    made.number = number;
    return node_with_kids(arena_, made, kids);
  }
  const Node* none() const { return arena_.make<Node>(); }
  const Node* name(std::string_view text) const { return (*this)(Kind::name, text); }
  const Node* string(std::string_view text) const { return (*this)(Kind::string_lit, text); }
  // A name such as `module.function` may call a private function of the library.
  const Node* call(std::string_view function, Nodes arguments) const {
    arguments.insert(arguments.begin(), name(function));
    return (*this)(Kind::call, {}, arguments);
  }
  const Node* assign(std::string_view variable, const Node* value) const {
    return (*this)(Kind::assign, "=", {name(variable), value});
  }
  const Node* block(const Node* value, Nodes before = {}) const {
    before.push_back((*this)(Kind::expr_stmt, {}, {value}));
    return (*this)(Kind::block, {}, before);
  }
  const Node* if_else(const Node* condition, const Node* then, const Node* otherwise) const {
    return (*this)(Kind::if_, {}, {condition, block(then), block(otherwise)});
  }
  const Node* lambda(std::initializer_list<std::string_view> parameters, const Node* value) const {
    Nodes kids;
    for (const std::string_view each : parameters) kids.push_back((*this)(Kind::param, each, {none(), none(), none()}));
    kids.push_back(block(value));
    return (*this)(Kind::lambda, {}, kids);
  }

 private:
  Arena& arena_;
  const Node& written_;
};

// Returns a copy of the node with `change` applied to each child, or the node itself if none has changed.
const syntax::Node* with_changed_kids(Arena& arena, const syntax::Node& node, const auto& change) {
  NodeMaker::Nodes kids;
  for (const syntax::Node* kid : node.kids) kids.push_back(change(*kid));
  return std::ranges::equal(kids, node.kids) ? &node : node_with_kids(arena, node, kids);
}

// Returns the expression that a block of one statement consists of, or else the node itself.
inline const syntax::Node& without_block(const syntax::Node& node) {
  const bool is_wrapper = (node.is(syntax::Kind::block) || node.is(syntax::Kind::expr_stmt)) && node.size() == 1;
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the arena owns all nodes
  return is_wrapper ? without_block(node[0]) : node;
}

}  // namespace m31::types
