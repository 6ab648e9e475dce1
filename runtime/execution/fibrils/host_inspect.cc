// sys.fibrils() and its like, as a running fibril asks for them: every processor that may know is asked, and the fibril waits for what
// they say.
#include <algorithm>
#include <optional>

#include "kernel/base/ensure.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/inspect/census.h"
#include "runtime/execution/inspect/fibril_target.h"
#include "runtime/execution/inspect/holdings.h"
#include "runtime/execution/inspect/survey.h"
#include "runtime/isolation/sandbox/sandbox.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

using data::Datum;
using vm::HostCall;
using vm::HostStatus;

namespace {

using Pending = std::shared_ptr<PendingCall>;

// ------------------------------------------------------------------------------------- lists

using Found = std::vector<std::pair<std::uint64_t, Datum>>;   // by id

Datum rows_by_id(Found found) {
  std::ranges::sort(found, {}, &Found::value_type::first);
  std::vector<Datum> rows;
  for (auto& [id, datum] : found) rows.push_back(std::move(datum));
  return Datum::of_items(std::move(rows));
}

void list_fibrils(Processor& here, Pending pending, Scope scope, const types::Type* row) {
  take_census<Found>(
      here, std::make_shared<Census>(std::move(scope)),
      [row](Processor& processor, Census& census) {
        Found found;
        for (const FibrilRecord* fibril : census.new_fibrils_of(processor))
          if (!fibril->is_hidden) found.emplace_back(fibril->id, describe_fibril(row, *fibril, census.scope(), monotonic_ns()));
        return found;
      },
      [&here, pending](std::vector<Found> answers) {
        if (!pending->fibril) return;            // it was killed meanwhile
        Found all;
        for (Found& answer : answers) std::ranges::move(answer, std::back_inserter(all));
        // Parents before children, else by uri: the order of ids.
        here.on_reply(*pending, rows_by_id(std::move(all)));
      });
}

void list_channels(Processor& here, Pending pending, Scope scope, const types::Type* row) {
  using States = std::vector<std::pair<Channel*, ChannelState>>;
  take_census<Holdings>(
      here, std::make_shared<Census>(scope), Holdings::found_on,
      [&here, pending, scope, row](std::vector<Holdings> answers) {
        auto all = std::make_shared<Holdings>();
        for (Holdings& answer : answers) all->add(std::move(answer));
        // Only its home knows a channel.
        survey<States>(
            here, *scope.session,
            [all](Processor& processor) {
              States states;
              for (auto& [channel, held] : all->channels)
                if (channel->home()->index() == processor.index()) states.emplace_back(channel, state_of(*channel));
              return states;
            },
            [&here, pending, row, all](std::vector<States> answers) {
              std::vector<std::pair<std::uint64_t, Datum>> found;
              for (States& answer : answers)
                for (auto& [channel, state] : answer) {
                  state.waiting = std::move(all->channels[channel].waiting);
                  found.emplace_back(channel->id(), describe_channel(row, channel->id(), state));
                }
              all->let_go();
              if (pending->fibril) here.on_reply(*pending, rows_by_id(std::move(found)));
            });
      });
}

void list_sandboxes(Processor& here, Pending pending, Scope scope, const types::Type* row) {
  take_census<Holdings>(
      here, std::make_shared<Census>(scope), Holdings::found_on,
      [&here, pending, scope, row](std::vector<Holdings> answers) {
        Holdings all;
        for (Holdings& answer : answers) all.add(std::move(answer));
        std::vector<std::pair<std::uint64_t, Datum>> found;
        for (auto& [sandbox, fibrils] : all.sandboxes) found.emplace_back(sandbox->identity(), describe_sandbox(row, *sandbox, fibrils));
        all.let_go();
        if (pending->fibril) here.on_reply(*pending, rows_by_id(std::move(found)));
      });
}

}  // namespace

HostStatus FibrilHost::inspect(HostCall& call, std::string_view name) {
  if (flush_first(call)) return HostStatus::blocked;
  FibrilRecord& asker = record_of(call.fibril);
  Scope scope = scope_of(asker);
  const types::Type* result = call.result_type;
  if (name == "sys.nodes") {
    *call.result = vm::build(vm::heap_of(call.fibril), result, describe_nodes(result->args[0], scope, call.arg_count ? vm::text_of(call.args[0]) : ""));
    return HostStatus::done;
  }
  if (call.arg_count == 0) {
    Pending pending = processor_.open_call(asker, FibrilState::calling);
    const types::Type* row = result->args[0];
    if (name == "sys.fibrils") list_fibrils(processor_, pending, scope, row);
    else if (name == "sys.channels") list_channels(processor_, pending, scope, row);
    else list_sandboxes(processor_, pending, scope, row);
    return HostStatus::blocked;
  }
  auto target = FibrilTarget::of(call, name);
  if (!target) return call.raise(target.error().kind, target.error().message);
  const auto act = [operation = std::string(name), who = asker.is_root ? "the program" : name_of(asker), result, scope](
                       Processor& processor, FibrilRecord& fibril, const FibrilAction& action) -> std::optional<Reply> {
    if (operation == "sys.inspect") return describe_in_depth(result, fibril, scope, monotonic_ns(), action.recalled_from());
    if (operation == "sys.kill") processor.end(fibril, ErrorKind::killed, (fibril.is_root ? "the program" : name_of(fibril)) + " was killed by " + who);
    else processor.set_paused(fibril, operation == "sys.pause");
    return Datum();
  };
  const FibrilAction action(processor_, asker, std::move(*target), act);
  name == "sys.pause" || name == "sys.inspect" ? action.start_with_present_state() : action.start();
  return HostStatus::blocked;
}

}  // namespace m31::runtime
