// GrowingFile: reads the lines that are appended to one open file, and starts again if it is truncated.
//
// Its functions block, so they run on the pool, one at a time.
#pragma once

#include <sys/stat.h>

#include <cstdint>
#include <string>
#include <tuple>

#include "runtime/base/io/fd.h"

namespace m31::runtime {

class GrowingFile {
 public:
  struct Position {
    std::uint64_t inode = 0, offset = 0;
    // These bytes precede the offset. They reveal a truncation even if the file has grown past the offset again.
    std::string last_bytes;
    std::string open_line;
    bool is_in_line = false;
    auto fields() { return std::tie(inode, offset, last_bytes, open_line, is_in_line); }
  };

  GrowingFile(Fd file, const struct stat& status) : file_(std::move(file)), device_(status.st_dev) {
    at_.inode = status.st_ino;
  }

  bool is(const struct stat& status) const { return status.st_dev == device_ && status.st_ino == at_.inode; }
  int descriptor() const { return file_.get(); }
  const Position& position() const { return at_; }
  // Continues at a position of this file, or of the file that it is a copy of. Returns false if it has other bytes
  // there.
  bool resume(const Position& position);
  void skip_all_but(std::uint64_t lines);
  std::string head() const;  // Returns its first few bytes.

  // Notes its present size, up to which `read` goes, and returns it.
  std::uint64_t measure();
  // Appends some whole lines, or a part of a very long one. Returns errno or 0.
  int read(std::string& lines, std::size_t step_bytes);
  bool is_at_end() const { return at_.offset >= size_; }
  // Appends the line that has no newline yet, if there is one.
  void end_line(std::string& lines);

 private:
  std::string bytes_at(std::uint64_t offset, std::size_t size_bytes) const;
  void add(std::string_view bytes, std::string& lines);

  Fd file_;
  dev_t device_;
  Position at_;
  std::uint64_t size_ = 0;
};

}  // namespace m31::runtime
