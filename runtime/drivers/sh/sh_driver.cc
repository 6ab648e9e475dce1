// The driver `sh`: programs of the machine of the session (drivers.h). A command goes to /bin/sh -c, in a jail unless the call says otherwise.
//
// Input, output and messages flow at the same time, each in a native fibril of its own, so that no two ends wait for each other. A
// program is stopped (runtime/base/io/jobs.h) when its call is cancelled, and killed with all that it started in its jail when it gives more than is taken. Its
// call is over when it has ended and its output is closed, also when others that it left running hold its other pipes.
#include "runtime/drivers/sh/sh_driver.h"

#include <errno.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <utility>

#include "kernel/base/growing_bytes.h"
#include "kernel/words/streams/native_state.h"
#include "runtime/drivers/drivers.h"
#include "runtime/drivers/environment_variables.h"
#include "runtime/drivers/sh/error_output.h"
#include "runtime/base/io/descriptor_limit.h"

namespace m31::runtime {
namespace {

using data::Datum;
using data::DatumKind;

constexpr unsigned sh_at_once_max = 256, descriptors_per_program = 7;
constexpr std::size_t output_bytes_max = std::size_t{256} << 20;
constexpr unsigned open_max = 64;                     // each takes several descriptors

}  // namespace

// One run of a program. Its pumps hold it too, so that it outlives the call when that is cancelled.
struct ShDriver::Run {
  std::unique_ptr<ShProgram> program;
  data::Text given;
  std::shared_ptr<ProgramCharges> charges;
  words::GrowingBytes taken;
  std::string said;                // all of its standard error, if that is part of the result
  ErrorOutput errors;              // and otherwise
  std::optional<ErrorOutput> log;  // If there is one, it has the end of the output in place of `taken`.
  std::unique_ptr<CheckedCommand> checked;
  std::optional<Failure> too_much;
  bool wants_rest = true;          // Otherwise what is left in its pipes is not read for the result.
  unsigned pumps = 0;              // that have not ended
  NativeFibril* caller = nullptr;

