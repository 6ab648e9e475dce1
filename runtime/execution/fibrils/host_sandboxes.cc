// Sandboxes as a running fibril sees them: making one, and being asked, at each use, whether one grants it.
#include <algorithm>
#include <filesystem>
#include <ranges>

#include "kernel/base/ensure.h"
#include "kernel/code/operations.h"
#include "kernel/vm/layout.h"
#include "runtime/cluster/offload/turn_state.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/store/write_buffer.h"
#include "runtime/execution/fibrils/callback.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/fibrils/untyped_writes.h"
#include "runtime/execution/fibrils/host_steering.h"
#include "runtime/isolation/sandbox/attenuation.h"
#include "runtime/isolation/sandbox/file_guard.h"
#include "runtime/isolation/sandbox/policy.h"
#include "runtime/isolation/sandbox/sandbox_facts.h"
#include "runtime/isolation/sandbox/sandbox.h"
#include "runtime/isolation/sandbox/tape.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/sandbox_accounting.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

using vm::HostCall;
using vm::HostStatus;

namespace {

// args: sandbox, path, text, name. Checking is not charged to any limit, so a sandbox must not ask for it.
HostStatus load_plugin(HostCall& call, const Sandbox& box) {
  const FibrilRecord& fibril = record_of(call.fibril);
  if (fibril.sandbox) return call.raise(ErrorKind::denied, "box.load: only code outside all sandboxes can load a plug-in");
  const SessionState& session = *fibril.part->session;
  const auto text = [&](int argument) { return std::string(vm::text_of(call.args[argument])); };
  const auto getter = session.code->load_plugin({text(1), text(2), text(3), call.result_type->args.back(),
                                                 box.only_limits() ? session.capabilities : box.names_granted(), environment_functions(box)});
  if (!getter) return call.raise(getter.error().kind, getter.error().message);
  return call.answer(vm::make_closure(vm::heap_of(call.fibril), *getter));
}

// What an operation is about: the space, path or address that it names first.
std::string_view subject_of(const HostCall& call, std::string_view operation) {
  if (call.arg_count == 0) return {};
  const std::uint32_t place = operation.starts_with("db.") ? call.arg_count - 1 : 0;
  const types::Type* type = call.types[place];
  if (type->kind == types::TypeKind::string) return vm::text_of(call.args[place]);
  const int name = operation == "fs.addSpace" ? types::field_index(type, "name") : -1;
  return name < 0 ? std::string_view() : vm::text_of(vm::field_slot(call.args[0], static_cast<std::uint32_t>(name)));
}

// Returns why the restriction forbids the call, or an empty string.
std::string refusal_of(const Attenuation& restriction, const HostCall& call, std::string_view operation) {
  if (code::find_operation(operation)->subject != code::OperationSubject::files) return restriction.refusal(operation, subject_of(call, operation));
  for (std::size_t i = 0; i < vm::list_count(call.args[0]); ++i)
    if (std::string why = restriction.refusal(operation, vm::text_of(vm::list_at(call.args[0], i))); !why.empty()) return why;
  return {};
}

// Returns why the sandbox may not use the local file to which a path leads, or an empty string.
std::string refusal_of_target(const Sandbox& sandbox, std::string_view operation, std::string_view written) {
  const bool renames = operation.starts_with("host.rename");
  const std::string path = with_home(std::string(written));
  const std::string real = resolved_path(path, !renames && operation != "host.remove" && operation != "host.ls");
  const std::string shown = "`" + std::string(written.substr(0, 200)) + "`";
  if (is_private_path(real) || (renames && has_private_path_below(real)))
    return "no sandbox can use " + shown + ": the files of M31, credentials such as ~/.ssh, and the environment and memory of processes are private";
  // The restrictions have already seen a path that has no link.
  std::error_code ignored;
  if (real == stored_path(std::filesystem::absolute(path, ignored).native()) || may_use_resolved(&sandbox, real)) return {};
  return "the sandbox /sandbox/" + std::to_string(sandbox.identity()) + " does not grant the file to which a link in " + shown + " leads";
}

std::string refusal_of_targets(const Sandbox& sandbox, const HostCall& call, const code::HostOperation& operation) {
  using Subject = code::OperationSubject;
  if (operation.capability != "host" || !is_guarded(&sandbox)) return {};
  if (operation.subject == Subject::file) return refusal_of_target(sandbox, operation.name, subject_of(call, operation.name));
  const bool has_list = operation.subject == Subject::files || operation.name == "host.renameAny";
  for (std::size_t i = 0; has_list && i < vm::list_count(call.args[0]); ++i)
    if (std::string why = refusal_of_target(sandbox, operation.name, vm::text_of(vm::list_at(call.args[0], i))); !why.empty()) return why;
  return {};
}

// `fs.get` of a space that is not known when the program is checked is another operation of the host, and the same of the program.
std::string_view as_written(std::string_view operation) {
  if (operation == "print.page") return "print";   // help
  if (operation.starts_with("fs.") && operation.ends_with("Any")) operation.remove_suffix(3);
  return operation;
}

// An operation, and one that it would bypass: who has put a function in the place of that counts on seeing all requests, or all changes.
constexpr std::pair<std::string_view, std::string_view> bypasses[] = {
    {"http.send", "http.req"}, {"host.sql", "host.read"},  {"host.append", "host.write"}, {"host.mkdir", "host.write"}, {"host.remove", "host.write"},
    {"host.filesOf", "host.files"}, {"host.writePart", "host.write"}, {"host.save", "host.write"}, {"stored.save", "stored.write"},
    {"fs.delete", "fs.put"},   {"fs.delete", "fs.invoke"}, {"fs.deleteIf", "fs.put"},     {"fs.deleteIf", "fs.invoke"}, {"fs.deleteIf", "fs.delete"},
    {"fs.putIf", "fs.put"},    {"fs.invokeIf", "fs.invoke"}, {"fs.count", "fs.search"},   {"fs.version", "fs.get"},
    {"sh.runWith", "sh.run"},  {"host.follow", "host.files"}, {"http.save", "http.req"}, {"http.save", "http.send"},
    {"sh.runFor", "sh.run"},   {"sh.runFor", "sh.text"}, {"http.files", "http.req"}, {"http.files", "http.send"},
    {"fs.history", "fs.get"},  {"fs.history", "fs.search"}, {"fs.watch", "fs.get"},       {"fs.watch", "fs.search"},    {"fs.labeled", "fs.search"},
    {"fs.merge", "fs.put"},    {"fs.merge", "fs.invoke"}, {"fs.merge", "fs.delete"},      {"fs.alterSpace", "fs.addSpace"}, {"fs.alterSpace", "fs.put"},
    {"fs.dropSpace", "fs.addSpace"}, {"fs.dropSpace", "fs.put"}, {"fs.dropSpace", "fs.invoke"}, {"fs.dropSpace", "fs.delete"},
    {"stored.where", "stored.entries"}, {"stored.where", "stored.exists"}, {"stored.where", "stored.list"},
    {"stored.lineage", "stored.entries"}, {"stored.lineage", "stored.exists"}, {"stored.lineage", "stored.list"},
    {"stored.lineage", "stored.read"},  {"stored.lineage", "stored.readBytes"}, {"stored.lineage", "stored.files"},
    {"stored.place", "stored.write"},   {"stored.unplace", "stored.write"}, {"stored.placements", "stored.list"},
    {"fs.query", "fs.get"},    {"fs.query", "fs.search"}, {"fs.named", "fs.get"},         {"fs.named", "fs.search"},
    {"host.secretEnv", "host.env"}, {"host.secretFile", "host.read"}, {"http.sendSecret", "http.req"}, {"http.sendSecret", "http.send"},
    {"host.ls", "host.list"}, {"host.ls", "host.size"}, {"host.ls", "host.mtime"}, {"host.ls", "host.exists"}, {"host.processes", "host.read"},
    {"host.rename", "host.write"}, {"host.rename", "host.remove"}, {"host.rename", "host.read"},
    // A hook runs in a fibril of its own, which is not in the transaction.
    {"fs.begin", "fs.get"},    {"fs.begin", "fs.version"}, {"fs.begin", "fs.put"},        {"fs.begin", "fs.invoke"},    {"fs.begin", "fs.delete"},
};

std::string why_not_hooked(std::string_view operation) {
  if (operation == "http.sendSecret") return "which cannot be given a request that carries a secret";
  if (operation == "sh.runWith") return "which cannot be given `env:`, `dir:`, `ok:` or `strict:`";
  if (operation.starts_with("host.secret")) return "but none for `sys" + std::string(operation.substr(operation.find('.'))) + "`";
  return "but none for `" + std::string(operation == "fs.begin" ? "fs.atomic" : operation) + "`";
}

Sandbox& sandbox_of(const HostCall& call) { return *static_cast<Sandbox*>(vm::as<vm::Handle>(call.args[0])->object); }

}  // namespace

