// SplitWork: what reading one split has cost.
#pragma once

#include <cstddef>
#include <cstdint>
#include <tuple>

namespace m31::dataflow {

struct SplitWork {
  std::size_t bytes = 0;
  std::uint64_t packed_bytes = 0;  // The text was unpacked from so many bytes, if it was.
  std::size_t result_bytes = 0;    // This is only known of a result that an agent has sent.
  std::uint64_t read_ns = 0;       // The mapper needed this to read the split.
  std::uint64_t copy_ns = 0;       // It needed this to copy its result.
  std::uint64_t merge_ns = 0;      // The owner needed this much processor time to take and merge that.
  std::uint64_t elapsed_ns = 0;    // The owner got over the split in this time, including what it waited.
  bool is_typed = false;           // The mapper has run a typed loop, which the owner cannot.
  // For a range of Parquet files, `bytes` are those of the files, and `read_ns` includes fetching them. These
  // two are about the batches alone.
  std::uint64_t decoded_bytes = 0, busy_ns = 0;
  std::uint64_t parcel_bytes = 0;  // The mapper has left so much in a depot.
  // If the result is a table of keys, it has so many, and the owner's table had so many before it was merged.
  std::uint64_t keys = 0, earlier_keys = 0;
  std::uint64_t stalled_ns = 0;  // For so much of `read_ns` and `copy_ns`, the mapper's thread was not on a core.
  auto fields() { return std::tie(bytes, read_ns, copy_ns, is_typed, decoded_bytes, busy_ns, stalled_ns); }
};

}  // namespace m31::dataflow
