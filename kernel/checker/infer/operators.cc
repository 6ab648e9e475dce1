// Operators: built-in ones on built-in types, others by overload.
#include <algorithm>
#include <unordered_map>
#include <utility>

#include "kernel/checker/infer/code_values.h"
#include "kernel/checker/advice/conversion_advice.h"
#include "kernel/checker/calls/float_results.h"
#include "kernel/checker/infer/inference.h"
#include "kernel/checker/infer/none_test.h"
#include "kernel/checker/calls/secret_calls.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

namespace {

struct Arithmetic {
  std::string_view op;
  Prim on_int, on_float;
  bool has_float;
};
constexpr Arithmetic arithmetic[] = {
    {"+", Prim::int_add, Prim::float_add, true},        {"-", Prim::int_sub, Prim::float_sub, true},
    {"*", Prim::int_mul, Prim::float_mul, true},        {"//", Prim::int_floordiv, Prim::float_floordiv, true},
    {"%", Prim::int_mod, Prim::float_mod, true},        {"**", Prim::int_pow, Prim::float_pow, true},
    {"+%", Prim::wrap_add, Prim::wrap_add, false},      {"-%", Prim::wrap_sub, Prim::wrap_sub, false},
    {"*%", Prim::wrap_mul, Prim::wrap_mul, false},
};

struct Comparison {
  std::string_view op;
  Prim on_int, on_float, on_other;
  bool swapped;                            // on_other with the operands exchanged
};
constexpr Comparison comparisons[] = {
    {"<", Prim::int_lt, Prim::float_lt, Prim::less, false},
    {"<=", Prim::int_le, Prim::float_le, Prim::less_equal, false},
    {">", Prim::int_gt, Prim::float_gt, Prim::less, true},
    {">=", Prim::int_ge, Prim::float_ge, Prim::less_equal, true},
};

bool is_ordered(const Type* type) {
  switch (type->kind) {
    case TypeKind::int_:
    case TypeKind::float_:
    case TypeKind::boolean:
    case TypeKind::duration:
    case TypeKind::string:
    case TypeKind::bytes: return true;
    case TypeKind::tuple:
    case TypeKind::list:
      for (const Type* arg : type->args)
        if (!is_ordered(arg) && arg->kind != TypeKind::never) return false;
      return true;
    default: return false;
  }
}

bool is_counted(const Type* type) {
  const bool is_heap = type->kind == TypeKind::named && type->decl->name == "Heap";
  return type->kind == TypeKind::list || type->kind == TypeKind::map || type->kind == TypeKind::range || is_set(type) || is_heap;
}

// Returns the advice for an operator that is not defined on these types. `result` is what its definition would declare.
std::string advice_for_operands(const Inference& in, std::string_view op, const Type* a, const Type* b, std::string_view result) {
  const auto either = [&](const auto& test) { return test(a) || test(b); };
  const auto is_number = [](const Type* type) { return type->kind == TypeKind::int_ || type->kind == TypeKind::float_; };
  if (either([](const Type* type) { return type->kind == TypeKind::union_ && without_none(type) != type; }))
    return "supply a default with `??`, or use `match` to narrow its type";
  if (either([](const Type* type) { return type->kind == TypeKind::union_; }))
    return "use `match` to handle each of its possible types; if it comes from a list such as `[\"a\", 1]`, write the tuple `(\"a\", 1)` instead, whose elements keep their own types";
  if (either(is_number) && either([](const Type* type) { return type->kind == TypeKind::duration; }))
    return "give the number a unit, as in `100ms` or `n * 1s`";
  if (either(is_number) && either([](const Type* type) { return type->kind == TypeKind::string; }))
    return "convert the string with `Int.parse(..)` or `Float.parse(..)`";
  if (either(is_number) && either([](const Type* type) { return type->kind == TypeKind::boolean; })) return "convert the Bool with `int(..)`";
  if (!either([](const Type* type) { return type->kind == TypeKind::named || type->kind == TypeKind::record || type->kind == TypeKind::tuple; }))
    return "convert the operands to a type that has this operator";
  return "define it: `fn " + std::string(op) + "(a: " + in.show(a) + ", b: " + in.show(b) + ")" + std::string(result) + ": ..`";
}

std::vector<Arg> operand_args(Expr* left, Expr* right) {
  return {{.value = left, .span = left->span}, {.value = right, .span = right->span}};
}

}  // namespace

