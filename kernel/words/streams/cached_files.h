// CachedFiles: a source whose files may lie in this machine's page cache. Each mapper then copies its own range,
// because text that another core has copied takes several times as long to read.
#pragma once

#include <cstddef>
#include <memory>

namespace m31::words {

class CachedFiles {
 public:
  // Returns null unless that text is being read, and is large and cached. While the result lives, its ranges are read
  // from the open file, even if that has been replaced or removed.
  virtual std::shared_ptr<const void> hold_open(std::size_t text) const = 0;
  virtual bool is_local_file(std::size_t text) const = 0;  // It is a regular file of this machine.

 protected:
  ~CachedFiles() = default;
};

}  // namespace m31::words
