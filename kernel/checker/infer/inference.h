// Inference: one round over the body of one instance (checker.h). It reads the tree forwards once, finds types and emits typed core
// at the same time; types that are found later (of empty literals) are filled in at the end of the round.
//
// Where something is wrong it reports and goes on with a value of type Never, which goes with everything, so that one mistake gives
// one message. Methods stand in the file that their section names.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "kernel/checker/advice.h"
#include "kernel/checker/checker.h"
#include "kernel/checker/describe.h"
#include "kernel/checker/infer/inference_parts.h"
#include "kernel/checker/reporter.h"

namespace m31::types {

// The member of `expected` (a type, a union or null) that is of this kind; null where there is none, or more than one.
const Type* member_of_kind(const Type* expected, TypeKind kind);

class Inference {
 public:
  Inference(Checker& checker, Instance& instance);
  void run_fn(const FnDef& def);
  void run_lambda(const Template& lambda);
  void run_cell(const syntax::Node& root);
  void run_made(const std::function<Expr*(Inference&)>& body);
  bool learned = false;                    // a hint was added: another round
  std::map<std::string, Widening> widenings;   // that this round has found necessary
  std::unordered_map<const Expr*, std::vector<WrittenPart>> written_parts;   // of strings, which may yet become Code (code_values.h)
  unsigned hidden_names = 0;               // so many locals that no program names were made

  using Node = syntax::Node;
  using Kind = syntax::Kind;
  using Span = syntax::Span;

  // ---- emit.cc: making core
  Expr* make(Op op, const Type* type, Span span, std::initializer_list<Expr*> kids = {});
  Expr* make_with(Op op, const Type* type, Span span, const std::vector<Expr*>& kids);
  Expr* prim(Prim op, const Type* type, Span span, std::initializer_list<Expr*> kids);
  Expr* string_const(std::string_view text, Span span);
  Expr* int_const(std::int64_t value, Span span);
  Expr* bool_const(bool value, Span span);
  Expr* none_const(Span span);
  Expr* read_local(std::uint32_t local, const Type* type, Span span);
  Expr* read_field(Expr* record, std::size_t index, const Type* type);
  Expr* set_local(std::uint32_t local, Expr* value, Span span);
  Expr* block_of(const std::vector<Expr*>& kids, Span span);
  Expr* native(std::string_view word, const Type* type, Span span, std::initializer_list<Expr*> kids);
  Expr* concat_lists(Expr* a, Expr* b, Span span);
  Expr* merge_maps(Expr* a, Expr* b, Span span);
  Expr* host(std::string_view operation, const Type* type, Span span, const std::vector<Expr*>& kids);
  Expr* poison(Span span);                  // It stands for a mistake, so no accepted program may reach it.
  Expr* unreachable(Span span);             // The types show that it never runs.
  Expr* too_large_type(Span span);          // says so
  Expr* too_many_functions(Span span, const std::string& called);   // says so, once in a program
  static bool is_poison(const Expr* expr) { return expr->op == Op::none && expr->type->kind == TypeKind::never; }
  Expr* if_expr(Expr* condition, Expr* then, Expr* otherwise, const Type* type, Span span);
  Expr* copy_to_temp(Expr* value, std::uint32_t& local);   // set_local of a fresh local; an expression of type none
  std::uint32_t fresh_local(const Type* type, std::string_view name = {});
  void finish_core(Expr* body);
  static bool is_int_literal(const Expr* expr);

  // ---- These report an error through `reporter`, and return the value with which the inference goes on.
  Expr* error(Span span, std::string message, std::string advice = {}, std::vector<syntax::Edit> edits = {});
  Expr* error_rewrite(Span span, std::string message, Span at, std::string text, std::string_view more = {});
  Expr* unknown_name(std::string_view name, Span span, std::string_view what, const std::vector<std::string>& candidates);
  std::string show(const Type* type) const { return vars.show(type); }

