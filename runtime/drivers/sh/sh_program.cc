#include "runtime/drivers/sh/sh_program.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <initializer_list>
#include <string_view>
#include <system_error>
#include <utility>

#include "kernel/base/utf8.h"
#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/sh/jail_refusal.h"
#include "runtime/drivers/sh/process_group.h"
#include "runtime/drivers/sh/program_environment.h"
#include "runtime/base/processes/spawn_process.h"
#include "runtime/drivers/sh/secret_mask.h"
#include "runtime/isolation/sandbox/file_guard.h"
#include "runtime/sidecars/jail/jail_report.h"
#include "runtime/sidecars/plugins/db/request.h"
#include "runtime/drivers/decoder_environment.h"

namespace m31::runtime {
namespace {

constexpr std::chrono::milliseconds stop_look_every{50}, children_look_every{10};
// A program only notices a closed pipe when it writes. If it is silent for this long, it gets SIGTERM. In a jail it has no work to finish.
constexpr std::chrono::milliseconds closed_pipe_patience{1000}, closed_pipe_patience_in_jail{0};
constexpr std::size_t command_bytes_max = std::size_t{128} << 10;   // what Linux takes as one argument
constexpr std::size_t task_command_bytes_max = std::size_t{1} << 20;   // Linux usually takes twice as much in all arguments.
constexpr std::size_t confined_helper_bytes_max = std::size_t{4} << 30;

// A script that does not fit into one argument is passed in parts, which the shell joins.
std::vector<std::string> shell_arguments(const std::string& script) {
  if (script.size() < command_bytes_max) return {"sh", "-c", script};
  std::vector<std::string> arguments{"/bin/sh", "-c", "eval \"set --; ", "sh"};
  for (std::size_t at = 0; at < script.size(); at += command_bytes_max - 1) {
    arguments.push_back(script.substr(at, command_bytes_max - 1));
    arguments[2] += "${" + std::to_string(arguments.size() - 4) + "}";
  }
  arguments[2] += '"';
  return arguments;
}

int open_pipe(Fd& ours, Fd& theirs, bool ours_reads) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return errno;
  ours.reset(ends[ours_reads ? 0 : 1]);
  theirs.reset(ends[ours_reads ? 1 : 0]);
  fcntl(ours.get(), F_SETFL, fcntl(ours.get(), F_GETFL) | O_NONBLOCK);
  return 0;
}

bool has_writers(const Fd& pipe) {
  pollfd state{pipe.get(), 0, 0};
  return pipe.is_open() && ::poll(&state, 1, 0) <= 0;
}

Failure no_jail(const std::string& why) {
  return {ErrorKind::denied, "sh: programs run in a jail, but no jail can be created here: " + why + "; `sh(\"..\", jail: False)` runs this program without one"};
}

}  // namespace

