#include "runtime/execution/depots/agent/group_lots.h"

#include <algorithm>
#include <bit>
#include <map>

namespace m31::runtime::depot {
namespace {

using dataflow::BlockStore;
using dataflow::Divider;
using dataflow::KeyedRecord;
using dataflow::Partition;

constexpr std::size_t reduced_partition_bytes = std::size_t{96} << 10;
constexpr unsigned bucket_shift = KeyedRecord::hash_bits - Divider::first_bits;

std::vector<Partition> divided(BlockStore& store, Partition whole, unsigned bits) {
  Divider divider(store, whole.prefix, bits);
  for (BlockStore::Block& block : whole.blocks) divider.take(std::move(block));
  return divider.finish();
}

std::string records_within(std::string_view block, dataflow::KeySpan hashes) {
  dataflow::RecordBytes kept;
  for (KeyedRecord record; record.take_from(block);)
    if (record.hash >= hashes.from && record.hash < hashes.to) record.append_to(kept);
  return std::string(kept.view());
}

class GroupLot final : public Lot {
 public:
  explicit GroupLot(BlockStore& store) : store_(store), divider_(store, {}, Divider::first_bits) {}

  void add(dataflow::ParcelNumber number, BlockStore& store, Run blocks) override {
    const std::string bytes = take_run(store, std::move(blocks));
    std::string_view parcel = bytes;
    KeyedRecord record;
    for (std::uint64_t position = number << index_bits; !parcel.empty(); divider_.add(record)) {
      if (!record.take_from(parcel)) throw dataflow::ScratchFailure{"a mapper returned groups that cannot be decoded"};
      record.position = position++;
      ++record_count;
    }
  }

  std::vector<std::string> seal(const Seal& order) override {
    const unsigned bits = std::min<unsigned>(std::bit_width(order.task_count - 1), KeyedRecord::hash_bits);
    for (Partition& each : divider_.finish()) keep(std::move(each), bits);
    return {};
  }

  Fetched read(const Fetch& fetch) const override {
    const auto is_before = [&](const Partition& each) { return each.prefix.end() <= fetch.keys.from; };
    const auto first = static_cast<std::uint64_t>(std::ranges::partition_point(runs_, is_before) - runs_.begin());
    Fetched fetched;
    std::string buffer;
    std::size_t read_bytes = 0;
    for (Cursor at{std::max(first, fetch.from.run), fetch.from.block};
         at.run < runs_.size() && runs_[at.run].prefix.first < fetch.keys.to; at = {at.run + 1, 0}) {
      const Partition& run = runs_[at.run];
      const bool is_wanted_whole = run.prefix.first >= fetch.keys.from && run.prefix.end() <= fetch.keys.to;
      for (; at.block < run.blocks.size(); ++at.block) {
        if (read_bytes >= fetched_bytes_max) return {std::move(fetched.blocks), at};
        const std::string_view block = store_.get(run.blocks[at.block], buffer);
        read_bytes += block.size();
        fetched.blocks.push_back({at.run, is_wanted_whole ? std::string(block) : records_within(block, fetch.keys)});
      }
    }
    return fetched;
  }

 private:
  // Each task would have to read all of a partition that it shares with others.
  void keep(Partition partition, unsigned wanted_bits) {
    if (partition.prefix.bits >= wanted_bits || partition.blocks.size() == 1)
      return runs_.push_back(std::move(partition));
    const unsigned bits = std::min(wanted_bits - partition.prefix.bits, Divider::first_bits);
    for (Partition& each : divided(store_, std::move(partition), bits)) keep(std::move(each), wanted_bits);
  }

  BlockStore& store_;
  Divider divider_;
  std::vector<Partition> runs_;
};

// The hashes of a run agree in their first bits, so only the few runs of such a bucket have to be merged.
std::map<std::uint64_t, std::vector<Partition>> buckets_of(const BlockStore& store, std::vector<Run> runs) {
  std::map<std::uint64_t, std::vector<Partition>> buckets;
  std::string buffer;
  for (Run& run : runs) {
    KeyedRecord first;
    std::string_view block = store.get(run.front(), buffer);
    first.take_from(block);
    buckets[first.hash >> bucket_shift].push_back({std::move(run)});
  }
  return buckets;
}

void merge_bucket(BlockStore& store, std::vector<Partition>& runs, const std::function<void(std::string_view)>& visit) {
  std::vector<const Partition*> all(runs.size());
  std::ranges::transform(runs, all.begin(), [](const Partition& run) { return &run; });
  dataflow::PartitionReader reader(store, all);
  for (std::string_view block = reader.next_block(); !block.empty(); block = reader.next_block()) visit(block);
  for (Partition& run : runs) discard_run(store, std::move(run.blocks));
}

dataflow::HashPrefix common_prefix(std::uint64_t bucket, dataflow::KeySpan hashes) {
  const std::uint64_t first = std::max(hashes.from, bucket << bucket_shift);
  const std::uint64_t last = std::min(hashes.to, (bucket + 1) << bucket_shift) - 1;
  const unsigned differing = std::min<unsigned>(std::bit_width(first ^ last), bucket_shift);
  return {first >> differing << differing, KeyedRecord::hash_bits - differing};
}

void visit_when_small(BlockStore& store, std::vector<Partition> partitions,
                      const std::function<void(const Partition&)>& visit) {
  for (Partition& each : partitions) {
    if (const unsigned bits = each.bits_to_divide(reduced_partition_bytes); bits > 0) {
      visit_when_small(store, divided(store, std::move(each), bits), visit);
    } else {
      visit(each);
      discard_run(store, std::move(each.blocks));
    }
  }
}

}  // namespace

std::unique_ptr<Lot> make_group_lot(BlockStore& store) { return std::make_unique<GroupLot>(store); }

void each_group_block(BlockStore& store, std::vector<Run> runs, const std::function<void(std::string_view)>& visit) {
  for (auto& [bucket, its_runs] : buckets_of(store, std::move(runs))) merge_bucket(store, its_runs, visit);
}

void each_small_partition(BlockStore& store, std::vector<Run> runs, dataflow::KeySpan hashes,
                          const std::function<void(const Partition&)>& visit) {
  for (auto& [bucket, its_runs] : buckets_of(store, std::move(runs))) {
    Partition whole{.prefix = common_prefix(bucket, hashes)};
    for (const Partition& run : its_runs) whole.bytes += bytes_in(run.blocks);
    Divider divider(store, whole.prefix, whole.bits_to_divide(reduced_partition_bytes));
    merge_bucket(store, its_runs, [&](std::string_view block) { divider.add_all(block); });
    visit_when_small(store, divider.finish(), visit);
  }
}

}  // namespace m31::runtime::depot
