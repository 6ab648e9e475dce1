// ExchangedCounts: the owner's side of a `freq` of strings in an exchange. Each depot adds up the counts that its
// mappers leave, each task adds up one share of the words, and the owner gets each word once at most.
#pragma once

#include <memory>
#include <string>

#include "kernel/dataflow/exchange/split_repeater.h"
#include "kernel/words/streams/freq_table.h"

namespace m31::dataflow {

// Takes the bytes of counted_texts.h. Returns false and adds nothing if they are malformed.
bool add_counts(words::FreqTable& table, std::string counts);

class ExchangedCounts {
 public:
  // Returns null unless the flow's results would be large, and it can have an exchange at present.
  static std::unique_ptr<ExchangedCounts> begin(FlowRun& flow, vm::Fibril& owner, const words::FreqTable& so_far);
  explicit ExchangedCounts(std::shared_ptr<Shuffle> shuffle) : shuffle_(std::move(shuffle)) {}

  // It is called until it is done. `table` has what the owner has counted at first, and the totals in the end.
  // These may lack the words that are not among the `wanted` most frequent ones.
  vm::NativeStatus complete(vm::NativeCall& call, words::FreqTable& table, std::uint64_t wanted);

 private:
  vm::NativeStatus send_own_counts(vm::NativeCall& call, words::FreqTable& table);

  const std::shared_ptr<Shuffle> shuffle_;
  std::string own_counts_;
  std::size_t sent_bytes_ = 0;
  std::uint64_t task_count_ = 0, finished_tasks_ = 0;
};

}  // namespace m31::dataflow
