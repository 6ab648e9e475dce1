#include "runtime/isolation/secrets/sealed_run.h"

#include <algorithm>

#include "kernel/vm/held.h"
#include "kernel/vm/look.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/raise.h"
#include "kernel/vm/stream_number.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/isolation/recording/function_names.h"

namespace m31::runtime {
namespace {

constexpr std::int64_t sealed_fuel = 50'000;
constexpr std::size_t error_message_bytes_max = std::size_t{64} << 10;

// The name of a record's type may come from the data, as the columns of a table do. A declared name cannot.
SealedOutcome outcome_of_error(vm::Fibril& fibril, const Secret& secret) {
  const vm::Held error = vm::held(vm::error(fibril));
  SealedOutcome outcome{.error_type = std::string(error.type->decl ? error.type->decl->name : "a value"),
                        .error_place = secret.step().place};
  if (outcome.error_type.starts_with("errors.")) outcome.error_type.erase(0, outcome.error_type.find('.') + 1);
  const int message = error.type->decl && error.type->decl->is_error ? types::field_index(error.type, "message") : -1;
  if (message >= 0) outcome.error_message = vm::text_of(vm::field_slot(error.value, message));
  if (outcome.error_message.empty())
    outcome.error_message = vm::glimpse(error.type, error.value, error_message_bytes_max);
  for (const vm::FrameInfo& frame : vm::trace(fibril)) {
    if (!frame.function || !is_users(*frame.function) || frame.line == 0) continue;
    outcome.error_place = frame.function->source->name() + ":" + std::to_string(frame.line);
    break;
  }
  return outcome;
}

}  // namespace

// It inherits the defaults that drop warnings and keep flows on one thread.
class SealedRun::SealedHost final : public vm::Host {
 public:
  SealedHost(SealedRun& run, vm::Host& outer, const vm::Fibril& revealer)
      : run_(run), outer_(outer), revealer_(revealer), began_ns_(has_time_limit() ? thread_time_ns() : 0) {
    vm::private_stream_counter = &run.stream_counter_;
    run.heap_history_.swap_with_thread();
  }
  ~SealedHost() {
    vm::private_stream_counter = nullptr;
    run_.heap_history_.swap_with_thread();
    if (has_time_limit()) run_.limits_.time_ns -= thread_time_ns() - began_ns_;
  }
  SealedHost(const SealedHost&) = delete;
  SealedHost& operator=(const SealedHost&) = delete;

  vm::HostStatus make_channel(vm::HostCall& call, std::uint32_t) override { return refuse(call, "chan"); }
  vm::HostStatus send(vm::HostCall& call) override { return refuse(call, "send"); }
  vm::HostStatus receive(vm::HostCall& call) override { return refuse(call, "recv"); }
  vm::HostStatus close(vm::HostCall& call) override { return refuse(call, "close"); }
  vm::HostStatus spawn(vm::HostCall& call, const code::FnCode*) override { return refuse(call, "spawn"); }
  vm::HostStatus parent(vm::HostCall& call, bool) override { return refuse(call, "PARENT"); }
  vm::HostStatus select(vm::HostCall& call, std::uint32_t) override { return refuse(call, "select"); }
  vm::HostStatus operation(vm::HostCall& call, std::string_view name) override {
    // The end of a `try` flushes, the library has a cast, and code that was mapped under `trace` reports its calls.
    const bool is_report = name == "trace.enter" || name == "trace.leave";
    if (!is_report && name != "fs.flush" && name != "fibril.same") return refuse(call, name);
    return call.answer(name == "fibril.same" ? call.args[0] : 0);
  }
  data::MakeJsonParser json_parser_maker() override { return outer_.json_parser_maker(); }
  bool is_slice_over() override { return outer_.is_slice_over(); }
  bool is_to_end(const vm::Fibril&) override { return is_over_time() || outer_.is_to_end(revealer_); }

  bool has_to_pause() { return is_over_time() || is_slice_over() || outer_.is_to_end(revealer_); }

 private:
  static std::int64_t thread_time_ns() { return static_cast<std::int64_t>(time_of(CLOCK_THREAD_CPUTIME_ID)); }
  static vm::HostStatus refuse(vm::HostCall& call, std::string_view what) {
    return call.raise(ErrorKind::denied, "`" + std::string(what) +
                                             "` cannot be used here, because a function on a secret can only compute");
  }
  bool has_time_limit() const { return run_.limits_.time_ns != INT64_MAX; }
  bool is_over_time() {
    if (has_time_limit() && thread_time_ns() - began_ns_ > run_.limits_.time_ns) run_.exceeded_ = "time";
    if (static_cast<std::int64_t>(monotonic_ns() - run_.began_ns_) > run_.limits_.wall_ns) run_.exceeded_ = "wall";
    return !run_.exceeded_.empty();
  }

