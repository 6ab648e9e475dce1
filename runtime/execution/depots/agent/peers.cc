#include "runtime/execution/depots/agent/peers.h"

#include <poll.h>

#include "kernel/data/codec.h"
#include "runtime/base/io/packets.h"
#include "runtime/cluster/constellation/key_files.h"

namespace m31::runtime::depot {
namespace {

// Behind a firewall that drops packets, each peer would cost that time.
constexpr unsigned first_failures_max = 2;
// A member without a port is often behind NAT, and then all of this time is lost.
constexpr std::chrono::milliseconds patience_with_port_of_member{1'500};
constexpr std::size_t question_bytes_max = std::size_t{1} << 20;

// Returns an empty string if there is no answer.
std::string answer_on(const Fd& socket, std::string_view question) {
  if (!write_frame(socket.get(), question)) return "";
  for (FrameReader reader(message_bytes_max); !reader.is_oversized() &&
                                              await_descriptor(socket.get(), POLLIN, longest_silence_of_peer) &&
                                              reader.read_some(socket.get());)
    if (const auto frame = reader.next()) return std::string(*frame);
  return "";
}

Fd tunnel_to_member(std::string_view key) {
  SocketPair reply = make_socket_pair(SOCK_SEQPACKET);
  if (!reply.ours.is_open() || !send_packet(agent_fd, key, std::exchange(reply.theirs, {}))) return {};
  await_descriptor(reply.ours.get(), POLLIN, longest_silence_of_peer);
  return receive_packet(reply.ours.get()).value_or(Packet()).passed;
}

}  // namespace

Peers::Peers(const Setup& setup, const Means& means, ShellLink& shell, Holdings& holdings)
    : id_(setup.id), member_key_(means.reach == by_port ? "" : means.reach), shell_(shell), holdings_(holdings) {
  if (means.reach != by_port && !(means.rights & may_open_port)) return;
  std::promise<Port*> opened;
  port_ = opened.get_future();
  shell_.start_thread([this, secret = parse_key(setup.secret), opened = std::move(opened)]() mutable {
    const auto port = secret ? Port::open(key_pair_of(*secret), std::bind_front(&Peers::serve, this)) : nullptr;
    opened.set_value(port.get());
    if (port) port->run();
  });
}

std::string Peers::route() const {
  return member_key_ + (port_.valid() && port_.get() ? " " + port_.get()->address() : "");
}

void Peers::serve(Fd socket) {
  shell_.start_thread([this, socket = std::move(socket)] {
    FrameReader reader(question_bytes_max);
    while (const auto question = await_frame(socket.get(), reader))
      if (!write_frame(socket.get(), holdings_.answer(*question))) return;
  });
}

bool Peers::Way::is_hopeless() const { return !has_reached_any && failures >= first_failures_max; }

// The role `run` grants no network, so a depot without a port only reaches members, and that through its agent.
void Peers::dial(Line& line, std::string_view route) {
  const std::string_view key = route.substr(0, route.find(' '));
  const bool uses_port = key.size() < route.size() && port_.valid() && port_.get();
  line.way = uses_port ? &by_port_ : &by_tunnel_;
  if (line.way->is_hopeless()) return;
  if (uses_port)
    line.socket =
        port_.get()->dial(route.substr(key.size() + 1),
                          key.empty() && member_key_.empty() ? longest_silence_of_peer : patience_with_port_of_member);
  else if (!member_key_.empty() && parse_key(key))
    line.socket = tunnel_to_member(key);
}

std::string Peers::ask_directly(const Source& source, std::string_view question) {
  std::unique_lock finding(mutex_);
  Line& line = lines_[source.depot];
  finding.unlock();
  const std::lock_guard asking(line.mutex);
  if (!line.way) dial(line, source.route);
  if (!line.socket.is_open()) return "";
  std::string answer = answer_on(line.socket, question);
  if (answer.empty()) {
    line.socket.reset();
    ++line.way->failures;
  } else {
    line.way->has_reached_any = true;
  }
  return answer;
}

std::optional<Fetched> Peers::fetch(const Source& source, const Fetch& fetch, Gathered& moved) {
  return source.depot == id_ ? holdings_.read(fetch) : codec::decode<Fetched>(ask(source, fetch, moved));
}

std::string Peers::ask(const Source& source, const Question& asked, Gathered& moved) {
  const std::string question = codec::encode(asked);
  if (source.depot == id_) return holdings_.answer(question);
  std::string answer = ask_directly(source, question);
  moved.direct_bytes += answer.size();
  if (answer.empty()) {
    answer = shell_.ask(source.depot, question);
    moved.relayed_bytes += answer.size();
  }
  return answer;
}

}  // namespace m31::runtime::depot
