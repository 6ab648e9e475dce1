#include "kernel/dataflow/splits/row_range_sizes.h"

#include <algorithm>

namespace m31::dataflow {
namespace {

constexpr std::uint64_t row_sample_bytes_min = 1 << 10, row_sample_bytes_max = 64 << 10;
constexpr double row_range_bytes_min = 1 << 20, first_row_range_bytes = 8 << 20, row_range_bytes_max = 64 << 20;
constexpr double row_range_busy_ns = 250e6, row_range_ns = 1e9, usual_decoding_ns_per_byte = 4;
// The items of a range stay below Mapper::items_bytes_max if its batches, or its encoded result, stay below these.
constexpr double items_decoded_bytes = 1 << 20, items_result_bytes = 4 << 20, saved_result_bytes = 20 << 20;

}  // namespace

void RowRangeSizes::PerByte::add(std::uint64_t more, std::uint64_t more_bytes) {
  amount = amount * 3 / 4 + static_cast<double>(more);
  bytes = bytes * 3 / 4 + static_cast<double>(more_bytes);
}

// The owner's time for its first range is mostly that for the footer and the first pages.
void RowRangeSizes::owner_read(const SplitWork& work, std::uint64_t group_bytes) {
  group_bytes_ = static_cast<double>(group_bytes);
  owners_ns_per_decoded_byte_ =
      static_cast<double>(work.busy_ns) / static_cast<double>(std::max(work.decoded_bytes, row_sample_bytes_min));
  if (busy_ns_.bytes > 0) all_ns_.add(work.read_ns, work.bytes);
  busy_ns_.add(work.busy_ns, work.bytes);
  decoded_bytes_.add(work.decoded_bytes, work.bytes);
}

void RowRangeSizes::committed(const SplitWork& work) {
  all_ns_.add(work.read_ns, work.bytes);
  busy_ns_.add(work.busy_ns, work.bytes);
  decoded_bytes_.add(work.decoded_bytes, work.bytes);
  if (work.result_bytes > 0) result_bytes_.add(work.result_bytes, work.bytes);
}

double RowRangeSizes::ns_per_byte() const {
  return all_ns_.bytes > 0 ? all_ns_.rate() : busy_ns_.rate() + usual_decoding_ns_per_byte;
}

// Only the flow's own work can be a reason to cut a group. Waiting for a slow server would get worse by that.
double RowRangeSizes::longest() const {
  const double by_time = all_ns_.bytes > 0 ? all_ns_.bytes_for(row_range_ns) : first_row_range_bytes;
  const double by_work = busy_ns_.bytes_for(row_range_busy_ns);
  if (2 * by_work < group_bytes_) return by_work;
  return std::max(group_bytes_, std::min(by_work, std::clamp(by_time, row_range_bytes_min, row_range_bytes_max)));
}

std::uint64_t RowRangeSizes::for_owner(std::uint64_t bytes_left) const {
  if (busy_ns_.bytes == 0) return std::clamp(bytes_left / 128, row_sample_bytes_min, row_sample_bytes_max);
  return static_cast<std::uint64_t>(longest()) + 1;
}

// Ranges shrink towards the end, so that the mappers finish together.
std::uint64_t RowRangeSizes::for_mapper(std::uint64_t bytes_left, std::size_t mappers, Items items) const {
  const double share = static_cast<double>(bytes_left) / static_cast<double>(2 * mappers + 1);
  double bytes = std::min(std::max({share, group_bytes_, row_range_bytes_min}), longest());
  if (items != Items::held && result_bytes_.bytes > 0)
    bytes = std::min(bytes, result_bytes_.bytes_for(items == Items::given ? items_result_bytes : saved_result_bytes));
  else if (items != Items::reduced)
    bytes = std::min(bytes, decoded_bytes_.bytes_for(items_decoded_bytes));
  return static_cast<std::uint64_t>(bytes) + 1;
}

}  // namespace m31::dataflow