Expr* Inference::as_condition(Expr* value, const Node& node) {
  const Type* type = known(value->type, node.span);
  if (type->kind == TypeKind::boolean || type->kind == TypeKind::never) return value;
  if (type->kind == TypeKind::any) return coerce(value, basic(TypeKind::boolean), node.span);
  std::string text = reporter.source_text(node.span);
  std::string compared;
  if (type->kind == TypeKind::int_ || type->kind == TypeKind::float_) compared = text + " != 0";
  else if (type->kind == TypeKind::string) compared = text + " != \"\"";
  else if (type->kind == TypeKind::duration) compared = text + " != 0s";
  else if (type->kind == TypeKind::bytes) compared = "len(" + text + ") > 0";
  else if (is_counted(type)) compared = "count(" + text + ") > 0";
  else if (type->kind == TypeKind::union_) compared = text + " != None";
  std::string message = "a condition must be a Bool, found " + show(type);
  if (compared.empty()) return error(node.span, message, "write a comparison");
  return error_rewrite(node.span, message, node.span, compared);
}

Expr* Inference::infer_unary(const Node& node) {
  if (node.text == "not") {
    Expr* value = condition(node[0]);
    return prim(Prim::not_, basic(TypeKind::boolean), node.span, {value});
  }
  Expr* value = infer(node[0]);
  const Type* type = known(value->type, node.span);
  switch (type->kind) {
    case TypeKind::never: return value;
    case TypeKind::int_:
    case TypeKind::duration:
      if (value->op == Op::integer && value->integer != INT64_MIN) {
        value->integer = -value->integer;
        value->span = node.span;
        return value;
      }
      return prim(Prim::int_neg, type, node.span, {value});
    case TypeKind::float_:
      if (value->op == Op::real) {
        value->real = -value->real;
        value->span = node.span;
        return value;
      }
      return prim(Prim::float_neg, type, node.span, {value});
    case TypeKind::any: return any_word("any.binary", type, node.span, {string_const(operator_text("-", *value, *value), node.span), coerce(int_const(0, node.span), type, node.span), value});
    default: break;
  }
  if (Expr* done = binary_of_either("*", value, int_const(-1, node.span), node, node.span)) return done;
  std::vector<Arg> args{{.node = &node[0], .value = value}};
  Callable callable = functions_named("-", context, nullptr, args);
  if (!callable.empty()) return call_overloads(callable, args, node, node.span);
  if (type->kind == TypeKind::string) return error(node.span, "`-` is not defined on String", "for a descending sort key, write `desc(..)`");
  return error(node.span, "`-` is not defined on " + show(type), "define it: `fn -(a: " + show(type) + "): ..`");
}

