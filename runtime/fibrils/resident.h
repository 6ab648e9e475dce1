// Resident: the shell's side of sys.resident. It outlives the calls in which the resident's function runs, of which
// each restart makes a new one. Stopping it ends the present call, and any later one at once.
//
// Thread: any.
#pragma once

#include <atomic>
#include <mutex>
#include <string>

#include "runtime/constellation/remote_calls.h"
#include "runtime/drivers/sh/program_handle.h"

namespace m31::runtime {

class Resident final : public ProgramHandle {
 public:
  explicit Resident(RemoteCalls& calls) : calls_(calls) {}
  void retain() override { count_.fetch_add(1, std::memory_order_relaxed); }
  void drop() override;
  std::uint64_t identity() const override { return 0; }
  std::uint8_t role() const override { return static_cast<std::uint8_t>(vm::HandleRole::stream); }  // It stays here.

  void follow(RemoteCalls::CallId call, std::string node);
  void stop(int signal) override;
  void set_paused(bool is_paused);
  std::string node();

 private:
  ~Resident() = default;

  std::atomic<std::size_t> count_{1};
  RemoteCalls& calls_;
  std::mutex mutex_;  // It guards the rest.
  RemoteCalls::CallId call_ = 0;
  std::string node_;
  bool is_stopped_ = false;
};

}  // namespace m31::runtime
