// DraftFile: a file without a name that is being written. It vanishes unless a SaveTarget publishes it.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "kernel/data/file_compression.h"
#include "runtime/base/io/fd.h"
#include "runtime/drivers/saving/save_context.h"

namespace m31::runtime {

class DraftFile {
 public:
  using Use = std::function<void(std::string_view)>;

  // Messages name `path`.
  DraftFile(const SaveContext& context, Fd file, std::string path, data::FileCompression compression = {})
      : context_(context), file_(std::move(file)), path_(std::move(path)), compression_(compression) {}

  void write(std::string_view text);
  void finish();  // Afterwards the file has all of the text.

  const Fd& file() const { return file_; }
  const std::string& path() const { return path_; }
  std::uint64_t text_bytes() const { return text_bytes_; }
  std::uint64_t file_bytes() const { return file_bytes_; }
  // These pass on what has been written, in parts, after `finish`. Only the second decompresses it.
  void read(std::uint64_t offset, std::uint64_t size, const Use& use) const;
  void read_all(const Use& use) const;
  std::string bytes(std::uint64_t offset, std::uint64_t size) const;  // Returns what `read` passes on.

 private:
  struct Block {
    std::string bytes;  // They are compressed once it is done, or empty if there was not enough memory.
    bool is_done = false;
  };
  void write_bytes(std::string_view bytes);
  void compress_pending();
  void write_blocks(std::size_t left_max);

  const SaveContext& context_;
  Fd file_;
  std::string path_;
  data::FileCompression compression_;
  std::string pending_;
  std::deque<std::shared_ptr<Block>> blocks_;
  std::uint64_t text_bytes_ = 0, file_bytes_ = 0;
};

}  // namespace m31::runtime
