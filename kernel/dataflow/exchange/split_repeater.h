// SplitRepeater: remembers the splits whose parcels are on agents, and has mappers read them again if those are lost.
// Where splits are cut depends on timing, so only their exact ranges and reader states give the same records again. All
// else that the second reading finds, such as warnings, was committed the first time, and is ignored.
#pragma once

#include <deque>
#include <memory>

#include "kernel/dataflow/exchange/shuffle.h"
#include "kernel/dataflow/splits/flow_run.h"

namespace m31::dataflow {

// Begins an exchange, and returns its first stage, which gets the parcels of the flow from now on. Returns null if the
// flow cannot have one at present.
std::shared_ptr<Shuffle> shuffle_of_flow(FlowRun& flow, Shuffle::Purpose purpose);

class SplitRepeater final : public ParcelSupplier {
 public:
  explicit SplitRepeater(FlowRun::Repeatable flow) : flow_(std::move(flow)) {
    flow_.job.look_up = flow_.tables.look_up_here();
  }
  ~SplitRepeater() override { dismiss_mappers(); }
  SplitRepeater(const SplitRepeater&) = delete;

  void remember(ParcelNumber parcel, const Attempt& attempt, const Receipt& receipt);
  void repeat(std::vector<ParcelNumber> lost) override { lost_.assign(lost.begin(), lost.end()); }
  NativeStatus supply(NativeCall& call, Shuffle& to) override;

 private:
  struct Recipe {
    ParcelNumber parcel = 0;
    FileRange range;
    words::SharedState entry;
    CarrySlot carry;
    std::uint64_t checksum = 0, read_ns = 0;
  };
  struct Repetition {
    Recipe* recipe = nullptr;
    std::shared_ptr<Attempt> attempt;
    bool is_here = false;
  };
  void recruit();
  void dismiss_mappers();
  NativeStatus follow_tables(NativeCall& call);
  void submit(Repetition& repetition);
  void deliver(const Repetition& done, Shuffle& to) const;

  FlowRun::Repeatable flow_;
  std::deque<Recipe> recipes_;
  std::deque<ParcelNumber> lost_;
  std::deque<Repetition> running_;
  std::shared_ptr<MapperPool> mappers_;
  std::shared_ptr<vm::MapperProxies> agents_;
};

}  // namespace m31::dataflow
