// Lot: the committed parcels that a depot has got for one stage in one round, arranged so that a range of keys can be
// read. Its functions throw ScratchFailure.
#pragma once

#include <memory>

#include "kernel/words/partitions/partition.h"
#include "runtime/execution/depots/depot_messages.h"

namespace m31::runtime::depot {

// An answer ends once so much of the lot has been read for it.
inline constexpr std::size_t fetched_bytes_max = std::size_t{1} << 20;

class Lot {
 public:
  virtual ~Lot() = default;
  virtual void add(words::ParcelNumber number, std::string_view parcel) = 0;
  virtual void seal(std::uint64_t task_count) = 0;
  virtual Fetched read(const Fetch& fetch) const = 0;  // REQUIRES: it is sealed. Thread: any.
};

// The blocks of one run that a task has fetched.
using Run = std::vector<words::BlockStore::Block>;

}  // namespace m31::runtime::depot
