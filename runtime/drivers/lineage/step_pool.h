// StepPool: collects steps from the records of files and of tasks, and makes the record of a new file from them. A
// record repeats the steps of its inputs, so it still explains the file after those have been replaced or removed.
//
// Its functions block. They ignore failures of the store, since a write must not fail for the sake of its lineage.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "runtime/drivers/lineage/reads.h"
#include "runtime/drivers/lineage/task_steps.h"

namespace m31::runtime::lineage {

class StepPool {
 public:
  explicit StepPool(store::FileStore& files) : files_(files), tasks_(files) {}

  void add(std::string_view encoded_record);
  const Step* find(StepId id);
  Record record_for(const Origin& origin);

 private:
  void add_inputs(const Read& read, std::vector<Input>& inputs);
  void look_up(Input& input);
  void add_tasks(const Read& read, Input& input);

  store::FileStore& files_;
  TaskSteps tasks_;
  std::map<StepId, Step> steps_;
};

// Returns the encoded record for each file of one save, in turn. Once they are large together, the remaining files only
// refer to the first.
class PartRecords {
 public:
  explicit PartRecords(const Record& record) : own_(record.own), whole_(encode(record)) {}
  std::string next(std::string_view path);

 private:
  const StepId own_;
  const std::string whole_;
  std::string reference_;
  std::size_t bytes_ = 0;
};

}  // namespace m31::runtime::lineage
