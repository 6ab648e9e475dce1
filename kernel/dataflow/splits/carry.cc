#include "kernel/dataflow/splits/carry.h"

#include <vector>

#include "kernel/vm/layout.h"
#include "kernel/vm/verify.h"

namespace m31::dataflow {
namespace {

constexpr std::string_view carry_symbol = "carry of the flow";

}  // namespace

Carry::Carry(const code::FnCode& flow, const types::Type* type, vm::Slot state) : holder_(vm::make_fibril(&flow, {})) {
  vm::set_global(*holder_, carry_symbol, type, vm::copy_to(holder_->heap, state, type->is_ref));
}

std::optional<Carry> Carry::decode(const code::FnCode& flow, std::string_view bytes) {
  const code::FnCode* only = &flow;
  const auto find = [](void* context, std::string_view identity, std::uint64_t) {
    const code::FnCode* const code = *static_cast<const code::FnCode**>(context);
    return code->identity == identity ? code : nullptr;
  };
  OwnedFibril holder(
      vm::restore(bytes, find, static_cast<void*>(&only), {}, {}, types::Writer::foreign).value_or(nullptr));
  const types::Type* const type = holder ? vm::global_type(*holder, carry_symbol) : nullptr;
  if (!type || (type->is_ref && !vm::verify_value(*holder, type, vm::get_global(*holder, carry_symbol)).empty()))
    return std::nullopt;
  return Carry(std::move(holder));
}

// The owner makes its carry before it knows the function that mappers run, which the bytes have to name.
std::optional<std::string> Carry::encode(const code::FnCode& flow) const {
  if (holder_->code != &flow)
    return Carry(flow, vm::global_type(*holder_, carry_symbol), vm::get_global(*holder_, carry_symbol)).encode(flow);
  std::vector<vm::HostObject*> handles;
  std::string bytes = vm::serialise(*holder_, handles);
  return handles.empty() ? std::optional(std::move(bytes)) : std::nullopt;
}

std::optional<vm::Slot> Carry::copy_to(vm::Heap& heap, const types::Type* type) const {
  if (vm::global_type(*holder_, carry_symbol) != type) return std::nullopt;
  return vm::copy_to(heap, vm::get_global(*holder_, carry_symbol), type->is_ref);
}

}  // namespace m31::dataflow
