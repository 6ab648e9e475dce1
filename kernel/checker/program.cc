#include "kernel/checker/program.h"

#include <algorithm>
#include <utility>

#include "kernel/checker/checker.h"
#include "kernel/checker/hidden_names.h"
#include "kernel/checker/numbered_results.h"
#include "kernel/checker/program_state.h"
#include "kernel/checker/type_identity.h"
#include "kernel/checker/session_change.h"
#include "kernel/syntax/hidden_errors.h"
#include "kernel/syntax/shell_lines.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;

namespace {

bool is_trivial(const Node& root) {
  if (root.size() != 1) return false;
  const Node* node = root.kids[0];
  while (node->is(Kind::expr_stmt) && node->size() == 1) node = node->kids[0];
  switch (node->kind) {
    case Kind::int_lit:
    case Kind::float_lit:
    case Kind::string_lit:
    case Kind::bool_lit:
    case Kind::none_lit: return true;
    default: return false;
  }
}

// `x?` and `help` as a whole cell are calls of help.
std::shared_ptr<const syntax::Tree> as_help(const std::shared_ptr<const syntax::Tree>& tree) {
  if (tree->root->size() != 1 || !(*tree->root)[0].is(Kind::expr_stmt)) return tree;
  const Node& asked = (*tree->root)[0][0];
  const Node* subject = asked.is(Kind::optional) ? &asked[0] : nullptr;
  for (const Node* at = subject; at && !at->is(Kind::name); at = at->kids[0])
    if (!at->is(Kind::member)) return tree;
  if (!subject && !(asked.is(Kind::name) && asked.text == "help")) return tree;
  struct Asked {
    std::shared_ptr<const syntax::Tree> text;   // whose nodes it goes on to use
    syntax::Tree tree;
  };
  auto made = std::make_shared<Asked>();
  made->text = tree;
  Arena& arena = made->tree.arena;
  const auto node = [&](Kind kind, std::string_view text, std::vector<const Node*> kids) {
    return arena.make<Node>(Node{.kind = kind, .span = asked.span, .text = text, .kids = arena.copy(kids)});
  };
  std::vector<const Node*> call{node(Kind::name, "help", {})};
  if (subject) call.push_back(subject);
  made->tree.source = tree->source;
  made->tree.node_count = tree->node_count + 4;
  made->tree.root = node(Kind::program, {}, {node(Kind::expr_stmt, {}, {node(Kind::call, {}, call)})});
  return {made, &made->tree};
}

}  // namespace

Checked Program::Implementation::check(syntax::SourcePtr source, const Environment& environment, std::vector<UserModule> given) {
  syntax::Parsed parsed = syntax::parse(source);
  bool wrong = !parsed.ok() || std::any_of(parsed.diagnostics.begin(), parsed.diagnostics.end(), [](const syntax::Diagnostic& each) {
    return each.severity == syntax::Severity::error;
  });
  Checked checked;
  if (wrong) syntax::add_hidden_errors(source, parsed.diagnostics);
  if (!wrong && environment.at_prompt) parsed.tree = as_help(parsed.tree);
  if (!wrong) checked = check_tree(parsed.tree, source, environment, std::move(given));
  syntax::report_shell_lines(source, checked.diagnostics, true);
  checked.diagnostics.insert(checked.diagnostics.begin(), parsed.diagnostics.begin(), parsed.diagnostics.end());
  return checked;
}