Expr* Inference::infer_binary(const Node& node) {
  std::string_view op = node.text;
  if (op == "and" || op == "or") {
    Expr* left = infer(node[0]);
    Flow before = flow_;
    assume(node[0], op == "and");
    Expr* right = infer(node[1]);
    flow_ = join_flow(before, flow_);
    const Type* boolean = basic(TypeKind::boolean);
    const auto is_value = [&](const Expr* side) {
      const TypeKind kind = vars.resolve(side->type)->kind;
      return kind != TypeKind::boolean && kind != TypeKind::any && kind != TypeKind::never && kind != TypeKind::variable;
    };
    // Whether this is meant as a default cannot be told until the left side has been corrected.
    const bool is_left_wrong = vars.resolve(left->type)->kind == TypeKind::never && (is_poison(left) || reporter.error_count() > 0);
    if (op == "or" && is_left_wrong && is_value(right)) return poison(node.span);
    if (op == "or" && is_value(left) && is_value(right)) {
      const std::string message = "`or` combines Bools and cannot supply a default, found " + show(left->type);
      const std::string value = reporter.source_text(node[0].span), fallback = reporter.source_text(node[1].span);
      if (is_subset(basic(TypeKind::none), vars.resolve(left->type))) return error_rewrite(node.span, message, node.span, value + " ?? " + fallback);
      return error(node.span, message, "write a comparison on each side, or choose a value with `if ..: " + value + " else: " + fallback + "`");
    }
    left = as_condition(left, node[0]);
    right = as_condition(right, node[1]);
    return op == "and" ? if_expr(left, right, bool_const(false, node.span), boolean, node.span)
                       : if_expr(left, bool_const(true, node.span), right, boolean, node.span);
  }
  if (op == "??") return infer_coalesce(node);
  // A test for None may be repeated.
  bool tests_none = (op == "==" || op == "!=") && (node[0].is(Kind::none_lit) || node[1].is(Kind::none_lit));
  auto operand = [&](const Node& each) {
    if (!each.is(Kind::name) && !each.is(Kind::member)) return infer(each);
    bool before = std::exchange(reads_whole_, tests_none);
    Expr* value = infer(each);
    reads_whole_ = before;
    return value;
  };
  Expr* left = operand(node[0]);
  Expr* right = operand(node[1]);
  if (tests_none) {
    const bool is_left_tested = node[1].is(Kind::none_lit);
    Expr* tested = is_left_tested ? left : right;
    const Type* type = vars.resolve(tested->type);
    if (type->kind != TypeKind::none && is_none_test_decided(node[is_left_tested ? 0 : 1], type))
      return block_of({tested, bool_const(op == "!=", node.span)}, node.span);
  }
  return binary(op, left, right, node, node.span);
}

