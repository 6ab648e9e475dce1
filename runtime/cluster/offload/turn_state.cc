#include "runtime/cluster/offload/turn_state.h"

#include "kernel/data/codec.h"
#include "kernel/vm/verify.h"
#include "runtime/drivers/store/write_buffer.h"

namespace m31::runtime {

std::expected<void, TurnEnd> write_state(vm::Fibril& fibril, std::vector<vm::HostObject*>& handles, TurnOrder& order) {
  auto state = vm::serialise_to_migrate(fibril, handles, state_bytes_max);
  if (!state) return std::unexpected(end_of(state.error()));
  order.state = std::move(*state);
  return describe_handles(handles, order);
}

bool buffers_write(const code::FnCode::CallSite& site) { return !site.native && is_bufferable(site.name); }

std::expected<void, TurnEnd> describe_handles(const std::vector<vm::HostObject*>& handles, TurnOrder& order) {
  if (handles.size() > codec::items_max) return std::unexpected(TurnEnd::too_large);
  order.handles.reserve(handles.size());
  for (const vm::HostObject* handle : handles) {
    RemoteHandle& sent = order.handles.emplace_back(handle->role(), handle->identity());
    if (sent.role != static_cast<std::uint8_t>(vm::HandleRole::secret)) continue;
    for (auto& [label, origin] : handle->about().labels) sent.labels.push_back(std::move(label));
  }
  return {};
}

std::expected<vm::Fibril*, std::string> read_state(const TurnResult& result,
                                                   const std::vector<vm::HostObject*>& handles, CodeSource& code,
                                                   vm::Reach& earlier) {
  std::vector<vm::HostObject*> held;
  for (const std::uint32_t index : result.handles) {
    if (index >= handles.size()) return std::unexpected("a channel that the fibril did not have");
    held.push_back(handles[index]);
  }
  if (!result.writes.empty() && !earlier.has_call_site(buffers_write))
    return std::unexpected("writes to the store, which the fibril's code does not make");
  auto restored = vm::restore(result.state, CodeSource::find_in, &code, held, {}, types::Writer::foreign);
  if (!restored) return restored;
  OwnedState owned(*restored);
  if (const std::string_view problem = vm::verify(*owned, earlier); !problem.empty())
    return std::unexpected(std::string(problem));
  return owned.release();
}

}  // namespace m31::runtime
