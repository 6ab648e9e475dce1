#include "kernel/checker/calls/gap_passing.h"

#include <algorithm>

#include "kernel/checker/flows/node_maker.h"

namespace m31::types {
namespace {

using syntax::Kind;
using syntax::Node;

class GapPassing {
 public:
  explicit GapPassing(Arena& arena) : arena_(arena) {}

  const Node* of(const Node& wrapped) {
    const Node& node = without_block(wrapped);
    const NodeMaker make(arena_, node);
    if (sees_gaps(node))
      return with_changed_kids(arena_, node, [&](const Node& kid) { return is_path(kid) ? &kid : of(kid); });
    if (is_plain_value(node)) return &node;
    if (node.is(Kind::arm))
      return node_with_kids(arena_, node,
                            {node.kids[0], node[1] ? is_true(node[1]) : node.kids[1], make.block(of(node[2]))});
    NodeMaker::Nodes before;
    if (!is_logical(node) && !node.is(Kind::if_)) {
      const Node* const value = with_variables(node, before);
      return make.block(make.call(unless_missing_name, {value, value, make(Kind::none_lit)}), before);
    }
    const Node* const truth = variable_for(truth_of(is_logical(node) ? node : node[0]), before);
    const auto is = [&](Truth wanted) { return make(Kind::binary, "==", {truth, number(make, wanted)}); };
    if (is_logical(node)) return make.block(make.if_else(is(unknown), make(Kind::none_lit), is(yes)), before);
    // A typed loop keeps a choice between two Anys unboxed, but not one of an optional type.
    const auto cell = [&](const Node& side) {
      return make.call(as_cell_name, {side ? of(side) : make(Kind::none_lit)});
    };
    if (has_later_gap_test(node)) return make.block(make.if_else(is(yes), cell(node[1]), cell(node[2])), before);
    return make.block(make.if_else(is(yes), cell(node[1]), make.if_else(is(no), cell(node[2]), cell(*make.none()))),
                      before);
  }

 private:
  // A condition is an Int, which needs no box as a `Bool?` would. Of two, `and` gives the smaller and `or` the larger.
  enum Truth : std::uint8_t { no, unknown, yes };
  static const Node* number(const NodeMaker& make, Truth truth) { return make(Kind::int_lit, {}, {}, truth); }

  static bool is_logical(const Node& node) {
    return node.is(Kind::binary) && (node.text == "and" || node.text == "or");
  }
  static bool sees_gaps(const Node& node) {
    // `mean([a, b])` skips them, and a `match` can have an arm for None.
    constexpr Kind holders[] = {Kind::list, Kind::match, Kind::record, Kind::record_field, Kind::tuple};
    if (std::ranges::contains(holders, node.kind)) return true;
    if (const std::optional<CallStep> call = CallStep::of(node))
      return call->name == "isMissing" || call->input->is(Kind::list);
    const bool is_equality = node.text == "==" || node.text == "!=";
    return node.is(Kind::binary) &&
           (node.text == "??" || (is_equality && (node[0].is(Kind::none_lit) || node[1].is(Kind::none_lit))));
  }
  // A gap has to reach the `elif` that asks for it.
  static bool has_later_gap_test(const Node& choice) {
    const Node& next = without_block(choice[2]);
    return next.is(Kind::if_) && (sees_gaps(without_block(next[0])) || has_later_gap_test(next));
  }
  static bool is_path(const Node& node) {
    const bool is_field = node.is(Kind::member) || node.is(Kind::safe_member) ||
                          (node.is(Kind::index) && node.kids.back()->is(Kind::string_lit));
    return node.is(Kind::name) || (is_field && is_path(node[0]));
  }
  // A cell is passed on as it is.
  static bool is_plain_value(const Node& node) {
    return node.kids.empty() || (node.is(Kind::member) && node[0].is(Kind::name));
  }

  const Node* variable_for(const Node* value, NodeMaker::Nodes& before) {
    const std::string name = "<part " + std::to_string(++count_) + ">";
    return before.emplace_back(NodeMaker(arena_, *value).assign(name, value))->kids[0];
  }

  // A part that may give None although its inputs are there becomes an input itself.
  const Node* with_variables(const Node& node, NodeMaker::Nodes& before) {
    if (node.is(Kind::lambda) || node.is(Kind::field_fn) || node.is(Kind::comprehension)) return &node;
    if ((sees_gaps(node) && !node.is(Kind::list)) || is_logical(node) || node.is(Kind::if_))
      return variable_for(of(node), before);
    return with_changed_kids(arena_, node, [&](const Node& kid) { return with_variables(kid, before); });
  }

  const Node* is_true(const Node& condition) {
    const NodeMaker make(arena_, condition);
    return make(Kind::binary, "==", {truth_of(condition), number(make, yes)});
  }

  const Node* truth_of(const Node& wrapped) {
    const Node& node = without_block(wrapped);
    const NodeMaker make(arena_, node);
    if (node.is(Kind::unary) && node.text == "not")
      return make(Kind::binary, "-", {number(make, yes), truth_of(node[0])});
    NodeMaker::Nodes before, later;
    if (!is_logical(node)) {
      const Node* const test = with_variables(node, before);
      const Node* const known = make.if_else(test, number(make, yes), number(make, no));
      return make.block(make.call(unless_missing_name, {test, known, number(make, unknown)}), before);
    }
    // The right side is only evaluated if the left one does not decide.
    const Node* const left = variable_for(truth_of(node[0]), before);
    const Node* const right = variable_for(truth_of(node[1]), later);
    const bool is_and = node.text == "and";
    const Node* const both = make.if_else(make(Kind::binary, is_and ? "<" : ">", {left, right}), left, right);
    return make.block(
        make.if_else(make(Kind::binary, "==", {left, number(make, is_and ? no : yes)}), left, make.block(both, later)),
        before);
  }

  Arena& arena_;
  unsigned count_ = 0;
};

}  // namespace

const Node* passing_gaps(Inference& in, const Node& expression) { return GapPassing(in.checker.arena).of(expression); }

}  // namespace m31::types
