#include "kernel/words/programs/block_cutter.h"

#include <algorithm>
#include <utility>

#include "kernel/words/streams/native_state.h"
#include "kernel/words/text/byte_masks.h"
#include "kernel/words/text/item_limit.h"

namespace m31::words {

void BlockCutter::begin_text(std::uint64_t offset) {
  place_ = {.offset = offset, .first_line = offset == 0 ? 1U : 0U};
  header_.clear();
}

void BlockCutter::cut(std::vector<Piece>& pieces, bool is_last) {
  for (const Piece& piece : std::exchange(pieces, {})) {
    if (piece.is_its_start) {
      end_block(pieces);
      begin_text(0);
    }
    text_ = piece.text;
    add(piece.bytes.view(), pieces);
  }
  if (is_last) end_block(pieces);
}

void BlockCutter::add(std::string_view bytes, std::vector<Piece>& blocks) {
  while (!bytes.empty()) {
    const std::uint64_t at = place_.offset + place_.bytes;
    const std::uint64_t border =
        std::max<std::uint64_t>((place_.offset + shape_.bytes - 1) / shape_.bytes, 1) * shape_.bytes;
    const std::size_t newline = bytes.find('\n', border - std::min(border, at));
    const std::string_view part = bytes.substr(0, std::min(newline, bytes.size()) + 1);
    bytes.remove_prefix(part.size());
    expect_item(open_.size() + part.size());
    if (open_.empty()) open_.append(header_);
    open_.append(part);
    place_.bytes += part.size();
    place_.lines += count_newlines(part);
    const std::uint64_t header_lines = shape_.has_header && place_.offset == 0 ? 1 : 0;
    if (newline != std::string_view::npos && (place_.lines - header_lines) % shape_.lines_per_record == 0)
      end_block(blocks);
  }
}

void BlockCutter::end_block(std::vector<Piece>& blocks) {
  if (open_.empty()) return;
  if (!open_.view().ends_with('\n')) {
    open_.append('\n');
    ++place_.lines;
  }
  if (shape_.has_header && place_.offset == 0) header_ = open_.view().substr(0, open_.view().find('\n') + 1);
  const std::size_t size = open_.size();
  blocks.push_back({text_of_storage(open_.release(), size), text_, place_.offset == 0, place_});
  place_ = {.offset = place_.offset + place_.bytes,
            .first_line = place_.first_line == 0 ? 0 : place_.first_line + place_.lines};
}

}  // namespace m31::words
