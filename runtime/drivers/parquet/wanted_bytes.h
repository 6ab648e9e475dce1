// WantedBytes: a part of a Parquet file that is fetched with one request.
#pragma once

#include <cstdint>
#include <tuple>

#include "kernel/formats/parquet/file/file_bytes.h"

namespace m31::runtime {

struct WantedBytes {
  static constexpr std::uint64_t size_max = parquet::FileBytes::expected_bytes_max;

  std::uint64_t text = 0, offset = 0, size = 0;
  bool lies_within(std::uint64_t file_bytes) const {
    return size > 0 && size <= size_max && offset <= file_bytes && size <= file_bytes - offset;
  }
  auto fields() { return std::tie(text, offset, size); }
};

}  // namespace m31::runtime
