// `orNone(r.a / r.b)` becomes `if isMissing(r.a) or isMissing(r.b): None else: r.a / r.b`. Inputs of an optional type
// are narrowed in the expression.
#include "kernel/checker/calls/gap_passing.h"
#include "kernel/checker/infer/inference.h"
#include "kernel/checker/infer/none_test.h"

namespace m31::types {
namespace {

using syntax::Kind;
using syntax::Node;

class InputTests {
 public:
  InputTests(Inference& in, bool allows_absent_keys) : in_(in), allows_absent_keys_(allows_absent_keys) {}

  void add_inputs_of(const Node& node) {
    if (is_input(node)) return add_test(node, true);
    switch (node.kind) {
      case Kind::lambda:
      case Kind::field_fn:
      case Kind::comprehension:
      case Kind::if_:
      case Kind::match:
      case Kind::spread:
        return;
      default:
        if (node.is(Kind::block) && node.size() > 1) return;  // It may declare variables.
        const bool skips_first = node.is(Kind::call) || (node.is(Kind::binary) && node.text == "??");
        for (const Node* const kid : node.kids.subspan(skips_first ? 1 : 0)) add_inputs_of(*kid);
    }
  }

  std::vector<Expr*> tests;  // Each may rely on those before it having failed.

 private:
  // Reading such an expression twice has no effect.
  bool is_input(const Node& node) {
    if (node.is(Kind::name)) return in_.path_of(node).has_value();
    const bool has_plain_key = node.is(Kind::index) && node.size() == 2 &&
                               (node[1].is(Kind::string_lit) || node[1].is(Kind::int_lit) || is_input(node[1]));
    return (node.is(Kind::member) || node.is(Kind::safe_member) || has_plain_key) && is_input(node[0]);
  }

  void add_test(const Node& input, bool is_used_whole) {
    if (!input.is(Kind::name)) add_test(input[0], false);
    Expr* const value = allows_absent_keys_ ? if_present(in_, in_.infer(input)) : in_.infer(input);
    const Type *const type = in_.vars.resolve(value->type), *const boolean = basic(TypeKind::boolean);
    // A test of the row itself would make the reader decode all of its columns.
    if (type->kind == TypeKind::any && (is_used_whole || !input.is(Kind::name)))
      tests.push_back(in_.native("any.isMissing", boolean, input.span, {value}));
    if (type->kind != TypeKind::union_ || without_none(type) == type) return;
    tests.push_back(in_.prim(Prim::is_none, boolean, input.span, {value}));
    if (const std::optional<Path> path = in_.path_of(input)) in_.learn(*path, without_none(type));
  }

  Inference& in_;
  const bool allows_absent_keys_;
};

}  // namespace

// `expression` is the argument of `orNone`, or a call of `_unlessMissing` (gap_passing.h). For that, an absent key
// stays an error, so that a misspelt column cannot sum to zero.
Expr* Inference::infer_or_none(const Node& expression, syntax::Span span) {
  const bool has_own_inputs = expression.is(Kind::call) && expression[0].text == unless_missing_name;
  const Flow before = flow_;
  InputTests inputs(*this, !has_own_inputs);
  inputs.add_inputs_of(has_own_inputs ? expression[1] : expression);
  Expr* value = infer(has_own_inputs ? expression[2] : expression);
  flow_ = join_flow(before, flow_);
  if (inputs.tests.empty()) return value;
  const auto otherwise = [&] { return has_own_inputs ? infer(expression[3]) : none_const(span); };
  const Type* const type = join_types({otherwise()->type, value->type});
  value = coerce(value, type, span);
  for (std::size_t i = inputs.tests.size(); i-- > 0;)
    value = if_expr(inputs.tests[i], coerce(otherwise(), type, span), value, type, span);
  return value;
}

}  // namespace m31::types
