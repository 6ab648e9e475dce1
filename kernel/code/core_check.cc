#include "kernel/code/core_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "kernel/code/global_types.h"
#include "kernel/code/native_signatures.h"

namespace m31::code {
namespace {

using core::Expr;
using core::Op;
using types::basic;
using types::Type;
using types::TypeKind;

constexpr std::string_view core_op_names[] = {
#define CORE(op, meaning) #op,
#include "kernel/types/core.def"
#undef CORE
};
constexpr std::string_view prim_signatures[] = {
#define PRIM(name, operands, meaning) meaning,
#include "kernel/types/prims.def"
#undef PRIM
};

bool has_no_values(const Type* type) { return type->kind == TypeKind::never; }
bool is_box(const Type* type) { return type->kind == TypeKind::union_ || type->kind == TypeKind::any; }

// Every sandbox is a Sandbox[Any], whose grants are looked up at run time.
bool can_stand_for(const Type* actual, const Type* wanted) {
  return actual == wanted || has_no_values(actual) ||
         (actual->kind == TypeKind::sandbox && wanted == unary_of(TypeKind::sandbox, basic(TypeKind::any)));
}

std::span<const Type* const> declared_fields(const Type* type, std::size_t constructor = 0) {
  if (type->kind == TypeKind::tuple || type->kind == TypeKind::record) return type->args;
  return constructor < type->constructors.size() ? type->constructors[constructor].types : std::span<const Type*>();
}

class CoreCheck {
 public:
  CoreCheck(const core::FnInstance& function, GlobalTypes& globals) : function_(function), globals_(globals) {}

  std::optional<CoreFault> run() {
    const auto given = std::span(function_.locals).first(function_.parameter_count + function_.capture_count);
    is_reached_ = std::ranges::none_of(given, has_no_values, &core::Local::type);
    walk(*function_.body);
    check_result(*function_.body, *function_.body);
    return std::move(fault_);
  }

 private:
  void report(const Expr& expr, std::string_view problem) {
    if (!is_reached_ || fault_) return;
    const bool is_named = expr.op == Op::native || expr.op == Op::host;
    const std::string_view name = is_named ? expr.text : core_op_names[std::to_underlying(expr.op)];
    fault_ = CoreFault{fmt::format("`{}` {}", name, problem), &expr};
  }

  void expect(const Expr& expr, const Type* actual, const Type* wanted) {
    if (!can_stand_for(actual, wanted))
      report(expr, fmt::format("needs {}, but gets {}", types::show(wanted), types::show(actual)));
  }

  bool expect_that(const Expr& expr, bool holds, const Type* operand) {
    if (!holds) report(expr, fmt::format("cannot be applied to {}", types::show(operand)));
    return holds;
  }

  bool expect_kind(const Expr& expr, const Type* type, TypeKind kind) {
    return expect_that(expr, type->kind == kind, type);
  }

  template <class Types, class Projection = std::identity>
  void expect_all(const Expr& expr, std::span<const Expr* const> values, const Types& wanted, Projection type_of = {}) {
    if (values.size() != wanted.size())
      return report(expr, fmt::format("needs {} operands, but gets {}", wanted.size(), values.size()));
    for (std::size_t i = 0; i < values.size(); ++i) expect(expr, values[i]->type, std::invoke(type_of, wanted[i]));
  }

  void expect_each(const Expr& expr, std::span<const Expr* const> values, const Type* wanted) {
    for (const Expr* value : values) expect(expr, value->type, wanted);
  }

  // An expression of the type None drops the values of its branches.
  void expect_value(const Expr& expr, const Expr& branch) {
    if (expr.type->kind != TypeKind::none) expect(expr, branch.type, expr.type);
  }

  void check_result(const Expr& expr, const Expr& value) {
    if (!function_.gives_items && function_.result->kind != TypeKind::none) expect(expr, value.type, function_.result);
  }

  const Type* local_type(std::size_t index) const { return function_.locals.at(index).type; }

  void check_global(const Expr& expr, std::string_view symbol, const Type* type) {
    if (const Type* const held = globals_.read(symbol, type))
      report(expr, fmt::format("reads `{}` as {}, but it may hold {}", symbol, types::show(type), types::show(held)));
  }

  void walk(const Expr& expr) {
    if (!is_reached_) return;
    if (!walk_control(expr)) {
      for (const Expr* kid : expr.kids) walk(*kid);
      if (!is_reached_) return;
      check_operation(expr);
    }
    is_reached_ &= !has_no_values(expr.type);
  }

