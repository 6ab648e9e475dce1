// PartsElsewhere: the `_SavedFile` that the host returns, as far as it lets depots write part files
// (kernel/dataflow/part_files). The host only touches these members while the program waits for one of its steps.
#pragma once

#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "kernel/words/streams/text_stream.h"

namespace m31::formats {

// Each depot that writes parts gets this once.
struct WritingJob {
  std::string terms;
  std::string encoder;  // This is an encoded RowEncoder that knows all columns.
  auto fields() { return std::tie(terms, encoder); }
};

struct PartsElsewhere : words::NativeObject {
  struct Plan {
    std::uint64_t part_bytes = 0;      // A part should have so many bytes of rows. With 0, only the host can write.
    std::vector<std::uint64_t> sizes;  // These parts follow the rows that the host has got.
    std::vector<std::string> permits;  // The host makes one for each of them, which says where to write it.
    std::string terms;                 // This is what all permits have in common.
    std::vector<std::string> written;  // The depots have reported this about each. It stays empty if one has failed.
  };
  const std::shared_ptr<Plan> plan = std::make_shared<Plan>();
};

}  // namespace m31::formats
