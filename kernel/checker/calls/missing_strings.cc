#include "kernel/checker/calls/missing_strings.h"

#include <algorithm>

namespace m31::types {
namespace {

constexpr std::string_view passing_functions[] = {"capitalize",   "center",      "chars",   "findAll",  "groups",
                                                  "lower",        "namedGroups", "padLeft", "padRight", "removePrefix",
                                                  "removeSuffix", "replace",     "split",   "title",    "trim",
                                                  "trimEnd",      "trimStart",   "upper",   "words"};
constexpr std::string_view string_predicates[] = {"contains", "endsWith", "isAlnum",  "isAscii",
                                                  "isDigit",  "isEmpty",  "isLetter", "isLower",
                                                  "isSpace",  "isUpper",  "matches",  "startsWith"};

}  // namespace

Expr* call_unless_missing(Inference& in, const Callable& callable, std::vector<Arg>& args, syntax::Span span,
                          const std::function<Expr*()>& call) {
  const Type *const any = basic(TypeKind::any), *const truth = basic(TypeKind::boolean);
  if (args.empty() || !args[0].name.empty() || in.vars.resolve(args[0].value->type) != any) return call();
  const bool is_predicate = std::ranges::count(string_predicates, callable.name) > 0;
  if ((!is_predicate && std::ranges::count(passing_functions, callable.name) == 0) || !callable.is_of_library())
    return call();
  const Arg given = args[0];
  std::uint32_t local = 0;
  Expr* const keep = in.copy_to_temp(given.value, local);
  args[0].value = in.read_local(local, any, given.value->span);
  Expr* const usual = call();
  args[0] = given;
  if (!usual) return nullptr;
  const Type* type = in.vars.zonk(usual->type);
  // The library relies on the types of its own calls.
  if (type->kind == TypeKind::never || (in.context.module->is_library && type != any && type != truth))
    return in.block_of({keep, usual}, span);
  if (!is_predicate && type->kind != TypeKind::union_) type = any;
  Expr* const if_missing = is_predicate ? in.bool_const(callable.name == "isEmpty", span) : in.none_const(span);
  Expr* const is_missing = in.prim(Prim::is_none, truth, span, {in.read_local(local, any, span)});
  return in.block_of(
      {keep, in.if_expr(is_missing, in.coerce(if_missing, type, span), in.coerce(usual, type, span), type, span)},
      span);
}

}  // namespace m31::types
