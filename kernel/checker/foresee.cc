// What a text that is being written would mean: for completion. It is checked as a cell is, and then everything is as before; what the
// check made stays in memory, as after a cell that was refused.
#include <algorithm>
#include <set>

#include "kernel/checker/infer/inference.h"
#include "kernel/checker/numbered_results.h"
#include "kernel/checker/program_state.h"
#include "kernel/checker/session_change.h"

namespace m31::types {

namespace {

const Environment& of_everything() {
  static const Environment the = [] {
    Environment made;
    made.capabilities = {"clock", "db", "fs", "host", "http", "net", "print", "random", "sh", "stdin", "sys"};
    return made;
  }();
  return the;
}

}  // namespace

std::vector<Foreseen> Program::foresee(const syntax::SourcePtr& source, const Environment& environment, std::uint32_t offset,
                                       std::vector<syntax::Diagnostic>* diagnostics) {
  Implementation& all = *implementation_;
  const syntax::Parsed parsed = syntax::parse(source);
  if (!parsed.ok()) return {};
  all.trees.push_back(parsed.tree);
  std::map<std::string, Global, std::less<>> globals_before = all.globals;
  std::vector<SpaceShape> spaces_before = all.spaces;
  const Library::UserModules modules_before = all.library.user_modules();
  auto functions_before = all.environment_functions;
  SessionChange change(all.session, *parsed.tree->root, source, {}, {all.fns, all.types});
  Environment seen = environment;
  seen.modules = nullptr;
  seen.load_spaces = nullptr;

  std::vector<Foreseen> found;
  {
    // Its lambdas are not those of a cell that has run, though they may look the same.
    std::unordered_map<std::string, Template*> templates;
    Checker checker(all.arena, all.library, all.session, all.globals, all.spaces, templates, all.template_store, seen);
    checker.load_errors();
    checker.used_before = &all.used;
    for (const auto& [name, type] : seen.functions) all.environment_functions[name] = type;
    checker.environment_functions = &all.environment_functions;
    checker.check_cell(*parsed.tree->root, source);
    if (diagnostics) *diagnostics = checker.diagnostics();
    if (diagnostics && environment.at_prompt) advise_on_results(*diagnostics);
    const auto add = [&](std::string_view name, const Type* type) {
      if (!type || name.empty() || std::ranges::find(found, name, &Foreseen::name) != found.end()) return;
      const Type* known = checker.vars.zonk(type);
      if (!is_template(known)) known = checker.vars.runtime(known);
      if (!is_template(known) && known->kind != TypeKind::never) found.push_back({std::string(name), known});
    };
    std::vector<const core::FnInstance*> around;
    for (const core::FnInstance& each : checker.core_instances) {
      if (each.source == source && each.span.begin <= offset && offset <= each.span.end) around.push_back(&each);
    }
    std::ranges::stable_sort(around, {}, [](const core::FnInstance* each) { return each->span.end - each->span.begin; });
    for (const core::FnInstance* each : around)
      for (const core::Local& local : each->locals) add(local.name, local.type);
    for (const std::string& name : checker.defined) add(name, all.globals[name].type);
    all.keep(checker);
  }
  change.undo();
  all.globals = std::move(globals_before);
  all.spaces = std::move(spaces_before);
  all.library.restore(modules_before);
  all.environment_functions = std::move(functions_before);
  return found;
}

std::vector<std::string> Program::functions_on(const Type* type) {
  Implementation& all = *implementation_;
  Checker checker(all.arena, all.library, all.session, all.globals, all.spaces, all.templates, all.template_store, of_everything());
  checker.environment_functions = &all.environment_functions;
  Instance nobody;
  core::FnInstance core;
  nobody.core = &core;
  nobody.context.module = &all.session;
  Inference inference(checker, nobody);
  std::vector<std::string> names = inference.methods_of(type);
  const Module* module = inference.module_of(type);
  const bool is_qualified = module && module != &all.session && !Library::is_open(module->name);
  for (std::string& name : names) {
    if (!is_qualified || all.session.fns.contains(name)) continue;
    bool is_open = false;
    all.library.open_modules(name, [&](Module&) { is_open = true; });
    if (!is_open) name = module->name + "." + name;
  }
  all.keep(checker);
  return names;
}

std::vector<Foreseen> Program::fields_of(const Type* type) {
  std::vector<Foreseen> fields;
  if (type->kind == TypeKind::record)
    for (std::size_t i = 0; i < type->args.size(); ++i) fields.push_back({std::string(type->names[i]), type->args[i]});
  if (type->kind != TypeKind::named || type->decl->is_sum) return fields;
  Implementation& all = *implementation_;
  Checker checker(all.arena, all.library, all.session, all.globals, all.spaces, all.templates, all.template_store, of_everything());
  checker.environment_functions = &all.environment_functions;
  checker.complete(type);
  if (!type->constructors.empty())
    for (std::size_t i = 0; i < type->constructors[0].fields.size(); ++i)
      fields.push_back({std::string(type->constructors[0].fields[i]), type->constructors[0].types[i]});
  return fields;
}

std::vector<std::string> Program::attributes_of_space(std::string_view name) const {
  for (const SpaceShape& each : implementation_->spaces) {
    if (each.name != name) continue;
    std::vector<std::string> all{each.key};
    all.insert(all.end(), each.attributes.begin(), each.attributes.end());
    return all;
  }
  return {};
}

std::vector<KnownName> Program::known_names() {
  using Kind = Description::Kind;
  const Implementation& all = *implementation_;
  std::vector<KnownName> names;
  for (const auto& [name, global] : all.globals) {
    const bool is_function = is_template(global.type) || global.type->kind == TypeKind::fn;
    names.push_back({name, is_function ? Kind::function : Kind::value, is_template(global.type) ? nullptr : global.type, true});
  }
  for (const auto& [name, fns] : all.session.fns) names.push_back({std::string(name), Kind::function, nullptr, true});
  for (const auto& [name, type] : all.session.types) names.push_back({std::string(name), Kind::type, nullptr, true});
  for (const auto& [name, constructor] : all.session.constructors) names.push_back({std::string(name), Kind::type, nullptr, true});
  for (std::string_view name : all.library.names()) {
    const bool is_module = all.library.has(name) && !Library::is_open(name);
    const bool is_type = name[0] >= 'A' && name[0] <= 'Z';
    names.push_back({std::string(name), is_module ? Kind::module : is_type ? Kind::type : Kind::function, nullptr, false});
  }
  const auto rank = [](const KnownName& each) { return each.is_session ? each.kind == Kind::value ? 0 : each.kind == Kind::function ? 1 : 2 : 3; };
  std::ranges::stable_sort(names, [&](const KnownName& a, const KnownName& b) { return rank(a) != rank(b) ? rank(a) < rank(b) : a.name < b.name; });
  std::set<std::string> seen;
  std::erase_if(names, [&](const KnownName& each) { return !seen.insert(each.name).second; });
  return names;
}

}  // namespace m31::types
