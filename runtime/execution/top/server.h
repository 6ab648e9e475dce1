// Server: answers the requests of `m31sh top` for one session, on the I/O thread. It only serves the same user.
//
// Thread: that of the session, which destroys it before it ends its fibrils.
#pragma once

#include <memory>
#include <string>

#include "runtime/base/io/io_thread.h"
#include "runtime/execution/inspect/session_gate.h"

namespace m31::runtime::top {

class Server {
 public:
  // Returns null if $M31_TOP is "off", or if there is no place for a socket. A program runs just as well without one.
  static std::unique_ptr<Server> open(IoThread& io, std::shared_ptr<SessionGate> gate, std::string session_name);
  ~Server();

 private:
  class Viewers;
  Server(IoThread& io, std::shared_ptr<Viewers> viewers) : io_(io), viewers_(std::move(viewers)) {}

  IoThread& io_;
  std::shared_ptr<Viewers> viewers_;
};

}  // namespace m31::runtime::top
