// How a follower that the log cannot catch up gets a copy of the leader's state. Copies are made on demand, and travel
// beside the log. Their row `a`, not Raft's message, says which index they have.
#pragma once

#include "runtime/shared_store/replica/consensus.h"
#include "runtime/shared_store/replica/host/messages.h"

namespace m31::runtime::replication {

// It lives as long as its replica leads, and reports the end of each transfer to Raft.
class SnapshotSender {
 public:
  SnapshotSender(Host& host, const Tuning& tuning, const Folder& folder, Consensus& consensus)
      : host_(host), tuning_(tuning), folder_(folder), consensus_(consensus), jobs_(host) {}
  ~SnapshotSender() { consensus_.keep_log_after(UINT64_MAX); }

  void begin(ReplicaId follower);
  void came(const PieceTaken& taken);
  void tick();

 private:
  struct Transfer {
    Seat to;
    std::uint64_t after_index = 0;  // The follower needs the log from here on.
    std::shared_ptr<Copy> copy;     // It is null while the copy is being made.
    std::uint64_t end = 0;          // of the piece that is under way
    std::uint64_t deadline_ns = UINT64_MAX;
    bool has_arrived = false;
  };
  void send_piece(std::uint64_t id);
  void fail(std::uint64_t id, const std::string& why);

  Host& host_;
  const Tuning& tuning_;
  const Folder& folder_;
  Consensus& consensus_;
  Jobs jobs_;
  std::map<std::uint64_t, Transfer> transfers_;
};

class SnapshotReceiver {
 public:
  SnapshotReceiver(Host& host, const Folder& folder, Consensus& consensus)
      : host_(host), folder_(folder), consensus_(consensus), jobs_(host) {}

  void came(const MemberId& from, SnapshotPiece piece);
  void settle();

 private:
  struct Arrived {
    MemberId from;
    SnapshotPiece last_piece;
    Applied applied;
  };

  Host& host_;
  const Folder& folder_;
  Consensus& consensus_;
  Jobs jobs_;
  std::uint64_t transfer_ = 0, end_ = 0;
  bool is_busy_ = false;  // The file must not change.
  std::optional<Arrived> arrived_;
};

}  // namespace m31::runtime::replication
