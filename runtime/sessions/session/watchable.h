// Watchable: decides when a session starts to answer `m31sh top`. A short program must not pay for a socket and a
// thread, so that happens when a cell has run for a second or has left fibrils behind, or at once for a named session.
#pragma once

#include <memory>

#include "runtime/execution/node/node.h"
#include "runtime/execution/top/server.h"

namespace m31::runtime {

class Watchable {
 public:
  explicit Watchable(SessionState& session) : session_(session), gate_(std::make_shared<SessionGate>(session)) {}

  void open(const std::string& name = {}) {
    if (!session_.title.empty() && !std::exchange(has_tried_, true))
      server_ = top::Server::open(session_.node->io(), gate_, name);
  }
  void cell_has_run_for(std::uint64_t ns) {
    if (ns >= 1'000'000'000) open();
  }
  void close() {
    gate_->close();
    server_.reset();
  }
  SessionGate& gate() { return *gate_; }  // Any thread may call this.

 private:
  SessionState& session_;
  const std::shared_ptr<SessionGate> gate_;
  std::unique_ptr<top::Server> server_;
  bool has_tried_ = false;
};

}  // namespace m31::runtime
