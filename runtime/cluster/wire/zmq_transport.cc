#include "runtime/cluster/wire/zmq_transport.h"

#include <sodium/randombytes.h>
#include <zmq.h>

#include <algorithm>

namespace m31::runtime {

namespace {

constexpr int handshake_ms = 5000, last_frames_linger_ms = 100, queued_frames_max = 256, keepalive_idle_s = 60;
constexpr int handshake_failures = ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL | ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL;
constexpr std::chrono::milliseconds ipv4_lookup_time{500};
constexpr std::int64_t curve_overhead_bytes = 64;

std::string endpoint_of(const Address& address) {
  return "tcp://" + address.host + ":" + (address.port ? std::to_string(address.port) : "*");
}

void set_common_options(ZmqSocket& socket, const Address& address, const KeyPair& keys) {
  socket.set(ZMQ_CURVE_SECRETKEY, keys.secret_key);
  socket.set(ZMQ_IPV6, int{address.host.starts_with('[')});
  socket.set(ZMQ_MAXMSGSIZE, std::int64_t{frame_bytes_max} + curve_overhead_bytes);
  socket.set(ZMQ_HANDSHAKE_IVL, handshake_ms);
  socket.set(ZMQ_SNDHWM, 0);  // it counts messages; the window of a Link bounds their bytes
  socket.set(ZMQ_RCVHWM, queued_frames_max);
  socket.set(ZMQ_TCP_KEEPALIVE, 1);
  socket.set(ZMQ_TCP_KEEPALIVE_IDLE, keepalive_idle_s);
}

}  // namespace

std::expected<std::uint16_t, std::string> ZmqTransport::listen(const Address& at,
                                                               std::function<bool(const Key&)> admits, Log log) {
  listens_at_ = at;
  admits_ = std::move(admits);
  log_ = std::move(log);
  if (!zap_) {
    auto zap = std::make_unique<ZmqSocket>(loop_, context_, ZMQ_REP,
                                           [this](const ZmqMessage& request) { authenticate(request); });
    if (const auto bound = zap->bind("inproc://zeromq.zap.01"); !bound) return std::unexpected(bound.error());
    zap_ = std::move(zap);
  }
  return bind_router();
}

std::expected<std::uint16_t, std::string> ZmqTransport::bind_router() {
  router_ = std::make_unique<ZmqSocket>(loop_, context_, ZMQ_ROUTER,
                                        [this](const ZmqMessage& message) { on_routed(message); });
  set_common_options(*router_, listens_at_, keys_);
  router_->set(ZMQ_CURVE_SERVER, 1);
  router_->set(ZMQ_ZAP_DOMAIN, "m31", 3);
  router_->set(ZMQ_ROUTER_MANDATORY, 1);
  router_->monitor(handshake_failures | ZMQ_EVENT_DISCONNECTED, [this](int event, int fd) {
    if (event != ZMQ_EVENT_DISCONNECTED)
      log_("auth", "refused a connection: no CURVE handshake for this agent's key");
    else if (heard_fds_.erase(fd) == 0)
      log_("wire", "a connection ended before its first frame: refused, oversized or unfinished");
  });
  const auto bound = router_->bind(endpoint_of(listens_at_));
  if (!bound) return std::unexpected(bound.error());
  return listens_at_.port = static_cast<std::uint16_t>(std::stoi(bound->substr(bound->rfind(':') + 1)));
}

void ZmqTransport::restart_listener(const Address& at) {
  listens_at_ = at;
  if (!router_) return;
  while (!routing_ids_.empty()) fail(routing_ids_.begin()->first, "the listener was restarted");
  heard_fds_.clear();
  bind_router_later();
}

// libzmq frees the port some time after the socket was closed.
void ZmqTransport::bind_router_later() {
  router_.reset();
  loop_.add_timer(deadline_after(std::chrono::milliseconds(50)), [this] {
    if (!bind_router()) bind_router_later();
  });
}

// ZAP (RFC 27 of ZeroMQ): version, request id, domain, address, routing id, mechanism, key.
void ZmqTransport::authenticate(const ZmqMessage& request) {
  const std::vector<std::string>& parts = request.parts;
  Key key{};
  const bool has_key = parts.size() == 7 && parts[5] == "CURVE" && parts[6].size() == key.size();
  if (has_key) std::ranges::copy(parts[6], key.begin());
  const bool is_admitted = has_key && admits_(key);
  if (!is_admitted) log_("auth", "refused the unknown key " + key_text(key) + " from " + printable(parts[3]));
  zap_->send({"1.0", parts[1], is_admitted ? "200" : "400", "", is_admitted ? key_text(key) : "", ""});
}

void ZmqTransport::on_routed(const ZmqMessage& message) {
  if (message.user_id.empty()) return;
  heard_fds_.insert(message.fd);
  // A peer may choose its routing id, also one that another key had a moment ago.
  const auto [at, is_new] = routed_.try_emplace(message.user_id + message.parts[0], 0);
  if (is_new) at->second = ++last_id_;
  const ConnectionId id = at->second;
  if (is_new) {
    routing_ids_[id] = message.parts[0];
    events_.opened(id, message.user_id);
  }
  if (message.parts.size() != 2) return fail(id, "a frame of several parts");
  events_.came(id, message.parts[1]);
}

ConnectionId ZmqTransport::dial(const Address& to) {
  const bool is_ipv4 = to.host.find_first_not_of("0123456789.") == std::string::npos;
  connect(++last_id_, to, is_ipv4 ? Try::ipv4_last : to.host.starts_with('[') ? Try::ipv6_last : Try::ipv4_first);
  return last_id_;
}

// libzmq tries only one address of a name, and reports nothing if it finds none. So IPv6 is tried when IPv4 was
// refused, or has found no address for a while. In the latter case the resolver may only have been slow.
void ZmqTransport::connect(ConnectionId id, const Address& to, Try which) {
  dealers_.erase(id);
  const auto has_address = std::make_shared<bool>(false);
  if (which == Try::ipv4_first)
    loop_.add_timer(deadline_after(ipv4_lookup_time), [this, id, to, has_address] {
      if (!*has_address && dealers_.contains(id)) connect(id, to, Try::ipv6_early);
    });
  const auto on_event = [this, id, to, which, has_address](int event, int) {
    *has_address = true;
    if (event == ZMQ_EVENT_CLOSED && which == Try::ipv4_first) return connect(id, to, Try::ipv6_last);
    if (event == ZMQ_EVENT_CLOSED && which == Try::ipv6_early) return connect(id, to, Try::ipv4_last);
    if (event != ZMQ_EVENT_CONNECT_DELAYED) on_dealer_event(id, event);
  };
  const auto came = [this, id](const ZmqMessage& message) {
    message.parts[0].empty() ? fail(id, "the connection was closed") : events_.came(id, message.parts[0]);
  };
  ZmqSocket& dealer = dealers_.try_emplace(id, loop_, context_, ZMQ_DEALER, came).first->second;
  set_common_options(dealer, to, keys_);
  dealer.set(ZMQ_IPV6, int{which == Try::ipv6_early || which == Try::ipv6_last});
  dealer.set(ZMQ_CURVE_PUBLICKEY, keys_.public_key);
  dealer.set(ZMQ_CURVE_SERVERKEY, to.key);
  dealer.set(ZMQ_RECONNECT_IVL, -1);
  dealer.set(ZMQ_LINGER, last_frames_linger_ms);
  // The ROUTER's own numbers can be guessed: another key could take one over, and get what is sent to it.
  Key routing_id{};
  randombytes_buf(routing_id.data(), routing_id.size());
  routing_id[0] |= 1;  // a leading zero is reserved
  dealer.set(ZMQ_ROUTING_ID, routing_id);
  dealer.monitor(ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_HANDSHAKE_FAILED_AUTH | handshake_failures |
                     ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_CLOSED | ZMQ_EVENT_CONNECT_DELAYED,
                 on_event);
  if (auto connected = dealer.connect(endpoint_of(to)); !connected)
    loop_.post([this, id, why = connected.error()] { fail(id, why); });
}

void ZmqTransport::on_dealer_event(ConnectionId id, int event) {
  switch (event) {
    case ZMQ_EVENT_HANDSHAKE_SUCCEEDED:
      return events_.opened(id, {});
    case ZMQ_EVENT_HANDSHAKE_FAILED_AUTH:
      return fail(id, std::string(unknown_key) + ": on that machine, run `m31d invite` or `m31d admit " +
                          key_text(keys_.public_key) + "`");
    case ZMQ_EVENT_CLOSED:
      return fail(id, "nothing listens there: check the host and port, or run `m31d --listen 0.0.0.0` on that machine");
    case ZMQ_EVENT_DISCONNECTED:
      return fail(id, "the connection was closed");
    default:
      return fail(id, "no agent with that key answers there: compare the key with the output of `m31d key`");
  }
}

void ZmqTransport::send(ConnectionId id, std::string_view frame) {
  bool is_sent = true;
  if (const auto dealer = dealers_.find(id); dealer != dealers_.end()) is_sent = dealer->second.send({frame});
  if (const auto routed = routing_ids_.find(id); routed != routing_ids_.end())
    is_sent = router_->send({routed->second, frame});
  if (!is_sent) loop_.post([this, id] { fail(id, "the connection was closed"); });
}

void ZmqTransport::close(ConnectionId id) {
  dealers_.erase(id);
  if (const auto routed = routing_ids_.extract(id)) {
    router_->send({routed.mapped(), ""});
    std::erase_if(routed_, [&](const auto& each) { return each.second == id; });
  }
}

void ZmqTransport::fail(ConnectionId id, std::string_view why) {
  if (!dealers_.contains(id) && !routing_ids_.contains(id)) return;
  close(id);
  events_.closed(id, why);
}

}  // namespace m31::runtime
