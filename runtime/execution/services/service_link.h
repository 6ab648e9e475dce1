// ServiceLink: the calls of this process to the service with one name. While they go unanswered, it keeps looking the
// name up, and it repeats their questions to each new owner of the session.
//
// Thread: the I/O thread. The registry is used on `finder`.
#pragma once

#include <map>

#include "runtime/base/io/frame_stream.h"
#include "runtime/base/io/io_thread.h"
#include "runtime/execution/services/protocol.h"
#include "runtime/execution/services/registry.h"

namespace m31::runtime::services {

class ServiceLink {
 public:
  struct Order {
    store::ServiceOffer expected;
    std::string body;
    const types::Type* answer_type = nullptr;
    std::chrono::nanoseconds timeout{0};
    std::uint64_t fibril = 0;
    Answer answer;
  };
  ServiceLink(IoThread& io, BlockingPool& finder, Registry& registry, std::string name)
      : io_(io), finder_(finder), registry_(registry), name_(std::move(name)) {}

  void call(Order order);
  void cancel(std::uint64_t fibril);

 private:
  struct OpenCall {
    Order order;
    Question question;
    EventLoop::TimerId timer;
    std::uint64_t first_sent_ns = 0;  // It is 0 while the call is known to have had no effect.
    bool is_under_way = false;        // It was sent over the present connection.
  };
  using Found = std::expected<store::NamedService, Failure>;

  void send_backlog();
  void take_back(OpenCall& call);
  void finish(std::uint64_t lane, Reply reply);
  void give_up(std::uint64_t lane, Failure failure);
  void time_out(std::uint64_t lane);
  std::vector<std::uint64_t> open_lanes() const;
  void watch();
  void look_up();
  void on_found(const Found& found, std::optional<TunnelEnd> end);
  void switch_to(const store::NamedService& service, TunnelEnd end);
  void on_frame(std::string_view frame);
  void disconnect(const std::string& why);
  void disconnect_when_idle();

  IoThread& io_;
  BlockingPool& finder_;
  Registry& registry_;
  const std::string name_;
  std::map<std::uint64_t, OpenCall> calls_;  // by lane
  std::map<std::uint64_t, std::uint64_t> lane_of_fibril_;
  std::map<std::uint64_t, std::uint64_t> backlog_;  // These lanes wait for room on the connection, by their numbers.
  std::size_t under_way_bytes_ = 0;
  std::vector<std::uint64_t> free_lanes_;
  std::uint64_t last_number_ = 0;
  store::NamedService service_;
  std::unique_ptr<FrameStream> stream_;
  std::shared_future<TunnelClosing> closing_;
  std::string trouble_;  // This is why there is no connection.
  std::uint64_t heard_ns_ = 0;
  EventLoop::TimerId idle_timer_;
  bool is_watching_ = false, is_looking_ = false, has_unsent_ = false;
};

}  // namespace m31::runtime::services
