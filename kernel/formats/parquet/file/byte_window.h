// ByteWindow: holds the next bytes of a file, for a reader that moves through it.
#pragma once

#include "kernel/formats/parquet/file/array.h"
#include "kernel/formats/parquet/file/file_bytes.h"

namespace m31::parquet {

class ByteWindow {
 public:
  ByteWindow(FileBytes& file, Budget& budget) : file_(file), bytes_(budget) {}

  std::uint64_t file_bytes() const { return file_.size(); }
  std::uint64_t offset() const { return offset_; }
  std::string_view view() const { return bytes_.view().substr(used_); }

  void move_to(std::uint64_t offset) {
    constexpr std::size_t large_bytes = std::size_t{64} << 10;
    used_ = offset >= offset_ && offset - offset_ <= view().size() ? used_ + (offset - offset_) : bytes_.size();
    offset_ = offset;
    // All leaves then read their large pages through the same memory.
    if (used_ < large_bytes || view().size() > large_bytes / 4) return;
    bytes_.drop_first(std::exchange(used_, 0));
    bytes_.shrink();
  }

  // Returns whether it holds so many bytes. If it has to read, it tries to get `ahead` further ones.
  bool hold(std::uint64_t size, std::uint64_t ahead = 0) {
    const std::uint64_t left = file_.size() - std::min(file_.size(), offset_);
    if (size > left) fail_damaged("a page reaches beyond the end of the file");
    while (view().size() < size) {
      bytes_.drop_first(std::exchange(used_, 0));
      const std::size_t held = bytes_.size();
      const std::span<char> room = bytes_.extend(std::min(size + ahead, left) - held);
      bytes_.truncate(held);  // Reading may throw.
      if (bytes_.extend(file_.read(offset_ + held, room)).empty()) return false;
    }
    return true;
  }

 private:
  FileBytes& file_;
  Array<char> bytes_;
  std::size_t used_ = 0;
  std::uint64_t offset_ = 0;
};

}  // namespace m31::parquet
