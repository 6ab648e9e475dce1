#include "kernel/checker/infer/sorted_flows.h"

#include <utility>

#include "kernel/checker/infer/written_rows.h"
#include "kernel/code/flows/flow_roles.h"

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

// Returns null unless `list` is a sort of a stream, or with `through_stages` what follows one.
Expr* flow_of_sort(Inference& in, const Expr& list, bool through_stages, bool may_change_globals) {
  if (list.kids.empty() || in.vars.resolve(list.type)->kind != TypeKind::list) return nullptr;
  std::vector<Expr*> kids = changeable_kids(list);
  if (list.op == Op::block) {
    kids.back() = flow_of_sort(in, *kids.back(), through_stages, may_change_globals);
    return kids.back() ? in.block_of(kids, list.span) : nullptr;
  }
  const std::string_view name = list.op == Op::native && list.text == "uniq.list" ? "uniq" : library_callee(list);
  if ((name == "sort" || name == "sortBy") && in.vars.resolve(kids[0]->type)->kind == TypeKind::stream) {
    if (kids.size() == (name == "sort" ? 1 : 2)) kids.push_back(in.bool_const(false, list.span));
    return pure_call(in, name == "sort" ? "_sortFlow" : "_sortFlowBy", kids, list, true);
  }
  const bool is_stage = code::has_role(name, code::Role::also_for_lists) || code::has_role(name, code::Role::sieve);
  if (!through_stages || !is_stage) return nullptr;
  kids[0] = flow_of_sort(in, *kids[0], true, may_change_globals);
  return kids[0] ? pure_call(in, name, kids, list, !may_change_globals) : nullptr;
}

// Returns null unless `list` is a sort of a stream. `count` has to be cheap, because it is evaluated once more.
Expr* first_of_sort(Inference& in, const Expr& list, const Expr& count) {
  if (count.op != Op::integer && count.op != Op::local && count.op != Op::global) return nullptr;
  Expr* const flow = count.type->kind == TypeKind::int_ ? flow_of_sort(in, list, false, false) : nullptr;
  return flow ? in.call_word("_firstItems", {flow, in.checker.arena.make<Expr>(count)}, list.span) : nullptr;
}

}  // namespace

Expr* as_sorted_flow(Inference& in, Expr* list, bool may_change_globals) {
  Expr* const flow = in.context.module->is_library ? nullptr : flow_of_sort(in, *list, true, may_change_globals);
  return flow ? flow : list;
}

Expr* sorted_argument(Inference& in, const Callable& callable, std::vector<Arg>& args) {
  Expr* const list = args[0].value;
  if (callable.empty() || !callable.levels[0][0]->context.module->is_library || in.context.module->is_library)
    return list;
  if (code::has_role(callable.name, code::Role::reads_sorted)) return as_sorted_flow(in, list, callable.name != "save");
  Expr* first = nullptr;
  if (callable.name == "take" && args.size() == 2) first = first_of_sort(in, *list, *args[1].value);
  if (callable.name == "first" && args.size() == 1) first = first_of_sort(in, *list, *in.int_const(1, list->span));
  return first ? first : list;
}

}  // namespace m31::types
