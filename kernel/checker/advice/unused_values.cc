// Values that nobody takes: `xs.sort()` as a statement, a value in a branch, `if` without `else` as a value.
#include <fmt/format.h>

#include <algorithm>

#include "kernel/checker/infer/inference.h"
#include "kernel/syntax/shape.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;

namespace {

// An expression that does nothing but make a value.
bool is_effect_free(const Node& node) {
  switch (node.kind) {
    case Kind::name:
    case Kind::operator_name:
    case Kind::field_fn:
    case Kind::lambda:
      return true;
    case Kind::member:
    case Kind::tuple:
    case Kind::list:
    case Kind::record:
    case Kind::record_field:
    case Kind::binary:
    case Kind::unary:
    case Kind::compare_chain:
    case Kind::compare_part:
    case Kind::range:
    case Kind::interpolation:
      return std::all_of(node.kids.begin(), node.kids.end(), [](const Node* kid) { return is_effect_free(*kid); });
    default:
      return syntax::is_literal(node.kind) && !node.is(Kind::none_lit);
  }
}

bool is_of_library(const core::FnInstance& function) {
  return function.source && function.source->name().starts_with("m31/");
}

// May running it do more than give a value? A program's own `raise` and `assert` count: it may be called to check.
bool may_act(const Expr* value) {
  std::vector<std::pair<const Expr*, bool>> open{{value, false}};  // and whether it is the library's
  std::unordered_set<const core::FnInstance*> seen;
  while (!open.empty()) {
    const auto [expr, is_library] = open.back();
    open.pop_back();
    if (!expr) return true;  // of a function that is still being checked
    constexpr Op acting[] = {Op::host, Op::spawn, Op::select, Op::parent, Op::call_closure, Op::for_receiver};
    if (std::ranges::find(acting, expr->op) != std::end(acting) || (expr->op == Op::raise && !is_library)) return true;
    const bool names_stream = expr->type->kind == TypeKind::stream &&
                              (expr->op == Op::local || expr->op == Op::global || expr->op == Op::field);
    if (names_stream) return true;
    for (const Expr* kid : expr->kids) open.emplace_back(kid, is_library);
    if (const core::FnInstance* callee = expr->callee; callee && seen.insert(callee).second)
      open.emplace_back(callee->body, is_of_library(*callee));
  }
  return false;
}

// Is the value of `part` that of `whole`, where it is reached?
bool gives_value_of(const Node& part, const Node& whole) {
  if (&part == &whole) return true;
  const auto any_from = [&](std::size_t first) {
    return std::ranges::any_of(whole.kids.subspan(first), [&](const Node* kid) { return gives_value_of(part, *kid); });
  };
  switch (whole.kind) {
    case Kind::program:
    case Kind::block:
    case Kind::expr_stmt:
    case Kind::arm:
    case Kind::select_arm:
    case Kind::catch_:
      return whole.size() > 0 && any_from(whole.size() - 1);
    case Kind::if_:
    case Kind::match:
      return any_from(1);
    case Kind::try_:
    case Kind::select:
      return any_from(0);
    default:
      return false;
  }
}

const Node* body_of(const Instance& instance, const Context& context) {
  return instance.def ? instance.def->body : instance.lambda ? instance.lambda->node->kids.back() : context.root;
}

// The variable that a chain of calls begins with: xs of `xs.sort()`, `xs | sort | uniq` and `sort(xs)`. Null: none.
const Node* first_operand(const Node& call) {
  const Node* at = &call;
  while (at->is(Kind::method_call) || at->is(Kind::pipe) || (at->is(Kind::call) && at->size() > 1))
    at = at->kids[at->is(Kind::call) ? 1 : 0];
  return at != &call && (at->is(Kind::name) || at->is(Kind::member)) ? at : nullptr;
}

}  // namespace

void Inference::note_unused(const Node& statement, const Expr* value, bool is_last, bool writes) {
  if (!reporter.is_users_text()) return;
  const Type* type = vars.resolve(value->type);
  const bool is_plain = is_effect_free(statement);
  if (type->kind == TypeKind::never || (type->kind == TypeKind::none && (is_last || !is_plain))) return;
  // What a function that was handed in does is not this code's to know.
  const bool calls_variable = statement.is(Kind::call) && statement[0].is(Kind::name) && lookup(statement[0].text);
  Unused& unused = unused_.emplace_back(Unused{&statement, value, is_last, writes || calls_variable || try_depth_ > 0});
  if (const Node* operand = first_operand(statement))
    if (const std::optional<Path> path = path_of(*operand); path && vars.zonk(path->type) == vars.zonk(type))
      unused.unchanged = operand;
  if (unused.unchanged && !writes && !calls_variable && !is_last) unused.has_purpose = false;  // `xs.sort()` in a `try`
}

