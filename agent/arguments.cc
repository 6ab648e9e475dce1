#include "agent/arguments.h"

#include <CLI/CLI.hpp>

#include "runtime/cluster/constellation/membership.h"
#include "runtime/cluster/launchers/build_id.h"

namespace m31::agent {

namespace {

constexpr const char* examples =
    "Examples:\n"
    "  m31d --local 3 &             start three local agents for `m31sh --connect`\n"
    "  m31d & m31d invite           start a constellation, and invite another machine\n"
    "  m31d --join INVITATION &     join that constellation from the other machine\n"
    "You do not need to start an agent for `m31sh --connect ssh:HOST`.";

template <class Fits>
std::function<std::string(const std::string&)> takes(const char* what, Fits fits) {
  return [=](const std::string& text) { return fits(text) ? "" : "takes " + std::string(what); };
}

const auto as_name = takes("up to 64 letters, digits, `.`, `-` and `_`", runtime::is_agent_name);
const auto as_host = takes("an IP address with an optional port, such as 0.0.0.0:3131 or [::]",
                           [](const std::string& text) { return runtime::parse_host_and_port(text); });

void add_advertise(CLI::App& to, Arguments& arguments) {
  to.add_option("--advertise", arguments.advertise,
                "address at which other members reach this agent, for example through a NAT")
      ->type_name("HOST[:PORT]")
      ->check(as_host);
}

void add_name(CLI::App& to, Arguments& arguments) {
  to.add_option("--name", arguments.name, "name of this machine in the constellation (default: the host name)")
      ->type_name("NAME")
      ->check(as_name);
}

void add_options(CLI::App& app, Arguments& arguments) {
  auto* listen = app.add_option("--listen", arguments.listen,
                                "address on which to accept connections from known keys (default: 127.0.0.1:3131)")
                     ->type_name("IP[:PORT]")
                     ->check(as_host);
  add_advertise(app, arguments);
  auto* join = app.add_option("--join", arguments.invitation,
                              "join a constellation before starting; - reads the invitation from standard input")
                   ->type_name("INVITATION");
  auto* join_file = app.add_option("--join-file", arguments.join_file,
                                   "become a member together with all machines that have the secret in this file")
                        ->type_name("FILE")
                        ->excludes(join);
  auto* peers = app.add_option("--peers", arguments.peers,
                               "comma-separated host names of the first members for --join-file, each of which begins "
                               "with that member's name")
                    ->type_name("HOSTS")
                    ->delimiter(',')
                    ->needs(join_file);
  join_file->needs(peers, listen);
  app.add_flag("--allow-login", arguments.allow_login,
               "let members with the login role act as your user on this machine; the setting is saved");
  auto* local =
      app.add_option("--local", arguments.local, "start N agents that share this machine and open no network port");
  local->type_name("N")->check(CLI::Range(1U, 256U).description(""))->excludes(listen, join);
  app.add_flag("--stdio", arguments.stdio, "serve a single shell over standard input and output")
      ->excludes(listen, local, join);
  add_name(app, arguments);
  const auto set_labels = [&](std::vector<std::string> labels) {
    std::erase(labels, "");
    if (labels.size() > runtime::labels_max || !std::ranges::all_of(labels, runtime::is_agent_name))
      throw CLI::ValidationError("--label takes up to 16 labels, each made of letters, digits, `.`, `-` and `_`");
    arguments.labels = std::move(labels);
  };
  app.add_option_function<std::vector<std::string>>(
         "--label", set_labels, "comma-separated labels by which `on:` can select this agent, such as gpu,ssd")
      ->type_name("WORDS")
      ->delimiter(',');
  CLI::Option* const dedicated = app.add_flag_callback(
      "--dedicated", [&] { arguments.is_dedicated = true; },
      "take only the fibrils that ask for this agent's name or one of its labels; the setting is saved");
  app.add_flag_callback(
         "--no-dedicated", [&] { arguments.is_dedicated = false; }, "take any fibril again")
      ->excludes(dedicated);
  CLI::Option* const no_exchange_port = app.add_flag_callback(
      "--no-exchange-port", [&] { arguments.opens_exchange_port = false; },
      "without --listen, open no port during a large grouping, sort or join, and let the shell relay; the setting is "
      "saved");
  app.add_flag_callback(
         "--exchange-port", [&] { arguments.opens_exchange_port = true; }, "allow such a port again")
      ->excludes(no_exchange_port);
  app.add_option("--cores", arguments.cores, "number of cores to offer (default and 0: all); the setting is saved")
      ->type_name("N")
      ->check(CLI::Range(0U, 4096U).description(""));
  app.add_option(
         "--memory", arguments.memory_bytes,
         "memory limit for each session and for the work of each shell, such as 8GB (default and 0: half of the "
         "machine's memory); the setting is saved")
      ->type_name("SIZE")
      ->transform(CLI::AsSizeValue(false).description(""))
      ->check(CLI::NonNegativeNumber.description(""));
  app.add_option("--data", arguments.data,
                 "directory for this agent's copy of the shared store (default: $XDG_DATA_HOME/m31/shared/NAME); the "
                 "setting is saved")
      ->type_name("DIR");
  app.add_option(
         "--disk", arguments.disk_bytes,
         "most disk space that the shared store's records and blocks may take here, such as 100GB; with 0 this agent "
         "keeps no copy; the setting is saved")
      ->type_name("SIZE")
      ->transform(CLI::AsSizeValue(false).description(""));
  app.add_option(
         "--scratch", arguments.scratch_bytes,
         "most disk space in $TMPDIR that one large grouping or sort may take here, such as 50GB (default and 0: "
         "half of the free space); the setting is saved")
      ->type_name("SIZE")
      ->transform(CLI::AsSizeValue(false).description(""));
  app.add_option("--forget-after", arguments.forget_after_s,
                 "discard the work of a shell that has not responded for this long (default: 30); the setting is saved")
      ->type_name("SECONDS")
      ->check(CLI::Range(3U, 86'400U).description(""));
}

void add_store_commands(CLI::App& app, Arguments& arguments) {
  auto* store = app.add_subcommand("store", "create, inspect and repair the shared store");
  store->require_subcommand(1);
  store->add_subcommand("init", "create the shared store of this constellation");
  store->add_subcommand("status", "list the replicas, and explain what to do about each problem");
  auto* grant = store->add_subcommand("grant", "let an admitted key, or a member that lacks a role, use the store");
  grant->add_option("NAME", arguments.subject, "name or public key")->required();
  auto* read_only = grant->add_flag("--read-only", arguments.read_only, "only let it read");
  grant->add_flag("--undo", arguments.undo, "take its rights away")->excludes(read_only);
  auto* recover =
      store->add_subcommand("recover", "go on with the most advanced replica after the quorum was lost for good");
  recover->add_flag("--force", arguments.force, "do it, instead of only showing what would be kept");
  recover->add_option("--abandon", arguments.subject, "only empty those shards of this space that have no copy left")
      ->type_name("SPACE");
}

void add_commands(CLI::App& app, Arguments& arguments) {
  constexpr const char *login = "also allow the other machine to run programs, access files and open sessions",
                       *member = "name of a member (default: this machine)";
  app.require_subcommand(0, 1);
  app.add_subcommand("status", "list the members, and explain why any of them cannot be reached")
      ->add_flag("--ready", arguments.only_ready,
                 "only check that this machine's agent runs and that its replica has caught up");
  auto* invite =
      app.add_subcommand("invite", "print a single-use invitation for another machine, and open the agent's port");
  auto* with_login = invite->add_flag("--login", arguments.login, login);
  auto* only = invite
                   ->add_option("--only", arguments.only,
                                "grant only one role: run (submit work to others) or work (accept work from others)")
                   ->type_name("ROLE")
                   ->check(CLI::IsMember({"run", "work"}));
  invite
      ->add_flag("--untrusted", arguments.untrusted,
                 "only give the other machine fibrils that do nothing but compute and use channels")
      ->excludes(with_login, only);
  invite
      ->add_option("--seconds", arguments.seconds,
                   "number of seconds for which the invitation is valid (default and maximum: 600)")
      ->type_name("N")
      ->check(CLI::Range(1U, 600U).description(""));
  add_advertise(*invite, arguments);
  auto* join = app.add_subcommand("join", "join a constellation without starting an agent");
  join->add_option("INVITATION", arguments.invitation, "output of `m31d invite`, or - to read it from standard input")
      ->required();
  add_name(*join, arguments);
  auto* drain = app.add_subcommand("drain", "stop sending new work to a member");
  drain->add_option("NAME", arguments.subject, member);
  drain->add_flag("--undo", arguments.undo, "resume sending work to the member");
  app.add_subcommand("leave", "remove this machine from its constellation")
      ->add_flag("--force", arguments.force, "do not wait until its part of the shared store is elsewhere");
  app.add_subcommand("remove", "remove a member from the constellation, or revoke a key that was admitted here")
      ->add_option("NAME", arguments.subject, "name or public key to remove")
      ->required()
      ->check(takes("a name or a key", [](const std::string& text) { return !text.empty(); }));
  app.add_subcommand("log", "print the last 1000 lines of an agent's log")
      ->add_option("NAME", arguments.subject, member);
  app.add_subcommand("key", "print this machine's public key");
  auto* admit =
      app.add_subcommand("admit", "allow the machine with the given key to use this agent without becoming a member");
  admit->add_option("KEY", arguments.subject, "output of `m31d key` on the other machine")->required();
  admit->add_option("NAME", arguments.name, "name under which to record the key");
  admit->add_flag("--login", arguments.login, login);
}

}  // namespace

std::expected<Arguments, int> parse_arguments(int argc, char** argv) {
  Arguments arguments;
  CLI::App app{"The M31 agent. It runs work for the shells that connect to it.", "m31d"};
  app.set_version_flag("-V,--version", "m31d " + std::string(runtime::build_id()));
  add_options(app, arguments);
  add_commands(app, arguments);
  add_store_commands(app, arguments);
  app.footer(examples);
  try {
    app.parse(argc, argv);
  } catch (const CLI::Success& asked) {
    return std::unexpected(app.exit(asked));
  } catch (const CLI::ParseError& error) {
    std::fprintf(stderr, "m31d: %s\ntry: m31d %s--help\n", error.what(), app.got_subcommand("store") ? "store " : "");
    return std::unexpected(2);
  }
  for (const CLI::App* command : app.get_subcommands()) {
    arguments.command = command->get_name();
    for (const CLI::App* inner : command->get_subcommands()) arguments.store_command = inner->get_name();
  }
  return arguments;
}

}  // namespace m31::agent
