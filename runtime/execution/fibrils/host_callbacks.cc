// Callbacks as a running fibril meets them: a fibril of their owner's does what was asked, and the caller waits for its result; and
// recordings, which hold or give what operations gave.
#include "kernel/data/secret_text.h"
#include "kernel/data/shape.h"
#include "runtime/execution/fibrils/callback.h"

#include "kernel/base/ensure.h"
#include "kernel/vm/raise.h"
#include "runtime/execution/channels/message_copy.h"
#include "runtime/drivers/store/fs_call.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/fibrils/new_fibril.h"
#include "runtime/isolation/sandbox/tape.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/sandbox_accounting.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

using vm::HostCall;
using vm::HostStatus;

namespace {

std::string types_in_brackets(std::span<const types::Type* const> all) {
  std::string text;
  for (const types::Type* each : all) text += (text.empty() ? "" : ", ") + types::show(each);
  return "(" + text + ")";
}

// The hooks of the store get and return their values as Datums, from which a handle cannot be built again.
std::optional<Failure> refusal_of_handle(const data::Datum& value) {
  if (const data::Datum* const secret = data::secret_in(value)) return Failure{ErrorKind::denied, data::refusal_of_secret(*secret, "stored")};
  const data::Datum* const handle = data::handle_in(value);
  return handle ? std::optional(Failure{ErrorKind::type_error, std::string(handle->text.view()) + " cannot be stored"}) : std::nullopt;
}

// What one fibril answers another, on its way; freed wherever it ends.
struct Parting {
  std::uint64_t packed = 0;
  bool is_ref = false, is_error = false;
  Parting(std::uint64_t value, bool ref, bool error) : packed(value), is_ref(ref), is_error(error) {}
  Parting(const Parting&) = delete;
  ~Parting() { discard_packed(packed, is_ref); }
  vm::Slot take(vm::Heap& heap) { return unpack(heap, std::exchange(packed, 0), is_ref); }
};

}  // namespace

void FibrilHost::keep_callback(FibrilRecord& owner, Sandbox& sandbox, std::string name, std::shared_ptr<Callback> callback) {
  sandbox.set_callback(std::move(name), std::move(callback));
  owner.part->session->keep_until_end(sandbox);
}

// Its fibril is one of its owner's, and one more of those who called: they begin no other while such ones are left behind by callers that
// were ended.
FibrilRecord* FibrilHost::start_callback(FibrilRecord& caller, Callback& callback, const std::function<void(vm::Fibril&)>& give) {
  SessionState& session = *caller.part->session;
  const Sandbox* last = nullptr;
  for (Sandbox* sandbox = caller.sandbox; sandbox && sandbox != callback.sandbox(); sandbox = sandbox->parent()) last = sandbox;
  if (!session.fibril_limit.has_room_beyond(session.fibrils.fetch_add(1, std::memory_order_relaxed)) ||
      (callback.sandbox() && callback.sandbox()->try_charge(Resource::fibrils, 1))) {
    session.fibrils.fetch_sub(1, std::memory_order_relaxed);
    return nullptr;
  }
  Unborn child(session, callback.sandbox());
  child.vm = callback.make_call();
  give(*child.vm);
  // A hook keeps working after the cell that set it has been stopped.
  const bool is_callers = caller.cell->generation > callback.cell()->generation || callback.cell()->is_stopped.load(std::memory_order_relaxed);
  const Cell* cell = is_callers ? caller.cell : callback.cell();
  FibrilRecord& fibril = *processor_.make_record(child.born(), session, cell, child_id(caller.id, caller.spawned++));
  fibril.instance = callback.instance();
  fibril.parent = caller.id;
  hand_down_scope(caller, fibril);
  if (callback.sandbox()) SandboxAccounting(fibril).enter(*callback.sandbox());
  if (last) {
    caller.sandbox->charge(Resource::fibrils, 1, last);
    fibril.extra().caller_sandbox = hold(*caller.sandbox);
    fibril.extra().caller_last = last;
  }
  processor_.begin_log(fibril);
  if (processor_.traces_) processor_.trace(fibril, "called back by", &caller);
  processor_.make_runnable(fibril);
  return &fibril;
}

