#include "runtime/shared_store/replica/self_check.h"

#include <algorithm>

namespace m31::runtime::replication {

const Report* find_successor(const Peers& peers, GenerationId generation) {
  for (const auto& [member, heard] : peers.all())
    if (peers.answering(member) && std::ranges::count(heard.report.generation.replaces, generation) > 0)
      return &heard.report;
  return nullptr;
}

std::optional<OtherVoters> hear_other_voters(const Peers& peers, const Consensus& consensus) {
  const Applied& own = consensus.state().applied;
  OtherVoters heard;
  std::size_t voters = 0, silent = 0, sound = 0;
  for (const Seat& seat : own.seats) {
    voters += seat.votes;
    if (!seat.votes || seat.id == consensus.head().id) continue;
    const Report* const report = peers.answering(seat.member);
    silent += !report;
    if (!report || report->id != seat.id) continue;
    ++sound;
    heard = {std::max(heard.last, {report->last_term, report->last_index}), std::max(heard.term, report->term)};
  }
  const std::size_t quorum = voters / 2 + 1;
  return silent == 0 || sound > voters - quorum ? std::optional(heard) : std::nullopt;
}

bool differs_from_majority(const Peers& peers, const Consensus& consensus) {
  const Applied& own = consensus.state().applied;
  const auto voters = std::ranges::count_if(own.seats, &Seat::votes);
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::ptrdiff_t> others;  // by index and digest
  for (const Seat& seat : own.seats) {
    const Report* const report = seat.votes ? peers.answering(seat.member) : nullptr;
    if (report && report->generation.id == own.generation.id &&
        consensus.digest_at(report->applied).value_or(report->digest) != report->digest &&
        2 * ++others[{report->applied, report->digest}] > voters)
      return true;
  }
  return false;
}

}  // namespace m31::runtime::replication
