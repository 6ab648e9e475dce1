// The operations behind `on:` (share/m31/remote.m31): remote.start(node, function, ..) gives a handle, and each
// remote.next(handle, _) some of the items that the function gives there; none at their end.
#include "kernel/data/conformance.h"
#include "runtime/cluster/constellation/remote_calls.h"
#include "runtime/cluster/offload/turn_state.h"
#include "runtime/cluster/wire/value_codec.h"
#include "runtime/drivers/sh/program_handle.h"
#include "runtime/execution/fibrils/callback.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/fibrils/resident.h"
#include "runtime/execution/inspect/error_places.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {

namespace {

std::vector<SliceLimit> limits_for_call(const Sandbox* slice) {
  std::vector<SliceLimit> limits;
  for (std::size_t i = 0; slice && i < resource_count; ++i) {
    const auto resource = static_cast<Resource>(i);
    const std::int64_t least = slice->least(resource);
    // When the elapsed time is over, the caller ends, and the call with it.
    const bool is_limited = least != INT64_MAX && resource != Resource::wall;
    limits.push_back(is_limited ? SliceLimit{least, least - slice->left(resource)} : SliceLimit{no_limit, 0});
  }
  if (std::ranges::all_of(limits, [](const SliceLimit& each) { return each.limit == no_limit; })) limits.clear();
  return limits;
}

// Returns the message of a limit that the call has exceeded, or an empty string.
std::string charge_slice(Sandbox* slice, const CallBatch& batch, Scheduler& scheduler) {
  if (!slice) return {};
  std::string why = batch.exceeded;
  for (std::size_t i = 0; i < std::min(batch.spent.size(), resource_count); ++i) {
    const auto resource = static_cast<Resource>(i);
    if (batch.spent[i] <= 0) continue;
    slice->charge(resource, batch.spent[i]);
    Sandbox* const used_up = slice->exceeded(resource);
    if (!used_up) continue;
    why = used_up->describe(resource);
    if (resource == Resource::time) scheduler.end_sandbox(*used_up, ErrorKind::limit_exceeded, why);
  }
  return why;
}

class RemoteCallHandle final : public ProgramHandle {
 public:
  static constexpr RemoteCalls::CallId lost = 0;

