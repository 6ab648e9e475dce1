#include "runtime/drivers/sh/open_program.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/epoll.h>

#include <algorithm>
#include <utility>

#include "runtime/drivers/call_queue.h"

namespace m31::runtime {
namespace {

std::atomic<std::uint64_t> programs{0};

Failure reads_no_more(const std::string& command) { return {ErrorKind::closed, "send: `" + shown_command(command) + "` has stopped reading its input"}; }

// The program keeps its pipes open, so that it can clean up after their readers are gone, and can see who still writes.
Fd pipe_for_reader(const Fd& pipe) { return Fd(fcntl(pipe.get(), F_DUPFD_CLOEXEC, 3)); }

}  // namespace

OpenProgram::OpenProgram(IoThread& io, std::unique_ptr<ShProgram> program, ShCommand command, std::unique_ptr<CheckedCommand> checked)
    : io_(io), command_(std::move(command)), number_(++programs), output_(pipe_for_reader(program->output)),
      errors_(pipe_for_reader(program->errors)), said_(command_.options), program_(std::move(program)), checked_(std::move(checked)) {}

void OpenProgram::keep(std::function<void()> on_end) {
  if (program_->steps.is_open())
    reports_reader_ = io_.fibrils().start([self = shared_from_this()](NativeFibril& fibril) {
      while (fibril.await_fd(self->program_->steps.get(), EPOLLIN) != Wake::cancelled && self->read_reports()) {
      }
    });
  io_.fibrils().start([self = shared_from_this(), on_end = std::move(on_end)](NativeFibril& fibril) {
    const bool ended = self->program_->await_end(fibril);
    on_end();
    if (!ended) self->clean_up(fibril);
    auto status = self->program_->finish(fibril, self->io_);
    self->program_->output.reset();
    self->program_->errors.reset();
    self->is_ended_ = true;
    self->status_ = self->checked_status(status);
    for (Answer& then : std::exchange(self->ask_status_, {})) then(self->status_);
    self->tell_verdict();
    // Others that it started may hold its standard error, for as long as they like.
    fibril.sleep_until(deadline_after(left_behind_lasts));
    self->cut_pipes();
    if (const auto reader = self->reports_reader_.lock()) reader->cancel();
  });
}

// One read empties the pipe, and a program that keeps writing to it cannot hold up the thread.
bool OpenProgram::read_reports() {
  const auto bytes = std::make_unique_for_overwrite<char[]>(pipe_step_bytes);
  const ssize_t got = ::read(program_->steps.get(), bytes.get(), pipe_step_bytes);
  if (got > 0) checked_->take_reports({bytes.get(), static_cast<std::size_t>(got)});
  return got > 0 || (got < 0 && (errno == EAGAIN || errno == EINTR));
}

// REQUIRES: the program has ended.
std::optional<CheckedCommand::Fault> OpenProgram::failed_step() {
  const int status = exit_status_of(wait_status_);
  if (!program_->steps.is_open() || was_stopped_ || !options().is_ok(status)) return std::nullopt;
  read_reports();
  const std::lock_guard lock(mutex_);
  return checked_->fault(status, !said_.last(1).empty());
}

Reply OpenProgram::checked_status(const std::expected<int, Failure>& wait_status) {
  if (!wait_status) return std::unexpected(wait_status.error());
  if (program_->is_late()) {
    const std::string limit = data::show(types::basic(types::TypeKind::duration), data::Datum::of_int(options().time_limit.count()));
    return std::unexpected(Failure{ErrorKind::timeout, "`" + shown_command(command_.text) + "` did not end within " + limit + ", and was stopped"});
  }
  const int status = exit_status_of(wait_status_ = *wait_status);
  // For a stream, the verdict reports a wrong status together with the standard error.
  if (options().ok_statuses && !options().is_stream && !was_stopped_ && !options().is_ok(status)) return std::unexpected(shell_failure(command_, wait_status_, ""));
  const auto fault = options().is_stream ? std::nullopt : failed_step();
  if (fault && options().ok_statuses) return std::unexpected(failure_of_step(command_, *fault, ""));
  return data::Datum::of_int(fault ? fault->status : status);
}

void OpenProgram::clean_up(NativeFibril& keeper) {
  // After a timeout its output is still being read.
  was_stopped_ = !program_->is_late();
  if (was_stopped_ && command_.options.is_stream) cut_pipes();
  program_->await_cleanup(keeper, was_stopped_);
}

void OpenProgram::cut_pipes() {
  is_cut_ = true;
  for (const auto& cut : std::exchange(cuts_, {})) cut(was_stopped_ && command_.options.is_stream);
  if (const auto reader = errors_reader_.lock()) reader->cancel();
}

FlowSource* OpenProgram::read_output(bool errors, MakeWake make_wake, Refusal refusal) {
  const Fd fd = take_pipe(errors);
  if (!fd.is_open()) return nullptr;
  PipeSource made = make_pipe_source(io_, fd.get(), "from `" + shown_command(command_.text) + "`", std::move(make_wake));
  made.source->ask(refusal, command_.is_database ? "db" : "sh");
  io_.post([self = shared_from_this(), cut = std::move(made.cut)] {
    if (self->is_cut_) cut(false);
    else self->cuts_.push_back(cut);
  });
  return made.source;
}

Fd OpenProgram::take_pipe(bool errors) {
  std::lock_guard lock(mutex_);
  return std::move(errors ? errors_ : output_);
}

void OpenProgram::close_output(bool errors) {
  io_.post([self = shared_from_this(), errors] {
    if (!self->was_stopped_) (errors ? self->program_->errors : self->program_->output).reset();
  });
}

void OpenProgram::stop(int signal) {
  io_.post([self = shared_from_this(), signal] { self->program_->stop(signal); });
}

void OpenProgram::await_status(Answer then) {
  const bool asked = io_.post([self = shared_from_this(), then] {
    if (self->is_ended_) then(self->status_);
    else self->ask_status_.push_back(then);
  });
  if (!asked) then(std::unexpected(node_is_stopping()));
}

void OpenProgram::collect_errors() {
  collects_errors_ = true;
  errors_reader_ = io_.fibrils().start([self = shared_from_this()](NativeFibril& fibril) {
    self->read_errors(fibril);
    self->collects_errors_ = false;
    self->tell_verdict();
  });
}

void OpenProgram::read_errors(NativeFibril& self) {
  Fd errors = take_pipe(true);
  char bytes[4096];
  while (self.await_fd(errors.get(), EPOLLIN) != Wake::cancelled) {
    const ssize_t got = ::read(errors.get(), bytes, sizeof bytes);
    if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR)) return;
    // The program waits while the reader of its stream is behind.
    for (bool has_room = got < 0 || add_errors({bytes, static_cast<std::size_t>(got)}); !has_room && !is_ended_ && !self.cancelled(); has_room = add_errors({}))
      self.sleep_until(deadline_after(std::chrono::milliseconds(10)));
  }
}

