#include "runtime/shared_store/placement/placement.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>

#include "store/files/placements.h"
#include "store/records/labels.h"

namespace m31::runtime::replication {
namespace {

constexpr std::size_t spare_holders = 3;

// The lowest lots win. This is weighted rendezvous hashing.
double lot_of(const KnownDisk& disk, std::uint64_t seed) {
  const std::array<std::uint64_t, 2> key{disk.holder.disk, seed};
  const std::uint64_t hash = store::chunk_sum({reinterpret_cast<const char*>(key.data()), sizeof key});
  const double uniform = std::ldexp(static_cast<double>((hash >> 11) + 1), -53);
  return -std::log(uniform) / static_cast<double>(disk.report.room_bytes() + 1);
}

store::Error no_member_for(const Rule& rule, std::string_view path) {
  if (rule.on.empty())
    return {store::ErrorCode::unavailable,
            fmt::format("cannot store {}: no member that keeps blocks answers; see `m31d store status`", path)};
  return {store::ErrorCode::not_writable,
          fmt::format("cannot store {0}: its rule has `on: \"{1}\"`, but no member that answers and keeps blocks has "
                      "that label or name; start one with `m31d --label {1}`, or see `fs.placements()`",
                      path, rule.on)};
}

store::Error no_room_for(const Rule& rule, std::string_view path, std::size_t copies, std::size_t with_room) {
  return {
      store::ErrorCode::full,
      fmt::format("cannot store {}: the shared store is full; a block needs room on {} {}{}, and {} {} it. Remove "
                  "files, add a member, or start agents with a larger --disk; `m31d store status` shows the disks",
                  path, copies, copies == 1 ? "member" : "members", rule.on.empty() ? "" : " with the label " + rule.on,
                  with_room == 0 ? "none" : "only " + std::to_string(with_room), with_room > 1 ? "have" : "has")};
}

}  // namespace

const KnownDisk* Disks::find(store::DiskId id) const {
  const auto found = std::ranges::lower_bound(all, id, {}, [](const KnownDisk& disk) { return disk.holder.disk; });
  return found != all.end() && found->holder.disk == id ? &*found : nullptr;
}

bool Rule::allows(const KnownDisk& disk) const {
  return !disk.is_lost && !disk.is_leaving &&
         (on.empty() || on == disk.holder.name || std::ranges::count(disk.report.labels, on) > 0);
}

Rules::Rules(store::Tables& tables) : tables_(tables) {
  for (store::Placement& given : store::read_placements(tables)) {
    auto pattern = PathPattern::read(given.pattern);
    if (!pattern && !given.pattern.empty()) continue;
    rules_.push_back({given.pattern.empty() ? std::nullopt : std::optional(std::move(*pattern)),
                      std::move(given.conditions),
                      {given.failures + 1, std::move(given.on), true}});
  }
  std::ranges::reverse(rules_);
}

const Rule& Rules::of(std::string_view path, std::span<const store::Label> added) const {
  std::vector<store::Label> labels;
  bool has_read_labels = false;
  for (const Selecting& each : rules_) {
    if (each.pattern && !each.pattern->matches(path)) continue;
    if (!each.conditions.empty() && !std::exchange(has_read_labels, true)) {
      labels = store::read_labels(tables_, store::file_key(path));
      labels.insert(labels.begin(), added.begin(), added.end());
    }
    if (store::labels_satisfy(labels, each.conditions)) return each.rule;
  }
  return usual_;
}

std::vector<const KnownDisk*> draw_by_room(std::span<const KnownDisk* const> disks, std::size_t count,
                                           std::uint64_t seed) {
  std::vector<std::pair<double, const KnownDisk*>> lots(disks.size());
  std::ranges::transform(disks, lots.begin(),
                         [&](const KnownDisk* disk) { return std::pair(lot_of(*disk, seed), disk); });
  std::vector<const KnownDisk*> drawn(std::min(count, disks.size()));
  std::ranges::partial_sort(lots, lots.begin() + std::ssize(drawn));
  for (std::size_t i = 0; i < drawn.size(); ++i) drawn[i] = lots[i].second;
  return drawn;
}

store::Result<Choice> choose_holders(const Disks& disks, const Rule& rule, std::string_view path,
                                     std::uint64_t size_bytes, std::span<const store::DiskId> having,
                                     std::uint64_t seed) {
  std::size_t allowed = having.size();
  std::vector<const KnownDisk*> with_room;
  for (const KnownDisk& disk : disks.all) {
    if (!disk.answers || !rule.allows(disk) || std::ranges::count(having, disk.holder.disk) > 0) continue;
    ++allowed;
    if (disk.report.room_bytes() >= size_bytes) with_room.push_back(&disk);
  }
  if (allowed == 0) return std::unexpected(no_member_for(rule, path));
  Choice choice{static_cast<std::uint32_t>(std::min<std::size_t>(rule.copies, allowed))};
  if (having.size() + with_room.size() < choice.copies)
    return std::unexpected(no_room_for(rule, path, choice.copies, having.size() + with_room.size()));
  for (const KnownDisk* const disk : draw_by_room(with_room, choice.copies + spare_holders, seed))
    choice.holders.push_back(disk->holder);
  return choice;
}

}  // namespace m31::runtime::replication