Expr* Inference::binary(std::string_view op, Expr* left, Expr* right, const Node& node, Span span) {
  if (Expr* code = op == "+" ? joined_code(*this, left, right, span) : nullptr) return code;
  // Beside anything else, Code is its text.
  const auto has_parts = [&](const Expr* side) { return vars.resolve(side->type)->kind == TypeKind::list || vars.resolve(side->type)->kind == TypeKind::union_; };
  if (!has_parts(left) && !has_parts(right)) {
    left = as_string(*this, left);
    right = as_string(*this, right);
  }
  if (op == "==" || op == "!=") {
    if (Expr* declared = declared_equality(op, left, right, node, span)) return declared;
    left = refuse_none_beside_empty_string(*this, left, *right);
    return equality(op == "==", left, refuse_none_beside_empty_string(*this, right, *left), span);
  }
  if (op == "in") return contains(left, right, span);
  if (op == "not in") return prim(Prim::not_, basic(TypeKind::boolean), span, {contains(left, right, span)});
  if (instance.effort >= Effort::operands && is_variable(vars.resolve(left->type)) != is_variable(vars.resolve(right->type))) vars.unify(left->type, right->type);
  const Type* a = known(left->type, left->span);
  const Type* b = known(right->type, right->span);
  if (a->kind == TypeKind::never || b->kind == TypeKind::never) return block_of({left, right, poison(span)}, span);
  if (Expr* done = binary_of_either(op, left, right, node, span)) return done;
  for (const Comparison& each : comparisons)
    if (each.op == op) return compare(op, left, right, node, span);

  const Type* integer = basic(TypeKind::int_);
  const Type* real = basic(TypeKind::float_);
  const bool wraps = op == "+%" || op == "-%" || op == "*%";
  if (a == integer && !wraps && (b == real || (b == integer && op == "/"))) { left = to_float(left, left->span); a = real; }
  if (b == integer && !wraps && a == real) { right = to_float(right, right->span); b = real; }
  if (op == "/") {
    if (a == real && b == real) return prim(Prim::float_div, real, span, {left, right});
    if (a->kind == TypeKind::duration && b->kind == TypeKind::duration)
      return prim(Prim::float_div, real, span, {prim(Prim::int_to_float, real, left->span, {left}), prim(Prim::int_to_float, real, right->span, {right})});
  }
  for (const Arithmetic& each : arithmetic) {
    if (each.op != op) continue;
    if (a == integer && b == integer) return prim(each.on_int, integer, span, {left, right});
    if (a == real && b == real && each.has_float) return prim(each.on_float, real, span, {left, right});
    bool duration_a = a->kind == TypeKind::duration, duration_b = b->kind == TypeKind::duration;
    if (duration_a && duration_b && (op == "+" || op == "-" || op == "%")) return prim(each.on_int, a, span, {left, right});
    if (duration_a && duration_b && op == "//") return prim(each.on_int, integer, span, {left, right});
    if (duration_a && b == integer && (op == "*" || op == "//")) return prim(each.on_int, a, span, {left, right});
    if (a == integer && duration_b && op == "*") return prim(each.on_int, b, span, {left, right});
  }
  if (op == "+") {
    if (a->kind == TypeKind::string && b->kind == TypeKind::string) {
      // a + b + c is one concatenation.
      std::vector<Expr*> parts;
      if (left->op == Op::concat)
        for (const Expr* part : left->kids) parts.push_back(const_cast<Expr*>(part));
      else
        parts.push_back(left);
      parts.push_back(right);
      Expr* sum = make_with(Op::concat, a, span, parts);
      written_parts[sum] = {{.value = left}, {.value = right}};
      return sum;
    }
    if (a->kind == TypeKind::list && b->kind == TypeKind::list) {
      if (has_floats_for_any(vars.zonk(a), vars.zonk(b))) left = coerce(left, b, span);
      if (has_floats_for_any(vars.zonk(b), vars.zonk(a))) right = coerce(right, a, span);
      left = list_to_floats(left, b);
      right = list_to_floats(right, a);
      if (vars.unify(left->type, right->type)) return concat_lists(left, right, span);
      // A list of Never is empty, or it is made from a list whose element type a later round will know.
      if (vars.resolve(b->args[0])->kind == TypeKind::never) return concat_lists(left, coerce(right, a, span), span);
      if (vars.resolve(a->args[0])->kind == TypeKind::never) return concat_lists(coerce(left, b, span), right, span);
      // Beside cells or untyped rows, the other items become Anys.
      if (vars.resolve(a->args[0])->kind == TypeKind::any) return concat_lists(left, call_word("_cells", {right}, span), span);
      if (vars.resolve(b->args[0])->kind == TypeKind::any) return concat_lists(call_word("_cells", {left}, span), right, span);
    }
    if (a->kind == TypeKind::bytes && b->kind == TypeKind::bytes) {
      const Type* string = basic(TypeKind::string);
      Expr* text = make(Op::concat, string, span, {native("text.bytes", string, span, {left}), native("text.bytes", string, span, {right})});
      return native("bytes.string", a, span, {text});
    }
  }
  bool declared = a->kind == TypeKind::named || b->kind == TypeKind::named || a->kind == TypeKind::record || b->kind == TypeKind::record ||
                  a->kind == TypeKind::tuple || a->kind == TypeKind::list || a->kind == TypeKind::string || a->kind == TypeKind::duration ||
                  b->kind == TypeKind::duration;
  const bool dynamic = a->kind == TypeKind::any || b->kind == TypeKind::any;
  const bool has_union = a->kind == TypeKind::union_ || b->kind == TypeKind::union_;
  if (!dynamic || has_union) {
    std::vector<Arg> args = operand_args(left, right);
    Callable callable = functions_named(op, context, nullptr, args);
    const auto is_own = [&](const FnDef* def) { return !def->context.module->is_library && match(*def, args, nullptr, true); };
    if (!callable.empty() && (declared || has_union || std::ranges::any_of(callable.levels[0], is_own)))
      return call_overloads(callable, args, node, span);
  }
  if (a->kind == TypeKind::any || b->kind == TypeKind::any) return binary_any(op, left, right, node, span);
  if (Expr* said = field_fn_operand(op, left, right, span)) return said;
  // What was meant?
  std::string text = reporter.source_text(span);
  std::string what = "`" + std::string(op) + "` is not defined on " + show(a) + " and " + show(b);
  if (text.size() <= 40 && text.find('\n') == std::string::npos) what += ": `" + text + "`";
  std::string advice;
  std::vector<syntax::Edit> edits;
  auto instead = [&](const Expr* operand, std::string_view before, std::string_view after) {
    std::string wrapped = std::string(before) + reporter.source_text(operand->span) + std::string(after);
    edits.push_back({operand->span, wrapped});
    return wrapped;
  };
  if ((a == integer && b == real) || (a == real && b == integer)) {
    advice = "wrapping arithmetic requires two Ints: write `" + instead(a == real ? left : right, "round(", ")") + "`";
  } else if (op == "+" && (a->kind == TypeKind::string || b->kind == TypeKind::string) && a->kind != TypeKind::union_ && b->kind != TypeKind::union_) {
    advice = "to insert the value into a string, write `" + instead(a->kind == TypeKind::string ? right : left, "\"\\(", ")\"") + "`";
  } else if (is_set(a) && is_set(b)) {
    advice = "for sets, use the functions `union(a, b)`, `intersect(a, b)` and `minus(a, b)`";
  } else if (a == optional_of(integer) || b == optional_of(integer)) {
    advice = "supply a default for None: `(" + reporter.source_text((a == optional_of(integer) ? left : right)->span) + " ?? 0)`";
  } else if (a->kind == TypeKind::union_ || b->kind == TypeKind::union_) {
    advice = advice_for_operands(*this, op, a, b, "");
  } else if (op == "*" && a->kind == TypeKind::string && b == integer) {
    const std::string repeated = "repeat(" + reporter.source_text(left->span) + ", " + reporter.source_text(right->span) + ")";
    advice = "write `" + repeated + "`";
    edits.push_back({span, repeated});
  } else if (op == "*" && a->kind == TypeKind::list && b == integer) {
    const std::string item = reporter.source_text(left->span), each = item.size() > 2 && item[0] == '[' ? item.substr(1, item.size() - 2) : "x";
    advice = "to repeat an element, write `[" + each + " for _ in 0.." + reporter.source_text(right->span) + "]`";
    if (each != "x" && each.find(',') == std::string::npos) edits.push_back({span, "[" + each + " for _ in 0.." + reporter.source_text(right->span) + "]"});
  } else if (op == "+" && a->kind == TypeKind::list && b->kind == TypeKind::list && a->args[0]->kind != TypeKind::list) {
    advice = "the elements must have the same type; to mix them, first write `items: List[Any] = [x for x in " + reporter.source_text(right->span) + "]`";
  } else if (op == "+" && a->kind == TypeKind::list) {
    advice = "only two lists can be concatenated: write `" + instead(right, "[", "]") + "`";
  } else if (op == "%" && a->kind == TypeKind::string) {
    advice = "use string interpolation: `\"a \\(x)\"`";
  } else {
    advice = advice_for_operands(*this, op, a, b, "");
  }
  if (a->kind == TypeKind::secret || b->kind == TypeKind::secret) return error(span, what, advice_for_secret(*this, {left, right}));
  return error(span, what, advice, edits);
}

