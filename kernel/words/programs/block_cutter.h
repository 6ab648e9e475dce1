// BlockCutter: cuts text into the blocks of `sh.map`. A block ends with the record that has the next multiple of the
// block size, counted from the start of its file. So the blocks do not depend on timing, or on which node reads the
// file.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kernel/base/growing_bytes.h"
#include "kernel/words/streams/piece.h"

namespace m31::words {

struct BlockShape {
  std::uint64_t bytes = 0;
  std::uint64_t lines_per_record = 1;
  bool has_header = false;  // Each block begins with the first line of its file.

  bool can_begin_anywhere() const { return lines_per_record == 1 && !has_header; }
};

class BlockCutter {
 public:
  // The text begins at `offset` of its file, where a block begins.
  explicit BlockCutter(BlockShape shape, std::uint64_t offset = 0) : shape_(shape) { begin_text(offset); }

  // Replaces the next pieces of the input by the blocks that they complete. Each block ends with a newline.
  void cut(std::vector<Piece>& pieces, bool is_last);

 private:
  void begin_text(std::uint64_t offset);
  void add(std::string_view bytes, std::vector<Piece>& blocks);
  void end_block(std::vector<Piece>& blocks);

  const BlockShape shape_;
  std::size_t text_ = 0;
  BlockPlace place_;  // This is about the open block, without a repeated header.
  GrowingBytes open_;
  std::string header_;
};

}  // namespace m31::words
