// GrowingFile: reads the lines that are appended to one open file, and starts again if it is truncated.
//
// Its functions block, so they run on the pool, one at a time.
#pragma once

#include <sys/stat.h>

#include <cstdint>
#include <string>

#include "runtime/base/io/fd.h"

namespace m31::runtime {

class GrowingFile {
 public:
  GrowingFile(Fd file, const struct stat& status)
      : file_(std::move(file)), device_(status.st_dev), inode_(status.st_ino) {}

  bool is(const struct stat& status) const { return status.st_dev == device_ && status.st_ino == inode_; }
  void skip_all_but(std::uint64_t lines);
  std::string head() const;  // Returns its first few bytes.

  // Notes its present size, up to which `read` goes, and returns it.
  std::uint64_t measure();
  // Appends some whole lines, or a part of a very long one. Returns errno or 0.
  int read(std::string& lines);
  bool is_at_end() const { return offset_ >= size_; }
  // Appends the line that has no newline yet, if there is one.
  void end_line(std::string& lines);

 private:
  std::string bytes_at(std::uint64_t offset, std::size_t size_bytes) const;
  void add(std::string_view bytes, std::string& lines);

  Fd file_;
  dev_t device_;
  ino_t inode_;
  std::uint64_t offset_ = 0, size_ = 0;
  // These bytes precede the offset. They reveal a truncation even if the file has grown past the offset again.
  std::string last_bytes_;
  std::string open_line_;
  bool is_in_line_ = false;
};

}  // namespace m31::runtime