  RemoteCallHandle(RemoteCalls& calls, RemoteCalls::CallId id, const std::string& node, CallKind kind)
      : calls_(calls), id_(id), node_(node), prefix_("on " + node + ": "), kind_(kind) {
    if (id == lost)
      end_ = std::unexpected(Failure{ErrorKind::unknown, std::string("the ") +
                                                             (kind == CallKind::resident ? "resident" : "call") +
                                                             " was lost when the session was restarted"});
  }
  void retain() override { count_.fetch_add(1, std::memory_order_relaxed); }
  void drop() override {
    if (count_.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
    if (id_ != lost) calls_.end(id_);
    delete this;
  }
  std::uint64_t identity() const override { return id_; }
  std::uint8_t role() const override { return static_cast<std::uint8_t>(vm::HandleRole::stream); }  // so it stays here

  // The fibril of `pending` holds this for as long as it waits.
  void answer(const std::shared_ptr<PendingCall>& pending, vm::Host& host) {
    const auto take = [this, pending, &host](RemoteCalls::Batch batch) {
      pending->processor->deliver([this, pending, &host, batch = std::move(batch)] {
        if (pending->fibril) on_batch(pending, host, batch);
      });
    };
    end_ ? take(*end_) : calls_.next(id_, take);
  }

  void send(const std::shared_ptr<PendingCall>& pending, std::string text) {
    calls_.send(id_, std::move(text), [pending](bool is_sent) {
      const Reply reply = is_sent ? Reply() : std::unexpected(Failure{ErrorKind::closed, "the call has ended"});
      pending->processor->deliver([pending, reply] { pending->processor->on_reply(*pending, reply); });
    });
  }

  void stop(int signal) override { calls_.stop(id_, signal); }
  void run_as(Resident& resident) const { resident.follow(id_, node_); }
  void allow_loss() { may_be_lost_ = true; }
  std::optional<SavedCall> saved() const {
    return may_be_lost_ ? std::optional(SavedCall{node_, kind_ == CallKind::resident}) : std::nullopt;
  }

 private:
  ~RemoteCallHandle() = default;

  void on_batch(const std::shared_ptr<PendingCall>& pending, vm::Host& host, const RemoteCalls::Batch& batch) try {
    if (!batch) return fail(*pending, batch.error());
    if (const std::string why = charge_slice(pending->fibril->sandbox, *batch, pending->processor->scheduler());
        !why.empty())
      return fail(*pending, {.kind = ErrorKind::limit_exceeded, .message = why, .ends_caller = true});
    if (batch->is_last) end_ = CallBatch{.is_last = true, .raised = batch->raised, .raised_at = batch->raised_at};
    for (const std::string& warning : batch->warnings) host.warn(*pending->fibril->vm, prefix_ + warning);
    if (!batch->output.empty())
      pending->processor->say(*pending->fibril, {.kind = Event::Kind::output, .text = batch->output});
    if (!batch->errors.empty())
      pending->processor->say(*pending->fibril, {.kind = Event::Kind::note, .text = batch->errors});
    if (batch->items.empty() && !batch->is_last && !batch->is_first) return answer(pending, host);
    const bool raises = batch->items.empty() && !batch->raised.empty();
    std::vector<data::Datum> items;
    const types::Type* const type =
        raises ? types::basic(types::TypeKind::any) : vm::pending_type(*pending->fibril->vm)->args[0];
    for (ValueReader reader(raises ? batch->raised : batch->items); !reader.empty();)
      if (!reader.read(items.emplace_back()) || !data::conforms(type, items.back()))
        return fail(*pending, {ErrorKind::unknown, "its answer is unreadable, or holds a function or a channel"});
    raises ? raise(*pending, items[0], batch->raised_at)
           : pending->processor->on_reply(*pending, data::Datum::of_items(std::move(items)));
  } catch (const std::bad_alloc&) {
    fail(*pending, {ErrorKind::limit_exceeded, "there is not enough memory here for its answer"});
  }

  void fail(PendingCall& pending, Failure failure) {
    end_ = std::unexpected(failure);
    failure.message.insert(0, prefix_);
    pending.processor->on_reply(pending, std::unexpected(std::move(failure)));
  }

  void raise(PendingCall& pending, data::Datum& error, std::string_view places) const {
    if (error.type && error.type->decl && error.type->decl->is_error) {
      data::Datum& message = error.items.at(0).items.at(0);
      message = data::Datum::of_text(std::string_view(prefix_ + std::string(message.text.view())));
    }
    const vm::Slot boxed = vm::build(vm::heap_of(*pending.fibril->vm), types::basic(types::TypeKind::any), error);
    auto raised_at = decode_places(places, *pending.fibril->part->session->code);
    pending.processor->resume_error(*pending.processor->close_call(pending), boxed, std::move(raised_at));
  }

  std::atomic<std::size_t> count_{1};
  RemoteCalls& calls_;
  const RemoteCalls::CallId id_;
  const std::string node_, prefix_;
  const CallKind kind_;
  bool may_be_lost_ = kind_ == CallKind::resident || id_ == lost;
  std::optional<RemoteCalls::Batch> end_;  // the answer from now on
};

CallStore store_at(Node& node, const std::string& name) {
  if (!node.shares_store_with(name)) return CallStore::none;
  return node.options().reads_stale ? CallStore::shared_and_stale : CallStore::shared;
}

vm::HostStatus start_remote_call(vm::HostCall& call, CallKind kind) {
  FibrilRecord& fibril = record_of(call.fibril);
  Node& node = node_of(fibril);
  const std::string wanted(vm::text_of(call.args[0]));
  if (!node.constellation() || wanted.empty())
    return call.raise(ErrorKind::not_found,
                      "no node is called `" + printable(wanted) +
                          "`: `sys.nodes()` lists the nodes that `m31sh --connect` has connected");
  auto candidates = node.constellation()->candidates(wanted);
  if (!candidates) return call.raise(ErrorKind::not_found, candidates.error());
  if (fibril.sandbox) {
    const std::vector<std::string> inside = node.constellation()->names_in(*fibril.sandbox->slice());
    std::erase_if(*candidates, [&](const auto& each) { return std::ranges::count(inside, each.name) == 0; });
  }
  if (candidates->empty())
    return call.raise(ErrorKind::not_found, "`" + printable(wanted) + "` is outside this slice: see `sys.nodes()`");
  const std::unique_ptr<vm::Fibril, void (*)(vm::Fibril*)> child(
      Callback(fibril, call.args[1], call.types[1]).make_call(), vm::destroy);
  std::vector<vm::HostObject*> handles;
  auto state = vm::serialise_to_migrate(*child, handles, state_bytes_max);
  if (!state && state.error() == vm::Immobile::too_large)
    return call.raise(ErrorKind::limit_exceeded, "on " + wanted + ": a call can send at most 256 MiB");
  if ((!state || !handles.empty()) && kind != CallKind::library)
    return call.raise(ErrorKind::value_error, "on " + wanted +
                                                  ": the function uses a channel, a stream, a sandbox or a secret of "
                                                  "the shell, which cannot leave this node");
  if (!state || !handles.empty())
    return call.raise(ErrorKind::value_error, "on " + wanted +
                                                  ": an argument or a stage of this flow holds a channel, a sandbox or "
                                                  "a secret, which cannot leave this node: "
                                                  "for a stage, assign the flow to a name before that stage");
  RemoteCalls& calls = *node.remote_calls();
  const std::string name = calls.choose_node(*candidates);
  const bool has_input = call.arg_count > 3 && call.args[3] != 0;
  const auto id = calls.start(
      name, {fibril.part->session->id(), std::move(*state), std::chrono::nanoseconds(call.args[2]), has_input, kind,
             as_job_owner(fibril), store_at(node, name), limits_for_call(fibril.sandbox), keeps_variables(fibril)});
  return call.answer(vm::make_handle(vm::heap_of(call.fibril), new RemoteCallHandle(calls, id, name, kind)));
}

// The second argument is a list of one message, or an empty one after the last.
std::expected<std::string, Failure> frame_to_resident(const vm::HostCall& call) {
  if (vm::list_count(call.args[1]) == 0) return std::string(1, static_cast<char>(CallFrame::end));
  const types::Type* const type = call.types[1]->args[0];
  const data::Datum message = vm::read(type, vm::list_at(call.args[1], 0));
  if (!data::conforms(type, message))
    return std::unexpected(
        Failure{ErrorKind::value_error, "it holds a function, a channel or a secret, or is nested too deeply"});
  std::string frame = static_cast<char>(CallFrame::message) + encode_value(message);
  if (frame.size() > call_message_bytes_max)
    return std::unexpected(Failure{ErrorKind::value_error, "it is larger than 1 GiB"});
  return frame;
}

}  // namespace

std::optional<SavedCall> save_remote_call(const vm::HostObject& handle) {
  const auto* const call = dynamic_cast<const RemoteCallHandle*>(&handle);
  return call ? call->saved() : std::nullopt;
}

vm::HostObject* make_lost_call(RemoteCalls& calls, const SavedCall& saved) {
  return new RemoteCallHandle(calls, RemoteCallHandle::lost, saved.node,
                              saved.is_of_resident ? CallKind::resident : CallKind::program);
}

vm::HostStatus FibrilHost::remote(vm::HostCall& call, std::string_view name) {
  FibrilRecord& fibril = record_of(call.fibril);
  if (fibril.sandbox && !fibril.sandbox->only_slices())
    return call.raise(ErrorKind::denied,
                      "`on:` cannot be used in a sandbox: a sandbox cannot grant access to another machine");
  if (name == "remote.isHere") {
    const std::string& own = node_of(fibril).options().name;
    return call.answer(!own.empty() && vm::text_of(call.args[0]) == own);
  }
  if (flush_first(call)) return vm::HostStatus::blocked;
  if (name == "remote.start") return start_remote_call(call, CallKind::library);
  if (name == "remote.startFunction") return start_remote_call(call, CallKind::program);
  if (name == "remote.startResident") return start_remote_call(call, CallKind::resident);
  auto* handle = dynamic_cast<RemoteCallHandle*>(vm::as<vm::Handle>(call.args[0])->object);
  if (!handle) return call.raise(ErrorKind::type_error, "this is not a call on another node");
  if (name == "remote.runAs") {
    handle->run_as(*static_cast<Resident*>(vm::as<vm::Handle>(call.args[1])->object));
    return call.answer(0);
  }
  if (name == "remote.allowLoss") {
    handle->allow_loss();
    return call.answer(0);
  }
  if (name == "remote.next") {
    handle->answer(processor_.open_call(fibril, FibrilState::calling), *this);
    return vm::HostStatus::blocked;
  }
  auto frame = name == "remote.post" ? frame_to_resident(call) : std::string(vm::text_of(call.args[1]));
  if (!frame) return call.raise(frame.error().kind, frame.error().message);
  handle->send(processor_.open_call(fibril, FibrilState::calling), std::move(*frame));
  return vm::HostStatus::blocked;
}

}  // namespace m31::runtime
