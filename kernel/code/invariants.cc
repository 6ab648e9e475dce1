#include "kernel/code/invariants.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "kernel/code/aliased_globals.h"
#include "kernel/code/expr_builder.h"
#include "kernel/code/loop_shape.h"
#include "kernel/code/purity.h"
#include "kernel/code/typed/body_facts.h"
#include "kernel/syntax/ast.h"

namespace m31::code {
namespace {

using core::Expr;
using core::FnInstance;
using core::Op;
using types::TypeKind;

// A type that is too deep to search counts as having the kind.
bool mentions(const types::Type* type, std::initializer_list<TypeKind> kinds, int depth = 0) {
  constexpr int depth_max = 4;
  if (depth > depth_max || std::ranges::count(kinds, type->kind) > 0) return true;
  const auto is_in = [&](const types::Type* part) { return mentions(part, kinds, depth + 1); };
  return std::ranges::any_of(type->args, is_in) || std::ranges::any_of(type->constructors, [&](const auto& each) {
           return std::ranges::any_of(each.types, is_in);
         });
}

bool may_be_large(const types::Type* type) { return mentions(type, {TypeKind::list, TypeKind::map, TypeKind::any}); }

// The private types of the library have a state that native functions change, whether it is shared or not.
bool is_stateless(const types::Type* type) {
  if (type->kind == TypeKind::named && (type->decl->name.starts_with('_') || type->decl->name.contains("._")))
    return false;
  return !types::may_hold_handles(type) && std::ranges::all_of(type->args, is_stateless);
}

bool is_any_loop(Op op) { return op >= Op::while_ && op <= Op::for_receiver; }

bool reads_all_items(const Expr& expr) {
  if (expr.op == Op::cast) return expr.type->kind == TypeKind::list || expr.type->kind == TypeKind::map;
  if (expr.op != Op::native) return is_any_loop(expr.op);
  constexpr std::string_view quick[] = {"count.", "contains.", "list.", "map.remove", "take.", "drop."};
  const auto is_collection = [](const Expr* kid) {
    return kid->type->kind == TypeKind::list || kid->type->kind == TypeKind::map;
  };
  return (expr.text == "any.items" || std::ranges::any_of(expr.kids, is_collection)) &&
         std::ranges::none_of(quick, [&](std::string_view prefix) { return expr.text.starts_with(prefix); });
}

// Its first branch is a flow on agents, which does the same as the second (kernel/checker/flows/distant_pipelines.h).
bool has_distant_form(const Expr& expr) {
  return expr.op == Op::if_ && expr.kids[0]->op == Op::native && expr.kids[0]->text == "list.isDistant";
}

// This is what an expression does, together with the functions that it calls.
struct Behaviour {
  std::set<std::string_view> globals;
  std::set<const FnInstance*> callees;
  bool is_repeatable = true, is_costly = false, has_large_input = false;

  explicit Behaviour(const Expr& expr) {
    add(expr);
    for (std::size_t next = 0; next < bodies_.size() && is_repeatable; ++next) add(*bodies_[next]);
  }

 private:
  void add(const Expr& expr) {
    if (has_distant_form(expr)) return add(*expr.kids[2]);
    constexpr Op acting[] = {Op::host,         Op::spawn,        Op::parent, Op::select,
                             Op::for_receiver, Op::call_closure, Op::closure};
    constexpr std::size_t callees_max = 200;
    const bool is_from_outside = expr.op == Op::global || expr.op == Op::cast || expr.op == Op::unbox;
    // The constant of a module is set by its first use, and is the only global whose name has an `@`.
    const bool is_variable = (expr.op == Op::global || expr.op == Op::set_global) && !expr.text.contains('@');
    if (std::ranges::count(acting, expr.op) > 0 || (is_from_outside && types::declares_handles(expr.type)) ||
        (expr.op == Op::set_global && is_variable) || (expr.place && expr.place->is_global) ||
        (expr.callee && !expr.callee->body) || callees.size() > callees_max)
      is_repeatable = false;
    if (!is_repeatable) return;
    is_costly |= reads_all_items(expr);
    if (is_variable) {
      globals.insert(expr.text);
      has_large_input |= may_be_large(expr.type);
    }
    if (expr.callee && callees.insert(expr.callee).second) bodies_.push_back(expr.callee->body);
    for_each_part(expr, [this](const Expr& part) { add(part); });
  }

