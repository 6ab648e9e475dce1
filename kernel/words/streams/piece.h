// Piece: some bytes of one of the texts of a source.
#pragma once

#include <cstddef>
#include <vector>

#include "kernel/data/text.h"
#include "kernel/vm/native.h"

namespace m31::words {

// Where a block of `sh.map` lies in its text. `first_line` is 0 if the lines before it have not been counted.
struct BlockPlace {
  std::uint64_t offset = 0, bytes = 0, first_line = 0, lines = 0;
};

struct Piece {
  static constexpr std::size_t no_text = SIZE_MAX;

  data::Text bytes;
  std::size_t text = 0;  // This is the number of that text.
  bool is_its_start = false;
  BlockPlace place;  // It is only set if the piece is such a block.

  std::size_t size() const { return bytes.view().size(); }
  // Removes the first bytes and returns them.
  Piece take_front(std::size_t count);
};

// Takes the chunk that `source` has ready, and appends a piece for each text in it. `text` follows their numbers.
void take_pieces(vm::ChunkSource& source, std::size_t& text, std::vector<Piece>& pieces);

}  // namespace m31::words