  // ---- infer_expr.cc
  Expr* infer(const Node& node, const Type* expected = nullptr, bool wanted = true);
  Expr* infer_node(const Node& node, const Type* expected, bool wanted);
  std::vector<Expr*>::iterator leaving_since(std::size_t mark);   // in evaluated_: the first part that never gives a value
  Expr* with_element_types(const Node& node, Expr* value);
  Expr* infer_as(const Node& node, const Type* type, std::string_view what = {});   // infers and converts
  Expr* infer_name(const Node& node);
  Expr* infer_member(const Node& node);
  Expr* member_of(Expr* object, std::string_view name, const Node& node, Span name_span);
  const Type* field_of_either(const Type* type, std::string_view name);
  Expr* part_of_either(Expr* object, std::string_view name, Span span);
  Expr* infer_safe(const Node& node);
  Expr* infer_index(const Node& node);
  Expr* infer_slice(const Node& node);
  Expr* infer_interpolation(const Node& node);
  Expr* infer_tuple(const Node& node, const Type* expected);
  Expr* infer_list(const Node& node, const Type* expected);
  Expr* infer_map(const Node& node, const Type* expected);
  Expr* infer_record(const Node& node, const Type* expected);
  Expr* infer_comprehension(const Node& node, const Type* expected);
  Expr* infer_range(const Node& node);
  Expr* infer_lambda(const Node& node, const Node* made_for = nullptr, std::string_view variant = {});   // If the checker has generated the lambda, `made_for` is the node that the user wrote.
  Expr* infer_move(const Node& node);
  Expr* template_value(Template made, Span span);
  std::vector<Capture> captures_of(const Node& body, const std::vector<std::string_view>& bound);
  Expr* qualified(const Qualifier& qualifier, std::string_view name, const Node& node, Span name_span);
  Qualifier qualifier_of(const Node& node);

  // ---- constants.cc
  Expr* constant(Module& module, const ConstDef& def, Span span);
  Expr* constant_value(Module& module, const ConstDef& def);
  Instance* constant_maker(Module& module, const ConstDef& def, const Checker::Use& use);
  bool is_kept(const Type* type);
  bool says_constant(const Node& target);

  // ---- operators.cc
  Expr* infer_binary(const Node& node);
  Expr* infer_unary(const Node& node);
  Expr* infer_chain(const Node& node);
  Expr* infer_or_none(const syntax::Node& expression, syntax::Span span);
  Expr* infer_coalesce(const Node& node);
  Expr* binary(std::string_view op, Expr* left, Expr* right, const Node& node, Span span);
  Expr* field_fn_operand(std::string_view op, Expr* left, Expr* right, Span span);   // null: there is none
  Expr* binary_any(std::string_view op, Expr* left, Expr* right, const Node& node, Span span);
  Expr* compare(std::string_view op, Expr* left, Expr* right, const Node& node, Span span);
  Expr* declared_equality(std::string_view op, Expr* left, Expr* right, const Node& node, Span span);
  Expr* equality(bool equal, Expr* left, Expr* right, Span span);
  Expr* contains(Expr* item, Expr* container, Span span);
  Expr* condition(const Node& node) { return as_condition(infer(node), node); }
  Expr* as_condition(Expr* value, const Node& node);

  // ---- convert.cc: unions, Any, conversions
  Expr* coerce(Expr* value, const Type* to, Span span, std::string_view what = {});
  bool converts(Expr* value, const Type* to);          // without converting parts (nothing is bound)
  Expr* try_coerce(Expr* value, const Type* to);       // null when it does not convert
  // A template as a closure; `ways`: of one that goes into an Any.
  Expr* close(Expr* value, const Type* fn_type, Span span, const std::vector<HeldWay>& ways = {});
  const Type* join(const Type* a, const Type* b);      // the type of a value that is one of the two
  const Type* join_all(std::vector<Expr*>& values, Span span, bool mixes = true);   // and converts them
  void functions_into_any(std::vector<Expr*>& values);
  bool settle_functions(std::vector<Expr*>& values);
  const Type* own_fn_type(const Template& made, Span span);
  const Type* type_spelt_by(const Type* value);
  const Type* known(const Type* type, Span span);      // resolved; Never (and another round, or a message) when not known yet