  // Walks alternatives that all begin in the present state. `before` is called with the number of each one first.
  template <class Before>
  void walk_branches(const Expr& expr, std::span<const Expr* const> branches, const Before& before) {
    const bool was_reached = is_reached_;
    const GlobalTypes::State start = globals_.state();
    GlobalTypes::State end;
    bool is_left = false;
    for (std::size_t i = 0; i < branches.size(); ++i) {
      is_reached_ = was_reached;
      globals_.state() = start;
      before(i);
      walk(*branches[i]);
      expect_value(expr, *branches[i]);
      if (is_reached_) end.insert(globals_.state().begin(), globals_.state().end());
      is_left |= is_reached_;
    }
    is_reached_ = is_left;
    globals_.state() = std::move(end);
  }

  // Returns false if the expression simply evaluates all of its operands in order.
  bool walk_control(const Expr& expr) {
    switch (expr.op) {
      case Op::if_:
        walk(*expr.kids[0]);
        expect(expr, expr.kids[0]->type, basic(TypeKind::boolean));
        walk_branches(expr, expr.kids.subspan(1), [](std::size_t) {});
        return true;
      case Op::try_:
        walk_branches(expr, expr.kids, [&](std::size_t branch) {
          if (branch == 1) globals_.may_have_run(*expr.kids[0]);
        });
        return true;
      case Op::finally_:
        walk_finally(expr);
        return true;
      case Op::select:
        walk_select(expr);
        return true;
      case Op::while_:
      case Op::for_range:
      case Op::for_list:
      case Op::for_map:
      case Op::for_stream:
      case Op::for_receiver:
        walk_loop(expr);
        return true;
      case Op::place_modify:
        bind(expr, walk_place(expr), expr.index);
        walk(*expr.kids[0]);
        expect_value(expr, *expr.kids[0]);
        return true;
      default:
        return false;
    }
  }

  void walk_finally(const Expr& expr) {
    const GlobalTypes::State start = globals_.state();
    walk(*expr.kids[0]);
    expect_value(expr, *expr.kids[0]);
    const bool body_ends = std::exchange(is_reached_, true);
    const GlobalTypes::State end = std::exchange(globals_.state(), start);
    globals_.may_have_run(*expr.kids[0]);
    walk(*expr.kids[1]);
    is_reached_ &= body_ends;
    globals_.state() = end;
    globals_.may_have_run(*expr.kids[1]);
  }

  void walk_select(const Expr& expr) {
    using Kind = core::SelectArm::Kind;
    std::vector<const Expr*> bodies;
    for (const core::SelectArm& arm : expr.arms) {
      walk(*arm.channel);
      if (arm.value) walk(*arm.value);
      const TypeKind operand = arm.kind == Kind::receive ? TypeKind::receiver
                               : arm.kind == Kind::send  ? TypeKind::sender
                                                         : TypeKind::duration;
      if (!expect_kind(expr, arm.channel->type, operand)) return;
      if (arm.value) expect(expr, arm.value->type, arm.channel->type->args[0]);
      bodies.push_back(arm.body);
    }
    walk_branches(expr, bodies, [&](std::size_t i) {
      const core::SelectArm& arm = expr.arms[i];
      if (arm.kind == Kind::receive && arm.local != UINT32_MAX) bind(expr, arm.channel->type->args[0], arm.local);
    });
  }

  // The code that follows is not reached if there is no value to bind.
  void bind(const Expr& expr, const Type* value, std::size_t local) {
    expect(expr, value, local_type(local));
    is_reached_ &= !has_no_values(value);
  }

  void bind_items(const Expr& loop) {
    const Type* const all = loop.kids[0]->type;
    const TypeKind kind = loop.op == Op::for_range    ? TypeKind::range
                          : loop.op == Op::for_list   ? TypeKind::list
                          : loop.op == Op::for_map    ? TypeKind::map
                          : loop.op == Op::for_stream ? TypeKind::stream
                                                      : TypeKind::receiver;
    if (!expect_kind(loop, all, kind)) return;
    bind(loop, kind == TypeKind::range ? basic(TypeKind::int_) : all->args[0], loop.index);
    if (kind != TypeKind::map) return;
    if (loop.integer >= 0) bind(loop, all->args[1], static_cast<std::size_t>(loop.integer));
    is_reached_ &= !has_no_values(all->args[1]);
  }

  void walk_loop(const Expr& loop) {
    const Expr& head = *loop.kids[0];
    const bool is_while = loop.op == Op::while_;
    if (is_while) globals_.may_have_run(loop);
    walk(head);
    if (!is_reached_) return;
    globals_.may_have_run(*loop.kids[1]);
    const GlobalTypes::State start = globals_.state();
    if (is_while)
      expect(loop, head.type, basic(TypeKind::boolean));
    else
      bind_items(loop);
    const bool outer_has_break = std::exchange(has_break_, false);
    walk(*loop.kids[1]);
    const bool is_endless = is_while && head.op == Op::boolean && head.integer != 0 && !has_break_;
    has_break_ = outer_has_break;
    is_reached_ = !is_endless;
    globals_.state() = start;
  }

