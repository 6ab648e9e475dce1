#include "shell/options.h"

#include <unistd.h>
#include <CLI/CLI.hpp>

#include "kernel/base/strings.h"
#include "runtime/cluster/wire/address_list.h"
#include "shell/tools/tools.h"

namespace m31::shell {

namespace {

constexpr const char* description =
    "The M31 shell runs programs on one machine or many. Without CODE or a script file, it opens\n"
    "an interactive prompt, or reads the program from standard input if that is not a terminal.";
constexpr const char* examples =
    "Examples:\n"
    "  m31sh -c 'stdin | words | lower | freq | top(10)' < book.txt\n"
    "  m31sh -c '1..=10 | map(x => x * x) | sum'\n"
    "  m31sh script.m31 A B    run a script; sys.args() returns A and B\n"
    "  m31sh -                 read the program from standard input\n"
    "  m31sh --connect ssh:big,ssh:old script.m31    run on this machine and two others\n"
    "  m31sh --connect ssh:big --attach work         open a persistent session on big\n"
    "Tools (each has its own --help):\n";

// A misspelt `shared` must not create an empty store.
std::string fault_of_store(const std::string& text) {
  if (text == "local" || text == "shared" || text.contains('/') || ::access(text.c_str(), F_OK) == 0) return {};
  return "takes local, shared or a directory" +
         (text.empty() ? "" : "; to create a store in a new one, write ./" + text);
}

// Spelt as nobody would, so that it can be told from what a person wrote.
constexpr const char* connect_locally = "--connect=local,local";
constexpr const char* connect_nowhere = "--connect=, ,";
constexpr const char* attach_unnamed = "--attach=,";

// `--connect` and `--attach` need no value: the word behind them may be an option or the script.
std::vector<const char*> with_default_values(int argc, const char* const* argv) {
  std::vector<const char*> words(argv, argv + argc);
  for (int i = 1; i < argc; ++i) {
    const std::string_view word = argv[i];
    if (word != "--connect" && word != "--connect=" && word != "--attach") continue;
    const std::string_view next = i + 1 < argc ? argv[i + 1] : "-";
    if (next.starts_with('-') || (!next.contains(':') && !next.starts_with('@') && !next.contains(",@") &&
                                  (next.ends_with(".m31") || next.contains('/'))))
      words[i] = word == "--connect" ? connect_locally : word == "--connect=" ? connect_nowhere : attach_unnamed;
  }
  return words;
}

}  // namespace

std::expected<Options, Usage> parse_options(int argc, const char* const* argv) {
  Options options;
  CLI::App app{description, "m31sh"};
  app.footer(
      [] { return std::string(examples) + tool_list(); });  // Only --help needs it, and every start would pay for it.
  app.set_version_flag("-V,--version", "m31sh " M31_VERSION);
  bool tsv = false, csv = false, json = false, m31 = false;
  std::string trace;
  auto* code = app.add_option("-c,-e,--code", options.code, "run CODE instead of a script file")->type_name("CODE");
  app.add_flag("-i,--interactive", options.interactive, "open the prompt after running CODE or the script");
  app.add_flag("--no-config", options.no_config, "do not run ~/.config/m31/config.m31 before the first prompt");
  app.add_flag("--tsv", tsv, "print the result as tab-separated values (the default in a pipe)");
  app.add_flag("--csv", csv, "print the result as CSV, with a header row if the rows are records");
  app.add_flag("--json", json, "print the result as JSON");
  app.add_flag("--m31", m31, "print the result as an M31 expression");
  app.add_option("--dump", options.dump, "print the output of a compiler stage instead of running the program")
      ->type_name("STAGE")
      ->check(CLI::IsMember({"tokens", "ast", "types", "bytecode", "asm"}));
  app.add_option("--trace", trace, "log events to standard error; LIST is any of store,fibril,turns,nodes")
      ->type_name("LIST");
  app.add_option("--processors", options.processors, "number of worker threads (default: one per core)")
      ->type_name("N")
      ->check(CLI::Range(1U, 1024U).description(""));
  app.add_option("--fibrils", options.fibrils_max,
                 "maximum number of fibrils that can exist at once (default: by free memory)")
      ->type_name("N")
      ->check(CLI::PositiveNumber.description(""));
  app.add_option("--memory", options.memory_bytes_max,
                 "memory limit, such as 4GB (default: the memory available on the machine)")
      ->type_name("SIZE")
      ->transform(CLI::AsSizeValue(false).description(""))
      ->check(CLI::PositiveNumber.description(""));
  auto* connect =
      app.add_option("--connect", options.connect,
                     "also run work on agents: a comma-separated list of ssh:HOST, slurm:N, k8s:N, @FILE, MEMBER "
                     "or exec:NAME=COMMAND (without a list: the agents on this machine)")
          ->type_name("[AGENTS]")
          ->join('\n');
  app.add_option("--slurm-args", options.slurm_options,
                 "extra srun options for each agent started by slurm:N, such as '-p gpu -c 8'")
      ->type_name("OPTIONS")
      ->join(' ');
  app.add_option(
         "--store", options.store,
         "the store that `fs` uses: local (this machine's; the default), shared (the constellation's), or a directory")
      ->type_name("STORE")
      ->check(CLI::Validator(fault_of_store, ""));
  app.add_option("--consistency", options.consistency,
                 "how the shared store is read: linearizable (the default), or local (any replica answers, perhaps "
                 "with old data)")
      ->type_name("RULE")
      ->check(CLI::IsMember({"linearizable", "local"}).description(""));
  app.add_option(
         "--spans", options.spans,
         "record where the time goes, and write it to a file at the end: FILE.json for Perfetto, or FILE.jsonl as OTLP")
      ->type_name("FILE");
  app.add_flag(
      "--dry-tasks", options.has_dry_tasks,
      "a dry run of `sh.task`: list what is out of date and why, and run no task; the rest of the program still runs");
  app.add_option("--attach", options.attach,
                 "run in a session on the first agent; a named session keeps running after this shell exits")
      ->type_name("[NAME]");
  app.add_flag("--durable", options.is_durable,
               "save a new named session in its store, so that it survives a crash, a reboot, or with --store shared "
               "the loss of its machine");
  app.add_option("--place", options.place,
                 "what to run on agents: auto (work that benefits; the default), agents (all spawned fibrils), away "
                 "(the main program too)")
      ->type_name("RULE:{auto,agents,away}");
  app.add_option("--fetch", options.fetch,
                 "who makes the GET requests of a fibril on an agent: shell (the default), or agents (its own node)")
      ->type_name("WHO:{shell,agents}");
  app.add_option("--python", options.python_socket)->group("");
  app.add_flag("--python-tables", options.has_python_tables)->group("");
  // Everything from the first word that is no option on belongs to the script.
  app.prefix_command();
  try {
    app.parse(argc, with_default_values(argc, argv).data());
  } catch (const CLI::CallForHelp&) {
    return std::unexpected(Usage{app.help(), 0});
  } catch (const CLI::CallForVersion&) {
    return std::unexpected(Usage{"m31sh " M31_VERSION "\n", 0});
  } catch (const CLI::ParseError& error) {
    return std::unexpected(Usage{std::string("m31sh: ") + error.what() + "\ntry: m31sh --help\n", 2});
  }
  std::vector<std::string> rest = app.remaining();
  std::ranges::replace(rest, std::string(connect_locally), std::string("--connect"));  // the script's own
  std::ranges::replace(rest, std::string(attach_unnamed), std::string("--attach"));
  std::ranges::replace(rest, std::string(connect_nowhere), std::string("--connect="));
  if (connect->count() > 0 && runtime::is_blank_list(options.connect)) {
    options.connect.clear();
    options.warnings.emplace_back(runtime::blank_list_warning);
  }
  if (options.attach == ",") options.attach = "";
  if (options.connect == "local,local") options.connect = "local";
  if (!rest.empty() && rest[0] == "--") {
    rest.erase(rest.begin());
  } else if (!rest.empty() && rest[0].size() > 1 && rest[0][0] == '-') {
    return std::unexpected(Usage{"m31sh: unknown option " + rest[0] + "\ntry: m31sh --help\n", 2});
  }
  if (options.is_durable && options.attach.value_or("").empty())
    return std::unexpected(Usage{"m31sh: --durable needs a session with a name: add `--attach NAME`\n", 2});
  if (options.attach && !options.spans.empty())
    return std::unexpected(Usage{
        "m31sh: --spans cannot be combined with --attach: call `sys.spans(() => ..)` in the session instead\n", 2});
  if (options.attach && options.has_dry_tasks)
    return std::unexpected(
        Usage{"m31sh: --dry-tasks cannot be combined with --attach: run it on the session's machine instead\n", 2});
  if (tsv + csv + json + m31 > 1)
    return std::unexpected(Usage{"m31sh: --tsv, --csv, --json and --m31 cannot be combined: choose one\n", 2});
  if (tsv) options.form = Form::tsv;
  if (csv) options.form = Form::csv;
  if (json) options.form = Form::json;
  if (m31) options.form = Form::m31;
  for (std::string_view rest = trace; !rest.empty();)
    if (const std::string_view item = take_part(rest, ','); !item.empty()) options.trace.emplace_back(item);
  if (code->count() > 0) {
    options.input = Options::Input::code;
    options.arguments = rest;
  } else if (!rest.empty()) {
    options.input = rest[0] == "-" ? Options::Input::standard_input : Options::Input::file;
    options.file = rest[0];
    options.arguments.assign(rest.begin() + 1, rest.end());
  }
  return options;
}

}  // namespace m31::shell
