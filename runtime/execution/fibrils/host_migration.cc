// sys.migrate and sys.anchor change what steers a fibril, and then let the Offloader place its next turn.
#include "kernel/dataflow/splits/saved_streams.h"
#include "kernel/vm/distant_streams.h"
#include "kernel/vm/look.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/execution/fibrils/host_steering.h"
#include "runtime/execution/fibrils/offload_record.h"
#include "runtime/execution/inspect/fibril_target.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/offloader.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {
namespace {

// Returns why a fibril that is waiting could not leave afterwards, or "".
std::string_view why_immobile(FibrilRecord& fibril) {
  if (vm::holds_stream(*fibril.vm) && !vm::is_reading_stream(*fibril.vm) &&
      vm::StreamsSetAside(*fibril.vm, dataflow::is_savable_stream).leaves_stream())
    return describe(TurnEnd::holds_stream);
  return vm::used_bytes(*fibril.vm) > movable_heap_bytes_max ? describe(TurnEnd::too_large) : "";
}

bool waits_for_event(const FibrilRecord& fibril) {
  return fibril.state != FibrilState::runnable && fibril.state != FibrilState::running &&
         fibril.state != FibrilState::offloaded;
}

struct Move {
  std::string node;
  bool is_anchor = false;

  std::expected<std::vector<WorkerId>, Failure> destinations(const FibrilRecord& fibril) const {
    if (node.empty() || node == own_node_name) return {};
    Constellation* const agents = node_of(fibril).constellation();
    const Steering there{
        .anchor = node, .slice = fibril.sandbox ? fibril.sandbox->slice() : nullptr, .is_harmless = true};
    std::vector<WorkerId> workers = agents ? agents->choose(there).among : std::vector<WorkerId>();
    if (!workers.empty()) return workers;
    return std::unexpected(
        Failure{ErrorKind::not_found, "no node with the name or label `" + printable(node) + "` is accepting work" +
                                          (there.slice ? " in its slice" : "") + ": see `sys.nodes()`"});
  }

  std::optional<Reply> operator()(Processor& processor, FibrilRecord& fibril, const FibrilAction& action) const {
    return start(processor, fibril, std::bind_front(answer_later, action.caller()));
  }

  // Returns a refusal, or nothing if `answer` will be called.
  std::optional<Reply> start(Processor& processor, FibrilRecord& fibril, Answer answer) const {
    const auto refusal = [](const std::string& why) { return std::unexpected(Failure{ErrorKind::value_error, why}); };
    if (fibril.is_root) return refusal("the main program cannot be moved: spawn a fibril for the work");
    if (fibril.extra_ && fibril.extra_->resident) return refusal("a resident cannot be moved: start another one there");
    auto workers = destinations(fibril);
    if (!workers) return std::unexpected(workers.error());
    OffloadRecord& record = offload_of(fibril);
    if (!is_anchor && !record.wishes.anchor.empty() && record.wishes.anchor != node)
      return refusal(name_of(fibril) + " is anchored to " + record.wishes.anchor +
                     ": lift that with `sys.anchor(c, None)`");
    Migration::finish(fibril);
    const bool leaves = !workers->empty();
    record.migration = std::make_unique<Migration>(std::move(answer), node, std::move(*workers), record.wishes);
    (is_anchor ? record.wishes.anchor : record.wishes.on) = node;
    record.wishes.is_migrated |= !is_anchor;
    record.stays_for_good = false;
    record.stays_for_ns = 0;
    record.loop_trips = {};
    record.last_end = TurnEnd::ran;
    if (processor.traces())
      processor.trace(fibril,
                      node.empty() ? "is no longer anchored" : (is_anchor ? "is anchored to " : "migrates to ") + node);
    if (leaves && waits_for_event(fibril) && !fibril.is_detached && fibril.state != FibrilState::ending)
      if (const std::string_view reason = why_immobile(fibril); !reason.empty()) Migration::refuse(fibril, reason);
    if (waits_for_event(fibril) || !processor.offloader() || (node.empty() && Offloader::is_away(fibril)))
      Migration::finish(fibril);
    if (record.migration) processor.offloader()->place_anew(fibril);
    return std::nullopt;
  }
};

}  // namespace

void migrate(Processor& processor, FibrilRecord& fibril, std::string node, const Answer& answer) {
  if (auto refusal = Move{std::move(node)}.start(processor, fibril, answer)) answer(std::move(*refusal));
}

vm::HostStatus move_fibril(Processor& here, vm::HostCall& call, std::string_view operation) {
  auto target = FibrilTarget::of(call, operation);
  if (!target) return call.raise(target.error().kind, target.error().message);
  Move move{std::string(vm::text_of(call.args[1])), operation == "sys.anchor"};
  if (move.node.empty() && !move.is_anchor)
    return call.raise(ErrorKind::not_found, "sys.migrate needs the name or a label of a node: see `sys.nodes()`");
  FibrilAction(here, record_of(call.fibril), std::move(*target), std::move(move)).start();
  return vm::HostStatus::blocked;
}

}  // namespace m31::runtime