  // ---- mixed_numbers.cc: Int and Float together
  Expr* to_float(Expr* value, Span span);
  static constexpr std::int64_t written_as_int = 1;   // the `index` of a Float constant that to_float has made
  static bool has_int_for_float(const Type* from, const Type* to);
  Expr* union_to_float(Expr* value, const Type* to, Span span);
  const Type* mixed_numbers(const std::vector<const Type*>& types) const;
  const Type* join_types(const std::vector<const Type*>& types);   // of values that stand beside each other
  static bool equal_as_numbers(const Type* a, const Type* b);
  bool fits_as_floats(const Expr* literal, const Type* to) const;
  Expr* literal_to_floats(const Expr* literal, const Type* to, Span span);
  bool holds_floats_after_all(const Type* container);
  Expr* floats_of(Expr* list);
  Expr* list_to_floats(Expr* list, const Type* to);
  Expr* call_with_numbers_inside(const Callable& callable, const std::vector<Arg>& args, const Node& node, Span name_span);
  Expr* compare_numbers(std::string_view op, Expr* left, Expr* right, Span span);
  Expr* binary_of_either(std::string_view op, Expr* left, Expr* right, const Node& node, Span span);

  // ---- infer_stmt.cc
  Expr* infer_block(const Node& node, const Type* expected, bool wanted);
  Expr* infer_assign(const Node& node);
  Expr* change_list(Var& var, std::string_view word, std::vector<Expr*> operands, Span span);
  Expr* in_place(Var& var, const Node& assignment, const Expr* value);
  std::vector<const Node*> values_assigned(std::string_view name);   // as written in its function, or in the cell that set it last
  Expr* as_declared(Expr* value, const Type* declared, Span span);
  Expr* infer_multi_assign(const Node& node);
  Expr* infer_typed_assign(const Node& node);
  Expr* assign_name(std::string_view name, Span span, Expr* value, const Node* value_node, const Type* declared);
  Expr* infer_if(const Node& node, const Type* expected, bool wanted);
  Expr* infer_for(const Node& node);
  Expr* infer_while(const Node& node);
  Expr* infer_try(const Node& node, const Type* expected, bool wanted);
  Expr* infer_return(const Node& node);
  Expr* infer_raise(const Node& node);
  Expr* infer_assert(const Node& node);
  Expr* infer_import(const Node& node);
  Expr* infer_nested_fns(const std::vector<const Node*>& nodes);
  void check_moved_again(const Flow& before);
  Expr* infer_command(const Node& node);
  Expr* loop_over(const Node& iterable, const Node* pattern, Span span, const std::function<Expr*()>& body, const Node* repeated = nullptr);

  // ---- unpack.cc: one value for several names
  Expr* unpack(Expr* list, std::size_t count, Span span);   // a List or an Any as a tuple, checked when it runs
  std::size_t arguments_needed(const Type* function);       // at least; 0 of what is no function
  Expr* apply_spread(Expr* callee, std::vector<Arg> args, const Node& node, Span callee_span);   // null: it takes them as they are
  Expr* call_with_entries(const Callable& callable, std::vector<Arg> args, const Node& node, Span name_span);   // null: none are wanted

  // ---- library_collections.cc: Set, and ranges with steps
  Expr* make_set(std::vector<Arg> args, const Node& node, Span name_span);
  Expr* empty_of(const Type* collection, Span span);
  Expr* map_of_set(Expr* set);             // a Map with them as its keys
  static bool is_steps(const Type* type);
  Expr* loop_over_steps(Expr* steps, const std::function<Expr*(Access)>& body, Span span);
  Expr* call_with_lists(const Callable& callable, std::vector<Arg> args, const Node& node, Span name_span);   // null: there is neither

  // ---- display.cc
  Expr* display(Expr* value, Span span);

  // ---- redefinitions.cc
  void check_defined_twice(const std::vector<const Node*>& definitions);
  void check_older_overloads(const FnDef& def);
  Expr* infer_forget(const Node& node);
  std::string about_old_type(const Type* type) const;        // advice for a value of a type that was declared anew; else empty
  const TypeDef* replaced_type_in(const Type* type) const;   // the declaration that has taken the place of a part of it; null: none

  // ---- unused_values.cc
  void note_unused(const Node& statement, const Expr* value, bool is_last, bool writes);
  bool may_be_statement(const Node& node) const;
  void check_missing_else(const Node& node, std::size_t first_unused);
  bool needs_dropped_result(const Instance& callee, const Node& call);
  void check_unused_values();