Checked Program::Implementation::check_tree(std::shared_ptr<const syntax::Tree> tree, const syntax::SourcePtr& source,
                                            const Environment& environment, std::vector<UserModule> given) {
  Checked checked;
  trees.push_back(tree);
  const Node& root = *tree->root;
  ModuleChanges changes;
  if (environment.modules) changes = load_modules(root, source, *environment.modules);
  for (UserModule& each : given) changes.modules.push_back(std::move(each));
  auto is_error = [](const syntax::Diagnostic& each) { return each.severity == syntax::Severity::error; };
  if (std::any_of(changes.diagnostics.begin(), changes.diagnostics.end(), is_error)) {
    checked.diagnostics = std::move(changes.diagnostics);
    return checked;
  }
  checked.undoes = environment.at_prompt && root.size() == 1 && root[0].is(Kind::command) && root[0].text == "undo" && root[0].size() == 0;
  if (checked.undoes && (undo_steps.empty() || !environment.may_undo)) {
    checked.diagnostics.push_back({.source = source, .span = root[0].span, .message = "there is nothing to undo",
                                   .advice = "earlier values are kept only up to 64 MB, and only if they contain no channels or persisted tables; use `:forget name` to remove a name"});
    return checked;
  }
  if (checked.undoes) undo();
  // Nothing of the session changes until the cell is known to be right.
  std::map<std::string, Global, std::less<>> globals_before = globals;
  std::vector<SpaceShape> spaces_before = spaces;
  const Library::UserModules modules_before = library.user_modules();
  std::vector<Module*> new_modules;
  for (const UserModule& each : changes.modules) new_modules.push_back(&library.add(each.name, each.tree, each.source));
  SessionChange change(session, root, source, arena.copy(std::string_view(environment.cell_id)), {fns, types});
  for (std::string_view name : change.forgotten)
    if (globals.erase(std::string(name))) change.removed.push_back(name);
  identify_types(library, session);
  bool ok = false;
  {
    Checker checker(arena, library, session, globals, spaces, templates, template_store, environment);
    if (!is_trivial(root)) checker.load_errors();
    checker.redefines = change.replaces;
    checker.forgotten = change.removed;
    checker.used_before = &used;
    for (const auto& [name, type] : environment.functions) environment_functions[name] = type;
    checker.environment_functions = &environment_functions;
    checker.new_modules = std::move(new_modules);
    checker.redefines |= changes.replaces;
    auto functions_before = environment_functions;
    library.lookups = {};
    Instance* cell = checker.check_cell(root, source);
    checked.diagnostics = checker.diagnostics();
    checked.why_no_spaces = checker.why_no_spaces();
    ok = std::none_of(checked.diagnostics.begin(), checked.diagnostics.end(),
                      [](const syntax::Diagnostic& each) { return each.severity == syntax::Severity::error; });
    if (ok) checker.finish(*cell);
    if (ok && !environment.hidden_names.empty()) {
      std::vector<std::string_view> replaced(change.forgotten.begin(), change.forgotten.end());
      replaced.insert(replaced.end(), checker.defined.begin(), checker.defined.end());
      for (const Node* each : definitions_in(root)) replaced.push_back(each->text);
      const auto refusal = use_of_hidden_name(environment, cell->core->globals, replaced, root, source);
      if (refusal) checked.diagnostics = {*refusal};
      ok = !refusal;
    }
    if (ok) {
      variables_of_closures.add_cell(*cell->core);
      cell->core->is_last_cell = environment.is_last;
      checked.cell = code.keep(*cell->core);
      checked.forgotten = change.removed;
      checked.has_finally = checker.has_finally;
      // A function is checked for each cell that calls it. Its warnings are reported once, and again only if a later cell breaks it again.
      const auto broken_before = cell->checked_again.empty() ? broken : std::exchange(broken, {});
      std::erase_if(checked.diagnostics, [&](const syntax::Diagnostic& each) {
        if (!each.source) return false;
        if (each.cause != syntax::Cause::broken_by_later_cell) return !warned.emplace(each.source, each.span.begin, each.message).second;
        return broken_before.contains(*broken.emplace(each.source, each.span.begin, each.message).first);
      });
      remember(checker.used());
      for (const std::string& name : checker.defined) {
        symbols.push_back(name);
        checked.defined.push_back({symbols.back(), checker.vars.runtime(globals[name].type), checker.marked.contains(name)});
      }
      if (checker.last_result) {
        globals["_"] = {checker.last_result};
        checked.defined.push_back({"_", checker.last_result});
      }
      // Variables end with the check.
      for (auto& [name, global] : globals)
        global.type = checker.vars.settled(global.type);
      last_cell = {source, environment, changes.modules, &root, std::move(functions_before)};
      last_cell.environment.spaces = checker.spaces_before_cell();
      last_cell.defined = checker.defined;
    }
    keep(checker);
  }
  if (!ok) {
    change.undo();
    globals = std::move(globals_before);
    spaces = std::move(spaces_before);
    library.restore(modules_before);
    identify_types(library, session);
  } else if (environment.at_prompt) {
    std::set<std::string_view> changed(change.removed.begin(), change.removed.end());
    for (const Node* each : definitions_in(root)) changed.insert(each->text);
    for (const GlobalBinding& each : checked.defined) changed.insert(each.symbol);
    changed.erase("_");
    checked.changed.assign(changed.begin(), changed.end());
    last_cell.only_assigned = {changed.begin(), changed.end()};
    for (const std::string_view name : change.removed) last_cell.only_assigned.erase(std::string(name));
    for (const Node* each : definitions_in(root)) last_cell.only_assigned.erase(std::string(each->text));
    if (!changed.empty()) undo_steps.push_back({std::move(change)});
    for (const std::string& name : checked.changed) undo_steps.back().globals.emplace_back(name, globals_before[name]);
    if (undo_steps.size() > undo_steps_max) undo_steps.pop_front();
  }
  if (ok) {
    for (const std::string_view name : checked.forgotten) globals_before.erase(std::string(name));
    last_cell.globals = std::move(globals_before);
  }
  if (environment.at_prompt) number_result(*this, root, *source, checked);
  checked.diagnostics.insert(checked.diagnostics.begin(), changes.diagnostics.begin(), changes.diagnostics.end());
  return checked;
}

