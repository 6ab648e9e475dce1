// TaskRepeater: passes the parcels that the tasks of one stage make on to the next stage, and runs those tasks again if
// their parcels are lost. That may in turn need lost parcels of the earlier stage.
#pragma once

#include <map>

#include "kernel/dataflow/exchange/shuffle.h"

namespace m31::dataflow {

class TaskRepeater final : public ParcelSupplier {
 public:
  // `has_failed` looks at the bytes of a result. With `numbers_by_key`, each task has one key and one parcel.
  TaskRepeater(std::shared_ptr<Shuffle> earlier, bool (*has_failed)(std::string_view), bool numbers_by_key)
      : earlier_(std::move(earlier)), has_failed_(has_failed), numbers_by_key_(numbers_by_key) {}

  void pass_on(const Shuffle::Result& result, Shuffle& to);
  void repeat(std::vector<ParcelNumber> lost) override;
  vm::NativeStatus supply(vm::NativeCall& call, Shuffle& to) override;

 private:
  const std::shared_ptr<Shuffle> earlier_;
  bool (*const has_failed_)(std::string_view);
  const bool numbers_by_key_;
  std::map<ParcelNumber, KeySpan> origins_;
};

}  // namespace m31::dataflow
