// The standard library: modules of share/m31. Those that are in scope everywhere are parsed definition by definition, when a name is
// first looked up; where definitions stand is found by looking at the beginnings of lines, so that a program that uses little
// reads little. The others are parsed as a whole when they are first named.
// Owned by a Program; its thread only.
#pragma once

#include <bitset>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>

#include "kernel/checker/definitions.h"

namespace m31::types {

// What a check has used that the names in its cell do not lead to (kernel/shipping/README.md).
struct Lookups {
  std::set<std::string_view> functions;               // These are functions of the session.
  std::set<const Module*> modules;
  std::set<std::string, std::less<>> assignments;     // It has looked at the code that assigned these variables.
  bool has_all_types = false, has_all_names = false, has_source_text = false;
};

class Library {
 public:
  Library();
  ~Library();
  Lookups lookups;
  Module* find(std::string_view name);                       // null when there is no such module
  const std::vector<FnDef*>& fns_of(Module& module, std::string_view name);   // parses them when they are first asked for
  // Adds a function that the checker has written to an open module, unless that has one of this name already.
  void add_function(Module& module, std::string_view name, std::string text);
  // Returns the module that the code of `scope` means by `name`, as in `name.f(x)`, or null.
  Module* named(const Module& scope, std::string_view name);
  // Returns the module that an import in `scope` has loaded, or null.
  Module* imported(const Module& scope, const syntax::Import& import);
  // Returns the names under which a user's module for this import is looked for and kept, in that order.
  static std::vector<std::string> user_names_for(std::string_view importer, const syntax::Import& import);
  bool has(std::string_view name) const;
  static bool is_standard(std::string_view name);            // a module of share/m31
  static std::string_view module_of(const syntax::Source& source);   // It is empty unless that is such a module.
  static bool is_open(std::string_view name);                // its names are in scope without a qualifier
  static bool has_open_types(std::string_view name);         // its types are, of a module that is not open
  // Calls visit(Module&) for each open module that holds `name` at top level.
  template <class Visit>
  void open_modules(std::string_view name, Visit visit) {
    const std::bitset<open_count> holding = modules_holding(name);
    for (std::size_t i = 0; i < open_count; ++i)
      if (holding[i]) visit(*find(open_names[i]));
  }
  // Modules of users, by the names they were imported by. A new one takes the place of an old one of the same name, which stays alive.
  using UserModules = std::map<std::string, Module*, std::less<>>;
  Module& add(std::string name, std::shared_ptr<const syntax::Tree> tree, syntax::SourcePtr source,
              std::optional<syntax::Fingerprint> fingerprint = {});   // It is given for a tree that has lost its doc comments.
  const UserModules& user_modules() const { return user_; }
  void restore(UserModules before) { user_ = std::move(before); }
  std::vector<std::string_view> names() const;               // of open modules, and the modules themselves
  // What a module defines, in the order of its text, each name once.
  std::vector<std::string_view> names_of(const Module& module) const;
  static std::string_view text_of(std::string_view name);    // of a module's file; empty when there is none
  static std::vector<std::string_view> module_names();

  static constexpr std::string_view open_names[] = {
      "text", "collections", "streams", "numbers", "statistics", "coding", "channels", "output", "drawing", "view", "interchange", "sums",
      "flow_ends", "remote", "remote_files", "remote_flows", "remote_programs", "script_output", "group_charts", "table_operations",
      "workbooks_and_sql", "table_columns", "row_statistics", "parallel_calls", "key_tables", "group_summaries", "table_joins", "table_saving",
      "external_sorts", "declared_orders", "program_streams", "resumed_calls", "live_streams", "typed_saving", "group_partitions", "group_stages",
      "partitions", "join_partitions", "join_shards", "imports", "table_windows", "outgrown_streams", "buffered_tables", "sorted_lines",
      "missing_values", "kept_tables", "kept_columns", "document_formats", "log_lines", "quoting", "encodings", "table_pivots", "table_series",
      "column_expressions", "assertions", "models", "significance", "chart_layouts", "reports"};
  static constexpr std::size_t open_count = std::size(open_names);
  // A stored value names the module of its type, so those of Set, Heap, Service, Code and Steps cannot be renamed.
  static constexpr std::string_view open_type_names[] = {"errors", "shown", "set_words", "heap_words", "service_words", "code_words"};
  static constexpr std::string_view by_type_names[] = {"range_words", "set_words", "heap_words", "code_words"};   // nobody names these: their words are found by arguments

 private:
  static std::bitset<open_count> modules_holding(std::string_view name);
  std::map<std::string, Module, std::less<>> modules_;
  UserModules user_;
  std::deque<Module> user_store_;
  std::deque<FnDef> fns_;
  std::deque<TypeDef> types_;
  std::vector<std::shared_ptr<const syntax::Tree>> trees_;
};

bool defines_constant(const syntax::Node& statement);   // NAME = e, NAME: T = e

// The functions and types that a cell defines, also those in brackets: (fn sq(x): x * x); ..
std::vector<const syntax::Node*> definitions_in(const syntax::Node& root);

// Adds a top-level statement to a module when it is a definition (fn, type_decl; in a module also a constant).
// Returns false when it is none.
struct DefinitionStore {
  std::deque<FnDef>& fns;
  std::deque<TypeDef>& types;
};
bool define(Module& module, const syntax::Node& statement, const syntax::SourcePtr& source, DefinitionStore store);

}  // namespace m31::types
