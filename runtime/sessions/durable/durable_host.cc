#include "runtime/sessions/durable/durable_host.h"

#include <algorithm>
#include "kernel/vm/layout.h"
#include "kernel/vm/lazy_stream.h"
#include "runtime/execution/channels/closed_end.h"
#include "runtime/execution/fibrils/host_databases.h"
#include "runtime/execution/fibrils/host_saving.h"
#include "runtime/execution/scheduler/processor.h"

namespace m31::runtime {
namespace {

using code::AfterRestart;
using Step = FibrilTracker::CallStep;

// Saving so little costs less than a download.
constexpr std::size_t cheap_state_bytes = std::size_t{64} << 10;
constexpr std::int64_t saved_sleep_ns_min = 1'000'000'000;
constexpr vm::Slot select_timer_arm = 2;

// A loop over many short flows spends at most a tenth of its time on saving the fibril before them.
constexpr std::uint64_t flow_save_factor = 10, flow_save_credit_ns = 2'000'000'000;

// A hook turns any operation into an exchange with another fibril.
bool has_hooks(const FibrilRecord& fibril) {
  for (const Sandbox* sandbox = fibril.sandbox; sandbox; sandbox = sandbox->parent())
    if (!sandbox->callbacks().empty()) return true;
  return false;
}

// Returns whether a save could change the result of this operation, without an InputDigest showing that.
bool reads_unknown_version(std::string_view name) {
  const code::HostOperation* const declared = code::find_operation(name);
  using enum code::OperationSubject;
  if (declared && declared->subject == database) return true;
  if (!declared || declared->restart == AfterRestart::opens_stream) return false;
  return name == "sh.duck" || declared->subject == file || declared->subject == files || declared->subject == prefix ||
         declared->subject == url;
}

struct PartOfSave {
  std::string path;
  SaveStep step;
  bool is_first;
};

PartOfSave part_of_save(const vm::HostCall& call, std::string_view name) {
  if (is_save(name))
    return {std::string(vm::text_of(call.args[saved_path])), static_cast<SaveStep>(call.args[save_step]),
            vm::list_count(call.args[saved_job]) == 0};
  return {std::string(vm::text_of(call.args[written_path])), call.args[is_last_written] != 0 ? add_last_part : add_part,
          vm::list_count(call.args[written_draft]) == 0};
}

// Some calls need less than their operation declares.
AfterRestart kind_of_operation(std::string_view name, const vm::HostCall& call) {
  if (name.starts_with("http.send")) {
    const std::string_view method = vm::text_of(vm::field_slot(call.args[1], 0));
    if (method == "GET" || method == "HEAD") return AfterRestart::download;
  }
  const code::HostOperation* const declared = code::find_operation(name);
  return declared ? declared->restart : AfterRestart::at_most_once;
}

// Returns whether it uses the files or the programs of the machine on which the session runs.
bool uses_own_machine(std::string_view name) {
  if (name == "sh.keep") return false;
  return (name.starts_with("host.") && name != "host.zone") || name.starts_with("sh.") || name.starts_with("copy.") ||
         name.starts_with("task.");
}

// Returns the name under which a program knows it.
std::string_view public_name(std::string_view operation) {
  if (operation.starts_with("sh.")) return operation == "sh.python" ? "a Python function" : "sh";
  if (operation.starts_with("remote.") || operation.starts_with("copy.")) return "a call on another node";
  if (operation.starts_with("stored.")) return "a change of stored files";
  if (operation.starts_with("net.")) return "the start of a server or a change of its tokens";
  if (operation == "db.write") return "a change of a database";
  if (operation == "service.call") return "a call of a service";
  if (operation == "http.sendSecret") return "http.send";
  return operation == "host.writePart" ? "host.write" : operation;
}

std::string interruption_of(std::string_view operation) {
  return "the session was restarted during " + std::string(public_name(operation)) +
         ", which may or may not have been carried out";
}

}  // namespace

void DurableHost::stop_after(std::uint64_t calls, std::function<void()> then) {
  calls_before_stop_ = calls;
  stop_ = std::move(then);
}

bool DurableHost::is_stopped_for_test(FibrilRecord& fibril) {
  if (calls_before_stop_ == 0) return false;
  if (--calls_before_stop_ > 0) return false;
  checkpoints_.stop_after_next(stop_);
  checkpoints_.pause(fibril);
  return true;
}

bool DurableHost::may_interact(FibrilRecord& fibril) {
  // In a transaction the call is refused anyway.
  if (checkpoints_.is_pausing() && !is_transacting(fibril)) {
    checkpoints_.pause(fibril);
    return false;
  }
  checkpoints_.changed(fibril);
  return true;
}

// A send may give its message straight to a waiting receiver. The processor reports all others that it wakes.
void DurableHost::use_end(vm::Slot handle) {
  vm::HostObject* const end = vm::as<vm::Handle>(handle)->object;
  if (end == &closed_end) return;
  const bool is_sender = end->role() == static_cast<std::uint8_t>(vm::HandleRole::sender);
  Channel& channel = is_sender ? static_cast<SenderEnd*>(end)->channel() : static_cast<ReceiverEnd*>(end)->channel();
  checkpoints_.changed(channel);
  if (FibrilRecord* const receiver = is_sender ? channel.first_in_line(false) : nullptr)
    checkpoints_.changed(*receiver);
}

// The call may spawn a fibril, or call a hook of a sandbox and wait for it.
template <class Forward>
vm::HostStatus DurableHost::with_children(FibrilRecord& fibril, Forward forward) {
  const std::uint32_t spawned_before = fibril.spawned;
  const vm::HostStatus status = forward();
  if (fibril.spawned == spawned_before) return status;
  FibrilTracker& tracker = checkpoints_.fibrils();
  FibrilRecord& child = *fibril.part->first;
  tracker.interacted(fibril);
  tracker.of(child).machine = tracker.of(fibril).machine;
  if (child.extra_ && child.extra_->answers) tracker.of(fibril).awaits = FibrilStanding::Awaits::hook;
  return status;
}

vm::HostStatus DurableHost::send(vm::HostCall& call) {
  const AttachedSection attached;
  FibrilRecord& fibril = record_of(call.fibril);
  if (is_stopped_for_test(fibril) || !may_interact(fibril)) return vm::HostStatus::blocked;
  use_end(call.args[0]);
  return host_.send(call);
}

vm::HostStatus DurableHost::receive(vm::HostCall& call) {
  const AttachedSection attached;
  FibrilRecord& fibril = record_of(call.fibril);
  if (is_stopped_for_test(fibril) || !may_interact(fibril)) return vm::HostStatus::blocked;
  use_end(call.args[0]);
  return host_.receive(call);
}

vm::HostStatus DurableHost::close(vm::HostCall& call) {
  const AttachedSection attached;
  if (!may_interact(record_of(call.fibril))) return vm::HostStatus::blocked;
  use_end(call.args[0]);
  return host_.close(call);
}

vm::HostStatus DurableHost::spawn(vm::HostCall& call, const code::FnCode* code) {
  const AttachedSection attached;
  FibrilRecord& fibril = record_of(call.fibril);
  if (is_stopped_for_test(fibril) || !may_interact(fibril)) return vm::HostStatus::blocked;
  return with_children(fibril, [&] { return host_.spawn(call, code); });
}

vm::HostStatus DurableHost::select(vm::HostCall& call, std::uint32_t arm_count) {
  const AttachedSection attached;
  FibrilRecord& fibril = record_of(call.fibril);
  if (is_stopped_for_test(fibril) || !may_interact(fibril)) return vm::HostStatus::blocked;
  for (std::size_t arm = 0; arm < arm_count; ++arm)
    if (call.args[3 * arm] != select_timer_arm) use_end(call.args[3 * arm + 1]);
  return host_.select(call, arm_count);
}

vm::HostStatus DurableHost::operation(vm::HostCall& call, std::string_view name) {
  const AttachedSection attached;
  FibrilRecord& fibril = record_of(call.fibril);
  if (is_stopped_for_test(fibril)) return vm::HostStatus::blocked;
  FibrilTracker::Tracked& tracked = checkpoints_.fibrils().of(fibril);
  if (tracked.step == Step::interrupted) {
    tracked.step = Step::none;
    // A server's responses keep their arguments, and an error would end the fibril that serves a whole route.
    if (!name.starts_with("net.") || kind_of_operation(name, call) != AfterRestart::idempotent)
      return call.raise(ErrorKind::unknown, interruption_of(name));
  }
  const auto database = name == "db.read" || name == "db.write" ? plain_address_of(call) : std::nullopt;
  if (database && database->has_password())
    return call.raise(ErrorKind::value_error,
                      "a durable session would write the password in this address to its checkpoints: pass the address "
                      "as a secret, as from `sys.secretEnv`, or keep the password in ~/.pgpass or ~/.my.cnf");
  const bool is_local_database = database && database->system == DatabaseAddress::System::sqlite;
  if (tracked.machine != checkpoints_.machine() && (uses_own_machine(name) || is_local_database))
    return call.raise(ErrorKind::io_error,
                      "the session has moved, and the files and programs that this code means are on the machine "
                      "where it was started: name a node with `on:`, or run it again in a new cell");
  if ((is_save(name) || name == "host.writePart") && !is_transacting(fibril)) return write_part(call, name);
  const AfterRestart kind = kind_of_operation(name, call);
  if (kind >= AfterRestart::idempotent && !is_transacting(fibril)) return after_checkpoint(call, name, kind);
  if (kind == AfterRestart::internal && !may_interact(fibril)) return vm::HostStatus::blocked;
  if (name.starts_with("service.") && !fibril.sandbox && !is_transacting(fibril))
    if (const auto status = serve_(call, name)) return *status;
  prepare(call, name, kind);
  if (name == "stdin") tracked.has_read_stdin = true;
  if (reads_unknown_version(name)) tracked.inputs.is_complete = false;
  const vm::HostStatus status = with_children(fibril, [&] { return host_.operation(call, name); });
  if (kind == AfterRestart::internal && fibril.state == FibrilState::calling)
    tracked.awaits_others = tracked.awaits == FibrilStanding::Awaits::nothing;
  return status;
}

void DurableHost::prepare(const vm::HostCall& call, std::string_view name, AfterRestart kind) {
  FibrilRecord& fibril = record_of(call.fibril);
  FibrilTracker& tracker = checkpoints_.fibrils();
  if (kind == AfterRestart::internal) {
    const bool has_sandbox = call.arg_count > 0 && call.types[0]->kind == types::TypeKind::sandbox;
    if (has_sandbox) checkpoints_.sandboxes().changed(static_cast<Sandbox*>(vm::as<vm::Handle>(call.args[0])->object));
    if (name.starts_with("net.")) checkpoints_.sandboxes().changed(fibril.sandbox);
    for (std::uint32_t end = 1; name == "sh.keep" && end < call.arg_count; ++end) use_end(call.args[end]);
  } else if (kind == AfterRestart::opens_stream) {
    save_before_flow(fibril, tracker.has_interacted(fibril));
  } else if (kind == AfterRestart::download && vm::used_bytes(call.fibril) < cheap_state_bytes) {
    if (tracker.has_interacted(fibril)) tracker.try_to_save(fibril);
  } else if (name == "sys.sleep" && static_cast<std::int64_t>(call.args[0]) >= saved_sleep_ns_min) {
    tracker.improve(fibril);
  }
}

vm::HostStatus DurableHost::after_checkpoint(vm::HostCall& call, std::string_view name, AfterRestart kind) {
  FibrilRecord& fibril = record_of(call.fibril);
  FibrilTracker::Tracked& tracked = checkpoints_.fibrils().of(fibril);
  if (has_writes(fibril)) return host_.operation(call, "fs.flush");
  if (tracked.step != Step::permitted) {
    tracked.step = Step::asked;
    tracked.is_idempotent = kind == AfterRestart::idempotent;
    checkpoints_.changed(fibril);
    checkpoints_.await_commit(fibril);
    return vm::HostStatus::blocked;
  }
  tracked.step = Step::made;
  const vm::HostStatus status = with_children(fibril, [&] { return host_.operation(call, name); });
  if (tracked.awaits == FibrilStanding::Awaits::hook) {
    tracked.step = Step::none;  // The hook has taken the place of the call, and is saved like any other fibril.
  } else if (status != vm::HostStatus::blocked || !fibril.extra().call) {
    checkpoints_.answered(fibril);
  }
  return status;
}

// ------------------------------------------------------------------------------------ flows and saves

bool DurableHost::must_stay_savable(const vm::Fibril& fibril) {
  using Verdict = code::RepeatableFlows::Verdict;
  const AttachedSection attached;
  if (has_writes(record_of(fibril)) || has_hooks(record_of(fibril))) return true;
  Verdict best = Verdict::no;
  std::string_view callee;
  for (const vm::FrameInfo& frame : vm::trace(fibril)) {
    best = std::max(best, flows_.at(*frame.function, frame.offset, callee));
    callee = frame.function->name;
  }
  if (best != Verdict::if_streams_only_read) return best == Verdict::no;
  return !std::ranges::all_of(vm::resting_functions(fibril.heap, true), [](const code::FnCode* stage) {
    return code::RepeatableFlows::only_reads(*stage->instance);
  });
}

void DurableHost::before_flow(vm::Fibril& fibril) {
  const AttachedSection attached;
  save_before_flow(record_of(fibril), false);
}

// The flow can begin again from this row, so no checkpoint has to wait for its end.
void DurableHost::save_before_flow(FibrilRecord& fibril, bool is_urgent) {
  FibrilTracker& tracker = checkpoints_.fibrils();
  const FibrilTracker::Tracked& tracked = tracker.of(fibril);
  if (!tracker.has_interacted(fibril) && !tracked.is_overdue && tracked.inputs.is_complete) return;
  const std::uint64_t began_ns = monotonic_ns();
  if (!is_urgent && paid_until_ns_ > began_ns + flow_save_credit_ns) return;
  tracker.save_now(fibril);
  if (!is_urgent) paid_until_ns_ = std::max(paid_until_ns_, began_ns) + flow_save_factor * (monotonic_ns() - began_ns);
}

// Parts only go to drafts, so nothing waits for a checkpoint until the files may become visible.
vm::HostStatus DurableHost::write_part(vm::HostCall& call, std::string_view name) {
  FibrilRecord& fibril = record_of(call.fibril);
  if (has_writes(fibril)) return host_.operation(call, "fs.flush");
  FibrilTracker& tracker = checkpoints_.fibrils();
  FibrilTracker::Tracked& tracked = tracker.of(fibril);
  const PartOfSave part = part_of_save(call, name);
  tracked.ends_save = part.step == add_last_part;
  if (tracked.step == Step::permitted || tracked.has_read_stdin)
    return after_checkpoint(call, name, AfterRestart::idempotent);
  if (part.step == check_target) save_before_flow(fibril, false);
  if (part.is_first)
    tracked.needs_save_log = part.step == add_part && must_stay_savable(call.fibril) && tracker.save_now(fibril);
  if (part.step <= add_part) return with_children(fibril, [&] { return host_.operation(call, name); });

  tracker.save_now(fibril);
  checkpoints_.attempt_of_save(fibril);
  if (!tracker.begin_publication(fibril, part.path)) {
    const std::string target = tracked.target;
    tracker.end_publication(fibril);
    return call.raise(ErrorKind::unknown, "the session was restarted while it saved " + target +
                                              ", which may or may not have been written; the save is not repeated, "
                                              "because its input may have changed since");
  }
  tracked.step = Step::asked;
  tracked.is_idempotent = true;
  checkpoints_.await_commit(fibril);
  return vm::HostStatus::blocked;
}

}  // namespace m31::runtime
