#include "runtime/shared_store/placement/block_plan.h"

#include <algorithm>
#include <map>

#include "store/files/block_rows.h"

namespace m31::runtime::replication {
namespace {

using store::BlockCopy;
using store::BlockId;
using store::BlockRow;
using store::CopyState;

constexpr std::size_t planned_changes_max = 8192, shortages_of_urgency_max = 4096, emptied_files_max = 64;
// A holder fetches two blocks at a time. It is given more, so that it does not wait for the next plan.
constexpr std::uint64_t arriving_max = 64, arriving_bytes_max = 8 * store::block_bytes_max;
constexpr double balanced_within = 0.1;

// What the rows say about a disk, with the changes that have been planned so far.
struct DiskLoad {
  std::uint64_t bytes = 0, arriving = 0, arriving_bytes = 0;
  bool is_needed = false, is_stuck = false;
};

// The copies of one block, by what they are good for.
struct CopyCensus {
  std::vector<BlockCopy> good;       // They are held, on disks that answer and that the rule allows.
  std::vector<BlockCopy> misplaced;  // The rule does not allow their disks.
  std::vector<BlockCopy> useless;    // They are damaged or lost.
  std::vector<BlockCopy> ordered, misordered;
  std::size_t readable = 0, waiting = 0;
  bool is_healing = false;  // A holder that answers replaces its damaged copy by itself.
};

struct PlannedBlock {
  BlockId id;
  BlockRow row;
  const Rule* rule = nullptr;
};

class BlockPlanner {
 public:
  BlockPlanner(store::Tables& tables, const Disks& disks, std::uint64_t seed)
      : tables_(tables), disks_(disks), rules_(tables), seed_(seed), loads_(disks.all.size()) {}

  BlockPlan plan() {
    store::each_block(tables_, [this](const BlockId& id, const BlockRow& row) { return add_to_loads(id, row); });
    each_file([this](const store::FileRecord& file) { examine_file(file); });
    for (const auto& [readable, shortages] : shortages_)
      for (const auto& [block, missing] : shortages) order_copies(block, missing);
    if (shortages_.empty() && plan_.tally.waiting == 0 && disks_.is_complete) rebalance();
    for (const KnownDisk& disk : disks_.all) {
      if (disk.is_leaving && !load_of(disk).is_needed) plan_.drained.push_back(disk.holder.disk);
      if (disk.is_leaving && load_of(disk).is_stuck) plan_.stuck.push_back(disk.holder.disk);
    }
    if (!copy_changes_.empty()) plan_.changes.emplace_back(store::ChangeCopies{std::move(copy_changes_)});
    return std::move(plan_);
  }

 private:
  DiskLoad& load_of(const KnownDisk& disk) { return loads_[static_cast<std::size_t>(&disk - disks_.all.data())]; }
  double use_of(const KnownDisk& disk, double added_bytes = 0) {
    return (static_cast<double>(load_of(disk).bytes) + added_bytes) /
           (static_cast<double>(disk.report.capacity_bytes) + 1);
  }
  const BlockCopy& on_fullest_disk(const std::vector<BlockCopy>& copies) {
    return *std::ranges::max_element(copies, {},
                                     [&](const BlockCopy& copy) { return use_of(*disks_.find(copy.disk)); });
  }
  bool is_full_of_changes() const { return copy_changes_.size() + plan_.changes.size() >= planned_changes_max; }

  template <class Visit>
  void each_file(Visit visit) {
    store::FileRecord file;
    tables_.each(store::Database::objects, {}, {}, [&](std::string_view, std::string_view bytes) {
      ++plan_.rows;
      if (!store::read_file_record(bytes, file) && file.size_bytes > 0) visit(file);
      return true;
    });
  }

  bool add_to_loads(const BlockId& id, const BlockRow& row) {
    ++plan_.rows;
    for (const BlockCopy& copy : row.copies) {
      const KnownDisk* const disk = disks_.find(copy.disk);
      if (!disk) continue;
      DiskLoad& load = load_of(*disk);
      load.bytes += row.size_bytes;
      load.arriving += copy.state == CopyState::arriving;
      load.arriving_bytes += copy.state == CopyState::arriving ? row.size_bytes : 0;
      // The rule of an open upload is not known, so its blocks stay where they are until it ends.
      load.is_needed |= disk->is_leaving && row.copies.size() == 1 && store::is_upload_open(tables_, id.upload);
    }
    return true;
  }

