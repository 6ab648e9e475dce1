#include "kernel/dataflow/splits/split_queue.h"

#include <algorithm>
#include <utility>

#include "kernel/vm/column_source.h"
#include "kernel/words/streams/cached_files.h"

namespace m31::dataflow {
namespace {

// A reader of tables looks 64 KiB ahead at the start of a file, so no cut should be there.
constexpr std::size_t start_of_text_bytes = std::size_t{128} << 10;
// Beyond a split's size, so much text is searched for the beginning of a record.
constexpr std::size_t searched_bytes_max = std::size_t{2} << 20;
constexpr std::uint64_t small_file_bytes_max = std::uint64_t{8} << 20;
constexpr int looks_before_cut_max = 8;

}  // namespace

SplitQueue::SplitQueue(words::Counted<vm::ChunkSource> source, std::size_t text, bool has_rows, FlowPlan plan)
    : PieceSource(*source),
      plan_(plan),
      has_batches_(source->has_batches()),
      source_(std::move(source)),
      text_(text),
      ranges_(texts(), has_rows ? start_of_text_bytes : 0) {
  plan_.rows_are_packed(origin().packed_rows(), origin().size_bytes());
  if (!divided_rows()) return;
  plan_.splits_are_row_ranges();
  ranges_.keep_groups_whole(0);
  ranges_.assign(0, texts().count(), 0);
  source_.reset();
}

// The time from one piece to the next is the owner's work, unless it has to wait for input in between.
auto SplitQueue::poll(vm::Fibril& fibril) -> State {
  if (has_piece()) return State::ready;
  const State state = next_piece(fibril);
  const auto now = std::chrono::steady_clock::now();
  const std::size_t read = std::exchange(given_bytes_, offered_bytes());
  const std::chrono::nanoseconds took = now - std::exchange(given_at_, now);
  if (divided_rows()) return measure_rows(read, static_cast<std::uint64_t>(took.count())), state;
  if (read > 0) plan_.owner_read(read, static_cast<std::uint64_t>(took.count()));
  if (std::exchange(is_waiting_, state == State::wait)) plan_.owner_waited(static_cast<std::uint64_t>(took.count()));
  return state;
}

void SplitQueue::measure_rows(std::size_t decoded_bytes, std::uint64_t ns) {
  own_rows_.decoded_bytes += decoded_bytes;
  own_rows_.busy_ns += decoded_bytes > 0 ? ns : 0;
  own_rows_.read_ns += ns;
  if (reading_ || own_rows_.bytes == 0) return;
  plan_.owner_read_rows(std::exchange(own_rows_, {}), divided_rows()->group_bytes());
  ranges_.keep_groups_whole(plan_.group_bytes());
}

auto SplitQueue::next_piece(vm::Fibril& fibril) -> State {
  if (cut_ != Cut::none && !is_cutting_) pass();
  if (cut_ != Cut::none) return State::again;
  if (!reading_ && !source_) {
    cut_off_range(divided_rows() && !is_cutting_ ? ranges_.bytes_left() + 1 : plan_.owners_range_bytes(input_left()));
    pass();
  }
  if (reading_) return poll_split(fibril);
  while (uncut_.empty())
    if (const State state = fetch(fibril, true); state != State::ready) return state;
  // A reader of tables looks ahead through the whole of a small file, so between two is the only place where it stops.
  if (uncut_.front().is_its_start && std::exchange(taken_at_last_start_, bytes_taken()) < bytes_taken() &&
      is_good_place_to_cut(fibril)) {
    cut_ = Cut::after_text;
    return State::again;
  }
  return offer(take_portion(fibril));
}

auto SplitQueue::poll_split(vm::Fibril& fibril) -> State {
  const State state = reading_->poll(fibril);
  if (state == State::ready) return offer(reading_->take_piece());
  if (reading_->cut() == Cut::none) return state;
  cut_ = reading_->cut();
  finish_range(reading_->range(), reading_->ends());
  reading_.reset();
  return is_cutting_ ? State::again : next_piece(fibril);
}

void SplitQueue::pass() {
  cut_ = Cut::none;
  if (splits_.empty()) return plan_.cut_was_in_vain();
  auto [split, files] = std::move(splits_.front());
  if (!split.range.empty() && !files) {
    if (!std::exchange(split.range.is_from_exact, true)) split.range.from = offset_;
    files.reset(split.range.open(origin(), nullptr));
  }
  if (split.range.has_rows) {
    own_rows_ = {.bytes = split.range.bytes};
    given_at_ = std::chrono::steady_clock::now();
  }
  reading_.reset(new SplitSource(std::move(split), std::move(files), origin(), guide_));
  splits_.pop_front();
  ++first_number_;
}

bool SplitQueue::begins_here(RangeEnds ends) const {
  const FileRange& range = splits_.front().split.range;
  return range.empty() || range.is_from_exact || ends.begin == offset_;
}

void SplitQueue::skip(RangeEnds ends) {
  const FileRange range = splits_.front().split.range;
  cut_ = (range.empty() ? splits_.front().split.ends_text : ends.end == 0) ? Cut::after_text : Cut::in_text;
  splits_.pop_front();
  ++first_number_;
  finish_range(range, ends);
}

// A range may have reached beyond those after it, because of a long record or a file that is not plain text.
void SplitQueue::finish_range(const FileRange& range, RangeEnds ends) {
  if (range.empty() || range.has_rows) return;
  offset_ = ends.end;
  const auto is_passed = [&](const FileRange& next) {
    return !next.empty() && next.first == range.first && (offset_ == 0 || (next.to > 0 && next.to < offset_));
  };
  for (; !splits_.empty() && is_passed(splits_.front().split.range); ++first_number_) splits_.pop_front();
  if (!splits_.empty() || source_) return;
  ranges_.go_on_from(range.first, offset_);
  if (ranges_.empty()) resume_source();
}

void SplitQueue::prefer_ranges() {
  if (!std::exchange(prefers_ranges_, true) && !source_) ranges_.extend_to_all();
}

void SplitQueue::follow(std::shared_ptr<const vm::TextHolders> holders) {
  ranges_.follow(std::move(holders));
  plan_.texts_are_held();
  prefer_ranges();
}

void SplitQueue::cut_into_blocks(std::uint64_t block_bytes) {
  plan_.splits_run_programs(texts().count() + origin().size_bytes() / block_bytes);
  ranges_.keep_blocks_whole(block_bytes);
  ranges_.assign(0, texts().count(), 0);
  source_.reset();
  cut_ = Cut::after_text;
}

FlowPlan::Input SplitQueue::input_left() const {
  const std::uint64_t size = origin().size_bytes();
  // The ranges of a file that is held open end with it, but the flow does not.
  const std::uint64_t later_bytes = open_file_ && !prefers_ranges_ ? size - std::min(size, begun_file_bytes_) : 0;
  if (!source_) return {ranges_.bytes_left() + later_bytes, ranges_.is_next_packed()};
  // The plan counts unpacked bytes, which soon exceed the size of all packed files.
  const std::uint64_t read = begun_texts_ > 0 ? std::min(plan_.bytes_read(), begun_file_bytes_) : plan_.bytes_read();
  return {size - std::min(size, read), seems_packed(texts(), text_)};
}

const Split* SplitQueue::split(std::uint64_t number) const {
  const Queued& queued = splits_[number - first_number_];
  return queued.files ? nullptr : &queued.split;
}

auto SplitQueue::fetch(vm::Fibril& fibril, bool may_wait) -> State {
  const State state = may_wait ? source_->poll(fibril) : source_->look(fibril);
  has_source_ended_ = state == State::end;
  has_source_failed_ = state == State::failed;
  if (state != State::ready) return state;
  words::take_pieces(*source_, text_, fetched_);
  for (words::Piece& piece : fetched_) {
    measure_packing(piece);
    uncut_bytes_ += piece.size();
    uncut_.push_back(std::move(piece));
  }
  fetched_.clear();
  count_begun_texts();
  return state;
}

// A shell with one processor has no mapper whose result could tell the plan what a packed byte costs.
void SplitQueue::measure_packing(const words::Piece& piece) {
  if (piece.is_its_start) {
    if (packed_text_) plan_.owner_unpacked(texts().bytes_of(*packed_text_), unpacked_bytes_);
    packed_text_ = seems_packed(texts(), piece.text) ? std::optional(piece.text) : std::nullopt;
    unpacked_bytes_ = 0;
  }
  unpacked_bytes_ += piece.size();
}

void SplitQueue::count_begun_texts() {
  for (; begun_texts_ <= text_ && begun_texts_ < texts().count(); ++begun_texts_)
    begun_file_bytes_ += texts().bytes_of(begun_texts_);
}

// A pipe is only cut while text is piling up in it. Otherwise its reader takes whatever has come.
bool SplitQueue::is_good_place_to_cut(vm::Fibril& fibril) {
  if (!is_cutting_ || !plan_.wants_splits()) return false;
  for (int looks = 0; looks < looks_before_cut_max && !plan_.is_worth_splitting(uncut_bytes_); ++looks)
    if (fetch(fibril, false) != State::ready) break;
  return plan_.is_worth_splitting(uncut_bytes_);
}

words::Piece SplitQueue::take_portion(vm::Fibril& fibril) {
  const bool wants_cut = is_good_place_to_cut(fibril);
  words::Piece& front = uncut_.front();
  std::size_t size = is_cutting_ && !has_batches_ ? std::min(front.size(), plan_.portion_bytes()) : front.size();
  if (const std::size_t record = !wants_cut ? 0 : has_batches_ ? size : front.bytes.view().find('\n') + 1; record > 0) {
    size = record;
    cut_ = Cut::in_text;
  }
  uncut_bytes_ -= size;
  words::Piece portion = front.take_front(size);
  if (front.size() == 0) uncut_.pop_front();
  return portion;
}

auto SplitQueue::feed(vm::Fibril& fibril, const words::SharedState& state, std::int64_t& fuel) -> Fed {
  guide_ = state;
  if (splits_.size() >= plan_.window()) return Fed::full;
  if (!source_ || begin_whole_files() || begin_ranges()) {
    cut_off_range(plan_.range_bytes(input_left()));
    return Fed::some;
  }
  const std::size_t wanted = plan_.split_bytes();
  if (const auto place = uncut_bytes_ > wanted ? find_cut() : std::nullopt) {
    cut_off(*place);
    return Fed::some;
  }
  if (has_source_ended_ && !uncut_.empty() && (!splits_.empty() || plan_.has_quicker_mappers())) {
    cut_off(uncut_bytes_);
    return Fed::some;
  }
  if (has_source_ended_ || has_source_failed_ || uncut_bytes_ > wanted + searched_bytes_max) return Fed::full;
  // This may unpack 64 KiB, which takes up to some milliseconds.
  fuel -= 4096;
  return fetch(fibril, false) == State::wait ? Fed::dry : Fed::some;
}

// Returns how many of the uncut bytes the next split should have. REQUIRES: there are more than its size.
std::optional<std::size_t> SplitQueue::find_cut() const {
  const std::size_t wanted = plan_.split_bytes();
  std::size_t at = 0, last_start = 0;
  for (const words::Piece& piece : uncut_) {
    const std::size_t begin = std::exchange(at, at + piece.size());
    if (piece.is_its_start && begin >= wanted) return begin;
    if (piece.is_its_start) last_start = begin;
    if (at <= wanted) continue;
    if (has_batches_) return at;
    if (last_start > 0 && wanted - last_start < start_of_text_bytes) return last_start;
    const std::string_view bytes = piece.bytes.view();
    const std::size_t line = bytes.find('\n', wanted - std::min(wanted, begin)) + 1;
    if (line == 0) continue;
    const bool is_guessed = guide_ && !plan_.spoils_guess(end_number());
    const std::size_t record = is_guessed ? guide_->guess_begin(bytes.substr(line)) : 0;
    if (record != std::string_view::npos) return begin + line + record;
  }
  return std::nullopt;
}

void SplitQueue::cut_off(std::size_t bytes) {
  Split split;
  uncut_bytes_ -= bytes;
  while (bytes > 0) {
    words::Piece& front = uncut_.front();
    split.pieces.push_back(front.take_front(std::min(bytes, front.size())));
    bytes -= split.pieces.back().size();
    if (front.size() == 0) uncut_.pop_front();
  }
  split.ends_text = uncut_.empty() ? has_source_ended_ : uncut_.front().is_its_start;
  splits_.push_back({std::move(split), nullptr});
}

// A packed file cannot be divided. A small one is not, so that it is opened once, as in a sequential run.
bool SplitQueue::is_read_whole(std::size_t text) const {
  if (seems_packed(texts(), text)) return true;
  if (text >= texts().count() || prefers_ranges_ || has_batches_ || !plan_.wants_long_ranges()) return false;
  const auto* const files = dynamic_cast<const words::CachedFiles*>(&origin().host_source());
  return files && files->is_local_file(text) && texts().bytes_of(text) <= small_file_bytes_max;
}

// If the source is reading a file that mappers read whole, and another one follows, its rest becomes the owner's split.
bool SplitQueue::begin_whole_files() {
  if (has_source_ended_ || has_source_failed_ || !is_read_whole(text_) || !is_read_whole(text_ + 1)) return false;
  std::size_t end = text_ + 1;
  while (is_read_whole(end)) ++end;
  ranges_.assign(text_ + 1, prefers_ranges_ ? texts().count() : end, 0);
  if (!prefers_ranges_) ranges_.keep_texts_whole();
  Split rest{{uncut_.begin(), uncut_.end()}, {.first = text_, .end = text_ + 1}};
  uncut_.clear();
  uncut_bytes_ = 0;
  splits_.push_back({std::move(rest), std::move(source_)});
  return true;
}

bool SplitQueue::holds_file_open() {
  if (asked_text_ == text_ || !plan_.gains_from_own_copies() || !source_->next_offset() ||
      std::ranges::any_of(uncut_, &words::Piece::is_its_start))
    return false;
  asked_text_ = text_;
  if (const auto* const files = dynamic_cast<const words::CachedFiles*>(&origin().host_source()))
    open_file_ = files->hold_open(text_);
  return open_file_ != nullptr;
}

// The ranges begin where the place in a file is known. What was read beyond that is dropped, and will be read again.
bool SplitQueue::begin_ranges() {
  if (text_ >= texts().count() || !(prefers_ranges_ || holds_file_open())) return false;
  std::size_t text = text_, bytes_before = 0;
  std::uint64_t from = 0;
  if (const auto start = std::ranges::find(uncut_, true, &words::Piece::is_its_start); start != uncut_.end()) {
    text = start->text;
    for (auto piece = uncut_.begin(); piece != start; ++piece) bytes_before += piece->size();
    if (bytes_before > 0) cut_off(bytes_before);
  } else if (const std::optional<std::uint64_t> offset = source_->next_offset()) {
    from = *offset - uncut_bytes_;
  } else {
    return false;
  }
  ranges_.assign(text, prefers_ranges_ ? texts().count() : text + 1, from);
  uncut_.clear();
  uncut_bytes_ = 0;
  source_.reset();
  return true;
}

void SplitQueue::cut_off_range(std::uint64_t bytes) {
  splits_.push_back({{.range = ranges_.take(bytes), .open_file = open_file_}, nullptr});
  if (ranges_.empty()) resume_source();
}

void SplitQueue::resume_source() {
  text_ = ranges_.end();
  source_.reset(divided_rows() ? words::retained(origin()).release() : texts().open({text_, texts().count()}, nullptr));
  has_source_ended_ = has_source_failed_ = false;
  packed_text_.reset();
  open_file_.reset();
  count_begun_texts();
}

}  // namespace m31::dataflow
