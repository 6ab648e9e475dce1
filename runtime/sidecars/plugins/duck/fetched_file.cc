#include "runtime/sidecars/plugins/duck/fetched_file.h"

#include <algorithm>
#include <utility>

#include "kernel/data/codec.h"
#include "runtime/sidecars/plugins/duck/decoder_messages.h"
#include "runtime/sidecars/plugins/duck/duck_library.h"
#include "runtime/sidecars/plugins/duck/frame_io.h"

namespace m31::duck {
namespace {

constexpr std::uint64_t unexpected_bytes_min = std::uint64_t{16} << 10;
constexpr std::uint64_t ahead_bytes_max = std::uint64_t{12} << 20, kept_bytes_max = std::uint64_t{24} << 20;
constexpr std::size_t ahead_pieces_max = 256;
constexpr std::uint64_t streamed_bytes_max = std::uint64_t{1} << 30;

}  // namespace

FetchedFile::FetchedFile(std::uint64_t text, std::uint64_t size_bytes) : text_(text), size_bytes_(size_bytes) {
  ask(runtime::WantedBytes::first_of(text, size_bytes).offset, size_bytes);
}

FetchedFile::FetchedFile() {
  while (std::optional<std::string> bytes = next_data()) {
    const std::uint64_t size = bytes->size();
    if (size > 0) pieces_.emplace(size_bytes_, Piece{size, std::move(*bytes)});
    size_bytes_ += size;
    if (size_bytes_ > streamed_bytes_max)
      throw Error(
          "a file from a pipe, or from a server without ranges, can have 1 GiB at most; save it to a disk first");
  }
}

void FetchedFile::expect(std::uint64_t text, std::vector<ExpectedRead> reads) {
  const std::lock_guard lock(mutex_);
  text_ = text;
  has_footer_ = true;
  expected_ = std::move(reads);
  expected_at_.clear();
  bytes_before_ = {0};
  run_begin_ = run_end_ = 0;
  for (std::size_t i = 0; i < expected_.size(); ++i) {
    expected_at_[expected_[i].offset] = i;
    bytes_before_.push_back(bytes_before_.back() + expected_[i].size);
  }
}

auto FetchedFile::piece_at(std::uint64_t offset) -> Pieces::iterator {
  const auto after = pieces_.upper_bound(offset), piece = after == pieces_.begin() ? pieces_.end() : std::prev(after);
  return piece != pieces_.end() && offset < piece->first + piece->second.size ? piece : pieces_.end();
}

// It leaves out the bytes that are here or on their way.
void FetchedFile::ask(std::uint64_t offset, std::uint64_t size) {
  for (const std::uint64_t end = std::min(offset + size, size_bytes_); offset < end;) {
    auto piece = piece_at(offset);
    if (piece == pieces_.end()) {
      const auto after = pieces_.upper_bound(offset);
      const std::uint64_t gap = (after == pieces_.end() ? end : std::min(end, after->first)) - offset;
      const runtime::WantedBytes wanted{text_, offset, std::min(gap, runtime::WantedBytes::size_max)};
      runtime::append_duck_frame(DuckFrame::wanted_bytes, codec::encode(wanted), questions_);
      piece = pieces_.emplace_hint(after, offset, Piece{wanted.size});
      awaited_.push_back(offset);
    }
    offset = piece->first + piece->second.size;
  }
}

// The statistics may rule out the next groups. So beyond the present one, it only asks for as much as DuckDB has read
// without skipping.
void FetchedFile::ask_ahead(std::uint64_t offset) {
  const auto after = expected_at_.upper_bound(offset);
  if (after == expected_at_.begin()) return;
  const std::size_t number = std::prev(after)->second;
  const ExpectedRead& present = expected_[number];
  if (offset >= present.offset + present.size) return;
  ask(offset, present.offset + present.size - offset);
  const std::size_t first =
      std::ranges::lower_bound(expected_, present.group, {}, &ExpectedRead::group) - expected_.begin();
  if (first > run_end_ || first < run_begin_) run_begin_ = run_end_ = first;
  for (; run_end_ < expected_.size() && awaited_.size() < ahead_pieces_max; ++run_end_) {
    const ExpectedRead& next = expected_[run_end_];
    const std::uint64_t earned =
        next.group == present.group ? UINT64_MAX : bytes_before_[first] - bytes_before_[run_begin_];
    if (bytes_before_[run_end_] > bytes_before_[number] + std::min(earned, ahead_bytes_max)) break;
    // A page may be as long as its column. What lies far behind it would be dropped again before its turn.
    if (bytes_before_[run_end_] + ahead_bytes_max > bytes_before_[number]) ask(next.offset, next.size);
  }
}

void FetchedFile::drop_oldest() {
  for (; kept_bytes_ > kept_bytes_max; kept_.pop_front()) kept_bytes_ -= pieces_.extract(kept_.front()).mapped().size;
}

void FetchedFile::take_reply() {
  drop_oldest();
  Piece& piece = pieces_.at(awaited_.front());
  piece.bytes = next_reply().value_or("");
  is_stopped_ = piece.bytes.size() != piece.size;
  if (has_footer_) {
    kept_.push_back(awaited_.front());
    kept_bytes_ += piece.size;
  }
  awaited_.pop_front();
}

bool FetchedFile::read(std::uint64_t offset, std::span<char> to) {
  const std::lock_guard lock(mutex_);
  while (!to.empty() && !is_stopped_) {
    ask_ahead(offset);
    if (piece_at(offset) == pieces_.end())
      ask(offset, std::clamp<std::uint64_t>(to.size(), unexpected_bytes_min, ahead_bytes_max));
    if (!questions_.empty()) send(std::exchange(questions_, {}));
    const auto& [begin, piece] = *piece_at(offset);
    while (piece.bytes.empty() && !is_stopped_) take_reply();
    const std::size_t count = is_stopped_ ? 0 : piece.bytes.copy(to.data(), to.size(), offset - begin);
    offset += count;
    to = to.subspan(count);
  }
  return !is_stopped_;
}

bool FetchedFile::await_replies() {
  const std::lock_guard lock(mutex_);
  send(std::exchange(questions_, {}));
  while (!awaited_.empty() && !is_stopped_) take_reply();
  return !is_stopped_;
}

}  // namespace m31::duck
