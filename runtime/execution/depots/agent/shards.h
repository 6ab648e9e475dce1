// Shards: the rows of a distant table that a depot has indexed (kernel/dataflow/shards). They are sorted by hash, and
// only the first hash of each page has to stay in memory. Its functions throw ScratchFailure. Thread: any.
#pragma once

#include <map>
#include <shared_mutex>

#include "runtime/execution/depots/agent/lot.h"

namespace m31::runtime::depot {

class Shards {
 public:
  Shards(std::shared_ptr<vm::ScratchFile> file, std::size_t memory_bytes) : store_(std::move(file), memory_bytes, 0) {}

  // Makes a shard of the runs that a task has gathered, and discards them.
  void add(dataflow::KeySpan hashes, dataflow::BlockStore& from, std::vector<Run> runs, bool drops_repeats);
  std::string answer(const ShardQuery& query) const;  // Returns a Found, or an empty string if a shard is not here.

 private:
  struct Page {
    std::uint32_t first_hash, offset;
  };
  // If one key has very many rows, several slabs in a row have the same hashes, and are in the order of the table.
  struct Slab {
    dataflow::KeySpan hashes;
    dataflow::BlockStore::Block records;
    std::vector<Page> pages;
  };
  struct Shard {
    std::uint64_t first_hash = 0;
    std::vector<Slab> slabs;
  };
  using Hashes = std::span<const std::uint32_t>;
  Slab make_slab(dataflow::KeySpan hashes, std::string_view records, bool drops_repeats);
  void find_in_shard(const Shard& shard, Hashes hashes, const ShardQuery& query, dataflow::RecordBytes& found) const;
  void find_in_slab(const Slab& slab, Hashes hashes, std::string& buffer, dataflow::RecordBytes& found) const;

  dataflow::BlockStore store_;
  mutable std::shared_mutex mutex_;
  std::map<std::uint64_t, Shard> by_end_;
};

}  // namespace m31::runtime::depot
