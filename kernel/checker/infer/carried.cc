#include "kernel/checker/infer/carried.h"

#include <set>
#include <unordered_set>

namespace m31::types {

namespace {

constexpr const char* advice = "open it inside the function, or read it here and send the data";

}  // namespace

bool check_sent(Inference& inference, const Type* type, syntax::Span span, const std::string& what) {
  type = inference.vars.zonk(type);
  if (type->kind == TypeKind::never || inference.vars.is_open(type) || is_sendable(inference.vars.runtime(type))) return true;
  inference.error(span, (what.empty() ? "a" : "`" + what + "` returns a") + " value of type " + show(type) + (what.empty() ? " cannot be sent" : ", which cannot be sent to another fibril"),
                  "read it here and send the data");
  return false;
}

bool check_carried(Inference& inference, const std::vector<Capture>& captures, syntax::Span span) {
  for (const Capture& each : captures) {
    const Type* type = inference.vars.zonk(each.type);
    if (inference.vars.is_open(type) || is_sendable(inference.vars.runtime(type))) continue;
    inference.error(span, "this function captures `" + each.name + "`, but a value of type " + show(type) + " cannot be sent to another fibril", advice);
    return false;
  }
  return true;
}

bool must_be_evaluated(Inference& inference, const Expr& function) {
  const Type* type = inference.vars.resolve(function.type);
  if (!is_template(type) || !template_of(type)->captures.empty()) return false;
  const Expr* root = &function;
  while (root->op == Op::field) root = root->kids[0];
  return !root->kids.empty() || root->op == Op::call || root->op == Op::select;
}

void check_globals_carried(Inference& inference, const Instance& spawned, syntax::Span span) {
  std::vector<const Instance*> reached{&spawned};
  std::unordered_set<const Instance*> seen{&spawned};
  std::set<std::string_view> named;
  for (std::size_t i = 0; i < reached.size(); ++i) {
    for (const auto& [symbol, type] : reached[i]->globals) {
      const Type* known = inference.vars.zonk(type);
      if (is_sendable(inference.vars.runtime(known)) || !named.insert(symbol).second) continue;
      const std::string_view name = std::string_view(symbol).substr(symbol.find_last_of(". ") + 1);
      inference.error(span, "`" + spawned.shown + "` reads `" + std::string(name) + "`, but a value of type " + show(known) + " cannot be sent to another fibril", advice);
    }
    for (const Instance* each : reached[i]->uses)
      if (seen.insert(each).second) reached.push_back(each);
  }
}

}  // namespace m31::types