  // ---- unseen_writes.cc
  void check_captured_writes();
  void check_shadowing_writes();

  // ---- infer_match.cc
  Expr* infer_match(const Node& node, const Type* expected, bool wanted);

  // ---- pattern_views.cc
  Expr* narrowed(const Access& subject, const Type* to, Access& part, Span span);
  Views views_of(const Access& subject, const std::vector<const Type*>& members, Span span);
  Access part_of(const Views& views, const std::function<const Type*(const Type* of)>& type_of,
                 const std::function<Expr*(const std::function<Expr*()>& whole, const Type* of, const Type* part)>& make_part, Span span,
                 bool mixes = false);

  // ---- narrow.cc
  static std::string key_of(const Var& var);
  std::optional<Path> path_of(const Node& place);
  const Type* fact_of(const std::string& key, const Type* declared) const;
  Expr* as_known(Expr* value, const std::string& key, Span span);
  Expr* read_known(Var& var, Span span);
  void learn(const Path& path, const Type* type);
  void assume(const Node& condition, bool truth);
  void forget(std::string_view path);
  void forget_changed(const Node& place);
  void forget_assigned(const Node& node);
  void enter_loop(const Node& head, Span span);
  void leave_loop();
  bool is_none_test_decided(const Node& operand, const Type* type);

  // ---- infer_call.cc
  Expr* infer_call(const Node& node);
  Expr* infer_method_call(const Node& node);
  Expr* infer_pipe(const Node& node);
  std::vector<Arg> args_of(const Node& node, std::size_t first);
  Expr* call_name(std::string_view name, std::vector<Arg> args, const Node& node, Span name_span);
  Expr* call_method(std::string_view name, Expr* object, const Node* object_node, std::vector<Arg> rest, const Node& node, Span name_span);
  Expr* call_qualified(const Qualifier& qualifier, std::string_view name, std::vector<Arg> args, const Node& node, Span name_span);
  Expr* apply(Expr* callee, std::vector<Arg> args, const Node& node, Span callee_span);
  Expr* apply_template(Expr* callee, const Template& called, std::vector<Arg> args, const Node& node, Span callee_span);
  Expr* apply_constructor(TypeDef& def, std::uint32_t index, Module& module, std::vector<Arg> args, const Node& node, Span span);
  void warn_of_braces(Span span);
  void warn_of_file_name(std::string_view word, const std::vector<Arg>& args);
  Expr* print(std::vector<Arg> args, const Node& node);
  Expr* value_of(Arg& arg, const Type* expected = nullptr);
  bool is_callable(const Type* type);

  // ---- overload.cc
  Callable functions_named(std::string_view name, const Context& context, Module* qualifier, const std::vector<Arg>& args);
  Expr* call_overloads(const Callable& callable, std::vector<Arg>& args, const Node& node, Span name_span);
  // `mixes`: an Int fits a Float, also one that is no literal.
  std::optional<Match> match(const FnDef& def, std::vector<Arg>& args, std::string* why, bool mixes = false);
  bool binds_last(const Match& match, const Expr* value, const Type* param) const;
  Expr* call_match(const Match& match, std::vector<Arg>& args, const Node& node, Span name_span);
  Expr* emit_call(const FnDef& def, const std::vector<Expr*>& values, const TypeArgs& type_args, const Node& node, Span name_span);
  Expr* call_per_member(const Callable& callable, std::vector<Arg>& args, const Node& node, Span name_span);
  std::vector<const Type*> param_types(const FnDef& def, TypeArgs& type_args);
  std::string describe(const FnDef& def) const;
  Module* module_of(const Type* type);
  Expr* call_instance(Instance* callee, const std::vector<Expr*>& args, Span span);

  // ---- foreign_habits.cc: what parses, and is another language's. Null: it is none of that; else it was said
  Expr* habit_of_others(std::string_view name, const std::vector<Arg>& args, const Node& node, Span name_span);
  Expr* function_first(const Callable& callable, std::vector<Arg>& args, const Node& node, Span name_span);
  Expr* foreign_function(std::string_view name, std::vector<Arg>& args, const Node& node, Span name_span);
  Expr* foreign_namespace(const Node& call, Span name_span);
  Expr* missing_lambda(std::string_view word, const std::vector<Arg>& args);
  const Node* foreign_assignment(const Node& statement);   // what is checked in its place
  bool is_unknown(const Node& name);

