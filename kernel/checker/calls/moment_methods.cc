#include "kernel/checker/calls/moment_methods.h"

#include <algorithm>

#include "kernel/data/moment.h"

namespace m31::types {

Expr* call_moment_method(Inference& in, std::string_view name, std::vector<Arg>& args, const syntax::Node& node,
                         syntax::Span name_span) {
  if (name.starts_with('_')) return nullptr;
  Callable methods = in.functions_named(name, in.context, in.checker.library.find("time"), args);
  if (methods.empty()) return nullptr;
  std::erase_if(methods.levels[0], [&](const FnDef* def) {
    TypeArgs none;
    const std::vector<const Type*> types = in.param_types(*def, none);
    return types.empty() || !types[0] || !data::is_moment(types[0]);
  });
  if (methods.levels[0].empty()) return nullptr;
  for (Arg& arg : args) in.value_of(arg);
  const Type* const any = basic(TypeKind::any);
  const syntax::Span span = node.span;
  AnyCall how;
  how.library_only = true;
  // A missing value stays missing. In any other value, this is the call of the function in a field of that name.
  how.otherwise = [&](const std::vector<std::uint32_t>& locals) {
    std::vector<Arg> rest(args.begin() + 1, args.end());
    for (std::size_t i = 0; i < rest.size(); ++i) {
      const Type* const type = in.vars.resolve(rest[i].value->type);
      rest[i].node = nullptr;
      if (!in.is_int_literal(rest[i].value) && !is_template(type))
        rest[i].value = in.read_local(locals[i + 1], type, rest[i].span);
    }
    const auto object = [&] { return in.read_local(locals[0], any, args[0].span); };
    Expr* const field = in.any_word("any.method", any, span, {object(), in.string_const(name, name_span)});
    Expr* const held = in.call_held(in.native("flow.ownerOnly", any, span, {field}), std::move(rest), node, name_span);
    Expr* const is_missing = in.any_word("columns.isMissing", basic(TypeKind::boolean), span, {object()});
    return in.if_expr(is_missing, in.coerce(in.none_const(span), any, span), in.coerce(held, any, span), any, span);
  };
  return in.any_call(methods, args, node, name_span, how);
}

}  // namespace m31::types
