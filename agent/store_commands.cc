#include "agent/store_commands.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <thread>

#include "agent/session_moves.h"
#include "agent/shard_status.h"
#include "agent/store_status.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/cluster/constellation/key_files.h"
#include "runtime/sessions/remote/ticket_sharing.h"
#include "runtime/shared_store/client/new_generation.h"

namespace m31::agent {

using namespace runtime;
using namespace runtime::replication;

namespace {

constexpr std::uint64_t removal_patience_ns = 5 * second_ns;
constexpr std::uint64_t progress_every_ns = 2 * second_ns;

std::unexpected<std::string> message_of(const store::Error& error) { return std::unexpected(error.message); }

std::string why_no_state(const Survey& seen) {
  for (const Survey::Answer& answer : seen.answers)
    if (const Report& own = answer.description.own; !own.failure.empty())
      return fmt::format("the replica at {} has stopped: {}\ntry: m31sh store restore --store shared --replace BACKUP",
                         printable(own.name), printable(own.failure));
  if (former_state_notes(seen).empty()) return std::string(no_store_yet);
  return fmt::format(
      "{}\nm31d: note: {}\ntry: to use such a state, stop its agent, remove the directory `replica` beside it, rename "
      "the "
      "state to `replica`, start the agent, and run `m31d store recover --force`",
      no_store_yet, fmt::join(former_state_notes(seen), "\nm31d: note: "));
}

// Notes go to standard error, because scripts read the table.
void print_former_states(const Survey& seen) {
  for (const std::string& note : former_state_notes(seen)) fmt::print(stderr, "m31d: note: {}\n", note);
}

Done begin_store(Routes& routes, const std::string& agent, BeginGeneration::From from, const Survey& before) {
  const auto copies = found_generation(routes, agent, {from, before.successor()}, before, "m31d");
  if (!copies) return message_of(copies.error());
  fmt::print("the shared store was {}, with {} {}:  m31sh --store shared\n",
             from == BeginGeneration::From::nothing ? "created" : "recovered", *copies,
             *copies == 1 ? "copy" : "copies");
  return {};
}

Done create_store() {
  if (!MemberFile().self()) {
    Routes local;
    local.await_agents();
    for (const std::string& name : local.names().value_or(std::vector<std::string>())) {
      const TunnelEnd end = local.open(name, to_become_member);
      if (const TunnelClosing& closing = end.closing.get(); closing.kind != TunnelClosing::Kind::done)
        return std::unexpected(printable(closing.text));
    }
  }
  Routes routes;
  const std::vector<std::string> silent = await_keepers(routes);
  const auto seen = survey(routes);
  if (!seen) return message_of(seen.error());
  if (seen->principal()) return std::unexpected("the shared store exists already: see `m31d store status`");
  const std::vector<std::string> names = routes.names().value_or(std::vector<std::string>(1));
  for (const std::string& name : silent)
    fmt::print(stderr, "m31d: warning: {} does not answer; if it has a shared store, the two will stay apart\n", name);
  return begin_store(routes, names.front(), BeginGeneration::From::nothing, *seen);
}

// Replicas learn a moment later than their agents that a member has left, and still list it meanwhile.
void drop_former_members(Survey& seen) {
  const MemberFile members;
  for (const auto& [key, member] : members.list().all()) {
    if (!member.is_gone()) continue;
    const auto is_former = [id = key_text(key)](const Report& report) { return report.member == id; };
    std::erase_if(seen.answers, [&](const Survey::Answer& answer) { return is_former(answer.description.own); });
    for (Survey::Answer& answer : seen.answers) std::erase_if(answer.description.heard, is_former);
  }
}

// The store itself is healthy, so this does not change the exit status.
void warn_of_sessions_without_heir(Routes& routes) {
  for (const auto& [session, owner] : sessions_without_heir(routes.agents()))
    fmt::print(stderr,
               "m31d: warning: the durable session {0} has nowhere to move, because no other member of its build has "
               "its key; `m31sh --connect {1} --attach {0}` gives it to the members on which you may log in\n",
               session, owner);
}

// Counts from before a member went or came would report problems that do not exist, and hide those that do.
store::Result<Survey> counted_survey(Routes& routes) {
  constexpr std::uint64_t counting_patience_ns = 8 * second_ns;
  for (const std::uint64_t deadline_ns = monotonic_ns() + counting_patience_ns;;) {
    auto seen = settled_survey(routes);
    if (!seen || !is_counting_copies(*seen) || monotonic_ns() >= deadline_ns) return seen;
    std::this_thread::sleep_for(std::chrono::nanoseconds(tick_ns));
  }
}

Done print_store_status() {
  Routes routes;
  auto seen = counted_survey(routes);
  if (!seen) return message_of(seen.error());
  drop_former_members(*seen);
  if (!seen->principal()) return std::unexpected(why_no_state(*seen));
  const StoreStatus status = store_status(*seen);
  fmt::print("{}", status.table);
  std::fflush(stdout);
  print_former_states(*seen);
  if (seen->answers.size() > 1) warn_of_sessions_without_heir(routes);
  return status.problems.empty() ? Done() : std::unexpected(fmt::format("{}", fmt::join(status.problems, "\nm31d: ")));
}

std::optional<Key> key_named(const std::string& name, Routes& routes) {
  const MemberFile members;
  if (const Member* const member = members.list().named(name)) return member->key;
  if (const auto key = admitted_key(name) ? admitted_key(name) : parse_key(name)) return key;
  const auto seen = survey(routes);
  if (const Survey::Answer* const principal = seen ? seen->principal() : nullptr)
    for (const Grant& grant : principal->description.grants)
      if (grant.name == name) return parse_key(grant.key);
  return std::nullopt;
}

Done grant_rights(const std::string& name, Rights rights) {
  Routes routes;
  const auto key = key_named(name, routes);
  if (!key)
    return std::unexpected(
        "`" + printable(name) +
        "` is not a member, a key, or the name of an admitted key: see `m31d status` and `m31d admit`");
  if (const MemberFile members; members.peer(*key) && !(~members.peer(*key)->roles & (run_role | work_role)))
    return std::unexpected(printable(name) +
                           " has the roles run and work, which give it every right to the shared store");
  const auto done = Connection(routes).ask(Grant{key_text(*key), parse_key(name) ? "" : name.substr(0, 64), rights});
  if (!done) return message_of(done.error());
  fmt::print("{} may {} the shared store\n", printable(name),
             rights == Rights::none   ? "no longer use"
             : rights == Rights::read ? "only read"
                                      : "read and write");
  return {};
}

Done recover_store(bool is_forced) {
  Routes routes;
  const auto seen = settled_survey(routes);
  if (!seen) return message_of(seen.error());
  const Survey::Answer* const best = seen->principal();
  if (!best) return std::unexpected(why_no_state(*seen));
  if (seen->has_leader() && seen->live_generations().size() == 1 && best->folder.fenced_by.empty())
    return std::unexpected("the shared store has a quorum, and needs no recovery: see `m31d store status`");
  const Report& own = best->description.own;
  const auto seconds = static_cast<std::time_t>(own.applied_clock_ns / second_ns);
  fmt::print("the most advanced replica that answers is {}; its last entry is from {:%Y-%m-%d %H:%M:%S} UTC\n",
             printable(own.name), fmt::gmtime(seconds));
  std::fflush(stdout);
  if (!own.failure.empty() || best->folder.has_doubt)
    fmt::print(stderr, "m31d: warning: writes that {} has acknowledged may be missing there, because {}\n",
               printable(own.name),
               own.failure.empty() ? "the end of its log was torn or damaged" : printable(own.failure));
  for (const std::string& loss : losses_of_recovery(*seen, *best)) fmt::print(stderr, "m31d: warning: {}\n", loss);
  warn_of_ending_sessions(routes.agents(), "m31d", "a recovery");
  if (!is_forced)
    return std::unexpected("nothing was changed: with --force, " + printable(own.name) +
                           " goes on alone, and whatever only other replicas have is lost");
  return begin_store(routes, best->agent, BeginGeneration::From::own_log, *seen);
}

Done abandon_shards(const std::string& space, bool is_forced) {
  if (!is_forced)
    return std::unexpected("nothing was changed: with --force, the shards of " + printable(space) +
                           " that no member which answers has are emptied, and their records are lost for good");
  Routes routes;
  const auto count = decode_answer<std::uint64_t>(Connection(routes).ask(AbandonShards{space}));
  if (!count) return message_of(count.error());
  fmt::print("{} of the shards of {} {} emptied\n", *count, printable(space), *count == 1 ? "was" : "were");
  return {};
}

bool holds_blocks_or_shards(const Survey& seen, const MemberId& member) {
  for (const ShardsReport::Space& space : seen.principal()->shards.spaces)
    for (const ShardRow& row : space.shards)
      if (std::ranges::any_of(row.copies, [&](const ShardCopy& copy) { return copy.holder.member == member; }))
        return true;
  return std::ranges::any_of(seen.answers, [&](const Survey::Answer& answer) {
    return answer.description.own.member == member && answer.description.own.disk.used_bytes > 0;
  });
}

bool has_other_keeper(const Description& principal, const MemberId& member) {
  const auto could_keep = [&](const Report& each) { return each.member != member && each.keeps_copies; };
  return could_keep(principal.own) || std::ranges::any_of(principal.heard, could_keep);
}

}  // namespace

Done release_from_store(const Member& member, bool is_patient) {
  Routes routes;
  const MemberId id = key_text(member.key);
  const auto seen = member.keeps_store() ? survey(routes) : Survey();
  const Survey::Answer* const principal = seen ? seen->principal() : nullptr;
  if (!principal) return {};
  const bool is_seated = std::ranges::count(principal->description.own.seats, id, &Seat::member) > 0;
  if (!is_seated && !(is_patient && holds_blocks_or_shards(*seen, id))) return {};
  const Question eviction = is_patient ? Question(Drain{id}) : Evict{id};
  std::string why = "no other member that answers can keep the shared store";
  Connection connection(routes);
  const std::uint64_t began_ns = monotonic_ns();
  for (std::uint64_t told_ns = began_ns; has_other_keeper(principal->description, id);) {
    const auto is_done =
        decode_answer<bool>(connection.ask(eviction, is_patient ? usual_patience_ns : removal_patience_ns));
    if (is_done.value_or(false)) return {};
    why = is_done ? "the other replicas cannot do without its vote yet" : is_done.error().message;
    if (!is_done || (!is_patient && monotonic_ns() >= began_ns + removal_patience_ns)) break;
    if (is_patient && monotonic_ns() >= told_ns + progress_every_ns) {
      told_ns = monotonic_ns();
      const auto now = survey(routes);
      fmt::print(stderr, "m31d: waiting until the shared store can do without {}; --force does not wait\n{}",
                 member.name, now && now->principal() ? store_status(*now).table : "");
    }
    std::this_thread::sleep_for(std::chrono::nanoseconds(tick_ns));
  }
  if (is_patient)
    return std::unexpected(member.name + " keeps a part of the shared store, and " + why +
                           "\ntry: start the other agents, or make a backup and run `m31d leave --force`");
  fmt::print(stderr,
             "m31d: warning: {} still counts as a replica of the shared store, because {}; see `m31d store status`\n",
             member.name, why);
  return {};
}

Done check_readiness() {
  const MemberFile members;
  if (!members.self()) return std::unexpected(members.why_no_member());
  Routes routes;
  const auto seen = survey(routes);
  if (!seen) return message_of(seen.error());
  const std::vector<AgentInfo> agents = routes.agents().agents();
  const auto answers = [](const AgentInfo& agent) { return agent.status.state == WorkerStatus::State::ready; };
  const auto own_agent = std::ranges::find_if(agents, &AgentInfo::is_this_machine);
  if (own_agent == agents.end() || !answers(*own_agent))
    return std::unexpected("the agent of this machine does not answer");
  // A member that has lost its disk cannot know by itself that there is a store.
  if (!seen->principal())
    return std::ranges::all_of(agents, answers)
               ? Done()
               : std::unexpected("not all members answer, and those that do have no store");
  std::vector<std::string> keepers;
  for (const auto& [key, member] : members.list().all())
    if (member.keeps_store()) keepers.push_back(member.name);
  const std::string why = why_not_caught_up(*seen, key_text(members.own_key()), keepers);
  return why.empty() ? Done() : std::unexpected(why);
}

Done run_store_command(const Arguments& arguments) {
  const std::string& command = arguments.store_command;
  if (command == "init") return create_store();
  if (command == "recover" && !arguments.subject.empty()) return abandon_shards(arguments.subject, arguments.force);
  if (command == "recover") return recover_store(arguments.force);
  if (command == "status") return print_store_status();
  return grant_rights(arguments.subject, arguments.undo        ? Rights::none
                                         : arguments.read_only ? Rights::read
                                                               : Rights::write);
}

}  // namespace m31::agent
