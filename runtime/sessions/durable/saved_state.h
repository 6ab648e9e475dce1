// SavedState: the heap of a fibril, or some values, in a row. Its handles name channels and sandboxes by their ids, and
// those have rows of their own.
#pragma once

#include <expected>
#include <functional>
#include <map>
#include <span>
#include <unordered_map>

#include "kernel/vm/fibril.h"
#include "kernel/vm/saved_parts.h"
#include "runtime/cluster/offload/turn_state.h"
#include "runtime/isolation/sandbox/sandbox.h"
#include "runtime/sessions/durable/host_streams.h"
#include "runtime/sessions/durable/save_logs.h"

namespace m31::runtime {

class Channel;
class Resident;
struct Cell;

struct SavedHandle {
  enum class Kind : std::uint8_t {
    sender,
    receiver,
    closed,
    sandbox,
    error,
    stream,
    records,
    secret,
    resident,
    remote_call,
    saver,
    save_log,
    partitioner,
    last = partitioner
  };
  Kind kind{};
  std::uint64_t id = 0;
  std::string bytes;
  auto fields() { return std::tie(kind, id, bytes); }
};

struct SavedState {
  std::string bytes;
  std::vector<SavedHandle> handles;
  bool is_exact = true;  // If not, one of its streams raises Unknown after a restart.
  auto fields() { return std::tie(bytes, handles); }
  std::vector<std::string> save_logs() const;  // Returns their names.
  bool holds_stream() const;
};

// The error says what it holds that cannot be saved, such as "an open program".
using SavingResult = std::expected<SavedState, std::string>;

inline constexpr const char* holds_program = "a running program or call";

class StateWriter {
 public:
  // These are called for all that a state refers to.
  struct Referrals {
    std::function<void(Channel&)> channel;
    std::function<void(Sandbox&)> sandbox;
  };
  StateWriter(HostStreams& streams, Referrals referrals) : streams_(streams), referrals_(std::move(referrals)) {}

  SavingResult write(vm::Fibril& fibril);
  SavingResult write(std::span<const vm::Slot> references);
  // Both return the id, or 0 for null.
  std::uint64_t refer_to(Channel* channel) const;
  std::uint64_t refer_to(Sandbox* sandbox) const;

 private:
  template <class Save>
  SavingResult write_with(Save save);
  std::optional<SavedHandle> write_handle(vm::HostObject& object, bool& is_exact);

  HostStreams& streams_;
  const Referrals referrals_;
};

// It holds the channels and the sandboxes that are being restored, until `release`. Those that nothing else holds by
// then go as usual.
class StateReader {
 public:
  StateReader(SessionState& session, HostStreams& streams, SaveLogs& logs)
      : session_(session), streams_(streams), logs_(logs) {}
  ~StateReader() { release(); }
  StateReader(const StateReader&) = delete;

  SessionState& session() const { return session_; }
  // Returns null if it cannot be read. For values, the fibril's result is a list of them. `on` is the channel in which
  // they are queued.
  OwnedState read(const SavedState& state, const Channel* on = nullptr);
  OwnedState read_in_sandbox(const SavedState& state, std::uint64_t id);
  // The state of a running cell refers to the variables that it reads.
  void find_variables_with(vm::FindVariable find) { find_variable_ = std::move(find); }
  const Cell* cell(std::uint32_t generation) const;  // Returns null if no cell has this generation.

  Channel& add_channel(std::uint64_t id, std::uint32_t capacity, bool carries_references);
  void add_sandbox(Sandbox* adopted);
  // An older row may name one that has gone since. That is replaced by one that has ended. Both return null for 0.
  Channel* channel(std::uint64_t id);
  Sandbox* sandbox(std::uint64_t id);
  // Both return null for 0, and in a session without agents.
  Resident* resident(std::uint64_t id);
  vm::HostObject* lifetime_of_resident(std::uint64_t id);
  void release();

 private:
  words::Counted<vm::HostObject> read_handle(const SavedHandle& handle, const Channel* on);
  words::Counted<vm::HostObject> read_secret(const SavedHandle& handle);
  words::Counted<vm::HostObject> read_resident(const SavedHandle& handle);
  words::Counted<vm::HostObject> read_error(std::string_view bytes, const Channel* on);

  SessionState& session_;
  HostStreams& streams_;
  SaveLogs& logs_;
  vm::FindVariable find_variable_;
  std::map<std::uint64_t, Channel*> channels_;
  std::unordered_map<std::uint64_t, words::Counted<Sandbox>> sandboxes_;
  std::map<std::pair<std::uint64_t, std::string>, words::Counted<vm::HostObject>> secrets_;
  std::map<std::uint64_t, words::Counted<vm::HostObject>> residents_, lifetimes_;
};

}  // namespace m31::runtime
