#include "kernel/checker/advice/local_effects.h"

#include <algorithm>
#include <unordered_set>

#include "kernel/checker/infer/inference.h"

namespace m31::types {
namespace {

bool acts_elsewhere(const FnDef& def) {
  if (!def.context.module->is_library) return false;
  return std::ranges::count(def.params, "on", &ParamDef::name) > 0 || def.name == "_onEach" || def.name == "_follow" ||
         def.name == "_copy";
}

std::string_view effect_in(const core::Expr& expr) {
  if (expr.op == core::Op::host && expr.text.starts_with("sh.")) return "sh";
  if (expr.op == core::Op::host && expr.text.starts_with("host.")) return "host";
  for (const core::Expr* kid : expr.kids)
    if (const std::string_view effect = effect_in(*kid); !effect.empty()) return effect;
  for (const core::SelectArm& arm : expr.arms)
    if (const std::string_view effect = effect_in(*arm.body); !effect.empty()) return effect;
  return {};
}

}  // namespace

std::string_view local_effect_of(const Instance& function) {
  std::vector<const Instance*> reached{&function};
  std::unordered_set<const Instance*> seen{&function};
  for (std::size_t i = 0; i < reached.size(); ++i) {
    const Instance& each = *reached[i];
    if (each.def && acts_elsewhere(*each.def)) continue;
    if (const std::string_view effect = each.core && each.core->body ? effect_in(*each.core->body) : "";
        !effect.empty())
      return effect;
    for (const Instance* used : each.uses)
      if (seen.insert(used).second) reached.push_back(used);
  }
  return {};
}

}  // namespace m31::types