std::expected<std::unique_ptr<ShProgram>, Failure> ShProgram::start(const ShCommand& command, const std::string& jail_path, TerminalLoan& terminal, Jobs& jobs,
                                                                    const CheckedCommand* checked) {
  if (are_all_jobs_stopped() && !command.options.owner.is_cleanup) return std::unexpected(node_is_stopping());
  if (command.text.find('\0') != std::string::npos) return std::unexpected(Failure{ErrorKind::value_error, "a command cannot contain a NUL byte"});
  const std::size_t bytes_max = command.options.task_folder.empty() ? command_bytes_max : task_command_bytes_max;
  if (command.text.size() >= bytes_max)
    return std::unexpected(Failure{ErrorKind::value_error, "a command can be at most " + std::to_string(bytes_max >> 10) + " KiB long: pass the rest as input"});
  std::unique_ptr<ShProgram> program(new ShProgram(command, terminal));
  program->job_.emplace(jobs, command.options.owner, [it = program.get()](int signal) { it->on_stop(signal); });
  program->is_jailed_ = command.in_jail;
  program->jail_path_ = jail_path;
  program->awaits_output_ = checked != nullptr;
  program->is_task_ = !command.options.task_folder.empty();
  program->accepts_only_zero_ = !command.options.ok_statuses;
  const bool has_steps = checked && !checked->script().empty();
  const std::string& script = has_steps ? checked->script() : command.text;
  Fd in, out, err, report, steps;
  int error = open_pipe(program->input, in, false);
  if (!error) error = open_pipe(program->output, out, true);
  if (!error) error = open_pipe(program->errors, err, true);
  if (!error && has_steps) error = open_pipe(program->steps, steps, true);
  if (!error && command.in_jail) error = open_pipe(program->report_, report, true);
  if (error) return std::unexpected(Failure{ErrorKind::io_error, "cannot run /bin/sh: " + system_message(error), error});

  const std::string& folder = command.options.folder;
  const bool is_in_sandbox = is_guarded(command.charges->sandbox());
  ProcessCommand process{"/bin/sh", shell_arguments(script), {{0, in.get()}, {1, out.get()}, {2, err.get()}, {jail_report_fd, report.get()}},
                         environment_for(command.options, command.in_jail, is_in_sandbox && !command.has_credentials), command.in_jail ? "" : folder};
  if (command.options.prefers_bash && ::access("/bin/bash", X_OK) == 0) {
    process.path = "/bin/bash";
    process.arguments[0] = "bash";
  }
  if (has_steps) process.descriptors[checked->report_fd()] = steps.get();
  if (command.in_jail) {
    const std::vector<std::string> words = script.size() < command_bytes_max ? command.words : process.arguments;
    process.path = jail_path;
    process.arguments = {jail_path, std::to_string(getpid()), std::to_string(command.charges->memory_bytes_max()), words.empty() ? script : "", folder};
    process.arguments.insert(process.arguments.end(), words.begin(), words.end());
    if (const ProgramOptions& task = command.options; !task.task_folder.empty())
      process.arguments.insert(process.arguments.begin() + 1, {jail_task_flag, task.task_folder, std::to_string(task.task_memory_bytes)});
    if (command.is_worker) process.arguments.insert(process.arguments.begin() + 1, jail_worker_flag);
    for (const std::string& path : private_paths(is_in_sandbox)) process.arguments.insert(process.arguments.begin() + 1, {jail_hide_flag, path});
  } else if (!command.options.needs_shell && !command.words.empty()) {
    process.path = command.words[0];
    process.arguments = command.words;
  } else if (!command.confined_words.empty()) {
    process.path = command.confined_words[0];
    process.arguments = command.confined_words;
    process.arguments.insert(process.arguments.end(), {std::to_string(getpid()), std::to_string(confined_helper_bytes_max)});
    process.environment = environment_for_decoder();
    program->is_measured_here_ = command.charges->memory_bytes_max() > 0;
  }
  const auto started = spawn_process(process);
  program->pid_ = started.value_or(-1);
  error = started ? 0 : started.error();
  if (error && !process.folder.empty() && ::access((folder + "/.").c_str(), X_OK) != 0) return std::unexpected(file_failure("run a program in", folder, error));
  if (error && command.in_jail) return std::unexpected(no_jail("cannot start " + jail_path + ": " + system_message(error)));
  if (error) return std::unexpected(Failure{ErrorKind::io_error, "cannot run /bin/sh: " + system_message(error), error});
  program->process_.reset(static_cast<int>(syscall(SYS_pidfd_open, program->pid_, 0)));
  // Ctrl-Z goes to whoever has the terminal. A job waits for the end of its input, so it shows nothing before this.
  if (command.on_suspend) terminal.lend(program->pid_, command.text);
  return program;
}

ShProgram::~ShProgram() {
  if (pid_ < 0) return;
  kill();
  terminal_.take_back(pid_);
  while (waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) {
  }
}

void ShProgram::kill() {
  if (pid_ >= 0) ::kill(-pid_, SIGKILL);
}

void ShProgram::send(int signal) {
  if (pid_ < 0) return;
  ::kill(-pid_, signal);
  ::kill(-pid_, SIGCONT);                                // A suspended program could not handle the signal.
}

void ShProgram::stop(int signal) {
  if (job_) job_->stop(signal);
  if (signal == SIGKILL) kill();
}

void ShProgram::on_stop(int signal) {
  if (!may_clean_up_) kill();
  else if (signal != SIGPIPE) send(signal);
  else if (is_stream_) output.reset();
  else send(SIGTERM);
  if (waiter_) waiter_->cancel();
}

// A program must neither block nor die when it reports that it is cleaning up.
void ShProgram::drain() {
  std::string bytes(pipe_step_bytes, '\0');
  [[maybe_unused]] const ssize_t dropped = ::read(output.get(), bytes.data(), bytes.size());
  [[maybe_unused]] const ssize_t unused_reports = ::read(steps.get(), bytes.data(), bytes.size());
  const ssize_t got = ::read(errors.get(), bytes.data(), bytes.size());
  if (got > 0) job_->add_errors({bytes.data(), static_cast<std::size_t>(got)});
}

