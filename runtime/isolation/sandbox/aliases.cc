#include "runtime/isolation/sandbox/aliases.h"

#include "kernel/vm/fibril.h"
#include "kernel/vm/held.h"
#include "kernel/vm/look.h"
#include "kernel/vm/message.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/saved_state.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {

class Aliases::Kept {
 public:
  Kept(const std::string& name, vm::Heap& from, vm::Slot value, const code::FnCode* code, Sandbox* owner)
      : holder_(code ? vm::make_fibril(code, {}) : vm::make_holder(), vm::destroy), owner_(owner) {
    const types::Type* const any = types::basic(types::TypeKind::any);
    vm::set_global(*holder_, symbol, any, value ? vm::send_to(vm::heap_of(*holder_), from, value) : 0);
    describe(name, vm::held(value));
    charged_bytes_ = static_cast<std::int64_t>(sizeof(Kept) + 2 * name.size() + vm::memory_bytes(*holder_));
    if (owner_) owner_->charge(Resource::memory, charged_bytes_);
  }
  ~Kept() {
    if (owner_) owner_->refund(Resource::memory, charged_bytes_);
  }

  vm::Slot copy(vm::Heap& to) {
    const vm::Slot value = vm::get_global(*holder_, symbol);
    return value ? vm::copy_to(to, value, true) : 0;
  }
  const Row& row() const { return row_; }

 private:
  static constexpr std::string_view symbol = "alias";

  void describe(const std::string& name, vm::Held value) {
    row_ = {name, types::show(value.type), "", !vm::holds_handles(*holder_)};
    const types::TypeKind kind = value.type->kind;
    if (kind == types::TypeKind::string && vm::text_of(value.value).starts_with('/'))
      row_.target = vm::text_of(value.value);
    if (kind == types::TypeKind::sender || kind == types::TypeKind::receiver || kind == types::TypeKind::sandbox)
      row_.target = (kind == types::TypeKind::sandbox ? "/sandbox/" : "/chan/") +
                    std::to_string(vm::as<vm::Handle>(value.value)->object->identity());
  }

  const std::unique_ptr<vm::Fibril, void (*)(vm::Fibril*)> holder_;
  Sandbox* const owner_;
  std::int64_t charged_bytes_ = 0;
  Row row_{};
};

// A value that goes is freed after the lock has been released, because it may hold the last count of a sandbox.
bool Aliases::set(const std::string& name, vm::Heap& from, vm::Slot value, const code::FnCode* code) {
  auto kept = std::make_shared<Kept>(name, from, value, code, owner_);
  const std::lock_guard lock(mutex_);
  if (kept_.size() >= count_max && !kept_.contains(name)) return false;
  kept_[name].swap(kept);
  return true;
}

bool Aliases::remove(const std::string& name) {
  decltype(kept_)::node_type removed;
  const std::lock_guard lock(mutex_);
  removed = kept_.extract(name);
  return !removed.empty();
}

void Aliases::clear() {
  decltype(kept_) removed;
  const std::lock_guard lock(mutex_);
  removed.swap(kept_);
}

std::optional<vm::Slot> Aliases::copy(const std::string& name, vm::Heap& to, bool only_data) {
  const std::lock_guard lock(mutex_);
  const auto found = kept_.find(name);
  if (found == kept_.end() || (only_data && !found->second->row().is_data)) return std::nullopt;
  return found->second->copy(to);
}

std::optional<Aliases::Row> Aliases::row(const std::string& name) {
  const std::lock_guard lock(mutex_);
  const auto found = kept_.find(name);
  return found == kept_.end() ? std::nullopt : std::optional(found->second->row());
}

std::vector<Aliases::Row> Aliases::rows() {
  const std::lock_guard lock(mutex_);
  std::vector<Row> all;
  all.reserve(kept_.size());
  for (const auto& [name, kept] : kept_) all.push_back(kept->row());
  return all;
}

}  // namespace m31::runtime