// `.age > 3`: a field function takes no operators.
Expr* Inference::field_fn_operand(std::string_view op, Expr* left, Expr* right, Span span) {
  bool any = false;
  for (const Expr* side : {left, right}) {
    const Type* type = vars.resolve(side->type);
    any |= is_template(type) && template_of(type)->kind == Template::Kind::field_fn;
  }
  const std::string text = reporter.source_text(span);
  if (!any || text.empty()) return nullptr;
  const auto of_x = [&](const Expr* side) {
    const Type* type = vars.resolve(side->type);
    return (is_template(type) && template_of(type)->kind == Template::Kind::field_fn ? "x" : "") + reporter.source_text(side->span);
  };
  const std::string what = "`.name` on its own is a function and cannot be used with an operator", right_one = "x => " + of_x(left) + " " + std::string(op) + " " + of_x(right);
  // Beside `and .other == 2` it is a part of what one function has to say.
  const std::string before = reporter.source_text({span.begin - std::min(span.begin, 4u), span.begin}), after = reporter.source_text({span.end, span.end + 5});
  if (before.ends_with("and ") || before.ends_with("or ") || after.starts_with(" and ") || after.starts_with(" or "))
    return error(span, what, "write the whole condition as one lambda: `" + right_one + " and ..`");
  return error_rewrite(span, what, span, right_one);
}

