// Checker: one check of one cell. It owns what is known while it runs (globals, spaces, instances under way) and makes
// instances of functions: one for each set of argument types, checked in rounds.
//
// A round infers the whole body with what is known so far: estimates of the results of functions that are still being
// checked (Never at first, so that a recursive branch adds nothing) and hints about names and literals whose type
// came out wider or later than they were written. When a round learns something new it is thrown away, with its messages, and
// another one is run. Functions that call each other share their rounds: the first of them that was entered runs again until
// nothing changes. Everything found wrong in the last round is reported.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>
#include <functional>

#include "kernel/base/arena.h"
#include "kernel/checker/definitions.h"
#include "kernel/checker/library.h"
#include "kernel/checker/program.h"
#include "kernel/checker/variables.h"
#include "kernel/syntax/diagnostic.h"
#include "kernel/types/core.h"

namespace m31::types {

struct Global {
  const Type* type = nullptr;              // as the checker sees it: may be a template
  const syntax::Node* constant = nullptr;  // what it was last set to, when that is a literal of constants
  syntax::SourcePtr source;
  const syntax::Node* cell = nullptr;      // that set it last
  bool is_annotated = false;               // Its type was declared, so it is never widened.
  bool may_be_persisted = false;           // It was set in a cell that `may_have_persisted`.
  const Type* narrowed = nullptr;          // Its declared type is a union, and a later cell has assigned this part of it.
};

// What a round does about the types of empty collections that are not known yet (infer/rounds.h).
enum class Effort {
  plain,       // It skips what needs them.
  patient,     // It also looks into the functions that get them, and postpones the choice between overloads.
  operands,    // It assumes that an operand has the type of the other one.
  overloads,   // It takes the first of the overloads that fit equally well.
  empty,       // Nothing is ever added to these collections, so their elements have the type Never.
};

struct Widening {                          // of a variable (infer/widening.h)
  const Type* type = nullptr;
  syntax::Span cause;
  bool is_of_earlier_cell = false;
};

class Inference;
using ResultRewrite = std::function<core::Expr*(Inference&, const core::Expr&)>;   // It may return null.

struct Instance {
  core::FnInstance* core = nullptr;
  const FnDef* def = nullptr;              // or a template's lambda, or neither: a cell
  const Template* lambda = nullptr;
  Context context;                         // what its code sees
  std::vector<const Type*> params;         // as the checker sees them
  const Type* forced_out = nullptr;        // what PARENT of the fibril that runs it takes, when that is wider than its own
  ResultRewrite rewrite_result;            // See Checker::instantiate_again.
  bool keeps_result = false;               // See Checker::with_result.
  // what is known of it
  const Type* result = nullptr;
  const Type* in = nullptr;                // Never: nothing is received
  const Type* out = nullptr;               // what is sent, without the result
  bool uses_parent = false;
  bool drops_result = false;               // It discards the value of a final `if` without `else`.
  bool is_closure = false;                 // It is the code of a value with a fn type.
  // state of checking
  enum class State { fresh, running, provisional, done } state = State::fresh;
  std::size_t depth = 0, low = 0;
  bool changed = false;                    // a round gave other estimates
  std::unordered_map<std::string, const Type*> name_hints;
  std::unordered_map<const syntax::Node*, const Type*> literal_hints;
  struct Hints {
    std::unordered_map<std::string, const Type*> names;
    std::unordered_map<const syntax::Node*, const Type*> literals;
  };
  std::optional<Hints> plain_hints;        // as they were before the first widening or greater effort
  std::map<std::string, Widening, std::less<>> widened;
  Effort effort = Effort::plain;
  bool is_probe = false;                   // It is checked only to find the unknown parts of its parameters' types.
  const Type* in_hint = nullptr;
  std::set<std::pair<const syntax::Node*, std::string>> unsettled;   // the head of a loop, and a place that a call in it changes
  std::set<const syntax::Node*> ifs_with_values;                     // They end it and have no `else`, but are no statements.
  // of the last round
  std::vector<syntax::Diagnostic> diagnostics;
  std::map<std::size_t, const Type*> wider_arguments;   // It needs these types for its untyped `var` parameters.
  std::vector<Instance*> uses;             // called, spawned or made into a value
  std::vector<Instance*> boxed;            // of these, what only runs in sandboxes: it reaches what they grant
  std::vector<Instance*> also_checked;     // nothing calls them
  std::vector<Instance*> checked_again;    // of cells before: what they depend on is another now
  std::map<std::string, const Type*> globals;
  std::set<std::string> effects;
  std::string named_calls;                 // what fingerprints leave out: which parameter a named argument is, which addition a name
  // who asked for it first
  Instance* user = nullptr;
  syntax::SourcePtr used_in;
  syntax::Span used_at;
  std::string shown;                       // main(String)
  // Before the checker makes its body by itself, which is done in one round.
  void begin_made() {
    low = SIZE_MAX;
    diagnostics.clear();
    uses.clear();
    globals.clear();
    effects.clear();
  }
};

// A function of the session or of a user's module as a cell used it: checked again when what it depends on is replaced.
struct UsedInstance {
  const FnDef* def = nullptr;
  std::vector<const Type*> params;
  TypeArgs type_args;
};

class Checker {
 public:
  // The definitions of `session` are those before the cell; `globals` and `spaces` likewise.
  Checker(Arena& arena, Library& library, Module& session, std::map<std::string, Global, std::less<>>& globals,
          std::vector<SpaceShape>& spaces, std::unordered_map<std::string, Template*>& templates,
          std::deque<Template>& template_store, const Environment& environment);
  ~Checker();

