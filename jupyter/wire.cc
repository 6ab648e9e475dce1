#include "jupyter/wire.h"

#include <sched.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <fstream>
#include <mutex>
#include <optional>
#include <span>
#include <utility>

#include <xeus/xauthentication.hpp>
#include <xeus/xguid.hpp>
#include <xeus/xkernel_configuration.hpp>
#include <xeus/xmessage.hpp>
#include <xeus/xmiddleware.hpp>
#include <xeus/xzmq_serializer.hpp>
#include <zmq_addon.hpp>

namespace m31::jupyter {

namespace {

// Bytes that are no UTF-8 must not keep a message back.
constexpr auto replace = Json::error_handler_t::replace;
constexpr int linger_ms = 1000;
using Clock = std::chrono::steady_clock;
constexpr unsigned requests_a_turn = 64;          // of one socket, before the others are looked at
constexpr std::chrono::milliseconds gathers_for{1};

struct Outgoing {
  std::optional<Channel> channel;                 // none: iopub
  std::optional<xeus::xmessage> message;
  std::optional<xeus::xpub_message> published;
};

Json object_of(const Json& json) { return json.is_object() ? json : Json::object(); }

class ZmqWire final : public Wire {
 public:
  ZmqWire(const xeus::xconfiguration& config)
      : config_(config),
        authentication_(xeus::make_xauthentication(config.m_key.empty() ? "none" : config.m_signature_scheme, config.m_key)),
        shell_(context_, zmq::socket_type::router),
        control_(context_, zmq::socket_type::router),
        stdin_(context_, zmq::socket_type::router),
        iopub_(context_, zmq::socket_type::xpub),
        heartbeat_(context_, zmq::socket_type::rep),
        session_(xeus::new_xguid()),
        wake_fd_(::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) {
    // Whoever is slow to read loses nothing: what a cell may publish is bounded before it comes here.
    iopub_.set(zmq::sockopt::sndhwm, 0);
    // A front end that connects anew, before its old connection is known to be gone, takes that one's place.
    for (zmq::socket_t* each : {&shell_, &control_, &stdin_}) each->set(zmq::sockopt::router_handover, true);
    bind(shell_, config.m_shell_port);
    bind(control_, config.m_control_port);
    bind(stdin_, config.m_stdin_port);
    bind(iopub_, config.m_iopub_port);
    bind(heartbeat_, config.m_hb_port);
    sigset_t taken;
    sigemptyset(&taken);
    sigaddset(&taken, SIGINT);
    sigaddset(&taken, SIGTERM);
    ::pthread_sigmask(SIG_BLOCK, &taken, nullptr);
    signal_fd_ = ::signalfd(-1, &taken, SFD_NONBLOCK | SFD_CLOEXEC);
  }
  ~ZmqWire() override {
    ::close(wake_fd_);
    ::close(signal_fd_);
  }

  void reply(const Request& to, std::string_view type, Json content) override {
    send(to.channel, to, type, std::move(content));
  }

  std::string ask(const Request& about, std::string_view type, Json content) override {
    return send(Channel::stdin_, about, type, std::move(content));
  }

  void publish(const Json& parent_header, Published message) override {
    push({.published = xeus::xpub_message("kernel." + session_ + "." + message.type, make_header(message.type), object_of(parent_header),
                                          std::move(message.metadata), std::move(message.content), {})});
  }

  void run(Listener& listener) override;

  void stop() override {
    stops_.store(true);
    wake();
  }

  void wake() override {
    const std::uint64_t one = 1;
    if (::write(wake_fd_, &one, sizeof one) < 0) return;   // it is awake already
  }

  Json ports() const override {
    const auto number = [](const std::string& port) { return std::atoi(port.c_str()); };
    return {{"shell_port", number(config_.m_shell_port)}, {"iopub_port", number(config_.m_iopub_port)},
            {"stdin_port", number(config_.m_stdin_port)}, {"hb_port", number(config_.m_hb_port)},
            {"control_port", number(config_.m_control_port)}};
  }

 private:
  void bind(zmq::socket_t& socket, const std::string& port) {
    socket.set(zmq::sockopt::linger, linger_ms);
    socket.set(zmq::sockopt::maxmsgsize, message_bytes_max);
    socket.bind(xeus::get_end_point(config_.m_transport, config_.m_ip, port));
  }

  Json make_header(std::string_view type) const {
    Json header = xeus::make_header(std::string(type), "m31", session_);
    // xeus 2.4 leaves out the zeros in front of the microseconds.
    auto& date = header["date"].get_ref<std::string&>();
    if (const std::size_t dot = date.rfind('.'); dot != date.npos && date.size() - dot < 8) date.insert(dot + 1, 8 - (date.size() - dot), '0');
    return header;
  }

  std::string send(Channel channel, const Request& to, std::string_view type, Json content) {
    Json header = make_header(type);
    std::string id = header.value("msg_id", std::string());
    push({.channel = channel, .message = xeus::xmessage(to.identities, std::move(header), object_of(to.header), Json::object(), std::move(content), {})});
    return id;
  }

  void push(Outgoing message) {
    {
      const std::lock_guard lock(mutex_);
      outgoing_.push_back(std::move(message));
    }
    if (!looks_soon_.load()) wake();
  }

  zmq::socket_t& socket(Channel channel) {
    return channel == Channel::shell ? shell_ : channel == Channel::control ? control_ : stdin_;
  }

  void send_all();
  void wait(std::span<zmq::pollitem_t> items, std::chrono::milliseconds most);
  void receive(Channel channel, Listener& listener);
  void take_signals(Listener& listener);
  void echo_heartbeat();

