// OutputClaims: lets one task at a time work on a path, also across the shells of a user on this machine. Each path
// stands for a byte of one lock file, so that thousands of claims need one descriptor, and none outlives its process.
//
// Thread: the I/O thread.
#pragma once

#include <optional>
#include <set>
#include <span>
#include <string>

#include "runtime/base/io/fd.h"

namespace m31::runtime {

class OutputClaims {
 public:
  // It takes all and returns null, or takes none and returns one that another task has.
  const std::string* try_to_take(std::span<const std::string> paths);
  void release(std::span<const std::string> paths);

 private:
  bool set_lock(const std::string& path, short type);

  std::set<std::string> taken_;
  std::optional<Fd> locks_;
};

}  // namespace m31::runtime
