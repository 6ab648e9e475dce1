#include "kernel/checker/calls/debugging.h"

namespace m31::types {

std::vector<Var*> declare_frame_variables(Inference& in) {
  std::vector<Var*> variables;
  for (const auto& [name, type] : in.checker.environment.frame) {
    in.instance.named_calls += name + ":" + in.show(type) + ";";  // Code is reused by its identity.
    variables.push_back(in.declare(in.checker.arena.copy(std::string_view(name)), type, {}, Var::Origin::pattern));
  }
  return variables;
}

std::vector<Expr*> fetch_frame_variables(Inference& in, const std::vector<Var*>& variables) {
  std::vector<Expr*> statements;
  for (const Var* const var : variables) {
    if (!var->changes.empty())
      in.error(var->changes[0].span, "`" + var->name + "` belongs to the call that is shown, and cannot be changed",
               "assign to another name, or `:leave` first");
    if (var->reads.empty()) continue;
    const syntax::Span span{var->reads[0], var->reads[0] + static_cast<std::uint32_t>(var->name.size())};
    Expr* const value = in.host("variable.ofFrame", var->type, span, {in.string_const(var->name, span)});
    statements.push_back(in.set_local(var->local, value, span));
  }
  return statements;
}

// The second call only mentions the variables, so that the frame still has them during the first.
Expr* call_breakpoint(Inference& in, const std::vector<Var*>& in_scope, syntax::Span span) {
  if (!in.use_capability("print", span)) return in.poison(span);
  std::vector<Expr*> reads;
  for (const Var* const var : in_scope) {
    const TypeKind kind = in.vars.resolve(var->type)->kind;
    if (!var->is_global && in.is_assigned(*var) && kind != TypeKind::stream && kind != TypeKind::never)
      reads.push_back(in.read_local(var->local, var->type, span));
  }
  const Type* const none = basic(TypeKind::none);
  return in.block_of({in.host("fibril.breakpoint", none, span, {}), in.host("fibril.keepAlive", none, span, reads)},
                     span);
}

}  // namespace m31::types
