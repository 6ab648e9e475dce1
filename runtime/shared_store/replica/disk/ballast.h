// Ballast: a file that only takes up room. A replica deletes it when other programs have filled its disk, because even
// an election and a delete have to be written to the log. Its functions block.
#pragma once

#include <cstdint>
#include <string>

namespace m31::runtime::replication {

class Ballast {
 public:
  explicit Ballast(std::string path) : path_(std::move(path)) {}

  // Creates the file unless it exists, or the disk would then be short of room again.
  void keep(std::uint64_t size_bytes, std::uint64_t free_bytes);
  bool drop();  // It returns whether there was a file.

 private:
  const std::string path_;
  bool was_tried_ = false;
};

}  // namespace m31::runtime::replication