// Returns whether there is room for more.
bool OpenProgram::add_errors(std::string_view text) {
  std::unique_lock lock(mutex_);
  said_.append(text);
  const bool has_room = !options().has_live_errors || said_.unshown_bytes() < ErrorOutput::shown_bytes_max / 2;
  const std::function<void()> wake = std::exchange(on_errors_, nullptr);
  lock.unlock();
  if (wake) wake();
  return has_room;
}

std::string OpenProgram::take_errors(bool is_last) {
  const std::lock_guard lock(mutex_);
  return is_last ? said_.take_rest() : said_.take();
}

void OpenProgram::on_next_errors(std::function<void()> wake) {
  std::unique_lock lock(mutex_);
  if (said_.unshown_bytes() == 0) return void(on_errors_ = std::move(wake));
  lock.unlock();
  wake();
}

void OpenProgram::await_verdict(Answer then) {
  const bool asked = io_.post([self = shared_from_this(), then] {
    self->ask_verdict_.push_back(then);
    self->tell_verdict();
  });
  if (!asked) then(std::unexpected(node_is_stopping()));
}

void OpenProgram::tell_verdict() {
  if (!is_ended_ || collects_errors_) return;
  Reply verdict;
  if (!status_) verdict = status_;
  else if (was_stopped_) verdict = std::unexpected(stopped_failure(command_.text));
  else if (!options().is_ok(exit_status_of(wait_status_))) verdict = std::unexpected(shell_failure(command_, wait_status_, said_.last(tail_bytes_max)));
  else if (const auto fault = failed_step()) verdict = std::unexpected(failure_of_step(command_, *fault, said_.last(tail_bytes_max)));
  for (Answer& then : std::exchange(ask_verdict_, {})) then(verdict);
}

void OpenProgram::close_input() { write({}, nullptr); }

void OpenProgram::write(data::Text text, Answer then) {
  const bool asked = io_.post([self = shared_from_this(), text = std::move(text), then] {
    self->writes_.push_back({text, then});
    if (std::exchange(self->is_writing_, true)) return;
    self->io_.fibrils().start([self](NativeFibril& fibril) { self->serve_writes(fibril); });
  });
  if (!asked && then) then(std::unexpected(node_is_stopping()));
}

void OpenProgram::serve_writes(NativeFibril& self) {
  while (!writes_.empty()) {
    Write next = std::move(writes_.front());
    writes_.pop_front();
    if (next.then) {
      next.then(put(self, next.text.view()));
    } else {
      input_is_closed_ = true;
      program_->input.reset();
    }
  }
  is_writing_ = false;
}

Reply OpenProgram::put(NativeFibril& self, std::string_view text) {
  Fd& input = program_->input;
  while (!text.empty()) {
    if (self.cancelled()) return std::unexpected(node_is_stopping());
    if (input_is_closed_ || is_ended_) return std::unexpected(reads_no_more(command_.text));
    const ssize_t put = ::write(input.get(), text.data(), std::min(text.size(), pipe_step_bytes));
    if (put > 0) {
      text.remove_prefix(static_cast<std::size_t>(put));
    } else if (errno == EAGAIN) {
      self.await_fd(input.get(), EPOLLOUT);              // also when its last reader goes
    } else if (errno != EINTR) {
      return std::unexpected(reads_no_more(command_.text));
    }
  }
  return data::Datum();
}

}  // namespace m31::runtime
