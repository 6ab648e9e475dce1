#include "kernel/dataflow/splits/file_ranges.h"

#include <utility>

#include "kernel/dataflow/splits/range_cutter.h"

namespace m31::dataflow {
namespace {

// Opening a file takes about as long as reading so much of it.
constexpr std::uint64_t opening_bytes = 4096;
constexpr std::size_t files_per_range_max = 256;

}  // namespace

vm::TextRange FileRange::with_margin() const {
  return {first, end, from, to > 0 ? to + 2 * RangeCutter::guess_bytes : 0};
}

// On an agent, the origin is no DivisibleSource, and already knows which rows are wanted.
vm::ChunkSource* FileRange::open(const vm::ChunkSource& origin, const std::function<void()>& wake) const {
  const auto* const columns = dynamic_cast<const vm::DivisibleSource*>(&origin);
  return columns ? columns->open_rows(rows(), wake) : origin.inputs().open(with_margin(), wake);
}

bool seems_packed(const vm::InputSet& inputs, std::size_t text) {
  const std::string_view name = text < inputs.count() ? inputs.name_of(text) : "";
  return name.ends_with(".gz") || name.ends_with(".zst") || name.ends_with(".xz") || name.ends_with(".bz2");
}

void FileRanges::assign(std::size_t first, std::size_t end, std::uint64_t offset) {
  next_ = end_ = first;
  offset_ = offset;
  is_offset_exact_ = true;
  keeps_texts_whole_ = false;
  bytes_of_texts_ = 0;
  extend_to(end);
}

void FileRanges::extend_to_all() {
  keeps_texts_whole_ = false;
  extend_to(inputs_.count());
}

void FileRanges::extend_to(std::size_t end) {
  for (; end_ < end; ++end_) bytes_of_texts_ += inputs_.bytes_of(end_);
}

void FileRanges::go_on_from(std::size_t text, std::uint64_t offset) {
  if (empty() || text != next_) return;
  offset_ = offset;
  is_offset_exact_ = true;
  if (offset == 0) finish_text();
}

// Returns how many bytes were left of it.
std::uint64_t FileRanges::finish_text() {
  const std::uint64_t size = inputs_.bytes_of(next_++);
  bytes_of_texts_ -= size;
  return size - std::min(size, std::exchange(offset_, 0));
}

std::uint64_t FileRanges::end_of_run() const {
  const std::uint64_t least = offset_ + group_bytes_.value_or(0);
  if (!holders_ || holders_->runs(next_, least).empty()) return inputs_.bytes_of(next_);
  const std::uint64_t end = holders_->runs(next_, least).front().end;
  return std::max(end, std::min(next_border(end), inputs_.bytes_of(next_)));
}

std::uint64_t FileRanges::next_border(std::uint64_t offset) const {
  return block_bytes_ == 0 ? offset : (offset + block_bytes_ - 1) / block_bytes_ * block_bytes_;
}

// A text only joins a range if that takes no holder away from either of them.
bool FileRanges::is_next_held_by(const vm::HolderSet& holders) const {
  return !holders_ || std::ranges::all_of(holders_->runs(next_), [&](const vm::TextHolders::Run& run) {
    return holders.empty() ? run.holders.empty() : std::ranges::includes(run.holders, holders);
  });
}

FileRange FileRanges::take(std::uint64_t bytes) {
  FileRange range{
      .first = next_, .end = next_ + 1, .from = offset_, .is_packed = is_next_packed(), .block_bytes = block_bytes_};
  range.is_from_exact = std::exchange(is_offset_exact_, false) || offset_ == 0 || group_bytes_;
  range.has_rows = group_bytes_.has_value();
  range.earlier_from = std::exchange(last_from_, offset_);
  range.bytes =
      next_border(offset_ + (offset_ == 0 && !range.has_rows ? std::max(bytes, first_bytes_min_) : bytes)) - offset_;
  const bool is_divisible = offset_ > 0 || (!range.is_packed && !keeps_texts_whole_ && inputs_.can_seek(next_));
  const std::uint64_t run_end = end_of_run();
  const bool ends_in_run = offset_ + range.bytes + range.bytes / 2 < run_end;
  if (is_divisible && (ends_in_run || run_end < inputs_.bytes_of(next_))) {
    if (!ends_in_run) range.bytes = run_end - offset_;
    range.to = offset_ += range.bytes;
    return range;
  }
  const vm::HolderSet holders = holders_ ? holders_->holders_of(next_, next_ + 1) : vm::HolderSet();
  range.bytes = finish_text();
  for (; range.from == 0 && !empty() && is_next_packed() == range.is_packed && is_next_held_by(holders); ++range.end) {
    const std::size_t count = range.end - range.first;
    if (count == files_per_range_max || range.bytes + inputs_.bytes_of(next_) + count * opening_bytes > bytes) break;
    range.bytes += finish_text();
  }
  return range;
}

}  // namespace m31::dataflow
