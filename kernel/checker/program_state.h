// What a Program holds: the session's definitions, names and cells. Owned by its Program; its thread only.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "kernel/checker/bringing.h"
#include "kernel/checker/checker.h"
#include "kernel/checker/kept_code.h"
#include "kernel/checker/program.h"
#include "kernel/checker/session_change.h"

namespace m31::types {

struct UserModule {                        // as it was loaded
  std::string name;
  std::shared_ptr<const syntax::Tree> tree;
  syntax::SourcePtr source;
};

struct ModuleChanges {                     // what the imports of a cell bring
  std::vector<UserModule> modules;         // in the order in which they need each other
  std::vector<syntax::Diagnostic> diagnostics;
  bool replaces = false;                   // a module that was there before
};

struct Cell {                              // as it was given: what another node needs to make the same code
  syntax::SourcePtr source;
  Environment environment;                 // with the spaces that were known before it
  std::vector<UserModule> modules;         // loaded for it
  const syntax::Node* root = nullptr;
  // These two are as they were when its check began.
  std::map<std::string, const Type*, std::less<>> environment_functions;
  std::map<std::string, Global, std::less<>> globals;
  std::vector<std::string> defined;        // the variables that it sets
  std::set<std::string> only_assigned;     // of the names in its undo step, those that it neither forgets nor defines
};

struct UndoStep {
  SessionChange definitions;
  std::vector<std::pair<std::string, Global>> globals;   // as they were; without a type: there was none
};

struct Program::Implementation {
  Arena arena;
  Library library;
  Module session;
  std::map<std::string, Global, std::less<>> globals;
  std::vector<SpaceShape> spaces;
  std::unordered_map<std::string, Template*> templates;
  std::deque<Template> template_store;
  std::map<std::string, const Type*, std::less<>> environment_functions;   // of all sandboxes that cells made or were in
  KeptCode code;
  std::deque<FnDef> fns;
  std::deque<TypeDef> types;
  std::vector<UsedInstance> used;          // by the cells that were right, each once
  std::set<std::string> used_keys;
  std::set<std::tuple<syntax::SourcePtr, std::uint32_t, std::string>> warned;   // place and message
  decltype(warned) broken;                 // the same for the functions that did not check when they were last checked again
  std::deque<UndoStep> undo_steps;         // the latest last
  VariablesOfClosures variables_of_closures;
  Cell last_cell;                          // that was right
  std::vector<std::shared_ptr<const syntax::Tree>> trees;
  std::deque<std::string> symbols;
  std::deque<std::deque<FnDef>> nested;    // of past checks: contexts of templates point to them
  std::deque<std::deque<LocalFns>> local_fns;

  // `given`: modules that came with the cell.
  Checked check(syntax::SourcePtr source, const Environment& environment, std::vector<UserModule> given = {});
  Checked check_tree(std::shared_ptr<const syntax::Tree> tree, const syntax::SourcePtr& source, const Environment& environment,
                     std::vector<UserModule> given);
  ModuleChanges load_modules(const syntax::Node& root, const syntax::SourcePtr& source, ModuleLoader& loader);
  void undo();
  void keep(Checker& checker);
  void remember(std::vector<UsedInstance> more);
};

}  // namespace m31::types