  // The cell of `root`; gives its instance (its messages are in diagnostics()).
  Instance* check_cell(const syntax::Node& root, const syntax::SourcePtr& source);
  // After check_cell: identities, effects, globals; all instances that it reaches.
  void finish(Instance& cell);
  std::vector<syntax::Diagnostic> diagnostics() const;
  std::vector<UsedInstance> used() const;  // after check_cell: generic ones that the cell reaches
  const Type* as_now(const Type* type);    // with the session's types of today in the place of those that they replaced

  struct Use {                             // where an instance is asked for
    Instance* by = nullptr;
    syntax::SourcePtr source;
    syntax::Span span;
  };
  // The instance of `def` for parameters of these types (captures after them). Its estimates are set, its code only when all is done.
  Instance* instantiate(const FnDef& def, std::vector<const Type*> params, const TypeArgs& type_args, const Type* forced_out,
                        const Use& use);
  Instance* instantiate(const Template& lambda, std::vector<const Type*> params, const Type* forced_out, const Use& use);
  // Returns a second instance of the same function, whose last expression is rewritten. `form` names the rewrite.
  Instance* instantiate_again(const Instance& first, const std::string& form, ResultRewrite rewrite, const Use& use);
  // Returns a second instance of a function that drops its result, in which it has that result. Null gives null.
  Instance* with_result(const Instance* first, const Use& use);
  Instance& instance_of(const core::FnInstance* function);   // REQUIRES: this checker has made it.
  // A made-up instance around others (conversion of templates to closures, results to messages).
  Instance* synthesize(std::string key, std::string name, const Use& use);

  const Template* intern(Template made);
  void complete(const Type* named);        // constructors of a declared type's instance
  TypeDef* type_def_of(const TypeDecl* decl) const;
  void load_errors();
  void begin_cell_round();                 // forgets what an earlier round of the cell set
  bool granted(std::string_view capability) const;
  bool was_checked(const FnDef& def) const; // there is an instance of it
  // What its code uses, for parameters of the types that it declares, else Any (describe.cc); sorted.
  std::vector<std::string> effects_of(const FnDef& def);
  void know_spaces();                      // asks the environment once
  const std::string& why_no_spaces() const { return why_no_spaces_; }
  const syntax::Node* cell_root() const { return cell_root_; }   // null if no cell is being checked
  const std::vector<SpaceShape>& spaces_before_cell() const { return spaces_before_; }

