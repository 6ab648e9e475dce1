#include "runtime/execution/depots/agent/shards.h"

#include <algorithm>
#include <mutex>

#include "kernel/data/codec.h"
#include "runtime/execution/depots/agent/group_lots.h"

namespace m31::runtime::depot {
namespace {

constexpr std::size_t shard_page_bytes = 512, slab_bytes_max = std::size_t{1} << 20;

// Takes the hashes below `end` off the front.
std::span<const std::uint32_t> take_hashes(std::span<const std::uint32_t>& hashes, std::uint64_t end) {
  const auto count = static_cast<std::size_t>(std::ranges::lower_bound(hashes, end) - hashes.begin());
  return std::exchange(hashes, hashes.subspan(count)).first(count);
}

void find_in_page(std::string_view page, std::span<const std::uint32_t> hashes, dataflow::RecordBytes& found) {
  auto wanted = hashes.begin();
  for (dataflow::KeyedRecord record; record.take_from(page);) {
    while (wanted != hashes.end() && *wanted < record.hash) ++wanted;
    if (wanted == hashes.end()) return;
    if (*wanted == record.hash) record.append_to(found);
  }
}

}  // namespace

auto Shards::make_slab(dataflow::KeySpan hashes, std::string_view records, bool drops_repeats) -> Slab {
  std::vector<std::string_view> rows;
  std::vector<std::uint64_t> order;
  for (dataflow::KeyedRecord record; record.take_from(records); rows.push_back(record.bytes))
    order.push_back(std::uint64_t{record.hash} << 32 | rows.size());
  std::ranges::sort(order);
  dataflow::RecordBytes sorted;
  std::vector<Page> pages{{0, 0}};
  dataflow::KeyedRecord last;
  for (const std::uint64_t place : order) {
    const dataflow::KeyedRecord record{static_cast<std::uint32_t>(place >> 32), 0, rows[place & UINT32_MAX]};
    if (drops_repeats && record.hash == last.hash && record.bytes == last.bytes) continue;
    if (record.hash != last.hash && sorted.size() >= pages.back().offset + shard_page_bytes)
      pages.push_back({record.hash, static_cast<std::uint32_t>(sorted.size())});
    (last = record).append_to(sorted);
  }
  pages.shrink_to_fit();
  return {hashes, store_.put(sorted.view()), std::move(pages)};
}

void Shards::add(dataflow::KeySpan hashes, dataflow::BlockStore& from, std::vector<Run> runs, bool drops_repeats) {
  Shard shard{hashes.from};
  std::string records, buffer;
  each_small_partition(from, std::move(runs), hashes, [&](const dataflow::Partition& partition) {
    for (const dataflow::BlockStore::Block& block : partition.blocks) {
      records += from.get(block, buffer);
      if (records.size() < slab_bytes_max && &block != &partition.blocks.back()) continue;
      shard.slabs.push_back(make_slab({partition.prefix.first, partition.prefix.end()}, records, drops_repeats));
      records.clear();
    }
  });
  const std::lock_guard lock(mutex_);
  by_end_[hashes.to] = std::move(shard);
}

void Shards::find_in_slab(const Slab& slab, Hashes hashes, std::string& buffer, dataflow::RecordBytes& found) const {
  constexpr std::size_t pages_per_read = 4;  // Copying so many takes as long as a system call.
  const bool reads_all = slab.records.bytes || hashes.size() * pages_per_read >= slab.pages.size();
  const std::string_view all = reads_all ? store_.get(slab.records, buffer) : std::string_view();
  while (!hashes.empty()) {
    const auto next = std::ranges::upper_bound(slab.pages, hashes.front(), {}, &Page::first_hash);
    const bool is_last = next == slab.pages.end();
    const std::uint64_t offset = next[-1].offset, size = (is_last ? slab.records.size : next->offset) - offset;
    find_in_page(
        reads_all ? all.substr(offset, size) : store_.get({nullptr, slab.records.offset + offset, size}, buffer),
        take_hashes(hashes, is_last ? all_hashes.to : next->first_hash), found);
  }
}

void Shards::find_in_shard(const Shard& shard, Hashes hashes, const ShardQuery& query,
                           dataflow::RecordBytes& found) const {
  std::string buffer;
  for (auto slab = shard.slabs.begin(); slab != shard.slabs.end() && found.size() <= query.bytes_max; ++slab) {
    take_hashes(hashes, slab->hashes.from);
    if (query.is_whole)
      found.add_text(store_.get(slab->records, buffer));
    else if (Hashes rest = hashes; !rest.empty() && rest.front() < slab->hashes.to)
      find_in_slab(*slab, take_hashes(rest, slab->hashes.to), buffer, found);
  }
}

std::string Shards::answer(const ShardQuery& query) const {
  std::vector<std::uint32_t> all(query.hashes.size() / sizeof(std::uint32_t));
  query.hashes.copy(reinterpret_cast<char*>(all.data()), all.size() * sizeof(std::uint32_t));
  if (!std::ranges::is_sorted(all) || query.bytes_max > message_bytes_max / 2) return "";
  dataflow::RecordBytes found;
  const std::shared_lock lock(mutex_);
  for (Hashes hashes = all; !hashes.empty();) {
    const auto shard = by_end_.upper_bound(hashes.front());
    if (shard == by_end_.end() || hashes.front() < shard->second.first_hash) return "";
    find_in_shard(shard->second, take_hashes(hashes, shard->first), query, found);
  }
  return codec::encode(found.size() > query.bytes_max ? Found{true} : Found{false, found.view()});
}

}  // namespace m31::runtime::depot
