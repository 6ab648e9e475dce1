// ExprBuilder: makes expressions of the typed core for passes that add code to a function.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "kernel/base/arena.h"
#include "kernel/types/core.h"

namespace m31::code {

// Calls `visit` for each expression that is directly inside `expr`.
template <class Visit>
void for_each_part(const core::Expr& expr, Visit visit) {
  for (const core::SelectArm& arm : expr.arms)
    for (const core::Expr* part : {arm.channel, arm.value, arm.body})
      if (part) visit(*part);
  if (expr.place)
    for (const core::Step& step : expr.place->steps)
      if (step.key) visit(*step.key);
  if (expr.arms.empty())  // The kids of a `select` repeat the bodies of its arms.
    for (const core::Expr* kid : expr.kids) visit(*kid);
}

class ExprBuilder {
 public:
  using Expr = core::Expr;
  using Kids = std::vector<const Expr*>;
  // What is made has the source position of `like`.
  ExprBuilder(Arena& arena, core::FnInstance& function, const Expr& like)
      : arena_(arena), function_(function), span_(like.span), site_(like.site) {}

  static const types::Type* none_type() { return types::basic(types::TypeKind::none); }

  Expr* make(core::Op op, const types::Type* type, const Kids& kids = {}, std::uint32_t index = 0) const {
    Expr* const made = arena_.make<Expr>();
    made->op = op;
    made->type = type;
    made->span = span_;
    made->site = site_;
    made->index = index;
    made->kids = arena_.copy(kids);
    return made;
  }
  std::uint32_t add_local(const types::Type* type) const {
    function_.locals.push_back({"", type});
    return static_cast<std::uint32_t>(function_.locals.size() - 1);
  }
  const Expr* none() const { return make(core::Op::none, none_type()); }
  const Expr* boolean(bool value) const {
    Expr* const made = make(core::Op::boolean, types::basic(types::TypeKind::boolean));
    made->integer = value ? 1 : 0;
    return made;
  }
  const Expr* integer(std::int64_t value) const {
    Expr* const made = make(core::Op::integer, types::basic(types::TypeKind::int_));
    made->integer = value;
    return made;
  }
  // `text` must outlive the expression.
  const Expr* string(std::string_view text) const {
    Expr* const made = make(core::Op::string, types::basic(types::TypeKind::string));
    made->text = text;
    return made;
  }
  // Returns a copy of an expression of another function, with these kids.
  Expr* like(const Expr& original, const Kids& kids) const {
    Expr* const made = arena_.make<Expr>(original);
    made->kids = arena_.copy(kids);
    made->span = span_;
    made->site = site_;
    return made;
  }
  // Returns a copy of `expr` with change(kid) in place of each kid.
  template <class Change>
  Expr* with_kids(const Expr& expr, Change change) const {
    Kids kids;
    for (const Expr* kid : expr.kids) kids.push_back(change(*kid));
    Expr* const copy = arena_.make<Expr>(expr);
    copy->kids = arena_.copy(kids);
    return copy;
  }
  const Expr* copy_of(const Expr& expr) const {
    return with_kids(expr, [this](const Expr& kid) { return copy_of(kid); });
  }
  // This also changes the arms of a `select` and the keys of a place. It copies nothing if no part changes.
  template <class Change>
  const Expr* with_changed_parts(const Expr& expr, Change change) const {
    const Expr* result = &expr;
    for_each_part(expr, [&](const Expr& part) {
      if (const Expr* const changed = change(part); changed != &part) result = with_part(*result, &part, changed);
    });
    return result;
  }
  const Expr* read(std::uint32_t local) const { return make(core::Op::local, function_.locals[local].type, {}, local); }
  const Expr* set(std::uint32_t local, const Expr* value) const {
    return make(core::Op::set_local, none_type(), {value}, local);
  }
  const Expr* block(const Kids& kids) const { return make(core::Op::block, kids.back()->type, kids); }
  const Expr* if_else(const Expr* condition, const Expr* then, const Expr* otherwise) const {
    return make(core::Op::if_, then->type, {condition, then, otherwise});
  }
  const Expr* prim(core::Prim which, const types::Type* type, const Kids& kids) const {
    return make(core::Op::prim, type, kids, static_cast<std::uint32_t>(which));
  }
  const Expr* call(const core::FnInstance& callee, const Kids& kids) const {
    Expr* const made = make(core::Op::call, callee.result, kids);
    made->callee = &callee;
    return made;
  }
  // `name` must outlive the expression.
  const Expr* native(std::string_view name, const types::Type* type, const Kids& kids) const {
    Expr* const made = make(core::Op::native, type, kids);
    made->text = name;
    return made;
  }

 private:
  const Expr* with_part(const Expr& expr, const Expr* old, const Expr* changed) const {
    Expr* const copy = with_kids(expr, [&](const Expr& kid) { return &kid == old ? changed : &kid; });
    const auto arms = arena_.copy(expr.arms);
    for (core::SelectArm& arm : arms)
      for (const Expr** part : {&arm.channel, &arm.value, &arm.body})
        if (*part == old) *part = changed;
    copy->arms = arms;
    if (!expr.place) return copy;
    auto* const place = arena_.make<core::Place>(*expr.place);
    const auto steps = arena_.copy(place->steps);
    for (core::Step& step : steps)
      if (step.key == old) step.key = changed;
    place->steps = steps;
    copy->place = place;
    return copy;
  }

  Arena& arena_;
  core::FnInstance& function_;
  syntax::Span span_;
  std::uint16_t site_;
};

}  // namespace m31::code
