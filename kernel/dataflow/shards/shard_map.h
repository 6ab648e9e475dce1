// ShardMap: where the shards of a distant table are. It is pure.
#pragma once

#include <string>
#include <vector>

#include "kernel/dataflow/exchange/lookups.h"

namespace m31::dataflow {

struct ShardMap {
  depot::StageId stage = 0;
  // The shards divide the hashes evenly, and their number is a power of two. Each has an index into `depots`.
  std::vector<std::uint32_t> shards;
  std::vector<depot::Source> depots;
  std::vector<std::string> summaries;  // These name the types of flat values.
  auto fields() { return std::tie(stage, shards, depots, summaries); }

  KeySpan hashes_of(std::size_t shard) const { return {shard * width(), (shard + 1) * width()}; }
  std::size_t shard_of(std::uint64_t hash) const { return hash / width(); }
  depot::Lookup lookup_of_hashes(std::vector<std::uint32_t> hashes, std::uint64_t bytes_max) const;
  depot::Lookup lookup_of_shard(std::size_t shard, std::uint64_t bytes_max) const;

 private:
  std::uint64_t width() const { return depot::all_hashes.to / shards.size(); }
};

}  // namespace m31::dataflow