  // Returns the type of the part that the place names.
  const Type* walk_place(const Expr& expr) {
    const core::Place& place = *expr.place;
    const Type* type = place.type;
    if (place.is_global)
      check_global(expr, place.symbol, type);
    else
      expect(expr, local_type(place.local), type);
    for (const core::Step& step : place.steps) {
      if (step.key) walk(*step.key);
      is_reached_ &= !has_no_values(type);
      expect(expr, type, step.container);
      const Type* const part = part_of(expr, type, step.key, step.index);
      expect_that(expr, part == step.part, type);
      type = step.part;
    }
    return type;
  }

  // Returns the type of the element with this key, or of the field with this index if there is no key.
  const Type* part_of(const Expr& expr, const Type* whole, const Expr* key, std::size_t index, std::size_t tag = 0) {
    if (!key) {
      const std::span<const Type* const> fields = declared_fields(whole, tag);
      return expect_that(expr, index < fields.size(), whole) ? fields[index] : whole;
    }
    if (!expect_that(expr, whole->kind == TypeKind::list || whole->kind == TypeKind::map, whole)) return whole;
    expect(expr, key->type, whole->kind == TypeKind::map ? whole->args[0] : basic(TypeKind::int_));
    return whole->args.back();
  }

  void check_operation(const Expr& expr) {
    const Type* const first = expr.kids.empty() ? nullptr : expr.kids[0]->type;
    switch (expr.op) {
      case Op::none:
        if (has_no_values(expr.type)) return report(expr, "stands for code that the checker has left out");
        expect_that(expr, !expr.type->is_ref || is_box(expr.type), expr.type);
        return;
      case Op::local:
        return expect(expr, local_type(expr.index), expr.type);
      case Op::set_local:
        return expect(expr, first, local_type(expr.index));
      case Op::global:
        return check_global(expr, expr.text, expr.type);
      case Op::set_global:
        return globals_.write(expr.text, first);
      case Op::place_set:
        return expect(expr, first, walk_place(expr));
      case Op::block:
        if (first) expect_value(expr, *expr.kids.back());
        return;
      case Op::break_:
        has_break_ = true;
        return;
      case Op::return_:
        return check_result(expr, *expr.kids[0]);
      case Op::raise:
        return expect(expr, first, basic(TypeKind::any));
      case Op::call:
      case Op::call_closure:
      case Op::closure:
      case Op::spawn:
        return check_call(expr);
      case Op::native:
      case Op::host:
        return check_native(expr);
      case Op::prim:
        return check_prim(expr);
      case Op::box:
        expect_that(expr, expr.type->kind == TypeKind::any || (is_box(expr.type) && is_subset(first, expr.type)),
                    first);
        return;
      case Op::unbox:
        expect_that(expr, first->kind == TypeKind::any || (is_box(first) && is_subset(expr.type, first)), first);
        return;
      case Op::is_type:
      case Op::cast:
        expect_that(expr, is_box(first), first);
        return;
      default:
        return check_data(expr, first);
    }
  }

  // These operations build a value or read a part of one.
  void check_data(const Expr& expr, const Type* first) {
    const Type* const integer = basic(TypeKind::int_);
    switch (expr.op) {
      case Op::make_tuple:
      case Op::make_record:
      case Op::make_variant:
        return expect_all(expr, expr.kids, declared_fields(expr.type, expr.op == Op::make_variant ? expr.index : 0));
      case Op::make_list:
      case Op::make_map:
        if (!expect_kind(expr, expr.type, expr.op == Op::make_list ? TypeKind::list : TypeKind::map)) return;
        for (std::size_t i = 0; i < expr.kids.size(); ++i)
          expect(expr, expr.kids[i]->type, expr.type->args[i % expr.type->args.size()]);
        return;
      case Op::make_range:
        return expect_each(expr, expr.kids, integer);
      case Op::concat:
        return expect_each(expr, expr.kids, basic(TypeKind::string));
      case Op::field:
        return expect(expr, part_of(expr, first, nullptr, expr.index), expr.type);
      case Op::variant_field:
        return expect(expr, part_of(expr, first, nullptr, expr.index, static_cast<std::size_t>(expr.integer)),
                      expr.type);
      case Op::variant_tag:
        expect_kind(expr, first, TypeKind::named);
        return;
      case Op::list_get:
      case Op::map_get:
        if (expect_kind(expr, first, expr.op == Op::list_get ? TypeKind::list : TypeKind::map))
          expect(expr, part_of(expr, first, expr.kids[1], 0), expr.type);
        return;
      case Op::list_slice:
        expect(expr, first, expr.type);
        expect_each(expr, expr.kids.subspan(1), integer);
        [[fallthrough]];
      case Op::list_len:
        expect_kind(expr, first, TypeKind::list);
        return;
      default:
        return;
    }
  }

