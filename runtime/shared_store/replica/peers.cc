#include "runtime/shared_store/replica/peers.h"

#include <fmt/format.h>

#include <algorithm>

#include "runtime/shared_store/replica/voters.h"

namespace m31::runtime::replication {
namespace {

// Replicas report every 0.8 s, and leaders twice as often.
constexpr std::uint64_t answering_for_ns = 2 * second_ns, leading_for_ns = second_ns;

}  // namespace

bool Peers::is_gone(const MemberId& member) const { return std::ranges::count(members_, Peer{member, true}) > 0; }

bool Peers::take(Report report) {
  const Report* const before = answering(report.member);
  const bool is_new = !before || before->id != report.id;
  Heard& heard = heard_[report.member];
  heard = {std::move(report), host_.now_ns(), is_new ? 0 : heard.compared_generation};
  return is_new;
}

void Peers::note_compared(const MemberId& member, GenerationId generation) {
  if (const auto found = heard_.find(member); found != heard_.end()) found->second.compared_generation = generation;
}

const Peers::Heard* Peers::last(const MemberId& member) const {
  const auto found = heard_.find(member);
  return found == heard_.end() ? nullptr : &found->second;
}

const Report* Peers::answering(const MemberId& member) const {
  const Heard* const heard = last(member);
  return heard && host_.now_ns() < heard->at_ns + answering_for_ns ? &heard->report : nullptr;
}

const Report* Peers::leader(GenerationId generation, std::uint64_t term_min) const {
  const Report* found = nullptr;
  for (const auto& [member, heard] : heard_) {
    const Report& report = heard.report;
    if (report.leads && host_.now_ns() < heard.at_ns + leading_for_ns &&
        report.term >= (found ? found->term : term_min) && (generation == 0 || report.generation.id == generation))
      found = &report;
  }
  return found;
}

const Report* Peers::most_advanced() const {
  const Report* found = nullptr;
  for (const auto& [member, heard] : heard_)
    if (answering(member) && heard.report.applied > (found ? found->applied : 0)) found = &heard.report;
  return found;
}

std::vector<Report> Peers::all_answering() const {
  std::vector<Report> reports;
  for (const auto& [member, heard] : heard_)
    if (answering(member) && !is_gone(member)) reports.push_back(heard.report);
  return reports;
}

bool Peers::note_level(const Report& report) {
  if (report.level < required_level) return outdated_.emplace(report.member, report.name).second;
  outdated_.erase(report.member);
  return false;
}

bool Peers::works(const Seat& seat, const Report& own) const {
  const Report* const report = seat.member == own.member ? &own : answering(seat.member);
  return report && report->id == seat.id && report->failure.empty() && report->applied > 0;
}

std::string Peers::why_no_leader(const Report& own) const {
  for (const auto& [member, name] : outdated_)
    if (!is_gone(member)) return fmt::format("the shared store has no leader here, and {} {}", name, outdated_member);
  std::size_t voters = 0;
  std::vector<std::string> silent;
  for (const Seat& seat : own.seats) {
    voters += seat.votes;
    if (seat.votes && !works(seat, own)) silent.push_back(seat.name);
  }
  const std::size_t answer = voters - silent.size();
  if (2 * answer > voters) return "the shared store has no leader at the moment";
  std::ranges::sort(silent);
  return fmt::format("no quorum: {} of {} {} {} ({} {} silent)", answer, voters, voters == 1 ? "voter" : "voters",
                     answer == 1 ? "answers" : "answer", fmt::join(silent, ", "), silent.size() == 1 ? "is" : "are");
}

store::Redundancy Peers::redundancy(const Report& own) const {
  std::uint32_t voters = 0, working = 0, learners = 0, ports = 0;
  for (const Seat& seat : own.seats) {
    voters += seat.votes;
    if (works(seat, own)) ++(seat.votes ? working : learners);
  }
  for (const auto& [member, heard] : heard_) ports += answering(member) && heard.report.has_port;
  ports += own.has_port;
  const std::uint32_t quorum = voters / 2 + 1;
  store::Redundancy result{voters == 1 ? working + std::min(learners, 1U) : working,
                           working - std::min(working, quorum)};
  // Members without a port reach each other through those that have one.
  if (result.failures_tolerated >= ports && result.failures_tolerated > 0) {
    result.failures_tolerated = std::max(ports, 1U) - 1;
    result.advice = fmt::format("only {} {} an open port, so another needs --listen", ports,
                                ports == 1 ? "member has" : "members have");
  }
  return result;
}

std::uint64_t Peers::median_clock_ns(const std::vector<Seat>& seats) const {
  std::vector<std::uint64_t> clocks{host_.wall_ns()};
  for (const Seat& seat : seats)
    if (const Report* const report = seat.votes ? answering(seat.member) : nullptr)
      clocks.push_back(report->clock_ns + (host_.now_ns() - last(seat.member)->at_ns));
  std::ranges::sort(clocks);
  // With an even count the earlier clock is taken, because a stamp that is too late can never be corrected.
  return clocks[(clocks.size() - 1) / 2];
}

std::uint32_t Peers::failures_max() const {
  const auto others = std::ranges::count_if(members_, [&](const Peer& peer) {
    const Heard* const heard = last(peer.member);
    return !peer.is_gone && (!heard || heard->report.keeps_copies);
  });
  return std::min(static_cast<std::uint32_t>(others / 2), failures_tolerable_max);
}

}  // namespace m31::runtime::replication
