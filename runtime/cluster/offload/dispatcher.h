// Dispatcher: which turn is with which worker, and which code each worker has. Pure.
//
//   reserve ──► start ──► a result comes, or the worker is lost: `done`, once
//      └──────────┴─────► withdraw: never `done`
//
// A result of a turn that is not open any more is dropped. Nothing is queued, and no state is kept: whoever lost a turn
// still has the fibril.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "kernel/shipping/code_index.h"
#include "runtime/cluster/offload/messages.h"
#include "runtime/cluster/offload/placement.h"

namespace m31::runtime {

using WorkerId = std::size_t;  // counted from 0

struct Reservation {
  TurnId turn = 0;
  WorkerId worker = 0;
  std::uint64_t checkpoint_ns = 0, round_trip_ns = 0;
  std::size_t cores = 0;  // All workers together have so many.
};

class Dispatcher {
 public:
  // Neither may call the dispatcher.
  using Send = std::function<void(WorkerId, const ToWorker&)>;
  using Done = std::function<void(TurnResult)>;

  explicit Dispatcher(Send send) : send_(std::move(send)) {}

  void add_cell(SessionId session, shipping::PackedCell cell);
  void forget(SessionId session);  // withdraws its turns

  std::optional<Reservation> reserve(SessionId session, const TurnCost& cost,
                                     std::span<const WorkerId> among = {});  // empty: all
  // The worker first gets the code that it lacks for the functions with these identities.
  void start(TurnOrder order, std::span<const std::string> identities, Done done, std::uint64_t now_ns);
  // Keeps a slot for work that is not a turn, if the worker has an idle core. `lost` is called as for a turn.
  std::optional<TurnId> hold(SessionId session, WorkerId worker, Done lost);
  void recall(TurnId id);
  void withdraw(TurnId id);

  WorkerId add_worker();
  void set_slots(WorkerId worker, const OfferSlots& offer);
  void refuse(WorkerId worker);  // It has no slots from now on, whatever it offers.
  void set_round_trip(WorkerId worker, std::uint64_t ns) { loads_[worker].round_trip_ns = ns; }
  void came(WorkerId worker, TurnResult result, std::uint64_t now_ns);
  // The worker may still be alive, so it is asked to stop its turns.
  void give_up_turns(WorkerId worker);
  // Records that the worker has lost the code that was sent to it.
  void forget_code(WorkerId worker) { workers_[worker].code.clear(); }

  const WorkerLoad& load(WorkerId worker) const { return loads_[worker]; }
  std::uint64_t turns_run(WorkerId worker) const { return workers_[worker].turns_run; }
  std::string code_for(SessionId session, std::span<const std::string> identities, shipping::SentPieces& sent) const;
  std::size_t slots() const { return slots_; }
  std::size_t open_turns() const { return turns_.size(); }

 private:
  struct Turn {
    WorkerId worker = 0;
    SessionId session = 0;
    Done done;  // empty until it has started
    std::uint64_t started_ns = 0;
    std::size_t state_bytes = 0;
    bool has_new_code = false;  // The worker has to compile that first.
  };
  struct WorkerState {
    std::map<SessionId, shipping::SentPieces> code;
    std::uint64_t turns_run = 0;
    bool is_refused = false;
  };
  using Turns = std::map<TurnId, Turn>;

  void announce(WorkerId worker, SessionId session);
  Turn close(Turns::iterator turn);
  Done cancel(Turns::iterator turn);

  Send send_;
  std::map<SessionId, shipping::CodeIndex> code_;
  std::vector<WorkerLoad> loads_;
  std::vector<WorkerState> workers_;
  Turns turns_;
  TurnId last_turn_ = 0;
  std::size_t slots_ = 0, cores_ = 0;
};

}  // namespace m31::runtime
