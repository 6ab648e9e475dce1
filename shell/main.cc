// m31sh: wires options, node, session and face.
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <cstring>
#include <fcntl.h>
#include <optional>
#include <unistd.h>

#include "runtime/base/processes/first_process.h"
#include "runtime/base/io/jobs.h"
#include "runtime/drivers/deferred_outputs.h"
#include "runtime/sessions/remote/remote_session.h"
#include "shell/prompt/config.h"
#include "shell/face.h"
#include "shell/prompt/late_events.h"
#include "shell/options.h"
#include "shell/output.h"
#include "shell/prompt/prompt.h"
#include "shell/python_client.h"
#include "shell/span_file.h"
#include "shell/text_file.h"
#include "shell/tools/tools.h"

namespace {

using m31::runtime::Outcome;
using m31::runtime::Session;
using m31::shell::Options;

// The session that Ctrl-C stops. Set before the handler is installed, never changed after.
std::atomic<m31::runtime::Session*> running{nullptr};

void on_interrupt(int) {
  const int saved = errno;
  m31::runtime::note_ctrl_c();
  if (auto* session = running.load()) session->interrupt();
  errno = saved;
}

// The signal still ends the shell, but its programs get it first, `finally` blocks run, and its buffered writes are committed.
void on_fatal_signal(int signal) {
  const int saved = errno;
  m31::runtime::add_cleanup_delay(1);   // The session may add its own.
  m31::runtime::die_after_jobs(signal);
  if (auto* session = running.load()) session->interrupt();
  m31::runtime::add_cleanup_delay(-1);
  errno = saved;
}

void install_signals(bool is_attached) {
  struct sigaction action {};
  sigemptyset(&action.sa_mask);
  action.sa_handler = on_interrupt;
  ::sigaction(SIGINT, &action, nullptr);
  // A parent that ignored SIGPIPE must not turn `m31sh ... | head -1` into an error message.
  action.sa_handler = is_attached ? SIG_DFL : on_fatal_signal;
  ::sigaction(SIGPIPE, &action, nullptr);
  for (const int each : {SIGHUP, SIGQUIT, SIGTERM})
    if (struct sigaction inherited {}; ::sigaction(each, nullptr, &inherited) == 0 && inherited.sa_handler != SIG_IGN) ::sigaction(each, &action, nullptr);
}

struct Program {
  std::string name, text;
};

// The program that the options name; nothing and a message when it cannot be read.
std::optional<Program> read_program(const Options& options) {
  if (options.input == Options::Input::code) return Program{"-c", options.code};
  const bool from_file = options.input == Options::Input::file;
  auto text = m31::shell::read_text_file(from_file ? options.file : "-");
  if (!text) {
    std::fprintf(stderr, "m31sh: %s\n", text.error().c_str());
    return std::nullopt;
  }
  return Program{from_file ? options.file : "<stdin>", std::move(*text)};
}

// In a session that outlives it, a script replaces its previous run with the same file name and arguments.
std::string cell_id_of(const Options& options, const std::vector<std::string>& arguments) {
  if (!options.attach || options.input != Options::Input::file) return {};
  std::string id = std::string(m31::runtime::script_id_prefix) + std::filesystem::path(options.file).filename().string();
  for (const std::string& each : arguments) id += '\0' + each;
  return id;
}

int exit_code(Outcome outcome) {
  switch (outcome) {
    case Outcome::ok: return 0;
    case Outcome::failed: return 1;
    case Outcome::ill_typed: return 2;
    case Outcome::interrupted: return 128 + SIGINT;
  }
  return 1;
}

// One that answers is enough to begin with. Those that only the environment names are not even needed: a laptop may be away from them.
bool reach_agents(m31::runtime::Node& node, bool are_needed) {
  const m31::runtime::Connected connected = m31::runtime::await_agents(node, are_needed);
  const bool goes_on = connected.has_agents || !are_needed;
  for (const std::string& problem : connected.problems) std::fprintf(stderr, "m31sh: %s%s\n", goes_on ? "warning: " : "", problem.c_str());
  return goes_on;
}

// A standard descriptor that is closed would be given to the next file. This one fails as it does.
void occupy_standard_descriptors() {
  for (int fd = 0; fd <= STDERR_FILENO; ++fd)
    if (::fcntl(fd, F_GETFD) < 0) ::open("/dev/null", O_PATH);
}

std::unique_ptr<Session> open_session(const Options& options, const m31::runtime::NodeOptions& node_options,
                                      const m31::runtime::SessionOptions& session_options) {
  if (options.attach) {
    auto attached = m31::runtime::attach_session(node_options, *options.attach, session_options);
    if (!attached) std::fprintf(stderr, "m31sh: %s\n", attached.error().c_str());
    return std::move(attached).value_or(nullptr);
  }
  const auto node = m31::runtime::make_node(node_options);
  return reach_agents(*node, !options.connect.empty()) ? Session::make(node, session_options) : nullptr;
}

// Ctrl-\ leaves the cell of an attached session running.
void on_quit(int) {
  constexpr std::string_view note = "\r\x1b[K[detached: the session keeps running]\n";
  [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, note.data(), note.size());
  ::_exit(128 + SIGQUIT);
}

// The exit code, if the shell is to end.
std::optional<int> catch_up(Session& session, const Options& options, bool at_prompt) {
  m31::shell::Face face(options, at_prompt);
  face.on_write_error([&] { ::_exit(!face.finish()); });   // before the session hears that it was shown
  const Outcome outcome = session.catch_up([&](const m31::runtime::Event& event) { face.on(event); });
  return outcome == Outcome::ok || at_prompt ? session.exit_status() : exit_code(outcome);
}

int dump(m31::runtime::LocalSession& session, const Options& options, const Program& program) {
  const auto dumped = session.dump(options.dump, program.name, program.text);
  if (!dumped) {
    m31::shell::Face face(options, false);
    for (const auto& diagnostic : dumped.error()) face.report(diagnostic);
    return 2;
  }
  std::fwrite(dumped->data(), 1, dumped->size(), stdout);
  return m31::shell::close_stdout(0);
}

int run(Options options) {
  occupy_standard_descriptors();
  m31::runtime::prepare_process();
  for (const std::string& warning : options.warnings) std::fprintf(stderr, "m31sh: %s\n", warning.c_str());
  const bool wants_prompt = options.input == Options::Input::prompt && (::isatty(0) == 1 || options.python_socket >= 0);
  if (options.input == Options::Input::prompt && !wants_prompt && !options.interactive)
    options.input = Options::Input::standard_input;
  std::optional<Program> program;
  if (options.input != Options::Input::prompt) {
    program = read_program(options);
    if (!program) return 2;
  }

  m31::runtime::DeferredOutputs::of_process().is_dry_run = options.has_dry_tasks;
  m31::runtime::NodeOptions node_options;
  node_options.processors = options.processors;
  node_options.trace = options.trace;
  node_options.fibrils_max = options.fibrils_max;
  node_options.memory_bytes_max = options.memory_bytes_max;
  if (const auto chosen = m31::runtime::choose_agents(options.connect, options.place, node_options, options.slurm_options); !chosen) {
    std::fprintf(stderr, "m31sh: %s\n", chosen.error().c_str());
    return 2;
  }
  if (const auto chosen = m31::runtime::choose_fetcher(options.fetch, node_options); !chosen) {
    std::fprintf(stderr, "m31sh: %s\n", chosen.error().c_str());
    return 2;
  }
  m31::runtime::choose_store(options.store, node_options);
  node_options.is_durable = options.is_durable;
  node_options.reads_stale = options.consistency == "local";
  m31::runtime::SessionOptions session_options;
  session_options.arguments = options.arguments;
  std::optional<m31::shell::SpanFile> span_file;
  if (!options.spans.empty()) {
    auto file = m31::shell::SpanFile::at(options.spans);
    if (!file) std::fprintf(stderr, "m31sh: %s\n", file.error().c_str());
    if (!file) return 2;
    span_file = std::move(*file);
  }
  session_options.title = !program ? "prompt" : options.input == Options::Input::code ? "m31sh -c" : program->name;
  session_options.records_spans = span_file.has_value();
  session_options.interactive = !program || options.interactive;
  session_options.is_script = !session_options.interactive && !options.attach;
  // Who reads rows has each as soon as it is there; other forms are of the whole, and a terminal's columns are as wide as their widest cell.
  using m31::types::StreamValue;
  const bool writes_rows = options.form == m31::shell::Form::tsv || (options.form == m31::shell::Form::automatic && ::isatty(1) == 0);
  session_options.stream_value = writes_rows ? StreamValue::rows
                                 : options.form == m31::shell::Form::automatic ? StreamValue::texts
                                 : options.form == m31::shell::Form::csv && !session_options.interactive ? StreamValue::table
                                 : options.form == m31::shell::Form::json && !session_options.interactive ? StreamValue::array
                                                                                                         : StreamValue::list;
  m31::shell::LateEvents late;
  if (session_options.interactive) session_options.lost_errors = [&late](m31::runtime::Event event) { late.post(std::move(event)); };
  if (session_options.interactive && ::isatty(0) == 1) session_options.between_cells = session_options.lost_errors;
  session_options.abridges = session_options.stream_value == StreamValue::texts && !(program && options.interactive);
  session_options.has_backlog = [&late] { return !late.empty(); };
  m31::shell::Face* script_face = nullptr;
  if (!session_options.interactive)
    session_options.takes_line = [&script_face](std::string_view line) {
      if (script_face) script_face->print(line, true);
      return script_face != nullptr;
    };
  // Once there is a prompt, it shows these above the line that is being typed.
  std::atomic<bool> has_prompt{false};
  node_options.tell = [&](const std::string& line) {
    if (!has_prompt) return void(std::fprintf(stderr, "m31sh: %s\n", line.c_str()));
    late.post({.kind = m31::runtime::Event::Kind::note, .text = "[" + line + "]\n"});
  };
  if (program && !options.dump.empty()) return dump(*Session::make(m31::runtime::make_node({}), session_options), options, *program);
  const auto python = !program && options.python_socket >= 0 ? std::make_unique<m31::shell::PythonClient>(options, node_options, session_options) : nullptr;
  const auto session = open_session(options, node_options, session_options);
  if (!session) return 1;

  running.store(session.get());
  install_signals(options.attach.has_value());
  if (options.attach && !options.attach->empty()) ::signal(SIGQUIT, on_quit);
  if (const auto status = options.attach ? catch_up(*session, options, !program) : std::nullopt) {
    running.store(nullptr);
    return *status;
  }
  const auto prompt = session_options.interactive && !python ? std::make_unique<m31::shell::Prompt>(*session, options, late) : nullptr;
  if (prompt && !options.no_config && ::isatty(0) == 1) m31::shell::run_config(*session, [&](const m31::runtime::Event& event) { prompt->on(event); });
  const auto end_with = [&](int status) {
    const bool lacks_spans = span_file && !span_file->write(*session);
    running.store(nullptr);
    return status == 0 && lacks_spans ? 1 : status;
  };
  if (python) return end_with(python->serve(*session));
  int code = 0;
  if (program) {
    m31::shell::Face face(options, false);
    face.on_write_error([&] { session->interrupt(); });
    script_face = &face;
    code = exit_code(session->eval(program->name, std::move(program->text),
                                   [&](const m31::runtime::Event& event) { face.on(event); },
                                   cell_id_of(options, session_options.arguments)));
    script_face = nullptr;
    const bool is_written = face.finish();
    const auto status = session->exit_status();
    code = status.value_or(code);
    if ((!is_written && !status) || (code == 0 && (!is_written || face.has_lost_errors()))) code = 1;
    if (status) return end_with(code);
  }
  has_prompt = prompt != nullptr;
  if (prompt) code = prompt->run();
  return end_with(code);
}

}  // namespace

int main(int argc, char** argv) {
  m31::runtime::leave_first_process_behind();
  if (argc > 1)
    if (const m31::shell::Tool* tool = m31::shell::find_tool(argv[1])) {
      ::signal(SIGPIPE, SIG_DFL);
      return m31::shell::close_stdout(tool->run({argv + 2, argv + argc}));
    }
  auto options = m31::shell::parse_options(argc, argv);
  if (!options) {
    // The help is longer than the usual buffer, and only a failure of the last flush has a known cause.
    static char buffer[std::size_t{64} << 10];
    std::setvbuf(stdout, buffer, _IOFBF, sizeof buffer);
    std::fputs(options.error().text.c_str(), options.error().exit_code == 0 ? stdout : stderr);
    return m31::shell::close_stdout(options.error().exit_code);
  }
  return run(std::move(*options));
}
