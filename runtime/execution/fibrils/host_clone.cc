// sys.clone has two steps. The processor of the original takes a snapshot of it, and the caller then spawns a fibril
// from that snapshot, under the same limits and hooks as any other spawn.
#include <algorithm>

#include "kernel/vm/verify.h"
#include "runtime/cluster/offload/turn_state.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/fibrils/new_fibril.h"
#include "runtime/execution/fibrils/spawn_options.h"
#include "runtime/execution/inspect/fibril_target.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {
namespace {

constexpr std::chrono::milliseconds snapshot_retry{1};
constexpr std::uint64_t flush_patience_ns = 2'000'000'000, send_patience_ns = 100'000'000;

class Snapshot final : public vm::HostObject {
 public:
  Snapshot(FibrilRecord& original, std::string bytes, std::vector<vm::HostObject*> held)
      : state(std::move(bytes)),
        handles(std::move(held)),
        function(original.instance),
        cell(original.cell),
        sandbox(original.sandbox ? hold(*original.sandbox) : nullptr),
        options(SpawnOptions::of(original)) {
    // The clone gets its own ends of PARENT in the place of these.
    parent_receiver_at = std::ranges::find(handles, &original.in->receiver_end) - handles.begin();
    parent_sender_at = std::ranges::find(handles, &original.out->sender_end) - handles.begin();
    for (std::size_t i = 0; i < handles.size(); ++i)
      if (!is_parent_end(i)) handles[i]->retain();
  }
  void retain() override { count_.fetch_add(1, std::memory_order_relaxed); }
  void drop() override {
    if (count_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete this;
  }
  // Until this is called, the snapshot keeps channels open like a fibril.
  void release_handles() {
    for (std::size_t i = 0; i < handles.size(); ++i)
      if (!is_parent_end(i)) handles[i]->drop();
    handles.clear();
    state = {};
  }
  std::uint64_t identity() const override { return 0; }
  std::uint8_t role() const override { return static_cast<std::uint8_t>(vm::HandleRole::stream); }  // It stays here.

  std::string state;
  std::vector<vm::HostObject*> handles;
  std::size_t parent_receiver_at, parent_sender_at;
  const core::FnInstance* const function;
  const Cell* const cell;
  const std::shared_ptr<Sandbox> sandbox;
  const SpawnOptions options;

 private:
  ~Snapshot() { release_handles(); }
  bool is_parent_end(std::size_t index) const { return index == parent_receiver_at || index == parent_sender_at; }

  std::atomic<std::uint32_t> count_{1};
};

// A clone repeats the call at which its original waits, which must not be one that a driver is already making.
bool is_between_calls(const Processor& processor, const FibrilRecord& fibril, std::uint64_t waited_ns) {
  if (fibril.is_detached || is_transacting(fibril) || vm::is_killed(*fibril.vm)) return false;
  if (fibril.extra_ && fibril.extra_->pending_message) return false;
  switch (fibril.state) {
    case FibrilState::at_channel:
      // A send at another processor may be done although its outcome has not come back yet.
      if (!fibril.waiter.sends) return true;
      return !fibril.has_handed_over &&
             (fibril.waiter.channel->home() == &processor ? fibril.waiter.is_linked() : waited_ns > send_patience_ns);
    case FibrilState::runnable:
    case FibrilState::held:
    case FibrilState::selecting:
    case FibrilState::sleeping:
    case FibrilState::offloaded:
    case FibrilState::streaming:  // It holds a stream, and is refused for that.
      return true;
    default:
      return false;
  }
}

Reply clone_refusal(const FibrilRecord& fibril, std::string_view why) {
  return std::unexpected(Failure{ErrorKind::value_error, name_of(fibril) + " cannot be cloned: " + std::string(why)});
}

struct SnapshotRequest {
  const types::Type* sent_type;  // The caller will send values of this type to the clone.
  const vm::HostObject* sender;  // It is only compared, and is null if the caller has closed it.
  std::uint64_t began_ns;

  static void try_again(Processor& processor, const FibrilAction& action) {
    // The action holds a channel's end, which only a processor can drop.
    const auto kept = std::make_shared<FibrilAction>(action);
    processor.scheduler().options().run_after(snapshot_retry, [kept] {
      kept->caller()->processor->mailbox().post([action = std::move(*kept)] { action.start_with_present_state(); });
    });
  }

