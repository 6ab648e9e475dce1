#include "runtime/execution/turns/turn_host.h"

#include <algorithm>

#include "kernel/vm/fibril.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/cluster/wire/value_codec.h"
#include "runtime/drivers/lineage/record.h"
#include "store/files/file_record.h"

namespace m31::runtime {

namespace {
constexpr std::size_t turn_warnings_max = 100;  // more than a cell shows
constexpr std::size_t traced_bytes_max = std::size_t{1} << 20;
}  // namespace

TurnHost::TurnHost(const TurnOrder& order, std::function<bool()> is_to_end, AskNode ask_node)
    : order_(order),
      is_to_end_(std::move(is_to_end)),
      ask_node_(std::move(ask_node)),
      began_ns_(monotonic_ns()),
      proxies_(order.handles.size()),
      own_writes_{order.calls} {
  for (std::size_t i = 0; i < proxies_.size(); ++i) {
    proxies_[i].handle = order.handles[i];
    proxies_[i].released = &released_proxies_;
    handles_.push_back(&proxies_[i]);
  }
}

vm::About TurnHost::Proxy::about() const {
  vm::About about;
  about.labels.reserve(handle.labels.size());
  for (const std::string& label : handle.labels) about.labels.emplace_back(label, "");
  return about;
}

std::uint64_t TurnHost::read_ticks() { return last_ticks_ns_ = ticks_at(monotonic_ns()); }

void TurnHost::put_effects(TurnResult& result) {
  result.warnings = std::move(warnings_);
  result.reads = std::move(reads_);
  result.trace_events = std::move(trace_events_);
  result.last_ticks_ns = last_ticks_ns_;
}

vm::HostStatus TurnHost::parent(vm::HostCall& call, bool receiver) {
  if (!order_.has_parent || handles_.size() < 2) return vm::HostStatus::blocked;
  handles_[receiver]->retain();
  return call.answer(vm::make_handle(vm::heap_of(call.fibril), handles_[receiver]));
}

vm::HostStatus TurnHost::operation(vm::HostCall& call, std::string_view name, TurnWrites& writes) {
  const std::optional<vm::Slot> value = answer(call, name, writes);
  if (!value) return vm::HostStatus::blocked;
  return call.answer(*value);
}

// When the buffer is full, the turn ends, and the coordinator takes this report like any other call.
std::optional<vm::Slot> TurnHost::buffer_trace_event(const vm::HostCall& call, std::string_view name) {
  if (traced_bytes_ >= traced_bytes_max) return std::nullopt;
  auto event = trace_event_of(call, name, ticks_at(monotonic_ns()));
  if (!event) return std::nullopt;
  traced_bytes_ += sizeof(TraceEvent) + event->text.size();
  trace_events_.push_back(std::move(*event));
  return 0;
}

std::optional<vm::Slot> TurnHost::answer(vm::HostCall& call, std::string_view name, TurnWrites& writes) {
  if (name.starts_with("trace.")) return buffer_trace_event(call, name);
  if (writes.calls == WorkerCalls::none) return std::nullopt;
  if (is_bufferable(name)) {
    if (writes.calls < WorkerCalls::writes || !call.result_unused) return std::nullopt;
    if (!writes.buffer) writes.buffer = std::make_unique<WriteBuffer>();
    if (writes.buffer->is_full()) return std::nullopt;
    if (writes.empty()) writes.first_line = vm::trace(call.fibril).front().line;
    buffer_write(*writes.buffer, call, name);
    return 0;
  }
  if (name == "fs.flush" && writes.calls == WorkerCalls::empty_flush && writes.empty()) return 0;
  if (name == "clock.ticks") return read_ticks();
  if (name == "clock.now") return order_.now_ns + (read_ticks() - order_.ticks_ns);
  if (name == "random.float") return vm::slot_of_float(random_fraction());
  if (name == "random.int" && static_cast<std::int64_t>(call.args[0]) < static_cast<std::int64_t>(call.args[1]))
    return call.args[0] + random_below(call.args[1] - call.args[0]);
  // Buffered writes are flushed before each call of a driver, and only the coordinator can do that.
  return writes.empty() ? ask_node(call, name) : std::nullopt;
}

std::optional<vm::Slot> TurnHost::ask_node(vm::HostCall& call, std::string_view name) {
  const auto question = turn_call_of(call, name, order_.node_calls);
  Reply reply = data::Datum();
  if (!question || !ValueReader(ask_node_(*question)).read(*reply)) return std::nullopt;
  if (question->kind == TurnCall::Kind::read_file || question->kind == TurnCall::Kind::fetch)
    note_read(call.fibril, *question, reply->text.view());
  return vm::build(vm::heap_of(call.fibril), call.result_type, *reply);
}

void TurnHost::note_read(const vm::Fibril& fibril, const TurnCall& call, std::string_view contents) {
  constexpr std::size_t sites_max = 100;
  std::vector<TurnReads::Frame> frames;
  for (const vm::FrameInfo& frame : vm::trace(fibril)) {
    const std::string& code = frame.code->instance->identity;
    const bool continues = !frames.empty() && frames.back().pc == frame.pc && frames.back().code == code;
    const std::size_t inlined = continues ? (frames.back().inlined + 1) % vm::told({{frame.code, frame.pc}}).size() : 0;
    frames.push_back({code, frame.pc, static_cast<std::uint32_t>(inlined)});
  }
  if (reads_.size() >= sites_max) frames.clear();  // A read without a place counts for every write.
  auto site = std::ranges::find(reads_, frames, &TurnReads::frames);
  if (site == reads_.end()) site = reads_.insert(site, {std::move(frames)});
  site->has_more = site->reads.size() == lineage::inputs_max;
  if (site->has_more) return;
  TurnReads::Read& read = site->reads.emplace_back(TurnReads::Read{.name = call.texts[0]});
  if (call.kind != TurnCall::Kind::read_file) return;
  store::FileHash hash;
  hash.add(contents);
  const auto bytes = hash.end();
  read.hash.assign(bytes.begin(), bytes.end());
}

void TurnHost::warn(const vm::Fibril&, std::string_view message) {
  if (warnings_.size() < turn_warnings_max && std::ranges::find(warnings_, message) == warnings_.end())
    warnings_.emplace_back(message);
}

}  // namespace m31::runtime
