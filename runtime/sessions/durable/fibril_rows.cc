#include "runtime/sessions/durable/fibril_rows.h"

#include <map>
#include <set>

#include "kernel/data/codec.h"
#include "runtime/cluster/offload/turn_state.h"
#include "runtime/drivers/store/write_buffer.h"
#include "runtime/execution/fibrils/resident.h"
#include "runtime/execution/fibrils/spawn_options.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/sandbox_accounting.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {
namespace {

using Awaits = FibrilStanding::Awaits;

// The fibril is the call of a sandbox's hook.
struct SavedAnswering {
  std::uint64_t caller = 0;
  bool is_ref = false, is_leave = false;
  std::string converts;
  auto fields() { return std::tie(caller, is_ref, is_leave, converts); }
};

// All times are those of the session's clock.ticks, which goes on while the session is down.
struct FibrilRow {
  FibrilStanding standing;
  std::string function;
  std::uint32_t generation = 0, spawned = 0, first_write_line = 0;
  std::uint64_t parent = 0, in = 0, out = 0, sandbox = 0, leave = 0, resident = 0, since_ticks = 0;
  bool is_root = false, is_unwatched = false, is_hidden = false, is_paused = false, has_failed = false;
  bool has_watched = false, is_calling = false;
  std::optional<std::uint64_t> wakes_ticks, deadline_ticks, limit_ticks;
  std::string limit_message, writes;
  SpawnOptions options;
  std::optional<SavedAnswering> answers;
  std::vector<std::uint64_t> scopes;  // The outermost comes first.
  std::optional<std::uint64_t> opened_scope;
  bool is_of_service = false;
  std::string lost;
  SavedState state;
  auto fields() {
    Steering& wishes = options.wishes;
    return std::tie(standing, function, generation, spawned, first_write_line, parent, in, out, sandbox, leave,
                    resident, since_ticks, is_root, is_unwatched, is_hidden, is_paused, has_failed, has_watched,
                    is_calling, wakes_ticks, deadline_ticks, limit_ticks, limit_message, writes, options.name,
                    wishes.anchor, wishes.on, wishes.memory_bytes, wishes.near, answers, scopes, opened_scope,
                    is_of_service, lost, state);
  }
};

// Returns a time of this machine's clock, which is now if that time has passed.
std::uint64_t local_deadline(std::uint64_t ticks, const SessionState& session) {
  const std::uint64_t now_ns = monotonic_ns();
  return now_ns + std::max<std::int64_t>(static_cast<std::int64_t>(ticks - session.ticks_offset_ns - now_ns), 0);
}

void save_extra(const FibrilRecord& fibril, std::uint64_t offset_ns, FibrilRow& row) {
  const FibrilExtra& extra = *fibril.extra_;
  row.has_watched = extra.has_watched;
  row.is_of_service = extra.is_of_service;
  row.first_write_line = extra.first_write_line;
  if (extra.leave) row.leave = extra.leave->identity();
  if (extra.resident) row.resident = extra.resident->identity();
  if (has_writes(fibril) && row.lost.empty()) row.writes = extra.writes->encode();
  if (fibril.state == FibrilState::sleeping) row.wakes_ticks = extra.timer.deadline_ns + offset_ns;
  if (extra.call_limit) {
    row.limit_ticks = extra.call_limit->deadline_ns + offset_ns;
    row.limit_message = extra.call_limit->message;
  }
  if (const Answering* const answers = extra.answers.get(); answers && answers->call->fibril)
    row.answers = {answers->call->fibril->id, answers->is_ref, answers->is_leave, answers->converts};
  for (const FibrilScope* scope = extra.member.scope().get(); scope; scope = scope->outer.get())
    row.scopes.insert(row.scopes.begin(), scope->id);
  if (extra.opened) row.opened_scope = extra.opened->id;
  row.options = SpawnOptions::of(fibril);
  if (row.options.deadline_ns != UINT64_MAX) row.deadline_ticks = row.options.deadline_ns + offset_ns;
}

void restore_extra(FibrilRow& row, FibrilRecord& fibril, StateReader& reader) {
  const SessionState& session = reader.session();
  if (row.deadline_ticks) row.options.deadline_ns = local_deadline(*row.deadline_ticks, session);
  row.options.give_to(fibril);
  if (row.has_watched) fibril.extra().has_watched = true;
  if (row.is_of_service) mark_as_of_service(fibril);
  if (row.first_write_line) fibril.extra().first_write_line = row.first_write_line;
  if (row.leave) fibril.extra().leave = reader.sandbox(row.leave);
  if (Resident* const resident = reader.resident(row.resident))
    fibril.extra().resident = resident->stop_with_last_owner();
  if (row.limit_ticks)
    fibril.extra().call_limit =
        std::make_unique<CallLimit>(local_deadline(*row.limit_ticks, session), row.limit_message);
  if (row.writes.empty()) return;
  fibril.extra().writes = std::make_unique<WriteBuffer>();
  if (!fibril.extra_->writes->merge(row.writes)) row.lost = "writes that cannot be read again";
}

class RestoredScopes {
 public:
  void add(const FibrilRow& row, FibrilRecord& fibril) {
    std::shared_ptr<FibrilScope> scope;
    for (const std::uint64_t id : row.scopes) scope = find(id, scope);
    if (scope) fibril.extra().member.join(scope);
    if (!row.opened_scope) return;
    fibril.extra().opened = find(*row.opened_scope, scope);
    with_opener_.insert(*row.opened_scope);
  }
  void stop_abandoned() {
    for (const auto& [id, scope] : all_)
      if (!with_opener_.contains(id)) scope->stop();
  }

