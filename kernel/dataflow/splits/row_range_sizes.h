// RowRangeSizes: the part of a FlowPlan that sizes the ranges of Parquet files. A range that cuts a row group has to
// fetch and unpack some of it a second time, so ranges hold whole groups unless those are too much for one split.
#pragma once

#include <cstddef>
#include <cstdint>

#include "kernel/dataflow/splits/split_work.h"

namespace m31::dataflow {

class RowRangeSizes {
 public:
  void owner_read(const SplitWork& work, std::uint64_t group_bytes);
  void committed(const SplitWork& work);

  std::uint64_t group_bytes() const { return static_cast<std::uint64_t>(group_bytes_); }
  std::uint64_t for_owner(std::uint64_t bytes_left) const;
  enum class Items : std::uint8_t { reduced, given, held };
  std::uint64_t for_mapper(std::uint64_t bytes_left, std::size_t mappers, Items items) const;
  double ns_per_byte() const;  // This includes fetching and decoding.
  double owners_ns_per_decoded_byte() const { return owners_ns_per_decoded_byte_; }

 private:
  // Later ranges count more than earlier ones, and long ones more than short ones.
  struct PerByte {
    double amount = 0, bytes = 0;
    void add(std::uint64_t more, std::uint64_t more_bytes);
    double rate() const { return amount / (bytes + 1); }
    double bytes_for(double wanted) const { return wanted * (bytes + 1) / (amount + 1); }
  };
  double longest() const;

  double group_bytes_ = 0, owners_ns_per_decoded_byte_ = 0;
  PerByte busy_ns_, all_ns_, decoded_bytes_, result_bytes_;
};

}  // namespace m31::dataflow
