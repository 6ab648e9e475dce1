#include "kernel/code/global_types.h"

#include "kernel/vm/environment.h"

namespace m31::code {

bool GlobalTypes::begin_following() {
  is_following_ = true;
  first_types_.clear();
  for (const std::string_view symbol : changing_) state_.emplace(symbol, nullptr);
  return !changing_.empty();
}

bool GlobalTypes::is_followed(std::string_view symbol, const types::Type* type) {
  if (is_following_) return changing_.contains(symbol);
  if (first_types_.try_emplace(symbol, type).first->second != type) changing_.insert(symbol);
  return false;
}

const types::Type* GlobalTypes::read(std::string_view symbol, const types::Type* type) {
  if (!is_followed(symbol, type)) return nullptr;
  for (auto at = state_.lower_bound({symbol, nullptr}); at != state_.end() && at->first == symbol; ++at) {
    const types::Type* const held = at->second ? at->second : first_types_.try_emplace(symbol, type).first->second;
    if (!vm::is_readable_as(held, type)) return held;
  }
  return nullptr;
}

void GlobalTypes::write(std::string_view symbol, const types::Type* type) {
  if (!is_followed(symbol, type)) return;
  auto at = state_.lower_bound({symbol, nullptr});
  while (at != state_.end() && at->first == symbol) at = state_.erase(at);
  state_.emplace(symbol, type);
}

void GlobalTypes::may_have_run(const core::Expr& code) {
  if (!is_following_) return;
  if (code.op == core::Op::set_global && changing_.contains(code.text)) state_.emplace(code.text, code.kids[0]->type);
  for (const core::Expr* kid : code.kids) may_have_run(*kid);
  for (const core::SelectArm& arm : code.arms) may_have_run(*arm.body);
}

}  // namespace m31::code