// Which operator it is, is known when it runs: a declared one whose types the values have, else the built-in one.
Expr* Inference::binary_any(std::string_view op, Expr* left, Expr* right, const Node& node, Span span) {
  const Type* any = basic(TypeKind::any);
  const auto built_in = [&](Expr* a, Expr* b) {
    return any_word("any.binary", any, span, {string_const(operator_text(op, *left, *right), span), coerce(a, any, span), coerce(b, any, span)});
  };
  std::vector<Arg> args = operand_args(left, right);
  Expr* sides[] = {left, right};
  Callable callable = functions_named(op, context, nullptr, args);
  for (auto& level : callable.levels) std::erase_if(level, [](const FnDef* def) { return def->context.module->is_library; });
  if (std::all_of(callable.levels.begin(), callable.levels.end(), [](const auto& level) { return level.empty(); })) return built_in(left, right);
  AnyCall how;
  how.otherwise = [&](const std::vector<std::uint32_t>& locals) {
    const auto side = [&](std::size_t i) { return is_int_literal(sides[i]) ? sides[i] : read_local(locals[i], vars.resolve(sides[i]->type), sides[i]->span); };
    return built_in(side(0), side(1));
  };
  return any_call(callable, args, node, span, how);
}

Expr* Inference::compare(std::string_view op, Expr* left, Expr* right, const Node& node, Span span) {
  const Type* boolean = basic(TypeKind::boolean);
  const Type* real = basic(TypeKind::float_);
  const Type* a = vars.resolve(left->type);
  const Type* b = vars.resolve(right->type);
  if ((a == real && b->kind == TypeKind::int_) || (b == real && a->kind == TypeKind::int_)) return compare_numbers(op, left, right, span);
  for (const Comparison& each : comparisons) {
    if (each.op != op) continue;
    if (vars.unify(a, b) && is_ordered(vars.resolve(a))) {
      switch (a->kind) {
        case TypeKind::int_:
        case TypeKind::duration:
        case TypeKind::boolean: return prim(each.on_int, boolean, span, {left, right});
        case TypeKind::float_: return prim(each.on_float, boolean, span, {left, right});
        default: break;
      }
      if (!each.swapped) return prim(each.on_other, boolean, span, {left, right});
      // The operands keep their order of evaluation.
      std::uint32_t first = 0;
      Expr* keep = copy_to_temp(left, first);
      return block_of({keep, prim(each.on_other, boolean, span, {right, read_local(first, a, span)})}, span);
    }
  }
  std::vector<Arg> args = operand_args(left, right);
  if (a->kind == TypeKind::any || b->kind == TypeKind::any) return coerce(binary_any(op, left, right, node, span), boolean, span);
  Callable callable = functions_named(op, context, nullptr, args);
  if (!callable.empty()) return call_overloads(callable, args, node, span);
  if (Expr* said = field_fn_operand(op, left, right, span)) return said;
  return error(span, "`" + std::string(op) + "` cannot compare " + show(a) + " with " + show(b), advice_for_secret(*this, {left, right}, advice_for_operands(*this, op, a, b, " -> Bool")));
}

// A program's own `==` for a type of its own; `!=` is its opposite. Null: there is none. Keys, patterns and words go by the structure.
Expr* Inference::declared_equality(std::string_view op, Expr* left, Expr* right, const Node& node, Span span) {
  std::vector<Arg> args = operand_args(left, right);
  bool named = false;
  for (const Expr* side : {left, right}) {
    const Type* type = vars.resolve(side->type);
    named |= type->kind == TypeKind::named && !type->decl->is_error;
    if (type->kind == TypeKind::never || type->kind == TypeKind::any) return nullptr;
  }
  if (!named) return nullptr;
  const auto fits = [&](std::string_view name) {
    Callable callable = functions_named(name, context, nullptr, args);
    for (const auto& level : callable.levels)
      for (const FnDef* def : level)
        if (match(*def, args, nullptr, true)) return true;
    return false;
  };
  if (fits(op)) return call_overloads(functions_named(op, context, nullptr, args), args, node, span);
  if (op != "!=" || !fits("==")) return nullptr;
  Expr* same = call_overloads(functions_named("==", context, nullptr, args), args, node, span);
  return prim(Prim::not_, basic(TypeKind::boolean), span, {coerce(same, basic(TypeKind::boolean), span)});
}

