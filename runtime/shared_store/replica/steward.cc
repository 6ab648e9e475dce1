#include "runtime/shared_store/replica/steward.h"

#include <algorithm>

namespace m31::runtime::replication {
namespace {

constexpr std::uint64_t eviction_lasts_ns = 10 * second_ns;
constexpr std::size_t ticks_of_a_second = second_ns / replica_tick_ns;

}  // namespace

bool Steward::evict(const MemberId& member) {
  evicted_until_ns_[member] = host_.now_ns() + eviction_lasts_ns;
  const Applied& applied = consensus_.state().applied;
  return applied.index >= pending_index_ && std::ranges::count(applied.seats, member, &Seat::member) == 0;
}

bool Steward::must_go(const MemberId& member, const Report* report) const {
  return peers_.is_gone(member) || is_evicting(member) || (report && !report->keeps_copies);
}

bool Steward::is_current(const Raft::Follower& follower) const {
  // Until a replica has the entry that seats it, it may still give up its copy.
  const auto seated = seated_at_.find(follower.id);
  if (follower.match < (seated == seated_at_.end() ? first_index_ : seated->second)) return false;
  return follower.is_streaming && follower.match >= (commits_.empty() ? consensus_.committed() : commits_.front());
}

std::vector<Candidate> Steward::candidates(const Report& own) {
  const std::vector<Raft::Follower> followers = consensus_.raft().followers();
  std::vector<Candidate> all;
  for (const Seat& seat : own.seats) {
    const bool is_own = seat.member == own.member;
    const Peers::Heard* const heard = peers_.last(seat.member);
    const Report* const report = is_own ? &own : heard ? &heard->report : nullptr;
    const bool is_recent = is_own || peers_.answering(seat.member);
    const bool is_failed = report && !report->failure.empty();
    const auto follower = std::ranges::find(followers, seat.id, &Raft::Follower::id);
    if (!is_failed && is_recent) worked_ns_[seat.id] = host_.now_ns();
    all.push_back(
        {.seat = seat,
         .is_seated = true,
         .must_go = must_go(seat.member, report) || (is_recent && !is_failed && report->id != seat.id),
         .answers = is_recent && !is_failed && report->id == seat.id,
         .is_long_silent = host_.now_ns() >= std::max(began_ns_, worked_ns_[seat.id]) + tuning_.replace_after_ns,
         .is_current = is_own || (follower != followers.end() && is_current(*follower)),
         .has_port = !report || report->has_port});
  }
  for (const auto& [member, heard] : peers_.all()) {
    const Report& report = heard.report;
    const bool fits =
        report.generation.id == own.generation.id || (report.generation.id == 0 && report.free_bytes > own.used_bytes);
    if (peers_.answering(member) && fits && report.failure.empty() &&
        report.level >= consensus_.state().applied.level && std::ranges::count(own.seats, report.id, &Seat::id) == 0)
      all.push_back({.seat = {report.id, member, report.name},
                     .must_go = must_go(member, &report),
                     .answers = true,
                     .has_port = report.has_port});
  }
  return all;
}

bool Steward::hand_over(const Report& own) {
  const ReplicaId successor = best_successor(candidates(own), own.id);
  if (successor != 0) consensus_.raft().transfer_to(successor);
  return successor != 0;
}

std::optional<std::uint64_t> Steward::second_copy() {
  const std::vector<Seat>& seats = consensus_.state().applied.seats;
  if (seats.size() < 2 || std::ranges::count_if(seats, &Seat::votes) != 1) return std::nullopt;
  std::optional<std::uint64_t> most;
  for (const Raft::Follower& follower : consensus_.raft().followers()) {
    const auto seat = std::ranges::find(seats, follower.id, &Seat::id);
    if (seat != seats.end() && peers_.answering(seat->member) && is_current(follower))
      most = std::max(most.value_or(0), follower.match);
  }
  return most;
}

void Steward::tick() {
  commits_.push_back(consensus_.committed());
  if (commits_.size() > ticks_of_a_second) commits_.pop_front();
  std::erase_if(evicted_until_ns_, [&](const auto& each) { return host_.now_ns() >= each.second; });
}

void Steward::plan(const Report& own) {
  // The plan needs the configuration that Raft has, so every change that may be in the log must have been applied.
  const Applied& applied = consensus_.state().applied;
  if (applied.term != consensus_.raft().term() || applied.index < pending_index_) return;
  const auto [change, successor] = plan_voters(candidates(own), own.id, own.failures_wanted);
  if (successor != 0) consensus_.raft().transfer_to(successor);
  if (!change || !consensus_.raft().propose(*change)) return;
  pending_index_ = consensus_.last_proposed();
  if (std::ranges::count(own.seats, change->seat.id, &Seat::id) == 0) seated_at_[change->seat.id] = pending_index_;
  host_.log(change->seat.name + (change->removes      ? " no longer keeps a copy"
                                 : change->seat.votes ? " becomes a voter"
                                                      : " becomes a learner"));
}

}  // namespace m31::runtime::replication
