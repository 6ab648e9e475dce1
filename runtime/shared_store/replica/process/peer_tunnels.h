// PeerTunnels: the way from this replica to the others. It dials their agents as a shell does, directly or through a
// relay, and only ever sends on its tunnels.
//
// Thread: that of the loop.
#pragma once

#include "runtime/base/io/frame_stream.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/shared_store/protocol/control_socket.h"
#include "runtime/shared_store/replica/peers.h"

#include <set>

namespace m31::runtime::replication {

class PeerTunnels {
 public:
  PeerTunnels(EventLoop& loop, const HelperStart& start);

  // Reads the members again, and notes which of them answer.
  void refresh();
  const std::vector<Peer>& members() const { return members_; }
  bool has_port() const { return is_local_ || (file_.self() && !file_.self()->address.empty()); }

  bool send(const MemberId& to, Host::Lane lane, std::string_view frame);

 private:
  struct Tunnel {
    std::unique_ptr<FrameStream> stream;
    TunnelEnd end;  // Its socket is the stream's.
    std::uint64_t reopens_ns = 0;
  };
  void open(Tunnel& tunnel, const std::string& name);

  EventLoop& loop_;
  const bool is_local_;
  const MemberId own_;
  const std::string greeting_;
  MemberFile file_;
  Constellation agents_;
  std::vector<Peer> members_;
  std::map<MemberId, std::string> ready_;  // the names of the agents that answer
  std::set<MemberId> strangers_;           // agents of this machine that are not of `m31d --local`
  std::map<std::pair<MemberId, Host::Lane>, Tunnel> tunnels_;
};

}  // namespace m31::runtime::replication
