// CellNeeds: the definitions, modules and variables on which the code of a cell can depend. They are found by name and
// without regard to scopes, so there may be more than it uses.
#pragma once

#include <map>
#include <set>
#include <unordered_set>

#include "kernel/checker/program_state.h"

namespace m31::shipping {

class CellNeeds {
 public:
  // REQUIRES: the last check of the program has succeeded.
  explicit CellNeeds(types::Program::Implementation& program);

  std::set<std::string_view> names;
  std::vector<const types::TypeDef*> declared_types;
  std::map<std::string_view, const types::Module*> modules;
  std::map<std::string_view, const types::Global*> variables;  // These are as they were before the cell.

 private:
  void add_all_types();
  void add_all_names();
  void add_name(std::string_view name);
  void add_variable(std::string_view name);
  void add_type(const types::Type* type);
  void add_declared_type(const types::TypeDef& type);
  void add_module(const types::Module* module);
  void search(const syntax::Node& tree);

  types::Program::Implementation& program_;
  std::set<std::string_view> assigned_;
  std::unordered_set<const void*> seen_;
  std::vector<const syntax::Node*> pending_;
};

// Returns the templates in a type (kernel/checker/definitions.h), including those that they capture.
std::vector<const types::Template*> templates_in(const types::Type* type);

}  // namespace m31::shipping
