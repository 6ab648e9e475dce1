// A join or `uniq` that has run out of memory reads all of its input before it gives further rows, and a join with a
// table on agents reads a batch. These functions hide that: the warnings from reading a row, and its line, are brought
// back when the row is given (share/m31/partitions.m31).
#include <algorithm>
#include <vector>

#include "kernel/dataflow/splits/effectless_host.h"
#include "kernel/formats/last_row.h"
#include "kernel/vm/warning_hold.h"
#include "kernel/words/streams/record_stream.h"

namespace m31::dataflow {
namespace {

// A ticket has the number of events before its row, and below that the row's line, or 0.
constexpr unsigned ticket_line_bits = 40;

class ReadAhead final : public words::NativeObject, public vm::WarningHold {
 public:
  void hold(std::string_view message) override {
    if (warning_count_ == kept_warnings_max || std::ranges::count(events_, message, &Event::text) > 0) return;
    events_.push_back({std::string(message), true});
    ++warning_count_;
  }

  words::RowStream* reader(const vm::Heap& heap) {
    if (!std::exchange(has_looked_, true))
      if (words::RowStream* const rows = formats::latest_reader(heap)) rows_ = words::retained(*rows);
    return rows_.get();
  }

  Slot ticket(const vm::Heap& heap) {
    const auto place = reader(heap) ? formats::place_of_row(*rows_) : std::nullopt;
    if (place && (place->file != read_.file || place->is_from_start != read_.is_from_start)) {
      read_ = *place;
      events_.push_back({read_.file, false, read_.is_from_start});
    }
    return events_.size() << ticket_line_bits | (place ? place->line : 0);
  }

  void replay(vm::Fibril& fibril, Slot ticket) {
    for (; replayed_ < std::min<std::size_t>(ticket >> ticket_line_bits, events_.size()); ++replayed_) {
      const Event& event = events_[replayed_];
      event.is_warning ? vm::warn(fibril, event.text) : void(given_ = {event.text, 0, event.is_from_start});
    }
    if (!rows_) return;
    if (!inner_) inner_ = rows_->replayed_place;
    rows_->replayed_place = given_;
    rows_->replayed_place.line = static_cast<std::int64_t>(ticket & ((Slot{1} << ticket_line_bits) - 1));
  }

  bool has_warnings() const { return warning_count_ > 0; }

  void catch_up() {
    if (inner_) rows_->replayed_place = *inner_;
  }

  words::Counted<vm::HostObject> outer;  // This one held the warnings before, unless it is null.

 private:
  struct Event {
    std::string text;  // This is a warning, or the file of the rows that follow.
    bool is_warning, is_from_start = true;
  };
  std::vector<Event> events_;
  std::size_t warning_count_ = 0, replayed_ = 0;
  bool has_looked_ = false;
  words::Counted<words::RowStream> rows_;
  words::ItemPlaces::Place read_, given_;
  std::optional<words::ItemPlaces::Place> inner_;  // An earlier stage may be replaying rows too.
};

ReadAhead& read_ahead_of(const NativeCall& call) { return *words::native_object<ReadAhead>(call.args[0]); }

NativeStatus begin_reading_ahead(NativeCall& call) {
  const Slot handle = vm::make_handle(call.heap, new ReadAhead);
  if (const Slot outer = vm::get_global(call.fibril, vm::WarningHold::symbol))
    words::native_object<ReadAhead>(handle)->outer = words::retained(*vm::as<vm::Handle>(outer)->object);
  vm::set_global(call.fibril, vm::WarningHold::symbol, call.result_type, handle);
  return done(call, handle);
}

NativeStatus end_reading_ahead(NativeCall& call) {
  vm::set_global(call.fibril, vm::WarningHold::symbol, types::basic(types::TypeKind::none), 0);
  if (vm::HostObject* const outer = read_ahead_of(call).outer.release())
    vm::set_global(call.fibril, vm::WarningHold::symbol, call.types[0], vm::make_handle(call.heap, outer));
  return done(call, 0);
}

// This ends the second form of a call (kernel/code/flows/packed_forms.h).
NativeStatus end_without_warnings(NativeCall& call) {
  const bool has_warnings = read_ahead_of(call).has_warnings();
  end_reading_ahead(call);
  return has_warnings ? call.raise(ErrorKind::value_error, "the written call has to report a warning") : done(call, 0);
}

NativeStatus reader_behind(NativeCall& call) {
  words::RowStream* const rows = read_ahead_of(call).reader(call.heap);
  return done(call, rows ? vm::make_handle(call.heap, words::retained(*rows).release()) : call.args[0]);
}

NativeStatus ticket_of_row(NativeCall& call) { return done(call, read_ahead_of(call).ticket(call.heap)); }

NativeStatus replay_row(NativeCall& call) {
  read_ahead_of(call).replay(call.fibril, call.args[1]);
  return done(call, 0);
}

NativeStatus catch_up_with_reader(NativeCall& call) {
  read_ahead_of(call).catch_up();
  return done(call, 0);
}

constexpr vm::NativeEntry read_ahead_entries[] = {{"ahead.begin", begin_reading_ahead},
                                                  {"ahead.end", end_reading_ahead},
                                                  {"ahead.reader", reader_behind},
                                                  {"ahead.ticket", ticket_of_row},
                                                  {"ahead.replay", replay_row},
                                                  {"ahead.catchUp", catch_up_with_reader},
                                                  {"ahead.endQuietly", end_without_warnings}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable read_ahead_natives;
const NativeTable read_ahead_natives = dataflow::read_ahead_entries;
}  // namespace m31::vm
