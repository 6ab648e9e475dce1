#include "kernel/dataflow/programs/block_cutter.h"

#include <algorithm>
#include <utility>

#include "kernel/words/streams/native_state.h"
#include "kernel/words/text/byte_masks.h"
#include "kernel/words/text/item_limit.h"

namespace m31::dataflow {

std::string_view BlockShape::header_of(std::string_view lines) const {
  std::size_t size = 0;
  for (std::uint64_t count = 0; size < lines.size(); ++count) {
    if (header_prefix.empty() ? count == header_lines : !lines.substr(size).starts_with(header_prefix)) break;
    size = std::min(lines.find('\n', size), lines.size() - 1) + 1;
  }
  return lines.substr(0, size);
}

void BlockCutter::begin_text(std::uint64_t offset) {
  place_ = {.offset = offset, .first_line = offset == 0 ? 1U : 0U};
  header_.clear();
}

void BlockCutter::cut(std::vector<words::Piece>& pieces, bool is_last) {
  for (const words::Piece& piece : std::exchange(pieces, {})) {
    if (piece.is_its_start) {
      end_block(pieces);
      begin_text(0);
    }
    text_ = piece.text;
    add(piece.bytes.view(), pieces);
  }
  if (is_last) end_block(pieces);
}

void BlockCutter::add(std::string_view bytes, std::vector<words::Piece>& blocks) {
  const std::size_t deciding_bytes = std::max(shape_.marker.size(), shape_.header_prefix.size());
  while (next_line_ || !bytes.empty()) {
    if (next_line_) {
      const std::string_view more = bytes.substr(0, std::min(deciding_bytes - next_line_->size(), bytes.find('\n')));
      *next_line_ += more;
      bytes.remove_prefix(more.size());
      if (bytes.empty() && next_line_->size() < deciding_bytes) return;
      const std::string start = std::move(*next_line_);
      next_line_.reset();
      const bool is_header =
          place_.offset == 0 && !shape_.header_prefix.empty() && start.starts_with(shape_.header_prefix);
      if (!is_header && start.starts_with(shape_.marker) && ends_with_record()) end_block(blocks);
      if (!start.empty()) append(start);
      continue;
    }
    const std::uint64_t at = place_.offset + place_.bytes;
    const std::uint64_t border =
        std::max<std::uint64_t>((place_.offset + shape_.bytes - 1) / shape_.bytes, 1) * shape_.bytes;
    const std::size_t newline = bytes.find('\n', border - std::min(border, at));
    const std::string_view part = bytes.substr(0, std::min(newline, bytes.size()) + 1);
    bytes.remove_prefix(part.size());
    append(part);
    if (newline != std::string_view::npos) next_line_.emplace();
  }
}

void BlockCutter::append(std::string_view part) {
  words::expect_item(open_.size() + part.size());
  if (open_.empty()) open_.append(header_);
  open_.append(part);
  place_.bytes += part.size();
  place_.lines += words::count_newlines(part);
}

// Only a quote at the start of a CSV cell opens it, which the one in `12" disk` does not. A doubled one opens it again.
// REQUIRES: the open block ends with a newline.
bool BlockCutter::is_in_quoted_cell() {
  const std::string_view text = open_.view();
  if (shape_.header_lines == 0 || text.substr(0, text.find('\n')).contains('\t')) return false;
  for (std::size_t at = scanned_bytes_, after_quote = 0; (at = text.find('"', at)) != text.npos; ++at) {
    if (!is_quoted_ && at != after_quote && !std::string_view(",;\n").contains(text[at - 1])) continue;
    is_quoted_ = !is_quoted_;
    after_quote = at + 1;
  }
  scanned_bytes_ = text.size();
  return is_quoted_;
}

bool BlockCutter::ends_with_record() {
  if (is_in_quoted_cell()) return false;
  if (place_.offset == 0 && place_.lines < shape_.header_lines) return false;
  const std::uint64_t header_lines = place_.offset == 0 ? words::count_newlines(shape_.header_of(open_.view())) : 0;
  return (place_.lines - header_lines) % shape_.lines_per_record == 0;
}

void BlockCutter::end_block(std::vector<words::Piece>& blocks) {
  if (const auto rest = std::exchange(next_line_, std::nullopt)) append(*rest);
  if (open_.empty()) return;
  if (!open_.view().ends_with('\n')) {
    open_.append('\n');
    ++place_.lines;
  }
  if (place_.offset == 0) header_ = shape_.header_of(open_.view());
  scanned_bytes_ = 0;
  is_quoted_ = false;
  const std::size_t size = open_.size();
  blocks.push_back({words::text_of_storage(open_.release(), size), text_, place_.offset == 0, place_});
  place_ = {.offset = place_.offset + place_.bytes,
            .first_line = place_.first_line == 0 ? 0 : place_.first_line + place_.lines};
}

}  // namespace m31::dataflow
