#include "kernel/words/streams/piece.h"

#include <utility>

namespace m31::words {

Piece Piece::take_front(std::size_t count) {
  Piece front{bytes.slice(0, count), text, std::exchange(is_its_start, false)};
  bytes = bytes.slice(count, std::string_view::npos);
  return front;
}

void take_pieces(vm::ChunkSource& source, std::size_t& text, std::vector<Piece>& pieces) {
  Piece rest{source.take(), text};
  std::size_t at = 0;
  for (const vm::ChunkSource::TextBegin& begin : source.text_begins()) {
    if (begin.offset > at) pieces.push_back(rest.take_front(begin.offset - at));
    at = begin.offset;
    rest.text = text = begin.text;
    rest.is_its_start = true;
  }
  if (rest.size() > 0) pieces.push_back(std::move(rest));
}

}  // namespace m31::words
