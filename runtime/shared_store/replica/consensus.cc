#include "runtime/shared_store/replica/consensus.h"

#include <algorithm>

namespace m31::runtime::replication {
namespace {

constexpr std::size_t digests_kept_max = 8192;
constexpr std::uint64_t ticks_between_watermark_syncs = second_ns / replica_tick_ns;

}  // namespace

Consensus::Consensus(Host& host, const Tuning& tuning, Disk disk, Events& events)
    : tuning_(tuning),
      events_(events),
      disk_(std::move(disk)),
      state_(std::make_shared<State>(disk_.environment, tuning.level)),
      raft_(*this, disk_.head.id, host.random(), disk_.head.hard),
      jobs_(host),
      committed_(applied().index),
      digests_{{applied().index, applied().digest}} {
  heed_doubt();
  const auto votes_too = [&](const Seat& seat) { return seat.votes != (seat.id == head().id); };
  if (disk_.environment && std::ranges::none_of(applied().seats, votes_too)) raft_.campaign();
}

void Consensus::heed_doubt() {
  const Doubt left = doubt();
  const LogPosition floor = left.is_unbounded ? LogPosition{UINT64_MAX, UINT64_MAX} : left.floor;
  if (std::exchange(floor_, floor) != floor) raft_.set_floor(floor);
}

// It runs beside the log's thread, so that no write waits for it.
void Consensus::sync_watermark() {
  if (is_syncing_watermark_ || !std::exchange(has_unsynced_watermark_, false)) return;
  is_syncing_watermark_ = true;
  jobs_.run(
      Host::Thread::reads, [log = disk_.log] { return log.sync_watermark(); },
      [this](const store::Result<void>& synced) {
        is_syncing_watermark_ = false;
        if (!synced) failure_ = synced.error();
      });
}

bool Consensus::accepts(GenerationId generation, ReplicaId id) {
  if (id == head().id && head().generation == 0) disk_.head.generation = generation;
  return id == head().id && generation == head().generation;
}

std::uint64_t Consensus::term_at(std::uint64_t index) {
  if (index == head().last_index) return head().last_term;
  return index == head().base_index ? head().base_term : disk_.log.term_at(index);
}

std::optional<LogEntry> Consensus::entry_at(std::uint64_t index) {
  auto entry = disk_.log.read(index);
  if (!entry || (entry->is_change && !SeatChange::parse(entry->data))) return std::nullopt;
  return std::move(*entry);
}

std::uint64_t Consensus::last_proposed() {
  for (const Raft::Follower& follower : raft_.followers())
    if (follower.id == head().id) return follower.match;
  return 0;
}

std::optional<store::Error> Consensus::failure() const {
  if (failure_ || raft_.failure().empty()) return failure_;
  return store::Error{store::ErrorCode::damaged, "its log was damaged or rolled back (" + raft_.failure() + ")"};
}

std::optional<std::uint64_t> Consensus::digest_at(std::uint64_t index) const {
  const auto found = digests_.find(index);
  return found == digests_.end() ? std::nullopt : std::optional(found->second);
}

// Nobody waits for a follower's state, so it applies the entries of a whole tick with one sync.
void Consensus::tick() {
  raft_.tick();
  if (++ticks_ % ticks_between_watermark_syncs == 0) sync_watermark();
  apply();
}

bool Consensus::settle() {
  bool has_worked = false;
  while (!is_writing_ && !installs_ && !failure_) {
    auto ready = raft_.take_ready();
    if (!ready) break;
    has_worked = true;
    // The replica is opened again for that, which to Raft is like a crash before this Ready.
    installs_ = ready->installs_snapshot;
    if (installs_) break;
    if (ready->sends_early) send_messages(*ready);
    ready->must_sync ? write(std::move(*ready)) : finish(*ready);
  }
  if (leads()) apply();
  return has_worked;
}

void Consensus::send_messages(Raft::Ready& ready) {
  for (Raft::Message& message : std::exchange(ready.messages, {})) events_.send(std::move(message));
}

// Raft stops reading the entries here, before the next write removes them.
void Consensus::shorten_log() {
  const std::uint64_t base = std::min({disk_.log.base_for(log_bytes_max_), durably_applied_, kept_after_});
  const std::uint64_t term = base > head().base_index ? term_at(base) : 0;
  if (term == 0) return;
  disk_.head.base_index = base;
  disk_.head.base_term = term;
}

void Consensus::write(Raft::Ready ready) {
  shorten_log();
  LogHead next = head();
  next.hard = ready.hard;
  if (!ready.entries.empty()) {
    next.last_index = ready.entries.back().index;
    next.last_term = ready.entries.back().term;
  }
  is_writing_ = true;
  auto work = [log = disk_.log, next, entries = std::move(ready.entries)] { return log.write(next, entries); };
  jobs_.run(Host::Thread::log, std::move(work),
            [this, next, ready = std::move(ready)](const store::Result<void>& written) mutable {
              is_writing_ = false;
              if (!written) failure_ = written.error();
              if (failure_) return;
              disk_.head = next;
              has_unsynced_watermark_ = true;
              heed_doubt();
              finish(ready);
            });
}

void Consensus::finish(Raft::Ready& ready) {
  send_messages(ready);
  raft_.advance();
  committed_ = std::max(committed_, ready.committed);
  for (const ReplicaId follower : ready.need_snapshots) events_.need_snapshot(follower);
  for (const auto& [context, index] : ready.readable) events_.readable(context, index);
}

void Consensus::note_results(std::vector<EntryResult> results) {
  for (const EntryResult& result : results) digests_[result.index] = result.digest;
  while (digests_.size() > digests_kept_max) digests_.erase(digests_.begin());
  events_.decided(std::move(results));
}

void Consensus::apply() {
  if (is_applying_ || installs_ || failure_ || !disk_.environment || applied().index >= committed_) return;
  is_applying_ = true;
  auto decided = [this, post = jobs_.poster()](std::vector<EntryResult> results) {
    post([this, results = std::move(results)]() mutable { note_results(std::move(results)); });
  };
  jobs_.run(
      Host::Thread::state,
      [state = state_, log = disk_.log, last = committed_, decided] { return state->apply(log, last, decided); },
      [this, last = committed_](store::Result<StateSummary> summary) {
        is_applying_ = false;
        if (!summary) failure_ = summary.error();
        if (!summary) return;
        durably_applied_ = applied().index;
        disk_.summary = std::move(*summary);
        if (applied().index < last) apply();
      });
}

}  // namespace m31::runtime::replication