HostStatus FibrilHost::call_back(HostCall& call, Callback& callback, std::string_view operation) {
  std::span<const types::Type* const> types = call.types.first(call.arg_count);
  // A hook may lack the last parameter, as long as its argument is None.
  if (types.size() == callback.type()->args.size() && types.back()->is_ref && !call.args[types.size() - 1]) types = types.first(types.size() - 1);
  const types::Type* any = types::basic(types::TypeKind::any);
  const types::Type* list = types::list_of(any);
  if (operation.starts_with("fs.") && callback.takes(std::span(&list, 1)) && callback.type()->args.back() == any) return call_back_any(call, callback, operation);
  if (!callback.takes(types) || callback.type()->args.back() != call.result_type)
    return call.raise(ErrorKind::type_error, "`" + std::string(operation) + "` is called with " + types_in_brackets(types) + " for " + types::show(call.result_type) +
                                       " here, and the function in the sandbox is " + types::show(callback.type()));
  FibrilRecord& caller = record_of(call.fibril);
  FibrilRecord* fibril = start_callback(caller, callback, [&](vm::Fibril& child) {
    for (std::uint32_t i = 0; i < types.size(); ++i) give_argument(child, i, call.args[i], call.types[i]->is_ref);
  });
  if (!fibril) return call.raise(ErrorKind::limit_exceeded, "too many fibrils are alive to run the sandbox's hook for `" + std::string(operation) + "`");
  fibril->extra().answers =
      std::make_unique<Answering>(Answering{processor_.open_call(caller, FibrilState::calling), call.result_type->is_ref, false});
  return HostStatus::blocked;
}

// Operations whose arguments differ from space to space are given as a List[Any], and what comes is made what the caller expects.
HostStatus FibrilHost::call_back_any(HostCall& call, Callback& callback, std::string_view operation) {
  const types::Type* any = types::basic(types::TypeKind::any);
  std::vector<data::Datum> asked;
  for (std::uint32_t i = 0; i < call.arg_count; ++i) {
    data::Datum value = vm::read(call.types[i], call.args[i]);
    if (const auto refusal = refusal_of_handle(value)) return call.raise(refusal->kind, refusal->message);
    asked.push_back(call.types[i] == any ? std::move(value) : data::Datum::of_box(call.types[i], std::move(value)));
  }
  FibrilRecord& caller = record_of(call.fibril);
  FibrilRecord* fibril = start_callback(caller, callback, [&](vm::Fibril& child) {
    vm::argument_slots(child)[0] = vm::build(vm::heap_of(child), types::list_of(any), data::Datum::of_items(std::move(asked)));
  });
  if (!fibril) return call.raise(ErrorKind::limit_exceeded, "too many fibrils are alive to run the sandbox's hook for `" + std::string(operation) + "`");
  fibril->extra().answers =
      std::make_unique<Answering>(Answering{processor_.open_call(caller, FibrilState::calling), true, false, std::string(operation)});
  return HostStatus::blocked;
}

bool FibrilHost::ask_to_spawn(HostCall& call, Sandbox* sandbox, std::string_view what, HostStatus& status) {
  FibrilRecord& caller = record_of(call.fibril);
  const Sandbox* asked = caller.extra_ ? std::exchange(caller.extra_->leave, nullptr) : nullptr;
  if (asked)
    while (sandbox && std::exchange(sandbox, sandbox->parent()) != asked) {
    }
  for (; sandbox; sandbox = sandbox->parent()) {
    const std::shared_ptr<Callback> callback = sandbox->callback("onSpawn");
    if (!callback) continue;
    FibrilRecord* fibril = start_callback(caller, *callback, [&](vm::Fibril& child) {
      vm::argument_slots(child)[0] = vm::make_string(vm::heap_of(child), what);
    });
    if (!fibril) {
      status = call.raise(ErrorKind::limit_exceeded, "too many fibrils are alive to run the sandbox's hook for `onSpawn`");
      return true;
    }
    fibril->extra().answers = std::make_unique<Answering>(Answering{processor_.open_call(caller, FibrilState::calling), false, true});
    caller.extra().leave = sandbox;
    status = HostStatus::blocked;
    return true;
  }
  return false;
}

// The end of a fibril in a sandbox that did not come to its result: told to those who asked for it, and not waited for.
bool FibrilHost::tell_failure(FibrilRecord& fibril) {
  bool is_heard = false;
  const bool by_limit = vm::is_killed(*fibril.vm);
  for (Sandbox* sandbox = fibril.sandbox; sandbox; sandbox = sandbox->parent()) {
    const std::shared_ptr<Callback> callback = sandbox->callback(by_limit ? "onLimit" : "onError");
    if (!callback) continue;
    is_heard |= nullptr != start_callback(fibril, *callback, [&](vm::Fibril& child) {
      const vm::Slot error = vm::error(*fibril.vm);
      if (!by_limit) return give_argument(child, 0, error, true);
      const data::Datum told = vm::error_datum(*fibril.vm);
      const bool has_text = !told.items.empty() && !told.items[0].items.empty() && told.items[0].items[0].kind == data::DatumKind::text;
      const std::string text(has_text ? told.items[0].items[0].text.view() : std::string_view("it was ended"));
      vm::argument_slots(child)[0] = vm::make_string(vm::heap_of(child), text);
    });
  }
  return is_heard;
}

std::string FibrilHost::track_in(Sandbox* sandbox, FibrilRecord* parent) {
  for (Sandbox* at = sandbox; at; at = at->parent()) {
    if (!at->tape()) continue;
    if (!parent || !parent->sandbox || !parent->sandbox->is_inside(*at)) return at->tape()->next_track();
    FibrilExtra& extra = parent->extra();
    return extra.track + "." + std::to_string(++extra.tracks);
  }
  return {};
}

