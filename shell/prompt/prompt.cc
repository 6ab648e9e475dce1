#include "shell/prompt/prompt.h"

#include <fcntl.h>
#include <fmt/chrono.h>
#include <unistd.h>

#include "kernel/base/utf8.h"
#include "kernel/checker/numbered_results.h"
#include "kernel/data/width.h"
#include "runtime/base/io/fd.h"
#include "runtime/drivers/environment_variables.h"
#include "runtime/sessions/session/command_errors.h"
#include "runtime/sessions/session/typed_lines.h"
#include "shell/editor/word_wrap.h"
#include "shell/prompt/external_editor.h"

namespace m31::shell {

namespace {

using namespace std::chrono_literals;
using runtime::Event;
using runtime::Outcome;
using std::chrono::steady_clock;

bool names_shared_store(const Options& options) {
  runtime::NodeOptions chosen;
  runtime::choose_store(options.store, chosen);
  return chosen.uses_shared_store;
}

// Returns the last parts of the working folder, or nothing if it is still the first one.
std::string folder_for_prompt(const std::string& first_folder) {
  constexpr std::size_t bytes_max = 30;
  std::string folder = runtime::logical_folder();
  if (folder == first_folder) return {};
  const std::string home = runtime::environment_variable("HOME").value_or("");
  if (home.size() > 1 && (folder + "/").starts_with(home + "/")) folder.replace(0, home.size(), "~");
  if (folder.size() > bytes_max)
    folder.replace(0, std::min(folder.find('/', folder.size() - bytes_max), folder.rfind('/')), "..");
  return data::without_controls(folder);
}

// It says which sandbox or call the prompt is in, and to a person also which session at an agent, store and folder.
std::string prompt_text(const runtime::Session& session, bool has_person, bool uses_shared_store,
                        const std::string& first_folder) {
  const std::string folder = has_person && session.location().empty() ? folder_for_prompt(first_folder) : "";
  const std::string store = has_person && uses_shared_store ? "shared" : "";
  std::string text = "m31";
  for (const std::string& part :
       {has_person ? session.location() : "", store, folder, std::string(words::trim(session.place()))})
    if (!part.empty()) text += " " + part;
  return text + "> ";
}

std::string duration_text(std::int64_t ms) {
  return ms < 1000     ? fmt::format("{}ms", ms)
         : ms < 60'000 ? fmt::format("{:.1f}s", ms / 1e3)
                       : fmt::format("{}min {}s", ms / 60'000, ms / 1000 % 60);
}

bool is_editable() { return ::isatty(0) == 1 && ::isatty(1) == 1 && std::getenv("TERM") && !is_dumb(); }

}  // namespace

Prompt::Prompt(runtime::Session& session, const Options& options, LateEvents& late)
    : session_(session),
      late_(late),
      face_(options, true),
      history_(runtime::history_path()),
      has_person_(::isatty(0) == 1),
      uses_shared_store_(names_shared_store(options)),
      first_folder_(runtime::logical_folder()) {
  face_.on_write_error([this] { session_.interrupt(); });
}

void Prompt::on(const Event& event) {
  if (event.kind == Event::Kind::setting) apply(event.setting);
  face_.on(event);
}

void Prompt::tell(const std::string& text) { face_.on({.kind = Event::Kind::note, .text = text}); }

void Prompt::apply(const runtime::Setting& setting) {
  if (const auto* keymap = std::get_if<runtime::setting::Keymap>(&setting)) keymap_.is_vi = keymap->is_vi;
  if (const auto* undone = std::get_if<runtime::setting::Undone>(&setting)) transcript_.take_back(undone->cell);
  if (const auto* binding = std::get_if<runtime::setting::Binding>(&setting))
    if (const auto bound = keymap_.bind(binding->key, binding->action); !bound)
      tell("shell.bind: " + bound.error() + "\n");
}

void Prompt::greet() {
  const std::string mark = runtime::history_path();
  if (mark.empty() ||
      runtime::Fd(::open((mark.substr(0, mark.rfind('/')) + "/greeted").c_str(), O_CREAT | O_EXCL | O_CLOEXEC, 0600))
              .get() < 0)
    return;
  tell(
      "Welcome to M31. Press Tab to complete and Ctrl-D to exit. Three things to try:\n"
      "  \"to be or not to be\" | words | freq | bar\n"
      "  0..63 | map(x => sin(x / 10)) | line\n"
      "  help\n");
}

void Prompt::show_late() {
  bool has_printed = false;
  for (const Event& event : late_.take()) {
    has_printed |= event.kind == Event::Kind::output || event.kind == Event::Kind::view;
    on(event);
  }
  face_.on({.kind = Event::Kind::pause});
  // The time is taken last, because a slow terminal can hold up the writing.
  if (has_printed) late_output_at_ = steady_clock::now();
}

// Ctrl-C at an empty prompt is a habit, and ends nothing that is quiet.
void Prompt::stop_printing_fibrils() {
  // Output that is still waiting counts too. A busy machine may have given the prompt no time to show it.
  show_late();
  if (steady_clock::now() - late_output_at_ > 1s) return;
  session_.eval("", ":stop", [](const Event&) {});
  show_late();
  late_output_at_ = {};
  tell("interrupted: all fibrils were stopped\n");
}

void Prompt::show_history(const std::string& part) {
  constexpr const char* outcomes[] = {"ok", "refused", "failed", "stopped"};
  std::string text;
  for (std::size_t i = history_.entries().size(), left = 20; i-- > 0 && left > 0;) {
    const auto& [began_s, took_ms, outcome] = history_.runs()[i];
    if (!history_.entries()[i].contains(part) || (i + 1 == history_.entries().size() && began_s == 0)) continue;
    const std::string run = began_s ? fmt::format("{:%F %R} {:>7} {}", fmt::localtime(began_s), duration_text(took_ms),
                                                  outcomes[outcome % std::size(outcomes)])
                                    : "";
    text.insert(0, data::cut_to_width(fmt::format("{:33}{}", run, data::without_controls(history_.entries()[i])),
                                      std::max(terminal_columns(1), 60U)) +
                       "\n");
    --left;
  }
  tell(text);
}

void Prompt::show_keys() {
  std::string text;
  for (const auto& [keys, action, meaning] : keymap_.rows())
    text += fmt::format("{:19} {:15} {}\n", keys, action, meaning);
  tell(::isatty(2) == 1 ? wrap_at_words(text, terminal_columns(2)) : text);
}

void Prompt::edit_previous_cell() {
  if (!has_person_) return tell("`:edit` needs a terminal\n");
  late_.set_slowing(true);
  const auto edited = edit_externally(previous_);
  late_.set_slowing(false);
  if (edited)
    edited_ = *edited;
  else
    tell(edited.error() + "\n");
}

bool Prompt::run_command(const std::string& line) {
  const std::string name = line.substr(0, line.find(' ')),
                    operand = runtime::unquoted(words::trim(line.substr(name.size())));
  if (line.contains('\n')) return false;
  if (line == ":exit" && session_.place().empty() && std::exchange(has_failed_to_enter_, false)) {
    tell(
        "`:enter` has failed, so there is no sandbox to leave. Do you want to end the session? Then repeat `:exit`.\n");
  } else if (line == ":keys") {
    show_keys();
  } else if (name == ":edit") {
    operand.empty() ? edit_previous_cell() : tell("`:edit` takes no argument: it opens the previous cell\n");
  } else if (line == ":clear") {
    if (is_editable()) face_.clear_screen();
  } else if (name == ":history") {
    show_history(operand);
  } else if (name == ":save") {
    const char* home = std::getenv("HOME");
    tell(!session_.place().empty() ? (session_.place().contains(' ') ? "not saved: `:leave` the call first\n"
                                                                     : "not saved: leave the sandbox first\n")
                                   : transcript_.save(operand.empty()                     ? "session.m31"
                                                      : operand.starts_with("~/") && home ? home + operand.substr(1)
                                                                                          : operand));
  } else {
    return false;
  }
  return true;
}

Outcome Prompt::run_cell(const std::string& typed, const std::string& code) {
  Transcript::Cell cell{"[" + std::to_string(++cells_) + "]", typed, std::string(words::trim(code))};
  // In a script, what was typed into a sandbox would run outside of it.
  bool is_for_script = session_.place().empty() && !cell.code.starts_with(':');
  std::size_t failed_at = 0;
  const Outcome outcome = session_.eval(cell.name, code, [&](Event event) {
    if (event.kind == Event::Kind::error) failed_at = event.done;
    if (has_person_ && !late_.empty()) show_late();
    runtime::advise_on_habit(event);
    runtime::quote_as_typed(event, typed, code);
    if (event.kind == Event::Kind::diagnostics) proposed_ = runtime::corrected_cell(event.diagnostics, cell.name);
    cell.is_stream |= event.kind == Event::Kind::progress && event.type;
    cell.has_value |= event.kind == Event::Kind::value;
    is_for_script &= event.kind != Event::Kind::page;
    on(event);
  });
  if (outcome == Outcome::interrupted)
    face_.on(
        {.kind = Event::Kind::error, .text = "interrupted: the cell was stopped; variables keep their last values"});
  if (has_person_ && outcome != Outcome::ok && cell.code.contains(":enter")) has_failed_to_enter_ = true;
  if (outcome == Outcome::ok) proposed_.clear();
  if (outcome == Outcome::ok && is_for_script)
    transcript_.add(std::move(cell));
  else if (outcome == Outcome::failed && is_for_script)
    transcript_.add_part(cell.name, code, failed_at);
  return outcome;
}

void Prompt::run_typed(const std::string& text) {
  const std::string typed = text.substr(0, text.find_last_not_of(" \t\r\n") + 1);
  if (typed.empty()) return;
  const bool is_kept = !typed.starts_with(' ');
  if (is_kept) history_.add(typed);
  const std::time_t began_s = std::time(nullptr);
  const auto began = steady_clock::now();
  const std::string code = runtime::expand_line(
      session_, typed.contains('\n') ? text : text.substr(text.find_first_not_of(' ')), has_person_);
  const Outcome outcome = run_command(std::string(words::trim(code))) ? Outcome::ok : run_cell(typed, code);
  const std::int64_t took_ms = (steady_clock::now() - began) / 1ms;
  if (is_kept) history_.add_run(typed, {began_s, took_ms, static_cast<unsigned>(outcome)});
  if (typed == ":edit") return;
  previous_ = typed;
  if (took_ms > 1000 && has_person_ && outcome != Outcome::interrupted && !session_.exit_status())
    tell(fmt::format(fmt::runtime(may_color(::isatty(2) == 1) ? "\x1b[2mtook {}\x1b[0m\n" : "took {}\n"),
                     duration_text(took_ms)));
}

int Prompt::run() {
  if (has_person_) greet();
  // A session at an agent may have results from an earlier visit, whose numbers stay valid.
  if (!session_.location().empty())
    for (const std::string& name : session_.names()) cells_ = std::max(cells_, types::result_number(name));
  const Aside aside{late_.fd(), [this] { show_late(); }};
  const auto reader =
      is_editable() ? make_terminal_reader(session_, history_, keymap_, aside) : make_plain_reader(aside);
  while (!session_.exit_status()) {
    history_.refresh();
    std::string text = std::exchange(edited_, {});
    late_.set_slowing(true);
    const auto got = reader->read(prompt_text(session_, has_person_, uses_shared_store_, first_folder_),
                                  std::exchange(proposed_, {}), text);
    late_.set_slowing(false);
    if (got == CellReader::Got::end) break;
    if (got == CellReader::Got::cell)
      run_typed(text);
    else if (text.empty())
      stop_printing_fibrils();
    if (!face_.finish()) return 1;
  }
  return session_.exit_status().value_or(0);
}

}  // namespace m31::shell
