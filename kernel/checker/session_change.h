// SessionChange: what one cell does to the definitions of its session, and the way back for a cell that does not check.
// Both cost as much as the cell is long, however many definitions there are.
#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include "kernel/checker/library.h"

namespace m31::types {

class SessionChange {
 public:
  // Forgets what `:forget` names in `root`, then adds its definitions. A function takes the place of the one with the
  // same parameter types, and of all of its name from earlier runs of the cell `cell_id`, unless that is empty.
  // REQUIRES: root and cell_id live as long as the session.
  SessionChange(Module& session, const syntax::Node& root, const syntax::SourcePtr& source, std::string_view cell_id,
                DefinitionStore store);
  void undo();

  bool replaces = false;                    // a name that was defined before
  std::vector<std::string_view> forgotten;  // all that `:forget` names
  std::vector<std::string_view> removed;    // of those, functions and types that there were

 private:
  template <class Table>
  bool save(Table& table, std::string_view name);  // true: it is there
  void forget(std::string_view name);
  void forget_parameter_types();

  Module& session_;
  std::vector<std::function<void()>> undo_log_;
};

}  // namespace m31::types
