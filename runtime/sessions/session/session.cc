// Session::eval, step by step: check the text → generate code → a root fibril with the globals it reads → drive
// this session's processor until the root has ended → stop what it left behind (a program) or let it be (a
// prompt) → tell value or error. The variables that it has set are kept (globals.h).
#include "kernel/assist/place.h"
#include "kernel/jit/jit.h"
#include "runtime/execution/fibrils/unread_streams.h"
#include "runtime/execution/fibrils/fibril_spans.h"
#include "runtime/execution/scheduler/sandbox_accounting.h"
#include "runtime/session.h"

#include <algorithm>
#include <map>
#include <mutex>
#include <new>
#include <set>
#include <thread>
#include <sys/random.h>
#include <unistd.h>

#include "kernel/base/cancel.h"
#include "kernel/base/ensure.h"
#include "kernel/base/utf8.h"
#include "kernel/checker/program.h"
#include "kernel/code/code.h"
#include "kernel/syntax/imports.h"
#include "kernel/syntax/parser.h"
#include "kernel/vm/look.h"
#include "runtime/base/io/jobs.h"
#include "runtime/cluster/constellation/remote_calls.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/store/fs.h"
#include "runtime/execution/fibrils/callback.h"
#include "runtime/execution/inspect/error_report.h"
#include "runtime/execution/node/free_memory.h"
#include "runtime/execution/lineage/session_origins.h"
#include "runtime/execution/node/node.h"
#include "runtime/drivers/publish/net_driver.h"
#include "runtime/isolation/sandbox/sandbox.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/execution/top/numbers.h"
#include "runtime/sessions/session/background_driver.h"
#include "runtime/sessions/session/cell_error.h"
#include "runtime/sessions/session/cell_result.h"
#include "runtime/sessions/session/connect_command.h"
#include "runtime/sessions/session/debugger.h"
#include "runtime/sessions/session/durable_session.h"
#include "runtime/sessions/session/globals.h"
#include "runtime/sessions/session/ignored_files.h"
#include "runtime/sessions/session/module_files.h"
#include "runtime/sessions/session/processor_scope.h"
#include "runtime/sessions/session/root_driver.h"
#include "runtime/sessions/session/session_code.h"
#include "runtime/sessions/session/store_definitions.h"
#include "runtime/sessions/session/typed_lines.h"
#include "runtime/sessions/session/watchable.h"
#include "kernel/vm/rows_lost.h"

namespace m31::runtime {

namespace {

// Of what a cell gave, which may take long to read and to show. False: somebody interrupted it.
template <class Step>
bool unless_interrupted(const SessionState& session, Step step) {
  class OfSession final : public Canceller {
   public:
    explicit OfSession(const SessionState& of) : of_(of) {}
    bool is_cancelled(std::size_t) override { return of_.interrupted.load(std::memory_order_relaxed); }

   private:
    const SessionState& of_;
  };
  OfSession by(session);
  const CancelScope cancels(&by);
  try {
    step();
  } catch (const Cancelled&) {
    return false;
  }
  return true;
}

// Why a cell fails for which there is too little memory outside of its fibrils.
Event lacks_memory(std::string_view for_what) {
  return {.kind = Event::Kind::error, .text = "error: LimitExceeded: there is not enough memory " + std::string(for_what) + "\n", .ok = false};
}

class SessionImplementation final : public LocalSession, private KeptRoots {
 public:
  SessionImplementation(std::shared_ptr<Node> node, SessionOptions options)
      : node_(std::move(node)), options_(std::move(options)), module_files_(stored_modules(*node_, options_)) {
    state_.node = node_.get();
    state_.code = &code_;
    if (options_.interactive) {
      code_.pack_all_cells();
      code_.remember_cells();
      state_.kept_variables = vm::KeptVariables::values;
    }
    state_.kept = this;
    state_.home = node_->scheduler().claim_processor();
    state_.fibril_limit.set(node_->options().fibrils_max, has_spare_memory);
    if (options_.records_spans) state_.spans = std::make_shared<SpanRecorder>(SpanRecorder::usual_limit, nullptr);
    state_.stdin_fd = options_.stdin_fd;
    state_.open_stdin = options_.open_stdin;
    state_.arguments = options_.arguments;
    state_.between_cells = options_.between_cells;
    state_.lost_errors = options_.lost_errors;
    state_.takes_line = options_.takes_line;
    if (state_.home) state_.errors = std::make_shared<UnreceivedErrors>(*state_.home);
    std::uint64_t random[2] = {};
    if (getrandom(random, sizeof random, 0) != sizeof random) random[0] = monotonic_ns();
    state_.incarnation_high = random[0];
    state_.incarnation_low = random[1];
    std::sort(options_.capabilities.begin(), options_.capabilities.end());
    state_.capabilities = options_.capabilities;
    state_.title = options_.title;
    state_.began_ns = monotonic_ns();
    if (state_.home && !options_.name.empty()) watchable_.open(options_.name);
    see_environment();
  }

