#include "kernel/dataflow/shards/shard_map.h"

#include <algorithm>

namespace m31::dataflow {

depot::Lookup ShardMap::lookup_of_hashes(std::vector<std::uint32_t> hashes, std::uint64_t bytes_max) const {
  std::ranges::sort(hashes);
  hashes.erase(std::ranges::unique(hashes).begin(), hashes.end());
  std::vector<std::string> wanted(depots.size());
  for (const std::uint32_t hash : hashes)
    wanted.at(shards[shard_of(hash)]).append(reinterpret_cast<const char*>(&hash), sizeof hash);
  depot::Lookup lookup{stage};
  for (std::size_t i = 0; i < depots.size(); ++i)
    if (!wanted[i].empty()) lookup.parts.push_back({depots[i], {std::move(wanted[i]), false, bytes_max}});
  return lookup;
}

depot::Lookup ShardMap::lookup_of_shard(std::size_t shard, std::uint64_t bytes_max) const {
  depot::Lookup lookup = lookup_of_hashes({static_cast<std::uint32_t>(hashes_of(shard).from)}, bytes_max);
  lookup.parts.front().query.is_whole = true;
  return lookup;
}

}  // namespace m31::dataflow