  const xeus::xconfiguration config_;
  const std::unique_ptr<xeus::xauthentication> authentication_;
  zmq::context_t context_;
  zmq::socket_t shell_, control_, stdin_, iopub_, heartbeat_;
  const std::string session_;
  const int wake_fd_;
  int signal_fd_ = -1;
  Clock::time_point awake_until_{};               // run()'s own
  std::atomic<bool> stops_{false};
  std::atomic<bool> looks_soon_{false};           // at outgoing_, by itself: nobody need wake it
  std::mutex mutex_;                              // guards:
  std::vector<Outgoing> outgoing_;
};

void ZmqWire::send_all() {
  std::vector<Outgoing> all;
  {
    const std::lock_guard lock(mutex_);
    all.swap(outgoing_);
  }
  for (Outgoing& each : all) {
    if (each.published) {
      zmq::multipart_t parts = xeus::xzmq_serializer::serialize_iopub(std::move(*each.published), *authentication_, replace);
      parts.send(iopub_);
    } else {
      zmq::multipart_t parts = xeus::xzmq_serializer::serialize(std::move(*each.message), *authentication_, replace);
      // Whoever has gone is not waited for.
      parts.send(socket(*each.channel), static_cast<int>(zmq::send_flags::dontwait));
    }
  }
}

// Identities, a delimiter, signature and four parts of JSON: what deserialize takes for granted.
bool is_message(const zmq::multipart_t& parts) {
  constexpr std::string_view delimiter = "<IDS|MSG>";
  for (std::size_t i = 0; i < parts.size(); ++i)
    if (parts[i].to_string_view() == delimiter) return parts.size() >= i + 6;
  return false;
}

void ZmqWire::receive(Channel channel, Listener& listener) {
  for (unsigned i = 0; i < requests_a_turn; ++i) {
    zmq::multipart_t parts;
    if (!parts.recv(socket(channel), static_cast<int>(zmq::recv_flags::dontwait))) return;
    if (!is_message(parts)) continue;
    try {
      xeus::xmessage message = xeus::xzmq_serializer::deserialize(parts, *authentication_);
      Request request{channel, message.identities(), object_of(message.header()), object_of(message.parent_header()),
                      object_of(message.metadata()), object_of(message.content()), {}};
      request.buffers = std::move(message).buffers();
      awake_until_ = Clock::now() + stays_awake_for;
      looks_soon_.store(true);
      listener.on_request(std::move(request));
    } catch (const std::exception&) {
      // Not signed by who holds the key, or no message at all: nobody to answer.
    }
  }
}

void ZmqWire::take_signals(Listener& listener) {
  signalfd_siginfo info{};
  while (::read(signal_fd_, &info, sizeof info) == sizeof info) listener.on_signal(static_cast<int>(info.ssi_signo));
}

void ZmqWire::echo_heartbeat() {
  zmq::message_t beat;
  while (heartbeat_.recv(beat, zmq::recv_flags::dontwait)) heartbeat_.send(beat, zmq::send_flags::dontwait);
}

// Until something is there.
void ZmqWire::wait(std::span<zmq::pollitem_t> items, std::chrono::milliseconds most) {
  const Clock::time_point end = Clock::now() + most;
  while (Clock::now() < std::min(awake_until_, end)) {
    if (zmq::poll(items.data(), items.size(), std::chrono::milliseconds(0)) > 0) return;
    ::sched_yield();
  }
  zmq::poll(items.data(), items.size(), std::max(std::chrono::ceil<std::chrono::milliseconds>(end - Clock::now()), std::chrono::milliseconds(0)));
}

void ZmqWire::run(Listener& listener) {
  zmq::pollitem_t items[] = {
      {nullptr, wake_fd_, ZMQ_POLLIN, 0},    {nullptr, signal_fd_, ZMQ_POLLIN, 0}, {control_.handle(), 0, ZMQ_POLLIN, 0},
      {shell_.handle(), 0, ZMQ_POLLIN, 0},   {stdin_.handle(), 0, ZMQ_POLLIN, 0},  {heartbeat_.handle(), 0, ZMQ_POLLIN, 0},
      {iopub_.handle(), 0, ZMQ_POLLIN, 0},
  };
  while (!stops_.load()) {
    const std::chrono::milliseconds rest = listener.on_turn();
    send_all();
    if (stops_.load()) break;
    try {
      wait(items, looks_soon_.load() ? std::min(rest, gathers_for) : rest);
      looks_soon_.store(false);                  // before what is queued is taken: whoever saw it set is seen
    } catch (const zmq::error_t& error) {
      if (error.num() != EINTR) throw;           // it was stopped for a while, and goes on
      continue;
    }
    if (items[0].revents) {
      std::uint64_t count = 0;
      if (::read(wake_fd_, &count, sizeof count) < 0) continue;
    }
    if (items[1].revents) take_signals(listener);
    if (items[2].revents) receive(Channel::control, listener);
    // An answer that is late comes before the cell that would ask again.
    if (items[4].revents) receive(Channel::stdin_, listener);
    if (items[3].revents) receive(Channel::shell, listener);
    if (items[5].revents) echo_heartbeat();
    if (items[6].revents) {
      zmq::message_t subscription;
      while (iopub_.recv(subscription, zmq::recv_flags::dontwait)) {
      }
    }
  }
  send_all();
}

}  // namespace

std::expected<std::unique_ptr<Wire>, std::string> Wire::open(const std::string& connection_file) {
  if (!std::ifstream(connection_file)) return std::unexpected("cannot read the connection file " + connection_file);
  try {
    return std::make_unique<ZmqWire>(xeus::load_configuration(connection_file));
  } catch (const std::exception& error) {
    return std::unexpected("cannot start the kernel with the connection file " + connection_file + ": " + error.what());
  }
}

}  // namespace m31::jupyter
