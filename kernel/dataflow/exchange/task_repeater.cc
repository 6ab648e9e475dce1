#include "kernel/dataflow/exchange/task_repeater.h"

#include <algorithm>

namespace m31::dataflow {

void TaskRepeater::pass_on(const Shuffle::Result& result, Shuffle& to) {
  if (!result.receipt) return;
  const ParcelNumber number = numbers_by_key_ ? result.keys.from : to.new_parcel();
  origins_[number] = result.keys;
  to.put(number, *result.receipt);
}

// Neighbouring keys are joined, because each task asks every lot.
void TaskRepeater::repeat(std::vector<ParcelNumber> lost) {
  std::map<std::uint64_t, std::uint64_t> ends;
  for (const ParcelNumber number : lost) {
    const KeySpan keys = origins_.extract(number).mapped();
    ends[keys.from] = keys.to;
  }
  const std::size_t joined_max = numbers_by_key_ ? 1 : lost.size() / earlier_->exchange()->cores().size() + 1;
  while (!ends.empty()) {
    KeySpan keys{ends.begin()->first, ends.begin()->first};
    for (std::size_t joined = 0; joined < joined_max && ends.contains(keys.to); ++joined)
      keys.to = ends.extract(keys.to).mapped();
    earlier_->add_work({keys});
  }
}

vm::NativeStatus TaskRepeater::supply(vm::NativeCall& call, Shuffle& to) {
  vm::NativeStatus status = earlier_->refuse_change(call);
  if (status == vm::NativeStatus::done) status = earlier_->await_result(call);
  const std::optional<Shuffle::Result> result =
      status == vm::NativeStatus::done ? earlier_->take_result() : std::nullopt;
  if (!result) return status;
  if (has_failed_(result->bytes))
    return to.raise(call,
                    "an agent was lost, and another machine has failed to repeat its work, probably for lack of "
                    "memory; run this again");
  pass_on(*result, to);
  return vm::NativeStatus::again;
}

}  // namespace m31::dataflow
