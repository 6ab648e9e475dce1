#include "runtime/execution/lineage/call_path.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "kernel/checker/library.h"
#include "kernel/code/expr_builder.h"

namespace m31::runtime::lineage {
namespace {

std::string_view module_name(const core::FnInstance& function) {
  return function.source ? types::Library::module_of(*function.source) : "?";
}

bool feeds_results_back(const core::FnInstance& of_library) {
  const std::string_view name = std::string_view(of_library.name).substr(of_library.name.rfind('.') + 1);
  return name == "fold" || name == "scan";
}

// This follows Codegen::gen_tail.
void add_tail_callees(const core::Expr& expr, bool is_result, std::vector<const core::FnInstance*>& callees) {
  if (is_result && expr.op == core::Op::call) callees.push_back(expr.callee);
  const bool passes_on = is_result && expr.type->kind != types::TypeKind::none;
  code::for_each_part(expr, [&](const core::Expr& part) {
    const bool is_value =
        expr.op == core::Op::block ? &part == expr.kids.back() : expr.op == core::Op::if_ && &part != expr.kids[0];
    add_tail_callees(part, expr.op == core::Op::return_ || (passes_on && is_value), callees);
  });
}

}  // namespace

bool may_reuse_its_frame(const core::FnInstance& function) {
  std::vector<const core::FnInstance*> reached;
  if (function.body) add_tail_callees(*function.body, true, reached);
  std::set<const core::FnInstance*> seen;
  for (std::size_t i = 0; i < reached.size(); ++i) {
    const core::FnInstance& next = *reached[i];
    if (next.identity == function.identity) return true;
    if (seen.insert(&next).second) reached.insert(reached.end(), next.callees.begin(), next.callees.end());
  }
  return false;
}

std::optional<CallPath> call_path_of(std::span<const vm::FrameInfo> innermost_first) {
  CallPath path;
  bool is_in_library = false, is_fed_back = false;
  for (const vm::FrameInfo& frame : std::views::reverse(innermost_first)) {
    const core::FnInstance& function = *frame.function;
    const std::string_view module = module_name(function);
    if (module.starts_with("sh_task")) return std::nullopt;
    if (module.empty())
      path.push_back({&function, frame.offset, is_in_library || function.name.contains("<lambda"), is_fed_back});
    is_in_library = !module.empty();
    is_fed_back = is_in_library && feeds_results_back(function);
  }
  return path;
}

std::optional<CallPath> path_of_read(std::span<const vm::FrameInfo> innermost_first) {
  std::optional<CallPath> path = call_path_of(innermost_first);
  if (!path) return path;
  for (const vm::FrameInfo& frame : innermost_first) {
    if (module_name(*frame.function).empty()) break;
    if (!frame.function->gives_items) continue;
    path->push_back({.function = frame.function, .is_called_back = true});
    break;
  }
  return path;
}

std::optional<CallPath> path_of_write(std::span<const vm::FrameInfo> innermost_first, std::string_view operation) {
  std::optional<CallPath> path = call_path_of(innermost_first);
  if (!path || path->empty() || operation == "stored.save") return path;
  const auto caller = std::ranges::find_if(
      innermost_first, [](const vm::FrameInfo& frame) { return module_name(*frame.function) != "fs"; });
  path->back().writes_many = operation == "stored.import" || !module_name(*caller->function).empty();
  return path;
}

}  // namespace m31::runtime::lineage
