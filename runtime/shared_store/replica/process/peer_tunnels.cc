#include "runtime/shared_store/replica/process/peer_tunnels.h"

#include "kernel/data/codec.h"
#include "runtime/base/concurrency/event_count.h"

#include <algorithm>

namespace m31::runtime::replication {
namespace {

// A peer that does not read must not take all memory. Raft sends again what was dropped.
constexpr std::size_t unsent_control_bytes_max = std::size_t{1} << 20, unsent_data_bytes_max = std::size_t{64} << 20;
constexpr std::uint64_t reopen_after_ns = 50 * millisecond_ns, reopen_after_refusal_ns = second_ns;

}  // namespace

PeerTunnels::PeerTunnels(EventLoop& loop, const HelperStart& start)
    : loop_(loop),
      is_local_(start.is_local),
      own_(start.member),
      greeting_(codec::encode(ReplicaGreeting{start.is_local, start.name})),
      agents_({.addresses = {is_local_ ? Address{} : Address{.kind = Address::Kind::member}},
               .accepts_other_builds = true}) {
  // Only those that answer count as members here, and a store that is created at once should know of them.
  if (is_local_) agents_.await_agents({}, false);
}

void PeerTunnels::refresh() {
  ready_.clear();
  members_.clear();
  for (const AgentInfo& agent : agents_.agents()) {
    const bool is_of_group =
        is_local_ ? !agent.member && agent.status.address.kind == Address::Kind::local : agent.member.has_value();
    const MemberId member = agent.member ? key_text(*agent.member) : agent.status.address.host;
    if (!is_of_group || member == own_) continue;
    if (agent.status.state == WorkerStatus::State::ready) ready_[member] = agent.status.name;
    if (is_local_ && !strangers_.contains(member)) members_.push_back({member});
  }
  if (is_local_) return;
  file_.take_change();
  for (const auto& [key, member] : file_.list().all())
    if (file_.self() && key != file_.own_key() && (member.is_gone() || member.keeps_store()))
      members_.push_back({key_text(key), member.is_gone()});
}

void PeerTunnels::open(Tunnel& tunnel, const std::string& name) {
  TunnelEnd& end = tunnel.end = agents_.open(name, Service::replica, greeting_);
  tunnel.reopens_ns = monotonic_ns() + reopen_after_ns;
  if (!end.socket.is_open()) return;
  const auto ended = [this, &tunnel, name](const std::string&) {
    const TunnelClosing closing = closing_or(tunnel.end.closing, "");
    if (closing.kind == TunnelClosing::Kind::refused) tunnel.reopens_ns = monotonic_ns() + reopen_after_refusal_ns;
    if (is_local_ && closing.text == of_another_store) strangers_.insert(name);
    tunnel.stream.reset();
  };
  tunnel.stream = std::make_unique<FrameStream>(loop_, std::move(end.socket), Fd(), 0,
                                                FrameStream::Handlers{[](std::string_view) {}, ended});
}

bool PeerTunnels::send(const MemberId& to, Host::Lane lane, std::string_view frame) {
  const auto agent = ready_.find(to);
  if (agent == ready_.end()) return false;
  Tunnel& tunnel = tunnels_[{to, lane}];
  if (!tunnel.stream && monotonic_ns() >= tunnel.reopens_ns) open(tunnel, agent->second);
  const std::size_t unsent_max = lane == Host::Lane::control ? unsent_control_bytes_max : unsent_data_bytes_max;
  if (!tunnel.stream || tunnel.stream->unsent_bytes() > unsent_max) return false;
  std::string small;
  if (frame.size() < part_bytes_max && tunnel.stream->unsent_bytes() == 0) append_frame(frame, small);
  if (small.empty() || !tunnel.end.send_now(small)) tunnel.stream->send(frame);
  return true;
}

}  // namespace m31::runtime::replication