  // ---- defaults.cc
  void fill_defaults(const FnDef& def, const std::vector<const Type*>& types, std::vector<Expr*>& values, std::vector<Expr*>& before, const Node& node);
  void fill_defaults(const std::vector<ParamDef>& params, const Context& where, std::vector<Var*> visible, const std::vector<const Type*>& types,
                     std::vector<Expr*>& values, std::vector<Expr*>& before, const Node& node);
  Instance* check_with_defaults(FnDef& def, const Node& statement);   // null: its parameters do not tell all that it takes

  // ---- places.cc
  std::optional<PlaceUse> place_of(const Node& node, bool for_change);
  Expr* assign_place(const Node& target, std::string_view op, const Node& value_node);
  Expr* modify(PlaceUse& place, Span span, const std::function<Expr*(std::uint32_t hole)>& body);
  Expr* set_place(PlaceUse& place, Expr* value, Span span);
  Expr* modify_inside_any(PlaceUse place, Span span, bool reads, const std::function<Expr*(std::uint32_t hole)>& body);
  core::Place* make_place(const PlaceUse& place);
  void note_change(Var& var, Span span, std::uint32_t root);
  void note_write(const Var& var, Span span) { writes_.push_back({&var, span, loops_}); }
  void check_changes();

  // ---- spawn.cc
  Expr* infer_spawn(const Node& node);
  Expr* spawn_written(const Node& node, std::vector<Arg> args, Expr* wish);
  // `box`: a sandbox to run in, or the name or label of a node to run on.
  // Of all three: in `box`, when it is not null.
  Expr* call_spawn(std::vector<Arg> args, const Node& node, Expr* box = nullptr);
  Expr* spawn_call(const Node& callee, std::vector<Arg> args, const Node& node, Expr* box = nullptr);
  Expr* spawn_value(Expr* callee, std::vector<Arg> args, const Node& node, Span callee_span, Expr* box = nullptr);
  Expr* parent_call(std::string_view name, std::vector<Arg> args, const Node& node, Span name_span);
  Expr* infer_select(const Node& node, const Type* expected, bool wanted);
  Expr* parent_end(std::uint32_t which, Span span);
  void use_parent_of(Instance* callee, Span span);

  // ---- sandbox.cc
  Expr* sandbox(std::vector<Arg> args, const Node& node, Span name_span);
  std::optional<Granted> granted_by(const Node& field);
  std::optional<Granted> granted_function(const Node& field, Granted granted);
  struct LimitGiven {
    std::string_view name;
    Span span;
    const Node* value;
  };
  bool read_limits(std::span<const LimitGiven> given, Span span, std::vector<Expr*>& kids);
  Expr* sandbox_quota(std::vector<Arg>& args, const Node& node);
  const Type* environment_function(std::string_view name);   // null: there is none of this name, or another meaning hides it
  Expr* call_environment(std::string_view name, const Type* fn, std::vector<Arg>& args, const Node& node, Span name_span);

  // ---- sandbox_use.cc
  static bool is_sandbox_method(std::string_view name);
  Expr* call_sandbox(std::string_view name, Expr* box, std::vector<Arg> args, const Node& node, Span name_span);
  Expr* sandbox_on(Expr* box, std::vector<Arg>& args, const Node& node, Span name_span);
  Expr* enter_sandbox(std::vector<Arg>& args, const Node& node);   // :enter box
  void check_boxes();
  void check_cell_reach();
  void check_reach(const Instance& what, std::span<const std::string_view> names, const std::string& whose, Span span,
                   bool is_told_where_named);    // capabilities are: an environment that is no sandbox

