#include "kernel/shipping/cell_needs.h"

#include <algorithm>

namespace m31::shipping {

using syntax::Kind;
using syntax::Node;

CellNeeds::CellNeeds(types::Program::Implementation& program) : program_(program) {
  const types::Lookups lookups = program.library.lookups;  // The search adds to them.
  if (lookups.has_all_names) add_all_names();
  if (lookups.has_all_names || lookups.has_all_types) add_all_types();
  for (const Node* statement : program.last_cell.root->kids) {
    const bool assigns = statement->is(Kind::assign) && statement->text == "=" && (*statement)[0].is(Kind::name);
    search(assigns ? (*statement)[1] : *statement);
    if (assigns) assigned_.insert((*statement)[0].text);
  }
  for (const std::string_view name : lookups.functions) add_name(name);
  for (const types::UserModule& each : program.last_cell.modules)
    add_module(program.library.user_modules().at(each.name));
  for (const types::Module* module : lookups.modules) add_module(module);
  for (const auto& [name, type] : program.last_cell.environment.functions) add_type(type);
  for (const types::SpaceShape& space : program.last_cell.environment.spaces)
    for (const types::Type* type : space.attribute_types) add_type(type);
  search(*program.last_cell.root);
}

void CellNeeds::add_all_types() {
  for (const auto& [name, type] : program_.session.types) add_declared_type(*type);
  for (const auto& [name, module] : program_.library.user_modules()) add_module(module);
}

void CellNeeds::add_all_names() {
  for (const auto& [name, overloads] : program_.session.fns) add_name(name);
  for (const auto& [name, import] : program_.session.imports) add_name(name);
  for (const auto& [name, global] : program_.last_cell.globals) add_name(name);
}

void CellNeeds::search(const Node& tree) {
  for (pending_.push_back(&tree); !pending_.empty();) {
    const Node& node = *pending_.back();
    pending_.pop_back();
    pending_.insert(pending_.end(), node.kids.begin(), node.kids.end());
    if (node.is(Kind::import))
      for (const Node* name : node.kids) add_name(syntax::Import::of(*name).name);
    if (!node.text.empty() && !node.is(Kind::string_lit) && !node.is(Kind::bytes_lit) && !node.is(Kind::int_lit))
      add_name(node.text);
  }
}

void CellNeeds::add_name(std::string_view name) {
  if (!names.insert(name).second) return;
  if (const std::size_t dot = name.rfind('.'); dot != name.npos) {
    add_name(name.substr(0, dot));
    add_name(name.substr(dot + 1));
  }
  const types::Module& session = program_.session;
  if (const auto found = session.fns.find(name); found != session.fns.end())
    for (const types::FnDef* overload : found->second) pending_.push_back(overload->node);
  if (const auto found = session.types.find(name); found != session.types.end()) add_declared_type(*found->second);
  if (const auto found = session.constructors.find(name); found != session.constructors.end())
    add_declared_type(*found->second.type);
  if (const auto found = session.imports.find(name); found != session.imports.end())
    add_module(program_.library.imported(session, found->second));
  // A module that any cell or module has loaded can be named by its path.
  for (const auto& [path, module] : program_.library.user_modules())
    if (std::string_view(path).substr(path.find_last_of("./") + 1) == name) add_module(module);
  const auto& granted = program_.last_cell.environment_functions;
  if (const auto found = granted.find(name); found != granted.end()) add_type(found->second);
  add_variable(name);
}

void CellNeeds::add_variable(std::string_view name) {
  const auto found = program_.last_cell.globals.find(name);
  if (found == program_.last_cell.globals.end() || !found->second.type) return;
  // Otherwise, a cell that assigns a lambda would need all earlier runs of that cell.
  if (assigned_.contains(name) && !templates_in(found->second.type).empty()) return;
  variables[found->first] = &found->second;
  add_type(found->second.type);
  if (program_.library.lookups.assignments.contains(name) && found->second.constant)
    pending_.push_back(found->second.constant);
}

void CellNeeds::add_type(const types::Type* type) {
  if (!type || !seen_.insert(type).second) return;
  for (const types::Type* part : type->args) add_type(part);
  for (const types::Constructor& constructor : type->constructors)
    for (const types::Type* field : constructor.types) add_type(field);
  if (type->kind == types::TypeKind::named) {
    const auto& loaded = program_.library.user_modules();
    if (type->decl->module.empty()) add_name(type->decl->name);
    if (const auto found = loaded.find(type->decl->module); found != loaded.end()) add_module(found->second);
  }
  if (!types::is_template(type)) return;
  const types::Template& function = *types::template_of(type);
  add_name(function.name);
  add_module(function.context.module);
  add_module(function.qualifier);
  for (const types::Capture& capture : function.captures) add_type(capture.type);
  for (const auto& [name, argument] : function.context.type_args) add_type(argument);
  if (function.context.module != &program_.session) return;
  if (function.node) pending_.push_back(function.node);
  for (const types::LocalFns* nested = function.context.local_fns; nested; nested = nested->outer)
    for (const types::FnDef* each : nested->fns) pending_.push_back(each->node);
}

void CellNeeds::add_declared_type(const types::TypeDef& type) {
  if (!seen_.insert(&type).second) return;
  declared_types.push_back(&type);
  pending_.push_back(type.node);
  add_name("<");  // The checker asks whether there is such a function before it looks for it.
}

void CellNeeds::add_module(const types::Module* module) {
  if (!module || module->is_library || module->name.empty() || !seen_.insert(module).second) return;
  const auto& loaded = program_.library.user_modules();
  if (const auto current = loaded.find(module->name); current != loaded.end()) {
    modules[current->first] = current->second;
    add_module(current->second);
  }
  for (const auto& [name, import] : module->imports) add_module(program_.library.imported(*module, import));
}

std::vector<const types::Template*> templates_in(const types::Type* type) {
  std::vector<const types::Template*> found;
  std::unordered_set<const types::Type*> seen{nullptr};
  for (std::vector<const types::Type*> pending{type}; !pending.empty();) {
    const types::Type* const next = pending.back();
    pending.pop_back();
    if (!seen.insert(next).second) continue;
    pending.insert(pending.end(), next->args.begin(), next->args.end());
    if (!types::is_template(next)) continue;
    const types::Template& function = *found.emplace_back(types::template_of(next));
    pending.push_back(function.unconfined);
    for (const types::Capture& capture : function.captures) pending.push_back(capture.type);
  }
  return found;
}

}  // namespace m31::shipping
