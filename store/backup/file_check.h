// Stored files as verify and dump see them (store/backup/store_dump.h): each record under its own path, each of its chunks there, of its
// length and sum; and no chunk that no record names, but for those that `m` notes as begun or dead.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "store/lmdb/lmdb.h"

namespace m31::store {

struct FileCheck {
  std::uint64_t files = 0, chunks = 0;
  std::uint64_t waiting = 0;                // uploads whose chunks the next sweep deletes
  std::vector<std::string> faults;
  std::vector<std::string> in_blocks;       // These files have their bytes on the members of a shared store.
  std::string listing;                      // a line for each of the first files
};

// REQUIRES: the transaction only reads.
Result<FileCheck> check_files(lmdb::Transaction& txn, std::size_t listed_max, const std::string& directory);

}  // namespace m31::store