  ~SessionImplementation() override {
    if (!state_.home) return;
    if (paused_) leave_breakpoint(false, [](const Event&) {});
    watchable_.close();
    // A checkpoint must not record that the fibrils were stopped.
    if (!durable_) state_.cancel_all();
    background_driver_.end();
    state_.home->enter();
    durable_.reset();
    state_.stop_all();
    state_.end_for_signal();
    if (node_->constellation()) node_->constellation()->forget(state_.id());
    state_.errors->close();
    globals_.clear();
    entered_.clear();
    state_.entering = {};
    state_.forget_sandboxes();
    state_.policies.clear();
    state_.stdin_stream.reset();
    if (node_->remote_calls()) node_->remote_calls()->forget(state_.id());
    if (Driver* net = node_->driver_if_made("net")) static_cast<publish::NetDriver*>(net)->retire(state_.id());
    // No fibril of ours will ever flush again.
    if (Driver* fs = node_->driver_if_made("fs")) static_cast<FsDriver*>(fs)->retire(state_.incarnation_high, state_.incarnation_low);
    state_.home->forget_session(state_);
    state_.home->leave();
    node_->scheduler().give_back(*state_.home);
    node_->io().jobs().await_stopped();
  }

  Outcome eval(std::string name, std::string source, const EventSink& sink, std::string_view cell_id) override;
  std::expected<DurableSession*, std::string> make_durable(DurableStart start) override;
  Outcome catch_up(const EventSink& sink) override;

  Background background() const override {
    return {state_.fibrils.load() > 0, state_.errors ? state_.errors->any_expected() : ""};
  }

  void change_face(const SessionOptions& options) override {
    options_.stream_value = options.stream_value;
    const std::lock_guard lock(state_.face_mutex);
    state_.arguments = options.arguments;
    state_.stdin_stream.reset();
  }

  void prefer_modules(std::vector<types::FoundModule> modules) override { module_files_.prefer(std::move(modules)); }

  void interrupt() noexcept override {
    state_.interrupted.store(true);
    ++interrupting_;
    if (SessionImplementation* const inner = session_at_breakpoint_) inner->interrupt();
    --interrupting_;
    if (is_dying() && has_finally_ && state_.fibrils > 0 && !state_.is_durable && !state_.breakpoints.is_open && !state_.cleans_up_all.exchange(true)) {
      add_cleanup_delay(1);
      state_.delays_exit = true;
    }
    if (is_dying()) state_.cancel_all();         // The fibrils of earlier cells have to commit their writes, too.
    if (state_.home) state_.home->interrupt();
  }

  std::vector<std::string> names() const override { return code_.names(); }
  assist::Suggestions complete(std::string_view text, std::uint32_t offset) override;
  std::optional<std::string> inspect(std::string_view text, std::uint32_t offset, int detail_level) override;
  std::optional<syntax::Diagnostic> first_problem(std::string_view text) override;
  void stop_recording_spans() override { options_.records_spans = false; }
  std::optional<int> exit_status() const override { return exit_status_; }
  std::string place() const override {
    std::string names;
    for (const SessionState::Entered& each : entered_) names += (names.empty() ? "" : "/") + each.name;
    return debugger().is_open() ? names + " " + debugger().function_name() : names;
  }
  Dumped dump(std::string_view stage, std::string name, std::string source) override;

 private:
  void each_kept(const std::function<void(vm::Fibril&)>& visit) override { globals_.each_holder(visit); }
  std::string size_of(std::string_view variable) override { return globals_.size_of(variable); }
  vm::HostStatus read_frame_variable(vm::HostCall& call) override { return debugger_.read_variable(call); }
  std::uint64_t refresh_view(FibrilRecord& fibril, std::uint64_t version) override;
  const Debugger& debugger() const { return paused_ ? paused_->session->debugger_ : debugger_; }
  std::optional<Outcome> answer_command(const std::string& source, const EventSink& sink);
  Outcome pause_or_finish(const types::Checked& checked, const EventSink& sink);
  Outcome eval_at_breakpoint(std::string name, std::string source, const EventSink& sink);
  Outcome leave_breakpoint(bool continues, const EventSink& sink);
  types::Environment environment() override;
  types::Checked check(const syntax::SourcePtr& text, std::string_view cell_id = {});
  const types::Type* type_of_local(std::string_view cell, std::uint32_t offset, std::string_view name);
  void see_environment();                        // what is completed is seen from the place that the next cell runs in
  Outcome run_cell(const types::Checked& checked, const std::string& name, std::string_view cell_id, const EventSink& sink);
  void stop_previous_run(std::string_view cell_id, const EventSink& sink);
  void take_back(const types::Unfinished& unfinished);
  Outcome finish_cell(const types::Checked& checked, const EventSink& sink);
  vm::Fibril* make_root(const types::Checked& checked);
  void run_root(vm::Fibril* vm, const core::FnInstance* instance, Sandbox* sandbox);
  bool ask_to_import(const syntax::SourcePtr& text, const EventSink& sink);