  std::vector<const Expr*> bodies_;
};

// This is how a part of a function uses variables.
struct Uses {
  std::map<std::uint32_t, std::size_t> counts;
  std::set<std::uint32_t> changed;
  std::set<std::string_view> changed_globals;
  bool leaves_function = false;

  Uses() = default;
  explicit Uses(const Expr& expr) { add(expr); }

  void change(std::uint32_t local) {
    ++counts[local];
    changed.insert(local);
  }

  void add(const Expr& expr) {
    leaves_function |= expr.op == Op::return_ || gives_item(expr);
    if (expr.op == Op::local) ++counts[expr.index];
    if (expr.op == Op::set_local || expr.op == Op::try_ || expr.op == Op::place_modify ||
        (is_any_loop(expr.op) && expr.op != Op::while_))
      change(expr.index);
    if (expr.op == Op::for_map && expr.integer >= 0) change(static_cast<std::uint32_t>(expr.integer));
    if (expr.op == Op::set_global) changed_globals.insert(expr.text);
    if (expr.place && expr.place->is_global) changed_globals.insert(expr.place->symbol);
    if (expr.place && !expr.place->is_global) change(expr.place->local);
    for (const core::SelectArm& arm : expr.arms)
      if (arm.kind == core::SelectArm::Kind::receive) change(arm.local);
    for (std::size_t i = 0; i < expr.kids.size(); ++i)
      if (is_var_argument(expr, i)) change(expr.kids[i]->index);
    for_each_part(expr, [this](const Expr& part) { add(part); });
  }
};

// The captures of a function follow these.
std::uint32_t written_parameters(const FnInstance& function) {
  const syntax::Node* const node = function.node;
  if (!node) return 0;
  const std::size_t count = node->is(syntax::Kind::fn)       ? (*node)[1].size()
                            : node->is(syntax::Kind::lambda) ? node->size() - 1
                                                             : 1;
  return std::min(static_cast<std::uint32_t>(count), function.parameter_count);
}

// A loop or a function that ignores its item is meant to repeat its work, as in a measurement, and is left alone.
class InvariantSearch {
 public:
  explicit InvariantSearch(const FnInstance& function) : function_(function), all_(*function.body), facts_(function) {
    Uses varying = all_;
    bool has_item = false;
    for (std::uint32_t i = 0; i < written_parameters(function); ++i) {
      has_item |= all_.counts.contains(i);
      varying.changed.insert(i);
    }
    search(*function.body, has_item ? &varying : nullptr);
  }

  std::vector<Invariant> found;

 private:
  // `varying` has what the innermost repetition changes. Returns whether `expr` was added.
  bool search(const Expr& expr, Uses* varying) {
    if (auto invariant = varying ? as_invariant(expr, *varying) : std::nullopt) {
      found.push_back(std::move(*invariant));
      return true;
    }
    if (is_any_loop(expr.op)) {
      search(*expr.kids[0], varying);
      Uses in_loop(expr);
      const bool has_item = expr.op == Op::for_map || (expr.op != Op::while_ && in_loop.counts[expr.index] > 1);
      search(*expr.kids[1], has_item ? &in_loop : nullptr);
    } else if (expr.op == Op::set_local && varying) {
      if (search(*expr.kids[0], varying) && facts_.is_set_once(expr.index)) varying->changed.erase(expr.index);
    } else {
      for_each_part(expr, [&](const Expr& part) { search(part, varying); });
    }
    return false;
  }