// A cell, or a function without a declared result, may end in a statement that is only run for its effects.
bool Inference::may_be_statement(const Node& node) const {
  return !declared_result_ && body_of(instance, context) && gives_value_of(node, *body_of(instance, context));
}

// An `if` without `else` in that place has been checked as a statement. The next round gives it a value if its branch
// has no other purpose, or if it ends a lambda.
void Inference::check_missing_else(const Node& node, std::size_t first_unused) {
  for (const Unused& each : std::span(unused_).subspan(first_unused)) {
    if (!gives_value_of(*each.node, node[1])) continue;
    if (instance.lambda ? each.value->op != Op::spawn : !each.has_purpose && !may_act(each.value))
      learned |= instance.ifs_with_values.insert(&node).second;
    else
      instance.drops_result = true;
  }
}

// Otherwise it stays a statement, so that the function has no result where it is spawned or ends a script. A call
// whose result is used gets a second instance of the function, in which the `if` has its value.
bool Inference::needs_dropped_result(const Instance& callee, const Node& call) {
  if (!callee.drops_result) return false;
  const bool is_last = may_be_statement(call);
  instance.drops_result |= is_last;
  return wanted_node_ == &call && (!is_last || instance.keeps_result || (is_cell_ && checker.environment.at_prompt));
}

void Inference::check_unused_values() {
  for (const Unused& each : unused_) {
    const Node& node = *each.node;
    // A script is refused for a bare value between its statements; at a prompt and in a notebook people leave such
    // lines.
    const bool is_bare = !each.is_last && is_effect_free(node);
    const Type* const type = vars.resolve(each.value->type);
    const bool is_stream =
        (type->kind == TypeKind::list ? vars.resolve(type->args[0]) : type)->kind == TypeKind::stream;
    if (!is_bare && (each.has_purpose || (!is_stream && may_act(each.value)) || reporter.is_wrong_within(node.span)))
      continue;
    const std::string whole = reporter.source_text(node.span),
                      text = whole.size() <= 50 && !whole.contains('\n') ? whole : "..";
    const auto before = [&](std::string put) {
      return std::vector<syntax::Edit>{{{node.span.begin, node.span.begin}, std::move(put)}};
    };
    const std::string between =
        node.is(Kind::binary) ? reporter.source_text({node[0].span.end, node[1].span.begin + 1}) : "";
    if (const std::size_t found = std::min(between.find("=="), between.find("<-")); found != between.npos) {
      const auto at = node[0].span.end + static_cast<std::uint32_t>(found);
      reporter.warn(node.span, "the result of this comparison is unused",
                    "`=` assigns, `" + std::string(node.text) + "` compares", {{{at, at + 2}, "="}});
    } else if (is_stream && !is_bare) {
      reporter.warn(node.span, "this stream is never read, so its stages never run",
                    "consume it with `for` or `| each(..)`");
      if (may_act(each.value) && !checker.environment.is_stored)
        instance.diagnostics.back().severity = syntax::Severity::error;
    } else if (each.unchanged) {
      const std::string name = reporter.source_text(each.unchanged->span), assigns = name + " = ";
      reporter.warn(node.span, "this result is unused, and `" + name + "` is not modified",
                    fmt::format("write `{}{}`", assigns, text), before(assigns));
    } else if (is_cell_) {
      reporter.warn(node.span, "this value is unused",
                    "`view(" + text + ")` shows it; otherwise assign it to a variable, or delete it");
    } else if (each.is_last && !(declared_result_ && declared_result_->kind == TypeKind::none)) {
      reporter.warn(node.span, "the value of this block is unused",
                    "if it is the function's result, write `return " + text + "`", before("return "));
    } else {
      reporter.warn(node.span, "this value is unused", "assign it to a variable, or delete it");
    }
    if (is_bare && !checker.environment.at_prompt) instance.diagnostics.back().severity = syntax::Severity::error;
  }
}

}  // namespace m31::types
