#include "kernel/dataflow/splits/parcels.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "kernel/data/varint.h"

namespace m31::dataflow {

std::uint64_t checksum_of_parcel(std::string_view parcel) { return XXH3_64bits(parcel.data(), parcel.size()); }

std::string_view parcel_of_part(std::string_view part) {
  std::string_view summary;
  return data::read_sized(part, summary) ? part : std::string_view();
}

}  // namespace m31::dataflow
