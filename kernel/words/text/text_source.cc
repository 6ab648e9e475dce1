#include "kernel/words/text/text_source.h"

#include <utility>

#include "kernel/vm/fibril.h"
#include "kernel/vm/raise.h"

namespace m31::words {
namespace {

constexpr std::size_t bytes_per_poll = std::size_t{1} << 20;

}  // namespace

std::string TextSource::name() const {
  const std::string_view name = source_->text_name(text_);
  return name.empty() ? "the input" : std::string(name);
}

// Some text, as the decoder gives it; empty: the chunk is used up, or there is a fault.
data::Text TextSource::next_piece() {
  for (;;) {
    data::Text piece = decoder_.next();
    if (!piece.view().empty()) {
      last_ = piece.view().back();
      return piece;
    }
    if (!decoder_.fault().empty()) return {};
    const std::size_t size = chunk_.view().size();
    if (next_begin_ < begins_.size() && begins_[next_begin_].offset == at_) {
      if (has_text_ && !decoder_.has_ended()) {
        decoder_.end();
        continue;
      }
      // As between files that are plain text.
      if (std::exchange(last_, '\n') != '\n') return data::Text("\n");
      if (has_text_) {
        decoder_.begin();
        offset_ = 0;
      }
      text_ = begins_[next_begin_++].text;
      is_new_ = true;
    }
    if (at_ == size) return {};
    const bool is_last = next_begin_ == begins_.size();
    const std::size_t end = is_last ? size : begins_[next_begin_].offset;
    decoder_.add(chunk_.slice(at_, end - at_), !is_last && begins_[next_begin_].is_separated);
    has_text_ = true;
    offset_ += end - std::exchange(at_, end);
  }
}

// To what is to be given. False: it lies elsewhere.
bool TextSource::join(data::Text& piece) {
  const std::string_view before = text_given_.view(), more = piece.view();
  if (!before.empty() && (piece.buffer() != text_given_.buffer() || before.data() + before.size() != more.data()))
    return false;
  if (std::exchange(is_new_, false)) new_begins_.push_back({before.size(), text_, false});
  if (before.empty()) {
    text_given_ = std::move(piece);
  } else {
    piece.buffer()->retain();
    text_given_ = {piece.buffer(), {before.data(), before.size() + more.size()}};
  }
  piece = {};
  return true;
}

vm::ChunkSource::State TextSource::decode(vm::Fibril& fibril, bool may_wait) {
  for (std::size_t taken_bytes = 0; !is_ready_;) {
    if (piece_.view().empty()) piece_ = next_piece();
    if (!piece_.view().empty()) {
      is_ready_ = !join(piece_);
    } else if (!text_given_.view().empty()) {
      is_ready_ = true;
    } else if (!decoder_.fault().empty()) {
      fault_ = "cannot read " + name() + ": " + std::string(decoder_.fault());
      return State::failed;
    } else if (has_ended_) {
      return State::end;
    } else if (taken_bytes > bytes_per_poll) {
      return State::again;
    } else {
      const State state = may_wait ? source_->poll(fibril) : source_->look(fibril);
      if (state != State::ready && state != State::end) return state;
      has_ended_ = state == State::end;
      if (has_ended_) {
        if (has_text_) decoder_.end();
        continue;
      }
      chunk_ = source_->take();
      taken_bytes += chunk_.view().size();
      begins_.assign(source_->text_begins().begin(), source_->text_begins().end());
      at_ = next_begin_ = 0;
    }
  }
  return State::ready;
}

data::Text TextSource::take() {
  is_ready_ = false;
  given_begins_ = std::exchange(new_begins_, {});
  return std::exchange(text_given_, {});
}

std::optional<std::uint64_t> TextSource::next_offset() const {
  const bool holds_nothing = at_ == chunk_.view().size() && piece_.view().empty() && text_given_.view().empty();
  const bool has_offsets = can_seek(text_) || source_->next_offset();
  return holds_nothing && decoder_.passes_bytes_on() && has_offsets ? std::optional(offset_) : std::nullopt;
}

bool check_not_encoded(vm::Fibril& fibril, std::string_view text) {
  return !is_encoded(text) ||
         vm::raise_error(fibril, ErrorKind::bad_data,
                         "this string holds compressed data or UTF-16: read the file with files(..), which decodes it");
}

}  // namespace m31::words