  std::optional<Invariant> as_invariant(const Expr& expr, const Uses& varying) const {
    constexpr Op computing[] = {Op::call, Op::native, Op::block, Op::cast};
    const TypeKind kind = expr.type->kind;
    if ((std::ranges::count(computing, expr.op) == 0 && !has_distant_form(expr)) || kind == TypeKind::none ||
        kind == TypeKind::never || !is_stateless(expr.type))
      return std::nullopt;
    const Uses uses(expr);
    Invariant invariant{&expr};
    bool has_large_input = false;
    for (const auto& [local, count] : uses.counts) {
      if (uses.changed.contains(local)) {
        const bool is_temporary =
            local >= function_.parameter_count + function_.capture_count && count == all_.counts.at(local);
        if (!is_temporary) return std::nullopt;
        continue;
      }
      const types::Type* const type = function_.locals[local].type;
      if (varying.changed.contains(local) || !is_stateless(type)) return std::nullopt;
      invariant.locals.push_back(local);
      has_large_input |= may_be_large(type);
    }
    if (uses.leaves_function || leaves_loop(expr)) return std::nullopt;
    const Behaviour does(expr);
    if (!does.is_repeatable || !does.is_costly || !(has_large_input || does.has_large_input)) return std::nullopt;
    for (const std::string_view name : does.globals) {
      if (varying.changed_globals.contains(name)) return std::nullopt;
      invariant.globals.append(invariant.globals.empty() ? "" : "\n").append(name);
    }
    return invariant;
  }

  const FnInstance& function_;
  const Uses all_;
  const BodyFacts facts_;
};

const Expr* remembered(const Invariant& invariant, std::int64_t number, const ExprBuilder& build, Arena& arena) {
  const types::Type* const type = invariant.expr->type;
  const types::Type* const any = types::basic(TypeKind::any);
  const std::uint32_t known = build.add_local(any), value = build.add_local(type);
  const auto arguments = [&] {
    ExprBuilder::Kids kids{build.integer(number), build.string(arena.copy(std::string_view(invariant.globals)))};
    for (const std::uint32_t local : invariant.locals) kids.push_back(build.read(local));
    return kids;
  };
  ExprBuilder::Kids with_value = arguments();
  with_value.push_back(build.read(value));
  Expr* const is_known = build.make(Op::is_type, types::basic(TypeKind::boolean), {build.read(known)});
  is_known->tested = types::tuple_of({&type, 1});
  const Expr* const recalled =
      build.make(Op::field, type, {build.make(Op::unbox, is_known->tested, {build.read(known)})});
  const Expr* const computed =
      build.block({build.set(value, invariant.expr), build.native("memo.keep", ExprBuilder::none_type(), with_value),
                   build.read(value)});
  return build.block(
      {build.set(known, build.native("memo.find", any, arguments())), build.if_else(is_known, recalled, computed)});
}

const Expr* with_memos(const Expr& expr, std::span<const Invariant> invariants, FnInstance& function, Arena& arena) {
  const ExprBuilder build(arena, function, expr);
  if (const auto found = std::ranges::find(invariants, &expr, &Invariant::expr); found != invariants.end())
    return remembered(*found, found - invariants.begin(), build, arena);
  return build.with_changed_parts(expr,
                                  [&](const Expr& part) { return with_memos(part, invariants, function, arena); });
}

}  // namespace

std::vector<Invariant> invariants_of(const FnInstance& function) {
  // Generated functions call native functions that have a state.
  const bool is_written = function.node || function.name == "<cell>";
  if (!function.body || !is_written || function.is_of_library || function.is_hidden) return {};
  return InvariantSearch(function).found;
}

void remember_invariants(FnInstance& function, Arena& arena) {
  if (function.name == "<cell>" && !aliased_globals(function).empty()) {
    const ExprBuilder build(arena, function, *function.body);
    Expr* const mark = build.make(Op::set_global, ExprBuilder::none_type(), {build.boolean(true)});
    mark->text = aliasing_mark;
    function.body = build.block({mark, function.body});
    return;
  }
  const std::vector<Invariant> invariants = invariants_of(function);
  if (!invariants.empty()) function.body = with_memos(*function.body, invariants, function, arena);
}

}  // namespace m31::code
