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

#include <fmt/chrono.h>
#include <xeus/xguid.hpp>
#include <zmq_addon.hpp>

#include "jupyter/connection_file.h"
#include "jupyter/message_codec.h"

namespace m31::jupyter {

namespace {

constexpr int linger_ms = 1000;
using Clock = std::chrono::steady_clock;
constexpr unsigned requests_a_turn = 64;          // of one socket, before the others are looked at
constexpr std::chrono::milliseconds gathers_for{1};

struct Outgoing {
  std::optional<Channel> channel;                 // none: iopub
  xeus::xmessage message;
};

Json object_of(const Json& json) { return json.is_object() ? json : Json::object(); }

std::string now_in_iso_8601() {
  const auto now = std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::system_clock::now().time_since_epoch()).count();
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:06}Z", fmt::gmtime(std::time_t{now / 1'000'000}), now % 1'000'000);
}

class ZmqWire final : public Wire {
 public:
  ZmqWire(const xeus::xconfiguration& config, MessageCodec codec)
      : config_(config),
        codec_(std::move(codec)),
        shell_(context_, zmq::socket_type::router),
        control_(context_, zmq::socket_type::router),
        stdin_(context_, zmq::socket_type::router),
        iopub_(context_, zmq::socket_type::xpub),
        heartbeat_(context_, zmq::socket_type::rep),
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
    if (struct sigaction hangup {}; ::sigaction(SIGHUP, nullptr, &hangup) == 0 && hangup.sa_handler != SIG_IGN) sigaddset(&taken, SIGHUP);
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
    push({.message = {{topic(message.type)}, make_header(message.type), object_of(parent_header),
                      std::move(message.metadata), std::move(message.content), {}}});
  }

  // The metadata are left out. They only have the time at which a cell started, which xeus gets wrong.
  void forward(Channel channel, const xeus::xmessage& message, Json content) override {
    push({.channel = channel, .message = {message.identities(), stamped(message.header()), message.parent_header(), Json::object(), std::move(content), {}}});
  }

  void forward(const xeus::xpub_message& message, Json content) override {
    push({.message = {{topic(message.header().at("msg_type"))}, stamped(message.header()), message.parent_header(), Json::object(), std::move(content), {}}});
  }

  const xeus::xconfiguration& configuration() const override { return config_; }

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
    return {{"shell_port", std::stoi(config_.m_shell_port)}, {"iopub_port", std::stoi(config_.m_iopub_port)},
            {"stdin_port", std::stoi(config_.m_stdin_port)}, {"hb_port", std::stoi(config_.m_hb_port)},
            {"control_port", std::stoi(config_.m_control_port)}};
  }

 private:
  // xeus omits the leading zeros of the microseconds. It also keeps its session id private, and a front end takes a second id for a restart.
  Json stamped(Json header) const {
    header["date"] = now_in_iso_8601();
    header["session"] = session_;
    return header;
  }

  std::string topic(const std::string& type) const { return "kernel." + session_ + "." + type; }

  Json make_header(std::string_view type) const { return stamped(xeus::make_header(std::string(type), user_name, session_)); }

  void bind(zmq::socket_t& socket, const std::string& port) {
    socket.set(zmq::sockopt::linger, linger_ms);
    socket.set(zmq::sockopt::maxmsgsize, message_bytes_max);
    socket.bind(end_point(config_, port));
  }

  std::string send(Channel channel, const Request& to, std::string_view type, Json content) {
    Json header = make_header(type);
    std::string id = header.value("msg_id", std::string());
    push({.channel = channel, .message = {to.identities(), std::move(header), to.header(), Json::object(), std::move(content), {}}});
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
  const std::string session_ = xeus::new_xguid().c_str();
  const MessageCodec codec_;
  zmq::context_t context_;
  zmq::socket_t shell_, control_, stdin_, iopub_, heartbeat_;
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
    zmq::multipart_t parts;
    for (const std::string& frame : codec_.encode(each.message)) parts.addstr(frame);
    if (!each.channel) {
      parts.send(iopub_);
    } else {
      // Whoever has gone is not waited for.
      parts.send(socket(*each.channel), static_cast<int>(zmq::send_flags::dontwait));
    }
  }
}

void ZmqWire::receive(Channel channel, Listener& listener) {
  for (unsigned i = 0; i < requests_a_turn; ++i) {
    zmq::multipart_t parts;
    if (!parts.recv(socket(channel), static_cast<int>(zmq::recv_flags::dontwait))) return;
    std::vector<std::string_view> frames;
    for (const zmq::message_t& part : parts) frames.push_back(part.to_string_view());
    try {
      std::optional<xeus::xmessage> message = codec_.decode(frames);
      if (!message) continue;
      awake_until_ = Clock::now() + stays_awake_for;
      looks_soon_.store(true);
      listener.on_request({std::move(*message), channel});
    } catch (const std::exception&) {
      // A message whose fields have the wrong types is dropped too.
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
  std::ifstream text(connection_file);
  if (!text) return std::unexpected("cannot read the connection file " + connection_file);
  const std::string cannot_start = "cannot start the kernel with the connection file " + connection_file + ": ";
  try {
    const auto config = read_connection_file(text);
    if (!config) return std::unexpected(cannot_start + config.error());
    auto codec = MessageCodec::make(config->m_signature_scheme, config->m_key);
    if (!codec) return std::unexpected(cannot_start + codec.error());
    return std::make_unique<ZmqWire>(*config, std::move(*codec));
  } catch (const std::exception& error) {
    return std::unexpected(cannot_start + error.what());
  }
}

}  // namespace m31::jupyter
