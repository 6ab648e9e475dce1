// `column` returns some fields of each line, as a stream of lines again.
#include "kernel/words/streams/line_stage.h"
#include "kernel/words/streams/record_stream.h"
#include "kernel/words/streams/text_stage.h"
#include "kernel/words/text/item_limit.h"
#include "kernel/words/text/line_fields.h"

namespace m31::words {
namespace {

class ColumnSource final : public LineStage {
 public:
  ColumnSource(TextStream& stream, const std::vector<std::size_t>& numbers, const std::string& separator)
      : LineStage(stream), fields_(numbers, separator), glue_(separator.empty() ? " " : separator) {}

  State poll(vm::Fibril& fibril) override {
    const bool may_have_newlines = input().source()->items() != nullptr;
    for (std::int64_t fuel = fuel_per_poll; may_pull(input());) {
      if (const Pull pulled = input().pull(fibril, fuel); pulled != Pull::item) return state_after(pulled);
      std::string_view rest = input().item();
      for (std::size_t end = 0; may_have_newlines && (end = rest.find('\n')) != rest.npos; rest.remove_prefix(end + 1))
        take_line(rest.substr(0, end));
      take_line(rest);
    }
    return State::ready;
  }

 private:
  void take_line(std::string_view line) {
    for (bool is_first = true; const std::string_view field : fields_.of(line)) {
      if (!std::exchange(is_first, false)) output().append(glue_);
      expect_item(output().size() + field.size());
      output().append(field);
    }
    end_line();
  }

  LineFields fields_;
  const std::string glue_;
};

// args: the text, a number or a list of them, and perhaps a separator.
template <bool of_text>
NativeStatus column(NativeCall& call) {
  const std::span<const Slot> given = call.types[1]->is_ref ? items_in(call.args[1]) : std::span<const Slot>(&call.args[1], 1);
  const std::vector<std::size_t> numbers(given.begin(), given.end());
  if (numbers.empty()) return call.raise(ErrorKind::value_error, "column: the list of fields is empty; write `column([0, 2])`");
  if (std::ranges::max(numbers) > INT64_MAX) return call.raise(ErrorKind::value_error, "columns are counted from 0");
  const std::string separator(call.arg_count > 2 ? vm::text_of(call.args[2]) : "");
  if (call.arg_count > 2 && (separator.empty() || separator.contains('\n')))
    return call.raise(ErrorKind::value_error, "column: the separator is empty or has a newline; leave it out to split at white space");
  const auto column_of = [&](TextStream& lines) {
    return new TextStream(ChunkReader(new ColumnSource(lines, numbers, separator)), {Stage::lines});
  };
  if constexpr (of_text) {
    TextStream lines(reader_of(counted_text(call.args[0])), {Stage::lines});
    return done(call, vm::make_handle(call.heap, column_of(lines)));
  } else {
    TextStream* const stream = unused_stream(call);
    return stream ? done(call, vm::make_stream_over(call.heap, call.args[0], column_of(*stream))) : NativeStatus::raised;
  }
}

constexpr vm::NativeEntry column_entries[] = {{"column.stream", recorded<column<false>>}, {"column.text", column<true>}};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable column_natives;
const NativeTable column_natives = words::column_entries;
}  // namespace m31::vm
