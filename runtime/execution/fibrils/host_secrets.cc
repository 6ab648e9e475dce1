// Deriving secrets from others, revealing them, and reporting about them.
#include "runtime/execution/fibrils/host_secrets.h"

#include <algorithm>

#include "kernel/vm/held.h"
#include "runtime/drivers/sh/program_environment.h"
#include "runtime/execution/fibrils/callback.h"
#include "runtime/execution/fibrils/fibril_spans.h"
#include "runtime/execution/inspect/inspect.h"
#include "runtime/execution/inspect/row_values.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/secrets/provenance.h"
#include "runtime/isolation/secrets/sealed_run.h"

namespace m31::runtime {
namespace {

using vm::HostCall;
using vm::HostStatus;

HostStatus return_pairs(HostCall& call, const Secret::Labels& pairs) {
  std::vector<data::Datum> entries;
  for (const auto& [key, value] : pairs)
    for (const std::string_view text : {std::string_view(key), std::string_view(value)})
      entries.push_back(data::Datum::of_text(text));
  return return_value(call, data::Datum::of_pairs(std::move(entries)));
}

HostStatus return_derived(HostCall& call, Secret::Step step, std::initializer_list<Secret*> inputs) {
  const FibrilRecord& fibril = record_of(call.fibril);
  step.type = call.result_type->args[0];
  step.place = place_of(fibril);
  Secret::Ptr made = Secret::derive(std::move(step), inputs, fibril.sandbox);
  if (made) return return_secret(call, std::move(made));
  return call.raise(ErrorKind::limit_exceeded, "a secret can have at most " + std::to_string(Secret::labels_max) +
                                                   " labels and " + std::to_string(Secret::steps_max) +
                                                   " steps: do more of the work in one `map`");
}

HostStatus map_secret(HostCall& call, Secret& secret) {
  const auto function = std::make_shared<Callback>(record_of(call.fibril), call.args[1], call.types[1]);
  if (has_way_out(function->kept()))
    return call.raise(ErrorKind::value_error,
                      "a function on a secret cannot hold a channel, a sandbox or a stream, but this one captures or "
                      "reads one: give it only data");
  note_bytes_behind_handle(call.fibril, vm::used_bytes(function->kept()));
  return return_derived(call,
                        {.kind = Secret::Kind::map,
                         .closure = function->instance(),
                         .make_call = [function] { return Holder(function->make_call()); }},
                        {&secret});
}

std::expected<SealedLimits, std::string> read_sealed_limits(vm::Slot boxed) {
  using types::TypeKind;
  SealedLimits limits;
  const vm::Held given = vm::held(boxed);
  if (boxed && given.type->kind != TypeKind::record)
    return std::unexpected("`limits` must be a record, such as `{time: 5s, memory: 64mb}`");
  for (std::uint32_t i = 0; i < given.type->names.size(); ++i) {
    const std::string name(given.type->names[i]);
    const bool is_time = name == "time" || name == "wall";
    if (!is_time && name != "memory" && name != "stack")
      return std::unexpected("there is no limit `" + name + "`: the limits are `time`, `wall`, `memory` and `stack`");
    const auto amount = static_cast<std::int64_t>(vm::field_slot(given.value, i));
    if (given.type->args[i]->kind != (is_time ? TypeKind::duration : TypeKind::int_) || amount < 0)
      return std::unexpected("the limit `" + name + "` must be an amount such as " + (is_time ? "`5s`" : "`64mb`"));
    (name == "time"     ? limits.time_ns
     : name == "wall"   ? limits.wall_ns
     : name == "memory" ? limits.memory_bytes
                        : limits.stack_bytes) = amount;
  }
  return limits;
}

// The fibril makes the same call again in its next slice, behind the others that compute.
HostStatus go_on_later(Processor& here, FibrilRecord& fibril, std::unique_ptr<SealedRun> run) {
  fibril.extra().sealed_run = std::move(run);
  here.mailbox().post([&here, pending = here.open_call(fibril, FibrilState::calling)] {
    FibrilRecord* const waiting = here.close_call(*pending);
    if (!waiting) return;
    if (FibrilSpans* const spans = spans_of(*waiting)) spans->wakes();
    vm::retry(*waiting->vm);
    here.requeue(*waiting);
  });
  return HostStatus::blocked;
}

// `begin` checks the arguments, and is only called in the first slice. `finish` gets the value.
template <class Begin, class Finish>
HostStatus compute_secret(Processor& here, HostCall& call, std::string_view action, Begin begin, Finish finish) {
  FibrilRecord& fibril = record_of(call.fibril);
  Secret& secret = secret_behind(call.args[0]);
  std::unique_ptr<SealedRun> run = fibril.extra_ ? std::move(fibril.extra_->sealed_run) : nullptr;
  if (!run || &run->target() != &secret) {
    if (!secret.is_owned_by(fibril.sandbox))
      return call.raise(ErrorKind::denied, "only its owner can " + std::string(action) + " the secret " +
                                               secret.name() +
                                               ", which was sealed outside this sandbox: return the secret instead");
    const std::expected<SealedLimits, std::string> limits = begin();
    if (!limits) return call.raise(ErrorKind::value_error, std::string(action) + ": " + limits.error());
    run = std::make_unique<SealedRun>(secret, *limits, fibril.sandbox);
  }
  const std::uint64_t began_ns = monotonic_ns();
  const SealedRun::Progress progress = [&] {
    const DetachedSection detached(fibril, false);
    return run->advance(here.host(), call.fibril);
  }();
  if (progress == SealedRun::Progress::unfinished) {
    fibril.busy_ns += monotonic_ns() - began_ns;
    return go_on_later(here, fibril, std::move(run));
  }
  if (progress == SealedRun::Progress::over_limit)
    return call.raise(ErrorKind::limit_exceeded, "the functions on the secret " + secret.name() +
                                                     " exceeded the limit `" + std::string(run->exceeded()) + "`");
  const SealedOutcome& outcome = run->outcome();
  if (outcome.value) return finish(*outcome.value);
  return call.raise(ErrorKind::value_error,
                    "a function on the secret " + secret.name() + " raised " + outcome.error_type + " at " +
                        outcome.error_place +
                        "; the message may quote the data, so only `.error().reveal(\"why\")` returns it");
}

HostStatus reveal_secret(Processor& here, HostCall& call) {
  FibrilRecord& fibril = record_of(call.fibril);
  const auto begin = [&]() -> std::expected<SealedLimits, std::string> {
    const std::string_view why = vm::text_of(call.args[1]);
    if (why.size() > RevealLog::why_bytes_max)
      return std::unexpected("the reason is longer than " + std::to_string(RevealLog::why_bytes_max) + " bytes");
    auto limits = read_sealed_limits(call.args[2]);
    // It is logged first, because an error or a limit also tells something about the value.
    if (limits) log_reveal(fibril, secret_behind(call.args[0]), why);
    return limits;
  };
  return compute_secret(here, call, "reveal", begin, [&](const SealedValue& value) {
    const DetachedSection detached(fibril, false);
    return call.answer(value.copy_into(vm::heap_of(call.fibril)));
  });
}

// The value is computed now, so that whoever makes a request never waits for a function or sees its error.
HostStatus allow_secret(Processor& here, HostCall& call) {
  const bool is_for_programs = call.arg_count == 2;
  const std::string subject(vm::text_of(call.args[1]));
  auto permission = is_for_programs ? Secret::Permission{.variable = subject}
                                    : Secret::Permission{subject, std::string(vm::text_of(call.args[2]))};
  const auto begin = [&]() -> std::expected<SealedLimits, std::string> {
    if (is_for_programs && !is_variable_name(subject))
      return std::unexpected(about_variable_name(subject) + "; an address also needs `header:`");
    if (std::string fault = is_for_programs ? "" : fault_of_permission(permission); !fault.empty())
      return std::unexpected(std::move(fault));
    return SealedLimits();
  };
  return compute_secret(here, call, "allow", begin, [&](const SealedValue& value) {
    Secret& secret = secret_behind(call.args[0]);
    if (is_for_programs && !is_valid_variable_value(value))
      return call.raise(ErrorKind::value_error, "allow: the secret " + secret.name() +
                                                    " contains a NUL byte, or is too long for an environment variable");
    if (!is_for_programs && !is_valid_header_value(value))
      return call.raise(ErrorKind::value_error,
                        "allow: the secret " + secret.name() +
                            " is longer than 8 KiB, or contains a line break or a control character; `.map(trim)` "
                            "removes the line break at the end of a file");
    const std::shared_ptr<const SealedOutcome> outcome = secret.outcome();
    const HostStatus status =
        return_derived(call, {.kind = Secret::Kind::allow, .permission = std::move(permission)}, {&secret});
    if (status == HostStatus::done) secret_behind(*call.result).keep(outcome);
    return status;
  });
}

}  // namespace

HostStatus return_secret(HostCall& call, Secret::Ptr secret) {
  return call.answer(vm::make_handle(vm::heap_of(call.fibril), secret.release()));
}

void note_bytes_behind_handle(vm::Fibril& fibril, std::size_t bytes) {
  constexpr std::size_t noticeable_bytes = std::size_t{16} << 10, heap_share = 16;
  if (bytes > std::max(noticeable_bytes, vm::used_bytes(fibril) / heap_share)) vm::collect_before_next_call(fibril);
}

Failure stale_secret(const Secret& secret) {
  return {ErrorKind::stale, "the secret " + secret.name() +
                                " was not saved when the session was restarted: run the code that sealed it again"};
}

void log_reveal(const FibrilRecord& fibril, const Secret& secret, std::string_view why) {
  fibril.part->session->reveals.add(secret, why, uri_of(fibril), place_of(fibril), fibril.sandbox);
}

HostStatus secret_operation(Processor& here, HostCall& call, std::string_view operation) {
  const FibrilRecord& fibril = record_of(call.fibril);
  if (operation == "secret.reveals")
    return return_value(call, fibril.part->session->reveals.rows_for(fibril.sandbox, call.result_type->args[0]));
  Secret& secret = secret_behind(call.args[0]);
  if (operation == "secret.labels") return return_pairs(call, *secret.labels());
  Secret& other = operation == "secret.zip" ? secret_behind(call.args[1]) : secret;
  for (const Secret* const each : {&secret, &other})
    if (each->step().kind == Secret::Kind::stale) return call.raise(ErrorKind::stale, stale_secret(*each).message);
  if (operation == "secret.map") return map_secret(call, secret);
  if (operation == "secret.zip") return return_derived(call, {.kind = Secret::Kind::zip}, {&secret, &other});
  if (operation == "secret.error") return return_derived(call, {.kind = Secret::Kind::error}, {&secret});
  if (operation == "secret.reveal") return reveal_secret(here, call);
  if (operation == "secret.allow") return allow_secret(here, call);
  return return_pairs(call, provenance_of(secret, has_real_clock(fibril.sandbox)));
}

}  // namespace m31::runtime
