// Piece: some bytes of one of the texts of a source.
#pragma once

#include <cstddef>
#include <vector>

#include "kernel/data/text.h"
#include "kernel/vm/native.h"

namespace m31::words {

struct Piece {
  data::Text bytes;
  std::size_t text = 0;  // This is the number of that text.
  bool is_its_start = false;

  std::size_t size() const { return bytes.view().size(); }
  // Removes the first bytes and returns them.
  Piece take_front(std::size_t count);
};

// Takes the chunk that `source` has ready, and appends a piece for each text in it. `text` follows their numbers.
void take_pieces(vm::ChunkSource& source, std::size_t& text, std::vector<Piece>& pieces);

}  // namespace m31::words
