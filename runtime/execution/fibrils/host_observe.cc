#include "runtime/execution/fibrils/host_observe.h"

#include <algorithm>

#include "kernel/words/streams/text_stream.h"
#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/sources/stream_source.h"
#include "runtime/execution/fibrils/host_spans.h"
#include "runtime/execution/inspect/fibril_target.h"
#include "runtime/execution/inspect/machines.h"
#include "runtime/execution/inspect/row_values.h"
#include "runtime/execution/inspect/work.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/execution/top/fibril_rows.h"
#include "runtime/execution/top/layout.h"
#include "runtime/execution/top/overview.h"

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

// Other sessions show their variables, so this needs the rights of the user, as reading any file does.
vm::HostStatus ask_other_sessions(Processor& here, vm::HostCall& call) {
  FibrilRecord& asker = record_of(call.fibril);
  const SessionState& session = *asker.part->session;
  if (asker.sandbox || (!session.runs_program_of_login && !std::ranges::binary_search(session.capabilities, "host")))
    return call.raise(ErrorKind::denied,
                      "only code that has `host` and is in no sandbox can look at or steer other sessions");
  const auto pending = here.open_call(asker, FibrilState::calling);
  auto ask = [pending, pid = std::string(vm::text_of(call.args[0])), uri = std::string(vm::text_of(call.args[1]))] {
    answer_later(pending, top::ask_sessions(pid, uri));
  };
  if (!node_of(asker).io().pool().submit(std::move(ask))) answer_later(pending, std::unexpected(node_is_stopping()));
  return vm::HostStatus::blocked;
}

// Each path costs its caller a query, so a stream of very many files is represented by a sample.
data::Datum stored_paths_of(vm::Slot stream) {
  constexpr std::size_t paths_max = 1000;
  const words::TextStream* const text = words::TextStream::behind(stream);
  const auto* const source = text ? dynamic_cast<const FlowSource*>(text->source()) : nullptr;
  std::vector<data::Datum> paths;
  if (const Flow* const flow = source ? source->flow().get() : nullptr; flow && flow->from == Flow::From::stored)
    for (std::size_t i = 0; i < flow->paths.size(); i += 1 + flow->paths.size() / paths_max)
      paths.push_back(data::Datum::of_text(std::string_view(flow->paths[i])));
  return data::Datum::of_items(std::move(paths));
}

data::Datum work_result(SessionState& session, const std::vector<WorkRow>& work, std::string_view operation) {
  constexpr std::size_t text_columns = 120;
  if (operation == "sys.work") return work_rows(work);
  if (operation == "sys.topPage") return data::Datum::of_text(top::overview_html(session, work));
  return data::Datum::of_text(top::plain_text(top::overview_of(session, work), {.columns = text_columns}));
}

vm::HostStatus ask_for_work(Processor& here, vm::HostCall& call, std::string_view name) {
  FibrilRecord& asker = record_of(call.fibril);
  if (asker.sandbox && name != "sys.work")
    return call.raise(ErrorKind::denied,
                      "sys.top shows the whole session, so a sandbox cannot use it; try `sys.work()`");
  SessionState& session = *asker.part->session;
  survey_work(here, {&session, asker.sandbox ? hold(*asker.sandbox) : nullptr, asker.id},
              [&here, &session, pending = here.open_call(asker, FibrilState::calling),
               operation = std::string(name)](const std::vector<WorkRow>& work) {
                if (pending->fibril) here.on_reply(*pending, work_result(session, work, operation));
              });
  return vm::HostStatus::blocked;
}

}  // namespace

vm::HostStatus observe(Processor& here, vm::HostCall& call, std::string_view name) {
  FibrilRecord& asker = record_of(call.fibril);
  Node& node = node_of(asker);
  if (name.starts_with("sys.spans")) return span_operation(call, name);
  if (name == "sys.askSessions") return ask_other_sessions(here, call);
  if (name == "sys.storedPaths") return return_value(call, stored_paths_of(call.args[0]));
  if (name == "sys.machines") return return_value(call, machine_rows(node, asker.sandbox));
  if (name == "sys.disks") return return_value(call, disk_rows(node, asker.sandbox));
  if (name == "sys.links") return return_value(call, link_rows(node, asker.sandbox));
  if (name == "sys.lost")
    return return_value(call, int_value(node.constellation() ? node.constellation()->turn_counts.lost.load() : 0));
  return name == "sys.probe" ? probe_link(here, call) : ask_for_work(here, call, name);
}

}  // namespace m31::runtime
