#include "runtime/execution/node/mapper_threads.h"

#include <pthread.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "kernel/vm/column_source.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/drivers/sources/stream_source.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/fibrils/fibril_spans.h"
#include "runtime/execution/node/free_memory.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/recording/flow_log.h"
#include "runtime/isolation/sandbox/sandbox_budget.h"

namespace m31::runtime {
namespace {

#ifdef M31_TORMENT
constexpr std::size_t default_forced_bytes = 5;
#else
constexpr std::size_t default_forced_bytes = 0;
#endif

std::size_t forced_bytes_of_environment() {
  const char* const set = std::getenv("M31_SPLIT_BYTES");
  return set ? std::min<std::size_t>(std::strtoull(set, nullptr, 10), std::size_t{1} << 30) : default_forced_bytes;
}

}  // namespace

MapperThreads::MapperThreads(unsigned count)
    : count_(count), forced_split_bytes_(forced_bytes_of_environment()), pool_(count) {}

std::function<void()> MapperThreads::next_job() {
  const std::lock_guard lock(mutex_);
  const auto later = jobs_.upper_bound(last_group_);
  auto next = jobs_.extract(later == jobs_.end() ? jobs_.begin() : later);
  last_group_ = next.key();
  return std::move(next.mapped());
}

void MapperThreads::submit(std::function<void()> job, std::uint64_t group) {
  // If an allocation fails, no job may be left in the queue without a turn in the pool.
  decltype(jobs_) added;
  added.emplace(group, std::move(job));
  const std::lock_guard lock(mutex_);
  pool_.submit([this] {
    // The name tells these threads from the others in `top -H` and in the benchmark.
    [[maybe_unused]] static thread_local const int named = pthread_setname_np(pthread_self(), "m31-mapper");
    next_job()();
  });
  jobs_.merge(added);
}

std::shared_ptr<vm::SplitLog> MapperThreads::begin_flow(vm::Fibril& owner, const vm::ChunkSource& source) {
  FibrilRecord& fibril = record_of(owner);
  const auto* const input = dynamic_cast<const FlowSource*>(&vm::files_behind(source));
  const std::shared_ptr<Activity>& activity = fibril.part->session->home->scheduler().activity();
  FibrilSpans* const spans = spans_of(fibril);
  auto log = std::make_shared<FlowLog>(activity, spans ? spans->recorder() : nullptr,
                                       spans ? spans->span_here(input ? kind_of(*input->flow()) : "flow") : Span());
  if (input) input->flow()->splits.set(log);
  return log;
}

std::shared_ptr<vm::FlowBudget> MapperThreads::budget_of(vm::Fibril& owner, const vm::ChunkSource& source) {
  const FibrilRecord& fibril = record_of(owner);
  if (!fibril.sandbox) return nullptr;
  constexpr std::string_view capabilities[] = {"stdin", "host", "fs",
                                               "http",  "fs",   "host"};  // The index is a Flow::From.
  const auto* const input = dynamic_cast<const FlowSource*>(&vm::files_behind(source));
  Constellation* const agents = node_of(fibril).constellation();
  return std::make_shared<SandboxBudget>(*fibril.sandbox,
                                         input ? capabilities[std::to_underlying(input->flow()->from)] : "host",
                                         count_ + (agents ? agents->slots() : 0));
}

bool MapperThreads::has_free_memory(std::size_t bytes) const { return runtime::has_free_memory(bytes); }
std::size_t MapperThreads::free_bytes() const { return free_memory_bytes(); }

}  // namespace m31::runtime
