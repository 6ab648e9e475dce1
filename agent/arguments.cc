#include "agent/arguments.h"

#include <CLI/CLI.hpp>

#include "runtime/constellation/membership.h"
#include "runtime/launchers/build_id.h"

namespace m31::agent {

namespace {

constexpr const char* examples =
    "Examples:\n"
    "  m31d --local 3 &             three agents for  m31sh --connect\n"
    "  m31d & m31d invite           the first machine of a constellation\n"
    "  m31d --join INVITATION &     each further one\n"
    "With  m31sh --connect ssh:HOST  none has to be started.";

template <class Fits>
std::function<std::string(const std::string&)> takes(const char* what, Fits fits) {
  return [=](const std::string& text) { return fits(text) ? "" : "takes " + std::string(what); };
}

const auto as_name = takes("up to 64 letters, digits, `.`, `-` and `_`", runtime::is_agent_name);
const auto as_host = takes("an IP address and perhaps a port, as in 0.0.0.0:3131 or [::]",
                           [](const std::string& text) { return runtime::parse_host_and_port(text); });

void add_advertise(CLI::App& to, Arguments& arguments) {
  to.add_option("--advertise", arguments.advertise, "where other members reach this one, as behind a NAT")
      ->type_name("HOST[:PORT]")
      ->check(as_host);
}

void add_name(CLI::App& to, Arguments& arguments) {
  to.add_option("--name", arguments.name, "what others call it (default: the host's name)")
      ->type_name("NAME")
      ->check(as_name);
}

void add_options(CLI::App& app, Arguments& arguments) {
  auto* listen = app.add_option("--listen", arguments.listen, "where known keys connect (default 127.0.0.1:3131)")
                     ->type_name("IP[:PORT]")
                     ->check(as_host);
  add_advertise(app, arguments);
  auto* join = app.add_option("--join", arguments.invitation, "first become a member; -: read it from standard input")
                   ->type_name("INVITATION");
  app.add_flag("--allow-login", arguments.allow_login, "from now on, members with the role login may act as you here");
  auto* local = app.add_option("--local", arguments.local, "N agents that share this machine and open no port");
  local->type_name("N")->check(CLI::Range(1U, 256U).description(""))->excludes(listen, join);
  app.add_flag("--stdio", arguments.stdio, "serve one shell on standard input and output")
      ->excludes(listen, local, join);
  add_name(app, arguments);
  const auto set_labels = [&](std::vector<std::string> labels) {
    std::erase(labels, "");
    if (labels.size() > runtime::labels_max || !std::ranges::all_of(labels, runtime::is_agent_name))
      throw CLI::ValidationError("--label takes up to 16 words of letters, digits, `.`, `-` and `_`");
    arguments.labels = std::move(labels);
  };
  app.add_option_function<std::vector<std::string>>("--label", set_labels, "for `on:`, as in gpu,ssd")
      ->type_name("WORDS")
      ->delimiter(',');
  app.add_option("--cores", arguments.cores, "how many to offer (default: all)")
      ->type_name("N")
      ->check(CLI::Range(1U, 4096U).description(""));
  app.add_option("--memory", arguments.memory_bytes,
                 "for a session, and for the turns of a shell, as in 8GB (default: half of the machine's)")
      ->type_name("SIZE")
      ->transform(CLI::AsSizeValue(false).description(""))
      ->check(CLI::PositiveNumber.description(""));
  app.add_option("--forget-after", arguments.forget_after_s,
                 "drop the work of a shell that is silent for so long (default 30)")
      ->type_name("SECONDS")
      ->check(CLI::Range(3U, 86'400U).description(""));
}

void add_commands(CLI::App& app, Arguments& arguments) {
  constexpr const char *login = "it may also use programs, files and sessions",
                       *member = "a member (default: this one)";
  app.require_subcommand(0, 1);
  app.add_subcommand("status", "list the members, and say what keeps any from answering");
  auto* invite = app.add_subcommand("invite", "print an invitation for one more machine, and open the agent's port");
  invite->add_flag("--login", arguments.login, login);
  invite->add_option("--only", arguments.only, "it may only use others (run), or only be used (work)")
      ->type_name("ROLE")
      ->check(CLI::IsMember({"run", "work"}));
  invite->add_option("--seconds", arguments.seconds, "how long it holds (default 600)")
      ->type_name("N")
      ->check(CLI::Range(1U, 600U).description(""));
  add_advertise(*invite, arguments);
  auto* join = app.add_subcommand("join", "become a member without starting an agent");
  join->add_option("INVITATION", arguments.invitation, "-: read it from standard input")->required();
  add_name(*join, arguments);
  auto* drain = app.add_subcommand("drain", "give a member no more turns");
  drain->add_option("NAME", arguments.subject, member);
  drain->add_flag("--undo", arguments.undo, "give it turns again");
  app.add_subcommand("leave", "end this machine's membership");
  app.add_subcommand("remove", "refuse a member everywhere, or an admitted key here")
      ->add_option("NAME", arguments.subject, "or its key")
      ->required()
      ->check(takes("a name or a key", [](const std::string& text) { return !text.empty(); }));
  app.add_subcommand("log", "print the last 1000 lines of an agent's log")
      ->add_option("NAME", arguments.subject, member);
  app.add_subcommand("key", "print this machine's public key");
  auto* admit = app.add_subcommand("admit", "let the machine with that key compute here, without being a member");
  admit->add_option("KEY", arguments.subject, "what `m31d key` prints there")->required();
  admit->add_option("NAME", arguments.name, "to remember it by");
  admit->add_flag("--login", arguments.login, login);
}

}  // namespace

std::expected<Arguments, int> parse_arguments(int argc, char** argv) {
  Arguments arguments;
  CLI::App app{"The node agent: computes for the shells that connect to it.", "m31d"};
  app.set_version_flag("-V,--version", "m31d " + std::string(runtime::build_id()));
  add_options(app, arguments);
  add_commands(app, arguments);
  app.footer(examples);
  try {
    app.parse(argc, argv);
  } catch (const CLI::Success& asked) {
    return std::unexpected(app.exit(asked));
  } catch (const CLI::ParseError& error) {
    std::fprintf(stderr, "m31d: %s\ntry: m31d --help\n", error.what());
    return std::unexpected(2);
  }
  for (const CLI::App* command : app.get_subcommands()) arguments.command = command->get_name();
  return arguments;
}

}  // namespace m31::agent
