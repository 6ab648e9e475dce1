// m31d: the command line of the node agent.
#include <sys/prctl.h>
#include <sys/wait.h>

#include <csignal>
#include <cstdio>
#include <filesystem>
#include <sstream>

#include "agent/arguments.h"
#include "agent/call_process.h"
#include "agent/commands.h"
#include "agent/kubernetes/job_process.h"
#include "agent/resources.h"
#include "agent/standing_invitation.h"
#include "agent/store_commands.h"
#include "runtime/base/processes/confine.h"
#include "runtime/base/processes/first_process.h"
#include "runtime/cluster/launchers/keeper.h"
#include "runtime/cluster/launchers/kubernetes_jobs.h"
#include "runtime/cluster/offload/turn_process.h"
#include "runtime/drivers/store/store_source.h"
#include "runtime/execution/depots/agent/depot_process.h"
#include "runtime/execution/depots/agent/reducer_process.h"
#include "runtime/execution/mappers/agent/split_server.h"
#include "runtime/execution/turns/turn_server.h"
#include "runtime/isolation/sandbox/file_guard.h"
#include "runtime/sessions/remote/login_process.h"

namespace {

using namespace m31::agent;
using namespace m31::runtime;

int fail(const std::string& why, int status = 1) {
  std::fprintf(stderr, "m31d: %s\n", why.c_str());
  return status;
}

int status_of(const Done& done) { return done ? 0 : fail(done.error()); }

// Of one of `count` agents that share this machine.
AgentOptions share_of_machine(const Arguments& arguments, unsigned count) {
  const auto [cores, memory_bytes] = usable_resources();
  const unsigned given_cores = arguments.cores.value_or(0);
  const std::size_t given_bytes = arguments.memory_bytes.value_or(0);
  return {.name = !arguments.name.empty() ? arguments.name
                  : arguments.local       ? "local"
                                          : machine_name(),
          .cores = given_cores ? given_cores : std::max(1U, cores / count),
          .memory_bytes_max = given_bytes ? given_bytes : memory_bytes / count,
          .forget_after_s = arguments.forget_after_s.value_or(m31::runtime::usual_forget_after_s),
          .labels = arguments.labels.value_or(std::vector<std::string>()),
          .advertise = arguments.advertise,
          .is_dedicated = arguments.is_dedicated.value_or(false),
          .opens_exchange_port = arguments.opens_exchange_port.value_or(true),
          .scratch_bytes_max = arguments.scratch_bytes.value_or(0)};
}

int serve_one(AgentOptions options) { return status_of(Agent(std::move(options)).run()); }

// Each is a process, so that one can be killed; all end with this one.
int serve_several(std::vector<AgentOptions> all) {
  const pid_t parent = ::getpid();
  for (AgentOptions& each : all) {
    AgentOptions options = std::move(each);
    const pid_t child = ::fork();
    if (child < 0) return fail("cannot start an agent: " + system_message(errno));
    if (child > 0) continue;
    all.clear();
    ::prctl(PR_SET_PDEATHSIG, SIGTERM);
    return ::getppid() == parent ? serve_one(std::move(options)) : 1;
  }
  while (::wait(nullptr) > 0) continue;
  return 0;
}

// A member is started as it was last, unless it is told otherwise.
void recall_settings(Arguments& arguments) {
  const MemberFile members;
  if (!members.self()) return;
  if (arguments.name.empty()) arguments.name = members.self()->name;
  if (!arguments.labels) arguments.labels = members.self()->labels;
  if (!arguments.listen.empty()) return;
  std::string advertise;
  std::istringstream(read_state_file("listen")) >> arguments.listen >> advertise;
  if (arguments.advertise.empty()) arguments.advertise = advertise;
}

// The limits are also saved before the agent becomes a member. An agent has to start on a full disk, too.
void recall_limits(Arguments& arguments) {
  const std::string before = read_state_file("limits");
  std::istringstream saved(MemberFile().self() ? before : "");
  std::string now;
  const auto recall = [&]<class Number>(std::optional<Number>& limit) {
    if (Number last = 0; saved >> last && last > 0 && !limit) limit = last;
    now += std::to_string(limit.value_or(0)) + "\n";
  };
  recall(arguments.cores);
  recall(arguments.memory_bytes);
  recall(arguments.forget_after_s);
  recall(arguments.scratch_bytes);
  if (now != before) [[maybe_unused]]
    const Done kept = write_state_file("limits", now);
}

Done recall_switch(std::string_view file, std::optional<bool>& is_on) {
  if (is_on) return write_state_file(file, *is_on ? "yes\n" : "no\n");
  if (const std::string saved = read_state_file(file); !saved.empty()) is_on = saved == "yes\n";
  return {};
}

Done recall_switches(Arguments& arguments) {
  const Done kept = recall_switch("dedicated", arguments.is_dedicated);
  return kept ? recall_switch("exchange-port", arguments.opens_exchange_port) : kept;
}

// A member keeps its directory when it is renamed. The state file `data` has the limit, a space, and the path.
Done choose_data_directory(const Arguments& arguments, AgentOptions& options) {
  const std::string given = arguments.data.empty() ? "" : std::filesystem::absolute(arguments.data).string();
  const std::string home = data_directory();
  options.is_local = arguments.local > 0;
  options.disk_bytes_max = arguments.disk_bytes.value_or(UINT64_MAX);
  if (options.is_local && (!given.empty() || !home.empty()))
    options.data_directory = (given.empty() ? home + "/shared-local" : given) + "/" + options.name;
  if (!options.member_lock.is_open()) return {};
  const std::string before = read_state_file("data");
  std::istringstream saved(before);
  if (std::uint64_t limit = 0; saved >> limit && saved.get() == ' ' && std::getline(saved, options.data_directory))
    options.disk_bytes_max = arguments.disk_bytes.value_or(limit);
  if (!given.empty()) options.data_directory = given;
  if (options.data_directory.empty() && !home.empty()) options.data_directory = home + "/shared/" + options.name;
  const std::string now = std::to_string(options.disk_bytes_max) + " " + options.data_directory + "\n";
  const Done kept = now == before ? Done() : write_state_file("data", now);
  return given.empty() && !arguments.disk_bytes ? Done() : kept;  // An agent also starts on a full disk.
}

Done join_as_told(const Arguments& arguments, bool starts_agent) {
  return join(arguments.invitation, arguments.name.empty() ? machine_name() : arguments.name, starts_agent);
}

// Returns the public key of the invitation.
std::expected<Key, std::string> join_by_file(const Arguments& arguments) {
  const auto invitation = StandingInvitation::read(arguments.join_file, arguments.peers);
  const Done joined = invitation ? invitation->join(arguments.name.empty() ? machine_name() : arguments.name)
                                 : std::unexpected(invitation.error());
  if (!joined) return std::unexpected(joined.error());
  return invitation->keys().public_key;
}

int serve(Arguments arguments) {
  if (!has_seccomp())
    return fail(
        "this Linux kernel does not support seccomp filters, which the agent needs to run code from other machines");
  std::signal(SIGPIPE, SIG_IGN);
  if (arguments.stdio) return serve_one(share_of_machine(arguments, 1));
  Fd member_lock = arguments.local ? Fd() : lock_state_file("agent", false);
  const bool joins = !arguments.invitation.empty();
  if (joins && status_of(join_as_told(arguments, true)) != 0) return 1;
  std::optional<Key> standing_invitation;
  if (!arguments.join_file.empty()) {
    const auto key = join_by_file(arguments);
    if (!key) return fail(key.error());
    standing_invitation = *key;
  }
  if (arguments.allow_login && status_of(allow_login()) != 0) return 1;
  if ((joins || arguments.allow_login) && !arguments.local && !member_lock.is_open()) {
    std::puts("done: an agent is already running here, and it keeps its name, labels and port");
    return 0;
  }
  if (member_lock.is_open()) recall_settings(arguments);
  if (member_lock.is_open()) recall_limits(arguments);
  if (member_lock.is_open() && status_of(recall_switches(arguments)) != 0) return 1;
  std::vector<AgentOptions> all(std::max(1U, arguments.local));
  for (AgentOptions& options : all) {
    options = share_of_machine(arguments, all.size());
    auto local = listen_locally(options.name);
    if (!local) return fail(local.error());
    options.name = local->name;
    options.local = std::move(*local);
    options.member_lock = std::exchange(member_lock, {});
    if (const int status = status_of(choose_data_directory(arguments, options))) return status;
    // The folder may also hold files of the user.
    if (!options.data_directory.empty())
      for (const char* const name : {"/replica", "/blocks", "/shards", "/replaced-*"})
        m31::runtime::keep_private(options.data_directory + name);
  }
  if (all.size() > 1) return serve_several(std::move(all));
  const auto listen = parse_host_and_port(arguments.listen);
  if (!arguments.local) all[0].listen = listen ? listen : parse_host_and_port("127.0.0.1");
  all[0].listens_by_default = !listen;
  all[0].standing_invitation = standing_invitation;
  return serve_one(std::move(all[0]));
}

int run(const Arguments& arguments) {
  const std::string &command = arguments.command, &subject = arguments.subject;
  if (command.empty()) return serve(arguments);
  if (command == "admit") {
    const auto key = parse_key(subject);
    if (!key)
      return fail(
          "`" + printable(subject) + "` is not a valid key: run `m31d key` on the other machine to print its key", 2);
    return status_of(admit(*key, arguments.name, arguments.login));
  }
  if (command == "invite") {
    const Roles roles = (arguments.only != "work" ? run_role : 0) | (arguments.only != "run" ? work_role : 0) |
                        (arguments.login ? login_role : 0);
    return status_of(
        invite({arguments.untrusted ? m31::runtime::untrusted_role : roles, arguments.seconds, arguments.advertise}));
  }
  if (command == "join") return status_of(join_as_told(arguments, false));
  if (command == "drain")
    return status_of(set_state(subject, arguments.undo ? Member::State::active : Member::State::draining));
  if (command == "leave") return status_of(set_state({}, Member::State::left, arguments.force));
  if (command == "remove") return status_of(m31::agent::remove(subject));
  if (command == "store") return status_of(run_store_command(arguments));
  if (command == "log") return status_of(print_log(subject));
  if (arguments.only_ready) return status_of(check_readiness());
  return status_of(command == "key" ? print_key() : print_status());
}

}  // namespace