  Arena& arena;
  // These two have the typed code, and end with the check (kept_code.h).
  Arena code_arena;
  std::deque<core::FnInstance> core_instances;
  Library& library;
  Module& session;
  std::map<std::string, Global, std::less<>>& globals;
  std::vector<SpaceShape>& spaces;
  Variables vars;
  const Environment& environment;
  std::unordered_set<const TypeDef*> too_large;   // abbreviations of types that are
  bool has_too_many = false;               // instances of functions
  bool said_too_many = false;
  static constexpr std::size_t instances_max = 20'000;
  std::vector<std::string> too_deep;       // chain of instances that nest without end, once found
  std::unordered_map<const TypeDecl*, TypeDef*> type_defs;
  std::vector<const ConstDef*> constants_under_way;   // from the first that is read to the innermost
  std::deque<FnDef> nested_fns;
  std::deque<LocalFns> local_fns;
  std::map<std::string, const syntax::Node*, std::less<>> empty_globals;   // stand for the literals of cells before
  // What sandboxes got from their makers, by name: of cells before too, and those of this cell.
  std::map<std::string, const Type*, std::less<>>* environment_functions = nullptr;
  std::set<std::string> environment_functions_of_cell;
  const Type* last_result = nullptr;       // of `_` after this cell, if it sets it
  bool may_have_persisted = false;         // The cell has called `sys.persist`, or read a global that may hold its result.
  bool has_finally = false;                // The cell, or a function that it calls, has written such a block.
  bool redefines = false;                  // the cell replaces a function, type or module
  std::vector<std::string_view> forgotten; // by the cell's `:forget`
  const std::vector<UsedInstance>* used_before = nullptr;   // by cells before
  std::vector<Module*> new_modules;        // that the cell's imports brought
  std::vector<std::string> defined;        // globals that the cell sets, in order, each once
  void note_defined(std::string_view name);
  std::set<std::string, std::less<>> marked;   // of these, the ones whose assignments leave a mark (cell_marks.h)
  void note_retyped(const std::string& name);  // The functions that read this variable have to be checked again.
  // In this round of the cell, a function has read a top-level variable whose type was not fully known; it has failed, too.
  bool open_global_read = false, open_global_failed = false;
  Effort cell_effort() const { return cell_ ? cell_->effort : Effort::plain; }
  // By lambda or body of a nested function: the locals that it would capture if they had a type.
  std::unordered_map<const syntax::Node*, std::vector<std::string>> untyped_captures;

 private:
  friend class Inference;
  void run(Instance& instance);
  void round(Instance& instance);
  Instance* find_or_make(const std::string& key);
  Instance* ensure_checked(Instance& instance, const Use& use);

  std::unordered_map<std::string, Template*>& templates_;
  std::deque<Template>& template_store_;
  std::deque<Instance> instances_;
  std::vector<Instance*> provisional_;  // It has all that are in this state, and may have some that no longer are.
  std::unordered_map<std::string, Instance*> by_key_;
  std::vector<Instance*> stack_;
  const syntax::Node* cell_root_ = nullptr;
  std::unordered_set<const syntax::Node*> cell_definitions_;
  Instance* cell_ = nullptr;
  unsigned retypings_ = 0;                 // It is a part of the key of each instance.
  std::unordered_set<std::string> defined_names_;
  bool spaces_asked_ = false;
  std::string why_no_spaces_;
  std::map<std::string, Global, std::less<>> globals_before_;
  std::vector<SpaceShape> spaces_before_;
  CompleteScope complete_scope_;
};

// A key from types: process-local, short.
void add_type_key(std::string& key, const Type* type);

}  // namespace m31::types
