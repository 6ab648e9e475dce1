// Consensus: Raft, with its log and its state. It does what each Ready asks for in the order that makes it safe:
// entries are synced before a message promises them, and applied once they are committed.
#pragma once

#include <map>

#include "runtime/shared_store/replica/disk/folder.h"
#include "runtime/shared_store/replica/host/host.h"

namespace m31::runtime::replication {

class Consensus final : private Raft::Storage {
 public:
  class Events {
   public:
    virtual void send(Raft::Message message) = 0;
    virtual void need_snapshot(ReplicaId follower) = 0;
    virtual void readable(std::string_view context, std::uint64_t index) = 0;
    virtual void decided(std::vector<EntryResult> results) = 0;

   protected:
    ~Events() = default;
  };

  Consensus(Host& host, const Tuning& tuning, Disk disk, Events& events);

  Raft& raft() { return raft_; }
  bool leads() const { return raft_.leader() == disk_.head.id; }
  // A replica without a state belongs to the generation whose leader speaks to it first.
  bool accepts(GenerationId generation, ReplicaId id);
  void tick();
  bool settle();  // It does what can be done now, and returns whether that was anything.

  const LogHead& head() const { return disk_.head; }
  const RaftLog& log() const { return disk_.log; }
  Doubt doubt() const { return disk_.log.doubt().left_at(head()); }
  const StateSummary& state() const { return disk_.summary; }
  const std::shared_ptr<store::lmdb::Environment>& environment() const { return disk_.environment; }
  std::uint64_t committed() const { return committed_; }
  std::uint64_t decided() const { return digests_.rbegin()->first; }  // Its state may not have been committed yet.
  std::uint64_t last_proposed();  // It returns the last index of a leader, which may not be in the log yet.
  bool is_writing() const { return is_writing_; }
  void keep_log_after(std::uint64_t index) { kept_after_ = index; }
  void limit_log(std::uint64_t bytes_max) { log_bytes_max_ = std::min(tuning_.log_bytes_max, bytes_max); }
  std::optional<std::uint64_t> digest_at(std::uint64_t index) const;  // of recent entries

  // After either of these it does nothing any more.
  std::optional<store::Error> failure() const;
  bool wants_snapshot_installed() const { return installs_; }

 private:
  const Applied& applied() const override { return disk_.summary.applied; }
  std::pair<std::uint64_t, std::uint64_t> bounds() const override { return {head().base_index, head().last_index}; }
  std::uint64_t term_at(std::uint64_t index) override;
  std::optional<LogEntry> entry_at(std::uint64_t index) override;

  void heed_doubt();
  void sync_watermark();
  void write(Raft::Ready ready);
  void send_messages(Raft::Ready& ready);
  void finish(Raft::Ready& ready);
  void shorten_log();
  void apply();
  void note_results(std::vector<EntryResult> results);

  const Tuning& tuning_;
  Events& events_;
  Disk disk_;
  const std::shared_ptr<State> state_;
  Raft raft_;
  Jobs jobs_;
  bool is_writing_ = false, is_applying_ = false, installs_ = false;
  bool has_unsynced_watermark_ = false, is_syncing_watermark_ = false;
  LogPosition floor_;  // that Raft has been given
  std::uint64_t ticks_ = 0, log_bytes_max_ = tuning_.log_bytes_max;
  std::uint64_t committed_ = 0, kept_after_ = UINT64_MAX;
  std::uint64_t durably_applied_ = 0;  // A power failure may undo the state's last commit.
  std::map<std::uint64_t, std::uint64_t> digests_;
  std::optional<store::Error> failure_;
};

}  // namespace m31::runtime::replication
