// AgentSideReducer: a Reducer in a process of a depot. It takes its job and its partitions as bytes, and answers with
// bytes. It is used by one thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "kernel/dataflow/exchange/depot_job.h"
#include "kernel/dataflow/partitions/reducer.h"

namespace m31::dataflow {

struct ReducerJob {
  std::string code;                    // It comes first, because the process reads it before it makes the reducer.
  std::string reducer;                 // See Reducer::encode.
  std::vector<std::string> summaries;  // They name the types of the records.
  std::size_t heap_bytes_max = 0, stack_bytes_max = 0;
  auto fields() { return std::tie(code, reducer, summaries, heap_bytes_max, stack_bytes_max); }
};

class AgentSideReducer final : public DepotJob {
 public:
  // Returns null if the job is malformed or its code is not found.
  static std::unique_ptr<AgentSideReducer> make(std::string_view job, vm::FindCode find, void* context,
                                                data::MakeJsonParser make_json_parser);

  bool add(std::uint64_t bytes, std::function<std::string_view()> next_block) override;  // They are one partition.
  Output take_output() override;  // The findings are SentFindings, whose parts are only summaries.

 private:
  AgentSideReducer() = default;

  std::unique_ptr<Reducer> reducer_;
  FlatTypes types_;
  std::size_t room_bytes_max_ = 0;
  std::shared_ptr<Findings> findings_ = std::make_shared<Findings>();
  std::optional<StagePlace> failure_;
};

}  // namespace m31::dataflow
