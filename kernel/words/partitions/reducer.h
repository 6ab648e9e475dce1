// Reducer: calls a function on one partition after another, in a fibril of its own that no scheduler knows. The fibril
// lasts, so that the program's values are copied to it once. It is used by one thread at a time.
#pragma once

#include <atomic>
#include <memory>

#include "kernel/words/flows/attempt.h"
#include "kernel/words/flows/effectless_host.h"
#include "kernel/words/partitions/partition_task.h"

namespace m31::words {

class Reducer final : public EffectlessHost {
 public:
  // `function` is a closure of the owner. It stops when `jobs` are abandoned.
  Reducer(vm::Fibril& owner, vm::Held function, std::size_t heap_bytes_max, const ScratchJobs& jobs);
  static std::size_t copied_bytes(vm::Fibril& owner, Slot function);
  bool holds_handles() const;  // REQUIRES: it has not run.
  std::size_t heap_bytes() const { return vm::used_bytes(*fibril_); }
  bool is_broken() const { return vm::is_killed(*fibril_) || vm::is_over_memory(*fibril_); }

  // A collection costs nothing between two partitions, so it makes room for so many bytes first.
  void begin(Counted<PartitionTask> task, std::size_t expected_bytes);
  enum class Progress : std::uint8_t { going, finished, failed };
  Progress run();  // It takes about a millisecond.
  const PartitionTask& task() const { return *task_; }
  void free_garbage();  // REQUIRES: it is not broken.

 private:
  bool is_to_end(const vm::Fibril&) override { return jobs_.is_abandoned(); }
  void warn(const vm::Fibril&, std::string_view message) override;
  data::MakeJsonParser json_parser_maker() override { return make_json_parser_; }

  const ScratchJobs& jobs_;
  const code::FnCode* const code_;
  const data::MakeJsonParser make_json_parser_;
  const OwnedFibril fibril_;
  Counted<PartitionTask> task_;
};

}  // namespace m31::words
