#include "runtime/cluster/offload/dispatcher.h"

#include <algorithm>
#include <utility>

namespace m31::runtime {

namespace {
constexpr std::size_t small_state_bytes = 4096;  // its journey is a round trip and no more

unsigned usable_cores(const WorkerLoad& load) { return std::min(load.cores, load.slots); }
}  // namespace

void Dispatcher::add_cell(SessionId session, shipping::PackedCell cell) {
  code_[session].add(std::move(cell));
  for (WorkerId worker = 0; worker < loads_.size(); ++worker)
    if (loads_[worker].slots > 0) announce(worker, session);
}

void Dispatcher::announce(WorkerId worker, SessionId session) {
  if (workers_[worker].code.try_emplace(session).second) send_(worker, AddCode{session});
}

std::string Dispatcher::code_for(SessionId session, std::span<const std::string> identities,
                                 shipping::SentPieces& sent) const {
  const auto index = code_.find(session);
  return index == code_.end() ? "" : index->second.bundle_for(identities, sent);
}

void Dispatcher::forget(SessionId session) {
  for (auto next = turns_.begin(); next != turns_.end();)
    if (const auto turn = next++; turn->second.session == session) cancel(turn);
  for (WorkerId worker = 0; worker < workers_.size(); ++worker)
    if (workers_[worker].code.erase(session)) send_(worker, ForgetSession{session});
  code_.erase(session);
}

std::optional<Reservation> Dispatcher::reserve(SessionId session, const TurnCost& cost,
                                               std::span<const WorkerId> among) {
  std::vector<WorkerLoad> some;
  for (const WorkerId each : among) some.push_back(loads_[each]);
  std::optional<WorkerId> worker = place(cost, among.empty() ? loads_ : some);
  if (!worker) return std::nullopt;
  if (!among.empty()) worker = among[*worker];
  WorkerLoad& load = loads_[*worker];
  ++load.turns;
  turns_[++last_turn_] = {*worker, session};
  return Reservation{last_turn_, *worker, checkpoint_after_ns(cost, load, turns_.size()), load.round_trip_ns, cores_};
}

void Dispatcher::start(TurnOrder order, std::span<const std::string> identities, Done done, std::uint64_t now_ns) {
  const auto found = turns_.find(order.id);
  if (found == turns_.end()) return done({order.id, TurnEnd::lost});
  Turn& turn = found->second;
  turn.done = std::move(done);
  turn.started_ns = now_ns;
  turn.state_bytes = order.state_bytes();
  std::string bundle = code_for(turn.session, identities, workers_[turn.worker].code[turn.session]);
  turn.has_new_code = !bundle.empty();
  if (turn.has_new_code) send_(turn.worker, AddCode{turn.session, std::move(bundle)});
  send_(turn.worker, std::move(order));
}

std::optional<TurnId> Dispatcher::hold(SessionId session, WorkerId worker, Done lost) {
  WorkerLoad& load = loads_[worker];
  if (load.turns >= usable_cores(load)) return std::nullopt;
  ++load.turns;
  turns_[++last_turn_] = {worker, session, std::move(lost)};
  return last_turn_;
}

void Dispatcher::recall(TurnId id) {
  if (const auto turn = turns_.find(id); turn != turns_.end()) send_(turn->second.worker, RecallTurn{id});
}

void Dispatcher::withdraw(TurnId id) {
  if (const auto turn = turns_.find(id); turn != turns_.end()) cancel(turn);
}

Dispatcher::Turn Dispatcher::close(Turns::iterator turn) {
  --loads_[turn->second.worker].turns;
  return std::move(turns_.extract(turn).mapped());
}

Dispatcher::Done Dispatcher::cancel(Turns::iterator turn) {
  if (turn->second.done) send_(turn->second.worker, WithdrawTurn{turn->first});
  return close(turn).done;
}

WorkerId Dispatcher::add_worker() {
  loads_.emplace_back();
  workers_.emplace_back();
  return workers_.size() - 1;
}

void Dispatcher::set_slots(WorkerId worker, const OfferSlots& offer) {
  if (workers_[worker].is_refused) return;
  WorkerLoad& load = loads_[worker];
  if (load.slots == 0 && offer.slots > 0)
    for (const auto& [session, index] : code_) announce(worker, session);
  slots_ = slots_ - load.slots + offer.slots;
  cores_ = cores_ - usable_cores(load) + std::min(offer.cores, offer.slots);
  load.slots = offer.slots;
  load.cores = offer.cores;
}

void Dispatcher::refuse(WorkerId worker) {
  workers_[worker].is_refused = true;
  cores_ -= usable_cores(loads_[worker]);
  slots_ -= std::exchange(loads_[worker].slots, 0);
  give_up_turns(worker);
}

void Dispatcher::came(WorkerId worker, TurnResult result, std::uint64_t now_ns) {
  const auto found = turns_.find(result.id);
  if (found == turns_.end() || found->second.worker != worker || !found->second.done) return;
  const Turn turn = close(found);
  const std::uint64_t away_ns = now_ns - turn.started_ns;
  result.elapsed_ns = std::min(result.elapsed_ns, away_ns);
  result.busy_ns = std::min(result.busy_ns, away_ns);
  if (result.end == TurnEnd::ran) {
    ++workers_[worker].turns_run;
    // Falls at once and rises slowly: a late result mostly tells of a busy machine, not of a far one.
    std::uint64_t& round_trip_ns = loads_[worker].round_trip_ns;
    if (!turn.has_new_code && turn.state_bytes + result.state_bytes() <= small_state_bytes)
      round_trip_ns = std::min(away_ns - result.elapsed_ns, round_trip_ns + round_trip_ns / 8 + 1000);
  }
  turn.done(std::move(result));
}

void Dispatcher::give_up_turns(WorkerId worker) {
  for (auto next = turns_.begin(); loads_[worker].turns > 0;) {
    const auto turn = next++;
    const TurnId id = turn->first;
    if (turn->second.worker != worker) continue;
    if (const Done done = cancel(turn)) done({id, TurnEnd::lost});
  }
}

}  // namespace m31::runtime