HostStatus FibrilHost::put_sandbox(HostCall& call, std::optional<std::vector<Grant>> granted,
                               std::span<const std::int64_t, resource_count> limits, Sandbox* around, std::shared_ptr<Tape> tape) {
  if (around && around->depth() >= Sandbox::depth_max)
    return call.raise(ErrorKind::limit_exceeded, "sandbox: sandboxes can be nested at most " + std::to_string(Sandbox::depth_max) + " deep");
  auto* sandbox = new Sandbox(around, std::move(granted), limits, monotonic_ns());
  if (tape) sandbox->set_tape(std::move(tape));
  *call.result = vm::make_handle(vm::heap_of(call.fibril), sandbox);
  if (limits[static_cast<std::size_t>(Resource::wall)] != no_limit) processor_.scheduler().end_in_time(*sandbox);
  return HostStatus::done;
}

// Arguments: the names that are granted, the limits, then for each name that is more than a name: itself and its value.
HostStatus FibrilHost::make_sandbox(HostCall& call) {
  FibrilRecord& maker = record_of(call.fibril);
  constexpr std::uint32_t plain_count = 1 + resource_count;
  ENSURE(call.arg_count >= plain_count && (call.arg_count - plain_count) % 2 == 0, call.arg_count);
  std::array<std::int64_t, resource_count> limits;
  for (std::size_t i = 0; i < resource_count; ++i) {
    limits[i] = static_cast<std::int64_t>(call.args[i + 1]);
    if (limits[i] < 0 && limits[i] != no_limit) return call.raise(ErrorKind::value_error, "sandbox: a limit cannot be negative");
  }
  Sandbox* around = maker.sandbox;
  std::vector<Grant> granted;
  std::vector<std::string> own;                          // functions of the maker's, who needs no leave to give them
  std::vector<std::pair<std::string, std::shared_ptr<Callback>>> callbacks;
  for (const auto name : std::views::split(vm::text_of(call.args[0]), std::string_view(", ")))
    granted.push_back({std::string(name.begin(), name.end())});
  for (std::uint32_t i = plain_count; i < call.arg_count; i += 2) {
    const std::string name(vm::text_of(call.args[i]));
    const types::Type* type = call.types[i + 1];
    const vm::Slot value = call.args[i + 1];
    if (type->kind == types::TypeKind::fn) {
      const bool is_operation = name == "print";         // the only one that is a name by itself
      callbacks.emplace_back(is_operation ? name : "env." + name, std::make_shared<Callback>(maker, value, type));
      if (!is_operation) own.push_back(name);
      continue;
    }
    if (type->kind == types::TypeKind::sandbox) {        // sys.quota(..): it stands around
      around = static_cast<Sandbox*>(vm::as<vm::Handle>(value)->object);
      continue;
    }
    auto restriction = Attenuation::read(name, type, vm::read(type, value));
    if (!restriction) return call.raise(ErrorKind::value_error, "sandbox: " + restriction.error());
    const store::View &view = (*restriction)->view(), outer = view_in(maker.sandbox);
    if (!view.is_present() && !outer.is_present() && view != outer)
      return call.raise(ErrorKind::denied, "sandbox: this code has a view of the store, and cannot grant another one; write `fs` to hand on its own");
    std::ranges::find(granted, name, &Grant::name)->restriction = std::move(*restriction);
  }
  if (around != maker.sandbox && around->parent() != maker.sandbox)
    return call.raise(ErrorKind::denied, "sandbox: this quota was made in another sandbox");
  for (const Grant& grant : granted)
    if (around && std::ranges::find(own, grant.name) == own.end())
      if (std::string why = around->refusal(grant.name); !why.empty()) return call.raise(ErrorKind::denied, why);
  const HostStatus status = put_sandbox(call, granted, limits, around, nullptr);
  if (status != HostStatus::done) return status;
  auto& sandbox = *static_cast<Sandbox*>(vm::as<vm::Handle>(*call.result)->object);
  for (auto& [name, callback] : callbacks) keep_callback(maker, sandbox, std::move(name), std::move(callback));
  return status;
}