HostStatus FibrilHost::begin_recording(HostCall& call, Sandbox& sandbox, std::string_view operation) {
  if (!types::is_sendable(call.result_type))
    return call.raise(ErrorKind::denied, "`" + std::string(operation) + "` returns a stream, which cannot be recorded: read it outside the sandbox and pass the values in");
  if (types::holds_secret(call.result_type))
    return call.raise(ErrorKind::denied, "a secret cannot be recorded: seal it outside the sandbox and pass it in");
  if (call.result_type->kind == types::TypeKind::fibril || call.result_type->kind == types::TypeKind::opaque)
    return call.raise(ErrorKind::denied, "`" + std::string(operation) + "` starts a program that keeps running, which cannot be recorded: use `sh.run` instead");
  record_of(call.fibril).extra().recording = std::make_unique<Recording>(Recording{hold(sandbox), std::string(operation), Tape::shown(call)});
  return HostStatus::done;
}

HostStatus FibrilHost::finish_recorded(HostCall& call, HostStatus status) {
  FibrilRecord& fibril = record_of(call.fibril);
  if (!fibril.extra_ || !fibril.extra_->recording || status == HostStatus::blocked) return status;
  if (status == HostStatus::done) note_outcome(fibril, call.result_type, *call.result, false);
  else note_outcome(fibril, types::basic(types::TypeKind::any), vm::error(call.fibril), true);
  return status;
}

void note_outcome(FibrilRecord& fibril, const types::Type* type, vm::Slot value, bool failed) {
  const std::unique_ptr<Recording> recording = std::move(fibril.extra_->recording);
  std::string gave;
  data::encode(type, vm::read(type, value), gave);
  recording->sandbox->keep_bytes(sizeof(Tape::Entry) + recording->asked.size() + gave.size());
  if (!recording->sandbox->tape()->add({fibril.extra_->track, recording->operation, recording->asked, std::move(gave), failed}))
    vm::kill(*fibril.vm, ErrorKind::limit_exceeded, "the recording of the sandbox /sandbox/" + std::to_string(recording->sandbox->identity()) + " is full");
}

HostStatus FibrilHost::replay_from(HostCall& call, Tape& tape, std::string_view operation) {
  FibrilRecord& fibril = record_of(call.fibril);
  const auto entry = tape.next(fibril.extra().track, operation, Tape::shown(call));
  if (!entry) return call.raise(ErrorKind::value_error, "replay: " + entry.error());
  const types::Type* type = (*entry)->failed ? types::basic(types::TypeKind::any) : call.result_type;
  std::string_view bytes = (*entry)->gave;
  const auto value = data::decode(type, bytes, Tape::bytes_max);
  if (!value || !bytes.empty() || data::handle_in(*value)) return call.raise(ErrorKind::bad_data, "replay: the recorded result of `" + std::string(operation) + "` cannot be read");
  const vm::Slot built = vm::build(vm::heap_of(call.fibril), type, *value);
  if ((*entry)->failed) return raise_value(fibril, built);
  *call.result = built;
  return HostStatus::done;
}

// The call of a callback has ended: its caller goes on with what it gave, wherever it is.
void Processor::answer(FibrilRecord& fibril, std::uint64_t packed, bool is_ref, bool is_error) {
  const std::unique_ptr<Answering> answering = std::move(fibril.extra_->answers);
  auto parting = std::make_shared<Parting>(packed, is_ref, is_error);
  const std::shared_ptr<PendingCall> call = answering->call;
  const bool is_leave = answering->is_leave;
  const auto task = [call, parting, is_leave, converts = answering->converts] {
    Processor& here = *call->processor;
    FibrilRecord* caller = here.close_call(*call);
    if (!caller) return;
    if (parting->is_error) {
      if (caller->extra_) caller->extra_->leave = nullptr;
      here.resume_error(*caller, parting->take(vm::heap_of(*caller->vm)));
    } else if (is_leave) {
      here.resume_again(*caller);
    } else if (!converts.empty()) {
      const types::Type* any = types::basic(types::TypeKind::any);
      const types::Type* wanted = vm::pending_type(*caller->vm);
      const data::Datum gave = vm::read(any, parting->take(vm::heap_of(*caller->vm)));
      const bool is_wanted = wanted->kind != types::TypeKind::none;
      auto value = is_wanted ? convert(wanted, any, gave, "the result of the hook for `" + converts + "`") : std::expected<data::Datum, Failure>();
      if (auto refusal = value ? refusal_of_handle(*value) : std::nullopt) value = std::unexpected(std::move(*refusal));
      if (value) here.resume(*caller, *value);
      else here.resume_error(*caller, value.error().kind, value.error().message, value.error().code);
    } else {
      here.resume_with(*caller, [&] { return parting->take(vm::heap_of(*caller->vm)); });
    }
  };
  // A checkpoint must not find the answer under way.
  journal_ ? task() : call->processor->deliver(task);
}

}  // namespace m31::runtime
