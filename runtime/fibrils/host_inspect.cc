// sys.fibrils() and its like, as a running fibril asks for them: every processor that may know is asked, and the fibril waits for what
// they say. What is done to a fibril is done by the processor that has it.
#include <algorithm>
#include <optional>
#include <unordered_map>

#include "kernel/base/ensure.h"
#include "runtime/fibrils/fibril_host.h"
#include "runtime/inspect/holdings.h"
#include "runtime/inspect/survey.h"
#include "runtime/sandbox/sandbox.h"
#include "runtime/scheduler/offloader.h"
#include "runtime/scheduler/processor.h"
#include "runtime/scheduler/scheduler.h"
#include "runtime/scheduler/session_state.h"

namespace m31::runtime {

using data::Datum;
using vm::HostCall;
using vm::HostStatus;

namespace {

constexpr unsigned tries_max = 8;                // somebody may be on the way between two processors

Scope scope_of(FibrilRecord& asker) {
  return {asker.part->session, asker.sandbox ? hold(*asker.sandbox) : nullptr, asker.id};
}

using Pending = std::shared_ptr<PendingCall>;

// ------------------------------------------------------------------------------------- lists

using Found = std::vector<std::pair<std::uint64_t, Datum>>;   // by id

void list_fibrils(Processor& here, Pending pending, Scope scope, const types::Type* row, unsigned tries) {
  survey<Found>(
      here, *scope.session,
      [scope, row](Processor& processor) {
        Found found;
        for (FibrilRecord* fibril = processor.first_of(*scope.session); fibril; fibril = fibril->next)
          if (scope.holds(*fibril)) found.emplace_back(fibril->id, describe_fibril(row, *fibril, scope, monotonic_ns()));
        return found;
      },
      [&here, pending, scope, row, tries](std::vector<Found> answers) {
        if (!pending->fibril) return;            // it was killed meanwhile
        std::unordered_map<std::uint64_t, Datum> all;
        for (Found& answer : answers)
          for (auto& [id, datum] : answer) all.insert_or_assign(id, std::move(datum));
        if (!scope.sandbox && all.size() < scope.session->fibrils.load() && tries < tries_max)
          return list_fibrils(here, pending, scope, row, tries + 1);
        // Parents before children, else by uri: the order of ids.
        std::vector<std::pair<std::uint64_t, Datum>> sorted(std::make_move_iterator(all.begin()), std::make_move_iterator(all.end()));
        std::sort(sorted.begin(), sorted.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
        std::vector<Datum> rows;
        for (auto& [id, datum] : sorted) rows.push_back(std::move(datum));
        here.on_reply(*pending, Datum::of_items(std::move(rows)));
      });
}

void list_channels(Processor& here, Pending pending, Scope scope, const types::Type* row) {
  using States = std::vector<std::pair<Channel*, ChannelState>>;
  survey<Holdings>(
      here, *scope.session, [scope](Processor& processor) { return Holdings::found_on(processor, scope); },
      [&here, pending, scope, row](std::vector<Holdings> answers) {
        auto all = std::make_shared<Holdings>();
        for (Holdings& answer : answers) all->add(std::move(answer));
        // Only its home knows a channel.
        survey<States>(
            here, *scope.session,
            [all](Processor& processor) {
              States states;
              for (auto& [channel, held] : all->channels)
                if (channel->home() == &processor) states.emplace_back(channel, state_of(*channel));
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
              if (!pending->fibril) return;
              std::sort(found.begin(), found.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
              std::vector<Datum> rows;
              for (auto& [id, datum] : found) rows.push_back(std::move(datum));
              here.on_reply(*pending, Datum::of_items(std::move(rows)));
            });
      });
}

void list_sandboxes(Processor& here, Pending pending, Scope scope, const types::Type* row) {
  survey<Holdings>(
      here, *scope.session, [scope](Processor& processor) { return Holdings::found_on(processor, scope); },
      [&here, pending, scope, row](std::vector<Holdings> answers) {
        Holdings all;
        for (Holdings& answer : answers) all.add(std::move(answer));
        std::vector<std::pair<std::uint64_t, Datum>> found;
        for (auto& [sandbox, fibrils] : all.sandboxes) found.emplace_back(sandbox->identity(), describe_sandbox(row, *sandbox, fibrils));
        all.let_go();
        if (!pending->fibril) return;
        std::sort(found.begin(), found.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
        std::vector<Datum> rows;
        for (auto& [id, datum] : found) rows.push_back(std::move(datum));
        here.on_reply(*pending, Datum::of_items(std::move(rows)));
      });
}

// ------------------------------------------------------------------------------------- one fibril

// Which one is meant: by its id, or as the one whose messages a receiver gets.
struct Target {
  std::uint64_t id = 0;
  std::shared_ptr<vm::HostObject> receiver;      // kept
  std::string shown;
  bool is(const FibrilRecord& fibril) const {
    return receiver ? fibril.out && static_cast<vm::HostObject*>(&fibril.out->receiver_end) == receiver.get() : fibril.id == id;
  }
};

using Act = std::function<Datum(Processor&, FibrilRecord&)>;

void act_on(Processor& here, Pending pending, Scope scope, Target target, Act act, unsigned tries) {
  using Done = std::optional<Datum>;
  survey<Done>(
      here, *scope.session,
      [scope, target, act](Processor& processor) -> Done {
        for (FibrilRecord* fibril = processor.first_of(*scope.session); fibril; fibril = fibril->next)
          if (target.is(*fibril) && scope.holds(*fibril)) return act(processor, *fibril);
        return std::nullopt;
      },
      [&here, pending, scope, target, act, tries](std::vector<Done> answers) {
        if (!pending->fibril) return;
        for (Done& done : answers)
          if (done) return here.on_reply(*pending, std::move(*done));
        // Its first worker may have come meanwhile, and be where it has gone.
        if (here.scheduler().has_workers() && tries < tries_max) return act_on(here, pending, scope, target, act, tries + 1);
        here.on_reply(*pending, std::unexpected(Failure{ErrorKind::stale, target.shown + " is not a live fibril of this session: it has ended; `sys.fibrils()` lists the live fibrils"}));
      });
}

// As act_on, but of a fibril that runs on an agent the present state is fetched first.
void recall_and_act_on(Processor& here, Pending pending, Scope scope, Target target, Act act) {
  const auto go_on = [&here, pending, scope, target, act] {
    if (pending->fibril) act_on(here, pending, scope, target, act, 1);
  };
  survey<int>(
      here, *scope.session,
      [&here, scope, target, go_on](Processor& processor) {
        for (FibrilRecord* fibril = processor.first_of(*scope.session); fibril; fibril = fibril->next) {
          if (!target.is(*fibril) || !scope.holds(*fibril) || !Offloader::is_away(*fibril)) continue;
          scope.session->messages_in_flight.fetch_add(1, std::memory_order_relaxed);   // the session does not end before
          processor.offloader()->recall(*fibril, [&here, go_on, session = scope.session] {
            here.mailbox().post([go_on, session] {
              go_on();
              session->messages_in_flight.fetch_sub(1, std::memory_order_release);
            });
          });
          return 1;
        }
        return 0;
      },
      [go_on](const std::vector<int>& recalled) {
        if (std::ranges::count(recalled, 1) == 0) go_on();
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
    if (name == "sys.fibrils") list_fibrils(processor_, pending, scope, row, 1);
    else if (name == "sys.channels") list_channels(processor_, pending, scope, row);
    else list_sandboxes(processor_, pending, scope, row);
    return HostStatus::blocked;
  }
  Target target;
  if (call.types[0]->kind == types::TypeKind::receiver) {
    vm::HostObject* object = vm::as<vm::Handle>(call.args[0])->object;
    object->retain();
    target.receiver = {object, [](vm::HostObject* held) { held->drop(); }};
    target.shown = "the sender of /chan/" + std::to_string(object->identity());
  } else {
    target.shown = vm::text_of(call.args[0]);
    target.id = fibril_named(target.shown);
    if (target.id == 0)
      return call.raise(ErrorKind::not_found, std::string(name) + ": `" + target.shown.substr(0, 100) +
                                        "` is not the name of a fibril: a name looks like /fibril/0123456789abcdef, and `sys.fibrils()` lists them");
  }
  const std::string who = asker.is_root ? "the program" : name_of(asker);
  Act act;
  if (name == "sys.pause") {
    act = [](Processor& processor, FibrilRecord& fibril) {
      processor.set_paused(fibril, true);
      return Datum();
    };
  } else if (name == "sys.resume") {
    act = [](Processor& processor, FibrilRecord& fibril) {
      processor.set_paused(fibril, false);
      return Datum();
    };
  } else if (name == "sys.kill") {
    act = [who](Processor& processor, FibrilRecord& fibril) {
      processor.end(fibril, ErrorKind::killed, (fibril.is_root ? "the program" : name_of(fibril)) + " was killed by " + who);
      return Datum();
    };
  } else {
    act = [result, scope](Processor&, FibrilRecord& fibril) { return describe_in_depth(result, fibril, scope, monotonic_ns()); };
  }
  Pending pending = processor_.open_call(asker, FibrilState::calling);
  if (processor_.offloader() && (name == "sys.pause" || name == "sys.inspect"))
    recall_and_act_on(processor_, std::move(pending), std::move(scope), std::move(target), std::move(act));
  else
    act_on(processor_, std::move(pending), std::move(scope), std::move(target), std::move(act), 1);
  return HostStatus::blocked;
}

}  // namespace m31::runtime
