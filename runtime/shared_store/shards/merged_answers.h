// Puts the answers of the shards of a space together, so that they equal the answer of a store that has all of it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "store/records/known_space.h"
#include "store/records/search.h"

namespace m31::runtime::replication {

store::Result<store::Records> merge_records(std::span<const store::Records> parts, std::size_t records_max);
// The page ends at the least position that any shard has reached.
store::Result<store::Page> merge_pages(std::vector<store::Page> parts, std::size_t records_max);
store::SearchFigures merge_figures(std::span<const store::SearchFigures> parts);

struct ShardChanges {
  store::Versions versions;
  std::uint64_t stamp = 0;  // of the shard
  std::size_t size_bytes = 0;
};
// `stamp` is that of the root at the same moment.
store::Versions merge_changes(const store::KnownSpace& space, std::vector<ShardChanges> parts, std::uint64_t stamp);

// Puts files first, and then the records by space and key.
void sort_subjects(std::vector<store::Subject>& subjects);

}  // namespace m31::runtime::replication
