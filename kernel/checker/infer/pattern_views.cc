// What a pattern takes apart when several members of a union fit it: `(a, b)` of (Int, String) | (Int, Int). A part is then read from whichever
// it is, and has the type of either.
#include <algorithm>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

// The test whether a union or Any holds `to` (null: it always does) and the part as that type.
Expr* Inference::narrowed(const Access& subject, const Type* to, Access& part, Span span) {
  const Type* from = vars.resolve(subject.type);
  to = vars.resolve(to);
  part.type = to;
  auto make_whole = subject.make;
  if (from == to) {
    part.make = make_whole;
    return nullptr;
  }
  const Type* boolean = basic(TypeKind::boolean);
  if (to->kind == TypeKind::none) {
    part.make = [this, span] { return none_const(span); };
    return prim(Prim::is_none, boolean, span, {subject.make()});
  }
  if (to->kind == TypeKind::union_ || to->kind == TypeKind::any) {
    const bool is_wider = to->kind == TypeKind::any || is_subset(from, to);
    part.make = [=, this] { return make(is_wider ? Op::box : Op::unbox, to, span, {make_whole()}); };
    if (is_wider) return nullptr;
    Expr* test = nullptr;
    for (const Type* member : to->args) {
      Access ignored;
      Expr* mine = narrowed(subject, member, ignored, span);
      test = test ? if_expr(test, bool_const(true, span), mine, boolean, span) : mine;
    }
    return test;
  }
  part.make = [this, make_whole, to, span] { return make(Op::unbox, to, span, {make_whole()}); };
  Expr* test = make(Op::is_type, boolean, span, {subject.make()});
  test->tested = to;
  return test;
}

Views Inference::views_of(const Access& subject, const std::vector<const Type*>& members, Span span) {
  Views views;
  views.subject = subject;
  const Type* boolean = basic(TypeKind::boolean);
  for (const Type* member : members) {
    Access part;
    Expr* one = narrowed(subject, member, part, span);
    views.test = views.all.empty() ? one : views.test && one ? if_expr(views.test, bool_const(true, span), one, boolean, span) : nullptr;
    views.all.push_back({member, part, one});
  }
  const Type* type = vars.resolve(subject.type);
  if (type->kind == TypeKind::union_ && members.size() == type->args.size()) views.test = nullptr;
  return views;
}

Access Inference::part_of(const Views& views, const std::function<const Type*(const Type* of)>& type_of,
                          const std::function<Expr*(const std::function<Expr*()>& whole, const Type* of, const Type* part)>& make_part, Span span,
                          bool mixes) {
  std::vector<const Type*> types;
  for (const Views::View& view : views.all) types.push_back(type_of(view.type));
  const Type* numbers = mixes ? mixed_numbers(types) : nullptr;
  const Type* joined = numbers ? numbers : basic(TypeKind::never);
  for (const Type* each : types)
    if (!numbers) joined = join(joined, each);
  return {joined, [this, views, type_of, make_part, joined, span] {
            Expr* chain = nullptr;
            for (auto view = views.all.rbegin(); view != views.all.rend(); ++view) {
              const Type* mine = vars.resolve(type_of(view->type));
              Expr* value = coerce(make_part(view->part.make, view->type, mine), joined, span);
              Access again;
              chain = chain ? if_expr(narrowed(views.subject, view->type, again, span), value, chain, joined, span) : value;
            }
            return chain;
          }};
}

}  // namespace m31::types
