// What a pattern takes apart when several members of a union fit it: `(a, b)` of (Int, String) | (Int, Int). A part is then read from whichever
// it is, and has the type of either.
#include <algorithm>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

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

// So that their uses are no errors of their own.
void Inference::bind_none_of(const Node& pattern) {
  if ((pattern.is(Kind::pat_bind) && pattern.text != "_") || (pattern.is(Kind::pat_rest) && !pattern.text.empty()))
    bind_pattern_name(pattern.text, basic(TypeKind::never), pattern.span);
  for (const Node* each : pattern.kids) bind_none_of(*each);
}

}  // namespace m31::types
