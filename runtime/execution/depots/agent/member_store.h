// The shared store, as the member that runs a depot reaches it. Only a depot with `may_use_store` may call these
// functions. Thread: any.
#pragma once

#include "runtime/drivers/store/stored_texts.h"
#include "runtime/shared_store/protocol/store_formats.h"

namespace m31::runtime::depot {

store::FileStore& member_store();  // It only dials when it is used.

// Row groups of Parquet cross the borders of blocks, and a confined mapper cannot ask the other holders by itself.
struct StoredRange {
  StoredText file;
  std::uint64_t offset = 0, size = 0;
  auto fields() { return std::tie(file, offset, size); }
};
std::string read_stored_range(std::string_view range);  // Returns an empty string if it cannot.

}  // namespace m31::runtime::depot