  std::size_t copies_possible(const Rule& rule) {
    const auto [found, is_new] = possible_.try_emplace(&rule);
    if (is_new)
      found->second = std::ranges::count_if(disks_.all, [&](const KnownDisk& disk) { return rule.allows(disk); });
    return std::min<std::size_t>(rule.copies, found->second);
  }

  bool could_take(const KnownDisk& disk, const PlannedBlock& block) {
    return disk.answers && block.rule->allows(disk) && disk.report.room_bytes() >= block.row.size_bytes &&
           load_of(disk).bytes + block.row.size_bytes <= disk.report.capacity_bytes &&
           std::ranges::count(block.row.copies, disk.holder.disk, &BlockCopy::disk) == 0;
  }
  bool can_take_now(const KnownDisk& disk, const PlannedBlock& block) {
    return load_of(disk).arriving < arriving_max && load_of(disk).arriving_bytes < arriving_bytes_max &&
           could_take(disk, block);
  }

  void order(const PlannedBlock& block, const KnownDisk& disk) {
    copy_changes_.push_back({block.id, disk.holder.disk, 0, CopyState::arriving});
    DiskLoad& load = load_of(disk);
    load.bytes += block.row.size_bytes;
    ++load.arriving;
    load.arriving_bytes += block.row.size_bytes;
  }

  void drop(const PlannedBlock& block, const BlockCopy& copy) {
    if (is_full_of_changes()) return;
    copy_changes_.push_back({block.id, copy.disk, copy.stamp, CopyState::none});
    if (const KnownDisk* const disk = disks_.find(copy.disk)) load_of(*disk).bytes -= block.row.size_bytes;
  }

  CopyCensus census_of(const PlannedBlock& block) const {
    CopyCensus census;
    for (const BlockCopy& copy : block.row.copies) {
      const KnownDisk* const disk = disks_.find(copy.disk);
      const bool answers = disk && disk->answers, is_lost = disk ? disk->is_lost : disks_.is_complete;
      const bool is_allowed = disk && block.rule->allows(*disk), is_held = copy.state == CopyState::held;
      census.readable += is_held && answers;
      census.is_healing |= copy.state == CopyState::damaged && answers && is_allowed;
      if (copy.state == CopyState::arriving)
        (answers && is_allowed ? census.ordered : census.misordered).push_back(copy);
      else if (disk && !is_lost && !is_allowed)
        census.misplaced.push_back(copy);
      else if (is_lost || !is_held)
        census.useless.push_back(copy);
      else if (answers)
        census.good.push_back(copy);
      else
        ++census.waiting;
    }
    return census;
  }

  void drop_surplus(const PlannedBlock& block, CopyCensus& census) {
    const auto drop_all = [&](std::vector<BlockCopy>& copies) {
      for (const BlockCopy& copy : std::exchange(copies, {})) drop(block, copy);
    };
    drop_all(census.misordered);
    // The rows of a recovered store can name a copy that was deleted long ago, until its holder has corrected them.
    const auto is_confirmed = [&](const BlockCopy& copy) { return disks_.find(copy.disk)->is_compared; };
    const auto good = static_cast<std::size_t>(std::ranges::count_if(census.good, is_confirmed));
    // While some disks are unknown, more copies may be possible than it seems.
    if (good >= (disks_.is_complete ? std::max<std::size_t>(copies_possible(*block.rule), 1) : block.rule->copies))
      for (const BlockCopy& copy : census.misplaced) drop(block, copy);
    if (good >= block.rule->copies) drop_all(census.useless);
    if (good > block.rule->copies) drop(block, on_fullest_disk(census.good));
  }

