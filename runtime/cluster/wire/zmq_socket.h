// ZeroMQ's sockets on an EventLoop. libzmq is loaded when the first context is made: with what it links, it would
// multiply the start of a one-liner, and an agent that is copied by ssh has to run where it is missing.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/base/io/event_loop.h"

namespace m31::runtime {

using ZmqContext = std::shared_ptr<void>;
std::expected<ZmqContext, std::string> make_zmq_context();

struct ZmqMessage {
  std::vector<std::string> parts;  // the first eight
  std::string user_id;             // that the ZAP handler gave to its connection
  int fd = -1;                     // of that connection
};

// Its handlers may destroy it; none is called from inside `send`.
class ZmqSocket {
 public:
  ZmqSocket(EventLoop& loop, ZmqContext context, int type, std::function<void(const ZmqMessage&)> came);
  ~ZmqSocket();
  ZmqSocket(const ZmqSocket&) = delete;

  template <class Value>
  void set(int option, const Value& value) {
    set(option, &value, sizeof value);
  }
  void set(int option, const void* value, std::size_t bytes);
  void monitor(int events, std::function<void(int event, int value)> happened);
  // Both also fail when anything before them did. `bind` gives the endpoint, with the port that was chosen.
  std::expected<std::string, std::string> bind(const std::string& endpoint);
  std::expected<void, std::string> connect(const std::string& endpoint);
  bool send(std::initializer_list<std::string_view> parts);  // false: its peer is gone

 private:
  struct Receiving {  // outlives the socket while a handler runs
    std::function<void(const ZmqMessage&)> came;
    bool is_destroyed = false, is_due = false;
  };
  bool check(int status);
  void receive();
  void receive_soon();

  EventLoop& loop_;
  const ZmqContext context_;
  void* socket_;
  int fd_ = -1;
  std::string error_;  // the first
  std::shared_ptr<Receiving> receiving_;
  std::unique_ptr<ZmqSocket> monitor_;
};

}  // namespace m31::runtime
