// Files without a name for temporary copies of a store. A backup has to work when the store's own disk is full.
#pragma once

#include "runtime/base/io/fd.h"
#include "store/store.h"

namespace m31::runtime::replication {

// Returns a file in the first place that has room for so many bytes: `directory`, then $TMPDIR or /var/tmp, then
// memory.
store::Result<Fd> open_scratch_file(const std::string& directory, std::uint64_t size_bytes);
// Describes `errno` after a write to such a file.
std::unexpected<store::Error> scratch_file_error();

}  // namespace m31::runtime::replication
