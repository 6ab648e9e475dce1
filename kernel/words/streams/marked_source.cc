#include "kernel/words/streams/marked_source.h"
#include "kernel/vm/column_source.h"
#include "kernel/vm/host.h"
#include "kernel/vm/layout.h"

#include <algorithm>

namespace m31::words {
namespace {

const SavedSource* saved_source_of(const vm::ChunkSource& source) {
  return dynamic_cast<const SavedSource*>(&source.host_source());
}

}  // namespace

bool is_followed(const vm::ChunkSource& source) {
  const SavedSource* const files = saved_source_of(source);
  return files && files->is_followed();
}

bool is_saved(const vm::ChunkSource& source) {
  const SavedSource* const files = saved_source_of(source);
  if (!files || !files->is_saved()) return false;
  return files->is_followed() ? !dynamic_cast<const MarkedSource*>(&source) : source.inputs().count() > 0;
}

bool needs_position(const vm::ChunkSource& source, const vm::Fibril& reader) {
  const auto* const decoded = dynamic_cast<const vm::ColumnSource*>(&source);
  return is_saved(decoded ? decoded->files() : source) && (!reader.host || reader.host->must_stay_savable(reader));
}

void before_flow(vm::NativeCall& call) {
  if (call.fibril.host) call.fibril.host->before_flow(call.fibril);
}

MarkedSource::MarkedSource(Counted<vm::ChunkSource> whole, StreamMark from)
    : whole_(std::move(whole)), text_(from.text), next_text_(from.text + 1), is_inside_text_(from.offset > 0) {
  if (is_followed(*whole_))
    source_ = retained(*whole_);
  else
    source_.reset(whole_->inputs().open({from.text, from.text + 1, from.offset}, nullptr));
  mark_ = std::move(from);
}

void MarkedSource::mark(std::uint64_t taken, std::string state, const ReadCounts& counts) {
  mark_ = StreamMark{text_, cut_offset_, taken, std::move(state), counts};
  if (const SavedSource* const files = saved_source_of(*whole_)) files->note_mark(cut_offset_);
}

auto MarkedSource::poll(vm::Fibril& fibril) -> State {
  while (front_.bytes.view().empty()) {
    if (cut_ != Cut::none) return State::again;
    if (!back_.bytes.view().empty()) {
      front_ = std::exchange(back_, {});
    } else if (const State state = source_->poll(fibril); state == State::ready) {
      fetch();
    } else if (state == State::end && next_text_ < whole_->inputs().count()) {
      open_rest();
    } else {
      return state;
    }
  }
  return State::ready;
}

void MarkedSource::open_rest() {
  const std::size_t count = whole_->inputs().count();
  source_.reset(whole_->inputs().open({std::exchange(next_text_, count), count}, nullptr));
  is_inside_text_ = false;
  // A source ends the last line of each file but its last.
  if (!std::exchange(ends_line_, true)) front_ = {data::Text("\n")};
}

void MarkedSource::fetch() {
  front_ = {source_->take()};
  if (!is_inside_text_) front_.begins.assign(source_->text_begins().begin(), source_->text_begins().end());
  const std::string_view bytes = front_.bytes.view();
  if (bytes.empty()) return;
  ends_line_ = bytes.ends_with('\n');
  const std::size_t last_begin = front_.begins.empty() ? 0 : front_.begins.back().offset;
  if (!front_.begins.empty()) text_ = front_.begins.back().text;
  const std::size_t line_end = bytes.rfind('\n') + 1;
  if (const auto offset = source_->next_offset(); offset && line_end > last_begin)
    split_at(line_end, Cut::in_text, *offset - (bytes.size() - line_end));
  else if (!front_.begins.empty())
    split_at(last_begin, Cut::after_text, 0);
}

void MarkedSource::split_at(std::size_t at, Cut cut, std::uint64_t offset) {
  const data::Text whole = front_.bytes;
  front_.bytes = whole.slice(0, at);
  back_ = {whole.slice(at, std::string_view::npos)};
  if (cut == Cut::after_text) {
    back_.begins.push_back({0, text_});
    front_.begins.pop_back();
  }
  cut_ = cut;
  cut_offset_ = offset;
}

}  // namespace m31::words
