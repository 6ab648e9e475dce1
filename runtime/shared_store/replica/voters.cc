#include "runtime/shared_store/replica/voters.h"

#include <algorithm>

namespace m31::runtime::replication {
namespace {

using Candidates = std::span<const Candidate>;

bool is_voter(const Candidate& each) { return each.is_seated && each.seat.votes; }
bool is_learner(const Candidate& each) { return each.is_seated && !each.seat.votes; }
bool is_usable(const Candidate& each) { return each.answers && !each.must_go; }
bool is_lost(const Candidate& each) { return each.must_go || each.is_long_silent; }
bool could_vote(const Candidate& each) { return is_learner(each) && is_usable(each) && each.is_current; }

template <class Fits>
std::size_t count_of(Candidates all, Fits fits) {
  return static_cast<std::size_t>(std::ranges::count_if(all, fits));
}

// Returns the most or the least valuable of those that fit, or null.
template <class Fits>
const Candidate* pick(Candidates all, bool wants_best, ReplicaId leader, Fits fits) {
  const auto worth = [&](const Candidate& each) {
    return std::tuple(!each.must_go, !each.is_long_silent, each.answers, each.has_port, each.is_current,
                      each.seat.id == leader);
  };
  const Candidate* found = nullptr;
  for (const Candidate& each : all)
    if (fits(each) && (!found || (wants_best ? worth(each) > worth(*found) : worth(each) < worth(*found))))
      found = &each;
  return found;
}

NextStep seated_as(const Candidate& candidate, bool votes) {
  SeatChange change{.seat = candidate.seat};
  change.seat.votes = votes;
  return {change};
}

NextStep removal_of(const Candidate& candidate) { return {SeatChange{true, candidate.seat}}; }

NextStep with_one_voter_less(Candidates all, ReplicaId leader) {
  const Candidate& worst = *pick(all, false, leader, is_voter);
  const auto remains = [&](const Candidate& each) { return is_voter(each) && &each != &worst; };
  const std::size_t answering = count_of(all, [&](const Candidate& each) { return remains(each) && each.answers; });
  // A learner that is catching up will take the place, which spares the store a time with fewer voters.
  const bool has_heir = std::ranges::any_of(
      all, [](const Candidate& each) { return is_learner(each) && is_usable(each) && !each.is_current; });
  if (2 * answering <= count_of(all, remains) || (worst.must_go && has_heir)) return {};
  if (worst.seat.id == leader) return {.successor = best_successor(all, leader)};
  return is_lost(worst) ? removal_of(worst) : seated_as(worst, false);
}

}  // namespace

std::size_t voters_wanted(std::uint32_t failures) { return 2 * std::clamp(failures, 1U, failures_tolerable_max) + 1; }

ReplicaId best_successor(Candidates all, ReplicaId leader) {
  const Candidate* const best = pick(all, true, leader, [&](const Candidate& each) {
    return is_voter(each) && each.answers && each.seat.id != leader;
  });
  return best ? best->seat.id : 0;
}

NextStep plan_voters(Candidates all, ReplicaId leader, std::uint32_t failures_wanted) {
  const Candidate* const worst_learner = pick(all, false, leader, is_learner);
  if (worst_learner && is_lost(*worst_learner)) return removal_of(*worst_learner);

  const std::size_t wanted = voters_wanted(failures_wanted), with_reserve = wanted + 1;
  const std::size_t live = count_of(all, [](const Candidate& each) { return each.is_seated && is_usable(each); });
  const Candidate* const spare =
      pick(all, true, leader, [](const Candidate& each) { return !each.is_seated && is_usable(each); });
  const bool is_better_reserve = spare && worst_learner && spare->has_port && !worst_learner->has_port;
  if (spare && live < with_reserve + is_better_reserve && count_of(all, &Candidate::is_seated) < seats_max)
    return seated_as(*spare, false);

  // Silent voters count here, so silence alone never lowers their number. An even number would tolerate no more
  // failures than one less, and would need a larger quorum.
  const std::size_t possible =
      count_of(all, [](const Candidate& each) { return (is_voter(each) && !each.must_go) || could_vote(each); });
  const std::size_t goal = std::clamp<std::size_t>(possible - (possible > 0 && possible % 2 == 0), 1, wanted);
  const std::size_t voters = count_of(all, is_voter);
  if (voters > goal) return with_one_voter_less(all, leader);
  if (const Candidate* const heir = pick(all, true, leader, could_vote)) {
    const std::size_t sound = count_of(all, [&](const Candidate& each) {
      return is_voter(each) && !is_lost(each) && (each.has_port || !heir->has_port);
    });
    if (sound < goal) return seated_as(*heir, true);
  }
  return worst_learner && live > with_reserve ? removal_of(*worst_learner) : NextStep{};
}

}  // namespace m31::runtime::replication
