#include "runtime/execution/fibrils/fibril_spans.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "kernel/vm/held.h"
#include "kernel/vm/look.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/execution/fibrils/wait_name.h"
#include "runtime/isolation/recording/function_names.h"

namespace m31::runtime {
namespace {

// Between two slices of one fibril, the processor looks at its messages and timers. That is not a wait in the queue.
constexpr std::uint64_t slice_gap_ns_max = 50'000;

std::size_t own_buffer() { return this_home ? this_home->index() : SpanRecorder::shared_buffer; }

// Returns "" if the instruction is not in the user's code.
std::string users_line_at(const code::FnCode& code, std::uint32_t pc) {
  std::string line;
  code::for_each_function_at(code, pc, [&](const core::FnInstance& function, std::uint32_t offset) {
    if (line.empty() && !function.is_hidden && is_users(function))
      line = fmt::format("{}:{}", function.source->name(), code::line_of(function, offset));
  });
  return line;
}

}  // namespace

FibrilSpans::FibrilSpans(FibrilRecord& fibril, std::shared_ptr<SpanRecorder> recorder)
    : fibril_(fibril), recorder_(std::move(recorder)), id_(fibril.id) {
  name_ = fibril.is_root ? recorder_->label("main")
          : !given_name_of(fibril).empty()
              ? recorder_->label(fibril.extra_->name)
              : recorder_->cached_label(own_buffer(), fibril.instance, [&] { return work_name_for(*fibril.instance); });
  phase_ = span(SpanKind::queued, monotonic_ns(), 0);
}

FibrilSpans::~FibrilSpans() {
  const std::uint64_t now_ns = monotonic_ns();
  if (phase_.kind != SpanKind::queued) end_phase(now_ns);
  Span end = span(SpanKind::fibril_end, now_ns, now_ns);
  end.error = error_;
  if (has_own_span_) recorder_->add(own_buffer(), end);
  if (owns_recorder_) recorder_->close();
}

void FibrilSpans::record_new(FibrilRecord& fibril, std::shared_ptr<SpanRecorder> recorder, FibrilSpans* parent) {
  auto made = std::make_unique<FibrilSpans>(fibril, std::move(recorder));
  Span own = made->span(SpanKind::fibril, made->phase_.start_ns, made->phase_.start_ns);
  if (parent) {
    parent->note_line();
    own.line = made->line_ = made->phase_.line = parent->line_;
    own.subject = parent->id_;
    own.number = std::exchange(parent->next_traceparent_, 0);
  }
  made->has_own_span_ = made->recorder_->add(own_buffer(), own);
  if (!made->has_own_span_ && parent) made->id_ = made->phase_.fibril = parent->id_;
  fibril.extra().spans = std::move(made);
  fibril.is_recorded = true;
}

void FibrilSpans::begin_call(FibrilRecord& fibril, std::size_t limit) {
  forget_if_over(fibril);
  if (!fibril.is_recorded) {
    auto recorder = std::make_shared<SpanRecorder>(limit, fibril.sandbox ? hold(*fibril.sandbox) : nullptr);
    fibril.extra().spans = std::make_unique<FibrilSpans>(fibril, std::move(recorder));
    fibril.extra_->spans->owns_recorder_ = fibril.is_recorded = true;
  }
  FibrilSpans& spans = *fibril.extra_->spans;
  const std::uint64_t now_ns = monotonic_ns();
  if (spans.phase_.kind == SpanKind::turn) spans.end_phase(now_ns);
  spans.note_line();
  spans.phase_ = spans.span(SpanKind::turn, now_ns, 0);
  spans.calls_.push_back(spans.span(SpanKind::fibril, now_ns, now_ns));
}

Span FibrilSpans::end_call() {
  const std::uint64_t now_ns = monotonic_ns();
  end_phase(now_ns);
  phase_ = span(SpanKind::turn, now_ns, 0);
  const Span root = calls_.back();
  calls_.pop_back();
  return root;
}

void FibrilSpans::forget_if_over(FibrilRecord& fibril) {
  const FibrilSpans* const spans = spans_of(fibril);
  if (!spans || spans->is_in_call() || !(spans->owns_recorder_ || spans->recorder_->is_closed())) return;
  fibril.is_recorded = false;
  fibril.extra_->spans.reset();
}

Span FibrilSpans::span(SpanKind kind, std::uint64_t start_ns, std::uint64_t end_ns) const {
  return {.start_ns = start_ns, .end_ns = end_ns, .fibril = id_, .name = name_, .line = line_, .kind = kind};
}

Span FibrilSpans::span_here(std::string_view name) {
  note_line();
  Span made = span(SpanKind::split, 0, 0);
  made.name = recorder_->label(name);
  return made;
}

SpanLabel FibrilSpans::line_at(const code::FnCode& code, std::uint32_t pc) {
  const void* const instruction = code.instructions.data() + pc;
  for (const KnownLine& known : known_lines_)
    if (known.instruction == instruction) return known.line;
  const SpanLabel line = recorder_->cached_label(own_buffer(), instruction, [&] { return users_line_at(code, pc); });
  known_lines_[next_known_line_++ % known_lines_.size()] = {instruction, line};
  return line;
}

void FibrilSpans::note_line() {
  const auto find_line = [](void* self, const code::FnCode& code, std::uint32_t pc) {
    auto& spans = *static_cast<FibrilSpans*>(self);
    const SpanLabel line = spans.line_at(code, pc);
    // The home of a channel may be reading the line, which the fibril has noted before it began to wait there.
    if (line != 0 && line != spans.line_) spans.line_ = line;
    return line != 0;
  };
  vm::find_frame(*fibril_.vm, find_line, this);
}

SpanLabel FibrilSpans::label_of_error(vm::Slot error) const {
  return recorder_->label(types::show(vm::held(error).type));
}

void FibrilSpans::end_phase(std::uint64_t now_ns) {
  phase_.end_ns = std::max(now_ns, phase_.start_ns);
  const std::uint64_t yielded_ns = std::exchange(yielded_ns_, 0);
  if (yielded_ns != 0 && phase_.kind == SpanKind::turn &&
      recorder_->extend_turn(own_buffer(), id_, yielded_ns, phase_.end_ns))
    return;
  recorder_->add(own_buffer(), phase_);
}

void FibrilSpans::runs() {
  const std::uint64_t now_ns = monotonic_ns();
  if (phase_.kind != SpanKind::queued) wakes();
  if (yielded_ns_ == 0 || now_ns > yielded_ns_ + slice_gap_ns_max) end_phase(std::max(now_ns, phase_.start_ns));
  phase_ = span(SpanKind::turn, std::max(now_ns, phase_.start_ns), 0);
}

void FibrilSpans::stops(vm::RunStatus status) {
  const std::uint64_t now_ns = monotonic_ns();
  end_phase(now_ns);
  if (status == vm::RunStatus::blocked) note_line();
  phase_ = span(SpanKind::queued, now_ns, 0);
  if (status == vm::RunStatus::yielded) yielded_ns_ = now_ns;
  if (status == vm::RunStatus::blocked) begin_wait();
}

void FibrilSpans::begin_wait() {
  const std::string_view reason = wait_name_of(fibril_);
  if (reason.empty()) return;
  const bool is_call = fibril_.state == FibrilState::calling || fibril_.state == FibrilState::flushing;
  phase_.kind = is_call ? SpanKind::call : SpanKind::wait;
  if (fibril_.state == FibrilState::at_channel)
    phase_.subject = fibril_.waiter.channel->id();
  else
    phase_.name = recorder_->cached_label(own_buffer(), reason.data(), [&] { return reason; });
}

void FibrilSpans::wakes(vm::Slot error) {
  if (phase_.kind != SpanKind::wait && phase_.kind != SpanKind::call) return;
  const std::uint64_t now_ns = monotonic_ns();
  if (error != 0 && phase_.kind == SpanKind::call) phase_.error = label_of_error(error);
  end_phase(now_ns);
  phase_ = span(SpanKind::queued, now_ns, 0);
}

void FibrilSpans::ran_away(const AwayTurn& turn) {
  end_phase(turn.left_ns);
  const SpanLabel node = recorder_->label(turn.node);
  const auto add = [&](SpanKind kind, std::uint64_t start_ns, std::uint64_t end_ns, std::size_t bytes) {
    Span part = span(kind, start_ns, end_ns);
    part.node = node;
    part.subject = bytes;
    recorder_->add(own_buffer(), part);
  };
  const std::uint64_t began_ns = turn.began_ns(), ended_ns = began_ns + turn.elapsed_ns;
  add(SpanKind::transfer, turn.left_ns, began_ns, turn.sent_bytes);
  add(SpanKind::turn, began_ns, ended_ns, 0);
  add(SpanKind::transfer, ended_ns, turn.back_ns, turn.received_bytes);
  phase_ = span(SpanKind::queued, turn.back_ns, 0);
}

void FibrilSpans::came_back_unchanged(const AwayTurn& turn, std::string_view why, bool is_lost) {
  end_phase(turn.left_ns);
  Span wasted = span(is_lost ? SpanKind::lost : SpanKind::transfer, turn.left_ns, turn.back_ns);
  wasted.node = recorder_->label(turn.node);
  wasted.error = recorder_->label(why);
  wasted.subject = turn.sent_bytes;
  recorder_->add(own_buffer(), wasted);
  phase_ = span(SpanKind::queued, turn.back_ns, 0);
}

void FibrilSpans::passed_message(SpanKind kind, const Channel& channel, std::uint32_t number) const {
  const std::uint64_t now_ns = monotonic_ns();
  Span message = span(kind, now_ns, now_ns);
  message.subject = channel.id();
  message.number = number;
  recorder_->add(own_buffer(), message);
}

void FibrilSpans::sends_last_message(const Channel& channel) const {
  const std::uint64_t now_ns = monotonic_ns();
  Span message = span(SpanKind::send, now_ns, now_ns);
  message.subject = channel.id();
  message.is_last_message = true;
  recorder_->add(own_buffer(), message);
}

void FibrilSpans::continue_trace(std::string traceparent) {
  next_traceparent_ = recorder_->add_traceparent(std::move(traceparent));
}

}  // namespace m31::runtime
