// Program: all the definitions that one session has seen, and the checker over them. A cell (a line at a prompt, -c, a script, a notebook
// cell) is checked as a whole, and only when it has no error is anything added. Pure: no
// thread, socket or file; used by one thread at a time.
//
// The standard library (share/m31, embedded; kernel/base/library.h) is parsed module by module
// when first needed. Its bodies may be `native("word")` or `host("operation")`.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "kernel/checker/describe.h"
#include "kernel/syntax/diagnostic.h"
#include "kernel/syntax/parser.h"
#include "kernel/types/core.h"

namespace m31::types {

// A space known when a program is checked.
struct SpaceShape {
  std::string name;
  std::string key;
  const Type* key_type = nullptr;
  std::vector<std::string> attributes;
  std::vector<const Type*> attribute_types;
  std::vector<std::pair<std::string, std::string>> aliases;   // former names of attributes, with their present ones
};

class ModuleLoader;                        // module_loader.h

// What becomes of a stream that is the value of a cell: a list of all its items; the same, but texts are printed one by one as they come;
// every item is a value by itself, as it comes (for front ends that write rows); likewise if the columns are known before the rows, and otherwise
// a list in parts (for CSV); always a list in parts (for JSON).
// With the last two, any value is encoded for Python (share/m31/python_calls.m31), with its lists of rows as they are or as tables.
enum class StreamValue : std::uint8_t { list, texts, rows, table, array, python_records, python_tables, last = python_tables };

// What a cell is checked against: its fibril's environment.
struct Environment {
  std::vector<std::string> capabilities;   // granted: "fs", "http", "print", ...; sorted
  std::vector<SpaceShape> spaces;          // the store's catalogue, if it was opened or is needed
  // Asked once, when a cell first names `fs`, so that a program without it opens no store. May be empty.
  std::expected<std::vector<SpaceShape>, std::string> (*load_spaces)(void* context) = nullptr;
  void* context = nullptr;
  // The sandbox around it: its name at the prompt (empty: none), and the functions that its maker put in, with their types.
  std::string sandbox;
  std::vector<std::pair<std::string, const Type*>> functions;
  // The variables of the call that `:debug` shows. The cell itself and its lambdas see them in place of those of the session.
  std::vector<std::pair<std::string, const Type*>> frame;
  // A cell is refused if it reads a variable of one of these names, or replaces any of them. They change nothing else, so they are not exported.
  std::vector<std::string> hidden_names;
  // A line that is nothing but a dotted name and `?`, or `help`, asks for help.
  bool at_prompt = false;
  bool is_last = false;                    // No cell follows it, as after a script.
  // The cell has run before, perhaps in an older release, and its session has to open. So a mistake that the checker could let pass
  // is not an error, or only one when the code runs again.
  bool is_stored = false;
  bool may_undo = true;                    // the values that `:undo` would bring back are there
  std::string cell_id;                     // what a notebook calls the cell, the same when it is edited and run again; may be empty
  StreamValue stream_value = StreamValue::texts;
  ModuleLoader* modules = nullptr;         // null: there are none but the library's
};

struct GlobalBinding {
  std::string_view symbol;
  const Type* type = nullptr;
  bool has_mark = false;                   // It was only assigned if the cell has set its `mark_of_assigned`.
};

// What the check of a cell has assumed, but its run has not done.
struct Unfinished {
  std::vector<std::string> unassigned;     // These variables are as they were before it.
  bool has_failed = false;
  auto fields() { return std::tie(unassigned, has_failed); }   // This is a stored format.
};

inline constexpr std::size_t undo_steps_max = 100;

struct Checked {
  std::vector<syntax::Diagnostic> diagnostics;      // errors, then warnings and hints
  const core::FnInstance* cell = nullptr;           // null when there are errors
  std::vector<GlobalBinding> defined;               // globals that the cell sets
  std::vector<std::string_view> forgotten;          // names that `:forget` took away before that
  std::vector<std::string> changed;                 // at a prompt: all that it defines or forgets, which `:undo` takes back
  bool undoes = false;
  bool has_finally = false;
  std::string why_no_spaces;                        // the error of load_spaces, which may be the cause of other errors
  bool ok() const { return cell != nullptr; }
};

struct KnownName {                                  // for completion
  std::string name;
  Description::Kind kind = Description::Kind::nothing;
  const Type* type = nullptr;                       // of a value
  bool is_session = false;                          // of a cell; else the library's
};

struct Foreseen {                                   // a name in a text that is not run
  std::string name;
  const Type* type = nullptr;
};

class Program {
 public:
  Program();
  ~Program();
  Program(const Program&) = delete;

  // Parses and checks `source` as the next cell. Commits its definitions only if it is right.
  Checked check(syntax::SourcePtr source, const Environment& environment);
  // Call it when the last cell that was right has ended. Returns the names that `:undo` no longer has to bring back.
  std::vector<std::string> take_back(const Unfinished& unfinished);

  // For durable sessions. Another Program that imports every cell that was right, in order, has the same instances.
  std::string export_last_cell() const;             // REQUIRES: there was one
  // Checks it as the next cell, and gives the result; a message when it is malformed or ill-typed.
  std::expected<Checked, std::string> import_cell(std::string_view exported);

  // Names for completion and nearest-name advice; types for :type.
  std::vector<std::string> names() const;
  std::vector<std::string> own_names() const;       // of cells
  // What there is to say about a name: `map`, `float.parse`, `Point`, a module's.
  Description describe(std::string_view name);
  std::string overview();                           // the modules and commands
  std::vector<KnownName> known_names();             // those of the session first: values, functions, types; by name
  // The names of `source`, were it the next cell, with their types as far as they can be told, errors or not: locals of the functions around
  // `offset`, the innermost first, then what it sets at top level. Nothing is added, and no module is loaded.
  std::vector<Foreseen> foresee(const syntax::SourcePtr& source, const Environment& environment, std::uint32_t offset,
                                std::vector<syntax::Diagnostic>* diagnostics = nullptr);
  // Functions that take a value of this type first, as describe() knows them: `map`, `duration.seconds`.
  std::vector<std::string> functions_on(const Type* type);
  // Fields of a record, declared or not, in their order.
  std::vector<Foreseen> fields_of(const Type* type);
  std::vector<std::string> attributes_of_space(std::string_view name) const;
  // Members of a module or capability; empty when it is none.
  std::vector<std::string> members(std::string_view module);
  // Code of this name that was checked: one for each set of argument types.
  std::vector<const core::FnInstance*> instances_named(std::string_view name) const;

 struct Implementation;
  Implementation& implementation() { return *implementation_; }   // See program_state.h.

 private:
  std::unique_ptr<Implementation> implementation_;
};

}  // namespace m31::types