  // Returns whether the block has all the copies that it can have.
  bool examine_block(PlannedBlock block, bool is_in_state, bool& is_readable) {
    BlockTally& tally = plan_.tally;
    CopyCensus census = census_of(block);
    const std::size_t possible = copies_possible(*block.rule);
    const std::size_t expected = census.good.size() + census.waiting + census.ordered.size();
    const std::size_t missing = possible - std::min(possible, expected);
    const bool has_source = is_in_state || census.readable > 0;
    const bool has_target =
        missing > 0 && std::ranges::any_of(disks_.all, [&](const KnownDisk& disk) { return could_take(disk, block); });
    const bool lacks_room = missing > 0 && !has_target && !census.is_healing;
    is_readable &= has_source;
    ++tally.blocks;
    tally.unreadable += !has_source;
    tally.waiting += census.waiting > 0;
    tally.without_room += has_source && lacks_room;
    tally.without_members += disks_.is_complete && block.rule->is_given && possible < block.rule->copies;
    if (has_source) tally.to_copy_bytes += ((lacks_room ? 0 : missing) + census.ordered.size()) * block.row.size_bytes;
    for (const BlockCopy& copy : census.misplaced) {
      DiskLoad& load = load_of(*disks_.find(copy.disk));
      load.is_needed |= copy.state == CopyState::held;
      load.is_stuck |= copy.state == CopyState::held && disks_.is_complete && (possible == 0 || lacks_room);
    }
    // A member that has been silent for long must not be let go with a copy that nothing has replaced.
    for (const BlockCopy& copy : census.useless)
      if (const KnownDisk* const disk = disks_.find(copy.disk); disk && !has_source)
        load_of(*disk).is_needed |= copy.state == CopyState::held;
    drop_surplus(block, census);
    if (has_source && has_target)
      if (auto& shortages = shortages_[census.readable + (is_in_state ? block.rule->copies : 0)];
          shortages.size() < shortages_of_urgency_max)
        shortages.emplace_back(std::move(block), missing);
    return census.good.size() >= std::max<std::size_t>(possible, 1);
  }

  // A file that came with a backup, or that a new rule keeps off the replicas, gets its rows first.
  void add_rows(const store::FileRecord& file) {
    for (std::uint32_t first = 0; first < file.chunk_count() && !is_full_of_changes(); first += store::block_chunks) {
      const std::uint32_t chunks = std::min(store::block_chunks, file.chunk_count() - first);
      if (!store::find_block(tables_, {file.upload, first}))
        plan_.changes.emplace_back(
            store::AddBlock{{file.upload, first}, chunks, store::size_of_block(file.size_bytes, first, chunks)});
    }
  }

  void examine_file(const store::FileRecord& file) {
    const Rule& rule = rules_.of(file.path());
    const std::uint32_t part = store::file_part(file.path());
    const bool is_in_state = tables_.get(store::Database::chunks, store::chunk_key(part, file.upload, 0)).has_value();
    if (is_in_state && file.size_bytes < store::chunk_bytes_max && rule.on.empty()) return;
    bool is_readable = true, is_placed = true;
    std::uint64_t chunks = 0;
    store::each_block_of(tables_, file.upload, [&](const BlockId& id, const BlockRow& row) {
      is_placed &= examine_block({id, row, &rule}, is_in_state, is_readable);
      chunks += row.chunks;
      return true;
    });
    if (!is_readable && plan_.unreadable_files.size() < unreadable_files_named_max)
      plan_.unreadable_files.emplace_back(file.path());
    if (is_in_state && chunks < file.chunk_count()) {
      plan_.tally.to_copy_bytes += file.size_bytes * copies_possible(rule);
      add_rows(file);
    } else if ((is_in_state ? is_placed && disks_.is_complete : true) && emptied_files_ < emptied_files_max &&
               tables_.has_any(store::Database::chunks, store::chunk_range(part, file.upload))) {
      ++emptied_files_;
      plan_.changes.emplace_back(store::DropChunks{std::string(file.path())});
    } else if (is_in_state && is_placed) {
      plan_.tally.to_copy_bytes += file.size_bytes;
    }
  }

