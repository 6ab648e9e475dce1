// FlowLog: reports the splits of one flow to the node's Activity, and as spans if the flow's fibril is recorded.
//
// Thread: any.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>

#include "kernel/vm/flow_threads.h"
#include "runtime/isolation/recording/activity.h"
#include "runtime/isolation/recording/span_recorder.h"

namespace m31::runtime {

class FlowLog final : public vm::SplitLog {
 public:
  // `like` has the fibril, the name and the line of the spans. The recorder may be null.
  FlowLog(std::shared_ptr<Activity> activity, std::shared_ptr<SpanRecorder> recorder, const Span& like)
      : activity_(std::move(activity)), recorder_(std::move(recorder)), like_(like) {}

  void was_read_here(std::uint64_t began_ns, std::uint64_t bytes) override { was_read("here", began_ns, bytes); }
  void was_read(std::string_view node, std::uint64_t began_ns, std::uint64_t bytes);

  Counts counts() override;
  std::uint64_t splits() const { return splits_.load(std::memory_order_relaxed); }
  std::uint64_t splits_on_agents() const { return splits_on_agents_.load(std::memory_order_relaxed); }

 private:
  const std::shared_ptr<Activity> activity_;
  const std::shared_ptr<SpanRecorder> recorder_;
  const Span like_;
  std::atomic<std::uint64_t> splits_{0}, splits_on_agents_{0};
  std::mutex mutex_;  // It guards the counts.
  Counts counts_;
};

}  // namespace m31::runtime