  void check_call(const Expr& expr) {
    if (!expr.callee) {
      const Type* const called = expr.kids[0]->type;
      if (expr.op == Op::spawn || !expect_kind(expr, called, TypeKind::fn)) return;
      expect_all(expr, expr.kids.subspan(1), called->args.first(called->args.size() - 1));
      return expect(expr, called->args.back(), expr.type);
    }
    const core::FnInstance& callee = *expr.callee;
    const auto inputs = std::span(callee.locals).first(callee.parameter_count + callee.capture_count);
    if (expr.op == Op::closure) return check_closure(expr, inputs);
    // A spawn may also be given a sandbox or options.
    const bool has_more = expr.op == Op::spawn && expr.kids.size() == inputs.size() + 1;
    expect_all(expr, expr.kids.subspan(has_more ? 1 : 0), inputs, &core::Local::type);
    if (expr.op == Op::call) return expect(expr, callee.result, expr.type);
    const std::span<const Type* const> ends = declared_fields(expr.type);
    if (ends.size() != 2 || !callee.in || !callee.out) return;
    if (!has_no_values(callee.in)) expect(expr, ends[0], unary_of(TypeKind::sender, callee.in));
    if (!has_no_values(callee.out)) expect(expr, unary_of(TypeKind::receiver, callee.out), ends[1]);
  }

  void check_closure(const Expr& expr, std::span<const core::Local> inputs) {
    const core::FnInstance& callee = *expr.callee;
    const std::size_t count = callee.parameter_count;
    if (!expect_that(expr, expr.type->kind == TypeKind::fn && expr.type->args.size() == count + 1, expr.type)) return;
    for (std::size_t i = 0; i < count; ++i) expect(expr, expr.type->args[i], inputs[i].type);
    expect(expr, callee.result, expr.type->args.back());
    // The VM fills the capture for the variables that a closure brings.
    const std::size_t hidden = callee.brought.empty() ? 0 : 1;
    expect_all(expr, expr.kids, inputs.subspan(count, callee.capture_count - hidden), &core::Local::type);
  }

  void check_native(const Expr& expr) {
    if (expr.tested) {
      const std::span<const Type* const> declared = expr.tested->args;
      for (std::size_t i = 0; i < std::min(expr.kids.size(), declared.size()); ++i)
        if (!has_no_values(declared[i])) expect(expr, expr.kids[i]->type, declared[i]);
      return;
    }
    if (expr.text == "stream.give" && function_.result->kind == TypeKind::stream)
      return expect_each(expr, expr.kids, function_.result->args[0]);
    const std::string_view signature = signature_of_native(expr.text);
    if (signature.empty() || has_signature(expr, signature)) return;
    std::string given;
    for (const Expr* kid : expr.kids) given += types::show(kid->type) + " ";
    report(expr, fmt::format("has the signature {}, but is used as {}-> {}", signature, given, types::show(expr.type)));
  }

  void check_prim(const Expr& expr) {
    const std::string_view signature = prim_signatures[expr.index];
    const Type* const first = expr.kids[0]->type;
    for (const Expr* kid : expr.kids) {
      const Type* const type = kid->type;
      if (signature.starts_with("Int"))
        expect_that(expr, !type->is_ref && type->kind != TypeKind::float_, type);
      else if (signature.starts_with("Float"))
        expect(expr, type, basic(TypeKind::float_));
      else if (signature.starts_with("Bool"))
        expect(expr, type, basic(TypeKind::boolean));
      else if (signature.starts_with("boxed") || is_box(first))
        expect_that(expr, is_box(type), type);
      else
        expect(expr, type, first);
    }
  }

  const core::FnInstance& function_;
  GlobalTypes& globals_;
  bool is_reached_ = true;
  bool has_break_ = false;  // This is about the innermost loop.
  std::optional<CoreFault> fault_;
};

}  // namespace

std::optional<CoreFault> fault_in(const core::FnInstance& function) {
  GlobalTypes globals;
  std::optional<CoreFault> fault = CoreCheck(function, globals).run();
  return !fault && globals.begin_following() ? CoreCheck(function, globals).run() : fault;
}

}  // namespace m31::code