  // Blocks that have the same holders get the same new ones, so that runs of small files stay together.
  void order_copies(const PlannedBlock& block, std::size_t count) {
    std::vector<const KnownDisk*> able;
    for (const KnownDisk& disk : disks_.all)
      if (can_take_now(disk, block)) able.push_back(&disk);
    std::uint64_t seed = seed_;
    for (const BlockCopy& copy : block.row.copies) seed ^= copy.disk;
    for (const KnownDisk* const disk : draw_by_room(able, count, seed))
      if (!is_full_of_changes()) order(block, *disk);
  }

  // Disks that differ by only a few blocks are left alone, as chance alone makes them differ by that much. The copy on
  // the fullest disk is dropped once the new one is held.
  void move_if_uneven(const PlannedBlock& block, double least_use) {
    const CopyCensus census = census_of(block);
    if (census.good.size() != block.rule->copies || census.good.size() != block.row.copies.size()) return;
    const KnownDisk& from = *disks_.find(on_fullest_disk(census.good).disk);
    if (use_of(from) - least_use <= balanced_within) return;
    const auto size = static_cast<double>(block.row.size_bytes);
    const KnownDisk* to = nullptr;
    for (const KnownDisk& disk : disks_.all)
      if (can_take_now(disk, block) && (!to || use_of(disk, size) < use_of(*to, size))) to = &disk;
    if (!to || use_of(from) - use_of(*to) <= balanced_within) return;
    // Small blocks are placed in runs of a whole block's size, and moving single ones would break those up.
    const bool fits_runs = from.report.capacity_bytes > 2 * store::block_bytes_max;
    const double chance_bytes = 2 * (fits_runs ? static_cast<double>(store::block_bytes_max) : size);
    if (use_of(*to, chance_bytes) >= use_of(from, -chance_bytes)) return;
    order(block, *to);
    load_of(from).bytes -= block.row.size_bytes;
    plan_.tally.to_copy_bytes += block.row.size_bytes;
  }

  // One batch of moves is finished before the next is planned, because the loads do not show what is going to be
  // dropped.
  void rebalance() {
    double least_use = 1, most_use = 0, bytes = 0, capacity = 1;
    bool is_moving = !copy_changes_.empty();
    for (const KnownDisk& disk : disks_.all) {
      if (!disk.answers || disk.is_leaving || disk.report.capacity_bytes == 0) continue;
      least_use = std::min(least_use, use_of(disk));
      most_use = std::max(most_use, use_of(disk));
      bytes += static_cast<double>(load_of(disk).bytes);
      capacity += static_cast<double>(disk.report.capacity_bytes);
      is_moving |= load_of(disk).arriving > 0;
    }
    if (most_use - least_use <= balanced_within) return;
    if (!is_moving)
      each_file([&](const store::FileRecord& file) {
        store::each_block_of(tables_, file.upload, [&](const BlockId& id, const BlockRow& row) {
          move_if_uneven({id, row, &rules_.of(file.path())}, least_use);
          return !is_full_of_changes();
        });
      });
    if (!is_moving && copy_changes_.empty()) return;
    for (const KnownDisk& disk : disks_.all)
      if (const double lack = bytes / capacity - balanced_within - use_of(disk);
          disk.answers && !disk.is_leaving && lack > 0)
        plan_.tally.to_copy_bytes += static_cast<std::uint64_t>(lack * static_cast<double>(disk.report.capacity_bytes));
  }

  store::Tables& tables_;
  const Disks& disks_;
  const Rules rules_;
  const std::uint64_t seed_;
  std::vector<DiskLoad> loads_;
  std::map<const Rule*, std::size_t> possible_;  // how many disks each rule allows
  // These are the blocks that lack copies, with how many they lack, by how many they have.
  std::map<std::size_t, std::vector<std::pair<PlannedBlock, std::size_t>>> shortages_;
  std::vector<store::CopyChange> copy_changes_;
  std::size_t emptied_files_ = 0;
  BlockPlan plan_;
};

}  // namespace

BlockPlan plan_blocks(store::Tables& tables, const Disks& disks, std::uint64_t seed) {
  return BlockPlanner(tables, disks, seed).plan();
}

}  // namespace m31::runtime::replication
