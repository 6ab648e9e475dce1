// What is done with a sandbox: box.run(f, [x]), box.spawn(f, [x]), box.on("http.req", f), record(box); and that what runs in one reaches
// no further than its environment.
#include <algorithm>

#include "kernel/base/strings.h"
#include "kernel/checker/infer/carried.h"
#include "kernel/checker/infer/inference.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

namespace {

constexpr std::string_view methods[] = {"load", "log", "on", "policy", "record", "revoke", "run", "spawn"};

// What happens in a sandbox, and is no operation of a capability.
struct Event {
  std::string_view name;
  TypeKind told;
};
constexpr Event events[] = {
    {"onError", TypeKind::any}, {"onImport", TypeKind::string}, {"onLimit", TypeKind::string}, {"onSpawn", TypeKind::string}, {"print", TypeKind::string},
};

// Operations that the checker makes itself: what they take depends on the space.
constexpr std::string_view dynamic_operations[] = {"addSpace", "count", "delete", "get", "invoke", "put", "search", "version"};

}  // namespace

bool Inference::is_sandbox_method(std::string_view name) { return std::ranges::find(methods, name) != std::end(methods); }

Expr* Inference::call_sandbox(std::string_view name, Expr* box, std::vector<Arg> args, const Node& node, Span name_span) {
  if (name == "spawn") return call_spawn(std::move(args), node, box);
  if (name == "on") return sandbox_on(box, args, node, name_span);
  if (name == "load") {
    const Type* const wanted = args.size() >= 2 && args[1].name.empty() ? vars.zonk(value_of(args[1])->type) : nullptr;
    if (!wanted || wanted->kind != TypeKind::type_value || wanted->args[0]->kind != TypeKind::fn || wanted->args[0]->args.size() > 5)
      return error(name_span, "`load` takes the path of a module, and the type of a function with at most four parameters",
                   "write `box.load(\"shout.m31\", fn(String) -> String)`");
    args.insert(args.begin(), {.value = box, .span = node.span});
    return call_overloads(functions_named("_load", context, checker.library.find("sandbox"), args), args, node, name_span);
  }
  if (name == "revoke" || name == "record" || name == "log" || name == "policy") {
    const std::string called(name);
    if (!args.empty()) return error(args[0].span, called + " takes no arguments", "write `box." + called + "()`");
    if (name == "record") return host("sandbox.record", vars.resolve(box->type), node.span, {box});
    if (name == "revoke") return host("sandbox.revoke", basic(TypeKind::none), node.span, {box});
    const Type* entry = library_type("sandbox", name == "log" ? "Entry" : "Policy");
    return host("sandbox." + called, name == "log" ? list_of(entry) : entry, node.span, {box});
  }
  if (name != "run") {
    for (Arg& arg : args) value_of(arg);
    std::string near = nearest(name, std::vector<std::string>(std::begin(methods), std::end(methods)));
    return error(name_span, "a sandbox has no method `" + std::string(name) + "`", near.empty() ? "its methods are " + listed(methods) : "did you mean `" + near + "`?",
                 near.empty() ? std::vector<syntax::Edit>{} : std::vector<syntax::Edit>{{name_span, near}});
  }
  Expr* spawned = call_spawn(std::move(args), node, box);
  if (vars.resolve(spawned->type)->kind == TypeKind::never) return spawned;
  const BoxUse& use = box_uses_.back();    // noted by that spawn
  if (use.target->uses_parent)
    return error(name_span, "`" + use.target->shown + "` uses PARENT, but `run` only waits for its result", "write `s, r = box.spawn(f, [..])`");
  // The result is the only message. None is not sent: then the end is what comes.
  const Type* result = vars.resolve(use.result);
  const bool is_none = result->kind == TypeKind::none || result->kind == TypeKind::never;
  const bool may_be_none = result->kind == TypeKind::union_ && is_subset(basic(TypeKind::none), result);
  std::vector<Arg> ends{{.value = spawned, .span = node.span}};
  Module* module = checker.library.find("sandbox");
  return call_overloads(functions_named(is_none ? "_wait" : may_be_none ? "_valueIfAny" : "_value", context, module, ends), ends, node, name_span);
}

