#include "runtime/sessions/session/progress_report.h"

#include <unistd.h>

#include <string>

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

void report_progress(SessionState& session, std::uint64_t elapsed_ns) {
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
