// SharedFiles: a FileStore that processes on other machines can open too.
#pragma once

#include "store/files/file_store.h"

namespace m31::store {

class SharedFiles : public FileStore {
 public:
  virtual Result<std::uint64_t> generation() = 0;  // Processes that get the same number have the same store.
};

}  // namespace m31::store
