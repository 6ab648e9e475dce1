#include "kernel/code/flows/flow_effects.h"

#include <algorithm>
#include <unordered_set>
#include <vector>

#include "kernel/code/expr_builder.h"

namespace m31::code {

bool calls_stored_function(const core::Expr& body) {
  if (body.op == core::Op::native && body.text == "any.bind" && body.kids[0]->text != "flow.ownerOnly") return true;
  if (body.op == core::Op::call_closure && std::ranges::count(body.kids[0]->type->names, "any") > 0) return true;
  bool is_found = body.op == core::Op::host;
  for_each_part(body, [&](const core::Expr& part) { is_found = is_found || calls_stored_function(part); });
  return is_found;
}

bool has_effects(const core::FnInstance& function) {
  if (function.effects.size() != 1 || function.effects[0] != "any") return !function.effects.empty();
  std::vector<const core::FnInstance*> reached{&function};
  std::unordered_set<const core::FnInstance*> seen{&function};
  for (std::size_t i = 0; i < reached.size(); ++i) {
    if (!reached[i]->body || calls_stored_function(*reached[i]->body)) return true;
    for (const core::FnInstance* callee : reached[i]->callees)
      if (!callee->effects.empty() && seen.insert(callee).second) reached.push_back(callee);
  }
  return false;
}

}  // namespace m31::code
