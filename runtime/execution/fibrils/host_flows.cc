// What a flow may use to run its splits (kernel/words/flows): the threads of this node, and its agents.
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/mappers/coordinator/constellation_proxies.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {
namespace {

bool has_working_agents(Node& node) { return node.constellation() && node.constellation()->slots() > 0; }

}  // namespace

// A sandbox must not be charged for guesses, and whoever observes a fibril wants to see all of its work.
vm::FlowThreads* FibrilHost::flow_threads(const vm::Fibril& vm) {
  const FibrilRecord& fibril = record_of(vm);
  const bool is_observed =
      fibril.extra_ && (fibril.extra_->trace || fibril.extra_->profile || !fibril.extra_->followed.empty());
  Node& node = node_of(fibril);
  const bool has_help = node.mapper_threads().count() > 1 || has_working_agents(node);
  return has_help && !fibril.sandbox && !is_observed ? &node.mapper_threads() : nullptr;
}

std::shared_ptr<vm::MapperProxies> FibrilHost::mapper_proxies(const vm::Fibril& vm, const vm::ChunkSource& source) {
  const FibrilRecord& fibril = record_of(vm);
  Node& node = node_of(fibril);
  const auto* const files = dynamic_cast<const FlowSource*>(&source.host_source());
  if (!files || !has_working_agents(node)) return nullptr;
  const SessionState& session = *fibril.part->session;
  const ConstellationProxies::Options options{session.id(), session.code, node.options().place != Place::automatic,
                                              node.mapper_threads().count()};
  return std::make_shared<ConstellationProxies>(node.io(), *node.constellation(), *files, options);
}

}  // namespace m31::runtime