int main(int argc, char** argv) {
  const auto number = [&](int at) { return static_cast<int>(std::strtol(argv[at], nullptr, 10)); };
  if (argc == 4 && std::string_view(argv[1]) == turn_process_flag)
    turn_process_main(number(2), std::strtoull(argv[3], nullptr, 10));
  if (argc == 5 && std::string_view(argv[1]) == call_process_flag) call_process_main(argv + 2);
  if (argc == 5 && std::string_view(argv[1]) == confined_mapper_flag)
    confined_mapper_main(number(2), std::strtoull(argv[3], nullptr, 10), argv[4][0] == '1');
  if (argc == 7 && std::string_view(argv[1]) == depot::process_flag) depot::process_main(argv + 2);
  if (argc == 4 && std::string_view(argv[1]) == depot::reducer_flag)
    depot::reducer_main(number(2), std::strtoull(argv[3], nullptr, 10));
  if (argc >= 4 && std::string_view(argv[1]) == keeper_flag) keeper_main(argv + 2);
  if (argc == 2 && std::string_view(argv[1]) == login_process_flag) login_process_main();
  if (argc >= 3 && std::string_view(argv[1]) == kubernetes_job_flag) m31::agent::kubernetes_job_main(argv + 2);
  leave_first_process_behind();
  const auto arguments = parse_arguments(argc, argv);
  return arguments ? run(*arguments) : arguments.error();
}
