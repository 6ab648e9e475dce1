#include "runtime/shared_store/client/shard_restore.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "kernel/data/size_text.h"
#include "runtime/base/io/progress_line.h"
#include "runtime/shared_store/placement/shard_dealer.h"
#include "runtime/shared_store/shards/shard_splitting.h"
#include "store/lmdb/formats.h"

namespace m31::runtime::replication {

store::Result<void> ShardRestore::choose_spaces(const SpreadChoice& choice) {
  for (const auto* const names : {&choice.spread, &choice.whole})
    for (const std::string& name : *names)
      if (!backup_.catalogue.find(name))
        return std::unexpected(store::Error{store::ErrorCode::not_found, "the backup has no space " + printable(name)});
  store::Tables tables(backup_.txn);
  for (const auto& known : backup_.catalogue.spaces()) {
    const store::Space& space = known->space;
    const bool was_spread =
        tables.get(store::Database::meta, store::row_of_space(store::once_spread_rows, space.id)).has_value();
    if (std::ranges::count(choice.spread, space.name) > 0 ||
        (was_spread && std::ranges::count(choice.whole, space.name) == 0))
      spaces_.push_back(known.get());
  }
  return {};
}

store::Result<void> ShardRestore::prepare(const Survey& seen) {
  Disks disks;
  for (const Report& report : seen.reports()) {
    disks.all.push_back({.holder = {report.disk.id, report.member, report.name},
                         .report = report.disk,
                         .answers = true,
                         .is_leaving = !report.keeps_copies});
  }
  const auto possible = static_cast<std::size_t>(std::ranges::count_if(disks.all, ShardDealer::may_hold));
  ShardDealer dealer({ShardMap(), disks, Sightings()});
  store::Tables tables(backup_.txn);
  for (const store::KnownSpace* const space : spaces_)
    for (ShardId shard{space->space.id}; shard.number < shard_count_of(*space); ++shard.number) {
      const std::uint64_t size_bytes = size_when_split_off(tables, *space, shard);
      total_bytes_ += size_bytes;
      std::vector<ShardCopy>& copies = copies_[shard];
      while (copies.size() < std::clamp<std::size_t>(possible, 1, copies_wanted_by(*space))) {
        const KnownDisk* const disk = dealer.choose(shard, copies, size_bytes);
        if (!disk)
          return std::unexpected(store::Error{
              store::ErrorCode::full,
              fmt::format("the members have no room for the shards of {} ({} each) beside the present store\ntry: add "
                          "a member, start the agents with a larger --disk, or drop that space first",
                          printable(space->space.name), data::size_text(size_bytes))});
        copies.push_back({disk->holder, first_copy_name, true});
        dealer.add(shard, disk->holder.disk, size_bytes);
      }
    }
  return tables.checked<void>({});
}

store::Result<void> ShardRestore::send(GenerationId generation) {
  ProgressLine progress("spreading");
  store::Tables tables(backup_.txn);
  std::uint64_t done_bytes = 0;
  for (const auto& [shard, copies] : copies_) {
    PutRows put{.generation = generation, .shard = shard};
    const auto send_page = [&, &holders = copies](RowPage page) -> store::Result<void> {
      put.page = std::move(page);
      for (const ShardCopy& copy : holders) {
        put.holder = copy.holder;
        if (const auto sent = connections_.ask_holder(put); !sent)
          return std::unexpected(store::Error{
              sent.error().code, printable(copy.holder.name) + " has not taken a shard: " + sent.error().message});
      }
      ++put.number;
      progress.show(done_bytes = std::min(done_bytes + put.page.rows.size(), total_bytes_), total_bytes_);
      return {};
    };
    if (auto sent = split_off_shard(tables, *backup_.catalogue.find(shard.space), shard, send_page); !sent) return sent;
  }
  return {};
}

store::Selection ShardRestore::state_rows() const { return root_of(backup_, copies_); }

}  // namespace m31::runtime::replication
