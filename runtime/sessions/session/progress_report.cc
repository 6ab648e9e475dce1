#include "runtime/sessions/session/progress_report.h"

#include <unistd.h>

#include <string>

#include "kernel/formats/last_row.h"
#include "runtime/base/concurrency/progress_text.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/execution/node/node.h"

namespace m31::runtime {
namespace {

std::string describe_nodes(Node& node, const std::string& traffic) {
  if (!traffic.empty()) return "; " + traffic;
  const std::size_t agents = node.constellation() ? node.constellation()->working_agents() : 0;
  return agents > 0 ? ", " + std::to_string(agents + 1) + " nodes" : "";
}

}  // namespace

void report_progress(SessionState& session, std::uint64_t elapsed_ns, LastProgress& last) {
  SessionState::Progress flows = session.progress();
  // The progress line would be drawn over what a person is typing.
  if (session.question_token.use_count() > 1 || (flows.reads_stdin && ::isatty(session.stdin_fd) == 1)) return;
  const std::string nodes = describe_nodes(*session.node, flows.traffic);
  if (session.counted > 0 || session.to_count > 0) {
    flows.flows = 1;
    flows.done = session.counted.load();
    flows.total = session.to_count.load();
    flows.is_records = true;
  }
  const std::string activity = flows.activity.empty() ? "" : std::string(flows.activity) + " ";
  // Files are read in large pieces, so a slow flow shows its line, and no estimate while it works on one piece.
  std::string slow_text;
  const bool is_stalled = flows.done == last.done && elapsed_ns > last.since_ns + 1'000'000'000;
  if (flows.done != last.done) last = {flows.done, elapsed_ns};
  words::RowStream* const rows = is_stalled && session.root && !session.root->is_detached
                                     ? formats::latest_reader(vm::heap_of(*session.root->vm))
                                     : nullptr;
  if (const auto place = rows && !flows.is_records ? formats::place_of_row(*rows) : std::nullopt)
    slow_text = "line " + std::to_string(place->line) + ", " + std::to_string(elapsed_ns / 1'000'000'000) + " s";
  if (!slow_text.empty())
    return session.emit({.kind = Event::Kind::progress,
                         .text = slow_text + nodes,
                         .done = std::max<std::uint64_t>(flows.done, 1),
                         .total = flows.total});
  if (flows.flows > 0)
    return session.emit(
        {.kind = Event::Kind::progress,
         .text = activity + progress_text(flows.done, flows.total, flows.is_records, elapsed_ns) + nodes,
         .done = flows.done,
         .total = flows.total});
  const std::uint64_t fibrils = session.fibrils.load();
  session.emit({.kind = Event::Kind::progress,
                .text = std::to_string(elapsed_ns / 1'000'000'000) + " s, " + std::to_string(fibrils) +
                        (fibrils == 1 ? " fibril" : " fibrils") + nodes});
}

}  // namespace m31::runtime