  // ---- spaces.cc
  Expr* call_fs(std::string_view name, std::vector<Arg>& args, const Node& node, Span name_span);   // null: no operation of its own
  Expr* fs_add_space(std::vector<Arg>& args, const Node& node);
  // `finish` makes the call instead, of the arguments that name the record or the conditions, and the type of the records (Any: not known).
  Expr* fs_record(std::string_view name, std::vector<Arg>& args, const Node& node,
                  const std::function<Expr*(std::vector<Expr*>, const Type*)>& finish = {});
  Expr* fs_space(std::vector<Arg>& args, const Node& node);
  // space_filter.cc
  static bool has_store_ranges(const Type* type);
  void add_store_condition(std::vector<Expr*>& kids, std::string_view attribute, std::string_view sign, Expr* value);
  void note_space_filter(const std::vector<Arg>& args, const Node& call);
  void narrow_spaces(const Node& consumer, const Expr& value);
  const Node* constant_of(const Node& node, syntax::SourcePtr& source);

  // ---- effects.cc
  bool use_capability(std::string_view name, Span span);
  static bool is_capability(std::string_view name);
  // Programs often call a module or a constant `db`, so theirs hides that capability.
  static bool may_be_hidden(std::string_view capability) { return capability == "db"; }
  void check_uses(const FnDef& def);
  static std::map<std::string, std::vector<const Instance*>> reached_effects(const Instance& of, bool enters_closures = true);
  void check_params(const Node& fn);
  void check_names(const Node& fn);
  // modules.cc
  void check_module(Module& module);
  void check_if_typed(FnDef& def, const Node& statement);   // though nothing calls it
  void check_type_decl(const Node& decl);

  // ---- type_exprs.cc
  // Returns Never if the type, or any part of it, is not known.
  const Type* resolve_type(const Node& node, const Context& context, const TypeArgs& type_args, bool report = true);
  const Type* resolve_parts(const Node& node, const Context& context, const TypeArgs& type_args, bool report);
  const Type* named_type(std::string_view name, std::vector<const Type*> args, const Context& context, const TypeArgs& type_args,
                         Span span, bool report);
  TypeDef* find_type(std::string_view name, const Context& context);
  bool find_constructor(std::string_view name, const Context& context, ConstructorDef& found, Module*& module);
  const Type* type_of_expr(const Node& node);             // null when the expression is no type; nothing is reported
  bool is_generic_type(const Node& node);                 // List, Map, or a declared one with parameters
  bool report_unknown_type(const Node& node, bool is_type_argument = false);   // of an expression that is no type; false when no name in it is to blame
  const Type* library_type(std::string_view module, std::string_view name);   // REQUIRES: the library declares it, without parameters
  const Type* instance_of(TypeDef& def, const std::vector<const Type*>& args);

  // ---- reflect.cc
  bool is_reflection(std::string_view name) const;       // help, reflect, explain, unless the program has its own
  Expr* reflection(std::string_view name, std::vector<Arg> args, const Node& node);
  static bool is_shell_word(std::string_view name);      // shell.type, shell.effects, ..
  Description described(const Node& node, std::vector<const FnDef*>* defs);
  std::vector<std::string> methods_of(const Type* type);
  Expr* text_list(const std::vector<std::string>& texts, Span span);
  Expr* record_value(const std::vector<std::pair<std::string_view, Expr*>>& fields, Span span);
  Expr* named_types(const std::vector<std::pair<std::string, std::string>>& all, Span span);
  Expr* reflect(std::vector<Arg> args, const Node& node);
  Expr* help(std::vector<Arg> args, const Node& node);
  Expr* shell_word(std::string_view name, std::vector<Arg> args, const Node& node);
  Expr* print_text(std::string_view text, Span span);
  Expr* tell(std::string_view operation, Expr* text, Span span);

  // ---- pushdown.cc
  struct Trial {                           // of an expression and all that it calls
    const Type* type = nullptr;
    bool has_errors = false, has_effects = false;
    std::set<std::string> effects;
    std::vector<const Type*> globals;
  };
  Trial try_inferring(const std::function<Expr*()>& step);   // and forgets what it has found
  Expr* push_down(const Node& chain);      // null: its last word runs here
  bool is_remote_files(const Node& node);
  bool hides_operation(std::string_view name);

  // ---- explain.cc
  Expr* explain(std::vector<Arg> args, const Node& node);
  Expr* explained_source(Expr* value, Span span);

