// Holdings: all that a depot keeps, in a little memory and in one scratch file. A parcel waits until the owner commits
// it to a lot, because its split may be refused, or may have been read twice. Its functions throw ScratchFailure.
#pragma once

#include <map>
#include <mutex>

#include "runtime/execution/depots/agent/shards.h"

namespace m31::runtime::depot {

class Holdings {
 public:
  Holdings(vm::DepotId id, const Means& means);

  // ---- on any thread
  std::optional<dataflow::Receipt> deposit(std::string_view parcel);  // Returns nothing if there is no room.
  std::optional<Fetched> read(const Fetch& fetch);                    // Returns nothing unless the lot is sealed.
  std::string answer(std::string_view question);                      // Returns an empty string if it cannot.
  Shards& shards() { return shards_; }
  dataflow::BlockStore& room_for_tasks() { return for_tasks_; }
  dataflow::BlockStore& room_for_parcels() { return for_parcels_; }
  dataflow::Receipt keep(Run parcel);  // A task has made it there.

  // ---- on one thread
  void commit(StageId stage, const Commit& order);
  Sealed seal(StageId stage, const Seal& order, std::string route);

 private:
  class LimitedFile;
  using Lots = std::map<std::pair<StageId, dataflow::LotId>, std::unique_ptr<Lot>>;
  std::unique_ptr<Lot> make_lot(const Arrangement& arrangement);
  const Lot* sealed_lot(StageId stage, dataflow::LotId lot);  // It may return null.
  Run withdraw(std::uint64_t ticket);

  const vm::DepotId id_;
  const std::size_t sorted_run_bytes_, count_table_bytes_;
  const std::shared_ptr<LimitedFile> file_;
  dataflow::BlockStore for_parcels_, for_lots_, for_tasks_;
  Shards shards_;
  Lots open_;
  std::mutex mutex_;  // It guards the rest.
  Lots sealed_;
  std::map<std::uint64_t, Run> parcels_;
  std::uint64_t last_ticket_ = 0;
};

}  // namespace m31::runtime::depot