  SealedRun& run_;
  vm::Host& outer_;
  const vm::Fibril& revealer_;
  const std::int64_t began_ns_;
};

SealedRun::SealedRun(Secret& target, SealedLimits limits, Sandbox* payer)
    : target_((target.retain(), &target)), limits_(limits), began_ns_(monotonic_ns()), charge_(payer) {
  if (payer) limits_.stack_bytes = std::min(limits_.stack_bytes, payer->least(Resource::stack));
  steps_ = target.chain([this](const Secret& each) { return (results_[&each].outcome = each.outcome()) != nullptr; });
  std::erase_if(steps_, [this](const Secret* each) { return results_[each].outcome != nullptr; });
  std::ranges::reverse(steps_);
  for (const Secret* const step : steps_)
    for (const Secret::Ptr& input : step->inputs()) ++results_[input.get()].uses_left;
}

SealedRun::Progress SealedRun::advance(vm::Host& host, const vm::Fibril& revealer) {
  SealedHost sealed_host(*this, host, revealer);
  const Progress progress = run_steps(sealed_host);
  return exceeded_.empty() ? progress : Progress::over_limit;
}

SealedRun::Progress SealedRun::run_steps(SealedHost& host) {
  while (!steps_.empty()) {
    const Secret& secret = *steps_.back();
    auto outcome = host.has_to_pause() ? std::nullopt : run_step(secret, host);
    if (!outcome) return Progress::unfinished;
    const auto& made = results_[&secret].outcome = std::make_shared<SealedOutcome>(std::move(*outcome));
    if (is_kept(secret)) secret.keep(made);
    for (const Secret::Ptr& input : secret.inputs())
      if (Result& used = results_[input.get()]; --used.uses_left == 0) used.outcome.reset();
    steps_.pop_back();
  }
  return Progress::finished;
}

// A secret that only the next step holds can never be asked for again once that step has its outcome.
bool SealedRun::is_kept(const Secret& secret) const { return &secret == target_.get() || !secret.is_held_once(); }

SealedOutcome SealedRun::sealed(const Secret& secret, Holder holder, vm::Slot value) const {
  const auto made = std::make_shared<SealedValue>(std::move(holder), secret.step().type, value, charge_.sandbox());
  if (is_kept(secret) && secret.step().kind == Secret::Kind::map) made->shrink();
  return {.value = made};
}

std::optional<SealedOutcome> SealedRun::run_step(const Secret& secret, SealedHost& host) {
  const SealedOutcome &first = *results_[secret.inputs().front().get()].outcome,
                      &last = *results_[secret.inputs().back().get()].outcome;
  const Secret::Step& step = secret.step();
  if (step.kind == Secret::Kind::error) {
    Holder holder = make_empty_holder();
    const vm::Slot message = vm::make_string(vm::heap_of(*holder), std::string_view(first.error_message));
    return sealed(secret, std::move(holder), message);
  }
  if (!first.value || step.kind == Secret::Kind::allow) return first;
  if (!last.value) return last;
  if (step.kind == Secret::Kind::map) return run_function(secret, *first.value, host);
  Holder holder = make_empty_holder();
  vm::Slot pair = 0;
  {
    vm::Heap& heap = vm::heap_of(*holder);
    const vm::Root made(heap, vm::make_record(heap, step.type, 0));
    for (const std::uint32_t i : {0, 1}) {
      const vm::Slot part = (i == 0 ? first : last).value->copy_into(heap);
      vm::field_slot(made.get(), i) = part;
    }
    pair = made.get();
  }
  if (static_cast<std::int64_t>(vm::used_bytes(*holder)) > memory_bytes_max()) {
    exceeded_ = "memory";
    return std::nullopt;
  }
  return sealed(secret, std::move(holder), pair);
}

std::int64_t SealedRun::memory_bytes_max() const {
  const std::int64_t left = charge_.sandbox() ? charge_.sandbox()->left(Resource::memory) : INT64_MAX;
  return std::min(limits_.memory_bytes, left == INT64_MAX ? left : left + charge_.bytes());
}

std::optional<SealedOutcome> SealedRun::run_function(const Secret& secret, const SealedValue& argument,
                                                     SealedHost& host) {
  if (!running_) {
    Holder call = secret.step().make_call();
    const vm::Slot value = argument.copy_into(vm::heap_of(*call));
    vm::argument_slots(*call)[0] = value;
    if (limits_.stack_bytes != INT64_MAX) vm::set_stack_max(*call, limits_.stack_bytes, "stack");
    running_ = std::move(call);
    stream_counter_ = 0;
  }
  const std::int64_t most = memory_bytes_max();
  if (most != INT64_MAX) vm::set_memory_max(*running_, most, "memory");
  vm::RunStatus status = vm::RunStatus::yielded;
  do status = vm::run(*running_, host, sealed_fuel);
  while (status == vm::RunStatus::yielded && !host.has_to_pause());
  charge_.set(status == vm::RunStatus::yielded ? vm::used_bytes(*running_) : 0);
  if (status == vm::RunStatus::yielded || !exceeded_.empty()) return std::nullopt;
  Holder ended = std::move(running_);
  if (status == vm::RunStatus::done) {
    const vm::Slot result = vm::unpacked_result(*ended);
    return sealed(secret, std::move(ended), result);
  }
  // The outcome of a function that was stopped is not kept, because it may succeed with other limits.
  // A native function raises LimitExceeded instead of making a result that would not fit.
  const bool has_no_room = most != INT64_MAX && vm::is_error_kind(vm::error(*ended), ErrorKind::limit_exceeded);
  if (vm::is_killed(*ended) && !vm::is_over_memory(*ended))
    exceeded_ = outcome_of_error(*ended, secret).error_message == "stack" ? "stack" : "time";
  else if (has_no_room || vm::is_over_memory(*ended) || vm::error(*ended) == vm::memory_error())
    exceeded_ = "memory";
  return exceeded_.empty() ? std::optional(outcome_of_error(*ended, secret)) : std::nullopt;
}

}  // namespace m31::runtime
