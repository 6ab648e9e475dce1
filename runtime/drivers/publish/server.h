// One net.serve inside the session. It answers what needs no program, hands the other requests to the fibril of their
// route (share/m31/net.m31), and turns what that fibril reports into responses.
//
// Thread: the I/O thread. Large values are written on its pool.
#pragma once

#include <map>
#include <unordered_map>

#include "runtime/base/io/io_thread.h"
#include "runtime/drivers/publish/exchange.h"
#include "runtime/drivers/publish/route.h"
#include "runtime/drivers/publish/server_process.h"

namespace m31::runtime::publish {

class Server : public std::enable_shared_from_this<Server> {
 public:
  static constexpr std::size_t calls_max = 64;

  // `end_call` ends the sandbox of a call whose client has left. `stopped` is called when the port is free again.
  Server(IoThread& io, ServerOptions options, EndSandbox end_call, std::function<void()> stopped);

  ServerProcess& process() { return process_; }
  std::size_t add(Route route);  // before the process starts
  const std::vector<Route>& routes() const { return routes_; }

  // These answer when there is something to say, and with nothing once the server has stopped.
  void await_requests(std::size_t route, Answer answer);
  void await_drained(std::uint64_t id, Answer answer);
  void await_stop(Answer answer) { stop_waiters_.push_back(std::move(answer)); }
  void release_waiters(const Reply& end);

  void bind(std::uint64_t id, std::shared_ptr<Sandbox> sandbox);
  void reply(std::uint64_t id, data::Datum value, std::optional<std::string> next);
  void fail(Response problem);
  bool has_client(std::uint64_t id) const { return exchanges_.contains(id) && !exchanges_.at(id).has_left; }
  // The id of these two is that of a request for a stream, or that of a route of events, which is its index plus 1.
  void emit(std::uint64_t id, data::Typed item);
  void finish(std::uint64_t id, const types::Type* list);  // `list` is the type of a list of its items.

  void take(ToSession message);
  // Returns rows of a route, a status and a count. What m31-serve refuses by itself is not counted.
  data::Datum response_counts() const;

 private:
  struct Queue {
    std::vector<data::Datum> requests;
    Answer waiter;
  };

  void on_request(Request request);
  std::optional<Response> begin(std::size_t route, Request request);
  void count_response(std::size_t route, std::uint32_t status) { ++response_counts_[{route, status}]; }
  void on_left(std::uint64_t id);
  void on_drained(std::uint64_t id);
  void on_lost();
  void hand_over(Queue& queue);
  Exchange* exchange_of(std::uint64_t id);
  void write(std::uint64_t id, bool is_large, std::function<Response()> make);
  void respond(Response response);
  ItemWriter& begin_items(Exchange& exchange);

  IoThread& io_;
  const EndSandbox end_call_;
  std::vector<Route> routes_;
  std::vector<Queue> queues_;  // by route
  std::unordered_map<std::uint64_t, Exchange> exchanges_;
  std::unordered_map<std::uint64_t, Answer> drain_waiters_;
  std::vector<Answer> stop_waiters_;
  std::map<std::pair<std::size_t, std::uint32_t>, std::int64_t> response_counts_;
  ServerProcess process_;
};

}  // namespace m31::runtime::publish
