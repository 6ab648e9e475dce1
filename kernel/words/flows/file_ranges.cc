#include "kernel/words/flows/file_ranges.h"

#include <utility>

#include "kernel/words/flows/range_cutter.h"

namespace m31::words {
namespace {

// Opening a file takes about as long as reading so much of it.
constexpr std::uint64_t opening_bytes = 4096;
constexpr std::size_t files_per_range_max = 256;

}  // namespace

vm::TextRange FileRange::with_margin() const {
  return {first, end, from, to > 0 ? to + 2 * RangeCutter::guess_bytes : 0};
}

bool seems_packed(const vm::ChunkSource& source, std::size_t text) {
  const std::string_view name = text < source.text_count() ? source.text_name(text) : "";
  return name.ends_with(".gz") || name.ends_with(".zst") || name.ends_with(".xz") || name.ends_with(".bz2");
}

void FileRanges::assign(std::size_t first, std::size_t end, std::uint64_t offset) {
  next_ = end_ = first;
  offset_ = offset;
  is_offset_exact_ = true;
  bytes_of_texts_ = 0;
  extend_to(end);
}

void FileRanges::extend_to(std::size_t end) {
  for (; end_ < end; ++end_) bytes_of_texts_ += origin_.text_bytes(end_);
}

void FileRanges::go_on_from(std::size_t text, std::uint64_t offset) {
  if (empty() || text != next_) return;
  offset_ = offset;
  is_offset_exact_ = true;
  if (offset == 0) finish_text();
}

// Returns how many bytes were left of it.
std::uint64_t FileRanges::finish_text() {
  const std::uint64_t size = origin_.text_bytes(next_++);
  bytes_of_texts_ -= size;
  return size - std::min(size, std::exchange(offset_, 0));
}

FileRange FileRanges::take(std::uint64_t bytes) {
  FileRange range{.first = next_, .end = next_ + 1, .from = offset_, .is_packed = is_next_packed()};
  range.is_from_exact = std::exchange(is_offset_exact_, false) || offset_ == 0;
  range.bytes = offset_ == 0 ? std::max(bytes, first_bytes_min_) : bytes;
  const bool is_divisible = offset_ > 0 || (!range.is_packed && origin_.can_seek(next_));
  if (is_divisible && offset_ + range.bytes + range.bytes / 2 < origin_.text_bytes(next_)) {
    range.to = offset_ += range.bytes;
    return range;
  }
  range.bytes = finish_text();
  for (; range.from == 0 && !empty() && is_next_packed() == range.is_packed; ++range.end) {
    const std::size_t count = range.end - range.first;
    if (count == files_per_range_max || range.bytes + origin_.text_bytes(next_) + count * opening_bytes > bytes) break;
    range.bytes += finish_text();
  }
  return range;
}

}  // namespace m31::words