  // ---- dynamic.cc
  Expr* any_word(std::string_view word, const Type* type, Span span, std::initializer_list<Expr*> kids);
  static bool holds_any(const Type* type);                       // an Any inside
  static bool may_be(const Type* from, const Type* to);         // with Any inside: that may be seen when it runs
  Expr* fits_any(const Access& subject, const Type* to, Access& part, Span span);
  void fill_with_any(const Type* type, bool keys);               // what is not known of it; also what the keys of maps are
  void bind_dynamic(const Match& match, const std::vector<Arg>& args, const std::vector<const Type*>& types);
  Choice any_choice(const Match& fit, const std::vector<Arg>& args, const std::vector<std::uint32_t>& locals,
                    const std::vector<const Type*>& known_types, const Node& node, Span name_span, bool report);
  Expr* any_call(const Callable& callable, std::vector<Arg>& args, const Node& node, Span name_span, const AnyCall& how = {});
  Expr* refused_call(const Callable& callable, const std::vector<Arg>& args, const std::vector<std::uint32_t>& locals,
                     const std::vector<Choice>& choices, const Node& node);
  Expr* call_with_any_inside(const Callable& callable, std::vector<Arg>& args, const Node& node, Span name_span);   // null: none takes them

  // ---- dynamic_call.cc: functions in an Any
  Expr* call_held(Expr* callee, std::vector<Arg> args, const Node& node, Span callee_span);
  Expr* bind_held(Expr* callee, std::vector<Arg>& args, Span span);
  const Type* type_of_held(const Type* declared);
  std::vector<HeldWay> ways_of_held(const Template& made, Span span);
  void add_ways(Instance& closure, const Template& called, const Type* fn_type, const std::vector<HeldWay>& ways, Span span);
  bool add_way_entry(core::Way& to, Instance& closure, const Template& called, const HeldWay& way, std::size_t number, Span span);
  Expr* close_as_held(Expr* value, Span span);
  Expr* close_within(Expr* value, Span span);
  bool holds_template(const Type* type);
  void add_dynamic_entry(Instance& closure, const Type* fn_type, Span span);

  // ---- data_words.cc: data(text)
  const Type* constructing_types();                       // the declared types that its text may construct, as a tuple
  Expr* read_data(Expr* text, const Type* wanted, Span span);
  // What words over rows take in place of a function or a type: `to` is a rows.Field or a rows.Example.
  Expr* row_argument(Expr* value, const Type* to, Span span);
  bool is_row_argument(const Type* from, const Type* to) const;
  bool are_rows_to_check(const Expr& value, const Type* to) const;

  Expr* as_last_result(Expr* value);
  Expr* key_fields(const Type* function, Span span);

  // A word of the library.
  Expr* call_word(std::string_view word, const std::vector<Expr*>& values, Span span, std::string_view module = {});
  // `value` as the next item of the stream that this function is.
  Expr* give(Expr* value, Span span);

  // ---- fuse.cc: words over temporaries
  Expr* fuse(Expr* call);
  Expr* as_stream(Expr* list);
  Expr* loop_over_pieces(Expr* list, const std::function<Expr*(Access)>& body, Span span);

  // ---- names
  Var* lookup(std::string_view name);
  std::vector<std::string> names_in_scope() const;
  Var* declare(std::string_view name, const Type* type, Span span, Var::Origin origin);
  Expr* read_var(Var& var, Span span);
  Expr* read_global(const std::string& symbol, const Global& global, Span span);
  Var* declare_global(std::string_view name, const Type* type, Span span);
  const Scope& innermost_scope() const { return scopes_.back(); }
  std::size_t push_scope();
  void pop_scope(std::size_t mark);
  Flow join_flow(const Flow& a, const Flow& b) const;
  bool is_assigned(const Var& var) const;
  bool has_value(Var& var) const;          // It is assigned, or has the value of an earlier cell.
  void set_assigned(const Var& var);
  void set_result(Expr* body, const Type* declared);
  const Type* type_of_earlier_empty(const std::string& name, const Type* empty);
  bool is_top_level() const { return is_cell_ && lambda_depth_ == 0; }
  void check_again(const Node& root);
  void begin_params(const std::vector<ParamDef>& params, const std::vector<Capture>& captures);