Expr* Inference::equality(bool equal, Expr* left, Expr* right, Span span) {
  const Type* boolean = basic(TypeKind::boolean);
  const Type* a = vars.resolve(left->type);
  const Type* b = vars.resolve(right->type);
  if (a->kind == TypeKind::never || b->kind == TypeKind::never) return block_of({left, right, poison(span)}, span);
  if ((a->kind == TypeKind::int_ && b->kind == TypeKind::float_) || (a->kind == TypeKind::float_ && b->kind == TypeKind::int_))
    return compare_numbers(equal ? "==" : "!=", left, right, span);
  if (Expr* test = compare_any_with_none(*this, equal, left, right, span)) return test;
  if (!vars.unify(a, b)) {
    // An Int that became a Float could equal one that it does not.
    const bool keep_kinds = !is_int_literal(left) && !is_int_literal(right) && !is_subset(a, b) && !is_subset(b, a) && equal_as_numbers(vars.zonk(a), vars.zonk(b));
    if (Expr* wide = keep_kinds ? nullptr : try_coerce(right, a)) right = wide;
    else if (Expr* other = keep_kinds ? nullptr : try_coerce(left, b)) left = other;
    else if (keep_kinds || (a->kind == TypeKind::union_ && b->kind == TypeKind::union_)) {
      const Type* both = join(a, b);
      left = coerce(left, both, span);
      right = coerce(right, both, span);
    } else if (holds_any(vars.zonk(a)) || holds_any(vars.zonk(b))) {                 // their parts decide, when it runs
      left = coerce(left, basic(TypeKind::any), span);
      right = coerce(right, basic(TypeKind::any), span);
    } else if (Expr* said = field_fn_operand(equal ? "==" : "!=", left, right, span)) {
      return said;
    } else {
      return error(span, "a value of type " + show(a) + " never equals one of type " + show(b), advice_for_secret(*this, {left, right}, advice_for_unequal(*this, *left, *right)));
    }
  }
  a = vars.resolve(left->type);
  if (is_template(a) || a->kind == TypeKind::fn) return error(span, "functions cannot be compared", "compare their results instead");
  switch (a->kind) {
    case TypeKind::int_:
    case TypeKind::duration:
    case TypeKind::boolean:
    case TypeKind::none: return prim(equal ? Prim::int_eq : Prim::int_ne, boolean, span, {left, right});
    case TypeKind::float_: return prim(equal ? Prim::float_eq : Prim::float_ne, boolean, span, {left, right});
    default: return prim(equal ? Prim::equal : Prim::not_equal, boolean, span, {left, right});
  }
}

Expr* Inference::infer_chain(const Node& node) {
  // a < b < c: each operand is evaluated once.
  const Type* boolean = basic(TypeKind::boolean);
  Expr* left = infer(node[0]);
  std::vector<Expr*> before;
  std::vector<Expr*> tests;
  std::vector<std::vector<Expr*>> steps;
  for (std::size_t i = 1; i < node.size(); ++i) {
    const Node& part = node[i];
    Expr* right = infer(part[0]);
    if (vars.resolve(right->type)->kind == TypeKind::never || vars.resolve(left->type)->kind == TypeKind::never) return poison(node.span);
    std::vector<Expr*>& parts = steps.emplace_back();
    const auto kept = [&](Expr* value) {
      if (value->op == Op::integer || value->op == Op::real) return value;
      std::uint32_t local = 0;
      parts.push_back(copy_to_temp(value, local));
      return read_local(local, value->type, value->span);
    };
    left = kept(left);
    right = kept(right);
    parts.push_back(binary(part.text, left, right, part, {left->span.begin, right->span.end}));
    left = right;
  }
  Expr* whole = nullptr;
  for (std::size_t i = steps.size(); i-- > 0;) {
    Expr* test = block_of(steps[i], node.span);
    whole = whole ? if_expr(test, whole, bool_const(false, node.span), boolean, node.span) : test;
  }
  return whole;
}

