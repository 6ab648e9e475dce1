#include "kernel/checker/kept_code.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace m31::types {
namespace {

using KeptFunctions = std::unordered_map<const core::FnInstance*, const core::FnInstance*>;

template <class Visit>
void each_named_function(const core::Expr* expr, const Visit& visit) {
  if (!expr) return;
  if (expr->callee) visit(expr->callee);
  each_named_function(expr->packed_form, visit);
  for (const core::Expr* kid : expr->kids) each_named_function(kid, visit);
  for (const core::Step& step : expr->place ? expr->place->steps : std::span<const core::Step>())
    each_named_function(step.key, visit);
  for (const core::SelectArm& arm : expr->arms)
    for (const core::Expr* part : {arm.channel, arm.value, arm.body}) each_named_function(part, visit);
}

// Compares a new function with a kept one, on the assumption that all other pairs are alike.
struct Likeness {
  bool operator()(const core::FnInstance* made, const core::FnInstance* kept) const {
    return pairs.at(made) == kept && !made == !kept;
  }
  bool operator()(const core::Local& a, const core::Local& b) const { return a.name == b.name && a.type == b.type; }
  bool operator()(const core::Way& a, const core::Way& b) const {
    return a.type == b.type && (*this)(a.entry, b.entry);
  }
  bool operator()(const core::Step& a, const core::Step& b) const {
    return a.index == b.index && (*this)(a.key, b.key);
  }
  bool operator()(const core::SelectArm& a, const core::SelectArm& b) const {
    return (*this)(a.channel, b.channel) && (*this)(a.value, b.value) && (*this)(a.body, b.body);
  }
  bool operator()(const core::Expr* a, const core::Expr* b) const {
    if (!a || !b) return a == b;
    const auto facts = [](const core::Expr& x) {
      return std::tuple(x.op, x.type, x.span.begin, x.index, x.integer, x.text, x.tested, !x.place);
    };
    return facts(*a) == facts(*b) && (*this)(a->callee, b->callee) && all(a->kids, b->kids) && all(a->arms, b->arms) &&
           (*this)(a->packed_form, b->packed_form) && (!a->place || all(a->place->steps, b->place->steps));
  }
  bool all(const auto& a, const auto& b) const { return std::ranges::equal(a, b, *this); }

  bool of(const core::FnInstance& a, const core::FnInstance& b) const {
    const auto facts = [](const core::FnInstance& x) {
      return std::tie(x.source, x.node, x.result, x.in, x.out, x.effects, x.globals, x.brought);
    };
    return facts(a) == facts(b) && all(a.locals, b.locals) && all(a.callees, b.callees) && all(a.ways, b.ways) &&
           (*this)(a.dynamic, b.dynamic) && (*this)(a.body, b.body);
  }

  const KeptFunctions& pairs;
};

class CodeCopier {
 public:
  CodeCopier(Arena& arena, const KeptFunctions& kept) : arena_(arena), kept_(kept) {}

  void detach(core::FnInstance& function) {
    for (const core::FnInstance*& callee : function.callees) callee = kept_.at(callee);
    for (core::Way& way : function.ways) way.entry = kept_.at(way.entry);
    function.dynamic = kept_.at(function.dynamic);
    replace_by_copy(function.body);
  }

 private:
  void replace_by_copy(const core::Expr*& expr) {
    if (!expr) return;
    auto* const copy = arena_.make<core::Expr>(*expr);
    if (copy->callee) copy->callee = kept_.at(copy->callee);
    const auto kids = arena_.copy(copy->kids);
    for (const core::Expr*& kid : kids) replace_by_copy(kid);
    copy->kids = kids;
    const auto arms = arena_.copy(copy->arms);
    for (core::SelectArm& arm : arms)
      for (const core::Expr** part : {&arm.channel, &arm.value, &arm.body}) replace_by_copy(*part);
    copy->arms = arms;
    if (copy->place) copy->place = copy_of(*copy->place);
    replace_by_copy(copy->packed_form);
    expr = copy;
  }

  const core::Place* copy_of(core::Place place) {
    const auto steps = arena_.copy(place.steps);
    for (core::Step& step : steps) replace_by_copy(step.key);
    place.steps = steps;
    return arena_.make<core::Place>(place);
  }

  Arena& arena_;
  const KeptFunctions& kept_;
};

}  // namespace

const core::FnInstance* KeptCode::keep(const core::FnInstance& cell) {
  KeptFunctions kept{{nullptr, nullptr}, {&cell, nullptr}};
  std::vector<const core::FnInstance*> reached{&cell};
  const auto reach = [&](const core::FnInstance* function) {
    if (kept.contains(function)) return;
    const auto known = by_identity_.find(function->identity);
    kept[function] = known == by_identity_.end() ? nullptr : known->second;
    reached.push_back(function);
  };
  for (std::size_t next = 0; next < reached.size();) {
    const core::FnInstance& function = *reached[next++];
    std::ranges::for_each(function.callees, reach);
    std::ranges::for_each(function.ways, reach, &core::Way::entry);
    reach(function.dynamic);
    each_named_function(function.body, reach);
  }
  // A function that differs makes its callers differ, too.
  for (bool has_changed = true; std::exchange(has_changed, false);)
    for (auto made = reached.rbegin(); made != reached.rend(); ++made) {
      if (!kept[*made] || Likeness{kept}.of(**made, *kept[*made])) continue;
      kept[*made] = nullptr;
      has_changed = true;
    }
  const std::size_t first = functions_.size();
  for (const core::FnInstance* made : reached)
    if (!kept[made]) kept[made] = &functions_.emplace_back(*made);
  for (std::size_t i = first; i < functions_.size(); ++i) {
    CodeCopier(arena_, kept).detach(functions_[i]);
    if (!functions_[i].identity.empty()) by_identity_[functions_[i].identity] = &functions_[i];
  }
  return kept[&cell];
}

}  // namespace m31::types
