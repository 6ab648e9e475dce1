#include "kernel/dataflow/splits/effectless_host.h"

namespace m31::dataflow {

// Measuring a large value would take long, so the whole heap counts.
vm::ValueSize size_of_values(vm::Fibril& owner, const core::FnInstance& function, std::span<const vm::Slot> values) {
  constexpr std::size_t measured_bytes_max = std::size_t{4} << 20;
  vm::ValueSize size;
  bool is_measured = true;
  const auto add = [&](const types::Type* type, vm::Slot value) {
    if (is_measured && type && type->is_ref && value) is_measured = vm::add_size(value, measured_bytes_max, size);
  };
  for (std::size_t i = 0; i < values.size(); ++i) add(function.locals[i].type, values[i]);
  for (const std::string_view symbol : function.globals)
    add(vm::global_type(owner, symbol), vm::get_global(owner, symbol));
  return is_measured ? size : vm::ValueSize{.copied_bytes = vm::used_bytes(owner)};
}

std::size_t handle_count(const vm::Heap& heap) {
  std::size_t count = 0;
  for (const vm::External* each = heap.externals; each; each = each->next)
    count += each->kind() == vm::ObjectKind::handle;
  return count;
}

}  // namespace m31::dataflow