 private:
  std::shared_ptr<FibrilScope> find(std::uint64_t id, const std::shared_ptr<FibrilScope>& outer) {
    return all_.try_emplace(id, std::make_shared<FibrilScope>(id, outer)).first->second;
  }

  std::map<std::uint64_t, std::shared_ptr<FibrilScope>> all_;
  std::set<std::uint64_t> with_opener_;
};

FibrilRecord* make_saved_record(std::uint64_t id, FibrilRow& row, StateReader& reader,
                                const std::function<vm::Fibril*(const Cell&)>& make_root) {
  SessionState& session = reader.session();
  const code::FnCode* const code = session.code->find(row.function);
  const Cell* const cell = reader.cell(row.generation);
  if (!code || !cell) return nullptr;
  OwnedState state = row.lost.empty() ? reader.read_in_sandbox(row.state, row.sandbox) : nullptr;
  if (!state && row.lost.empty()) row.lost = "values that cannot be read again";
  vm::Fibril* vm = !state && row.is_root ? make_root(*cell) : vm::make_fibril(code, {});
  if (state) vm::replace(vm, state.release());
  session.fibrils.fetch_add(1);
  FibrilRecord& fibril = *session.home->make_record(vm, session, cell, id);
  fibril.instance = code->instance;
  fibril.parent = row.parent;
  fibril.spawned = row.spawned;
  fibril.is_root = row.is_root;
  fibril.is_unwatched = row.is_unwatched;
  fibril.is_hidden = row.is_hidden;
  fibril.is_paused = row.is_paused;
  fibril.failed = row.has_failed;
  fibril.in = reader.channel(row.in);
  fibril.out = reader.channel(row.out);
  if (fibril.in) fibril.in->receiver_end.retain();
  if (fibril.out) fibril.out->sender_end.retain();
  if (Sandbox* const sandbox = reader.sandbox(row.sandbox)) {
    sandbox->charge(Resource::fibrils, 1);
    SandboxAccounting(fibril).enter(*sandbox);
  }
  restore_extra(row, fibril, reader);
  if (row.is_root) {
    session.root = &fibril;
    session.root_state = SessionState::Root::running;
    session.running_cell.store(cell);
  }
  return &fibril;
}

}  // namespace

SavingResult save_state_of(FibrilRecord& fibril, StateWriter& writer) {
  if (const FibrilExtra* const extra = fibril.extra_.get()) {
    if (extra->trace || extra->profile || !extra->followed.empty() || fibril.is_recorded || extra->span_reading)
      return std::unexpected("a trace, a profile or spans");
    if (extra->stopped_at) return std::unexpected("the state of a fibril that was being stopped");
    if (extra->transaction) return std::unexpected("an unfinished transaction");
    if (extra->pending_message) return std::unexpected("a large message that it had not read");
  }
  return writer.write(*fibril.vm);
}

