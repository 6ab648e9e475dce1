#include "kernel/words/streams/text_stream.h"

#include <algorithm>
#include <limits>

#include "kernel/words/streams/marked_source.h"
#include "kernel/words/text/byte_masks.h"
#include "kernel/words/text/text_source.h"

namespace m31::words {

ChunkReader::Step ChunkReader::next(vm::Fibril& fibril) {
  while (left_.empty()) {
    if (in_item_) return Step::text_end;
    switch (source_->poll(fibril)) {
      case vm::ChunkSource::State::ready:
        chunk_ = source_->take();
        left_ = chunk_.view();
        in_item_ = gives_items();
        next_begin_ = 0;
        break;
      case vm::ChunkSource::State::wait: return Step::wait;
      case vm::ChunkSource::State::again: return Step::again;
      case vm::ChunkSource::State::end: return Step::end;
      case vm::ChunkSource::State::failed: return Step::failed;
    }
  }
  return Step::some;
}

std::string_view ChunkReader::left_of_file() {
  const std::size_t at = chunk_.view().size() - left_.size();
  const auto begins = source_->text_begins();
  while (next_begin_ < begins.size() && begins[next_begin_].offset <= at) file_ = begins[next_begin_++].text;
  return next_begin_ < begins.size() ? left_.substr(0, begins[next_begin_].offset - at) : left_;
}

std::string_view ChunkReader::file_name() const {
  const auto* const named = dynamic_cast<const FileOfChunk*>(source_);
  return named ? named->file_name() : source_->text_name(file_);
}

void ChunkReader::read_text() {
  if (source_->gives_bytes()) source_ = new TextSource(source_);
}

data::Text ChunkReader::take_left() {
  chunk_.buffer()->retain();
  return {chunk_.buffer(), std::exchange(left_, {})};
}

TextStream* TextStream::behind(vm::Slot handle) {
  if (auto* const stream = native_object<TextStream>(handle)) {
    stream->has_handle_ = true;
    return stream;
  }
  if (auto* const items = native_object<NativeObject>(handle)) {
    std::optional<ChunkReader> lines = items->take_lines();
    if (!lines) return nullptr;
    auto* const stream = new TextStream(std::move(*lines), {Stage::lines});
    vm::as<vm::Handle>(handle)->object = stream;
    items->drop();
    return stream;
  }
  auto* const source = native_object<vm::ChunkSource>(handle);
  if (!source) return nullptr;
  // The handle's count of the source becomes the stream's, the new stream's first count the handle's.
  const std::vector<Stage> stages = source->items() ? std::vector<Stage>{} : std::vector<Stage>{Stage::lines};
  auto* const stream = new TextStream(ChunkReader(source), stages);
  stream->is_plain_text_ = !source->items();
  stream->has_handle_ = true;
  vm::as<vm::Handle>(handle)->object = stream;
  return stream;
}

void TextStream::restart(vm::ChunkSource* adopted) {
  reader_.replace_source(adopted);
  each_.reset();
  used_ = ended_ = is_plain_text_ = false;
}

void TextStream::begin_pulling() {
  made_by.reset();
  reader_.read_text();
  if (!marked_ && is_saved(*reader_.source())) {
    marked_ = new MarkedSource(retained(*reader_.source()), 0);
    reader_.replace_source(marked_);
  }
  each_ = make_each(
      stages_, [](void* self, std::string_view piece) { static_cast<TextStream*>(self)->queue(piece); }, this);
}

void TextStream::resume(std::uint64_t before, std::uint64_t pulled) {
  marked_ = dynamic_cast<MarkedSource*>(reader_.source());
  earlier_pieces_ = before;
  to_skip_ = pulled - before;
  begin_pulling();
}

// Returns whether the source is at a cut. That is only marked once the stages have given all that they held back.
bool TextStream::marks_cut() {
  if (!marked_ || marked_->cut() == CutSource::Cut::none) return false;
  while (!each_->end_text(std::numeric_limits<std::size_t>::max())) continue;
  if (!sizes_.empty()) return true;
  marked_->mark(earlier_pieces_);
  marked_->pass();
  return true;
}

inline void TextStream::skip_pieces() {
  for (; to_skip_ > 0 && next_piece_ < sizes_.size(); --to_skip_) next_byte_ += sizes_[next_piece_++];
}

void TextStream::skip_items_within(std::size_t bytes) {
  const std::string_view skipped = lines_.substr(0, lines_.substr(0, bytes).rfind('\n') + 1);
  earlier_pieces_ += count_newlines(skipped);
  lines_.remove_prefix(skipped.size());
  for (bytes += next_byte_; next_piece_ < sizes_.size() && next_byte_ + sizes_[next_piece_] <= bytes;) next_byte_ += sizes_[next_piece_++];
}

// Returns how many bytes it has used.
std::size_t TextStream::feed(std::string_view text) {
  if (stages_.empty() && reader_.gives_items()) {
    queue(text);
    reader_.end_text();
    return text.size();
  }
  if (stages_.size() != 1 || stages_[0] != Stage::lines) return each_->feed(text, Stripe::bytes_max);
  text = text.substr(0, 4 * Stripe::bytes_max);
  if (!is_in_line_ && to_skip_ == 0) lines_ = text.substr(0, text.rfind('\n') + 1);
  if (!lines_.empty()) return lines_.size();
  text = text.substr(0, std::min(text.find('\n'), text.size()) + 1);
  is_in_line_ = !text.ends_with('\n');
  return each_->feed(text, text.size());
}

TextStream::Pull TextStream::pull_more(vm::Fibril& fibril, std::int64_t& fuel) {
  for (; !has_more_at_hand(); skip_pieces()) {
    earlier_pieces_ += sizes_.size();
    queued_.clear();
    sizes_.clear();
    next_piece_ = next_byte_ = 0;
    if (ended_) return Pull::end;
    if (fuel < 0) return Pull::again;
    if (!each_) begin_pulling();
    const ChunkReader::Step step = reader_.next(fibril);
    if (step == ChunkReader::Step::wait) return Pull::wait;
    if (step == ChunkReader::Step::again && marks_cut()) continue;
    if (step == ChunkReader::Step::again) return Pull::again;
    if (step == ChunkReader::Step::failed) return Pull::failed;
    if (step == ChunkReader::Step::text_end || step == ChunkReader::Step::end) {
      if (step == ChunkReader::Step::text_end || !reader_.gives_items()) {
        while (!each_->end_text(std::numeric_limits<std::size_t>::max())) continue;
      }
      reader_.end_text();
      ended_ = step == ChunkReader::Step::end;
      continue;
    }
    if (const auto* const shared = dynamic_cast<const SharedText*>(&source()->host_source()); shared && has_handle_) shared->is_pulled_by(*this);
    const std::size_t used = feed(reader_.left_of_file());
    reader_.advance(used);
    fuel -= static_cast<std::int64_t>(used / 16 + 1);
  }
  return Pull::item;
}

TextStream::Pull TextStream::pull_lines(vm::Fibril& fibril, data::Text& part) {
  constexpr std::size_t part_bytes = std::size_t{64} << 10;
  std::int64_t fuel = part_bytes / 16;
  if (const Pull pulled = pull_more(fibril, fuel); pulled != Pull::item) return pulled;
  if (!lines_.empty() && !lines_.contains('\r')) {
    part = data::Text(lines_);
    skip_items_within(lines_.size());
    return Pull::item;
  }
  std::string lines;
  do {
    if (const Pull pulled = pull(fibril, fuel); pulled != Pull::item) return pulled;
    (lines += item_) += '\n';
  } while (has_more_at_hand() && lines.size() < part_bytes);
  part = data::Text(std::string_view(lines));
  return Pull::item;
}

TextStream::Pull TextStream::pull_text(vm::Fibril& fibril, data::Text& part) {
  if (!is_plain_text_ || each_) return pull_lines(fibril, part);
  made_by.reset();
  switch (reader_.next(fibril)) {
    case ChunkReader::Step::some: break;
    case ChunkReader::Step::wait: return Pull::wait;
    case ChunkReader::Step::text_end:                    // of sources of items
    case ChunkReader::Step::again: return Pull::again;
    case ChunkReader::Step::end: return Pull::end;
    case ChunkReader::Step::failed: return Pull::failed;
  }
  part = reader_.take_left();
  if (source()->is_of_several()) part = separators_.remove_from_binary(std::move(part), source()->text_begins());
  was_pulled_as_text_ = true;
  return Pull::item;
}

std::optional<data::Text> TextStream::take_unread() {
  if (stages_ != std::vector{Stage::lines} || is_in_line_ || next_piece_ != sizes_.size() || !source()->next_offset()) return std::nullopt;
  reader_.go_back(std::exchange(lines_, {}).size());
  return reader_.take_left();
}

void TextStream::queue(std::string_view piece) {
  queued_.append(piece);
  sizes_.push_back(piece.size());
}

std::vector<Stage> with_stage(const std::vector<Stage>& before, Stage stage) {
  std::vector<Stage> stages = before;
  if (stage != Stage::lines || before.empty() || before.back() != Stage::lines) stages.push_back(stage);
  return stages;
}

}  // namespace m31::words
