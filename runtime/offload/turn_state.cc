#include "runtime/offload/turn_state.h"

#include "kernel/data/codec.h"

namespace m31::runtime {

std::expected<void, TurnEnd> write_state(vm::Fibril& fibril, std::vector<vm::HostObject*>& handles, TurnOrder& order) {
  auto state = vm::serialise_to_migrate(fibril, handles, state_bytes_max);
  if (!state) return std::unexpected(end_of(state.error()));
  if (handles.size() > codec::items_max) return std::unexpected(TurnEnd::too_large);
  order.state = std::move(*state);
  order.handles.reserve(handles.size());
  for (const vm::HostObject* handle : handles) order.handles.push_back({handle->role(), handle->identity()});
  return {};
}

vm::Fibril* read_state(const TurnResult& result, const std::vector<vm::HostObject*>& handles, CodeSource& code) {
  std::vector<vm::HostObject*> held;
  for (const std::uint32_t index : result.handles) {
    if (index >= handles.size()) return nullptr;
    held.push_back(handles[index]);
  }
  return vm::restore(result.state, CodeSource::find_in, &code, held, {}).value_or(nullptr);
}

}  // namespace m31::runtime
