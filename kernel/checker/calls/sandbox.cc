// Sandboxes: sandbox({print}, limits: {time: 5s}), box.run(f, [x]), box.spawn(f, [x]).
//
// What a box grants is part of its type, so that code which reaches further is refused where it is written. The run asks again, at
// each use (runtime/isolation/sandbox/sandbox.h): that is what holds, for whatever the checker cannot see.
#include <algorithm>

#include "kernel/base/strings.h"
#include "kernel/checker/infer/inference.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

namespace {

struct Limit {
  std::string_view name;
  TypeKind kind;
};
constexpr TypeKind bytes = TypeKind::int_, number = TypeKind::int_, ns = TypeKind::duration;
constexpr Limit limits[] = {
#define LIMIT(name, unit, words) {#name, unit},
#include "kernel/types/limits.def"
#undef LIMIT
};

}  // namespace

// One name of the environment: a capability, perhaps with something taken away, or a function of the maker's. Nothing when it was refused.
std::optional<Granted> Inference::granted_by(const Node& field) {
  const auto refused = [&](Span span, std::string message, std::string advice, std::vector<syntax::Edit> edits = {}) -> std::optional<Granted> {
    error(span, std::move(message), std::move(advice), std::move(edits));
    return std::nullopt;
  };
  if (field.is(Kind::spread)) return refused(field.span, "the capabilities of a sandbox must be listed explicitly", "write `{print, fs}`");
  const Node& value = field[0];
  Granted granted{std::string(field.text), nullptr, nullptr};
  if (value.is(Kind::name) && is_capability(value.text) && !lookup(value.text)) {
    if (!use_capability(value.text, value.span)) return std::nullopt;
    granted.type = capability_of(value.text);
  } else if (const Type* function = value.is(Kind::name) ? environment_function(value.text) : nullptr) {
    if (granted.name != value.text)
      return refused(field.span, "`" + std::string(value.text) + "` cannot be renamed in a sandbox", "write `" + std::string(value.text) + "`");
    instance.effects.insert(granted.name);     // handed on from the environment that this runs in
    granted.type = function;
    return granted;
  } else {
    granted.value = infer(value);
    const Type* type = vars.resolve(granted.value->type);
    const Module* module = type->kind == TypeKind::named ? module_of(type) : nullptr;
    if (type->kind == TypeKind::never) return std::nullopt;
    if (is_template(type) || type->kind == TypeKind::fn) return granted_function(field, granted);
    if (type->kind == TypeKind::capability) {
      granted.type = type;
      granted.value = nullptr;
    } else if (type->kind == TypeKind::sandbox && type->args[0] == capability_of("sys")) {
      granted.type = type->args[0];            // sys.quota(..)
    } else if (module && module->is_library && (type->decl->name == module->name + ".Limited" || type->decl->name == "fs.View") && is_capability(module->name)) {
      granted.type = capability_of(module->name);
    } else {
      return refused(value.span, "a sandbox can only grant capabilities and functions, found " + show(type),
                     "pass values as arguments instead: `box.run(f, [x])`");
    }
  }
  if (granted.name != granted.type->name)
    return refused(field.span, "the capability `" + std::string(granted.type->name) + "` cannot be renamed in a sandbox",
                   "write `" + std::string(granted.type->name) + "`",
                   granted.value ? std::vector<syntax::Edit>{} : std::vector<syntax::Edit>{{field.span, std::string(granted.type->name)}});
  return granted;
}

