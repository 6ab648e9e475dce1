#include "kernel/formats/json/json_documents.h"

#include <algorithm>
#include <utility>

namespace m31::formats {

using data::JsonExtent;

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
  line_ = 0;
  has_begun_text_ = true;
  return Step::some;
}

std::size_t JsonDocuments::Memory::guess_begin(std::string_view text) const {
  if (opening != '{' && opening != '[') return 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const std::size_t value = text.find_first_not_of(is_in_list ? " \t," : " \t", at);
    if (value == at + indent && text[value] == opening) return at;
    at = text.find('\n', at);
    if (at == std::string_view::npos) break;
  }
  return std::string_view::npos;
}

bool JsonDocuments::stops_at_cut() {
  return texts_->stops_at_cut(state_ != State::gathering && (!source_ || source_->is_between_records()));
}

void JsonDocuments::take_over(const Memory& memory, const words::ReadCounts& counts) {
  line_ = (counts.are_absolute ? 0 : line_) + static_cast<std::uint64_t>(counts.lines);
  is_in_list_ = memory.is_in_list;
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
  if (step == Step::too_long && state_ != State::gathering) first_line_ = line_ + 1;
  if (step != Step::some) return step;
  ++line_;
  fuel -= static_cast<std::int64_t>(source_->record().size() / 16 + 1);
  return step;
}

JsonDocuments::Step JsonDocuments::next(vm::Fibril& fibril, std::int64_t& fuel) {
  for (;;) {
    if (is_in_list_ || !rest_.empty() || state_ >= State::found) [[unlikely]] {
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
    bytes_before_ = 0;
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
  if (is_in_list_) return next_item(fibril, fuel);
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
  is_in_list_ = true;
  rest_ = text_.substr(begin + 1);
  rest_at_ = bytes_before_ + begin + 1;
}

// Nothing: the list has ended. What stands between its items is passed over. That it ends is the parser's business too:
// it gets nothing to read where it does not.
std::optional<JsonDocuments::Step> JsonDocuments::next_item(vm::Fibril& fibril, std::int64_t& fuel) {
  for (;;) {
    const std::size_t blanks = std::min(rest_.find_first_not_of(" \t\r,"), rest_.size());
    rest_.remove_prefix(blanks);
    rest_at_ += blanks;
    if (!rest_.empty()) break;
    const Step step = next_line(fibril, fuel);
    if (step != Step::some && step != Step::end) return step;
    rest_at_ = 0;
    if (step == Step::some) {
      rest_ = source_->record();
      continue;
    }
    text_ = "";
    first_line_ = line_;
    bytes_before_ = 0;
    state_ = State::value;
    return Step::some;
  }
  if (rest_[0] == ']') {
    if (!is_followed(rest_, 1, rest_at_)) rest_ = {};
    is_in_list_ = false;
    return std::nullopt;
  }
  text_ = std::exchange(rest_, {});
  first_line_ = line_;
  indent_ = bytes_before_ = rest_at_;
  opening_ = text_[0];
  extent_.begin();
  std::size_t used = 0;
  const JsonExtent::Found found = extent_.follow(text_, used);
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
  if (next == std::string_view::npos || (!is_in_list_ && line[next] != '{' && line[next] != '[')) return false;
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
    const bool is_cut = found == JsonExtent::Found::whole && is_followed(line, used, 0);
    (lines_ += '\n') += is_cut ? line.substr(0, used) : line;
    if (found == JsonExtent::Found::open && fuel < 0) return Step::again;
  }
  text_ = lines_;
  state_ = State::value;
  return Step::some;
}

}  // namespace m31::formats
