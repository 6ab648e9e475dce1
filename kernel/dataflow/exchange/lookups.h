// How the rows of a distant table are fetched. A shard has the KeyedRecords of a range of hashes. A mapper or the owner
// sends a Lookup to the depot of its own machine, which passes each query on to the depot that has those shards.
#pragma once

#include "kernel/dataflow/exchange/depot_orders.h"

namespace m31::dataflow::depot {

struct ShardQuery {
  std::string hashes;     // Each has four bytes, and they are sorted.
  bool is_whole = false;  // It asks for all of the shard that has the first hash.
  std::uint64_t bytes_max = 0;
  auto fields() { return std::tie(hashes, is_whole, bytes_max); }
};

// This asks for some columns of a persisted table. The answer has these spans of a parcel, one after another.
struct ParcelQuery {
  Source source;
  StageId stage = 0;
  ParcelNumber parcel = 0;
  std::vector<KeySpan> spans;
  auto fields() { return std::tie(source, stage, parcel, spans); }
};

struct Lookup {
  struct Part {
    Source source;
    ShardQuery query;
    auto fields() { return std::tie(source, query); }
  };
  StageId stage = 0;
  std::vector<Part> parts;            // Their limit of bytes also holds for all answers together.
  std::uint64_t memory_bytes = 0;     // The rows are too many unless each core of the machine has so much memory.
  std::optional<ParcelQuery> parcel;  // It takes the place of the parts.
  auto fields() { return std::tie(stage, parts, memory_bytes, parcel); }
};

// This answers the queries for shards. If a shard is lost, the answer is an empty string instead.
struct Found {
  bool are_too_many = false;
  std::string_view records;  // Those with the same hash are in the order of the table.
  auto fields() { return std::tie(are_too_many, records); }
};

}  // namespace m31::dataflow::depot
