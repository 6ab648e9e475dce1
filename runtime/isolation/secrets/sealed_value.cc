#include "runtime/isolation/secrets/sealed_value.h"

#include "kernel/vm/heap_history.h"
#include "kernel/vm/look.h"
#include "kernel/vm/saved_state.h"

namespace m31::runtime {
namespace {

// A global keeps the value alive through collections. No program can have this name.
constexpr std::string_view sealed_symbol = "<sealed>";

}  // namespace

// Freeing a large heap also frees the spare space of the thread, which other heaps would notice.
void DestroyHolder::operator()(vm::Fibril* fibril) const {
  vm::HeapHistory apart;
  apart.swap_with_thread();
  vm::destroy(fibril);
  apart.swap_with_thread();
}

Holder make_empty_holder() { return Holder(vm::make_holder()); }

bool has_way_out(const vm::Fibril& holder) {
  bool is_found = false;
  vm::visit_handles(holder, [&](vm::HostObject* object) {
    is_found |= object->role() != static_cast<std::uint8_t>(vm::HandleRole::secret);
  });
  return is_found;
}

SealedValue::SealedValue(Holder holder, const types::Type* type, vm::Slot value, Sandbox* payer)
    : holder_(std::move(holder)), type_(type), charge_(payer) {
  vm::set_global(*holder_, sealed_symbol, type, value);
  charge_.set(vm::used_bytes(*holder_));
}

vm::Slot SealedValue::copy_into(vm::Heap& heap) const {
  const std::lock_guard lock(mutex_);
  return vm::copy_to(heap, vm::get_global(*holder_, sealed_symbol), type_->is_ref);
}

void SealedValue::shrink() {
  vm::forget_all_but(
      *holder_, [](void*, std::string_view symbol) { return symbol == sealed_symbol; }, nullptr);
  vm::collect(vm::heap_of(*holder_));
  charge_.set(vm::used_bytes(*holder_));
}

}  // namespace m31::runtime