void ShProgram::await_cleanup(NativeFibril& self, bool drains) {
  bool owes_signal = is_stream_ && job_->signal() == SIGPIPE;
  for (ProcessGroup group(pid_); may_clean_up_ && job_->signal() != SIGKILL; self.pause(cleanup_look_every)) {
    const bool is_running = group.is_running();
    if (drains) drain();
    if (!is_running || job_->time_since_stop() >= cleanup_time || job_->was_ctrl_c_pressed_again()) break;
    if (job_->time_since_stop() >= (is_jailed_ ? closed_pipe_patience_in_jail : closed_pipe_patience) && std::exchange(owes_signal, false)) send(SIGTERM);
  }
  kill();
}

Wake ShProgram::await_phase_after(NativeFibril& self, Phase phase, SteadyTime deadline) {
  while (phase_ <= phase) {
    if (const Wake wake = self.await_fd(report_.get(), EPOLLIN, deadline); wake != Wake::ready) return wake;
    read_report();
  }
  return Wake::ready;
}

bool ShProgram::await_start(NativeFibril& self) { return !is_jailed_ || await_phase_after(self, Phase::starting, SteadyTime::max()) == Wake::ready; }

bool ShProgram::await_end(NativeFibril& self) {
  const SteadyTime deadline = time_limit_.count() > 0 ? deadline_after(std::chrono::ceil<std::chrono::milliseconds>(time_limit_)) : SteadyTime::max();
  if (job_->signal() != 0) return false;
  waiter_ = &self;
  Wake wake = is_jailed_ ? await_phase_after(self, Phase::running, deadline) : await_exit(self, deadline);
  if (wake == Wake::ready && awaits_output_) wake = await_children(self, deadline);
  waiter_ = nullptr;
  is_late_ = wake == Wake::timed_out;
  if (wake != Wake::ready) stop(is_late_ ? SIGTERM : SIGPIPE);
  return wake == Wake::ready;
}

Wake ShProgram::await_exit(NativeFibril& self, SteadyTime deadline) {
  if (!process_.is_open()) return Wake::ready;
  const bool can_have_terminal = TerminalLoan::is_possible();
  for (;;) {
    const SteadyTime until = can_have_terminal || is_measured_here_ ? std::min(deadline, deadline_after(stop_look_every)) : deadline;
    const Wake wake = self.await_fd(process_.get(), EPOLLIN, until);
    if (is_measured_here_) charge_confined_helper();
    if (wake != Wake::timed_out || until == deadline) return wake;
    look_whether_stopped();
  }
}

// Few commands leave children, so polling is enough.
Wake ShProgram::await_children(NativeFibril& self, SteadyTime deadline) {
  siginfo_t end{};
  if (!is_jailed_ && (waitid(P_PID, static_cast<id_t>(pid_), &end, WEXITED | WNOHANG | WNOWAIT) != 0 || end.si_code != CLD_EXITED)) return Wake::ready;
  const bool has_failed_task = is_task_ && accepts_only_zero_ && (is_jailed_ ? status_ : end.si_status) != 0;
  if (has_failed_task || WIFSIGNALED(status_)) return Wake::ready;
  for (ProcessGroup group(pid_);;) {
    while (is_jailed_ && phase_ == Phase::ended && !is_jail_empty_ && read_report()) {
    }
    if (is_jailed_ && (phase_ != Phase::ended || is_jail_empty_)) return Wake::ready;
    if (!has_writers(output) && !(is_task_ && (is_jailed_ || group.is_running()))) return Wake::ready;
    // Processes in the background ignore Ctrl-C, so it has to reach this one.
    terminal_.take_back(pid_);
    if (std::chrono::steady_clock::now() >= deadline) return Wake::timed_out;
    if (self.sleep_until(std::min(deadline, deadline_after(children_look_every))) == Wake::cancelled) return Wake::cancelled;
  }
}