// a ?? b: b where a is None.
Expr* Inference::infer_coalesce(const Node& node) {
  Expr* left = if_present(*this, infer(node[0]));
  const Type* type = known(left->type, left->span);
  if (type->kind == TypeKind::never) return poison(node.span);
  bool is_any = type->kind == TypeKind::any;
  if (type->kind == TypeKind::none) return block_of({left, infer(node[1])}, node.span);
  if (instance.effort >= Effort::operands && is_variable(without_none(type))) {
    vars.unify(without_none(type), without_none(vars.resolve(infer(node[1])->type)));
    unknown_.push_back({left->span, "cannot infer the type of this value", "declare the type where the value is created: `x: T = ..`"});
    return make(Op::none, without_none(type), node.span);
  }
  if (!is_any && (type->kind != TypeKind::union_ || !is_subset(basic(TypeKind::none), type))) {
    reporter.warn(node.span, "unnecessary `??`: this value is never None");
    infer(node[1]);
    return left;
  }
  std::uint32_t local = 0;
  Expr* keep = copy_to_temp(left, local);
  Access subject{type, [=, this] { return read_local(local, type, node[0].span); }};
  const Type* some = without_none(type);
  Access part = subject;
  if (!is_any) narrowed(subject, some, part, node.span);
  Flow before = flow_;
  Expr* fallback = infer(node[1], some);
  flow_ = join_flow(before, flow_);
  Expr* value = part.make();
  const Type* whole = join_types({some, fallback->type});
  Expr* test = test_for_none(*this, subject.make(), node.span);
  return block_of({keep, if_expr(test, coerce(fallback, whole, node[1].span), coerce(value, whole, node.span), whole, node.span)}, node.span);
}

Expr* Inference::contains(Expr* item, Expr* container, Span span) {
  const Type* boolean = basic(TypeKind::boolean);
  const Type* type = known(container->type, container->span);
  if (is_set(type)) return contains(item, map_of_set(container), span);
  if (type->kind == TypeKind::list && vars.resolve(type->args[0])->kind == TypeKind::any && vars.resolve(item->type)->kind == TypeKind::none)
    return call_word("contains", {container, item}, span, "collections");
  if (is_steps(type)) return call_word("contains", {container, item}, span, "range_words");
  if ((type->kind == TypeKind::list || type->kind == TypeKind::map) && !is_int_literal(item)) {
    // An Int among Floats, a Float among Ints: by the exact values, as an Any is compared.
    const TypeKind one = vars.resolve(item->type)->kind, each = vars.resolve(type->args[0])->kind;
    if ((one == TypeKind::int_ && each == TypeKind::float_) || (one == TypeKind::float_ && each == TypeKind::int_)) {
      container = coerce(container, basic(TypeKind::any), container->span);
      type = container->type;
    }
  }
  if (Expr* test = test_cell_in(*this, item, container, span)) return test;
  switch (type->kind) {
    case TypeKind::never: return block_of({item, container, poison(span)}, span);
    case TypeKind::list:
      // `contains` looks from the container: the item was read first, in the order of the text.
      return native("contains.list", boolean, span, {container, coerce(item, type->args[0], item->span, "the left operand of `in`")});
    case TypeKind::map:
      return native("contains.map", boolean, span, {container, coerce(item, type->args[0], item->span, "the key")});
    case TypeKind::range:
      return native("contains.range", boolean, span, {container, coerce(item, basic(TypeKind::int_), item->span)});
    case TypeKind::string:
      return native("contains.string", boolean, span, {container, coerce(item, type, item->span)});
    case TypeKind::any: {
      Expr* value = any_word("any.binary", type, span, {string_const("in", span), coerce(item, type, span), container});
      return make(Op::cast, boolean, span, {value});
    }
    default: break;
  }
  return error(span, "`in` requires a List, Map, Range or String on its right, found " + show(type), "to compare two values, write `==`");
}

}  // namespace m31::types