// box.on("http.req", f): the function gets what the operation was asked, and its result is what the operation gives.
Expr* Inference::sandbox_on(Expr* box, std::vector<Arg>& args, const Node& node, Span name_span) {
  if (args.size() != 2 || !args[0].node || !args[0].node->is(Kind::string_lit)) {
    for (Arg& arg : args)
      if (!arg.node || !arg.node->is(Kind::lambda)) value_of(arg);
    return error(args.empty() ? name_span : args[0].span, "`on` takes a string literal that names an operation or event, and a function",
                 "write `box.on(\"print\", text => ..)`");
  }
  const std::string name(args[0].node->text);
  const auto keep = [&](std::string_view operation, const Type* fn) {
    const Type* from = fn->args.back();
    if (from->kind != TypeKind::none && !is_sendable(vars.runtime(from)))
      return error(args[0].span, "`" + name + "` returns " + show(from) + ", which cannot be sent from another fibril", "replace an operation that returns a plain value instead");
    Expr* function = coerce(value_of(args[1], fn), fn, args[1].span, "the handler for `" + name + "`");
    if (vars.resolve(function->type)->kind == TypeKind::never) return poison(node.span);
    return host("sandbox.on", basic(TypeKind::none), node.span, {box, string_const(operation, args[0].span), function});
  };
  for (const Event& event : events)
    if (event.name == name) {
      const Type* told[] = {basic(event.told)};
      return keep(name, fn_of(told, basic(TypeKind::none), {}));
    }
  const std::size_t dot = name.find('.');
  const std::string module_name = name.substr(0, dot);
  const std::string_view word = dot == std::string::npos ? std::string_view() : std::string_view(name).substr(dot + 1);
  std::vector<std::string> candidates;
  for (const Event& event : events) candidates.emplace_back(event.name);
  if (is_capability(module_name) || module_name == "jam") {
    if (module_name == "fs" && std::ranges::find(dynamic_operations, word) != std::end(dynamic_operations)) {
      const Type* asked[] = {list_of(basic(TypeKind::any))};
      return keep(name, fn_of(asked, basic(TypeKind::any), {}));
    }
    Module* module = checker.library.has(module_name) ? checker.library.find(module_name) : nullptr;
    const std::vector<FnDef*>* overloads = nullptr;
    for (const auto& [each, defs] : module ? module->fns : decltype(module->fns)()) {
      const auto is_ordinary = [](const FnDef* def) { return def->host.empty(); };
      const bool renders_code_first = module_name == "sh" && each == "run";
      if (std::ranges::all_of(checker.library.fns_of(*module, each), is_ordinary) && !renders_code_first) continue;
      if (!each.starts_with('_')) candidates.push_back(module_name + "." + std::string(each));
      if (each == word) overloads = &module->fns[each];
    }
    if (overloads) {
      const Type* first = nullptr;
      std::string_view operation;
      // An overload that does more than call the operation leaves that call to a private function of the same name.
      std::vector<FnDef*> all;
      if (const auto hidden = module->fns.find("_" + std::string(word)); hidden != module->fns.end())
        std::ranges::copy_if(hidden->second, std::back_inserter(all), [&](const FnDef* def) { return def->host == name; });
      all.insert(all.end(), overloads->begin(), overloads->end());
      for (const FnDef* def : all) {
        if (def->host.empty()) continue;
        TypeArgs none;
        std::vector<const Type*> params = param_types(*def, none);
        const Type* result = def->result ? resolve_type(*def->result, def->context, none) : basic(TypeKind::none);
        const Type* given = args[1].node && args[1].node->is(Kind::lambda) ? nullptr : vars.resolve(value_of(args[1])->type);
        const Type* fn = fn_of(params, result, {});
        // The function may lack the last parameter if its default is None.
        if (const Node* fallback = params.empty() ? nullptr : def->params.back().fallback; fallback && fallback->is(Kind::none_lit))
          if (given ? !converts(value_of(args[1]), fn) : args[1].node->size() == params.size()) fn = fn_of(std::span(params).first(params.size() - 1), result, {});
        if (!first) first = fn, operation = def->host;
        // Of several, the one that the function is written for.
        if (overloads->size() > 1 && given && !converts(value_of(args[1]), fn)) continue;
        return keep(def->host, fn);
      }
      return keep(operation, first);
    }
  }
  value_of(args[1]);
  std::string near = nearest(name, candidates);
  std::sort(candidates.begin(), candidates.end());
  return error(args[0].span, "a sandbox has no operation or event `" + name + "`",
               near.empty() ? "the operations and events are " + listed(std::vector<std::string_view>(candidates.begin(), candidates.end())) : "did you mean `" + near + "`?");
}

