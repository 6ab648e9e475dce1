#include "runtime/sessions/durable/sandbox_rows.h"

#include "kernel/data/codec.h"
#include "kernel/vm/saved_state.h"
#include "runtime/cluster/offload/slice.h"
#include "runtime/cluster/offload/turn_state.h"
#include "runtime/cluster/wire/value_codec.h"
#include "runtime/execution/fibrils/callback.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/sandbox/attenuation.h"

namespace m31::runtime {
namespace {

// The others count what is alive, which is charged again as it is restored.
constexpr Resource spent_resources[] = {Resource::time, Resource::messages, Resource::store, Resource::output};

struct SavedAlias {
  std::string name;
  SavedState value;
  auto fields() { return std::tie(name, value); }
};

struct SandboxRow {
  struct SavedGrant {
    std::string name;
    const types::Type* type = nullptr;  // It is null if nothing is taken away.
    std::string restriction;
    auto fields() { return std::tie(name, type, restriction); }
  };
  struct Hook {
    std::string name, function;
    const types::Type* type = nullptr;
    std::uint64_t owner = 0;
    std::uint32_t generation = 0;
    SavedState state;
    auto fields() { return std::tie(name, function, type, owner, generation, state); }
  };
  std::uint64_t parent = 0, made_ticks = 0;
  std::optional<std::vector<SavedGrant>> grants;
  std::vector<std::int64_t> limits;
  std::optional<Slice::Nodes> slice;
  std::vector<Hook> hooks;
  std::vector<SavedAlias> aliases;
  std::string lost;  // It says what the sandbox held that could not be saved.
  auto fields() { return std::tie(parent, made_ticks, grants, limits, slice, hooks, aliases, lost); }
};

struct SandboxUsage {
  std::uint64_t id = 0;
  std::vector<std::int64_t> spent;
  bool is_revoked = false;
  std::optional<ErrorKind> end_kind;
  std::string end_message;
  auto fields() { return std::tie(id, spent, is_revoked, end_kind, end_message); }
};

// An alias that cannot be saved is forgotten, like a name.
std::vector<SavedAlias> save_aliases(Aliases& aliases, StateWriter& writer) {
  std::vector<SavedAlias> all;
  for (const Aliases::Row& row : aliases.rows()) {
    const OwnedState holder(vm::make_holder());
    const vm::Slot value = aliases.copy(row.name, vm::heap_of(*holder), false).value_or(0);
    if (auto saved = writer.write({&value, 1})) all.push_back({row.name, std::move(*saved)});
  }
  return all;
}

void restore_aliases(const std::vector<SavedAlias>& all, Aliases& aliases, StateReader& reader) {
  for (const SavedAlias& alias : all)
    if (const OwnedState holder = reader.read(alias.value))
      aliases.set(alias.name, vm::heap_of(*holder), vm::list_at(vm::result(*holder), 0), nullptr);
}

void warn_of_loss(SessionState& session, const std::string& held) {
  if (const auto& tell = session.node->options().tell)
    tell("warning: a sandbox cannot be saved while it holds " + held + ", so a restart of the session would end it");
}

std::string row_of_sandbox(Sandbox& sandbox, SessionState& session, StateWriter& writer) {
  SandboxRow row{.parent = writer.refer_to(sandbox.parent()),
                 .made_ticks = sandbox.made_ns() + session.ticks_offset_ns,
                 .limits = {sandbox.own_limits().begin(), sandbox.own_limits().end()},
                 .aliases = save_aliases(sandbox.aliases(), writer),
                 .lost = sandbox.tape() ? "a recording" : ""};
  if (const auto& grants = sandbox.own_grants()) {
    auto& saved = row.grants.emplace();
    for (const auto& [name, restriction] : *grants)
      saved.push_back(
          {name, restriction ? restriction->type() : nullptr, restriction ? encode_value(restriction->value()) : ""});
  }
  if (sandbox.slice() && (!sandbox.parent() || sandbox.slice() != sandbox.parent()->slice()))
    row.slice = sandbox.slice()->nodes();
  for (const auto& [name, hook] : sandbox.callbacks()) {
    auto state = writer.write(hook->kept());
    if (!state) warn_of_loss(session, row.lost = "a function that holds " + state.error());
    if (state)
      row.hooks.push_back({name, hook->instance()->identity, hook->type(), writer.refer_to(hook->sandbox()),
                           hook->cell()->generation, std::move(*state)});
  }
  return codec::encode(row);
}

void end_as_lost(Sandbox& sandbox, const std::string& held) {
  sandbox.end(ErrorKind::unknown, "the session was restarted, and the sandbox was not saved, because it held " + held);
}

// Returns null if the row is malformed.
Sandbox* make_saved_sandbox(std::uint64_t id, const SandboxRow& row, StateReader& reader) {
  if (row.limits.size() != resource_count || row.parent >= id) return nullptr;
  std::vector<Grant> grants;
  for (const auto& [name, type, bytes] : row.grants.value_or(std::vector<SandboxRow::SavedGrant>())) {
    Grant& grant = grants.emplace_back(name);
    data::Datum value;
    if (type && ValueReader(bytes).read(value))
      grant.restriction = Attenuation::read(name, type, value).value_or(nullptr);
    if (type && !grant.restriction) return nullptr;
  }
  Sandbox* const parent = reader.sandbox(row.parent);
  const std::span<const std::int64_t, resource_count> limits(row.limits);
  // It may have been made before this machine was started, so its time is only meant modulo 2^64.
  auto* const sandbox = new Sandbox(parent, row.grants ? std::optional(std::move(grants)) : std::nullopt, limits,
                                    row.made_ticks - reader.session().ticks_offset_ns, id);
  if (row.slice) sandbox->set_slice(std::make_shared<Slice>(parent ? parent->slice() : nullptr, *row.slice));
  if (!row.lost.empty()) end_as_lost(*sandbox, row.lost);
  return sandbox;
}

void restore_hooks(const SandboxRow& row, Sandbox& sandbox, StateReader& reader) {
  SessionState& session = reader.session();
  for (const SandboxRow::Hook& hook : row.hooks) {
    const code::FnCode* const code = session.code->find(hook.function);
    const Cell* const cell = reader.cell(hook.generation);
    OwnedState state = reader.read(hook.state);
    if (!code || !cell || !state) return end_as_lost(sandbox, "a function that cannot be read again");
    sandbox.set_callback(
        hook.name, std::make_shared<Callback>(state.release(), code, hook.type, reader.sandbox(hook.owner), cell));
  }
  if (!row.hooks.empty() || !row.aliases.empty()) session.keep_until_end(sandbox);
}

void restore_usage(const SandboxUsage& usage, Sandbox& sandbox) {
  for (std::size_t i = 0; i < std::min(usage.spent.size(), std::size(spent_resources)); ++i)
    sandbox.charge(spent_resources[i], usage.spent[i], &sandbox);
  if (usage.is_revoked) sandbox.revoke();
  if (usage.end_kind) sandbox.end(*usage.end_kind, usage.end_message);
}

}  // namespace

void SandboxRows::refer_to(Sandbox& sandbox) {
  if (known_.contains(sandbox.identity())) return;
  if (sandbox.tape()) warn_of_loss(session_, "a recording");
  known_[sandbox.identity()] = hold(sandbox);
  changed_.insert(sandbox.identity());
}

void SandboxRows::changed(Sandbox* sandbox) {
  if (!sandbox || known_.contains(sandbox->identity())) changed_.insert(sandbox ? sandbox->identity() : 0);
}

bool SandboxRows::write_changes(StateWriter& writer, Rows& rows) {
  const auto changed = std::exchange(changed_, {});
  for (const std::uint64_t id : changed) {
    if (id == 0)
      rows[{RowKind::aliases}] = codec::encode(save_aliases(session_.aliases, writer));
    else
      rows[{RowKind::sandbox, id}] = row_of_sandbox(*known_[id], session_, writer);
  }
  return !changed.empty();
}

bool SandboxRows::is_held_by_others(Sandbox& sandbox) {
  const std::lock_guard lock(session_.sandboxes_mutex);
  return sandbox.holders() > 1 + session_.sandboxes.count(&sandbox);
}

void SandboxRows::write_usage(Rows& rows) {
  std::vector<SandboxUsage> all;
  // An inner sandbox has a higher id, and holds the one around it.
  for (auto next = known_.end(); next != known_.begin();) {
    Sandbox& sandbox = *(--next)->second;
    if (!is_held_by_others(sandbox)) {
      rows[{RowKind::sandbox, next->first}].clear();
      next = known_.erase(next);
      continue;
    }
    SandboxUsage& usage = all.emplace_back(next->first, std::vector<std::int64_t>(), sandbox.was_revoked());
    for (const Resource resource : spent_resources) usage.spent.push_back(sandbox.used(resource));
    if (sandbox.over() != &sandbox) continue;
    usage.end_kind = sandbox.end_kind();
    usage.end_message = sandbox.end_message();
  }
  std::string usage = all.empty() ? "" : codec::encode(all);
  if (usage != usage_) rows[{RowKind::usage}] = usage_ = std::move(usage);
}

void SandboxRows::make_all(const Rows& rows, StateReader& reader) {
  for (const auto& [key, bytes] : rows_of_kind(rows, RowKind::sandbox)) {
    const auto row = codec::decode<SandboxRow>(bytes);
    if (Sandbox* const sandbox = row ? make_saved_sandbox(key.id, *row, reader) : nullptr) reader.add_sandbox(sandbox);
    known_[key.id] = hold(*reader.sandbox(key.id));
  }
  for (const auto& [key, bytes] : rows_of_kind(rows, RowKind::usage)) {
    usage_ = bytes;
    for (const SandboxUsage& usage :
         codec::decode<std::vector<SandboxUsage>>(bytes).value_or(std::vector<SandboxUsage>()))
      restore_usage(usage, *reader.sandbox(usage.id));
  }
  for (const auto& [id, sandbox] : known_)
    if (sandbox->own_limits()[static_cast<std::size_t>(Resource::wall)] != no_limit && !sandbox->over())
      session_.home->scheduler().end_in_time(*sandbox);
}

void SandboxRows::fill_all(const Rows& rows, StateReader& reader) {
  for (const auto& [key, bytes] : rows_of_kind(rows, RowKind::sandbox)) {
    const SandboxRow row = codec::decode<SandboxRow>(bytes).value_or(SandboxRow());
    restore_hooks(row, *known_[key.id], reader);
    restore_aliases(row.aliases, known_[key.id]->aliases(), reader);
  }
  for (const auto& [key, bytes] : rows_of_kind(rows, RowKind::aliases))
    if (const auto all = codec::decode<std::vector<SavedAlias>>(bytes)) restore_aliases(*all, session_.aliases, reader);
}

}  // namespace m31::runtime
