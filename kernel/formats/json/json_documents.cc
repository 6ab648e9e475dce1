#include "kernel/formats/json/json_documents.h"

#include <algorithm>
#include <utility>

namespace m31::formats {

using data::JsonExtent;

std::size_t JsonPieceEnds::find(std::string_view text, std::size_t from) {
  constexpr std::size_t line_bytes_max = std::size_t{32} << 10;
  const std::size_t end = words::LineEnds().find(text, from);
  if (end != std::string_view::npos || !cuts_lines_ || text.size() < line_bytes_max) return end;
  // Between escapes, it is enough to count the quotes.
  for (const std::size_t least = std::max(from, line_bytes_max); scanned_ < least;) {
    const std::size_t escape = std::min(text.substr(0, least).find('\\', scanned_), least);
    std::uint8_t quotes = 0;
    for (const char c : text.substr(scanned_, escape - scanned_)) quotes ^= c == '"' ? 1 : 0;
    is_in_string_ ^= quotes != 0;
    scanned_ = escape < least ? escape + 2 : least;
  }
  for (; scanned_ < text.size(); scanned_ += text[scanned_] == '\\' ? 2 : 1) {
    is_in_string_ ^= text[scanned_] == '"';
    if (text[scanned_] == ',' && !is_in_string_) return is_cut_ = true, scanned_ + 1;
  }
  return std::string_view::npos;
}

JsonDocuments::Step JsonDocuments::begin_text(vm::Fibril& fibril) {
  switch (texts_->begin(fibril)) {
    case vm::ChunkSource::State::ready:
      break;
    case vm::ChunkSource::State::wait:
      return Step::wait;
    case vm::ChunkSource::State::again:
      return Step::again;
    case vm::ChunkSource::State::end:
      return Step::end;
    case vm::ChunkSource::State::failed:
      return Step::failed;
  }
  texts_->retain();
  source_ = std::make_unique<words::RecordSource>(words::ChunkReader(texts_.get()));
  line_ = next_piece_at_ = 0;
  has_begun_text_ = true;
  return Step::some;
}

std::size_t JsonDocuments::Memory::guess_begin(std::string_view text) const {
  if (opening != '{' && opening != '[') return 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const std::size_t value = text.find_first_not_of(place != Place::outside ? " \t," : " \t", at);
    if (value == at + indent && text[value] == opening) return at;
    at = text.find('\n', at);
    if (at == std::string_view::npos) break;
  }
  return std::string_view::npos;
}

bool JsonDocuments::stops_at_cut() {
  return texts_->stops_at_cut(state_ != State::gathering && next_piece_at_ == 0 &&
                              (!source_ || source_->is_between_records()));
}

void JsonDocuments::take_over(const Memory& memory, const words::ReadCounts& counts) {
  line_ = (counts.are_absolute ? 0 : line_) + static_cast<std::uint64_t>(counts.lines);
  place_ = memory.place;
  indent_ = memory.indent;
  opening_ = memory.opening;
  source_.reset();
  if (memory.is_in_text)
    source_ = std::make_unique<words::RecordSource>(words::ChunkReader(words::retained(*texts_).release()), false);
}

// End: of the text.
JsonDocuments::Step JsonDocuments::next_line(vm::Fibril& fibril, std::int64_t& fuel) {
  const Step step = source_->next(fibril, ends_);
  if (step == Step::end) source_.reset();
  if (step == Step::too_long && state_ != State::gathering) first_line_ = line_ + (next_piece_at_ == 0 ? 1 : 0);
  if (step != Step::some) return step;
  piece_at_ = next_piece_at_;
  next_piece_at_ = ends_.is_cut() ? piece_at_ + source_->record().size() : 0;
  line_ += piece_at_ == 0 ? 1 : 0;
  fuel -= static_cast<std::int64_t>(source_->record().size() / 16 + 1);
  return step;
}

JsonDocuments::Step JsonDocuments::next(vm::Fibril& fibril, std::int64_t& fuel) {
  for (;;) {
    if (is_in_list() || !rest_.empty() || state_ >= State::found) [[unlikely]] {
      if (const std::optional<Step> step = go_on(fibril, fuel)) return *step;
      if (fuel < 0) return Step::again;
      continue;
    }
    if (!source_) {
      if (const Step step = begin_text(fibril); step != Step::some) return step;
    }
    const Step step = next_line(fibril, fuel);
    if (step == Step::end) continue;
    if (step != Step::some) return step;
    text_ = source_->record();
    const bool is_indented = text_.empty() || text_[0] <= ' ';
    const std::size_t begin = is_indented ? text_.find_first_not_of(" \t\r") : 0;
    if (begin == std::string_view::npos) continue;
    first_line_ = line_;
    bytes_before_ = piece_at_;
    indent_ = begin;
    opening_ = text_[begin];
    state_ = State::line;
    if (!opens_lists_ || text_[begin] != '[') return Step::some;
    open_list(begin);
  }
}

