// Replica: one member's part of the shared store. Frames and ticks go in, and everything else goes through its Host. It
// opens and closes its parts, reports to the other replicas, and sends each request where it belongs. README.md has
// more.
#pragma once

#include "runtime/shared_store/client/held_files.h"
#include "runtime/shared_store/replica/block_holder.h"
#include "runtime/shared_store/replica/compactor.h"
#include "runtime/shared_store/replica/disk/ballast.h"
#include "runtime/shared_store/replica/leader.h"
#include "runtime/shared_store/replica/restore_fence.h"
#include "runtime/shared_store/replica/room.h"
#include "runtime/shared_store/replica/self_check.h"
#include "runtime/shared_store/replica/shards/shard_holder.h"

namespace m31::runtime::replication {

struct ReplicaOptions {
  std::string directory;
  MemberId member;
  std::string name;
  std::uint64_t disk_bytes_max = UINT64_MAX;
  // Earlier processes have crashed on this state, so it is not opened. It is rebuilt if there is a leader.
  bool is_suspect = false;
  // Agents of one machine create the store at its first use. This returns an open lock if it falls to this one.
  std::function<Fd()> claim_creation;
  Tuning tuning;
  std::vector<std::string> labels;
  std::string boot;  // See watermark.h.
  bool keeps_ballast = false;
};

class Replica final : private Consensus::Events {
 public:
  Replica(Host& host, ReplicaOptions options);
  ~Replica() { close(); }

  void set_members(std::vector<Peer> members, bool has_port);
  // These return false for a frame that breaks the protocol, after which its connection should be closed.
  bool came(ConnectionNumber connection, const Caller& caller, std::string_view frame);
  bool came_from(const MemberId& member, std::string_view frame);
  void closed(ConnectionNumber connection) { tickets_.forget(connection); }
  void tick();    // every replica_tick_ns
  void settle();  // after any of the above, and after a task that was posted

  bool hand_over();  // It returns whether another replica is going to lead.
  bool leads() const { return leader_ != nullptr; }
  const Report* known_leader() const;  // It is another replica, or null.
  Report report() const;
  ShardsReport shards_report() const;
  std::uint64_t applied_index() const { return state().applied.index; }
  Doubt doubt() const { return consensus_ ? consensus_->doubt() : Doubt(); }
  // Answers a mapper on this machine. The descriptor is not open if this member lacks the chunk, or the caller the
  // rights.
  std::pair<LentChunks, Fd> lend(const Caller& caller, const WantedChunk& wanted);

 private:
  struct Stopped {
    store::Error why;
    StateSummary state;
    std::uint64_t retries_ns = 0;
    bool is_in_apply = false, has_vanished = false;
  };

  void send(Raft::Message message) override;
  void need_snapshot(ReplicaId follower) override;
  void readable(std::string_view context, std::uint64_t index) override;
  void decided(std::vector<EntryResult> results) override;

  // ---- replica.cc
  const StateSummary& state() const { return consensus_ ? consensus_->state() : stopped_.state; }
  std::optional<store::Error> excess_of(const StateSummary& state) const;
  void open();
  void close();
  void stop(store::Error why);
  void start_over(const std::string& why, bool keeps_state);
  void follow_leadership();
  void settle_consensus();
  Room room() const {
    return room_of(space_, options_.disk_bytes_max, state(), holder_.shelf().used_bytes(), shards_.used_bytes());
  }
  RootAccess root_access() {
    return {host_, options_.tuning, tickets_, loopback_, options_.member, state(), consensus_->environment(), disks_};
  }
  void measure_disk();
  void measure_disk_if_grown();
  void compact();
  void announce_indexes();
  void review();
  Disks present_disks(const Report& own) const;
  void stop_for_vanished_state();
  void check_self();
  void check_stopped();
  void bound_doubt(const OtherVoters& others);
  void send_reports(const Report& own, bool is_urgent);
  bool take_report(const MemberId& from, Report theirs, bool is_full);
  bool take(const MemberId& from, PeerMessage::Body body);

  // ---- replica_requests.cc
  void serve(Ticket ticket, const Caller& caller, Request request, bool was_passed_on);
  void serve_holder(Ticket ticket, const Caller& caller, Request request, bool was_passed_on);
  std::span<const Grant> current_grants() const;
  void administer(Ticket ticket, Question question);
  bool pass_on(Ticket ticket, const MemberId& to, const Caller& caller, Request request);
  void refuse_without_leader(Ticket ticket);
  void begin_generation(const BeginGeneration& order);
  void restore_behind_fence(const BeginGeneration& order);
  FolderReport folder_report() const;

  Host& host_;
  const ReplicaOptions options_;
  const Folder folder_;
  Ballast ballast_{options_.directory + "/ballast"};
  Peers peers_;
  Tickets tickets_;
  Loopback loopback_;
  RestoreFence fence_{host_, loopback_};
  BlockHolder holder_;
  ShardHolder shards_;
  std::shared_ptr<const Disks> disks_ = std::make_shared<Disks>();
  DiskSpace space_;
  std::uint64_t measured_used_bytes_ = 0;  // the size of the state and the shards when `space_` was measured
  CurrentGrants heard_grants_;
  std::uint64_t heard_grants_ns_ = 0;
  bool has_port_ = false, is_suspect_;
  std::uint64_t ticks_ = 0, seated_ns_ = 0;
  MemberId passes_to_;
  std::pair<GenerationId, store::Error> failed_generation_;

  Stopped stopped_;  // It applies while the parts below are closed.
  std::unique_ptr<Consensus> consensus_;
  std::unique_ptr<SnapshotReceiver> receiver_;
  std::unique_ptr<ReadService> reads_;    // It needs a state.
  std::unique_ptr<Compactor> compactor_;  // It needs a state.
  std::unique_ptr<Leader> leader_;
};

}  // namespace m31::runtime::replication
