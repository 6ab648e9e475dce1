#include "runtime/shared_store/replica/known_disks.h"

#include <algorithm>

namespace m31::runtime::replication {
namespace {

// A new leader may itself have been cut off, and all agents may have been started a moment ago.
constexpr std::uint64_t hearing_all_takes_ns = 3 * second_ns;

}  // namespace

Disks known_disks(const Peers& peers, const Report& own, GenerationId own_compared, const DiskClocks& clocks,
                  const std::function<bool(const MemberId&)>& is_evicted) {
  const bool has_listened = clocks.led_ns >= hearing_all_takes_ns;
  const bool has_heard_all =
      std::ranges::all_of(peers.members(), [&](const Peer& peer) { return peer.is_gone || peers.last(peer.member); });
  Disks disks{.is_complete = has_listened && (has_heard_all || clocks.led_ns >= clocks.grace_ns),
              .has_listened = has_listened};
  const auto add = [&](const Report& report, bool answers, bool is_lost, GenerationId compared) {
    const auto seat = std::ranges::find(own.seats, report.id, &Seat::id);
    disks.all.push_back({.holder = {report.disk.id, report.member, report.name},
                         .report = report.disk,
                         .answers = answers,
                         .is_lost = is_lost,
                         .is_leaving = !report.keeps_copies || is_evicted(report.member),
                         .has_records = seat != own.seats.end() && peers.works(*seat, own),
                         .is_compared = compared == own.generation.id});
  };
  add(own, true, false, own_compared);
  for (const auto& [member, heard] : peers.all()) {
    const GenerationId generation = heard.report.generation.id;
    const bool is_apart = generation != 0 && generation != own.generation.id &&
                          std::ranges::count(own.generation.replaces, generation) == 0;
    const bool is_gone = peers.is_gone(member) || is_apart, answers = !is_gone && peers.answering(member);
    add(heard.report, answers, is_gone || (!answers && has_listened && clocks.now_ns >= heard.at_ns + clocks.grace_ns),
        heard.compared_generation);
  }
  // A directory that has moved to another member is known under both.
  std::ranges::stable_sort(disks.all, {},
                           [](const KnownDisk& disk) { return std::pair(disk.holder.disk, !disk.answers); });
  const auto repeated = std::ranges::unique(disks.all, {}, [](const KnownDisk& disk) { return disk.holder.disk; });
  disks.all.erase(repeated.begin(), repeated.end());
  return disks;
}

}  // namespace m31::runtime::replication