// It runs where it is put in, so it gets a name that what runs in the sandbox cannot mean otherwise.
std::optional<Granted> Inference::granted_function(const Node& field, Granted granted) {
  const Node& value = field[0];
  const Type* type = vars.resolve(granted.value->type);
  if (granted.name == "print") {
    const Type* params[] = {basic(TypeKind::string)};
    type = fn_of(params, basic(TypeKind::none), {});
    granted.type = capability_of("print");
  } else if (is_capability(granted.name)) {
    error(field.span, "`" + granted.name + "` is a capability with several operations and cannot be replaced by one function", "replace a single operation: `box.on(\"" + granted.name + "...\", f)`");
    return std::nullopt;
  } else if (const Callable known = functions_named(granted.name, context, nullptr, {}); lookup(granted.name) || checker.globals.contains(granted.name) || granted.name == "sandbox" ||
             !known.is_of_library() || checker.library.has(granted.name)) {
    error(field.span, "`" + granted.name + "` is already defined outside the sandbox, so code in the sandbox would call that definition with the sandbox's capabilities",
          "grant it under a different name: `" + granted.name + "It: " + reporter.source_text(value.span) + "`");
    return std::nullopt;
  } else {
    if (is_template(type)) type = own_fn_type(*template_of(type), value.span);
    if (!type) {
      error(value.span, "cannot infer the parameter types of this function", "declare the types of its parameters: `(x: Int) => ..`");
      return std::nullopt;
    }
    granted.type = type = fn_of(type->args.first(type->args.size() - 1), type->args.back(), {});
    for (const Type* each : type->args)
      if (!is_sendable(vars.runtime(each)) && each->kind != TypeKind::never) {
        error(value.span, "a function granted to a sandbox is called by sending a message, but " + show(each) + " cannot be sent", "read the data first, and pass that instead");
        return std::nullopt;
      }
    const auto [at, is_new] = checker.environment_functions->try_emplace(granted.name, type);
    if (!is_new && at->second != type && checker.environment_functions_of_cell.contains(granted.name)) {
      error(field.span, "`" + granted.name + "` was previously granted to a sandbox with type " + show(at->second) + ", but here it has type " + show(type),
            "a granted function must have the same type in every sandbox; give this one a different name");
      return std::nullopt;
    }
    at->second = type;
    checker.environment_functions_of_cell.insert(granted.name);
  }
  granted.value = coerce(granted.value, type, value.span, "`" + granted.name + "` of the sandbox");
  if (vars.resolve(granted.value->type)->kind == TypeKind::never) return std::nullopt;
  return granted;
}

const Type* Inference::environment_function(std::string_view name) {
  const auto found = checker.environment_functions->find(name);
  if (found == checker.environment_functions->end() || lookup(name) || checker.globals.contains(name)) return nullptr;
  const Callable known = functions_named(name, context, nullptr, {});
  return known.empty() || (known.is_of_library() && !context.module->is_library) ? found->second : nullptr;
}

// A function that the sandbox around whoever runs this got from its maker.
Expr* Inference::call_environment(std::string_view name, const Type* fn, std::vector<Arg>& args, const Node& node, Span name_span) {
  const std::size_t count = fn->args.size() - 1;
  std::vector<Expr*> kids;
  bool poisoned = false;
  for (std::size_t i = 0; i < args.size(); ++i) {
    Expr* value = value_of(args[i], i < count ? fn->args[i] : nullptr);
    if (i < count) value = coerce(value, fn->args[i], args[i].span, "`" + std::string(name) + "`");
    poisoned |= vars.resolve(value->type)->kind == TypeKind::never;
    kids.push_back(value);
  }
  if (args.size() != count)
    return error(name_span, "`" + std::string(name) + "` of the sandbox takes " + std::to_string(count) + (count == 1 ? " argument" : " arguments") + ", found " + std::to_string(args.size()),
                 "its type is " + show(fn));
  if (poisoned) return poison(node.span);
  instance.effects.insert(std::string(name));
  return host("env." + std::string(name), fn->args.back(), node.span, kids);
}

// Appends a value for each limit, in their order; false when one of them is wrong.
bool Inference::read_limits(std::span<const LimitGiven> given, Span span, std::vector<Expr*>& kids) {
  const std::size_t errors = reporter.error_count();
  std::vector<Expr*> values(std::size(limits));
  for (const LimitGiven& each_given : given) {
    const auto* limit = std::ranges::find(limits, each_given.name, &Limit::name);
    if (limit == std::end(limits)) {
      std::vector<std::string> names;
      for (const Limit& each : limits) names.emplace_back(each.name);
      std::string near = nearest(each_given.name, names);
      error(each_given.span, "there is no limit `" + std::string(each_given.name) + "`",
            near.empty() ? "the limits are " + listed(names) : "did you mean `" + near + "`?");
      continue;
    }
    Expr*& value = values[static_cast<std::size_t>(limit - limits)];
    value = infer_as(*each_given.value, basic(limit->kind), "the limit `" + std::string(limit->name) + "`");
  }
  for (std::size_t i = 0; i < values.size(); ++i) {
    if (!values[i]) {
      values[i] = int_const(-1, span);
      values[i]->type = basic(limits[i].kind);
    }
    kids.push_back(values[i]);
  }
  return reporter.error_count() == errors;
}

