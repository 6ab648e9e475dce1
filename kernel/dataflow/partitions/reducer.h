// Reducer: calls a function on one partition after another, in a fibril of its own that no scheduler knows. The fibril
// lasts, so that the program's values are copied to it once. It is used by one thread at a time.
#pragma once

#include <atomic>
#include <memory>

#include "kernel/dataflow/partitions/partition_task.h"
#include "kernel/dataflow/splits/attempt.h"
#include "kernel/dataflow/splits/effectless_host.h"

namespace m31::dataflow {

class Reducer final : public EffectlessHost {
 public:
  // This includes the room that a collection needs.
  static constexpr std::size_t heap_bytes_per_record_byte = 24;

  // `function` is a closure of the owner. It stops when `jobs`, which may be null, are abandoned.
  Reducer(vm::Fibril& owner, vm::Held function, const ScratchJobs* jobs);
  // Makes it again in another process from what `encode` has returned. Returns null if that cannot be done.
  static std::unique_ptr<Reducer> decode(std::string_view bytes, vm::FindCode find, void* context,
                                         data::MakeJsonParser make_json_parser);
  std::string encode();  // REQUIRES: it has not run, and holds no handles.
  void limit(std::size_t heap_bytes_max,
             std::size_t stack_bytes_max);  // The program's values come on top of the first.
  static std::size_t copied_bytes(vm::Fibril& owner, Slot function);
  bool holds_handles() const;  // REQUIRES: it has not run.
  std::size_t heap_bytes() const { return vm::used_bytes(*fibril_); }
  bool is_broken() const { return vm::is_killed(*fibril_) || vm::is_over_memory(*fibril_); }

  // A collection costs nothing between two partitions, so it makes room for so many bytes first.
  void begin(words::Counted<PartitionTask> task, std::size_t expected_bytes);
  enum class Progress : std::uint8_t { going, finished, failed };
  Progress run();  // It takes about a millisecond.
  const PartitionTask& task() const { return *task_; }
  void free_garbage();  // REQUIRES: it is not broken.

 private:
  Reducer(OwnedFibril fibril, data::MakeJsonParser make_json_parser);
  bool is_to_end(const vm::Fibril&) override { return jobs_ && jobs_->is_abandoned(); }
  void warn(const vm::Fibril&, std::string_view message) override;
  data::MakeJsonParser json_parser_maker() override { return make_json_parser_; }

  const ScratchJobs* const jobs_ = nullptr;
  const code::FnCode* const code_;
  const data::MakeJsonParser make_json_parser_;
  const OwnedFibril fibril_;
  words::Counted<PartitionTask> task_;
};

}  // namespace m31::dataflow
