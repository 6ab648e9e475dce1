#include "runtime/isolation/recording/flow_log.h"

#include "runtime/base/concurrency/event_count.h"

namespace m31::runtime {

auto FlowLog::counts() -> Counts {
  const std::lock_guard lock(mutex_);
  return counts_;
}

void FlowLog::was_read(std::string_view node, std::uint64_t began_ns, std::uint64_t bytes) {
  const std::uint64_t now_ns = monotonic_ns();
  splits_.fetch_add(1, std::memory_order_relaxed);
  if (node != "here") splits_on_agents_.fetch_add(1, std::memory_order_relaxed);
  activity_->add_split(node, {began_ns, now_ns, 1});
  {
    const std::lock_guard lock(mutex_);
    ++counts_[std::string(node)];
  }
  if (!recorder_) return;
  Span span = like_;
  span.kind = SpanKind::split;
  span.start_ns = began_ns;
  span.end_ns = now_ns;
  span.subject = bytes;
  span.node = recorder_->label(node);
  recorder_->add(SpanRecorder::shared_buffer, span);
}

}  // namespace m31::runtime
