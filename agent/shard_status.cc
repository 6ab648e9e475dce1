#include "agent/shard_status.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <map>
#include <optional>

namespace m31::agent {

using namespace runtime;
using namespace runtime::replication;

namespace {

using ConcernKind = ShardConcern::Kind;

std::string advice_on(ConcernKind kind, const std::string& space) {
  switch (kind) {
    case ConcernKind::unavailable:
      return "no copy on a member that answers: start the other agents; if their disks are gone for good, restore a "
             "backup, or empty these shards with `m31d store recover --abandon " +
             space + "`";
    case ConcernKind::waiting:
      return "a copy on a silent member: start its agent, or else the copies are replaced after the grace period, and "
             "at once after `m31d remove`";
    case ConcernKind::without_room:
      return "too few copies, because the disks are full: delete records or files, add a member, or start agents "
             "with a larger --disk";
    default:
      return "copies that differ or are damaged, and no sound majority: see `m31sh store check --store shared`";
  }
}

std::string time_of_stamp(std::uint64_t stamp) {
  return fmt::format("{:%Y-%m-%d %H:%M:%S}", fmt::gmtime(static_cast<std::time_t>(stamp / second_ns)));
}

// Returns the stamp of the most advanced copy that the recovered store could take over.
std::optional<std::uint64_t> furthest_copy(const Survey& seen, GenerationId generation, ShardId shard,
                                           const ShardRow& row) {
  std::optional<std::uint64_t> furthest;
  for (const Survey::Answer& answer : seen.answers)
    for (const auto& [of, copy] : answer.shards.kept)
      if ((of == generation || std::ranges::count(row.former_generations, of) > 0) && copy.shard == shard &&
          copy.is_readable() && copy.synced.stamp >= row.trimmed.stamp)
        furthest = std::max(furthest.value_or(0), copy.synced.stamp);
  return furthest;
}

}  // namespace

std::uint64_t bytes_of_shards(const ShardsReport& report, GenerationId generation) {
  std::uint64_t bytes = 0;
  for (const auto& [of, copy] : report.kept) bytes += of == generation ? copy.used_bytes : 0;
  return bytes;
}

std::string progress_of_shards(const ShardsReport& of_leader) {
  const auto count = std::ranges::count(of_leader.concerns, ConcernKind::arriving, &ShardConcern::kind);
  return count == 0 ? "" : fmt::format("shards are being copied: {} left\n", count);
}

// Too few members are no problem here, because the status already says whether the store tolerates enough failures.
std::vector<std::string> problems_of_shards(const ShardsReport& of_leader) {
  std::vector<std::string> problems;
  for (const ShardsReport::Space& space : of_leader.spaces) {
    std::map<ConcernKind, std::size_t> counts;
    for (const auto& [shard, kind] : of_leader.concerns)
      if (shard.space == space.id && kind != ConcernKind::arriving && kind != ConcernKind::without_members)
        ++counts[kind];
    for (const auto& [kind, count] : counts)
      problems.push_back(fmt::format("{} of the {} shards of {} {} {}", count, space.shards.size(),
                                     printable(space.name), count == 1 ? "has" : "have",
                                     advice_on(kind, printable(space.name))));
  }
  return problems;
}

std::vector<std::string> losses_of_recovery(const Survey& seen, const Survey::Answer& best) {
  std::vector<std::string> losses;
  const Report& own = best.description.own;
  for (const ShardsReport::Space& space : best.shards.spaces) {
    std::size_t missing = 0;
    std::uint64_t ahead_until = 0;
    for (ShardId shard{space.id}; const ShardRow& row : space.shards) {
      const auto furthest = furthest_copy(seen, own.generation.id, shard, row);
      missing += !furthest && row.trimmed.stamp != 0;
      if (furthest > row.last.stamp) ahead_until = std::max(ahead_until, furthest.value_or(0));
      ++shard.number;
    }
    if (missing > 0)
      losses.push_back(fmt::format(
          "{0} of the {1} shards of {2} {3} no copy on a member that answers, and cannot be used until one returns, or "
          "until you give up their records with `m31d store recover --abandon {2}`",
          missing, space.shards.size(), printable(space.name), missing == 1 ? "has" : "have"));
    if (ahead_until != 0)
      losses.push_back(fmt::format(
          "some shards of {} are ahead of {}, so the writes from {} to {} UTC may survive in part, even those of one "
          "transaction",
          printable(space.name), printable(own.name), time_of_stamp(own.applied_clock_ns), time_of_stamp(ahead_until)));
  }
  return losses;
}

}  // namespace m31::agent