  const std::shared_ptr<Node> node_;
  SessionOptions options_;
  ModuleFiles module_files_;
  SessionCode code_{state_};
  SessionState state_;
  std::optional<int> exit_status_;
  std::atomic<bool> has_finally_{false};         // Otherwise a fatal signal need not wait for the fibrils.
  std::vector<SessionState::Entered> entered_;   // the innermost last
  Watchable watchable_{state_};
  DataCompletion data_completion_{*node_, watchable_.gate(), std::bind_front(&SessionImplementation::type_of_local, this)};
  Globals globals_{options_.interactive, data_completion_};
  Debugger debugger_{globals_};
  std::mutex views_mutex_;                       // guards:
  std::set<std::string, std::less<>> cells_with_views_;   // Their ids.
  bool debugs_cell_ = false;                     // The running cell is `:debug EXPR`.
  lineage::SessionOrigins origins_;
  MemoryTrimmer trimmer_;
  RootDriver root_driver_{state_, watchable_};
  BackgroundDriver background_driver_{state_};
  std::unique_ptr<DurableSession> durable_;
  std::optional<types::Checked> restored_cell_;  // It was running, and catch_up goes on with it.
  // A session has one root, and its checker has already assumed that the paused cell has ended. So what is typed at a
  // breakpoint runs in another session, which has the same definitions and gets copies of the variables.
  struct Paused {
    types::Checked cell;
    Breakpoints::Reached reached;
    std::unique_ptr<SessionImplementation> session;
  };
  std::optional<Paused> paused_;
  std::atomic<SessionImplementation*> session_at_breakpoint_{nullptr};   // for `interrupt`, which cannot take a lock
  std::atomic<int> interrupting_{0};
};

types::Checked SessionImplementation::check(const syntax::SourcePtr& text, std::string_view cell_id) {
  types::Environment environment = this->environment();
  environment.cell_id = cell_id;
  environment.may_undo = globals_.can_undo() && entered_.empty();
  return code_.check(text, environment, durable_ ? std::bind_front(&DurableSession::note_checked, durable_.get()) : SessionCode::Exported());
}

std::expected<DurableSession*, std::string> SessionImplementation::make_durable(DurableStart start) {
  code_.pack_all_cells();
  {
    const ProcessorScope scope(state_, background_driver_, state_.between_cells, false);
    durable_ = std::make_unique<DurableSession>(DurableSession::Parts{state_, background_driver_, globals_, entered_, code_.plugins()}, start);
    auto restored = durable_->restore(std::move(start.checkpoint), code_);
    if (!restored) return std::unexpected(restored.error());
    restored_cell_ = std::move(*restored);
    globals_.each_value([&](const NamedValue& value) { origins_.note_unknown(value.name); });
  }
  see_environment();
  return durable_.get();
}

Outcome SessionImplementation::catch_up(const EventSink& sink) {
  if (!durable_) return Outcome::ok;
  const ProcessorScope scope(state_, background_driver_, sink, options_.interactive);
  const std::optional<types::Checked> cell = std::exchange(restored_cell_, std::nullopt);
  if (!cell) return Outcome::ok;
  root_driver_.drive();
  return finish_cell(*cell, sink);
}

void SessionImplementation::see_environment() {
  types::Environment now = environment();
  data_completion_.set_environment(now);
  globals_.hide(now.hidden_names);
  code_.see_from(std::move(now));
}

assist::Suggestions SessionImplementation::complete(std::string_view text, std::uint32_t offset) {
  if (auto of_data = data_completion_.complete(text.substr(0, assist::at_character(text, offset)))) return std::move(*of_data);
  // A cell of a table is an Any to the checker, so the assistant is asked about a variable with the type of the data.
  const assist::Place place = assist::place_at(text, offset);
  const bool is_after_dot = place.kind == assist::Place::Kind::member || place.kind == assist::Place::Kind::field;
  const auto column = is_after_dot ? data_completion_.column_ending_at(text, place.word.begin - 1) : std::nullopt;
  if (column && column->type)
    return code_.ask_assistant(assist::Suggestions{offset, offset, {}}, [&](auto& assistant, types::Environment seen) {
      seen.frame = {{"m31cell", column->type}};
      const std::string probe = "m31cell." + std::string(text.substr(place.word.begin, place.word.end - place.word.begin));
      assistant.forget();
      assist::Suggestions found = assistant.complete(probe, static_cast<std::uint32_t>(probe.size()), seen);
      return assist::Suggestions{place.word.begin, place.word.end, std::move(found.items)};
    });
  return code_.ask_assistant(assist::Suggestions{offset, offset, {}},
                             [&](auto& assistant, const auto& seen) { return assistant.complete(text, offset, seen); });
}

const types::Type* SessionImplementation::type_of_local(std::string_view cell, std::uint32_t offset, std::string_view name) {
  return code_.ask_assistant<const types::Type*>(
      nullptr, [&](auto& assistant, const auto& seen) { return assistant.type_of_local(cell, offset, name, seen); });
}

std::optional<std::string> SessionImplementation::inspect(std::string_view text, std::uint32_t offset, int detail_level) {
  std::size_t word_end = assist::at_character(text, offset);
  while (word_end < text.size() && assist::is_word_byte(text[word_end])) ++word_end;
  if (const auto column = data_completion_.column_ending_at(text, word_end))
    return column->name + (column->type ? ": " + types::show(column->type) : "") + "\n  a column of these rows\n";
  auto found = code_.ask_assistant<std::optional<assist::Inspection>>(
      std::nullopt, [&](auto& assistant, const auto& seen) { return assistant.inspect(text, offset, detail_level, seen); });
  if (found && !found->variable.empty()) found->text.insert(found->text.find('\n') + 1, globals_.contents_of(found->variable));
  return found ? std::optional(std::move(found->text)) : std::nullopt;
}

std::optional<syntax::Diagnostic> SessionImplementation::first_problem(std::string_view text) {
  if (agents_to_connect(text)) return std::nullopt;
  const auto source = std::make_shared<const syntax::Source>("", std::string(text));
  if (auto columns = data_completion_.misspelt_columns(source); !columns.empty()) return std::move(columns[0]);
  return code_.ask_assistant<std::optional<syntax::Diagnostic>>(
      std::nullopt, [&](auto& assistant, const auto& seen) { return assistant.first_error(source, seen); });
}

types::Environment SessionImplementation::environment() {
  types::Environment environment;
  environment.is_last = options_.is_script;
  environment.at_prompt = options_.interactive;
  environment.stream_value = options_.stream_value;
  environment.capabilities = options_.capabilities;
  if (!entered_.empty()) {
    const Sandbox& sandbox = *entered_.back().sandbox;
    environment.sandbox = entered_.back().name;
    if (!sandbox.only_limits()) environment.capabilities = sandbox.names_granted();   // A slice keeps those of the session.
    environment.functions = environment_functions(sandbox);
    environment.hidden_names = entered_.back().hidden;
  }
  environment.frame = debugger().frame();
  environment.modules = &module_files_;
  // A program that does not name `fs` opens no store.
  environment.context = node_.get();
  environment.load_spaces = [](void* node) { return shapes_of_spaces(*static_cast<Node*>(node)); };
  return environment;
}

// Returns nothing unless the cell is one of the commands that are neither checked nor compiled.
std::optional<Outcome> SessionImplementation::answer_command(const std::string& source, const EventSink& sink) {
  const auto note = [&](std::string text) { sink({.kind = Event::Kind::note, .text = std::move(text)}); };
  // Whatever the sandbox grants, or has used up, one gets out of it.
  if (is_command(source, ":leave") || (!place().empty() && is_command(source, ":exit"))) {
    if (debugger_.is_open()) {
      debugger_.close();
    } else if (entered_.empty()) {
      note("the session is not in a sandbox\n");
    } else {
      entered_.pop_back();
      debugger_.note_calls({});
    }
    if (!entered_.empty()) note("the session is still in the sandbox " + place() + "\n");
    see_environment();
  } else if (options_.interactive && (is_command(source, ":debug") || is_command(source, ":up") || is_command(source, ":down"))) {
    sink(is_command(source, ":debug") ? debugger_.open() : debugger_.move(is_command(source, ":up")));
    see_environment();
  } else if (options_.interactive && is_command(source, ":continue")) {
    note(debugger_.is_open() ? "this call has failed, and cannot continue: `:leave` closes it\n" : "no cell is at a breakpoint\n");
  } else if (is_command(source, ":results")) {
    if (!entered_.empty() && !entered_.back().hidden.empty()) note("the results are hidden until you `:leave` the sandbox\n");
    else sink(globals_.results().listing());
  } else if (const auto agents = agents_to_connect(source)) {
    return connect_session(state_, *agents, !entered_.empty(), [this] { code_.share_cells(); }, sink);
  } else if (is_command(source, ":stop")) {
    // This works in any sandbox, too, and does not wait for a long step of the fibrils that it stops.
    state_.cleans_up_all = true;
    state_.cancel_all();
    {
      const ProcessorScope scope(state_, background_driver_, sink, options_.interactive);
      state_.stop_all();
    }
    state_.cleans_up_all = false;
  } else {
    return std::nullopt;
  }
  return Outcome::ok;
}

Outcome SessionImplementation::eval(std::string name, std::string source, const EventSink& sink, std::string_view cell_id) {
  if (!state_.home) {
    sink({.kind = Event::Kind::error, .text = "too many sessions on one node"});
    sink({.kind = Event::Kind::done, .ok = false});
    return Outcome::failed;
  }
  state_.interrupted.store(false);               // from here on one stops this cell, also while it is checked
  if (paused_) return eval_at_breakpoint(std::move(name), std::move(source), sink);
  if (const std::optional<Outcome> outcome = answer_command(source, sink)) {
    sink({.kind = Event::Kind::done, .ok = outcome == Outcome::ok});
    return *outcome;
  }
  debugs_cell_ = words::trim(source).starts_with(":debug");
  const auto text = std::make_shared<const syntax::Source>(std::move(name), std::move(source));
  if (auto refusal = options_.interactive ? refusal_of_code_after_enter(text) : std::nullopt) {
    sink({.kind = Event::Kind::diagnostics, .diagnostics = {std::move(*refusal)}, .ok = false});
    sink({.kind = Event::Kind::done, .ok = false});
    return Outcome::ill_typed;
  }
  if (!ask_to_import(text, sink)) {
    sink({.kind = Event::Kind::done, .ok = false});
    return state_.interrupted.load() ? Outcome::interrupted : Outcome::failed;
  }
  types::Checked checked;
  try {
    checked = check(text, cell_id);
    if (checked.ok() && !options_.interactive) warn_of_ignored_files(checked, options_.arguments);
    if (checked.ok() && options_.interactive) std::ranges::move(data_completion_.misspelt_columns(text), std::back_inserter(checked.diagnostics));
  } catch (const std::bad_alloc&) {
    sink(lacks_memory("to check this cell"));
    sink({.kind = Event::Kind::done, .ok = false});
    return Outcome::failed;
  }
  if (!checked.diagnostics.empty())
    sink({.kind = Event::Kind::diagnostics, .diagnostics = std::move(checked.diagnostics), .ok = checked.ok()});
  if (!checked.ok()) {
    if (!checked.why_no_spaces.empty()) sink({.kind = Event::Kind::note, .text = "the spaces of the store are not known, because " + checked.why_no_spaces + "\n"});
    sink({.kind = Event::Kind::done, .ok = false});
    return Outcome::ill_typed;
  }

  const Outcome outcome = run_cell(checked, text->name(), cell_id, sink);
  if (!options_.is_script) trimmer_.trim_if_grown(globals_.bytes());
  sink({.kind = Event::Kind::done, .ok = outcome == Outcome::ok});
  return outcome;
}

Outcome SessionImplementation::run_cell(const types::Checked& checked, const std::string& name, std::string_view cell_id, const EventSink& sink) {
  const ProcessorScope scope(state_, background_driver_, sink, options_.interactive);
  while (!state_.unheard.empty()) {
    sink(std::move(state_.unheard.front()));
    state_.unheard.pop_front();
  }
  if (cell_id.starts_with(script_id_prefix)) stop_previous_run(cell_id, sink);
  else if (std::unique_lock lock(views_mutex_); cells_with_views_.erase(std::string(cell_id)) > 0) {
    lock.unlock();
    stop_previous_run(cell_id, [](const Event&) {});
  }
  if (checked.has_finally) has_finally_ = true;
  if (!debugger_.is_open()) globals_.forget_failed_values(vm::copied_variables_bytes_max);
  globals_.begin_cell(checked, name);
  if (checked.undoes) {
    const auto [cell, names] = globals_.undo();
    sink({.kind = Event::Kind::setting, .setting = setting::Undone{cell}});
    sink({.kind = Event::Kind::note, .text = "undid " + cell + ": " + names + "\n"});
  }
  vm::Fibril* made = nullptr;
  try {
    made = make_root(checked);
  } catch (const std::bad_alloc&) {
    sink(lacks_memory("to copy the names that this cell reads"));
    take_back({globals_.unassigned(checked, nullptr), true});
    return Outcome::failed;
  }
  state_.cells.back()->id = cell_id;
  if (durable_) durable_->begin_root(*made);
  // A durable session could not save a cell that is paused, and a script that is attached has nobody to continue it.
  if (options_.interactive && !durable_ && !globals_.lend_outer && !cell_id.starts_with(script_id_prefix))
    state_.breakpoints.pause_in(state_.cells.back().get());
  run_root(made, checked.cell, entered_.empty() ? nullptr : entered_.back().sandbox.get());
  if (options_.is_script) root_driver_.await_pending_work();
  return pause_or_finish(checked, sink);
}

// The root driver has returned.
Outcome SessionImplementation::pause_or_finish(const types::Checked& checked, const EventSink& sink) {
  while (state_.root_state == SessionState::Root::running) {
    Breakpoints::Reached reached = state_.breakpoints.take().value();
    SessionOptions options{.capabilities = options_.capabilities, .interactive = true, .abridges = options_.abridges, .stream_value = options_.stream_value};
    auto inner = std::make_unique<SessionImplementation>(node_, std::move(options));
    const auto imported = inner->state_.home ? inner->code_.import_cells_of(code_) : std::unexpected("there are too many sessions on one node");
    if (!imported) {
      sink({.kind = Event::Kind::note, .text = "the cell cannot pause at its breakpoint, because " + imported.error() + "\n"});
      reached.resume();
      root_driver_.drive();
      continue;
    }
    inner->globals_.lend_outer = [this](vm::Fibril& to, std::string_view symbol) {
      globals_.copy_variable(to, symbol, paused_->cell, state_.root->is_detached ? nullptr : state_.root->vm);
    };
    for (const std::string& name : names()) inner->origins_.note_unknown(name);
    inner->debugger_.note_calls(std::move(reached.calls));
    sink(inner->debugger_.open());
    session_at_breakpoint_ = inner.get();
    state_.breakpoints.is_open = true;
    paused_.emplace(checked, std::move(reached), std::move(inner));
    see_environment();
    // It is an error so that a notebook does not run its next cells at the breakpoint.
    sink({.kind = Event::Kind::error, .text = "paused: `:continue` goes on, and `:leave` stops the cell\n", .ok = false});
    return Outcome::failed;
  }
  state_.breakpoints.pause_in(nullptr);
  return finish_cell(checked, sink);
}

Outcome SessionImplementation::eval_at_breakpoint(std::string name, std::string source, const EventSink& sink) {
  SessionImplementation& inner = *paused_->session;
  const bool continues = is_command(source, ":continue");
  if (!continues && (!inner.entered_.empty() || !(is_command(source, ":leave") || is_command(source, ":exit")))) {
    const Outcome outcome = inner.eval(std::move(name), std::move(source), sink, {});
    exit_status_ = inner.exit_status_;
    see_environment();
    return outcome;
  }
  const Outcome outcome = leave_breakpoint(continues, sink);
  sink({.kind = Event::Kind::done, .ok = outcome == Outcome::ok});
  return outcome;
}

Outcome SessionImplementation::leave_breakpoint(bool continues, const EventSink& sink) {
  session_at_breakpoint_ = nullptr;
  while (interrupting_ > 0) std::this_thread::yield();
  const types::Checked cell = std::move(paused_->cell);
  const Breakpoints::Reached reached = std::move(paused_->reached);
  paused_.reset();
  see_environment();
  const ProcessorScope scope(state_, background_driver_, sink, true);
  state_.breakpoints.is_open = false;
  if (continues) reached.resume();
  else state_.interrupted = true;
  root_driver_.drive();
  const Outcome outcome = pause_or_finish(cell, sink);
  return !continues && outcome == Outcome::interrupted ? Outcome::ok : outcome;
}

// A root has the present values already, and a sandbox keeps those that it was given.
std::uint64_t SessionImplementation::refresh_view(FibrilRecord& fibril, std::uint64_t version) {
  if (const std::lock_guard lock(views_mutex_); version == UINT64_MAX && !fibril.cell->id.empty()) cells_with_views_.insert(fibril.cell->id);
  return globals_.refresh(*fibril.vm, fibril.is_root || fibril.sandbox || !options_.interactive ? UINT64_MAX : version);
}

// Services stay, because `net.service` replaces them without losing a question.
void SessionImplementation::stop_previous_run(std::string_view cell_id, const EventSink& sink) {
  std::uint64_t fibrils = 0;
  std::vector<const Cell*> replaced;
  for (const std::unique_ptr<Cell>& cell : state_.cells) {
    if (cell->id != cell_id || cell->fibrils == cell->service_fibrils) continue;
    fibrils += cell->fibrils - cell->service_fibrils;
    cell->is_replaced = true;
    cell->is_stopped = true;
    node_->io().jobs().interrupt(*cell);
    replaced.push_back(cell.get());
  }
  auto* const net = static_cast<publish::NetDriver*>(node_->driver_if_made("net"));
  const std::size_t servers = net ? net->stop_those_of(state_.id(), cell_id) : 0;
  for (const Cell* const cell : replaced) root_driver_.stop_cell(*cell);
  if (fibrils == 0 && servers == 0) return;
  node_->io().jobs().await_stopped();
  sink({.kind = Event::Kind::note,
        .text = "[stopped " + top::counted(fibrils, "fibril") + (servers ? " and " + top::counted(servers, "server") : "") + " of the previous run]\n"});
}

void SessionImplementation::take_back(const types::Unfinished& unfinished) {
  if (unfinished.unassigned.empty() && !unfinished.has_failed) return;
  globals_.leave_out_of_undo(code_.take_back(unfinished));
  if (durable_) durable_->note_unfinished(unfinished);
}

// Its root has ended.
Outcome SessionImplementation::finish_cell(const types::Checked& checked, const EventSink& sink) {
  root_driver_.hear_the_rest();
  FibrilRecord& root = *state_.root;
  const auto ended = state_.root_state;
  Globals::Holder holder(root.vm, &vm::destroy);
  Outcome outcome = Outcome::ok;
  Event last;
  bool has_last = false, opens_debugger = false;
  std::vector<std::string> failed_variables;
  if (state_.trouble && state_.trouble->exit_status) {
    exit_status_ = state_.trouble->exit_status;
    outcome = exit_status_ == 0 ? Outcome::ok : Outcome::failed;
  } else if (ended == SessionState::Root::done) {
    const types::Type* type = checked.cell->result;
    if (type->kind != types::TypeKind::none && type->kind != types::TypeKind::never) {
      last = {.kind = Event::Kind::value, .type = type};
      try {
        if (!unless_interrupted(state_, [&] { read_result(*root.vm, options_, sink, last); })) outcome = Outcome::interrupted;
        const data::Datum* value = &last.value;
        if (value->kind == data::DatumKind::boxed && !value->items.empty()) value = &value->items[0];
        has_last = value->kind != data::DatumKind::none;
      } catch (const std::bad_alloc&) {
        last = lacks_memory("to show the value");
        has_last = true;
        outcome = Outcome::failed;
      } catch (const vm::RowsLost& lost) {
        last = {.kind = Event::Kind::error, .text = std::string("error: IoError: ") + lost.what() + "\n", .ok = false};
        has_last = true;
        outcome = Outcome::failed;
      }
    }
  } else if (ended == SessionState::Root::trapped) {
    last = error_of_cell(root, state_);
    // A mistake that is typed while a call is shown does not replace that call.
    if (options_.interactive && (debugs_cell_ || !debugger_.is_open())) {
      failed_variables = debugger_.note_failure(*root.vm, !entered_.empty());
      opens_debugger = debugs_cell_;
    }
    has_last = true;
    outcome = Outcome::failed;
  } else if (ended == SessionState::Root::unflushed) {
    last = {.kind = Event::Kind::error, .text = "error: " + std::string(name_of(state_.trouble->kind)) + ": " + words::escape_controls(state_.trouble->message) + "\n", .ok = false};
    has_last = true;
    outcome = Outcome::failed;
  } else {
    outcome = Outcome::interrupted;
  }
  const Cell& cell = *root.cell;
  state_.forget_root();
  state_.end_for_signal();
  // What a program leaves running ends with it; at a prompt it goes on.
  const bool has_run_away = state_.trouble && state_.trouble->kind != ErrorKind::deadlock;
  if (std::exchange(state_.stops_all_after_cell, false) || !options_.interactive || has_run_away) state_.stop_all();
  else if (state_.interrupted.load()) root_driver_.stop_cell(cell);
  if (state_.fibrils.load() > 0) watchable_.open();
  const std::uint64_t version = globals_.latest_version();
  put_back_unread_streams(*holder);
  const types::Unfinished unfinished{globals_.unassigned(checked, holder.get()), ended != SessionState::Root::done};
  take_back(unfinished);
  globals_.keep(checked, std::exchange(holder, nullptr), unfinished.unassigned, failed_variables);
  origins_.end_cell(checked, {ended != SessionState::Root::done, cell.fibrils.load() > 0,
                              [&](std::string_view name) { return globals_.is_set_after(name, version); }});
  if (options_.interactive) state_.errors->tell(state_, monotonic_ns());
  else state_.errors->tell_all(state_);
  state_.errors->tell_rest(state_);
  state_.forget_trouble();
  if (outcome == Outcome::ok && !entered_.empty() && std::ranges::count(checked.defined, "_", &types::GlobalBinding::symbol) > 0) {
    for (SessionState::Entered& each : entered_) std::erase(each.hidden, "_");   // It is the sandbox's own result now.
    see_environment();
  }
  if (SessionState::Entered entering = std::exchange(state_.entering, {}); entering.sandbox && outcome == Outcome::ok) {
    if (!entering.hidden.empty()) entering.hidden = names();
    else if (!entered_.empty()) entering.hidden = entered_.back().hidden;
    entered_.push_back(std::move(entering));
    debugger_.note_calls({});
    see_environment();
  }
  try {
    if (has_last && !unless_interrupted(state_, [&] { sink(std::move(last)); })) outcome = Outcome::interrupted;
  } catch (const std::bad_alloc&) {
    sink(lacks_memory("to show the value"));
    outcome = Outcome::failed;
  }
  if (opens_debugger) {
    sink(debugger_.open());
    see_environment();
  }
  if (outcome == Outcome::interrupted && !cell.is_stopped.load()) root_driver_.stop_cell(cell);   // while its value was shown
  if (std::string errors = outcome == Outcome::interrupted ? node_->io().jobs().await_stopped() : ""; !errors.empty())
    sink({.kind = Event::Kind::note, .text = errors.ends_with('\n') ? std::move(errors) : errors + '\n'});
  return outcome;
}

vm::Fibril* SessionImplementation::make_root(const types::Checked& checked) {
  std::unique_ptr<vm::Fibril, void (*)(vm::Fibril*)> made(vm::make_fibril(code_.compile_cell(checked), {}), &vm::destroy);
  vm::Fibril* const vm = made.get();
  auto cell = std::make_unique<Cell>();
  cell->generation = state_.generation.fetch_add(1) + 1;
  cell->name = checked.cell->source ? checked.cell->source->name() : std::string();
  globals_.lend_to(*vm, checked, cell->generation);
  open_streams_again(*vm, state_, entered_.empty() ? nullptr : entered_.back().sandbox.get());
  cell->reads.set(origins_.begin_cell(checked, cell->generation));
  state_.cells.push_back(std::move(cell));
  return made.release();
}

// Those who put an `onImport` into the sandboxes around this cell are asked for each module that it names, before it is read.
bool SessionImplementation::ask_to_import(const syntax::SourcePtr& text, const EventSink& sink) {
  std::vector<std::shared_ptr<Callback>> asked;
  for (Sandbox* sandbox = entered_.empty() ? nullptr : entered_.back().sandbox.get(); sandbox; sandbox = sandbox->parent())
    if (auto callback = sandbox->callback("onImport")) asked.push_back(std::move(callback));
  if (asked.empty()) return true;
  const syntax::Parsed parsed = syntax::parse(text);
  if (!parsed.ok()) return true;                 // the check says why
  std::vector<std::string> names;
  for (const syntax::Import& import : syntax::imports_in(*parsed.tree->root)) names.emplace_back(import.path);
  bool may = true;
  for (std::size_t i = 0; may && i < names.size() * asked.size(); ++i) {
    Callback& callback = *asked[i % asked.size()];
    const ProcessorScope scope(state_, background_driver_, sink, options_.interactive);
    Cell& cell = *state_.cells.emplace_back(std::make_unique<Cell>());
    cell.generation = state_.generation.fetch_add(1) + 1;
    cell.name = callback.cell()->name;
    vm::Fibril* vm = callback.make_call();
    vm::argument_slots(*vm)[0] = vm::make_string(vm::heap_of(*vm), names[i / asked.size()]);
    run_root(vm, callback.instance(), callback.sandbox());
    vm = state_.root->vm;                        // another one, if it ran on an agent
    may = state_.root_state == SessionState::Root::done;
    if (state_.root_state == SessionState::Root::trapped) {
      ErrorReport report = report_error(headline(vm::error_datum(*vm)), vm::trace(*vm));
      sink({.kind = Event::Kind::error, .text = std::move(report.text), .diagnostics = std::move(report.places), .ok = false});
    }
    state_.forget_root();
    if (state_.interrupted.load()) root_driver_.stop_cell(cell);
    state_.forget_trouble();
    vm::destroy(vm);
  }
  return may;
}

void SessionImplementation::run_root(vm::Fibril* vm, const core::FnInstance* instance, Sandbox* sandbox) {
  FibrilRecord& root = state_.make_root(vm, *state_.cells.back());
  root.instance = instance;
  if (options_.records_spans) FibrilSpans::record_new(root, state_.spans, nullptr);
  if (sandbox) SandboxAccounting(root).enter_as_root(*sandbox);
  state_.home->make_runnable(root);
  root_driver_.drive();
}

LocalSession::Dumped SessionImplementation::dump(std::string_view stage, std::string name, std::string source) {
  const auto text = std::make_shared<const syntax::Source>(std::move(name), std::move(source));
  if (stage == "tokens") return syntax::dump_tokens(*text);
  if (stage == "ast") {
    syntax::Parsed parsed = syntax::parse(text);
    if (!parsed.ok()) return std::unexpected(std::move(parsed.diagnostics));
    return syntax::dump(*parsed.tree->root);
  }
  types::Checked checked = check(text);
  if (!checked.ok()) return std::unexpected(std::move(checked.diagnostics));
  // The cell first, then what it reaches, each once, in the order of first mention.
  std::vector<const core::FnInstance*> reached = {checked.cell};
  for (std::size_t i = 0; i < reached.size(); ++i)
    for (const core::FnInstance* callee : reached[i]->callees)
      if (std::find(reached.begin(), reached.end(), callee) == reached.end()) reached.push_back(callee);
  std::string all;
  for (const core::FnInstance* instance : reached)
    all += stage == "asm" ? jit::dump(*code_.generate(instance)) : stage == "bytecode" ? code::dump(*code_.generate(instance)) : core::dump(*instance);
  return all;
}

}  // namespace

std::unique_ptr<LocalSession> Session::make(std::shared_ptr<Node> node, SessionOptions options) {
  return std::make_unique<SessionImplementation>(std::move(node), std::move(options));
}

}  // namespace m31::runtime
