// Resident: the shell's side of sys.resident. It outlives the calls in which the resident's function runs, of which
// each restart makes a new one. Stopping it ends the present call, and any later one at once.
//
// Thread: any.
#pragma once

#include <atomic>
#include <mutex>
#include <string>

#include "runtime/cluster/constellation/remote_calls.h"
#include "runtime/drivers/sh/program_handle.h"

namespace m31::runtime {

class Resident final : public ProgramHandle {
 public:
  // `id` names it in the checkpoints of a durable session.
  Resident(RemoteCalls& calls, std::uint64_t id) : calls_(calls), id_(id) {}
  void retain() override { count_.fetch_add(1, std::memory_order_relaxed); }
  void drop() override;
  std::uint64_t identity() const override { return id_; }
  std::uint8_t role() const override { return static_cast<std::uint8_t>(vm::HandleRole::stream); }  // It stays here.

  std::shared_ptr<Resident> stop_with_last_owner();
  void follow(RemoteCalls::CallId call, std::string node);
  void stop(int signal) override;
  void set_paused(bool is_paused);
  std::string node();

 private:
  ~Resident() = default;

  std::atomic<std::size_t> count_{1};
  RemoteCalls& calls_;
  const std::uint64_t id_;
  std::mutex mutex_;  // It guards the rest.
  RemoteCalls::CallId call_ = 0;
  std::string node_;
  bool is_stopped_ = false;
};

// A durable session saves the call of a resident as its node, and restores it as a call that was lost. So it does with
// another call after `remote.allowLoss`.
struct SavedCall {
  std::string node;
  bool is_of_resident = false;
};
std::optional<SavedCall> save_remote_call(const vm::HostObject& handle);
vm::HostObject* make_lost_call(RemoteCalls& calls, const SavedCall& saved);

}  // namespace m31::runtime
