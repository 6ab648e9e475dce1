// Lot: the committed parcels that a depot has got for one stage in one round, arranged so that a range of keys can be
// read. Its functions throw ScratchFailure.
#pragma once

#include <memory>

#include "kernel/dataflow/partitions/partition.h"
#include "runtime/execution/depots/depot_messages.h"

namespace m31::runtime::depot {

// An answer ends once so much of the lot has been read for it.
inline constexpr std::size_t fetched_bytes_max = std::size_t{1} << 20;

// These are the blocks of one run that a task has fetched, or those of a parcel, which may be cut anywhere.
using Run = std::vector<dataflow::BlockStore::Block>;
void append_to_run(dataflow::BlockStore& store, std::string_view bytes, Run& run);
std::string take_block(dataflow::BlockStore& store, dataflow::BlockStore::Block& block);
void discard_run(dataflow::BlockStore& store, Run run);
std::uint64_t bytes_in(const Run& run);
std::string take_run(dataflow::BlockStore& store, Run run);

class Lot {
 public:
  virtual ~Lot() = default;
  virtual void add(dataflow::ParcelNumber number, dataflow::BlockStore& store, Run parcel) = 0;
  virtual std::vector<std::string> seal(const Seal& order) = 0;            // Returns the samples of a Sealed.
  virtual Fetched read(const Fetch& fetch) const = 0;                      // REQUIRES: it is sealed. Thread: any.
  virtual std::string read_spans(const ParcelQuery&) const { return {}; }  // This has the same conditions.

  std::uint64_t parcel_bytes = 0, record_count = 0;  // See StageAudit. `add` counts the records.
};

}  // namespace m31::runtime::depot
