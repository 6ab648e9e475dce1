#include "runtime/execution/fibrils/unreceived.h"

#include <algorithm>
#include <utility>

#include "kernel/vm/look.h"
#include "runtime/execution/channels/channel.h"
#include "runtime/execution/channels/message_copy.h"
#include "runtime/execution/inspect/error_report.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

namespace {

constexpr std::size_t headline_bytes_max = 4000;
constexpr std::uint64_t second_ns = 1'000'000'000;

// Of a large value only what is shown of it is read.
std::string headline_of(vm::Fibril& vm, vm::Slot error) {
  const types::Type* any = types::basic(types::TypeKind::any);
  if (vm::is_large(vm::heap_of(vm), error)) return "raised " + vm::glimpse(any, error, headline_bytes_max);
  std::string line = headline(vm::read(any, error));
  if (line.size() <= headline_bytes_max) return line;
  std::size_t end = headline_bytes_max;
  while (end > 0 && (static_cast<unsigned char>(line[end]) & 0xC0) == 0x80) --end;
  return line.substr(0, end) + "..";
}

}  // namespace

// ------------------------------------------------------------------------------------ any thread

ErrorOrigin::ErrorOrigin(std::shared_ptr<UnreceivedErrors> errors, LostError told)
    : errors_(std::move(errors)), told_(std::move(told)) {}

void ErrorOrigin::drop() {
  if (count_.fetch_sub(1, std::memory_order_acq_rel) > 1) return;
  errors_->lose(*this);
  delete this;
}

std::vector<vm::FrameInfo> ErrorOrigin::receive() {
  errors_->forget(*this);
  return std::move(told_.raised_at);
}

void UnreceivedErrors::expect(ErrorOrigin& origin, const Channel* on) {
  const std::lock_guard lock(mutex_);
  origin.channel_id_ = on ? on->id() : 0;
  if (home_ && !(on && on->is_excused.load(std::memory_order_relaxed))) expected_.insert(&origin);
}

void UnreceivedErrors::excuse(std::span<Channel* const> channels) {
  const std::lock_guard lock(mutex_);
  std::unordered_set<std::uint64_t> ids;
  for (Channel* channel : channels) {
    channel->is_excused.store(true, std::memory_order_relaxed);
    if (!expected_.empty()) ids.insert(channel->id());
  }
  std::erase_if(expected_, [&](const ErrorOrigin* origin) { return ids.contains(origin->channel_id_); });
}

void UnreceivedErrors::forget(ErrorOrigin& origin) {
  const std::lock_guard lock(mutex_);
  expected_.erase(&origin);
}

std::string UnreceivedErrors::any_expected() {
  const std::lock_guard lock(mutex_);
  if (expected_.empty()) return {};
  const LostError& error = (*expected_.begin())->told_;
  return error.is_muted ? "a fibril in a sandbox has failed" : error.headline;
}

void UnreceivedErrors::lose(ErrorOrigin& origin) {
  const std::lock_guard lock(mutex_);
  if (expected_.erase(&origin) == 0) return;
  lost_.push_back(std::move(origin.told_));
  has_some_.store(true, std::memory_order_release);
  home_->interrupt();
}

// -------------------------------------------------------------------------------------- the home

void UnreceivedErrors::close() {
  const std::lock_guard lock(mutex_);
  home_ = nullptr;
  expected_.clear();
  lost_.clear();
}

void UnreceivedErrors::tell(SessionState& session, std::uint64_t now_ns) {
  if (!has_some()) [[likely]]
    return;
  std::vector<LostError> lost;
  {
    const std::lock_guard lock(mutex_);
    lost.swap(lost_);
    has_some_.store(false, std::memory_order_relaxed);
  }
  budget_ =
      std::min(told_at_once_max, budget_ + static_cast<double>(now_ns - std::min(filled_ns_, now_ns)) / second_ns);
  filled_ns_ = now_ns;
  if (left_out_ > 0 && now_ns >= next_ns_) tell_rest(session);
  for (const LostError& each : lost) {
    if (left_out_ == 0 && budget_ >= 1) {
      budget_ -= 1;
      say(session, each);
      continue;
    }
    if (left_out_++ == 0) next_ns_ = now_ns + second_ns;
    left_out_of_ = each.cell;
  }
  if (left_out_ > 0) has_some_.store(true, std::memory_order_relaxed);
}

void UnreceivedErrors::tell_all(SessionState& session) {
  {
    const std::lock_guard lock(mutex_);
    for (ErrorOrigin* origin : expected_) lost_.push_back(std::move(origin->told_));
    expected_.clear();
    if (!lost_.empty()) has_some_.store(true, std::memory_order_relaxed);
  }
  tell(session, monotonic_ns());
}

void UnreceivedErrors::tell_rest(SessionState& session) {
  if (left_out_ == 0) return;
  const std::uint64_t count = std::exchange(left_out_, 0);
  session.emit({.kind = Event::Kind::lost_error,
                .cell = left_out_of_->name,
                .text = "error: " + std::to_string(count) + (count == 1 ? " more fibril" : " more fibrils") +
                        " ended with an error that was never received\n"});
}

void UnreceivedErrors::say(SessionState& session, const LostError& lost) {
  if (lost.is_muted)
    return session.emit(
        {.kind = Event::Kind::lost_error,
         .cell = lost.cell->name,
         .text = "error: a fibril in a sandbox without `print` ended with an error that was never received\n"
                 "  try: receive its result, or show its errors with `box.on(\"onError\", e => print(e))`\n"});
  ErrorReport report = report_error(lost.headline, vm::told(lost.raised_at));
  report.text += "  a fibril ended with this error, and it was never received\n";
  session.emit({.kind = Event::Kind::lost_error,
                .cell = lost.cell->name,
                .text = std::move(report.text),
                .diagnostics = std::move(report.places)});
}

// --------------------------------------------------------------------------------------- messages

std::uint64_t pack_error(FibrilRecord& fibril, vm::Slot error, bool is_heard) {
  vm::Heap& heap = vm::heap_of(*fibril.vm);
  const std::shared_ptr<UnreceivedErrors>& errors = fibril.part->session->errors;
  vm::Root kept(heap, error);
  auto* origin = new ErrorOrigin(errors, {fibril.cell, is_heard ? std::string() : headline_of(*fibril.vm, error),
                                          vm::take_trace(*fibril.vm), is_muted(fibril)});
  if (!is_heard) errors->expect(*origin, fibril.out);
  vm::Root handle(heap, vm::make_handle(heap, origin));
  const vm::Slot pair = vm::make_fixed(heap, 2, 0b11);
  vm::field_slot(pair, 0) = kept.get();
  vm::field_slot(pair, 1) = handle.get();
  return pack(heap, pair, true);
}

vm::Slot open_error(vm::Slot received, std::vector<vm::FrameInfo>& raised_at) {
  if (!received || vm::object(received)->kind() != vm::ObjectKind::fixed) return received;
  raised_at = static_cast<ErrorOrigin*>(vm::as<vm::Handle>(vm::field_slot(received, 1))->object)->receive();
  return vm::field_slot(received, 0);
}

}  // namespace m31::runtime
