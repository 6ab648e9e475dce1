// BlockCutter: cuts text into the blocks of `sh.map`. A block ends with the record that has the next multiple of the
// block size, counted from the start of its file. So the blocks do not depend on timing, or on which node reads the
// file.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kernel/base/growing_bytes.h"
#include "kernel/words/streams/piece.h"

namespace m31::dataflow {

struct BlockShape {
  std::uint64_t bytes = 0;
  std::uint64_t lines_per_record = 1;
  // Each block begins with so many of the first lines of its file, or with those that have the prefix.
  std::uint64_t header_lines = 0;
  std::string header_prefix;
  std::string marker;  // Unless it is empty, the first line of each record begins with it.

  bool has_header() const { return header_lines > 0 || !header_prefix.empty(); }
  bool can_begin_anywhere() const { return lines_per_record == 1 && !has_header() && marker.empty(); }
  std::string_view header_of(std::string_view lines) const;
};

class BlockCutter {
 public:
  // The text begins at `offset` of its file, where a block begins.
  explicit BlockCutter(BlockShape shape, std::uint64_t offset = 0) : shape_(std::move(shape)) { begin_text(offset); }

  // Replaces the next pieces of the input by the blocks that they complete. Each block ends with a newline.
  void cut(std::vector<words::Piece>& pieces, bool is_last);

 private:
  void begin_text(std::uint64_t offset);
  void add(std::string_view bytes, std::vector<words::Piece>& blocks);
  void append(std::string_view part);
  bool ends_with_record();
  bool is_in_quoted_cell();
  void end_block(std::vector<words::Piece>& blocks);

  const BlockShape shape_;
  std::size_t text_ = 0;
  words::BlockPlace place_;  // This is about the open block, without a repeated header.
  words::GrowingBytes open_;
  std::string header_;
  std::size_t scanned_bytes_ = 0;  // `is_quoted_` is about this much of the open block.
  bool is_quoted_ = false;
  // While a full block waits to see whether a record follows, this has the beginning of the next line.
  std::optional<std::string> next_line_;
};

}  // namespace m31::dataflow
