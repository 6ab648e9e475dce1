#include "runtime/shared_store/client/copy_tally.h"

namespace m31::runtime::replication {
namespace {

constexpr std::uint32_t failures_wanted_max = 3;

const Survey::Answer* answer_of(const Survey& seen, const Seat& seat) {
  const auto found = std::ranges::find(seen.answers, seat.id, [](const auto& each) { return each.description.own.id; });
  return found == seen.answers.end() ? nullptr : &*found;
}

// A member that the shell cannot reach may still report to the leader.
const Report* report_of(const Survey& seen, const Description& leader, const Seat& seat) {
  if (const Survey::Answer* const answer = answer_of(seen, seat)) return &answer->description.own;
  const auto heard = std::ranges::find(leader.heard, seat.id, &Report::id);
  return heard == leader.heard.end() ? nullptr : &*heard;
}

}  // namespace

std::size_t count_keepers(const Survey& seen, std::size_t agents) {
  const auto cannot_keep = [](const Survey::Answer& answer) { return !answer.description.own.keeps_copies; };
  return agents - std::min<std::size_t>(agents, std::ranges::count_if(seen.answers, cannot_keep));
}

std::optional<CopyTally> tally_copies(const Survey& seen, GenerationId generation, std::size_t agents) {
  const auto found = std::ranges::find_if(seen.answers, [&](const Survey::Answer& answer) {
    return answer.description.own.leads && answer.description.own.generation.id == generation;
  });
  if (found == seen.answers.end()) return std::nullopt;
  const Description& leader = found->description;
  const std::uint64_t size_bytes = leader.own.used_bytes;
  CopyTally tally{.copies = leader.redundancy.copies,
                  .failures_wanted = std::clamp(leader.own.failures_wanted, 1U, failures_wanted_max)};
  const std::size_t keepers = std::max<std::size_t>(count_keepers(seen, agents), 1);
  const std::size_t wanted =
      std::min<std::size_t>(2 * tally.failures_wanted + 1, keepers == 2 ? 2 : keepers - (keepers % 2 == 0));
  std::uint32_t voters = 0, agreeing = 0;
  for (const Seat& seat : leader.own.seats) {
    const Report* const report = report_of(seen, leader, seat);
    const Survey::Answer* const answer = answer_of(seen, seat);
    const bool has_copy = report && report->generation.id == generation;
    voters += seat.votes;
    // A voter that has not applied the last change of the configuration could not take part in an election.
    agreeing += seat.votes && has_copy && report->seats == leader.own.seats;
    tally.is_copying |= report && !has_copy;
    if (seat.id != leader.own.id)
      tally.done_bytes += has_copy ? size_bytes : answer ? std::min(size_bytes, answer->folder.arriving_bytes) : 0;
  }
  tally.total_bytes = std::max(tally.done_bytes, size_bytes * (std::max(wanted, leader.own.seats.size()) - 1));
  tally.failures_tolerated = agreeing - std::min(agreeing, voters / 2 + 1);
  tally.is_complete = tally.copies >= wanted && voters % 2 == 1 && agreeing == voters;
  return tally;
}

}  // namespace m31::runtime::replication
