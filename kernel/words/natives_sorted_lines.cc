// Merges or compares two sorted streams of lines, as `sort -m` and `comm` do. share/m31/sorted_lines.m31 has the
// general form, which this one has to equal.
#include <fmt/format.h>

#include "kernel/words/streams/line_stage.h"
#include "kernel/words/streams/marked_source.h"

namespace m31::words {
namespace {

class SortedLines final : public LineStage {
 public:
  SortedLines(TextStream& left, TextStream& right, std::string_view function)
      : LineStage(left),
        right_(right.use(), right.stages()),
        function_(function),
        merges_(function == "mergeSorted"),
        keeps_pairs_(function == "intersectSorted") {}

  State poll(vm::Fibril& fibril) override {
    for (std::int64_t fuel = fuel_per_poll; disorder_.empty();) {
      // Even lines that are too late for the result are read, since their disorder would make it wrong.
      if (sides_[0].has_ended && sides_[1].has_ended) return state_after(Pull::end);
      Side& side = sides_[sides_[0].is_due ? 0 : 1];
      if (!side.is_due) {
        compare();
        continue;
      }
      if (!may_pull(side.stream)) return State::ready;
      pulled_last_ = &side.stream;
      const Pull pulled = side.stream.pull(fibril, fuel);
      if (pulled != Pull::item && pulled != Pull::end) return state_after(pulled);
      side.is_due = false;
      side.has_ended = pulled == Pull::end;
      if (!side.has_ended) check_order(side);
    }
    return output().empty() ? State::failed : State::ready;
  }

  vm::SourceFailure failure() const override {
    return disorder_.empty() ? pulled_last_->failure() : vm::SourceFailure{disorder_, ErrorKind::value_error};
  }
  std::string_view file_name() const override { return {}; }
  std::string plan() const override { return function_ + " of two streams, which keeps one line of each"; }

 private:
  struct Side {
    TextStream& stream;
    std::string_view name;
    std::string_view line;
    std::string last_at_hand;  // The stream does not keep this line beyond its next pull.
    bool is_due = true, has_ended = false;
  };

  void check_order(Side& side) {
    if (side.stream.item() < side.line) [[unlikely]]
      disorder_ = fmt::format(
          "{}: the {} input is not sorted, because its item {} is smaller than the one before it: add `| sort`, or "
          "sort a file with `LC_ALL=C sort`",
          function_, side.name, side.stream.pulled());
    side.line = side.stream.item();
    if (!side.stream.has_more_at_hand()) side.line = side.last_at_hand = side.line;
  }

  void compare() {
    auto& [left, right] = sides_;
    const int order = left.has_ended ? 1 : right.has_ended ? -1 : left.line.compare(right.line);
    left.is_due = order <= 0;
    right.is_due = merges_ ? order > 0 : order >= 0;
    if (merges_ || (keeps_pairs_ ? order == 0 : order < 0)) put(left.is_due ? left.line : right.line);
  }

  TextStream right_;
  const std::string function_;
  const bool merges_, keeps_pairs_;
  Side sides_[2] = {{input(), "first"}, {right_, "second"}};
  const TextStream* pulled_last_ = &right_;
  std::string disorder_;
};

// Returns whether the stream is unread, and no function of the program makes its lines.
NativeStatus has_native_lines(NativeCall& call) {
  const auto* const handle = vm::as<vm::Handle>(call.args[0]);
  if ((handle->header & vm::flag_ref_items) || handle->object->items()) return done(call, 0);
  const TextStream* const stream = TextStream::behind(call.args[0]);
  return done(call, stream && stream->can_use() && !needs_position(*stream->source(), call.fibril));
}

// args: two such streams, and the name of the function.
NativeStatus combine_sorted_lines(NativeCall& call) {
  TextStream* const left = unused_stream(call, 0);
  if (!left) return NativeStatus::raised;
  TextStream first(left->use(), left->stages());
  TextStream* const second = unused_stream(call, 1);
  if (!second) return NativeStatus::raised;
  ChunkReader lines(new SortedLines(first, *second, vm::text_of(call.args[2])));
  return done(call, vm::make_handle(call.heap, new TextStream(std::move(lines), {Stage::lines})));
}

constexpr vm::NativeEntry sorted_line_entries[] = {{"sorted.areLines", has_native_lines},
                                                   {"sorted.combine", combine_sorted_lines}};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable sorted_line_natives;
const NativeTable sorted_line_natives = words::sorted_line_entries;
}  // namespace m31::vm
