// ReplicaProcess: the agent's process m31-store (runtime/shared_store/protocol/control_socket.h). It is started when it
// is first needed, or at once if there is a replica or a folder of blocks on the disk, and again whenever it ends.
#pragma once

#include <expected>

#include "runtime/base/processes/child_process.h"
#include "runtime/cluster/wire/transport.h"
#include "runtime/shared_store/protocol/control_socket.h"

namespace m31::agent {

class ReplicaProcess {
 public:
  ReplicaProcess(runtime::EventLoop& loop, runtime::Log log) : loop_(loop), log_(std::move(log)) {}

  // Says how it is to run from now on. Without `start`, it is asked to hand over and end.
  void tick(std::optional<runtime::replication::HelperStart> start);
  bool is_running() const { return control_.is_open(); }
  // Returns the socket for the tunnel.
  std::expected<runtime::Fd, std::string> admit(const runtime::replication::Visitor& visitor);

 private:
  std::expected<void, std::string> start();
  void hear();
  void reap();

  runtime::EventLoop& loop_;
  const runtime::Log log_;
  std::optional<runtime::replication::HelperStart> start_;
  runtime::Fd control_;
  runtime::ChildProcess helper_;
  std::uint64_t started_ns_ = 0, starts_again_ns_ = 0;
  unsigned quick_crashes_ = 0;
  std::string last_line_, failure_;
};

}  // namespace m31::agent
