// Effects are capabilities: naming one is an effect, and needs that the environment grants it.
#include <algorithm>

#include "kernel/checker/infer/inference.h"
#include "kernel/checker/private_names.h"

namespace m31::types {

namespace {

constexpr std::string_view capabilities[] = {"clock", "db", "fs", "host", "http", "net", "print", "random", "sh", "stdin", "sys"};

}  // namespace

bool Inference::is_capability(std::string_view name) {
  return std::find(std::begin(capabilities), std::end(capabilities), name) != std::end(capabilities);
}

bool Inference::use_capability(std::string_view name, Span span) {
  instance.effects.insert(std::string(name));
  if (name == "fs") checker.know_spaces();
  if (checker.granted(name)) return true;
  // A function of cells before the sandbox was entered: the cell that calls it is told.
  if (!checker.environment.sandbox.empty() && checker.cell_ && context.source != checker.cell_->context.source) return true;
  std::string granted;
  for (const std::string& each : checker.environment.capabilities) granted += (granted.empty() ? "" : ", ") + each;
  const std::string& box = checker.environment.sandbox;
  error(span, box.empty() ? "the capability `" + std::string(name) + "` is not granted here" : "the sandbox `" + box + "` does not grant `" + std::string(name) + "`",
        std::string(box.empty() ? "this environment grants " : "it grants ") + (granted.empty() ? "nothing" : granted));
  return false;
}

// fn f(x) uses {fs}: what its code uses beyond that is an error.
void Inference::check_uses(const FnDef& def) {
  if (!def.uses) return;
  std::string demanded;
  std::set<std::string_view> named;
  for (const Node* field : def.uses->kids) {
    named.insert(field->text);
    demanded += std::string(field->text) + ", ";
  }
  for (const auto& [effect, chain] : reached_effects(instance)) {
    if (named.count(effect) || effect == "chan" || effect == "PARENT") continue;
    std::string through;
    for (const Instance* each : chain) through += (through.empty() ? ": it calls `" : ", which calls `") + each->shown + "`";
    std::string written = "{" + demanded + effect + "}";
    if (effect == "any") {
      error(def.uses->span, "`" + std::string(def.name) + "` calls a function stored in an Any, which may use any capability" + through,
            "write `uses " + written + "`, or assign the function to a typed variable first: `f: fn(Int) -> Int uses {} = ..`", {{def.uses->span, written}});
      continue;
    }
    error(def.uses->span, "`" + std::string(def.name) + "` uses `" + effect + "` but does not declare it" + through, "write `uses " + written + "`, or remove that use",
          {{def.uses->span, written}});
  }
}

// Every effect of this function and of all it calls, with the nearest way to it.
std::map<std::string, std::vector<const Instance*>> Inference::reached_effects(const Instance& instance, bool enters_closures) {
  std::map<std::string, std::vector<const Instance*>> effects;
  for (const std::string& effect : instance.effects) effects[effect];
  std::vector<std::pair<const Instance*, std::size_t>> reached;      // and who asked for it
  std::unordered_set<const Instance*> seen{&instance};
  // What runs in a sandbox uses what that grants: naming that was the effect.
  const auto reach = [&](const Instance& by, std::size_t at) {
    for (const Instance* each : by.uses)
      if ((enters_closures || !each->is_closure) && std::find(by.boxed.begin(), by.boxed.end(), each) == by.boxed.end() && seen.insert(each).second) reached.emplace_back(each, at);
  };
  reach(instance, SIZE_MAX);
  for (std::size_t i = 0; i < reached.size(); ++i) {
    for (const std::string& effect : reached[i].first->effects) {
      if (effects.count(effect)) continue;
      std::vector<const Instance*>& chain = effects[effect];
      for (std::size_t at = i; at != SIZE_MAX; at = reached[at].second)
        if (!is_internal(*reached[at].first)) chain.insert(chain.begin(), reached[at].first);
    }
    reach(*reached[i].first, i);
  }
  return effects;
}

}  // namespace m31::types
