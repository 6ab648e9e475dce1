// m31d: the command line of the node agent.
#include <sched.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <CLI/CLI.hpp>
#include <csignal>
#include <cstdio>

#include "agent/agent.h"
#include "runtime/constellation/key_files.h"
#include "runtime/offload/turn_process.h"
#include "runtime/parse/confine.h"
#include "runtime/wire/build_id.h"

namespace {

using namespace m31::runtime;
using m31::agent::AgentOptions;

constexpr const char* examples =
    "Examples:\n"
    "  m31d --local 3 &         three agents for  m31sh --connect\n"
    "  m31d --listen 0.0.0.0    one for the machines whose keys were admitted\n"
    "With  m31sh --connect ssh:HOST  none has to be started.";

struct Arguments {
  std::string name, listen, key, key_name;
  unsigned local = 0, cores = 0;
  std::size_t memory_bytes = 0;
  bool stdio = false;
};

int fail(const std::string& why, int status = 1) {
  std::fprintf(stderr, "m31d: %s\n", why.c_str());
  return status;
}

int print_key() {
  const auto keys = load_own_keys();
  if (!keys) return fail(keys.error());
  std::puts(key_text(keys->public_key).c_str());
  return 0;
}

int admit(const Arguments& arguments) {
  const auto key = parse_key(arguments.key);
  if (!key) return fail("`" + printable(arguments.key) + "` is no key: `m31d key` prints one on the other machine", 2);
  const auto path = admit_key(*key, arguments.key_name);
  if (!path) return fail(path.error());
  std::printf("admitted: it stands in %s\n", path->c_str());
  return 0;
}

// Of one of `count` agents that share this machine.
AgentOptions share_of_machine(const Arguments& arguments, unsigned count) {
  cpu_set_t usable;
  const unsigned cores = ::sched_getaffinity(0, sizeof usable, &usable) == 0 ? CPU_COUNT(&usable) : 1;
  const auto memory_bytes = static_cast<std::size_t>(::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE));
  return {.name = !arguments.name.empty() ? arguments.name
                  : arguments.local       ? "local"
                                          : machine_name(),
          .cores = arguments.cores ? arguments.cores : std::max(1U, cores / count),
          .memory_bytes_max = arguments.memory_bytes ? arguments.memory_bytes : memory_bytes / 2 / count};
}

int serve_one(const AgentOptions& options) {
  const auto served = m31::agent::serve(options);
  return served ? 0 : fail(served.error());
}

// Each is a process, so that one can be killed; all end with this one.
int serve_several(std::vector<AgentOptions> all) {
  const pid_t parent = ::getpid();
  for (AgentOptions& each : all) {
    const AgentOptions options = std::move(each);
    const pid_t child = ::fork();
    if (child < 0) return fail("cannot start an agent: " + system_message(errno));
    if (child > 0) continue;
    all.clear();
    ::prctl(PR_SET_PDEATHSIG, SIGTERM);
    return ::getppid() == parent ? serve_one(options) : 1;
  }
  while (::wait(nullptr) > 0) continue;
  return 0;
}

int serve(const Arguments& arguments) {
  if (!has_seccomp()) return fail("this kernel has no seccomp filters, without which the code of others is not run");
  if (!arguments.name.empty() && !is_agent_name(arguments.name))
    return fail("--name takes up to 64 letters, digits, `.`, `-` and `_`", 2);
  const auto listen = parse_host_and_port(arguments.listen.empty() ? "127.0.0.1" : arguments.listen);
  if (!listen) return fail("--listen takes an IP address and perhaps a port, as in 0.0.0.0:3131 or [::]", 2);
  std::signal(SIGPIPE, SIG_IGN);
  if (arguments.stdio) return serve_one(share_of_machine(arguments, 1));
  std::vector<AgentOptions> all(std::max(1U, arguments.local));
  for (AgentOptions& options : all) {
    options = share_of_machine(arguments, all.size());
    auto local = listen_locally(options.name);
    if (!local) return fail(local.error());
    options.name = local->name;
    options.local = std::move(*local);
    if (!arguments.local) options.listen = listen;
    options.takes_any_port = arguments.listen.empty();
  }
  return all.size() == 1 ? serve_one(all[0]) : serve_several(std::move(all));
}

}  // namespace

int main(int argc, char** argv) {
  if (argc == 4 && std::string_view(argv[1]) == turn_process_flag)
    turn_process_main(std::atoi(argv[2]), std::strtoull(argv[3], nullptr, 10));
  Arguments arguments;
  CLI::App app{"The node agent: computes for the shells that connect to it.", "m31d"};
  app.footer(examples);
  app.set_version_flag("-V,--version", "m31d " + std::string(build_id()));
  auto* listen = app.add_option("--listen", arguments.listen, "where admitted keys connect (default 127.0.0.1:3131)")
                     ->type_name("IP[:PORT]");
  auto* local =
      app.add_option("--local", arguments.local, "N agents that share this machine and open no port")->type_name("N");
  local->check(CLI::Range(1U, 256U))->excludes(listen);
  app.add_flag("--stdio", arguments.stdio, "serve one shell on standard input and output")->excludes(listen, local);
  app.add_option("--name", arguments.name, "what shells call it (default: the host's name)")->type_name("NAME");
  app.add_option("--cores", arguments.cores, "how many to offer (default: all)")
      ->type_name("N")
      ->check(CLI::Range(1U, 4096U));
  app.add_option("--memory", arguments.memory_bytes,
                 "for the turns of a shell, as in 8GB (default: half of the machine's)")
      ->type_name("SIZE")
      ->transform(CLI::AsSizeValue(false).description(""))
      ->check(CLI::PositiveNumber.description(""));
  const auto* key_command = app.add_subcommand("key", "print this machine's public key");
  auto* admit_command = app.add_subcommand("admit", "let the machine with that key compute here");
  admit_command->add_option("KEY", arguments.key, "what `m31d key` prints there")->required();
  admit_command->add_option("NAME", arguments.key_name, "to remember it by");
  try {
    app.parse(argc, argv);
  } catch (const CLI::Success& asked) {
    return app.exit(asked);
  } catch (const CLI::ParseError& error) {
    return fail(std::string(error.what()) + "\ntry: m31d --help", 2);
  }
  return *key_command ? print_key() : *admit_command ? admit(arguments) : serve(arguments);
}