  static void deliver(const std::shared_ptr<PendingCall>& caller, Snapshot* adopted) {
    caller->processor->mailbox().post([caller, adopted] {
      FibrilRecord* const waiting = caller->processor->close_call(*caller);
      if (!waiting) return adopted->drop();
      caller->processor->resume_with(*waiting, [&] { return vm::make_handle(vm::heap_of(*waiting->vm), adopted); });
    });
  }

  std::optional<Reply> operator()(Processor& processor, FibrilRecord& fibril, const FibrilAction& action) const try {
    if (fibril.extra_ && fibril.extra_->resident) return clone_refusal(fibril, "it is a resident");
    if (sender ? sender != &fibril.in->sender_end : sent_type != fibril.instance->in)
      return clone_refusal(fibril, "the sender and the receiver belong to different fibrils");
    const bool is_ready =
        is_between_calls(processor, fibril, std::min(monotonic_ns() - began_ns, monotonic_ns() - fibril.since_ns));
    if (fibril.extra_) fibril.extra_->awaits_clone = has_writes(fibril);
    if (is_ready && has_writes(fibril)) {
      if (monotonic_ns() - began_ns > flush_patience_ns)
        return clone_refusal(fibril, "it keeps computing, and has writes to the store that are not committed yet");
      if (fibril.state == FibrilState::at_channel && fibril.dying == FibrilRecord::Dying::no)
        processor.receive_anew(fibril);
    }
    if (!is_ready || has_writes(fibril)) return try_again(processor, action), std::nullopt;
    std::vector<vm::HostObject*> handles;
    auto state = vm::serialise_to_migrate(*fibril.vm, handles, state_bytes_max);
    if (!state) return clone_refusal(fibril, describe(end_of(state.error())));
    if (processor.traces()) processor.trace(fibril, "is cloned");
    deliver(action.caller(), new Snapshot(fibril, std::move(*state), std::move(handles)));
    return std::nullopt;
  } catch (const std::bad_alloc&) {
    return std::unexpected(
        Failure{ErrorKind::limit_exceeded, "there is not enough memory to clone " + name_of(fibril)});
  }
};

}  // namespace

// args: the receiver and the sender of the original.
vm::HostStatus FibrilHost::take_snapshot(vm::HostCall& call) {
  if (flush_first(call)) return vm::HostStatus::blocked;
  const vm::HostObject* const sender = vm::as<vm::Handle>(call.args[1])->object;
  const SnapshotRequest request{call.types[1]->args[0], sender->identity() != 0 ? sender : nullptr, monotonic_ns()};
  FibrilAction(processor_, record_of(call.fibril), FibrilTarget::of(call, "sys.clone").value(), request)
      .start_with_present_state();
  return vm::HostStatus::blocked;
}

vm::HostStatus FibrilHost::start_clone(vm::HostCall& call) {
  auto* const snapshot = dynamic_cast<Snapshot*>(vm::as<vm::Handle>(call.args[0])->object);
  if (!snapshot || snapshot->state.empty())
    return call.raise(ErrorKind::type_error, "this is not a snapshot of a fibril");
  SessionState& session = *record_of(call.fibril).part->session;
  Child child{snapshot->function, snapshot->cell, snapshot->sandbox.get()};
  if (const auto refused = admit_child(call, child.sandbox, *child.function)) return *refused;
  Unborn clone(session, child.sandbox);
  const vm::Root ends(vm::heap_of(call.fibril), make_parent_channels(vm::heap_of(call.fibril), child));
  std::vector<vm::HostObject*> handles = snapshot->handles;
  if (snapshot->parent_receiver_at < handles.size()) handles[snapshot->parent_receiver_at] = &child.in->receiver_end;
  if (snapshot->parent_sender_at < handles.size()) handles[snapshot->parent_sender_at] = &child.out->sender_end;
  const auto restored = vm::restore(snapshot->state, CodeSource::find_in, session.code, handles, {});
  if (!restored) return call.raise(ErrorKind::limit_exceeded, restored.error());
  clone.vm = *restored;
  vm::keep_guards(*clone.vm);
  if (!vm::can_run(*clone.vm)) vm::retry(*clone.vm);
  snapshot->release_handles();
  *call.result = ends.get();
  start_child(call, clone.born(), child, snapshot->options);
  return vm::HostStatus::done;
}

}  // namespace m31::runtime
