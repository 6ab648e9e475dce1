// EarlyParts: the parts that a grouping or a sort has made while its flow may still begin an exchange. They are also in
// its own partitions or runs, from which they could not be taken back in their order.
#pragma once

#include <vector>

#include "kernel/dataflow/exchange/split_repeater.h"

namespace m31::dataflow {

class EarlyParts {
 public:
  // Each part has to be added. They are only kept after `expect`, and while they are small.
  bool expect(FlowRun& flow, vm::Fibril& owner, vm::Scratch& scratch);  // Returns `are_kept`.
  bool are_kept() const { return room_bytes_.value_or(0) > 0; }
  void add(const data::Text& part);
  void drop();
  // This is shuffle_of_flow, and the result has the parts.
  std::shared_ptr<Shuffle> shuffle(FlowRun& flow, Shuffle::Purpose purpose);

 private:
  std::optional<std::size_t> room_bytes_;
  std::vector<data::Text> parts_;
};

}  // namespace m31::dataflow