// What comes of the line or value at hand. Nothing: look again.
std::optional<JsonDocuments::Step> JsonDocuments::go_on(vm::Fibril& fibril, std::int64_t& fuel) {
  if (state_ == State::gathering) return gather(fibril, fuel);
  if (is_in_list()) return next_item(fibril, fuel);
  if (state_ == State::found) {
    state_ = State::value;
    return Step::some;
  }
  text_ = std::exchange(rest_, {});
  first_line_ = line_;
  bytes_before_ = rest_at_;
  state_ = State::line;
  if (opens_lists_ && text_[0] == '[') {
    open_list(0);
    return std::nullopt;
  }
  // The line may be long and hold many values: the parser gets each alone.
  return look_again() ? std::nullopt : std::optional(Step::some);
}

// Its items are what is wanted. `begin`: of text_.
void JsonDocuments::open_list(std::size_t begin) {
  place_ = Place::list_start;
  rest_ = text_.substr(begin + 1);
  rest_at_ = bytes_before_ + begin + 1;
}

// Nothing: the list has ended. If the text ends first, the parser gets nothing to read, and says so.
std::optional<JsonDocuments::Step> JsonDocuments::next_item(vm::Fibril& fibril, std::int64_t& fuel) {
  fault_ = {};
  for (;;) {
    while (!rest_.empty() && (rest_[0] == ' ' || rest_[0] == '\t' || rest_[0] == '\r' ||
                              (rest_[0] == ',' && place_ == Place::after_item))) {
      if (rest_[0] == ',') place_ = Place::after_comma;
      rest_.remove_prefix(1);
      ++rest_at_;
    }
    if (!rest_.empty()) break;
    const Step step = source_ ? next_line(fibril, fuel) : Step::end;
    if (step != Step::some && step != Step::end) return step;
    rest_at_ = piece_at_;
    if (step == Step::some) {
      rest_ = source_->record();
      if (fuel < 0) return std::nullopt;
      continue;
    }
    text_ = "";
    first_line_ = line_;
    bytes_before_ = 0;
    state_ = State::value;
    return Step::some;
  }
  if (rest_[0] == ']' && place_ != Place::after_comma) {
    if (!is_followed(rest_, 1, rest_at_)) rest_ = {};
    place_ = Place::outside;
    return std::nullopt;
  }
  if (place_ == Place::after_item) fault_ = "expected `,` or `]` after an item of the array";
  if (rest_[0] == ']' || rest_[0] == ',') fault_ = "expected an item of the array";
  place_ = Place::after_item;
  text_ = std::exchange(rest_, {});
  first_line_ = line_;
  indent_ = bytes_before_ = rest_at_;
  opening_ = text_[0];
  extent_.begin();
  std::size_t used = 0;
  const bool is_scalar = opening_ != '{' && opening_ != '[';
  if (is_scalar) used = data::json_scalar_end(text_, 0);
  const JsonExtent::Found found = used > 0 ? JsonExtent::Found::whole : extent_.follow(text_, used);
  if (found == JsonExtent::Found::open) {
    lines_.assign(text_);
    state_ = State::gathering;
    return gather(fibril, fuel);
  }
  if (found == JsonExtent::Found::whole && is_followed(text_, used, bytes_before_)) text_ = text_.substr(0, used);
  state_ = State::value;
  return Step::some;
}

bool JsonDocuments::is_followed(std::string_view line, std::size_t used, std::size_t bytes_before) {
  const std::size_t next = line.find_first_not_of(" \t\r", used);
  if (next == std::string_view::npos || (!is_in_list() && line[next] != '{' && line[next] != '[')) return false;
  rest_ = line.substr(next);
  rest_at_ = bytes_before + next;
  return true;
}

bool JsonDocuments::look_again() {
  if (state_ != State::line) return false;
  extent_.begin();
  std::size_t used = 0;
  switch (extent_.follow(text_, used)) {
    case JsonExtent::Found::malformed:
      return false;
    case JsonExtent::Found::open:
      lines_.assign(text_);
      state_ = State::gathering;
      return true;
    case JsonExtent::Found::whole:
      if (!is_followed(text_, used, bytes_before_)) return false;
      text_ = text_.substr(0, used);
      state_ = State::found;
      return true;
  }
  return false;
}

JsonDocuments::Step JsonDocuments::gather(vm::Fibril& fibril, std::int64_t& fuel) {
  for (JsonExtent::Found found = JsonExtent::Found::open; found == JsonExtent::Found::open;) {
    const Step step = next_line(fibril, fuel);
    if (step == Step::end) break;  // the parser says what is missing
    if (step != Step::some) return step;
    const std::string_view line = source_->record();
    if (lines_.size() + line.size() >= words::record_bytes_max) return Step::too_long;
    std::size_t used = 0;
    found = extent_.follow(line, used);
    const bool is_cut = found == JsonExtent::Found::whole && is_followed(line, used, piece_at_);
    lines_.append(piece_at_ == 0 ? 1 : 0, '\n') += is_cut ? line.substr(0, used) : line;
    if (found == JsonExtent::Found::open && fuel < 0) return Step::again;
  }
  text_ = lines_;
  state_ = State::value;
  return Step::some;
}

}  // namespace m31::formats
