#include "runtime/sessions/services/service_starts.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "runtime/execution/services/messages.h"

namespace m31::runtime::services {
namespace {

// These are positions among the parameters of `net.service`. The name of the function is the last one.
constexpr std::size_t name_parameter = 0, state_parameter = 2;

bool starts_service_with_state(const core::FnInstance& function) {
  return function.is_of_library && function.name == "net.service" && function.parameter_count > state_parameter &&
         function.locals[state_parameter].name == "state";
}

bool may_be(const core::Expr& argument, std::string_view text) {
  return argument.op != core::Op::string || argument.text == text;
}

class StartFinder {
 public:
  explicit StartFinder(const Terms& terms) : terms_(terms) {}

  // The top level of a cell only runs in that cell, whereas a later one may call its closures.
  void search_cell(const core::FnInstance& cell, bool includes_top_level) {
    reach(&cell);
    while (!pending_.empty()) {
      const core::FnInstance& function = *pending_.back();
      pending_.pop_back();
      if (&function != &cell || includes_top_level) search(function.body);
      for (const core::FnInstance* callee : function.callees) reach(callee);
      for (const core::Way& way : function.ways) reach(way.entry);
      reach(function.dynamic);
    }
  }
  std::vector<const types::Type*> found() && { return std::move(types_); }

 private:
  void reach(const core::FnInstance* function) {
    if (function && reached_.insert(function).second) pending_.push_back(function);
  }

  void search(const core::Expr* expr) {
    if (!expr) return;
    if (expr->callee && starts_service_with_state(*expr->callee) && may_have_started_it(*expr))
      types_.push_back(expr->callee->locals[state_parameter].type);
    for (const core::Expr* kid : expr->kids) search(kid);
    for (const core::SelectArm& arm : expr->arms)
      for (const core::Expr* part : {arm.channel, arm.value, arm.body}) search(part);
    if (expr->place)
      for (const core::Step& step : expr->place->steps) search(step.key);
  }

  bool may_have_started_it(const core::Expr& use) const {
    const auto& messages = use.callee->result->args;
    if (description_of(messages[0]).value_or("") != terms_.offer.question ||
        description_of(messages[1]).value_or("") != terms_.offer.answer)
      return false;
    if (use.op != core::Op::call) return true;
    const std::string_view function = std::string_view(terms_.arguments).substr(0, terms_.arguments.find(','));
    return may_be(*use.kids[name_parameter], terms_.offer.name) &&
           (function.empty() || may_be(*use.kids.back(), function));
  }

  const Terms& terms_;
  std::set<const core::FnInstance*> reached_;
  std::vector<const core::FnInstance*> pending_;
  std::vector<const types::Type*> types_;
};

}  // namespace

std::vector<const types::Type*> possible_state_types(const CellsByGeneration& cells, const Terms& terms,
                                                     std::uint32_t generation) {
  StartFinder finder(terms);
  for (const auto& [each, cell] : cells) finder.search_cell(*cell, each == generation);
  return std::move(finder).found();
}

}  // namespace m31::runtime::services
