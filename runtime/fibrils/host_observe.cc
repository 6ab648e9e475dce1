#include "runtime/fibrils/host_observe.h"

#include "runtime/fibrils/host_spans.h"
#include "runtime/inspect/machines.h"
#include "runtime/inspect/row_values.h"
#include "runtime/node/node.h"
#include "runtime/scheduler/processor.h"
#include "runtime/scheduler/session_state.h"

namespace m31::runtime {
namespace {

// The result is the name of the node, which the caller may have given by a label.
vm::HostStatus probe_link(Processor& here, vm::HostCall& call) {
  FibrilRecord& asker = record_of(call.fibril);
  Constellation* const agents = node_of(asker).constellation();
  const std::string node(vm::text_of(call.args[0]));
  if (asker.sandbox) return call.raise(ErrorKind::denied, "sys.probe loads the network, so a sandbox cannot use it");
  if (!agents || node.empty() || node == own_node_name)
    return call.raise(ErrorKind::not_found, "sys.probe needs the name of an agent; `sys.links()` lists them");
  const auto pending = here.open_call(asker, FibrilState::calling);
  const auto reply = [pending](Reply value) {
    pending->processor->deliver([pending, value = std::move(value)] { pending->processor->on_reply(*pending, value); });
  };
  const auto begun = agents->probe(node, [reply](const std::string& name) { reply(data::Datum::of_text(name)); });
  if (!begun) reply(std::unexpected(Failure{ErrorKind::not_found, "sys.probe: " + begun.error()}));
  return vm::HostStatus::blocked;
}

}  // namespace

vm::HostStatus observe(Processor& here, vm::HostCall& call, std::string_view name) {
  FibrilRecord& asker = record_of(call.fibril);
  Node& node = node_of(asker);
  const bool is_in_sandbox = asker.sandbox != nullptr;
  if (name.starts_with("sys.spans")) return span_operation(call, name);
  if (name == "sys.machines") return return_value(call, machine_rows(node, is_in_sandbox));
  if (name == "sys.disks") return return_value(call, disk_rows(node, is_in_sandbox));
  if (name == "sys.links") return return_value(call, link_rows(node, is_in_sandbox));
  return probe_link(here, call);
}

}  // namespace m31::runtime
