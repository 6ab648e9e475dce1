// The coordinator's side of the data of a group: its fibrils and channels into an order, and a result into verified
// states and messages. It knows no processor, so the state fuzzer uses it as it is.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "kernel/code/call_site.h"
#include "runtime/cluster/offload/turn_state.h"
#include "runtime/drivers/store/write_buffer.h"
#include "runtime/execution/channels/channel.h"

namespace m31::vm {
class GroupVerifier;
}

namespace m31::runtime {

// None of it may change until the result has been read, or the turn is given up.
struct GroupDeparture {
  struct Fibril {
    vm::Fibril* state = nullptr;
    const core::FnInstance* function = nullptr;
    Channel *in = nullptr, *out = nullptr;
  };
  std::vector<Fibril> fibrils;
  std::vector<Channel*> channels;
  std::uint64_t first_channel_id = 0;
  std::size_t fibrils_max = 0;  // It is 0 if the group may not spawn.
};

// Sets all states, handles and messages. REQUIRES: the group of the order has a row for each fibril and channel, and
// `handles` is empty.
std::expected<void, TurnEnd> write_group(const GroupDeparture& departure, std::vector<vm::HostObject*>& handles,
                                         TurnOrder& order);

// Its functions are called in their order. Those that return a string return what is wrong, or "".
class ReturnedGroup {
 public:
  struct Fibril {
    OwnedState state;
    const code::FnCode::CallSite* spawn = nullptr;  // Only a new fibril has this and its channels.
    Channel *in = nullptr, *out = nullptr;
    std::unique_ptr<WriteBuffer> writes{};
  };
  using MakeChannel = std::function<Channel*(std::uint64_t id, std::uint32_t capacity, bool carries_references)>;

  // All arguments outlive it.
  ReturnedGroup(const GroupDeparture& departure, const GroupResult& result, CodeSource& code)
      : departure_(departure), result_(result), code_(code) {}
  ~ReturnedGroup();
  ReturnedGroup(const ReturnedGroup&) = delete;
  ReturnedGroup& operator=(const ReturnedGroup&) = delete;

  std::string_view make_channels(const MakeChannel& make);
  // It touches no processor, and can be cancelled. `held` are the result's indices of handles.
  std::string read(const std::vector<vm::HostObject*>& handles, const std::vector<std::uint32_t>& held,
                   std::string_view node);
  // Takes the messages that were received from their channels, and queues those that were sent.
  void update_channels();

  std::vector<Fibril>& fibrils() { return fibrils_; }  // They are in the order of the result's rows.
  std::span<Channel* const> channels() const { return channels_; }
  bool is_made_by_spawn(std::size_t channel) const { return site_of(channel).callee != nullptr; }
  bool has_returned(std::size_t departed) const { return has_returned_[departed]; }

 private:
  const code::FnCode::CallSite& site_of(std::size_t channel) const;
  std::string_view check_rows();
  std::string_view describe_reach(vm::GroupVerifier& verifier) const;
  std::string read_fibril(std::size_t row, vm::GroupVerifier& verifier, const std::vector<vm::HostObject*>& held,
                          std::string_view node);
  std::string read_messages(vm::GroupVerifier& verifier, const std::vector<vm::HostObject*>& held);

  const GroupDeparture& departure_;
  const GroupResult& result_;
  CodeSource& code_;
  std::vector<const code::FnCode*> makers_;  // There is one for each of the result's calls.
  std::vector<Channel*> channels_;           // Both ends of the new ones are held.
  std::vector<Fibril> fibrils_;
  std::vector<bool> has_returned_;
  std::vector<std::uint64_t> messages_;  // They are packed, in the order of their channels.
};

}  // namespace m31::runtime
