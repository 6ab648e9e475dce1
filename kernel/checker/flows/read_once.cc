#include "kernel/checker/flows/read_once.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "kernel/checker/flows/column_steps.h"
#include "kernel/checker/flows/flow_operators.h"
#include "kernel/checker/flows/flow_rewrites.h"
#include "kernel/checker/flows/group_uses.h"
#include "kernel/checker/flows/grouped_flows.h"
#include "kernel/checker/flows/source_calls.h"
#include "kernel/checker/flows/written_rows.h"
#include "kernel/checker/infer/visible_names.h"
#include "kernel/code/flows/flow_roles.h"
#include "kernel/code/flows/flow_shape.h"

namespace m31::types {
namespace {

// This is what the reader of a list allows on the way to it.
struct ListReader {
  enum class Stages : std::uint8_t {
    any_pure,
    without_globals,    // The reader may assign them between two items.
    without_functions,  // It may stop early, which would hide their errors and warnings.
  } stages = Stages::any_pure;
  // A list of groups is complete before anything is shown, so no function that could fail may lie between a stream of
  // them and a reader with effects.
  enum class Groups : std::uint8_t { anywhere, before_no_function, nowhere } groups = Groups::anywhere;
  bool takes_only_sort = false;
};
using Stages = ListReader::Stages;
using Groups = ListReader::Groups;

bool has_items_of(Inference& in, const Inference::Trial& trial, const Expr& list) {
  return !trial.has_errors && trial.type == unary_of(TypeKind::stream, in.vars.zonk(list.type)->args[0]);
}

// Returns a call of the library's function in place of `list`, or null if it has effects or gives other items.
Expr* pure_call(Inference& in, std::string_view name, const std::vector<Expr*>& kids, const Expr& list,
                bool may_read_globals) {
  const auto call = [&] {
    return in.call_word(name, kids, list.span,
                        name.starts_with('_')   ? ""
                        : name == "dropMissing" ? "missing_values"
                        : name == "countRuns"   ? "sorted_lines"
                                                : "streams");
  };
  const Inference::Trial trial = in.try_inferring(call);
  const std::string written = "`" + std::string(list_function_of(list)) + "`";
  if (!has_items_of(in, trial, list)) return declined(in, list, written + " needs a list for items of this type");
  if (trial.has_effects) return declined(in, list, "the function of " + written + " has effects");
  if (!may_read_globals && !trial.globals.empty())
    return declined(in, list, written + " reads a top-level variable, which the loop could change");
  return call();
}

Expr* flow_of(Inference& in, const Expr& list, ListReader reader);

// `list` is a call such as a sort, which reads all of its input before it returns an item.
Expr* gathered_flow(Inference& in, const Expr& list, std::string_view form, ListReader reader) {
  const std::string_view name = list_function_of(list);
  std::vector<Expr*> kids = changeable_kids(list);
  const bool sorts = name.starts_with("sort");
  const TypeKind input = in.vars.resolve(kids[0]->type)->kind;
  if (input != TypeKind::stream && (reader.groups == Groups::nowhere || (name == "sort" && kids.size() > 1)))
    return nullptr;
  if (input != TypeKind::stream)
    kids[0] = sorts && input == TypeKind::map ? stream_of_groups(in, *kids[0]) : flow_of(in, *kids[0], {});
  if (!kids[0]) return nullptr;
  if (name == "columns") {
    Expr* const steps = running_steps(in, *kids[1], list.span);
    if (!steps)
      return declined(in, list, "its function does more than apply `cumulative`, `fill`, `deltas` or `lag` to columns");
    kids.push_back(steps);
  }
  if (sorts && kids.size() == (name == "sort" ? 1 : 2)) kids.push_back(in.bool_const(false, list.span));
  Expr* const flow = pure_call(in, form, kids, list, true);
  using enum core::Operator::Kind;
  return flow ? described(in, flow, {sorts ? sort : buffer, name, "all items", false, true},
                          name == "sort" || kids.size() == 1)
              : nullptr;
}

// Returns null unless `list` is a sort, the groups of a stream or the items of JSON arrays, or what stages have made of
// those.
Expr* flow_of(Inference& in, const Expr& list, ListReader reader) {
  if (in.vars.resolve(list.type)->kind != TypeKind::list) return nullptr;
  if (Expr* const flow = reader.groups == Groups::nowhere ? nullptr : stream_of_groups(in, list)) return flow;
  if (Expr* const items = reader.takes_only_sort ? nullptr : items_of_json_arrays(list)) return items;
  const auto rewrite = [reader](Inference& inner, const Expr& value) { return flow_of(inner, value, reader); };
  if (list.op == Op::block) return with_last_value(in, list, rewrite);
  if (!reader.takes_only_sort && returns_held_data(in, list)) {
    const std::string form = "stream" + std::to_string(std::to_underlying(reader.stages)) +
                             std::to_string(std::to_underlying(reader.groups));
    const auto call = [&] { return call_with_result(in, list, form, rewrite); };
    return has_items_of(in, in.try_inferring(call), list)
               ? described(in, call(), {.written = list.callee->name, .keeps = "all items", .may_use_disk = true}, true)
               : nullptr;
  }
  const std::string_view name = list_function_of(list);
  const code::OtherForms forms = code::other_forms_of(name);
  if (name == "sort" || name == "sortBy") return gathered_flow(in, list, forms.on_stream, reader);
  const bool stops_early = name == "takeWhile";
  if (forms.on_stream.empty() ? !is_stage_of_list(list) && !stops_early : reader.takes_only_sort) return nullptr;
  std::vector<Expr*> kids = changeable_kids(list);
  const bool has_function = kids.size() > 1 && in.vars.resolve(kids[1]->type)->kind != TypeKind::int_;
  if (has_function && reader.stages == Stages::without_functions)
    return declined(in, list, "its reader may stop early, which would hide the errors of `" + std::string(name) + "`");
  if (forms.reads_all_first) return gathered_flow(in, list, forms.on_stream, reader);
  if (has_function && forms.on_stream.empty() && reader.groups != Groups::anywhere) reader.groups = Groups::nowhere;
  ListReader of_input = reader;
  if (stops_early) of_input.stages = Stages::without_functions;
  kids[0] = flow_of(in, *kids[0], of_input);
  if (!kids[0]) return nullptr;
  if (code::has_role(name, code::Role::sieve) && library_callee(*kids[0]) == "_sortFlow")
    return described(in, in.call_word("_sortFlowDistinct", changeable_kids(*kids[0]), list.span),
                     {core::Operator::Kind::sort, "sort | uniq", "all items", false, true}, true);
  return pure_call(in, forms.on_stream.empty() ? name : forms.on_stream, kids, list, reader.stages == Stages::any_pure);
}

// The sort evaluates the count too, which is only the same if that is a literal or a variable.
Expr* with_wanted_count(Inference& in, Expr* flow, const Expr& count) {
  const bool is_plain = count.op == Op::integer || count.op == Op::local || count.op == Op::global;
  if (!flow || !is_plain || library_callee(*flow) != "_sortFlowBy") return flow;
  std::vector<Expr*> kids = changeable_kids(*flow);
  kids.back() = &(*in.none_const(count.span) = count);
  return described(in, in.call_word("_sortFlowBy", kids, flow->span),
                   {core::Operator::Kind::sort, "sortBy", "the items that may come first", false, true});
}

// If functions follow the sort, they still get all items, because they may raise an error.
Expr* first_items_of(Inference& in, const Expr& list, Expr*& count) {
  if (in.vars.resolve(count->type)->kind != TypeKind::int_) return nullptr;
  Expr* const plain = with_wanted_count(in, flow_of(in, list, {Stages::without_functions}), *count);
  Expr* const flow = plain || !operator_behind(list) || has_any_effect(in, *count) ? plain : flow_of(in, list, {});
  if (!flow) return nullptr;
  const auto [early, late] = evaluated_once(in, *count);
  count = late;
  return call_after_stages(in, plain ? "_firstItems" : "_firstOfAll", {flow, early}, plain ? "" : "_skipAll",
                           {core::Operator::Kind::prelude, "take"}, list.span);
}

bool has_like_rows(Inference& in, const Expr& list) {
  const Type* const type = in.vars.zonk(list.type);
  if (type->kind != TypeKind::list || list.kids.empty()) return false;
  constexpr TypeKind of_one_shape[] = {TypeKind::int_, TypeKind::float_, TypeKind::string, TypeKind::tuple,
                                       TypeKind::record};
  if (std::ranges::count(of_one_shape, type->args[0]->kind) > 0) return true;
  const std::string_view name = library_callee(list);
  if (name == "_summarized" || name == "summarizeBy" || name == "columnsBy") return true;
  return (name == "sortBy" || code::has_role(name, code::Role::drops_items)) && has_like_rows(in, *list.kids[0]);
}

bool begins_with_json_arrays(const Expr& list) {
  return items_of_json_arrays(list) || (is_stage_of_list(list) && begins_with_json_arrays(*list.kids[0]));
}

}  // namespace

// Without --csv or --json, a list has the columns of all its rows, but the first rows of a stream cannot have those.
Expr* as_shown_flow(Inference& in, Expr* value) {
  const bool looks_the_same =
      in.checker.environment.stream_value > StreamValue::rows || has_like_rows(in, code::value_of(*value));
  Expr* const flow = flow_of(
      in, *value,
      {.groups = looks_the_same ? Groups::before_no_function : Groups::nowhere, .takes_only_sort = !looks_the_same});
  Expr* const rows = !flow && !looks_the_same && in.vars.zonk(value->type) == list_of(basic(TypeKind::any))
                         ? flow_of(in, *value, {})
                         : nullptr;
  return rows ? in.call_word("_printedIfLarge", {rows}, value->span) : flow ? flow : value;
}

Expr* as_read_once(Inference& in, Expr* list, bool may_change_globals) {
  const ListReader reader{may_change_globals ? Stages::without_globals : Stages::any_pure, Groups::before_no_function};
  Expr* const flow = in.context.module->is_library ? nullptr : flow_of(in, *list, reader);
  return flow ? flow : list;
}

Expr* argument_read_once(Inference& in, const Callable& callable, std::vector<Arg>& args) {
  Expr* const list = args[0].value;
  if (callable.empty() || !callable.levels[0][0]->context.module->is_library || in.context.module->is_library)
    return list;
  const std::string_view name = callable.name;
  Expr *other = nullptr, *one = name == "first" && args.size() == 1 ? in.int_const(1, list->span) : nullptr;
  if (one || (name == "take" && args.size() == 2)) other = first_items_of(in, *list, one ? one : args[1].value);
  // grouped_flows.h counts and chooses groups without putting them in order.
  const bool is_on_groups =
      (((name == "count" || name == "len") && args.size() == 1) || name == "topBy") && is_made_of_groups(in, *list);
  if (name == "save" && in.vars.resolve(list->type)->kind == TypeKind::map)
    other = stream_of_groups(in, *list);
  else if (code::has_role(name, code::Role::reads_sorted) && !is_on_groups)
    other = flow_of(in, *list,
                    {code::has_role(name, code::Role::stops_early) ? Stages::without_functions : Stages::any_pure,
                     name == "save" || args.size() == 1 ? Groups::anywhere : Groups::before_no_function});
  else if (code::has_role(name, code::Role::takes_any_rows) && begins_with_json_arrays(*list))
    other = flow_of(in, *list, {});
  return other ? other : list;
}

}  // namespace m31::types
