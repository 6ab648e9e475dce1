#include "kernel/checker/calls/arithmetic_steps.h"

#include <algorithm>

#include "kernel/checker/calls/gap_passing.h"
#include "kernel/checker/flows/group_uses.h"
#include "kernel/checker/infer/visible_names.h"

namespace m31::types {
namespace {

using syntax::Kind;
using syntax::Node;

// Each method returns false if the expression needs a step that does not exist.
class ArithmeticSteps {
 public:
  ArithmeticSteps(Inference& in, const NodeMaker& make, std::string_view row) : in_(in), make_(make), row_(row) {}

  bool add_number(const Node& wrapped) {
    constexpr std::string_view operators[] = {"+", "-", "*", "/", "<", "<=", ">", ">=", "==", "!=", "and", "or", "??"};
    const Node& node = without_block(wrapped);
    if (is_column(node)) return add("." + std::string(node.text));
    if (is_constant(node)) return add("=") && add(&node);
    if (node.is(Kind::unary) && node.text == "not") return add_number(node[0]) && add("not");
    if (node.is(Kind::unary) && node.text == "-")
      return add_number(*make_(Kind::int_lit)) && add_number(node[0]) && add("-");
    if (const std::optional<CallStep> call = CallStep::of(node))
      return (call->name == "abs" || call->name == "sqrt") && call->arguments.empty() &&
             means_library_function(in_, call->name) && add_number(*call->input) && add(call->name);
    return node.is(Kind::binary) && std::ranges::contains(operators, node.text) && add_number(node[0]) &&
           add_number(node[1]) && add(node.text);
  }

  // A column that is only chosen keeps the spelling of its cells.
  bool add_cell(const Node& wrapped) {
    const Node& node = without_block(wrapped);
    if (!node || node.is(Kind::none_lit)) return add("none");
    if (is_column(node)) return add(":" + std::string(node.text));
    if (node.is(Kind::if_)) return add_number(node[0]) && add_cell(node[1]) && add_cell(node[2]) && add("if");
    if (chooses(node)) return add_cell(node[0]) && add_cell(node[1]) && add("else");
    return add_number(node) && add("cell");
  }

  static bool chooses(const Node& node) { return node.is(Kind::if_) || (node.is(Kind::binary) && node.text == "??"); }

  NodeMaker::Nodes steps;

 private:
  bool is_column(const Node& node) const {
    return node.is(Kind::member) && node[0].is(Kind::name) && node[0].text == row_;
  }
  static bool is_constant(const Node& node) {
    const auto is_number = [](const Node& each) { return each.is(Kind::int_lit) || each.is(Kind::float_lit); };
    return is_number(node) || node.is(Kind::bool_lit) || node.is(Kind::name) ||
           (node.is(Kind::unary) && node.text == "-" && is_number(node[0]));
  }
  bool add(std::string_view step) { return add(make_.string(step)); }
  bool add(const Node* step) {
    steps.push_back(make_.call(as_cell_name, {step}));
    return true;
  }

  Inference& in_;
  const NodeMaker& make_;
  const std::string_view row_;
};

}  // namespace

const Node* arithmetic_steps(Inference& in, const Node& expression, std::string_view row) {
  const NodeMaker make(in.checker.arena, expression);
  ArithmeticSteps all(in, make, row);
  const bool chooses = ArithmeticSteps::chooses(without_block(expression));
  const bool is_known = chooses ? all.add_cell(expression) : all.add_number(expression);
  return is_known && all.steps.size() > 1 ? make(Kind::list, {}, all.steps) : nullptr;
}

}  // namespace m31::types
