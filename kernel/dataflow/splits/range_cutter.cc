#include "kernel/dataflow/splits/range_cutter.h"

#include <algorithm>
#include <string>
#include <utility>

namespace m31::dataflow {

RangeCutter::RangeCutter(const FileRange& range, words::SharedState guide)
    : from_(range.from),
      to_(range.to),
      guide_(std::move(guide)),
      ends_{range.from},
      has_begun_(range.is_from_exact || range.from == 0),
      at_(range.from),
      knows_offsets_(range.from > 0) {}

void RangeCutter::trim(std::vector<words::Piece>& pieces, std::optional<std::uint64_t> end_offset, bool is_last) {
  if (from_ == 0 && (to_ == 0 || (!knows_offsets_ && !end_offset))) return;
  for (words::Piece& piece : pieces) {
    piece.is_its_start = piece.is_its_start && from_ == 0;
    held_bytes_ += piece.size();
    held_.push_back(std::move(piece));
  }
  pieces.clear();
  if (end_offset && !std::exchange(knows_offsets_, true)) at_ = *end_offset - held_bytes_;
  if (!has_begun_) {
    has_begun_ = find_record(from_, is_last, pieces);
    ends_.begin = at_;
    is_void_ = (to_ > 0 && at_ > to_) || (is_last && !has_begun_);
    if (!has_begun_ || is_void_) return;
  }
  if (to_ == 0)
    pass(held_bytes_, pieces);
  else if (find_record(to_, is_last, pieces))
    ends_.end = at_;
}

// Passes the text up to the first record after `offset`. Returns false if it needs more text, or there is no record.
bool RangeCutter::find_record(std::uint64_t offset, bool is_last, std::vector<words::Piece>& kept) {
  while (!is_at_line_ && !held_.empty()) {
    const std::string_view bytes = held_.front().bytes.view();
    const std::size_t line_end = bytes.find('\n', offset - std::min(offset, at_));
    is_at_line_ = line_end != std::string_view::npos;
    pass(is_at_line_ ? line_end + 1 : bytes.size(), kept);
  }
  if (held_.empty() || (guide_ && held_bytes_ < guess_bytes && !is_last)) return false;
  pass(guess(), kept);
  is_at_line_ = false;
  return true;
}

std::size_t RangeCutter::guess() const {
  if (!guide_) return 0;
  std::string text;
  for (const words::Piece& piece : held_) text += piece.bytes.view().substr(0, guess_bytes - text.size());
  const std::size_t record = guide_->guess_begin(text);
  return record < text.size() ? record : 0;
}

// What lies before the beginning of the range is dropped.
void RangeCutter::pass(std::size_t bytes, std::vector<words::Piece>& kept) {
  at_ += bytes;
  held_bytes_ -= bytes;
  while (bytes > 0) {
    words::Piece front = held_.front().take_front(std::min(bytes, held_.front().size()));
    if (held_.front().size() == 0) held_.pop_front();
    bytes -= front.size();
    if (has_begun_) kept.push_back(std::move(front));
  }
}

}  // namespace m31::dataflow