void Program::Implementation::undo() {
  undo_steps.back().definitions.undo();
  for (const auto& [name, before] : undo_steps.back().globals) {
    if (before.type) globals[name] = before;
    else globals.erase(name);
  }
  undo_steps.pop_back();
  broken.clear();
}

void Program::Implementation::remember(std::vector<UsedInstance> more) {
  for (UsedInstance& each : more) {
    const FnDef* address = each.def;
    std::string key(reinterpret_cast<const char*>(&address), sizeof address);
    for (const Type* type : each.params) add_type_key(key, type);
    for (const auto& [name, type] : each.type_args) add_type_key(key, type);
    if (used_keys.insert(std::move(key)).second) used.push_back(std::move(each));
  }
}

// Contexts of templates point into it.
void Program::Implementation::keep(Checker& checker) {
  if (!checker.nested_fns.empty()) nested.push_back(std::move(checker.nested_fns));
  if (!checker.local_fns.empty()) local_fns.push_back(std::move(checker.local_fns));
}

Program::Program() : implementation_(std::make_unique<Implementation>()) {}
Program::~Program() = default;

Checked Program::check(syntax::SourcePtr source, const Environment& environment) {
  return implementation_->check(std::move(source), environment);
}

std::vector<std::string> Program::take_back(const Unfinished& unfinished) {
  Implementation& all = *implementation_;
  const Cell& cell = all.last_cell;
  for (const std::string& name : cell.defined)
    if (const auto global = all.globals.find(name); unfinished.has_failed && global != all.globals.end()) global->second.narrowed = nullptr;
  std::vector<std::string> unchanged;
  for (const std::string& name : unfinished.unassigned) {
    if (const auto before = cell.globals.find(name); before != cell.globals.end() && before->second.type) all.globals[name] = before->second;
    else all.globals.erase(name);
    if (!cell.only_assigned.contains(name)) continue;
    unchanged.push_back(name);
    std::erase_if(all.undo_steps.back().globals, [&](const auto& each) { return each.first == name; });
  }
  if (!unchanged.empty() && all.undo_steps.back().globals.empty()) all.undo_steps.pop_back();
  return unchanged;
}