  void stop_for(Failure why) {
    if (!too_much) too_much = std::move(why);
    program->kill();
  }
};

// The program of a `!` line. It has a native fibril of its own, because it outlives the call if Ctrl-Z stops it.
struct ShDriver::TerminalJob {
  std::string command;
  std::weak_ptr<NativeFibril> runner;
  NativeFibril* waiter = nullptr;
  ShProgram* suspended = nullptr;
  std::optional<Reply> reply;
};

namespace {

void pump_in(NativeFibril& self, Fd& input, std::string_view left) {
  while (!left.empty()) {
    const ssize_t put = ::write(input.get(), left.data(), std::min(left.size(), pipe_step_bytes));
    if (put > 0) left.remove_prefix(static_cast<std::size_t>(put));
    else if (errno == EAGAIN) {
      if (self.await_fd(input.get(), EPOLLOUT) == Wake::cancelled) break;
    } else if (errno != EINTR) {
      break;                      // it reads no more: its own affair
    }
    if (self.cancelled()) break;
  }
  // A program that is being stopped must not mistake a part of its input for the whole.
  if (!self.cancelled()) input.reset();
}

// All that comes, until its end; cancelled, what has come by then. `take` gives false when that was too much.
void pump_out(NativeFibril& self, Fd& fd, const bool& wants_rest, const std::function<bool(std::string_view)>& take) {
  const auto bytes = std::make_unique_for_overwrite<char[]>(pipe_step_bytes);
  bool goes_on = true;
  const auto read_once = [&](std::size_t bytes_max) {
    const ssize_t got = ::read(fd.get(), bytes.get(), std::min(bytes_max, pipe_step_bytes));
    if (got > 0) goes_on = take({bytes.get(), static_cast<std::size_t>(got)});
    else if (got == 0 || (errno != EAGAIN && errno != EINTR)) goes_on = false;
    return static_cast<std::size_t>(std::max<ssize_t>(got, 0));
  };
  while (goes_on && self.await_fd(fd.get(), EPOLLIN) != Wake::cancelled) read_once(pipe_step_bytes);
  // Somebody may go on writing for ever.
  int left = 0;
  if (goes_on && wants_rest && ioctl(fd.get(), FIONREAD, &left) == 0)
    for (auto rest = static_cast<std::size_t>(left); goes_on && rest > 0;) rest -= std::min(rest, std::max<std::size_t>(read_once(rest), 1));
  if (!self.cancelled()) fd.reset();
}

ScriptSearch script_search_for(const ProgramOptions& options) {
  return {{options.folder}, [&options](const std::string& name) {
            if (const auto given = options.variables.find(name); given != options.variables.end()) return given->second;
            return environment_variable(name);
          }};
}

// The script of a bare shell is its input. It causes no warning unless that may have a pipe, or start another script.
Strictness strictness_for(const ShCommand& command, std::string_view input) {
  const bool is_bare_shell = command.text == "sh" || command.text == "bash";
  const bool is_plain = is_bare_shell && input.find_first_of("|(/") == input.npos && !input.contains("sh");
  return is_plain ? Strictness::never : command.strictness;
}

Strictness strictness_of(const ProgramOptions& options) {
  return !options.is_strict ? Strictness::pipes : *options.is_strict ? Strictness::always : Strictness::never;
}

// Returns null if the fibril is cancelled.
std::unique_ptr<CheckedCommand> check_command(NativeFibril& self, IoThread& io, const ShCommand& command, std::string_view input) {
  std::unique_ptr<CheckedCommand> checked;
  const auto check = [&] { checked = std::make_unique<CheckedCommand>(command.text, strictness_for(command, input), script_search_for(command.options)); };
  if (command.strictness == Strictness::never || command.strictness == Strictness::pipes) check();
  else if (!self.run_blocking(io.pool(), check) || self.cancelled()) return nullptr;
  return checked;
}

// Returns a warning, which is usually empty, or why the command has failed. `said` is the end of its standard error, or of its output without `has_errors`.
std::expected<std::string, Failure> verdict_on(const ShCommand& command, const CheckedCommand& checked, int wait_status, const std::string& said,
                                               bool has_errors = true) {
  if (!command.options.is_ok(exit_status_of(wait_status))) return std::unexpected(shell_failure(command, wait_status, said));
  has_errors = has_errors && !said.empty();
  if (const auto fault = checked.fault(exit_status_of(wait_status), has_errors)) return std::unexpected(failure_of_step(command, *fault, said));
  const std::string step(checked.is_understood() ? checked.unchecked_step(has_errors) : command.text);
  if (step.empty()) return "";
  const std::string problem = "the pipes inside `" + shown_command(step) + "` could not be checked, and ";
  const std::string advice = " (run it with `bash -eo pipefail`, or accept this with `strict: False`)";
  if (!has_errors) return problem + "a failure may not have appeared on standard error" + advice;
  return std::unexpected(Failure{ErrorKind::shell_error, problem + "the command wrote: " + said.substr(0, said.find_last_not_of('\n') + 1) + advice, 1});
}

data::Text text_of(words::GrowingBytes& bytes) {
  const std::size_t size = bytes.size();
  return size == 0 ? data::Text() : words::text_of_storage(bytes.release(), size);
}

}  // namespace

ShDriver::ShDriver(IoThread& io, std::string jail_path, EndSandbox end_sandbox)
    : io_(io), jail_path_(std::move(jail_path)), end_sandbox_(std::move(end_sandbox)),
      queue_(io, sh_at_once_max, [this](NativeFibril& self, const Call& call) { return perform(self, call); }) {}

Reply ShDriver::perform(NativeFibril& self, const Call& call) {
  if (call.operation == "sh.runFor") return run_for(self, call);
  if (call.operation == "sh.map") return run_block(self, call);
  if (call.operation == "sh.resume") return resume_job(self);
  constexpr DatumKind wanted[] = {DatumKind::text, DatumKind::text, DatumKind::boolean};
  const bool gives_status = call.operation == "sh.run" || call.operation == "sh.runWith";
  if ((call.operation != "sh.text" && !gives_status) || !std::ranges::equal(call.args, wanted, {}, &Datum::kind))
    return std::unexpected(Failure{ErrorKind::unknown, call.operation + " is not an operation of sh with these arguments"});
  ShCommand command{std::string(call.args[1].text.view()), call.args[2].integer != 0, call.program, std::make_shared<ProgramCharges>(call.sandbox, end_sandbox_)};
  command.strictness = strictness_of(command.options);
  return command.options.is_job ? start_job(self, std::move(command)) : run_command(self, command, call.args[0].text, gives_status, &call);
}

Reply ShDriver::start_job(NativeFibril& self, ShCommand command) {
  const auto job = std::make_shared<TerminalJob>(command.text.substr(command.text.find('\n') + 1));   // The first line opens the terminal.
  command.on_suspend = [it = job.get()](ShProgram& program) {
    it->suspended = &program;
    if (it->waiter) it->waiter->wake();
  };
  job->runner = io_.fibrils().start([this, job, command = std::move(command)](NativeFibril& runner) {
    job->reply = run_command(runner, command, {}, false, nullptr);
    std::erase(suspended_, job);
    if (job->waiter) job->waiter->wake();
  });
  return await_job(self, job);
}

Reply ShDriver::resume_job(NativeFibril& self) {
  if (suspended_.empty()) return std::unexpected(Failure{ErrorKind::not_found, "there is no stopped program to resume"});
  const std::shared_ptr<TerminalJob> job = suspended_.back();
  suspended_.pop_back();
  std::exchange(job->suspended, nullptr)->resume();
  return await_job(self, job);
}

// Returns the command if it has been stopped, and otherwise an empty string.
Reply ShDriver::await_job(NativeFibril& self, const std::shared_ptr<TerminalJob>& job) {
  job->waiter = &self;
  while (!job->reply && !job->suspended && self.park() != Wake::cancelled) {
  }
  job->waiter = nullptr;
  if (job->reply) return *job->reply;
  if (self.cancelled()) {
    if (const auto runner = job->runner.lock()) runner->cancel();
    return std::unexpected(call_was_cancelled());
  }
  suspended_.push_back(job);
  return Datum::of_text(std::string_view(job->command));
}

Reply ShDriver::run_command(NativeFibril& self, const ShCommand& command, const data::Text& input, bool gives_status, const Call* call) {
  auto run = std::make_shared<Run>();
  run->given = input;
  auto status = run_to_its_end(self, command, run, gives_status);
  if (!status) return std::unexpected(status.error());
  const bool is_ok = command.options.is_ok(exit_status_of(*status));
  const auto fault = is_ok ? run->checked->fault(exit_status_of(*status), !run->said.empty() || run->errors.unshown_bytes() > 0) : std::nullopt;
  if (gives_status && command.options.ok_statuses && (!is_ok || fault)) (run->errors = {}).append(run->said);
  else if (gives_status)
    return Datum::of_items({Datum::of_int(fault ? fault->status : exit_status_of(*status)), Datum::of_text(text_of(run->taken)), Datum::of_text(data::Text(run->said))});
  if (fault) return std::unexpected(failure_of_step(command, *fault, run->errors.last(tail_bytes_max)));
  if (!is_ok) return std::unexpected(shell_failure(command, *status, run->errors.last(tail_bytes_max)));
  if (std::string errors = run->errors.take_rest(); !errors.empty() && call && call->show_errors) call->show_errors(std::move(errors));
  return Datum::of_text(text_of(run->taken));
}

// Returns the status, the output, standard error, whether the time was up, and whether the command has succeeded.
Reply ShDriver::run_for(NativeFibril& self, const Call& call) {
  ShCommand command{std::string(call.args.at(0).text.view()), call.args.at(2).integer != 0, call.program, std::make_shared<ProgramCharges>(call.sandbox, end_sandbox_)};
  auto run = std::make_shared<Run>();
  command.options.time_limit = std::chrono::nanoseconds(call.args[1].integer);
  command.strictness = strictness_of(command.options);
  const auto status = run_to_its_end(self, command, run, true);
  if (!status) return std::unexpected(status.error());
  const int last = exit_status_of(*status);
  const auto fault = command.options.is_ok(last) ? run->checked->fault(last, !run->said.empty()) : std::nullopt;
  return Datum::of_items({Datum::of_int(fault ? fault->status : last), Datum::of_text(text_of(run->taken)), Datum::of_text(data::Text(run->said)),
                          Datum::of_bool(run->program->is_late()), Datum::of_bool(command.options.is_ok(last) && !fault)});
}

// args: the input, the command, the jail and the strictness. Returns the output, standard error, and a warning.
Reply ShDriver::run_block(NativeFibril& self, const Call& call) {
  ShCommand command{std::string(call.args.at(1).text.view()), call.args.at(2).integer != 0, call.program, std::make_shared<ProgramCharges>(call.sandbox, end_sandbox_)};
  command.strictness = static_cast<Strictness>(call.args.at(3).integer);
  auto run = std::make_shared<Run>();
  run->given = call.args[0].text;
  const auto status = run_to_its_end(self, command, run, false);
  const auto warning = status ? verdict_on(command, *run->checked, *status, run->errors.last(tail_bytes_max)) : std::unexpected(status.error());
  if (!warning) return std::unexpected(warning.error());
  return Datum::of_items({Datum::of_text(text_of(run->taken)), Datum::of_text(data::Text(run->errors.take_rest())), Datum::of_text(data::Text(*warning))});
}

std::expected<void, Failure> ShDriver::run_with_log(NativeFibril& self, ShCommand command, std::shared_ptr<Sandbox> sandbox, Log& log) {
  constexpr std::size_t log_bytes_max = std::size_t{64} << 10;
  command.charges = std::make_shared<ProgramCharges>(std::move(sandbox), end_sandbox_);
  auto run = std::make_shared<Run>();
  const ErrorOutput& output = run->log.emplace(command.options);
  ++logged_;
  const auto status = run_to_its_end(self, command, run, false);
  --logged_;
  log = {output.last(log_bytes_max), run->errors.last(log_bytes_max)};
  if (!status) return std::unexpected(status.error());
  if (run->program->is_late()) return std::unexpected(Failure{ErrorKind::timeout, "`" + shown_command(command.text) + "` did not end within its timeout, and was stopped"});
  const auto warning = verdict_on(command, *run->checked, *status, (log.errors.empty() ? output : run->errors).last(tail_bytes_max), !log.errors.empty());
  if (!warning) return std::unexpected(warning.error());
  log.warning = *warning;
  return {};
}

// Its wait status.
std::expected<int, Failure> ShDriver::run_to_its_end(NativeFibril& self, const ShCommand& command, const std::shared_ptr<Run>& run, bool keeps_errors) {
  raise_descriptor_limit(std::size_t{descriptors_per_program} * (queue_.at_once() + open_ + logged_));
  run->checked = check_command(self, io_, command, run->given.view());
  if (!run->checked) return std::unexpected(call_was_cancelled());
  auto started = ShProgram::start(command, jail_path_, terminal_, io_.jobs(), run->checked.get());
  if (!started) return std::unexpected(started.error());
  run->program = std::move(*started);
  run->charges = command.charges;
  run->errors = ErrorOutput(command.options);
  run->caller = &self;
  const auto has_room = [shown = shown_command(command.text)](Run& it, std::size_t kept_bytes, std::size_t more_bytes) {
    if (kept_bytes + more_bytes > output_bytes_max)
      it.stop_for({ErrorKind::io_error, "`" + shown + "` wrote more than " + std::to_string(output_bytes_max >> 20) + " MiB and was stopped", EFBIG});
    else if (!it.charges->keep(more_bytes))
      it.stop_for(it.charges->over_memory());
    return !it.too_much;
  };
  const std::array<std::weak_ptr<NativeFibril>, 4> pumps = {
      !run->program->steps.is_open() ? std::weak_ptr<NativeFibril>() : start_pump(run, [](NativeFibril& pump, Run& it) {
        pump_out(pump, it.program->steps, it.wants_rest, [&](std::string_view more) { return it.checked->take_reports(more), true; });
      }),
      start_pump(run, [](NativeFibril& pump, Run& it) { pump_in(pump, it.program->input, it.given.view()); }),
      start_pump(run, [has_room](NativeFibril& pump, Run& it) {
        pump_out(pump, it.program->output, it.wants_rest, [&](std::string_view more) {
          if (it.log) return it.log->append(more), true;
          if (!has_room(it, it.taken.size(), more.size())) return false;
          it.taken.append(more);
          return true;
        });
      }),
      start_pump(run, [has_room, keeps_errors](NativeFibril& pump, Run& it) {
        pump_out(pump, it.program->errors, it.wants_rest, [&](std::string_view more) {
          if (keeps_errors && !has_room(it, it.said.size(), more.size())) return false;
          if (keeps_errors) it.said += more;
          else it.errors.append(more);
          return true;
        });
      })};
  const bool ended = run->program->await_end(self);
  // Removing the mounts of a task takes as long as a small task does, so the next one does not wait for that.
  const auto early_status = ended && run->log ? run->program->status_of_empty_jail() : std::nullopt;
  auto status = ended && !early_status ? run->program->finish(self, io_) : early_status.value_or(SIGTERM);
  // Others that it started may hold its other pipes, for as long as they like.
  const SteadyTime patience_end = deadline_after(left_behind_lasts);
  while (ended && run->pumps > 0 && self.park(patience_end) == Wake::ready) {
  }
  run->wants_rest = ended || run->program->is_late();
  for (const auto& each : pumps)
    if (const auto pump = each.lock()) pump->cancel();
  while (run->pumps > 0 && self.park() != Wake::cancelled) {
  }
  run->caller = nullptr;
  run->errors.append({}, true);
  if (const SecretMask mask(command.options); !mask.is_empty()) run->said = mask.masked(run->said);
  // The caller does not wait while the program cleans up.
  if (!ended || early_status)
    io_.fibrils().start([this, run, ended](NativeFibril& cleaner) {
      if (!ended) run->program->await_cleanup(cleaner, true);
      [[maybe_unused]] const auto unwanted = run->program->finish(cleaner, io_);
    });
  if (run->too_much) return std::unexpected(*run->too_much);
  if ((!ended && !run->program->is_late()) || self.cancelled()) return std::unexpected(call_was_cancelled());
  return status;
}

std::weak_ptr<NativeFibril> ShDriver::start_pump(const std::shared_ptr<Run>& run, std::function<void(NativeFibril&, Run&)> body) {
  ++run->pumps;
  return io_.fibrils().start([run, body = std::move(body)](NativeFibril& self) {
    body(self, *run);
    --run->pumps;
    if (run->caller) run->caller->wake();
  });
}

bool ShDriver::has_many_open() const { return open_ >= open_max / 8; }

void ShDriver::open(ShCommand command, std::shared_ptr<Sandbox> sandbox, Opened opened) {
  command.charges = std::make_shared<ProgramCharges>(std::move(sandbox), end_sandbox_);
  if (command.words.empty()) command.strictness = strictness_of(command.options);
  const bool asked = io_.post([this, command = std::move(command), opened] {
    io_.fibrils().start([this, command = ShCommand(command), opened](NativeFibril& self) mutable {
      auto program = open_here(self, command);
      if (!program && program.error().kind == ErrorKind::denied && !command.confined_words.empty()) {
        command.in_jail = false;
        program = open_here(self, command);
      }
      opened(std::move(program));
    });
  });
  if (!asked) opened(std::unexpected(node_is_stopping()));
}

std::expected<std::shared_ptr<OpenProgram>, Failure> ShDriver::open_here(NativeFibril& self, const ShCommand& command) {
  auto checked = command.words.empty() ? check_command(self, io_, command, "") : nullptr;
  if (self.cancelled()) return std::unexpected(node_is_stopping());
  if (open_ == open_max)
    return std::unexpected(Failure{ErrorKind::limit_exceeded, "sh.start: " + std::to_string(open_max) + " programs are already running; a program ends when its stream or its channel ends are dropped"});
  auto program = ShProgram::start(command, jail_path_, terminal_, io_.jobs(), checked.get());
  if (!program) return std::unexpected(program.error());
  ++open_;
  raise_descriptor_limit(std::size_t{descriptors_per_program} * (queue_.at_once() + open_));
  const bool is_running = (*program)->await_start(self);
  if (!is_running || (*program)->was_refused()) {
    (*program)->kill();
    auto status = (*program)->finish(self, io_);
    --open_;
    return std::unexpected(status ? node_is_stopping() : status.error());
  }
  auto open = std::make_shared<OpenProgram>(io_, std::move(*program), command, std::move(checked));
  open->keep([this] { --open_; });
  if (!command.first_input.empty()) open->write(data::Text(std::string_view(command.first_input)), [](const Reply&) {});
  return open;
}

std::unique_ptr<Driver> make_sh_driver(IoThread& io, std::string jail_path, EndSandbox end_sandbox) {
  return std::make_unique<ShDriver>(io, std::move(jail_path), std::move(end_sandbox));
}

}  // namespace m31::runtime
