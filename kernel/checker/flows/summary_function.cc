#include "kernel/checker/flows/summary_function.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "kernel/checker/flows/group_uses.h"

namespace m31::types {
namespace {

// A declared result may convert the value, which a lambda would not do.
std::optional<SummaryFunction> summary_of_definition(Inference& in, const Template& named, const Type* group) {
  const Callable callable = in.functions_named(named.name, named.context, named.qualifier, {});
  if (callable.empty() || callable.levels[0].size() != 1) return std::nullopt;
  const FnDef& def = *callable.levels[0][0];
  if (def.context.module->is_library || def.is_nested || def.result || !def.type_params.empty() || def.params.empty())
    return std::nullopt;
  Arena& arena = in.checker.arena;
  std::vector<const syntax::Node*> kids;
  for (const ParamDef& param : def.params) {
    if (param.is_var || param.fallback) return std::nullopt;
    kids.push_back(param.node);
  }
  if (const ParamDef& last = def.params.back(); last.type) {
    if (in.resolve_type(*last.type, def.context, {}, false) != group) return std::nullopt;
    kids.back() = node_with_kids(arena, *last.node, {last.node->kids[0], last.node->kids[0], last.node->kids[2]});
  }
  kids.push_back(def.body);
  Context context = def.context;
  context.identity = std::string(def.name) + context.fingerprint.hex() + context.source->name();
  return SummaryFunction{node_with_kids(arena, {.kind = syntax::Kind::lambda, .span = def.node->span}, kids), def.node,
                         std::move(context)};
}

// Returns whether a name in `node` would find a variable or a nested function of the caller.
bool meets_callers_name(Inference& in, const syntax::Node& node, const SummaryFunction& function) {
  if ((node.is(syntax::Kind::name) || node.is(syntax::Kind::method_call)) && uses_name(*function.lambda, node.text)) {
    const Var* const var = in.lookup(node.text);
    if (var && (!var->is_global || function.context.module != in.context.module)) return true;
    const Callable callable = in.functions_named(node.text, in.context, nullptr, {});
    if (!callable.empty() && callable.levels[0][0]->is_nested) return true;
  }
  return std::ranges::any_of(node.kids,
                             [&](const syntax::Node* kid) { return meets_callers_name(in, *kid, function); });
}

}  // namespace

std::optional<SummaryFunction> SummaryFunction::of(Inference& in, const syntax::Node& argument, const Type* group) {
  using syntax::Kind;
  if (argument.is(Kind::lambda) || argument.is(Kind::field_fn))
    return SummaryFunction{&argument, &argument, in.context};
  if (!argument.is(Kind::name) && !(argument.is(Kind::member) && argument[0].is(Kind::name))) return std::nullopt;
  const Type* const type = in.try_inferring([&] { return in.infer(argument); }).type;
  const Template* const held = is_template(type) ? template_of(type) : nullptr;
  if (!held || held->sandbox || !held->captures.empty() || held->context.local_fns) return std::nullopt;
  std::optional<SummaryFunction> found;
  if (held->kind == Template::Kind::named) found = summary_of_definition(in, *held, group);
  if (held->node) found = SummaryFunction{held->node, held->node, held->context};
  return found && !meets_callers_name(in, *found->lambda, *found) ? found : std::nullopt;
}

void SummaryFunction::inside(Inference& in, const std::function<void()>& step) const {
  Context outer = std::exchange(in.context, context);
  step();
  in.context = std::move(outer);
}

}  // namespace m31::types
