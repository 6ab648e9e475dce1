#include "kernel/checker/infer/sorted_flows.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "kernel/checker/infer/grouped_flows.h"
#include "kernel/checker/infer/written_rows.h"
#include "kernel/code/flows/flow_roles.h"
#include "kernel/code/flows/flow_shape.h"

namespace m31::types {
namespace {

// Returns a call of the library's function in place of `list`, or null if it has effects or gives other items.
Expr* pure_call(Inference& in, std::string_view name, const std::vector<Expr*>& kids, const Expr& list,
                bool may_read_globals) {
  const auto call = [&] { return in.call_word(name, kids, list.span, name.starts_with('_') ? "" : "streams"); };
  const Inference::Trial trial = in.try_inferring(call);
  const bool has_same_items =
      trial.type->kind == TypeKind::stream && trial.type->args[0] == in.vars.zonk(list.type)->args[0];
  return has_same_items && !trial.has_errors && !trial.has_effects && (may_read_globals || trial.globals.empty())
             ? call()
             : nullptr;
}

// This is what the reader of the list allows of the stages between the sort and itself.
enum class Stages : std::uint8_t {
  any_pure,
  without_globals,    // The reader may assign them between two items.
  without_functions,  // It may stop early, which would hide their errors and warnings.
};

Stages stages_before(std::string_view consumer, bool has_function) {
  if (code::has_role(consumer, code::Role::stops_early)) return Stages::without_functions;
  return has_function && consumer != "save" ? Stages::without_globals : Stages::any_pure;
}

bool is_stage_in_order(std::string_view name) {
  using enum code::Role;
  return !code::has_role(name, stops_early) &&
         std::ranges::any_of(std::array{lazy_stage, drops_items, sieve, carries},
                             [&](code::Role role) { return code::has_role(name, role); });
}

// This says where the groups of a stream may become a stream. A list of them is complete before anything is shown, so
// no function that could fail may lie between them and a reader with effects.
enum class Groups : std::uint8_t { anywhere, before_no_function, nowhere };

// Returns null unless `list` is a sort or the groups of a stream, or what stages have made of those.
Expr* flow_of_sort(Inference& in, const Expr& list, Stages allowed, Groups groups) {
  if (list.kids.empty() || in.vars.resolve(list.type)->kind != TypeKind::list) return nullptr;
  if (Expr* const flow = groups == Groups::nowhere ? nullptr : stream_of_groups(in, list)) return flow;
  std::vector<Expr*> kids = changeable_kids(list);
  if (list.op == Op::block) {
    kids.back() = flow_of_sort(in, *kids.back(), allowed, groups);
    return kids.back() ? in.block_of(kids, list.span) : nullptr;
  }
  const std::string_view name = list.op == Op::native && list.text == "uniq.list" ? "uniq" : library_callee(list);
  if (name == "sort" || name == "sortBy") {
    if (in.vars.resolve(kids[0]->type)->kind != TypeKind::stream)
      kids[0] =
          groups == Groups::nowhere || (name == "sort" && kids.size() > 1) ? nullptr : stream_of_groups(in, *kids[0]);
    if (!kids[0]) return nullptr;
    if (kids.size() == (name == "sort" ? 1 : 2)) kids.push_back(in.bool_const(false, list.span));
    return pure_call(in, name == "sort" ? "_sortFlow" : "_sortFlowBy", kids, list, true);
  }
  const bool has_function = kids.size() > 1 && in.vars.resolve(kids[1]->type)->kind != TypeKind::int_;
  if (name.empty() || !is_stage_in_order(name) || (has_function && allowed == Stages::without_functions))
    return nullptr;
  kids[0] = flow_of_sort(in, *kids[0], allowed, has_function && groups != Groups::anywhere ? Groups::nowhere : groups);
  if (!kids[0]) return nullptr;
  if (code::has_role(name, code::Role::sieve) && library_callee(*kids[0]) == "_sortFlow")
    return pure_call(in, "_sortFlowDistinct", changeable_kids(*kids[0]), list, true);
  return pure_call(in, name, kids, list, allowed == Stages::any_pure);
}

// Returns null unless `list` is a sort of a stream. `count` has to be cheap, because it is evaluated once more.
Expr* first_of_sort(Inference& in, const Expr& list, const Expr& count) {
  if (count.op != Op::integer && count.op != Op::local && count.op != Op::global) return nullptr;
  Expr* const flow = count.type->kind == TypeKind::int_
                         ? flow_of_sort(in, list, Stages::without_functions, Groups::anywhere)
                         : nullptr;
  return flow ? in.call_word("_firstItems", {flow, in.checker.arena.make<Expr>(count)}, list.span) : nullptr;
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

}  // namespace

// Without --csv or --json, a list has the columns of all its rows, but the first rows of a stream cannot have those.
Expr* as_shown_flow(Inference& in, Expr* value) {
  const bool looks_the_same =
      in.checker.environment.stream_value > StreamValue::rows || has_like_rows(in, code::value_of(*value));
  Expr* const flow =
      flow_of_sort(in, *value, Stages::any_pure, looks_the_same ? Groups::before_no_function : Groups::nowhere);
  return flow ? flow : value;
}

Expr* as_sorted_flow(Inference& in, Expr* list, bool may_change_globals) {
  Expr* const flow = in.context.module->is_library
                         ? nullptr
                         : flow_of_sort(in, *list, may_change_globals ? Stages::without_globals : Stages::any_pure,
                                        Groups::before_no_function);
  return flow ? flow : list;
}

Expr* sorted_argument(Inference& in, const Callable& callable, std::vector<Arg>& args) {
  Expr* const list = args[0].value;
  if (callable.empty() || !callable.levels[0][0]->context.module->is_library || in.context.module->is_library)
    return list;
  Expr* other = nullptr;
  if (callable.name == "take" && args.size() == 2) other = first_of_sort(in, *list, *args[1].value);
  if (callable.name == "first" && args.size() == 1) other = first_of_sort(in, *list, *in.int_const(1, list->span));
  const bool is_saved = callable.name == "save";
  // grouped_flows.h counts groups without putting them in order.
  const bool is_counted = (callable.name == "count" || callable.name == "len") && args.size() == 1;
  const Groups groups = is_saved ? Groups::anywhere : is_counted ? Groups::nowhere : Groups::before_no_function;
  if (is_saved && in.vars.resolve(list->type)->kind == TypeKind::map) other = stream_of_groups(in, *list);
  if (in.vars.resolve(list->type)->kind == TypeKind::list && code::has_role(callable.name, code::Role::reads_sorted))
    other = flow_of_sort(in, *list, stages_before(callable.name, args.size() > 1), groups);
  return other ? other : list;
}

}  // namespace m31::types
