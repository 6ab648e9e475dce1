#include "runtime/execution/fibrils/host_spans.h"

#include <fmt/format.h>

#include <algorithm>

#include "runtime/execution/fibrils/fibril_spans.h"
#include "runtime/execution/inspect/row_values.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {
namespace {

constexpr std::size_t span_page_rows = 1024;
constexpr std::int64_t span_limit_max = 100'000'000;

// The result is the strings to which the rows refer.
vm::HostStatus begin_reading(vm::HostCall& call, SpanRecorder& recorder, const std::optional<Span>& root) {
  FibrilRecord& fibril = record_of(call.fibril);
  std::unique_ptr<SpanReading> reading;
  std::uint64_t missing = 0;
  {
    const DetachedSection detached(fibril, false);
    SpanRecorder::Contents recorded = recorder.contents();
    const std::uint64_t now_ns = monotonic_ns(), epoch_ns = time_of(CLOCK_REALTIME) - now_ns;
    missing = recorded.missing;
    reading = std::make_unique<SpanReading>(SpanTable(std::move(recorded), root, fibril.id, now_ns), epoch_ns);
  }
  if (missing > 0)
    vm::warn(call.fibril, fmt::format("{} spans are missing, because the recording has reached its limit; record less, "
                                      "or use `sys.spans(f, limit: N)`",
                                      missing));
  std::vector<data::Datum> strings;
  strings.reserve(reading->table.strings().size());
  for (const std::string_view text : reading->table.strings()) strings.push_back(data::Datum::of_text(text));
  fibril.extra().span_reading = std::move(reading);
  return return_value(call, data::Datum::of_items(std::move(strings)));
}

vm::HostStatus read_span_page(vm::HostCall& call) {
  std::unique_ptr<SpanReading>& reading = record_of(call.fibril).extra().span_reading;
  std::vector<data::Datum> page;
  for (; reading && page.size() < span_page_rows && reading->next_row < reading->table.rows().size();
       ++reading->next_row) {
    const SpanTable::Row& row = reading->table.rows()[reading->next_row];
    page.push_back(data::Datum::of_items(
        {int_value(row.parent), int_value(row.fibril), int_value(row.name), int_value(row.line), int_value(row.kind),
         int_value(row.node), int_value(reading->epoch_ns + row.start_ns), int_value(row.took_ns), int_value(row.bytes),
         int_value(row.error), int_value(row.cause), int_value(row.traceparent)}));
  }
  if (page.empty()) reading.reset();
  return return_value(call, data::Datum::of_items(std::move(page)));
}

vm::HostStatus end_spans(vm::HostCall& call, bool wants_rows) {
  FibrilRecord& fibril = record_of(call.fibril);
  FibrilSpans* const spans = spans_of(fibril);
  // A hook of a sandbox, or a tape, may have answered the call that begins the recording.
  if (!spans || !spans->is_in_call()) return return_value(call, data::Datum::of_items({}));
  const Span root = spans->end_call();
  const vm::HostStatus status =
      wants_rows ? begin_reading(call, *spans->recorder(), root) : return_value(call, data::Datum::of_items({}));
  FibrilSpans::forget_if_over(fibril);
  return status;
}

}  // namespace

vm::HostStatus span_operation(vm::HostCall& call, std::string_view name) {
  FibrilRecord& fibril = record_of(call.fibril);
  if (name == "sys.spansPage") return read_span_page(call);
  if (name == "sys.spansEnd") return end_spans(call, call.args[0] != 0);
  if (name == "sys.spansSoFar") {
    const std::shared_ptr<SpanRecorder>& recorder = fibril.part->session->spans;
    if (fibril.sandbox) return call.raise(ErrorKind::denied, "in a sandbox, sys.spans needs a function to record");
    if (recorder) return begin_reading(call, *recorder, std::nullopt);
    return call.raise(ErrorKind::value_error,
                      "this session is not recorded: use `sys.spans(() => ..)`, or start it with `m31sh --spans FILE`");
  }
  if (name == "sys.spansBegin") {
    const auto limit = static_cast<std::int64_t>(call.args[0]);
    if (limit < 1 || limit > span_limit_max)
      return call.raise(ErrorKind::value_error, "sys.spans: `limit` must be from 1 to 100,000,000");
    FibrilSpans::begin_call(fibril, static_cast<std::size_t>(limit));
  } else if (FibrilSpans* const spans = spans_of(fibril)) {
    spans->continue_trace(std::string(vm::text_of(call.args[0])));
  }
  return call.answer(0);
}

}  // namespace m31::runtime
