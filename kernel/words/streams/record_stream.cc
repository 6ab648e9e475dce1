#include "kernel/words/streams/marked_source.h"
#include "kernel/words/streams/record_stream.h"

#include <cstring>

#include "kernel/vm/environment.h"
#include "kernel/words/streams/run_report.h"

namespace m31::words {

// A checkpoint does not save a loan.
bool RowStream::begin_narrowing(const vm::Fibril& fibril) {
  if (lent_in_cell_ && (!can_read_all_later() || needs_position(texts().source(), fibril))) return false;
  return !std::exchange(is_narrowed_, true);
}

void RowStream::lend(vm::Fibril& fibril) {
  restore_fields(fibril);
  if (!is_narrowed_) lent_in_cell_ = vm::cell_of_main(fibril);
  is_loan_over_ = false;
}

void RowStream::restore_fields(vm::Fibril& fibril) {
  if (!lent_in_cell_ || (!is_loan_over_ && lent_in_cell_ == vm::cell_of_main(fibril))) return;
  lent_in_cell_.reset();
  if (std::exchange(is_narrowed_, false)) read_all();
}

void RowStream::begin_reading(vm::Fibril& fibril) {
  restore_fields(fibril);
  if (RunReport* const report = RunReport::of(fibril)) report->add(*this);
  mapped_taken = 0;
  extended_type = nullptr;   // The stages of a flow that is split run once for each segment.
  use.has_ended |= texts().has_ended() && !use.is_at_item;   // Some readers take whole blocks.
  use.begin(fibril, texts().is_single() ? file_name() : std::string_view(), "row");
  if (texts().has_cuts() || !is_saved(texts().source())) return;
  const Counted<MarkedSource> marked(new MarkedSource(retained(texts().source()), texts().last_fetched()));
  mark_positions_in(*marked);
}

void RowStream::mark_positions_in(MarkedSource& source) {
  texts().mark_cuts_of(source, [this, &source] { source.mark(use.taken - to_skip_, state()->encode(), counts()); });
}

NativeStatus RowStream::skip_rows(NativeCall& call) {
  Slot args[2] = {}, row = 0;
  NativeCall own{call.fibril, call.heap, args, 2, call.types, call.result_type, &row, call.fuel};
  NativeStatus status = NativeStatus::done;
  is_skipping_ = true;
  while (to_skip_ > 0 && status == NativeStatus::done) {
    status = next(own);
    if (status == NativeStatus::done) to_skip_ = args[1] ? to_skip_ - 1 : 0;
    if (status == NativeStatus::done && to_skip_ > 0 && call.fuel < 0) status = NativeStatus::again;
  }
  is_skipping_ = false;
  return status;
}

std::size_t LineEnds::find(std::string_view text, std::size_t from) {
  const void* end = std::memchr(text.data() + from, '\n', text.size() - from);
  return end ? static_cast<std::size_t>(static_cast<const char*>(end) - text.data()) + 1 : std::string_view::npos;
}

RecordSource::Step RecordSource::give(std::string_view record, std::size_t taken) {
  taken_ = taken;
  if (record.ends_with('\n')) record.remove_suffix(1);
  if (record.ends_with('\r')) record.remove_suffix(1);
  if (first_ && record.starts_with("\xef\xbb\xbf")) record.remove_prefix(3);
  first_ = false;
  record_ = record;
  return Step::some;
}

RecordSource::Step RecordSource::next(vm::Fibril& fibril, RecordEnds& ends) {
  reader_.advance(taken_);
  taken_ = 0;
  if (carried_given_) {
    carried_.clear();
    carried_given_ = false;
  }
  if (carried_.empty()) ends.begin();
  for (;;) {
    if (ended_) return Step::end;
    switch (reader_.next(fibril)) {
      case ChunkReader::Step::some: break;
      case ChunkReader::Step::wait: return Step::wait;
      case ChunkReader::Step::again: return Step::again;
      case ChunkReader::Step::failed: return Step::failed;
      case ChunkReader::Step::text_end: {            // an item is a line
        reader_.end_text();
        const std::size_t before = carried_.size();
        if (before == record_bytes_max) return Step::too_long;
        carried_ += '\n';
        if (ends.find(carried_, before) == std::string_view::npos) continue;
        carried_given_ = true;
        return give(carried_, 0);
      }
      case ChunkReader::Step::end:
        ended_ = true;
        if (carried_.empty()) return Step::end;
        carried_given_ = true;
        return give(carried_, 0);
    }
    const std::string_view left = reader_.left();
    if (carried_.empty()) {
      const std::size_t size = ends.find(left, 0);
      if (size != std::string_view::npos) return give(left.substr(0, size), size);
      if (left.size() > record_bytes_max) return Step::too_long;
      carried_ = left;
    } else {
      // Only what is new is looked at, and only the record's own part of it is copied.
      const std::size_t before = carried_.size();
      constexpr std::size_t step_bytes = 64 << 10;
      const std::string_view more = left.substr(0, step_bytes);
      if (before + more.size() > record_bytes_max) return Step::too_long;
      carried_ += more;
      const std::size_t size = ends.find(carried_, before);
      if (size != std::string_view::npos) {
        carried_.resize(size);
        carried_given_ = true;
        return give(carried_, size - before);
      }
      reader_.advance(more.size());
      continue;
    }
    reader_.advance(left.size());
  }
}

TextStream* untouched_stream(NativeCall& call, std::string_view word) {
  TextStream* const stream = TextStream::behind(call.args[0]);
  if (!stream) {
    call.raise(ErrorKind::type_error, "this is not a stream of text");
    return nullptr;
  }
  if (!stream->can_use()) {
    call.raise(ErrorKind::value_error, "this stream was used before: a stream can be used only once");
    return nullptr;
  }
  const std::vector<Stage>& stages = stream->stages();
  if (!stages.empty() && (stages.size() != 1 || stages[0] != Stage::lines)) {
    call.raise(ErrorKind::value_error, std::string(word) + " reads the unmodified text: put it first, before functions that change the lines");
    return nullptr;
  }
  return stream;
}

}  // namespace m31::words
