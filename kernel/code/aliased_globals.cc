#include "kernel/code/aliased_globals.h"

#include <algorithm>
#include <vector>

#include "kernel/code/expr_builder.h"
#include "kernel/code/purity.h"

namespace m31::code {
namespace {

template <class Test>
bool has_part(const core::Expr& expr, const Test& test) {
  bool is_found = test(expr);
  for_each_part(expr, [&](const core::Expr& part) { is_found = is_found || has_part(part, test); });
  return is_found;
}

bool may_read(const core::FnInstance& function, std::string_view global) {
  if (std::ranges::count(function.globals, global) > 0) return true;
  const auto calls_closure = [](const core::Expr& expr) { return expr.op == core::Op::call_closure; };
  std::vector<const core::FnInstance*> reached{&function};
  std::set<const core::FnInstance*> seen{&function};
  for (std::size_t i = 0; i < reached.size(); ++i) {
    if (reached[i]->body && has_part(*reached[i]->body, calls_closure)) return true;
    for (const core::FnInstance* callee : reached[i]->callees)
      if (seen.insert(callee).second) reached.push_back(callee);
  }
  return false;
}

void add_aliased(const core::Expr& expr, std::set<std::string_view>& names) {
  const auto reads_it = [&](const core::Expr& call) {
    return call.op == core::Op::call && changes_arguments(call) && may_read(*call.callee, expr.place->symbol);
  };
  if (expr.op == core::Op::place_modify && expr.place->is_global && has_part(*expr.kids[0], reads_it))
    names.insert(expr.place->symbol);
  for_each_part(expr, [&](const core::Expr& part) { add_aliased(part, names); });
}

}  // namespace

std::set<std::string_view> aliased_globals(const core::FnInstance& cell) {
  std::set<std::string_view> names;
  add_aliased(*cell.body, names);
  return names;
}

}  // namespace m31::code