// The prompt is inside from the next cell on, until :leave.
Expr* Inference::enter_sandbox(std::vector<Arg>& args, const Node& node) {
  const bool has_option = args.size() == 2 && args[1].name == "variables" && args[1].node && args[1].node->is(Kind::bool_lit);
  if ((args.size() != 1 && !has_option) || !args[0].node)
    return error(node.span, "`:enter` takes one sandbox", "write `:enter box`, or `:enter box, variables: False` to hide the session's variables");
  Expr* box = value_of(args[0]);
  const Type* type = vars.resolve(box->type);
  if (type->kind == TypeKind::never) return poison(node.span);
  if (type->kind != TypeKind::sandbox)
    return error(args[0].span, "only a sandbox can be entered, but this value has type " + show(type), "create one: `box = sandbox({print})`");
  if (!checker.environment.at_prompt || !is_cell_ || lambda_depth_ > 0)
    return error(node.span, "a sandbox can only be entered directly from the prompt", "to run code in the sandbox, write `box.run(f, [x])`");
  checker.library.lookups.has_source_text = true;
  const std::string text = reporter.source_text(args[0].span);
  return host("sandbox.enter", basic(TypeKind::none), node.span, {box, string_const(text.size() > 24 ? "sandbox" : text, args[0].span),
                                                                  has_option ? value_of(args[1]) : bool_const(true, node.span)});
}

// What runs in a box uses no more than the box grants.
void Inference::check_boxes() {
  for (const BoxUse& use : box_uses_) {
    check_globals_carried(*this, *use.target, use.span);
    if (!use.box) continue;                                       // spawned, in no sandbox of its own
    const Type* granted = vars.resolve(use.box)->args[0];
    if (granted->kind != TypeKind::record) continue;              // known when it runs
    check_reach(*use.target, granted->names, "this sandbox", use.span, false);
  }
}

// A cell uses no more than the environment of the prompt: functions were perhaps defined in another.
void Inference::check_cell_reach() {
  std::vector<std::string_view> names(checker.environment.capabilities.begin(), checker.environment.capabilities.end());
  for (const auto& [name, type] : checker.environment.functions) names.push_back(name);
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  const std::string& box = checker.environment.sandbox;
  for (const Instance* each : instance.uses) {
    if (std::ranges::find(instance.boxed, each) != instance.boxed.end()) continue;
    const bool is_here = each->user == &instance && each->used_in == context.source;
    check_reach(*each, names, box.empty() ? "this environment" : "the sandbox `" + box + "`", is_here ? each->used_at : Span{}, box.empty());
  }
}

void Inference::check_reach(const Instance& what, std::span<const std::string_view> names, const std::string& whose, Span span, bool is_told_where_named) {
  for (const auto& [effect, chain] : reached_effects(what)) {
    if (effect == "chan" || effect == "PARENT" || effect == "any") continue;
    if (is_told_where_named && is_capability(effect)) continue;
    if (std::ranges::find(names, effect) != names.end()) continue;
    std::string through;
    for (const Instance* each : chain) through += (through.empty() ? ": it calls `" : ", which calls `") + each->shown + "`";
    error(span, "`" + what.shown + "` uses `" + effect + "`, which " + whose + " does not grant" + through,
          names.empty() ? "it grants nothing" : "it grants " + listed(names));
  }
}

}  // namespace m31::types
