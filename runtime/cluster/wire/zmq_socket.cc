#include "runtime/cluster/wire/zmq_socket.h"

#include <dlfcn.h>
#include <sys/epoll.h>
#include <zmq.h>

#include <cstring>

#include "runtime/drivers/bundled_libraries.h"

namespace m31::runtime {

namespace {

constexpr std::size_t message_parts_max = 8, messages_at_once = 64;
constexpr int zmq_sockets_max = 16384;  // a connection takes three

struct ZmqLibrary {
  void* handle = open_library("libzmq.so.5");
// NOLINTBEGIN(bugprone-macro-parentheses): the name of a member
#define M31_ZMQ(name) \
  decltype(&zmq_##name) name = reinterpret_cast<decltype(&zmq_##name)>(::dlsym(handle, "zmq_" #name))
  // NOLINTEND(bugprone-macro-parentheses)
  M31_ZMQ(bind);
  M31_ZMQ(close);
  M31_ZMQ(connect);
  M31_ZMQ(ctx_new);
  M31_ZMQ(ctx_set);
  M31_ZMQ(ctx_term);
  M31_ZMQ(getsockopt);
  M31_ZMQ(msg_close);
  M31_ZMQ(msg_data);
  M31_ZMQ(msg_get);
  M31_ZMQ(msg_gets);
  M31_ZMQ(msg_init);
  M31_ZMQ(msg_more);
  M31_ZMQ(msg_recv);
  M31_ZMQ(send);
  M31_ZMQ(setsockopt);
  M31_ZMQ(socket);
  M31_ZMQ(socket_monitor);
  M31_ZMQ(strerror);
#undef M31_ZMQ
};

const ZmqLibrary& zmq() {
  static const ZmqLibrary library;
  return library;
}

// Even calls that do not wait may be interrupted by a signal.
template <class Call>
int uninterrupted(Call call) {
  int status = call();
  while (status < 0 && errno == EINTR) status = call();
  return status;
}

int integer_option(void* socket, int option) {
  int value = -1;
  std::size_t bytes = sizeof value;
  uninterrupted([&] { return zmq().getsockopt(socket, option, &value, &bytes); });
  return value;
}

bool receive_message(void* socket, ZmqMessage& message) {
  zmq_msg_t part;
  zmq().msg_init(&part);
  do {
    const int size = uninterrupted([&] { return zmq().msg_recv(&part, socket, ZMQ_DONTWAIT); });
    if (size < 0) break;
    if (message.parts.size() < message_parts_max)
      message.parts.emplace_back(static_cast<const char*>(zmq().msg_data(&part)), size);
  } while (zmq().msg_more(&part));
  if (const char* user_id = zmq().msg_gets(&part, "User-Id")) {
    message.user_id = user_id;
    message.fd = zmq().msg_get(&part, ZMQ_SRCFD);
  }
  zmq().msg_close(&part);
  return !message.parts.empty();
}

}  // namespace

std::expected<ZmqContext, std::string> make_zmq_context() {
  if (!zmq().handle) return std::unexpected("ZeroMQ is missing: install the package libzmq5");
  void* context = zmq().ctx_new();
  if (!context) return std::unexpected(zmq().strerror(errno));
  zmq().ctx_set(context, ZMQ_MAX_SOCKETS, zmq_sockets_max);
  return ZmqContext(context, [](void* ended) { uninterrupted([&] { return zmq().ctx_term(ended); }); });
}

ZmqSocket::ZmqSocket(EventLoop& loop, ZmqContext context, int type, std::function<void(const ZmqMessage&)> came)
    : loop_(loop),
      context_(std::move(context)),
      socket_(zmq().socket(context_.get(), type)),
      receiving_(std::make_shared<Receiving>(Receiving{std::move(came)})) {
  if (!check(socket_ ? 0 : -1)) return;
  set(ZMQ_LINGER, 0);
  fd_ = integer_option(socket_, ZMQ_FD);
  loop_.watch(fd_, EPOLLIN, [this](std::uint32_t) { receive(); });
  receive_soon();
}

ZmqSocket::~ZmqSocket() {
  receiving_->is_destroyed = true;
  loop_.unwatch(fd_);
  if (monitor_) zmq().socket_monitor(socket_, nullptr, 0);  // or libzmq's thread would wait for a reader of its events
  zmq().close(socket_);
}

bool ZmqSocket::check(int status) {
  if (status < 0 && error_.empty()) error_ = zmq().strerror(errno);
  return error_.empty();
}

void ZmqSocket::set(int option, const void* value, std::size_t bytes) {
  check(zmq().setsockopt(socket_, option, value, bytes));
}

void ZmqSocket::monitor(int events, std::function<void(int event, int value)> happened) {
  static std::atomic<std::uint64_t> monitors{0};
  const std::string endpoint = "inproc://monitor-" + std::to_string(++monitors);
  if (!check(zmq().socket_monitor(socket_, endpoint.c_str(), events))) return;
  const auto came = [this, receiving = receiving_, happened = std::move(happened)](const ZmqMessage& message) {
    std::uint16_t event = 0;
    std::int32_t value = 0;
    std::memcpy(&event, message.parts[0].data(), sizeof event);
    std::memcpy(&value, message.parts[0].data() + sizeof event, sizeof value);
    if (event == ZMQ_EVENT_DISCONNECTED) receive();  // its last messages first
    if (!receiving->is_destroyed) happened(event, value);
  };
  monitor_ = std::make_unique<ZmqSocket>(loop_, context_, ZMQ_PAIR, came);
  monitor_->set(ZMQ_RCVHWM, 0);
  if (const auto connected = monitor_->connect(endpoint); !connected) error_ = connected.error();
}

std::expected<std::string, std::string> ZmqSocket::bind(const std::string& endpoint) {
  if (!error_.empty() || !check(zmq().bind(socket_, endpoint.c_str()))) return std::unexpected(error_);
  char bound[256] = {};
  std::size_t bytes = sizeof bound;
  zmq().getsockopt(socket_, ZMQ_LAST_ENDPOINT, bound, &bytes);
  return bound;
}

std::expected<void, std::string> ZmqSocket::connect(const std::string& endpoint) {
  if (!error_.empty() || !check(zmq().connect(socket_, endpoint.c_str()))) return std::unexpected(error_);
  return {};
}

bool ZmqSocket::send(std::initializer_list<std::string_view> parts) {
  bool is_sent = true;
  for (const std::string_view& part : parts) {
    const int flags = ZMQ_DONTWAIT | (&part + 1 == parts.end() ? 0 : ZMQ_SNDMORE);
    is_sent = is_sent && uninterrupted([&] { return zmq().send(socket_, part.data(), part.size(), flags); }) >= 0;
  }
  // ZMQ_FD tells of changes only, and sending may have used up the news of a message.
  if (!receiving_->is_due && (integer_option(socket_, ZMQ_EVENTS) & ZMQ_POLLIN)) receive_soon();
  return is_sent;
}

void ZmqSocket::receive_soon() {
  receiving_->is_due = true;
  loop_.post([this, receiving = receiving_] {
    if (!receiving->is_destroyed) receive();
  });
}

void ZmqSocket::receive() {
  const std::shared_ptr<Receiving> receiving = receiving_;
  receiving->is_due = true;
  for (std::size_t i = 0; i < messages_at_once; ++i) {
    ZmqMessage message;
    if (!receive_message(socket_, message)) {
      receiving->is_due = false;
      return;
    }
    receiving->came(message);
    if (receiving->is_destroyed) return;
  }
  receive_soon();
}

}  // namespace m31::runtime
