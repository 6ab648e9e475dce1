// Wire: the five sockets of a Jupyter kernel (messaging protocol 5.3), and nothing of what the messages mean.
//
//   front end ──► shell, control, stdin (ROUTER) ──► Listener::on_request, in the order of arrival; control before the others
//   front end ◄── replies, questions, iopub (XPUB) ◄── reply(), ask(), publish(), in the order of the calls, all in one queue
//   heartbeat (REP) is echoed; SIGINT, SIGTERM and SIGHUP come to Listener::on_signal
//
// What is said in the first millisecond after a request is gathered, until somebody calls wake(): a short cell is one packet.
//
// A message with a wrong signature, no JSON or more than message_bytes_max is dropped before anything is made of it.
//
// Thread: run() is the one thread that touches a socket; it never waits for anything but them. reply, ask, publish, forward, wake and stop may be
// called from any thread. Owner: main; it outlives whoever holds a reference.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>
#include <xeus/xkernel_configuration.hpp>
#include <xeus/xmessage.hpp>

namespace m31::jupyter {

using Json = nlohmann::json;

enum class Channel : std::uint8_t { shell, control, stdin_ };

// What a front end asks, as it came.
struct Request : xeus::xmessage {
  Channel channel = Channel::shell;
  std::string type() const { return header().value("msg_type", std::string()); }
  Request with_content(Json other) const { return {{identities(), header(), parent_header(), metadata(), std::move(other), {}}, channel}; }
};

struct Published {
  std::string type;                               // "stream", "status", ..
  Json content = Json::object();
  Json metadata = Json::object();
};

class Listener {
 public:
  virtual ~Listener() = default;
  // On the thread of run(); must not block.
  virtual void on_request(Request request) = 0;
  virtual void on_signal(int number) = 0;
  // Called once a turn; gives how long it may take to the next.
  virtual std::chrono::milliseconds on_turn() = 0;
};

class Wire {
 public:
  static constexpr const char* user_name = "m31";
  static constexpr std::int64_t message_bytes_max = std::int64_t{256} << 20;
  // Requests come in bursts, and a core that sleeps may take longer to wake than a short cell takes to run: who waits for them looks, and
  // lets others run, for so long before it sleeps.
  static constexpr std::chrono::milliseconds stays_awake_for{2};

  // Binds the ports that a connection file of Jupyter names; says why when it cannot. Blocks these signals in this thread and those
  // that it starts from here on.
  static std::expected<std::unique_ptr<Wire>, std::string> open(const std::string& connection_file);
  virtual ~Wire() = default;

  virtual void reply(const Request& to, std::string_view type, Json content) = 0;
  // A question on the stdin channel to whoever sent `about`; gives the id that its reply's parent header has.
  virtual std::string ask(const Request& about, std::string_view type, Json content) = 0;
  virtual void publish(const Json& parent_header, Published message) = 0;
  // These send a message that xeus has made, with `content` in place of its own.
  virtual void forward(Channel channel, const xeus::xmessage& message, Json content) = 0;
  virtual void forward(const xeus::xpub_message& message, Json content) = 0;
  virtual void run(Listener& listener) = 0;       // until stop(); what is queued goes out first
  virtual void stop() = 0;
  virtual void wake() = 0;                        // what is queued goes out now, and on_turn is called
  virtual const xeus::xconfiguration& configuration() const = 0;
  virtual Json ports() const = 0;                 // for connect_request
};

}  // namespace m31::jupyter
