// The row of a fibril: its state, and what its record says. A fibril that waits makes its call again after a restart,
// unless it sleeps, or waits for a verdict or for a hook.
#pragma once

#include "runtime/execution/fibrils/fibril_record.h"
#include "runtime/sessions/durable/rows.h"
#include "runtime/sessions/durable/saved_state.h"

namespace m31::runtime {

// What the checkpoints know about a fibril in addition to its record.
struct FibrilStanding {
  enum class Awaits : std::uint8_t { nothing, verdict, hook, last = hook } awaits = Awaits::nothing;
  bool has_begun_call = false;  // The call at which it stands may have been made, and must not be made again.
  std::uint64_t machine = 0;    // Its files and programs are those of this machine.
  auto fields() { return std::tie(awaits, has_begun_call, machine); }
};

// Returns what the fibril holds that cannot be saved, if it fails.
SavingResult save_state_of(FibrilRecord& fibril, StateWriter& writer);
// Without a state, the fibril ends with Unknown after a restart.
std::string row_of_fibril(FibrilRecord& fibril, const FibrilStanding& standing, SavingResult state,
                          StateWriter& writer);

struct RestoredFibril {
  FibrilRecord* record = nullptr;
  FibrilStanding standing;
  std::string lost;                   // If it is not empty, the fibril held this, and is about to end with Unknown.
  std::shared_ptr<PendingCall> call;  // It is set if the fibril awaits a verdict or a hook.
  std::optional<std::uint64_t> wakes_ns;
  std::uint64_t since_ticks = 0;
  std::vector<std::string> save_logs;
};

// Makes the records, in the order in which they should go on, which is that in which they began to wait. `make_root`
// returns a new root for the running cell, which is needed if its own state is lost.
std::vector<RestoredFibril> restore_fibrils(const Rows& rows, StateReader& reader,
                                            const std::function<vm::Fibril*(const Cell&)>& make_root);
// Lets one go on that has no `call`.
void start_restored(const RestoredFibril& fibril);

}  // namespace m31::runtime
