#include "kernel/checker/bringing.h"

#include <algorithm>
#include <array>
#include <unordered_set>

#include "kernel/code/expr_builder.h"
#include "kernel/types/reached_functions.h"

namespace m31::types {

namespace {

std::vector<const Type*> link_types_of(const Instance& closure, const Variables& vars) {
  std::vector<const Type*> links;
  for (const auto& [name, checked] : closure.globals) {
    const Type* const type = vars.runtime(checked);
    // The receiver may never call the closure, and must not keep a channel open for it.
    if (declares_handles(type)) continue;
    links.push_back(record_of(std::array<std::string_view, 2>{name, "<next>"}, std::array{type, basic(TypeKind::any)}));
  }
  return links;
}

// Moves the code of `function` to `original`, and gives it the body that the header shows.
void wrap_closure(Arena& arena, core::FnInstance& function, core::FnInstance& original, std::uint32_t capture) {
  original = function;
  original.identity += "-original";
  original.parameter_count += std::exchange(original.capture_count, 0);
  original.is_var.resize(original.parameter_count);
  original.dynamic = nullptr;
  original.ways.clear();

  const Type* const any = basic(TypeKind::any);
  const std::uint32_t list = function.parameter_count + capture;
  function.locals.resize(original.parameter_count);
  function.locals.insert(function.locals.begin() + list, {"", any});
  function.brought_capture = capture;
  ++function.capture_count;
  function.is_hidden = true;
  function.callees.push_back(&original);

  const code::ExprBuilder build(arena, function, *original.body);
  const auto call = [&] {
    code::ExprBuilder::Kids arguments;
    for (std::uint32_t i = 0; i <= original.parameter_count; ++i)
      if (i != list) arguments.push_back(build.read(i));
    return build.call(original, arguments);
  };
  const std::uint32_t outer = build.add_local(any), replaced = build.add_local(any);
  const auto* leave = build.native("brought.leave", basic(TypeKind::none), {build.read(replaced), build.read(outer)});
  const auto* with_list = build.block({build.set(outer, build.native("brought.innermost", any, {})),
                                       build.set(replaced, build.native("brought.enter", any, {build.read(list)})),
                                       build.make(core::Op::finally_, original.result, {call(), leave})});
  function.body =
      build.if_else(build.prim(core::Prim::is_none, basic(TypeKind::boolean), {build.read(list)}), call(), with_list);
}

bool may_hold_closure(const Type* type, std::unordered_set<const Type*>& seen) {
  if (type->kind == TypeKind::fn || type->kind == TypeKind::any) return true;
  if (!seen.insert(type).second) return false;
  const auto holds = [&](const Type* part) { return may_hold_closure(part, seen); };
  return std::ranges::any_of(type->args, holds) || std::ranges::any_of(type->constructors, [&](const auto& each) {
           return std::ranges::any_of(each.types, holds);
         });
}

bool may_receive_closure(const core::Expr& expr, std::unordered_set<const Type*>& seen) {
  const bool is_source = expr.op == core::Op::host || expr.type->kind == TypeKind::receiver;
  if (is_source && may_hold_closure(expr.type, seen)) return true;
  const auto receives = [&](const core::Expr* part) { return part && may_receive_closure(*part, seen); };
  return std::ranges::any_of(expr.kids, receives) || std::ranges::any_of(expr.arms, [&](const core::SelectArm& arm) {
           return receives(arm.channel) || receives(arm.value) || receives(arm.body);
         });
}

}  // namespace

void let_closures_bring_variables(Checker& checker, std::span<Instance* const> reached) {
  for (const Instance* closure : reached) {
    if (!closure->is_closure) continue;
    const std::vector<const Type*> links = link_types_of(*closure, checker.vars);
    if (links.empty()) continue;
    const std::uint32_t capture = closure->core->capture_count;
    const auto prepare = [&](core::FnInstance& function) {
      if (!function.brought.empty()) return;
      wrap_closure(checker.code_arena, function, checker.core_instances.emplace_back(), capture);
      function.brought = links;
    };
    prepare(*closure->core);
    // These begin with the captures of the closure.
    for (const Instance* used : closure->uses)
      if (std::ranges::count(closure->core->ways, used->core, &core::Way::entry) > 0) prepare(*used->core);
  }
}

void VariablesOfClosures::add_cell(core::FnInstance& cell) {
  const std::vector<const core::FnInstance*> reached = functions_reached_by(cell);
  std::unordered_set<const Type*> plain;
  const auto receives = [&](const core::FnInstance* each) {
    return each->body && may_receive_closure(*each->body, plain);
  };
  if (!names_.empty() && std::ranges::any_of(reached, receives)) {
    std::vector<std::string_view> all;
    std::ranges::set_union(cell.globals, names_, std::back_inserter(all));
    cell.globals = std::move(all);
  }
  for (const core::FnInstance* each : reached)
    for (const Type* link : each->brought) names_.insert(link->names[0]);
}

}  // namespace m31::types
