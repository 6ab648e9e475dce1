#include "runtime/drivers/parquet/fetched_file.h"

#include <algorithm>
#include <utility>

#include "kernel/base/ensure.h"
#include "runtime/drivers/sources/cached_range.h"

namespace m31::runtime {
namespace {

constexpr std::uint64_t unexpected_bytes_min = std::uint64_t{16} << 10;
constexpr std::uint64_t ahead_bytes_max = std::uint64_t{12} << 20, kept_bytes_max = std::uint64_t{24} << 20;
constexpr std::size_t ahead_pieces_max = 256, fetches_at_once_max = 16;

}  // namespace

FetchedFile::FetchedFile(vm::ChunkSource& files, std::size_t text, bool is_whole, std::function<void()> wake)
    : files_(files), text_(text), wake_(std::move(wake)), size_bytes_(files.inputs().bytes_of(text)) {
  if (const auto* const source = dynamic_cast<const FlowSource*>(&files))
    local_ = source->producer()->open_local(text, is_whole);
  if (local_) size_bytes_ = local_->size_bytes;
}

// These bytes are all of a small file, or else usually include the footer.
void FetchedFile::ask_for_footer() {
  constexpr std::uint64_t whole_file_bytes_max = std::uint64_t{256} << 10, usual_footer_bytes = std::uint64_t{64} << 10;
  if (!local_) ask(size_bytes_ > whole_file_bytes_max ? size_bytes_ - usual_footer_bytes : 0, size_bytes_);
}

void FetchedFile::expect(const std::vector<parquet::ExpectedRead>& reads) {
  expected_ = reads;
  bytes_before_ = {0};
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
      piece = pieces_.emplace_hint(after, offset, Piece{std::min(gap, expected_bytes_max)});
      missing_.push_back(offset);
    }
    offset = piece->first + piece->second.size;
  }
}

// The flow may end early. So beyond the present group, it only asks for as much as has been read.
void FetchedFile::ask_ahead(std::uint64_t offset) {
  const auto after = expected_at_.upper_bound(offset);
  if (after == expected_at_.begin()) return;
  const std::size_t number = std::prev(after)->second;
  const parquet::ExpectedRead& present = expected_[number];
  if (offset >= present.offset + present.size) return;
  ask(offset, present.offset + present.size - offset);
  const std::size_t first =
      std::ranges::lower_bound(expected_, present.group, {}, &parquet::ExpectedRead::group) - expected_.begin();
  for (asked_end_ = std::max(asked_end_, first); asked_end_ < expected_.size() && missing_.size() < ahead_pieces_max;
       ++asked_end_) {
    const parquet::ExpectedRead& next = expected_[asked_end_];
    const std::uint64_t earned = next.group == present.group ? UINT64_MAX : bytes_before_[first];
    if (bytes_before_[asked_end_] > bytes_before_[number] + std::min(earned, ahead_bytes_max)) break;
    // A page may be as long as its column. What lies far behind it would be dropped again before its turn.
    if (bytes_before_[asked_end_] + ahead_bytes_max > bytes_before_[number]) ask(next.offset, next.size);
  }
}

std::size_t FetchedFile::read(std::uint64_t offset, std::span<char> to) {
  ENSURE(!to.empty() && offset + to.size() <= size_bytes_, offset, to.size(), size_bytes_);
  if (piece_at(offset) == pieces_.end() && local_)
    if (const std::size_t count = read_if_cached(*local_->file, to, offset); count > 0) {
      static_cast<FlowSource&>(files_).flow()->done.fetch_add(count, std::memory_order_relaxed);
      return count;
    }
  ask_ahead(offset);
  if (piece_at(offset) == pieces_.end())
    ask(offset, std::clamp<std::uint64_t>(to.size(), unexpected_bytes_min, ahead_bytes_max));
  const auto& [begin, piece] = *piece_at(offset);
  awaited_ = offset;
  return offset - begin < piece.bytes.size() ? piece.bytes.copy(to.data(), to.size(), offset - begin) : 0;
}

// Returns `ready` once the piece is complete.
auto FetchedFile::receive(vm::Fibril& fibril, Pieces::value_type& entry, bool may_wait) -> State {
  auto& [offset, piece] = entry;
  const vm::TextRange range{text_, text_ + 1, offset, offset + piece.size};
  if (!piece.source && local_)
    piece.source.reset(make_source(local_->ranges->reopen(range), std::make_shared<Flow>(),
                                   [this](vm::Fibril& reader) { return wake_ ? wake_ : files_.wake_of(reader); }));
  if (!piece.source) piece.source.reset(files_.inputs().open(range, wake_));
  while (piece.bytes.size() < piece.size) {
    const State state = may_wait ? piece.source->poll(fibril) : piece.source->look(fibril);
    if (state != State::ready) return state;
    piece.bytes.reserve(piece.size);
    piece.bytes += piece.source->take().view().substr(0, piece.size - piece.bytes.size());
  }
  piece.source.reset();
  return State::ready;
}

void FetchedFile::note_complete(std::uint64_t offset) {
  std::erase(missing_, offset);
  kept_.push_back(offset);
  kept_bytes_ += pieces_.at(offset).size;
}

// A failure is only reported if the piece is needed.
void FetchedFile::advance(vm::Fibril& fibril) {
  for (; kept_bytes_ > kept_bytes_max; kept_.pop_front()) kept_bytes_ -= pieces_.extract(kept_.front()).mapped().size;
  for (std::size_t i = 0; i < std::min(missing_.size(), fetches_at_once_max);) {
    if (receive(fibril, *pieces_.find(missing_[i]), false) == State::ready)
      note_complete(missing_[i]);
    else
      ++i;
  }
}

auto FetchedFile::await(vm::Fibril& fibril, bool may_wait) -> State {
  advance(fibril);
  const auto piece = piece_at(awaited_);
  if (piece == pieces_.end() || awaited_ - piece->first < piece->second.bytes.size()) return State::ready;
  const State state = receive(fibril, *piece, may_wait);
  if (state == State::ready) note_complete(piece->first);
  if (state == State::failed) fail_like(*piece->second.source);
  if (state == State::end)
    throw Failure{ErrorKind::io_error, "cannot read " + std::string(files_.text_name(text_)) +
                                           ": it has become shorter while the flow was running; run the flow again"};
  return state;
}

}  // namespace m31::runtime