HostStatus FibrilHost::sandbox_operation(HostCall& call, std::string_view name) {
  FibrilRecord& fibril = record_of(call.fibril);
  constexpr auto unlimited = [] {
    std::array<std::int64_t, resource_count> none{};
    none.fill(no_limit);
    return none;
  }();
  *call.result = 0;
  if (name == "sandbox.make") return make_sandbox(call);
  if (name == "sandbox.quota") {
    std::array<std::int64_t, resource_count> limits;
    ENSURE(call.arg_count == resource_count, call.arg_count);
    std::copy_n(reinterpret_cast<const std::int64_t*>(call.args), resource_count, limits.begin());
    return put_sandbox(call, std::nullopt, limits, fibril.sandbox, nullptr);
  }
  if (name == "sandbox.slice") {                         // It has the arguments of a quota, and then the nodes.
    std::array<std::int64_t, resource_count> limits;
    std::copy_n(reinterpret_cast<const std::int64_t*>(call.args), resource_count, limits.begin());
    if (std::ranges::min(limits) < no_limit) return call.raise(ErrorKind::value_error, "sys.slice: a limit cannot be negative");
    auto slice = make_slice(call);
    if (!slice) return call.raise(slice.error().kind, slice.error().message);
    const HostStatus status = put_sandbox(call, std::nullopt, limits, fibril.sandbox, nullptr);
    if (status == HostStatus::done) static_cast<Sandbox*>(vm::as<vm::Handle>(*call.result)->object)->set_slice(std::move(*slice));
    return status;
  }
  if (name == "sandbox.within") {                        // for one call of a published function; the limits are a tuple
    std::array<std::int64_t, resource_count> limits;
    for (std::uint32_t i = 0; i < resource_count; ++i) limits[i] = static_cast<std::int64_t>(vm::field_slot(call.args[1], i));
    if (std::ranges::min(limits) < no_limit) return call.raise(ErrorKind::value_error, "net.serve: a limit cannot be negative");
    return put_sandbox(call, std::nullopt, limits, &sandbox_of(call), nullptr);
  }
  if (name == "sandbox.load") return load_plugin(call, sandbox_of(call));
  if (name == "sandbox.revoke") {
    sandbox_of(call).revoke();
    return HostStatus::done;
  }
  if (name == "sandbox.on") {
    Sandbox& sandbox = sandbox_of(call);
    // Who is inside could take out what stands around it.
    if (fibril.sandbox && (fibril.sandbox == &sandbox || !sandbox.is_inside(*fibril.sandbox)))
      return call.raise(ErrorKind::denied, "box.on: only code outside a sandbox can change its hooks");
    keep_callback(fibril, sandbox, std::string(vm::text_of(call.args[1])), std::make_shared<Callback>(fibril, call.args[2], call.types[2]));
    return HostStatus::done;
  }
  if (name == "sandbox.record") return put_sandbox(call, std::nullopt, unlimited, &sandbox_of(call), std::make_shared<Tape>());
  if (name == "sandbox.replay") {
    auto tape = std::make_shared<Tape>(entries_of(vm::read(call.types[0], call.args[0])));
    return put_sandbox(call, std::nullopt, unlimited, fibril.sandbox, std::move(tape));
  }
  if (name == "sandbox.log") {
    const Tape* tape = sandbox_of(call).tape();
    if (!tape || !tape->is_recording()) return call.raise(ErrorKind::value_error, "log: this sandbox is not recording: `record(box)` returns one that is");
    *call.result = vm::build(vm::heap_of(call.fibril), call.result_type, datum_of(tape->entries()));
    return HostStatus::done;
  }
  if (name == "sandbox.enter") {
    SessionState& session = *fibril.part->session;
    if (!fibril.is_root) return call.raise(ErrorKind::denied, "only the prompt itself can enter a sandbox");
    session.entering = {hold(sandbox_of(call)), std::string(vm::text_of(call.args[1]))};
    if (!call.args[2]) session.entering.hidden = {"_"};   // The session adds its other names when the cell has ended.
    return HostStatus::done;
  }
  if (name == "sandbox.facts") {
    std::vector<data::Datum> facts;
    for (const auto& [key, value] : facts_of(sandbox_of(call), !fibril.sandbox))
      for (const std::string_view each : {std::string_view(key), std::string_view(value)}) facts.push_back(data::Datum::of_text(each));
    return call.answer(vm::build(vm::heap_of(call.fibril), call.result_type, data::Datum::of_pairs(std::move(facts))));
  }
  if (name == "sandbox.policy") {
    const Sandbox& sandbox = sandbox_of(call);
    if (sandbox.has_functions())
      return call.raise(ErrorKind::value_error, "policy: this sandbox contains functions supplied by its creator, which cannot be represented as data");
    if (sandbox.slice() != (fibril.sandbox ? fibril.sandbox->slice() : nullptr))
      return call.raise(ErrorKind::value_error, "policy: this sandbox is limited to a slice of the nodes, which a policy cannot describe");
    if (!view_in(&sandbox).is_present())
      return call.raise(ErrorKind::value_error, "policy: this sandbox has a view of the store, which a policy cannot describe");
    *call.result = vm::build(vm::heap_of(call.fibril), call.result_type, policy_of(sandbox));
    return HostStatus::done;
  }
  if (name == "sandbox.of") {
    auto policy = read_policy(call.types[0], vm::read(call.types[0], call.args[0]));
    if (!policy) return call.raise(ErrorKind::value_error, "sandbox.of: " + policy.error());
    const std::vector<std::string>& here = fibril.part->session->capabilities;
    for (const Grant& grant : policy->grants) {
      if (!fibril.sandbox && !std::ranges::binary_search(here, grant.name)) return call.raise(ErrorKind::denied, "sandbox.of: `" + grant.name + "` is not granted here");
      if (std::string why = fibril.sandbox ? fibril.sandbox->refusal(grant.name) : std::string(); !why.empty()) return call.raise(ErrorKind::denied, why);
    }
    return put_sandbox(call, std::move(policy->grants), policy->limits, fibril.sandbox, nullptr);
  }
  return call.raise(ErrorKind::unknown, std::string(name) + ": this operation is not available here");
}