Description Program::describe(std::string_view name) {
  Implementation& all = *implementation_;
  Description made;
  made.name = name;
  const std::size_t dot = name.rfind('.');
  const std::string_view last = dot == std::string_view::npos ? name : name.substr(dot + 1);
  Environment environment;
  environment.capabilities = {"clock", "db", "fs", "host", "http", "net", "print", "random", "sh", "stdin", "sys"};
  Checker checker(all.arena, all.library, all.session, all.globals, all.spaces, all.templates, all.template_store, environment);
  checker.environment_functions = &all.environment_functions;
  const auto in_module = [&](Module& module) {
    const std::vector<FnDef*>& found = all.library.fns_of(module, last);
    if (!found.empty()) {
      made = types::describe(std::string(name), {found.begin(), found.end()}, checker);
    } else if (auto type = module.types.find(last); type != module.types.end()) {
      made = types::describe(*type->second);
    } else if (auto constructor = module.constructors.find(last); constructor != module.constructors.end()) {
      made = types::describe(*constructor->second.type);
    } else if (auto constant = module.constants.find(last); constant != module.constants.end()) {
      const syntax::Span span = constant->second.value->span;
      made.kind = Description::Kind::constant;
      made.module = module.name;
      if (module.source) made.type = module.source->text().substr(span.begin, span.end - span.begin);
    }
    return made.kind != Description::Kind::nothing;
  };
  if (dot != std::string_view::npos) {
    std::string of(name.substr(0, dot));
    if (of == "Int" || of == "Float" || of == "String" || of == "Duration") of[0] = static_cast<char>(of[0] + 32);
    Module* module = all.library.named(all.session, of);
    if (!module) module = all.library.find(of);
    if (module && !in_module(*module)) made = describe_built_in(name);
  } else if (auto global = all.globals.find(name); global != all.globals.end() && !is_template(global->second.type)) {
    made.kind = Description::Kind::value;
    made.type = checker.vars.show(global->second.type);
  } else if (!in_module(all.session) && std::ranges::none_of(Library::open_type_names, [&](std::string_view each) {
               Module& module = *all.library.find(each);
               return module.types.contains(name) && in_module(module);
             })) {
    std::vector<const FnDef*> found;
    all.library.open_modules(name, [&](Module& module) {
      for (const FnDef* def : all.library.fns_of(module, name)) found.push_back(def);
    });
    if (!found.empty()) made = types::describe(std::string(name), found, checker);
    if (all.library.has(name) && (found.empty() || !Library::is_open(name))) made = with_module(std::move(made), all.library, name);
    else if (found.empty()) made = describe_built_in(name);
    for (std::string_view each : Library::by_type_names)
      if (made.kind == Description::Kind::nothing) in_module(*all.library.find(each));
  }
  all.keep(checker);
  return made;
}

std::string Program::overview() { return types::overview(implementation_->library); }

std::vector<std::string> Program::members(std::string_view module) {
  Module* found = implementation_->library.named(implementation_->session, module);
  if (!found) found = implementation_->library.find(module);
  if (!found) return {};
  std::vector<std::string> names;
  for (std::string_view each : implementation_->library.names_of(*found)) names.emplace_back(each);
  return names;
}

std::vector<const core::FnInstance*> Program::instances_named(std::string_view name) const {
  std::vector<const core::FnInstance*> all;
  for (const core::FnInstance& each : implementation_->code.functions())
    if (each.name == name && each.body && !each.identity.empty()) all.push_back(&each);
  return all;
}

std::vector<std::string> Program::own_names() const {
  std::vector<std::string> all;
  for (const auto& [name, global] : implementation_->globals) all.push_back(name);
  for (const auto& [name, fns] : implementation_->session.fns) all.emplace_back(name);
  for (const auto& [name, def] : implementation_->session.types) all.emplace_back(name);
  for (const auto& [name, def] : implementation_->session.constructors) all.emplace_back(name);
  return all;
}

std::vector<std::string> Program::names() const {
  std::vector<std::string> all = own_names();
  for (std::string_view name : implementation_->library.names()) all.emplace_back(name);
  std::sort(all.begin(), all.end());
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return all;
}

}  // namespace m31::types