// sys.quota(fibrils: 10): limits for all sandboxes together that are given it.
Expr* Inference::sandbox_quota(std::vector<Arg>& args, const Node& node) {
  std::vector<LimitGiven> given;
  for (Arg& arg : args) {
    if (arg.name.empty() || !arg.node) return error(arg.span, "the arguments of a quota must be named", "write `sys.quota(fibrils: 10)`");
    given.push_back({arg.name, arg.span, arg.node});
  }
  std::vector<Expr*> kids;
  if (!read_limits(given, node.span, kids)) return poison(node.span);
  return host("sandbox.quota", unary_of(TypeKind::sandbox, capability_of("sys")), node.span, kids);
}

Expr* Inference::sandbox(std::vector<Arg> args, const Node& node, Span name_span) {
  const std::size_t errors = reporter.error_count();
  const Node* environment = nullptr;
  const Node* bounds = nullptr;
  bool checks_run = false;
  for (Arg& arg : args) {
    if (arg.name.empty() && !environment && arg.node) {
      environment = arg.node;
    } else if (arg.name == "limits" && arg.node && arg.node->is(Kind::record)) {
      bounds = arg.node;
    } else if (arg.name == "checks" && arg.node && arg.node->is(Kind::string_lit) && (arg.node->text == "run" || arg.node->text == "compile")) {
      checks_run = arg.node->text == "run";
    } else if (arg.name == "checks") {
      error(arg.span, "`checks` must be \"compile\" or \"run\"", "write `checks: \"run\"`");
    } else if (arg.name == "limits") {
      error(arg.span, "the limits of a sandbox must be listed explicitly in a record literal", "write `limits: {time: 5s, memory: 64mb}`");
    } else {
      std::string near = nearest(arg.name, {"limits", "checks"});
      error(arg.span, arg.name.empty() ? "sandbox takes one environment" : "sandbox has no parameter `" + std::string(arg.name) + "`",
            near.empty() ? "write `sandbox({print}, limits: {time: 5s})`" : "did you mean `" + near + "`?");
    }
  }
  if (!environment || !environment->is(Kind::record)) {
    if (reporter.error_count() > errors) return poison(node.span);
    return error(environment ? environment->span : name_span, "`sandbox` requires a record literal that lists what it grants",
                 "write `sandbox({print})`, or `sandbox({})` for one that grants nothing");
  }
  std::vector<Granted> granted;
  for (const Node* field : environment->kids)
    if (std::optional<Granted> each = granted_by(*field)) granted.push_back(std::move(*each));
  std::ranges::stable_sort(granted, {}, &Granted::name);
  granted.erase(std::unique(granted.begin(), granted.end(), [](const Granted& a, const Granted& b) { return a.name == b.name; }), granted.end());

  std::vector<std::string> names;
  for (const Granted& each : granted) names.push_back(each.name);
  std::vector<Expr*> kids{string_const(listed(names), node.span)};
  std::vector<LimitGiven> given;
  for (const Node* field : bounds ? bounds->kids : std::span<Node* const>()) {
    if (field->is(Kind::spread)) error(field->span, "the limits of a sandbox must be listed explicitly in a record literal", "write `limits: {time: 5s, memory: 64mb}`");
    else given.push_back({field->text, field->span, field->kids[0]});
  }
  read_limits(given, node.span, kids);
  if (reporter.error_count() > errors) return poison(node.span);
  for (const Granted& each : granted) {
    if (!each.value) continue;
    kids.push_back(string_const(each.name, node.span));
    kids.push_back(each.value);
  }
  const Type* what = basic(TypeKind::any);
  if (!checks_run) {
    std::vector<const Type*> types;
    for (const Granted& each : granted) types.push_back(each.type);
    what = record_of(std::vector<std::string_view>(names.begin(), names.end()), types);
  }
  return host("sandbox.make", unary_of(TypeKind::sandbox, what), node.span, kids);
}

}  // namespace m31::types