std::string row_of_fibril(FibrilRecord& fibril, const FibrilStanding& standing, SavingResult state,
                          StateWriter& writer) {
  const std::uint64_t offset_ns = fibril.part->session->ticks_offset_ns;
  FibrilRow row{.standing = standing,
                .function = fibril.instance->identity,
                .generation = fibril.cell->generation,
                .spawned = fibril.spawned,
                .parent = fibril.parent,
                .in = writer.refer_to(fibril.in),
                .out = writer.refer_to(fibril.out),
                .sandbox = writer.refer_to(fibril.sandbox),
                .since_ticks = fibril.since_ns + offset_ns,
                .is_root = fibril.is_root,
                .is_unwatched = fibril.is_unwatched,
                .is_hidden = fibril.is_hidden,
                .is_paused = fibril.is_paused,
                .has_failed = fibril.failed,
                .is_calling = fibril.state == FibrilState::calling,
                .lost = state ? "" : state.error()};
  if (state) row.state = std::move(*state);
  if (fibril.extra_) save_extra(fibril, offset_ns, row);
  return codec::encode(row);
}

std::vector<RestoredFibril> restore_fibrils(const Rows& rows, StateReader& reader,
                                            const std::function<vm::Fibril*(const Cell&)>& make_root) {
  Processor& home = *reader.session().home;
  std::vector<RestoredFibril> all;
  std::vector<std::pair<FibrilRecord*, SavedAnswering>> hooks;
  RestoredScopes scopes;
  for (const auto& [key, bytes] : rows_of_kind(rows, RowKind::fibril)) {
    auto row = codec::decode<FibrilRow>(bytes);
    if (!row) continue;
    FibrilRecord* const record = make_saved_record(key.id, *row, reader, make_root);
    if (!record) continue;
    scopes.add(*row, *record);
    RestoredFibril& fibril = all.emplace_back(record, row->standing, row->lost);
    fibril.since_ticks = row->since_ticks;
    fibril.save_logs = row->state.save_logs();
    if (row->answers) hooks.emplace_back(record, std::move(*row->answers));
    if (!row->lost.empty()) fibril.standing.awaits = Awaits::nothing;
    if (row->wakes_ticks) fibril.wakes_ns = local_deadline(*row->wakes_ticks, reader.session());
    if (fibril.standing.awaits == Awaits::nothing) continue;
    fibril.call = home.open_call(*record, has_run_to_end(*record) ? FibrilState::ending
                                          : row->is_calling       ? FibrilState::calling
                                                                  : FibrilState::flushing);
  }
  scopes.stop_abandoned();
  // The fibrils are still in the order of their ids.
  for (auto& [record, saved] : hooks) {
    const auto caller =
        std::ranges::lower_bound(all, saved.caller, {}, [](const RestoredFibril& each) { return each.record->id; });
    const bool waits = caller != all.end() && caller->record->id == saved.caller && caller->call;
    record->extra().answers = std::make_unique<Answering>(waits ? caller->call : std::make_shared<PendingCall>(&home),
                                                          saved.is_ref, saved.is_leave, std::move(saved.converts));
  }
  std::ranges::stable_sort(
      all, {}, [](const RestoredFibril& each) { return std::pair(vm::can_run(*each.record->vm), each.since_ticks); });
  return all;
}

void start_restored(const RestoredFibril& restored) {
  FibrilRecord& fibril = *restored.record;
  Processor& home = *fibril.part->session->home;
  if (!restored.lost.empty()) {
    fibril.is_paused = false;
    if (fibril.extra_) fibril.extra_->writes.reset();
    vm::kill(*fibril.vm, ErrorKind::unknown,
             "the session was restarted, and this fibril was not saved, because it held " + restored.lost);
    home.make_runnable(fibril);
  } else if (has_run_to_end(fibril)) {
    home.on_verdict(*home.open_call(fibril, FibrilState::ending), Reply());
  } else if (vm::can_run(*fibril.vm)) {
    home.make_runnable(fibril);
  } else if (restored.wakes_ns) {
    home.block_on_external(fibril, FibrilState::sleeping);
    home.set_timer(fibril, *restored.wakes_ns);
  } else {
    home.resume_again(fibril);
  }
}

}  // namespace m31::runtime
