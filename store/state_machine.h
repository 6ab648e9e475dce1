// The state machine: the only code that writes to a store, apart from the index and a restore. What an entry does
// depends on nothing but the entry and the store's contents. It reads no clock and no random numbers.
//
// Each batch and each other change gets a stamp, which is the entry's clock or else the one after the last stamp. A
// batch that is refused leaves nothing, and the others go on. Any other change that is refused takes the whole entry
// with it. So does a failure of the disk, or damage to the rows of `m`.
#pragma once

#include <cstdint>
#include <vector>

#include "store/entry.h"
#include "store/records/catalogue.h"
#include "store/records/prepare.h"

namespace m31::store {

std::uint64_t wall_clock_ns();

class StateMachine {
 public:
  explicit StateMachine(Catalogue& catalogue) : catalogue_(catalogue) {}

  // Applies an entry in a transaction of its own, and returns an outcome for each change once it is on the disk.
  Result<std::vector<Outcome>> commit(lmdb::Environment& environment, const Entry& entry);
  // Applies an entry inside a transaction that the caller commits. A failure of LMDB is also noted in `outer`.
  Result<std::vector<Outcome>> apply(Tables& outer, const Entry& entry);
  // Applies changes that the root of a shared store has accepted to a shard, under the root's stamp. After a failure,
  // the caller has to give up the transaction.
  Result<Outcome> replay(Tables& tables, std::vector<Change> changes, std::uint64_t stamp);

  // Does beforehand what needs no transaction, so that other writers do not wait for it. The next entry must have these
  // batches. Returns the verdicts of those that cannot be applied to any state.
  const std::vector<Verdict>& prepare_writes(std::span<const Batch> batches);

 private:
  class Application;
  template <class Transact>
  Result<std::vector<Outcome>> run(const Entry& entry, Transact transact);

  Catalogue& catalogue_;
  Prepared prepared_;
  std::vector<Verdict> refusals_;
  const Batch* prepared_batches_ = nullptr;
  std::uint64_t prepared_reloads_ = 0;
};

// Commits changes that are asked for now, and returns the outcome of the last one.
Result<Outcome> commit_changes(lmdb::Environment& environment, std::vector<Change> changes);

}  // namespace m31::store