  Checker& checker;
  Instance& instance;
  Variables& vars;
  Context context;                         // of the code being read: changes for defaults and constants of other modules
  core::FnInstance& core_fn;
  Reporter reporter;
  // Of a call that may or may not give what has a default: the value of that parameter, or the default.
  std::function<Expr*(std::size_t param, Expr* fallback)> or_default;

 private:
  struct Unknown {
    Span span;
    std::string message, advice;
  };
  struct Write {                           // of a variable or a part of it
    const Var* var;
    Span span;
    std::vector<std::uint32_t> loops;      // as loops_
  };
  struct Unused {                          // a statement whose value nobody takes
    const Node* node;
    const Expr* value;
    bool is_last;                          // in its block
    bool has_purpose;                      // it changes a variable, or stands in a `try` for what it may raise
    const Node* unchanged = nullptr;       // the variable that it seems to change
  };
  std::vector<Unused> unused_;
  unsigned try_depth_ = 0;
  std::vector<Write> writes_;              // in the order of the text
  std::deque<Var> var_store_;
  std::vector<Scope> scopes_;
  std::uint32_t var_count_ = 0;
  Flow flow_;
  std::vector<Expr*> made_;
  // Abbreviations stand for what they are wherever they are written: one in another doubles that, or worse.
  static constexpr unsigned abbreviations_max = 10'000;
  unsigned abbreviations_resolved_ = 0;    // for one that is written, those that it stands for counted in
  unsigned abbreviations_open_ = 0;
  unsigned wrong_types_ = 0;               // how often a written type could not be resolved
  std::vector<Expr*> evaluated_;           // parts of what is being read, in order
  std::vector<core::Step*> made_steps_;
  std::vector<core::Place*> made_places_;
  std::vector<Expr*> returns_;             // return_ nodes: converted when the result is known
  const Type* given_ = nullptr;            // of the items, in a function that is a stream
  bool has_item_without_value_ = false;    // The code for an item of the stream never returns.
  std::vector<Expr*> sends_;               // host chan.send to PARENT: likewise
  std::vector<const Type*> sent_;          // by functions that are called
  struct ParentCall {                      // of a function that speaks to PARENT: it must send what this channel carries
    Expr* call;
    Instance* callee;
    std::function<Instance*(const Type* out)> instantiate;
  };
  std::vector<ParentCall> parent_calls_;
  struct BoxUse {                          // what is spawned in a sandbox
    Instance* target;
    const Type* box;
    const Type* result;
    Span span;
  };
  std::vector<BoxUse> box_uses_;
  std::vector<std::pair<const Node*, const Type*>> open_literals_;
  std::vector<Unknown> unknown_;
  bool has_empty_result_ = false;          // A call has returned a collection without an element type.
  const Type* declared_result_ = nullptr;
  const Type* in_ = nullptr;               // what PARENT.recv gives
  bool is_cell_ = false;
  std::vector<std::uint32_t> loops_;       // where the loops around begin
  std::vector<const Node*> loop_heads_;    // their conditions or collections
  unsigned lambda_depth_ = 0;
  const Node* last_member_ = nullptr;      // In `reflect(x).type`, the other fields need not be computed.
  std::vector<bool> breaks_;               // per loop: a break was seen
  std::uint32_t caught_local_ = UINT32_MAX;
  const Node* call_statement_ = nullptr;   // the call whose value nobody uses
  const Node* wanted_node_ = nullptr;      // It is the innermost node being checked, if its value is wanted.
  const Node* last_pushed_down_ = nullptr;
  struct SpaceFilter {
    const Node* call = nullptr;            // of the last filter in a row
    Expr* records = nullptr;
    std::vector<Expr*> arguments;          // that fs.records can be given
    bool is_whole = true;                  // the filters do nothing but compare
  };
  std::vector<SpaceFilter> space_filters_;
  const LocalFns* local_fns_ = nullptr;
  bool into_any_ = false;                  // the collection that is read becomes an Any: its functions need no common type
  bool reads_whole_ = false;               // what is compared with None is read as declared
  std::vector<std::string> forgotten_;     // keys of facts, as they were forgotten
  std::vector<Expr*> pattern_binds_;       // of parameters that are patterns
  friend class Checker;
  friend class Rounds;
};

}  // namespace m31::types
