#include "kernel/checker/infer/visible_names.h"

#include <algorithm>
#include <ranges>

#include "kernel/checker/private_names.h"
#include "kernel/syntax/dotted_name.h"

namespace m31::types {
namespace {

bool sees_private_functions(const Inference& in) {
  return in.context.module->is_library || in.checker.granted(private_functions_capability);
}

}  // namespace

bool Callable::is_of_library() const {
  return std::ranges::all_of(levels | std::views::join,
                             [](const FnDef* def) { return def->context.module->is_library; });
}

Callable visible_functions(Inference& in, std::string_view name, Module* qualifier, const std::vector<Arg>& args) {
  Callable callable = in.functions_named(name, in.context, qualifier, args);
  if (!name.starts_with('_') || sees_private_functions(in)) return callable;
  for (auto& level : callable.levels) std::erase_if(level, [](const FnDef* def) { return is_private(*def); });
  std::erase_if(callable.levels, [](const auto& level) { return level.empty(); });
  return callable;
}

bool variable_hides_library(Inference& in, std::string_view name) {
  const auto hides = [&](const auto& variable) {
    return in.is_callable(variable.type) ||
           (variable.is_annotated && in.vars.resolve(variable.type)->kind == TypeKind::any);
  };
  if (const Var* const var = in.lookup(name)) return hides(*var);
  const auto global = in.checker.globals.find(name);
  return global != in.checker.globals.end() && in.context.module->name.empty() && hides(global->second);
}

bool means_library_function(Inference& in, std::string_view name) {
  return !variable_hides_library(in, name) && !in.environment_function(name) &&
         in.functions_named(name, in.context, nullptr, {}).is_of_library();
}

bool has_visible_function(const Inference& in, const Module& module, std::string_view name) {
  return module.fns.contains(name) && (sees_private_functions(in) || !is_private(module, name));
}

std::vector<std::string> suggested_functions(const Module& module) {
  std::vector<std::string> names;
  for (const auto& [name, defs] : module.fns)
    if (!is_private(module, name) && name.find_first_of("+-*/%<>=!") == name.npos) names.emplace_back(name);
  std::ranges::sort(names);
  return names;
}

const Type* variable_type(Inference& in, std::string_view name) {
  if (const Var* var = in.lookup(name)) return in.vars.resolve(var->type);
  const auto global = in.checker.globals.find(name);
  if (global == in.checker.globals.end() || !global->second.type || !in.context.module->name.empty()) return nullptr;
  return in.vars.resolve(global->second.type);
}

Module* module_at_path(Inference& in, const syntax::Node& member) {
  if (!in.context.module->imports.contains(member.text)) return nullptr;
  const std::string path = syntax::dotted_name(member);
  if (path.empty() || variable_type(in, path.substr(0, path.find('.')))) return nullptr;
  return in.checker.library.named(*in.context.module, path);
}

Qualifier hidden_module(Inference& in, const syntax::Node& object, std::string_view member) {
  Library& library = in.checker.library;
  if (!object.is(syntax::Kind::name) || in.context.module->is_library || !variable_type(in, object.text)) return {};
  Module* module = library.named(*in.context.module, object.text);
  if (!module) return {};
  if (!has_visible_function(in, *module, member) && !module->constructors.contains(member) &&
      !module->constants.contains(member))
    return {};
  return {.module = module, .capability = Inference::is_capability(object.text) ? std::string(object.text) : ""};
}

Qualifier hidden_module_unless_field(Inference& in, const syntax::Node& object, std::string_view member) {
  Qualifier hidden = hidden_module(in, object, member);
  if (!hidden) return hidden;
  const Type* type = variable_type(in, object.text);
  const bool may_have_field =
      type->kind == TypeKind::any || type->kind == TypeKind::never || is_variable(type) ||
      (type->kind == TypeKind::union_ ? in.field_of_either(type, member) != nullptr : field_index(type, member) >= 0);
  return may_have_field ? Qualifier() : hidden;
}

}  // namespace m31::types
