#include "kernel/words/streams/each_text.h"

#include <utility>

#include "kernel/vm/host.h"
#include "kernel/vm/layout.h"

namespace m31::words {

auto EachText::begin(vm::Fibril& fibril) -> State {
  if (has_piece_) return State::ready;
  has_begun_ = false;
  rewriter_ = nullptr;
  patience_.reset();
  const State state = fetch(fibril);
  has_ended_ = state == State::end;
  return state;
}

auto EachText::fetch(vm::Fibril& fibril) -> State {
  // A rewriter may have held back the last bytes.
  const auto end_of_text = [this] {
    std::string rest = rewriter_ ? rewriter_({}) : std::string();
    if (rest.empty()) return State::end;
    piece_ = data::Text(std::move(rest));
    return has_piece_ = true, State::ready;
  };
  for (;;) {
    const std::size_t size = chunk_.view().size();
    if (at_ < size) {
      if (next_begin_ < begins_.size() && begins_[next_begin_].offset == at_) {
        if (has_begun_) return end_of_text();
        text_ = begins_[next_begin_++].text;
      }
      const std::size_t end = next_begin_ < begins_.size() ? begins_[next_begin_].offset : size;
      piece_ = chunk_.slice(at_, end - at_);
      at_ = end;
      if (rewriter_) [[unlikely]]
        piece_ = data::Text(rewritten(piece_.view()));
      return has_begun_ = has_piece_ = true, State::ready;
    }
    switch (reader_.next(fibril)) {
      case ChunkReader::Step::some:
        chunk_ = reader_.take_left();
        begins_.assign(reader_.source()->text_begins().begin(), reader_.source()->text_begins().end());
        at_ = next_begin_ = 0;
        is_item_ = true;
        break;
      case ChunkReader::Step::text_end:
        reader_.end_text();
        if (std::exchange(is_item_, false)) break;
        piece_ = {};  // an empty item
        return has_begun_ = has_piece_ = true, State::ready;
      case ChunkReader::Step::wait:
        return State::wait;
      case ChunkReader::Step::again:
        if (cuts_ && cuts_->cut() == CutSource::Cut::after_text && has_begun_) return end_of_text();
        is_at_cut_ = cuts_ && cuts_->cut() != CutSource::Cut::none;
        return State::again;
      case ChunkReader::Step::failed:
        return State::failed;
      case ChunkReader::Step::end:
        return end_of_text();
    }
  }
}

auto EachText::more(vm::Fibril& fibril) -> State {
  if (!has_piece_) return fetch(fibril);
  join({});
  const State state = fetch(fibril);
  if (state != State::ready) return state;
  if (items()) joined_ += '\n';
  joined_ += piece_.view();
  piece_ = {};
  return state;
}

auto EachText::look_ahead(vm::Fibril& fibril, std::size_t bytes) -> State {
  const auto is_at_next_text = [&] { return next_begin_ < begins_.size() && begins_[next_begin_].offset == at_; };
  constexpr std::chrono::milliseconds silence_max(100), wait_max(500);
  has_all_in_head_ = false;
  while (head().size() < bytes) {
    has_all_in_head_ = is_at_next_text();
    if (has_all_in_head_) break;
    const bool is_live = !reader_.source()->is_all_there() && !items();
    if (items() && !(has_item_at_hand && has_item_at_hand())) break;
    const Clock::time_point now = is_live ? Clock::now() : Clock::time_point();
    if (is_live && !patience_) patience_ = {now + silence_max, now + wait_max};
    const auto left = is_live ? std::min(patience_->for_next_chunk, patience_->for_all) - now : Clock::duration::max();
    if (left <= Clock::duration::zero()) break;
    const State state = more(fibril);
    if (state == State::wait && is_live && fibril.host)
      fibril.host->wake_after(fibril, std::chrono::ceil<std::chrono::milliseconds>(left));
    if (state == State::wait || state == State::again) return state;
    has_all_in_head_ = state == State::end;
    // A failure is reported when the text before it has been read.
    if (state != State::ready) break;
    if (is_live && patience_) patience_->for_next_chunk = now + silence_max;
  }
  return State::ready;
}

void EachText::read_through(CutSource& source) {
  reader_.replace_source(retained(source).release());
  cuts_ = &source;
}

void EachText::mark_cuts_of(CutSource& source, std::function<void()> at_cut) {
  read_through(source);
  at_cut_ = std::move(at_cut);
}

bool EachText::stops_at_cut(bool can_stop) {
  if (!std::exchange(is_at_cut_, false)) return false;
  if (can_stop && !at_cut_) return true;
  if (can_stop) at_cut_();
  cuts_->pass();
  return false;
}

void EachText::join(std::string_view before) {
  if (!is_joined_) joined_ = piece_.view();
  joined_.insert(0, before);
  piece_ = {};
  is_joined_ = has_piece_ = true;
}

// An item is a line without its end.
std::string EachText::rewritten(std::string_view piece) {
  if (!items()) return rewriter_(piece);
  std::string line = rewriter_(std::string(piece) + '\n');
  line.pop_back();
  return line;
}

void EachText::rewrite(std::function<std::string(std::string_view)> rewriter) {
  rewriter_ = std::move(rewriter);
  join({});
  joined_ = rewritten(joined_);
}

void EachText::skip(std::size_t bytes) {
  if (bytes == 0) return;
  if (is_joined_) {
    joined_.erase(0, bytes);
  } else {
    piece_ = piece_.slice(bytes);
  }
}

data::Text EachText::take() {
  has_piece_ = false;
  if (!std::exchange(is_joined_, false)) return std::move(piece_);
  return data::Text(std::exchange(joined_, {}));
}

}  // namespace m31::words