// Asked of each sandbox from the innermost on; the first that has something of its own to do for the operation does it, by the authority
// of who put that there.
HostStatus FibrilHost::admit(HostCall& call, std::string_view operation, bool& is_done) {
  FibrilRecord& fibril = record_of(call.fibril);
  is_done = true;
  const code::HostOperation& declared = *code::find_operation(operation);
  const std::string_view capability = declared.name == "env" ? operation.substr(operation.find('.') + 1) : declared.capability;
  // What is kept back goes out before anything is charged, for then the call is done again.
  const bool is_kept_back = (call.result_unused && is_bufferable(operation)) || is_transacting(fibril) || can_buffer_untyped_write(call, operation);
  if (!is_kept_back && flush_first(call)) return HostStatus::blocked;
  const auto charge = [&](Resource resource, std::size_t bytes, const Sandbox* last) {
    const Sandbox* refusing = fibril.sandbox->try_charge(resource, static_cast<std::int64_t>(bytes), last);
    return refusing ? end_offender(call, refusing->describe(resource)) : HostStatus::done;
  };
  const auto charge_all = [&](const Sandbox* last) {
    if (operation == "print" || operation == "print.page") return charge(Resource::output, vm::text_of(call.args[0]).size() + 1, last);
    if (operation == "print.write" || operation == "print.error") return charge(Resource::output, vm::text_of(call.args[0]).size(), last);
    if (operation == "print.view" || operation == "print.row" || operation == "print.rows") {
      std::string shown;
      data::encode(call.types[0], vm::read(call.types[0], call.args[0]), shown);
      return charge(Resource::output, shown.size(), last);
    }
    if (operation == "stored.save") return charge(Resource::store, vm::text_of(call.args[2]).size(), last);
    if (capability == "fs" && fibril.sandbox->least(Resource::store) != INT64_MAX) {
      std::string written;
      for (std::uint32_t i = 0; i < call.arg_count; ++i) data::encode(call.types[i], vm::read(call.types[i], call.args[i]), written);
      return charge(Resource::store, written.size(), last);
    }
    return HostStatus::done;
  };
  for (Sandbox* sandbox = fibril.sandbox; sandbox; sandbox = sandbox->parent()) {
    if (std::shared_ptr<Callback> callback = sandbox->callback(as_written(operation))) {
      if (sandbox->is_revoked()) return call.raise(ErrorKind::denied, sandbox->refusal(capability));
      if (const HostStatus charged = charge_all(sandbox); charged != HostStatus::done) return charged;
      return call_back(call, *callback, as_written(operation));
    }
    // Who sees all that is printed would not see this.
    if (capability == "print" && operation != "print" && sandbox->callback("print"))
      return call.raise(ErrorKind::denied, "the sandbox /sandbox/" + std::to_string(sandbox->identity()) + " has its own `print`, which accepts only strings: use `print` instead");
    for (const auto& [bypassing, basic] : bypasses)
      if (bypassing == as_written(operation) && sandbox->callback(basic))
        return call.raise(ErrorKind::denied, "the sandbox /sandbox/" + std::to_string(sandbox->identity()) + " has a hook for `" + std::string(basic) +
                                      "`, " + why_not_hooked(operation));
    const Attenuation* restriction = nullptr;
    if (std::string why = sandbox->own_refusal(capability, &restriction); !why.empty()) return call.raise(ErrorKind::denied, why);
    if (restriction)
      if (std::string why = refusal_of(*restriction, call, operation); !why.empty())
        return call.raise(ErrorKind::denied, "the sandbox /sandbox/" + std::to_string(sandbox->identity()) + " grants `" + std::string(capability) + "` " + why);
    if (declared.subject == code::OperationSubject::program && !call.args[call.arg_count - 1])
      return call.raise(ErrorKind::denied, "sh: in a sandbox, programs always run in a jail; `jail: False` is allowed only outside sandboxes");
    if (Tape* tape = sandbox->tape()) {
      if (!tape->is_recording()) return replay_from(call, *tape, operation);
      if (const HostStatus refused = begin_recording(call, *sandbox, operation); refused != HostStatus::done) return refused;
    }
  }
  if (operation.starts_with("env."))
    return call.raise(ErrorKind::denied, "`" + std::string(capability) + "` is a function of an environment, and no enclosing sandbox provides it any more");
  if (std::string why = refusal_of_targets(*fibril.sandbox, call, declared); !why.empty()) return call.raise(ErrorKind::denied, why);
  is_done = false;
  return charge_all(nullptr);
}

HostStatus FibrilHost::after_queueing(HostCall& call) {
  FibrilRecord& fibril = record_of(call.fibril);
  if (!fibril.sandbox || !fibril.sandbox->exceeded(Resource::memory)) [[likely]] return HostStatus::done;
  vm::collect(vm::heap_of(call.fibril));
  SandboxAccounting(fibril).charge_memory();
  return fibril.sandbox->exceeded(Resource::memory) ? end_offender(call, fibril.sandbox->memory_message()) : HostStatus::done;
}

HostStatus FibrilHost::end_offender(HostCall& call, std::string message) {
  FibrilRecord& fibril = record_of(call.fibril);
  vm::kill(call.fibril, ErrorKind::limit_exceeded, message);
  processor_.make_runnable(fibril);              // its next run is its end
  return HostStatus::blocked;
}

}  // namespace m31::runtime