// It is a single process, because it cannot start another one.
void ShProgram::charge_confined_helper() {
  clockid_t clock{};
  timespec used{};
  if (clock_getcpuclockid(pid_, &clock) != 0 || clock_gettime(clock, &used) != 0) return;
  std::uint64_t all_pages = 0, resident_pages = 0, shared_pages = 0;
  std::ifstream("/proc/" + std::to_string(pid_) + "/statm") >> all_pages >> resident_pages >> shared_pages;
  if (!charges_->note_use(used.tv_sec * 1'000'000'000 + used.tv_nsec, (resident_pages - shared_pages) * getpagesize())) end_for(charges_->over_memory());
}

// Of a program without a jail. The kernel tells nobody but who asks.
void ShProgram::look_whether_stopped() {
  if (is_held_) return;
  siginfo_t stop{};
  const bool has_stopped = waitid(P_PID, static_cast<id_t>(pid_), &stop, WSTOPPED | WNOHANG) == 0 && stop.si_pid == pid_;
  const bool wants_terminal = has_stopped ? stop.si_status == SIGTTIN || stop.si_status == SIGTTOU : !is_suspended_ && is_member_stopped(pid_);
  if (has_stopped && !wants_terminal) {
    if (!terminal_.is_lent_to(pid_)) return;             // somebody's will, and not ours
    own_settings_ = terminal_.present_settings();
    terminal_.take_back(pid_);
    is_suspended_ = true;
    is_held_ = on_suspend_ != nullptr;
    if (is_held_) on_suspend_(*this);
    else ::kill(0, SIGTSTP);                             // nothing, where no shell could let us go on
    return;
  }
  if (!wants_terminal && !(is_suspended_ && terminal_.is_ours())) return;
  if (auto why_not = terminal_.lend(pid_, command_))
    return end_for({ErrorKind::io_error, "sh: `" + shown_command(command_) + "` needs the terminal, but " + *why_not});
  if (const auto settings = std::exchange(own_settings_, std::nullopt)) terminal_.change_settings(*settings);
  is_suspended_ = false;
  ::kill(-pid_, SIGCONT);
}

void ShProgram::resume() {
  is_held_ = false;
  if (pid_ >= 0) look_whether_stopped();
}

void ShProgram::end_for(Failure why) {
  if (!ended_for_) ended_for_ = std::move(why);
  kill();
}

// One, if there is one; each was written at once.
bool ShProgram::read_report() {
  JailReportHead head{};
  const ssize_t got = read(report_.get(), &head, sizeof head);
  if (got < 0 && (errno == EAGAIN || errno == EINTR)) return false;
  if (got < static_cast<ssize_t>(sizeof head)) {
    phase_ = Phase::lost;
  } else if (head.verdict == JailVerdict::running) {
    phase_ = Phase::running;
  } else if (head.verdict == JailVerdict::used) {
    JailUse use;
    if (read(report_.get(), &use, sizeof use) == sizeof use && !charges_->note_use(use.time_ns, use.memory_bytes)) end_for(charges_->over_memory());
  } else if (head.verdict == JailVerdict::ended || head.verdict == JailVerdict::emptied) {
    is_jail_empty_ = head.verdict == JailVerdict::emptied;
    phase_ = Phase::ended;
    status_ = head.number;
  } else {
    char what[jail_report_bytes_max];
    const ssize_t size = read(report_.get(), what, sizeof what);
    phase_ = Phase::refused;
    const std::string step(what, size > 0 ? static_cast<std::size_t>(size) : 0);
    if (step == jail_step_folder) ended_for_ = file_failure("run a program in", folder_, head.number);
    const std::string cause = explain_jail_refusal({step, head.number, jail_path_});
    why_not_ = "cannot " + step + ": " + system_message(head.number) + (cause.empty() ? "" : " (" + cause + ")");
  }
  return true;
}

std::expected<int, Failure> ShProgram::finish(NativeFibril& self, IoThread& io) {
  if (is_jailed_) {
    if (phase_ == Phase::ended && process_.is_open()) self.await_fd(process_.get(), EPOLLIN, deadline_after(left_behind_lasts));
    kill();
  }
  int status = 0;
  const auto reap = [&] {
    while (waitpid(pid_, &status, 0) < 0 && errno == EINTR) {
    }
  };
  if (process_.is_open()) self.await_fd(process_.get(), EPOLLIN);
  if (self.cancelled()) kill();
  if (!self.run_blocking(io.pool(), reap)) reap();
  charges_->end_programs();
  const bool had_terminal = terminal_.is_lent_to(pid_);
  terminal_.take_back(std::exchange(pid_, -1));
  const bool was_stopped = job_->signal() != 0;
  job_.reset();
  if (had_terminal && !was_stopped && WIFSIGNALED(status) && WTERMSIG(status) == SIGINT) {
    // As a shell takes it: who typed Ctrl-C meant all that runs. Whoever handles it here cancels this, too.
    ::kill(getpid(), SIGINT);
    self.park(deadline_after(std::chrono::seconds(1)));
  }
  while (is_jailed_ && phase_ < Phase::ended && read_report()) {   // what it said before it was killed
  }
  if (ended_for_) return std::unexpected(*ended_for_);
  if (!is_jailed_) return status;
  if (phase_ == Phase::refused) return std::unexpected(no_jail(why_not_));
  return phase_ == Phase::ended ? status_ : SIGKILL;     // a status as wait() gives it
}

// The end of a long command is kept, because it usually names the file.
std::string shown_command(const std::string& command) {
  constexpr std::size_t part_bytes = 57;
  std::string text = SecretMask(ProgramOptions()).masked(command);
  if (text.size() <= 2 * part_bytes + 6) return text;
  return text.substr(0, words::boundary_before(text, part_bytes)) + "..." +
         text.substr(words::boundary_before(text, text.size() - part_bytes));
}

Failure stopped_failure(const std::string& command) { return {ErrorKind::killed, "`" + shown_command(command) + "` was stopped before the end of its output"}; }

int exit_status_of(int wait_status) { return WIFSIGNALED(wait_status) ? 128 + WTERMSIG(wait_status) : WEXITSTATUS(wait_status); }

namespace {
bool says_any(std::string_view said, std::initializer_list<std::string_view> signs) {
  return std::ranges::any_of(signs, [&](std::string_view sign) { return said.find(sign) != said.npos; });
}

// What the program ran into that is not of its own making, as far as its words tell; empty: nothing.
std::string advice_for(const ShCommand& command, std::string_view said) {
  if (command.charges && command.charges->limits_memory() && says_any(said, {"emory", "ENOMEM"}))
    return " (it can use only as much memory as its sandbox has left)";
  if (says_any(said, {"/dev/tty", "terminal is required", "not a terminal"})) {
    if (command.in_jail) return " (it ran in a jail, where there is no terminal; `jail: False` runs it without a jail)";
    return TerminalLoan::is_possible() ? "" : " (this process has no terminal that a program could use)";
  }
  if (!command.options.task_folder.empty() && says_any(said, {"No such file"})) return " (a task only sees the files in its `reads`)";
  if (!command.options.task_folder.empty() && command.in_jail && says_any(said, {"Read-only file system", "resource busy"}))
    return " (a task cannot change its inputs, or any file outside its own folder)";
  if (command.in_jail && says_any(said, {"Read-only file system", "Operation not permitted", "resolve", "Network is unreachable", "connect", "Connection refused"}))
    return " (it ran in a jail: it can write only in $TMPDIR and has no network; `jail: False` runs it without a jail)";
  return {};
}
}  // namespace

Failure shell_failure(const ShCommand& command, int wait_status, std::string said) {
  while (!said.empty() && said.back() == '\n') said.pop_back();
  const int status = exit_status_of(wait_status);
  if (const int kind = status - db::first_error_status; command.is_database) {
    if (kind >= 0 && kind <= std::to_underlying(ErrorKind::last)) return {static_cast<ErrorKind>(kind), command.text + ": " + said};
    return {ErrorKind::unknown, command.text + ": the process m31-db " + ending_text(wait_status)};
  }
  std::string text = "`" + shown_command(command.text) + "` ended with ";
  text += WIFSIGNALED(wait_status) ? "signal " + std::to_string(WTERMSIG(wait_status)) : "status " + std::to_string(status);
  if (!said.empty()) text += ": " + said;
  text += advice_for(command, said);
  return {ErrorKind::shell_error, std::move(text), status};
}

Failure failure_of_step(const ShCommand& command, const CheckedCommand::Fault& fault, std::string said) {
  ShCommand step = command;
  step.text = fault.step;
  Failure failure = shell_failure(step, W_EXITCODE(fault.status, 0), std::move(said));
  failure.message = "in `" + shown_command(command.text) + "`, " + failure.message + " (to accept that, add `|| true` or pass `strict: False`)";
  return failure;
}

}  // namespace m31::runtime
