#include "kernel/words/streams/file_tail.h"

#include <algorithm>

#include "kernel/words/text/byte_masks.h"

namespace m31::words {
namespace {

constexpr std::uint64_t first_tail_bytes = std::uint64_t{64} << 10;

// Removes all before so many line ends and the text of their lines. Returns false if there are no more than those.
bool keep_last_lines(std::string& text, std::size_t lines) {
  std::size_t at = text.size();
  for (std::size_t found = 0; found <= lines; ++found) {
    at = at == 0 ? std::string::npos : text.rfind('\n', at - 1);
    if (at == std::string::npos) return false;
  }
  text.erase(0, at + 1);
  return true;
}

}  // namespace

void FileTail::open(std::uint64_t offset) {
  const std::size_t text = texts_left_ - 1;
  offset_ = offset;
  read_.clear();
  kept_bytes_ = 0;
  reading_.reset(files_.source()->inputs().open({text, text + 1, offset, may_skip_ ? first_tail_bytes : 0}, nullptr));
}

// Only the beginning of a file shows whether it is compressed, or in another encoding.
void FileTail::add_chunk() {
  read_ += reading_->take().view();
  const std::uint64_t size = files_.source()->inputs().bytes_of(texts_left_ - 1);
  if (may_skip_ && size > 2 * read_.size() + first_tail_bytes && reading_->next_offset()) {
    may_skip_ = false;
    return open(size - first_tail_bytes);
  }
  if (read_.size() < 2 * kept_bytes_ + first_tail_bytes) return;
  keep_last_lines(read_, lines_wanted_ + 1);
  kept_bytes_ = read_.size();
}

void FileTail::end_text() {
  if (!read_.empty() && !read_.ends_with('\n')) read_ += '\n';
  if (!keep_last_lines(read_, lines_wanted_) && offset_ > 0)
    return open(offset_ - std::min(offset_, 7 * (files_.source()->inputs().bytes_of(texts_left_ - 1) - offset_)));
  lines_wanted_ -= count_newlines(read_);
  found_.insert(0, read_);
  reading_.reset();
  kept_bytes_ = 0;
  --texts_left_;
  may_skip_ = true;
}

auto FileTail::poll(vm::Fibril& fibril) -> State {
  if (is_too_long()) return files_.source()->poll(fibril);
  if (lines_wanted_ == 0 || texts_left_ == 0) return found_.empty() ? State::end : State::ready;
  if (!reading_) open(0);
  const State state = reading_->poll(fibril);
  if (state != State::ready && state != State::end) return state;
  state == State::ready ? add_chunk() : end_text();
  return State::again;
}

}  // namespace m31::words
