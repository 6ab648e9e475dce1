// What a flow may use to run its splits (kernel/dataflow/splits): the threads of this node, and its agents.
#include <sys/resource.h>

#include <algorithm>

#include "kernel/vm/column_source.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/fibrils/host_streams.h"
#include "runtime/execution/mappers/coordinator/constellation_proxies.h"
#include "runtime/execution/node/free_memory.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {
namespace {

bool has_working_agents(Node& node) { return node.constellation() && node.constellation()->slots() > 0; }

bool is_on_tape(const Sandbox* sandbox) { return sandbox && (sandbox->tape() || is_on_tape(sandbox->parent())); }

// A tape or an override would not see what `explain` has found out by itself.
bool sees_freely(const FibrilRecord& fibril, std::string_view capability) {
  const Sandbox* const sandbox = fibril.sandbox;
  return std::ranges::binary_search(fibril.part->session->capabilities, capability) &&
         (!sandbox || (sandbox->refusal(capability).empty() && !is_on_tape(sandbox) && !sandbox->has_functions()));
}

}  // namespace

// Whoever observes or records a fibril wants to see all of its work.
vm::FlowThreads* FibrilHost::any_flow_threads(const vm::Fibril& vm) {
  const FibrilRecord& fibril = record_of(vm);
  const bool is_observed =
      fibril.extra_ && (fibril.extra_->trace || fibril.extra_->profile || !fibril.extra_->followed.empty());
  return !is_on_tape(fibril.sandbox) && !is_observed ? &node_of(fibril).mapper_threads() : nullptr;
}

vm::FlowThreads* FibrilHost::flow_threads(const vm::Fibril& vm) {
  Node& node = node_of(record_of(vm));
  return node.mapper_threads().count() > 1 || has_working_agents(node) ? any_flow_threads(vm) : nullptr;
}

std::function<void()> FibrilHost::wake_of(vm::Fibril& vm) { return make_wake(vm); }

bool FibrilHost::wake_after(vm::Fibril& vm, std::chrono::milliseconds delay) {
  node_of(record_of(vm)).io().after(delay, make_wake(vm));
  return true;
}

std::shared_ptr<vm::MapperProxies> FibrilHost::mapper_proxies(const vm::Fibril& vm, const vm::ChunkSource& source) {
  const FibrilRecord& fibril = record_of(vm);
  Node& node = node_of(fibril);
  const auto* const files = dynamic_cast<const FlowSource*>(&vm::files_behind(source));
  if (!files || !has_working_agents(node)) return nullptr;
  const SessionState& session = *fibril.part->session;
  ConstellationProxies::Options options{session.id(), session.code, node.options().place != Place::automatic,
                                        node.mapper_threads().count()};
  if (fibril.sandbox)
    options.bounds = {fibril.sandbox->slice(),
                      files->flow()->from == Flow::From::objects && !fibril.sandbox->attenuations("http").empty()};
  options.free_bytes = free_memory_bytes;
  const bool is_in_depots = files->flow()->from == Flow::From::depots;
  options.is_exclusive |= is_in_depots;
  options.is_decoded_here = !is_in_depots && files != &source.host_source();
  options.bounds.hides_addresses |= options.is_decoded_here;
  return std::make_shared<ConstellationProxies>(node.io(), *node.constellation(), *files, options);
}

vm::Insight FibrilHost::insight(const vm::Fibril& vm) {
  const FibrilRecord& fibril = record_of(vm);
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  return {sees_freely(fibril, "clock"), !fibril.sandbox || sees_freely(fibril, "sys"),
          static_cast<std::uint64_t>(usage.ru_maxrss) << 10, lets_programs_leave(fibril.sandbox)};
}

}  // namespace m31::runtime
