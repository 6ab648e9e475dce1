#include "kernel/checker/infer/confined_functions.h"

#include <algorithm>

namespace m31::types {

const Type* confined_to(Inference& in, const Type* type, const Type* sandbox) {
  return in.vars.with_templates(type, [&](const Type* function) {
    Template confined = *template_of(function);
    if (confined.sandbox == sandbox) return function;
    confined.identity += " in " + syntax::hash_bytes(encode_type(in.vars.runtime(sandbox))).hex();
    confined.sandbox = sandbox;
    confined.unconfined = function;
    return in.checker.intern(std::move(confined))->type;
  });
}

Expr* call_confined(Inference& in, Expr* callee, std::vector<Arg> args, const syntax::Node& node, syntax::Span span) {
  const Template& called = *template_of(in.vars.resolve(callee->type));
  const Type* const sandbox = called.sandbox;
  // The call gets the caller's lists to itself for a moment, so that they show what it alone reaches.
  for (Arg& arg : args) in.value_of(arg);
  auto uses = std::exchange(in.instance.uses, {});
  auto effects = std::exchange(in.instance.effects, {});
  Expr* const result = in.apply(in.make(Op::block, called.unconfined, span, {callee}), std::move(args), node, span);
  for (const auto& [effect, chain] : Inference::reached_effects(in.instance))
    if (effect != "chan" && effect != "any" && std::ranges::count(sandbox->args[0]->names, effect) == 0)
      in.error(span,
               "this function comes from a sandbox, and uses `" + effect + "`, which the sandbox is not known to grant",
               "grant it, or return data from the sandbox and use `" + effect + "` outside");
  for (Instance* used : in.instance.uses)
    if (std::ranges::count(uses, used) == 0) uses.push_back(used);
  in.instance.uses = std::move(uses);
  in.instance.effects.merge(effects);
  if (!in.holds_template(result->type)) return result;
  return in.make(Op::block, confined_to(in, result->type, sandbox), node.span, {result});
}

}  // namespace m31::types
