// Leader: what a replica does for clients while it leads. It lives for one term, so an entry of that term at an index
// that it has proposed is its own.
#pragma once

#include "runtime/shared_store/replica/block_mover.h"
#include "runtime/shared_store/replica/read_service.h"
#include "runtime/shared_store/replica/room.h"
#include "runtime/shared_store/replica/shards/shard_leader.h"
#include "runtime/shared_store/replica/snapshots.h"
#include "runtime/shared_store/replica/steward.h"

namespace m31::runtime::replication {

class Leader final : private Proposer {
 public:
  struct Parts {
    Host& host;
    const Tuning& tuning;
    const Folder& folder;
    Consensus& consensus;
    const Peers& peers;
    Tickets& tickets;
    ReadService& reads;
    Loopback& loopback;
    RootAccess root;
  };
  explicit Leader(const Parts& parts);
  ~Leader() { parts_.reads.set_leading(nullptr); }

  std::uint64_t term() const { return term_; }
  // Before that, its state may lack what earlier leaders have acknowledged.
  bool has_applied_own_entry() const { return parts_.consensus.state().applied.term == term_; }
  void serve(Ticket ticket, Question question);
  void readable(std::string_view context, std::uint64_t index);
  void decided(std::vector<EntryResult> results);
  void tick();
  // It takes the next step towards the wanted voters. While a client waits for them, that is done at every event.
  void review(const Report& own, std::shared_ptr<const Disks> disks);
  bool waits_for_voters() const { return !held_.empty() && staffed_version_ < held_.front().catalogue_version; }
  void settle();

  std::uint64_t began_ns() const { return began_ns_; }
  BlockTally block_tally(const Disks& disks) const { return mover_.tally(disks); }
  const ShardLeader& shards() const { return shards_; }
  Steward& steward() { return steward_; }
  SnapshotSender& snapshots() { return snapshots_; }

 private:
  struct Asked {
    Ticket ticket = 0;
    Question question;
  };
  struct Confirming {
    std::vector<Asked> asked;
    std::uint64_t since_ns = 0;
  };
  struct Held {
    Ticket ticket = 0;
    std::uint64_t index = 0, since_ns = 0, catalogue_version = 0;
    Verdict verdict;
    bool changes_grants = false;
  };
  struct Proposed {
    std::vector<Ticket> tickets;
    std::vector<Proposal> proposals;  // A write is proposed again if it has lacked evidence.
    std::uint64_t bytes = 0;
    bool changes_grants = false;
  };
  struct Awaiting {
    Ticket ticket = 0;
    std::uint64_t after = 0, until_ns = 0;
  };

  void admit(Ticket ticket, BackedWrite backed) override;
  void enqueue(Ticket ticket, Proposal proposal) override { waiting_.emplace_back(ticket, std::move(proposal)); }
  std::uint64_t pending_bytes() const override { return pending_bytes_; }
  std::uint64_t mark() const override { return dequeued_ + waiting_.size(); }
  bool has_applied(std::uint64_t mark) override;

  Proposal next_expiry() const;
  std::optional<store::Error> lack_of_level(std::uint32_t level) const;
  void reclaim();
  void propose();
  void release_verdicts();
  void confirm_reads();
  void answer_read(Ticket ticket, Read read);
  void run_reads();
  void answer_eviction(Ticket ticket, const MemberId& member, bool waits_for_blocks);

  const Parts parts_;
  const std::uint64_t term_, began_ns_;
  Steward steward_;
  SnapshotSender snapshots_;
  BlockMover mover_;
  ShardLeader shards_;
  std::shared_ptr<const Disks> disks_ = std::make_shared<Disks>();
  Headroom headroom_;

  std::deque<std::pair<Ticket, Proposal>> waiting_;  // The leader's own have the ticket 0.
  std::map<std::uint64_t, Proposed> proposed_;       // by index
  std::deque<Held> held_;
  std::uint64_t dequeued_ = 0, applied_mark_ = 0;              // These count proposals.
  std::deque<std::pair<std::uint64_t, std::uint64_t>> marks_;  // the index of an entry, and the mark after it
  std::uint64_t pending_bytes_ = 0;                            // of the writes that wait or are proposed
  std::optional<std::uint64_t> staffed_version_;  // the last one of the catalogue whose spaces have their voters
  std::uint64_t expires_ns_, reclaims_until_ns_ = 0;

  std::vector<Asked> unconfirmed_;
  std::map<std::string, Confirming, std::less<>> confirming_;   // by the context of their ReadIndex
  std::multimap<std::uint64_t, std::vector<Asked>> confirmed_;  // by the index that has to be applied first
  std::uint64_t contexts_ = 0;
  std::vector<Awaiting> awaiting_;
};

}  // namespace m31::runtime::replication
