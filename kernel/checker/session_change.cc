#include "kernel/checker/session_change.h"

#include <ranges>

namespace m31::types {

using syntax::Kind;
using syntax::Node;

template <class Table>
bool SessionChange::save(Table& table, std::string_view name) {
  const auto found = table.find(name);
  if (found == table.end())
    undo_log_.emplace_back([&table, name] { table.erase(name); });
  else
    undo_log_.emplace_back([&table, entry = *found] { table[entry.first] = entry.second; });
  return found != table.end();
}

void SessionChange::forget(std::string_view name) {
  forgotten.push_back(name);
  replaces = true;
  const bool is_fn = save(session_.fns, name), is_type = save(session_.types, name);
  if (is_fn || is_type) removed.push_back(name);
  if (is_type)
    std::erase_if(session_.constructors, [&](const auto& each) {
      return each.second.type == session_.types[name] && save(session_.constructors, each.first);
    });
  session_.fns.erase(name);
  session_.types.erase(name);
}

SessionChange::SessionChange(Module& session, const Node& root, const syntax::SourcePtr& source,
                             std::string_view cell_id, DefinitionStore store)
    : session_(session) {
  for (const Node* statement : root.kids)
    if (statement->is(Kind::command) && statement->text == "forget")
      for (const Node* name : statement->kids) forget(name->text);
  for (const syntax::Import& import : syntax::imports_in(root)) {
    replaces |= save(session.imports, import.name) && session.imports[import.name].path != import.path;
    session.imports[import.name] = import;
  }
  const std::vector<const Node*> definitions = definitions_in(root);
  for (const Node* each : definitions) {
    if (each->is(Kind::type_decl)) {
      replaces |= save(session.types, each->text);
      save(session.constructors, each->text);
      for (const Node* alternative : each->kids) save(session.constructors, alternative->text);
    } else if (save(session.fns, each->text)) {
      replaces = true;
      if (!cell_id.empty())
        std::erase_if(session.fns[each->text], [&](const FnDef* old) { return old->cell_id == cell_id; });
    }
  }
  for (const Node* each : definitions) {
    define(session, *each, source, store);
    if (each->is(Kind::fn)) store.fns.back().cell_id = cell_id;
  }
  forget_parameter_types();
}

// The names in them may mean other types now.
void SessionChange::forget_parameter_types() {
  if (!replaces) return;
  for (const auto& [name, overloads] : session_.fns)
    for (FnDef* def : overloads) def->resolved = false;
}

void SessionChange::undo() {
  for (const auto& step : undo_log_ | std::views::reverse) step();
  undo_log_.clear();
  forget_parameter_types();
}

}  // namespace m31::types
