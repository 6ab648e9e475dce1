#include "runtime/execution/fibrils/callback.h"

#include <algorithm>

#include "kernel/vm/environment.h"
#include "runtime/execution/fibrils/new_fibril.h"
#include "runtime/isolation/sandbox/sandbox.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

Callback::Callback(FibrilRecord& owner, vm::Slot closure, const types::Type* type)
    : type_(type), code_(code_of(closure)), sandbox_(owner.sandbox), cell_(owner.cell), kept_(vm::make_fibril(code_, {})) {
  give_captures(*kept_, closure);
  vm::give_globals(*kept_, *owner.vm, *instance());
  charge();
}

Callback::Callback(vm::Fibril* kept, const code::FnCode* code, const types::Type* type, Sandbox* sandbox, const Cell* cell)
    : type_(type), code_(code), sandbox_(sandbox), cell_(cell), kept_(kept) {
  charge();
}

void Callback::charge() {
  if (!sandbox_) return;
  sandbox_->retain();
  kept_bytes_ = static_cast<std::int64_t>(sizeof(Callback) + vm::used_bytes(*kept_));
  sandbox_->charge(Resource::memory, kept_bytes_);
}

Callback::~Callback() {
  vm::destroy(kept_);
  if (!sandbox_) return;
  sandbox_->refund(Resource::memory, kept_bytes_);
  sandbox_->drop();
}

bool Callback::takes(std::span<const types::Type* const> arguments) const {
  return arguments.size() + 1 == type_->args.size() && std::equal(arguments.begin(), arguments.end(), type_->args.begin());
}

vm::Fibril* Callback::make_call() {
  std::lock_guard lock(mutex_);
  vm::Fibril* child = vm::make_fibril(code_, {});
  for (std::uint32_t i = 0; i < code_->capture_count; ++i) {
    const std::uint32_t at = code_->parameter_count + i;
    give_argument(*child, at, vm::argument_slots(*kept_)[at], instance()->locals[at].type->is_ref);
  }
  vm::give_globals(*child, *kept_, *instance());
  return child;
}

std::vector<std::pair<std::string, const types::Type*>> environment_functions(const Sandbox& innermost) {
  std::vector<std::pair<std::string, const types::Type*>> all;
  for (const std::string& name : innermost.names_granted())
    for (const Sandbox* sandbox = &innermost; sandbox; sandbox = sandbox->parent())
      if (auto found = sandbox->callback("env." + name)) {
        all.emplace_back(name, found->type());
        break;
      }
  return all;
}

}  // namespace m31::runtime
