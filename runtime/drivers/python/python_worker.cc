#include "runtime/drivers/python/python_worker.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/epoll.h>
#include <sys/uio.h>
#include <sys/wait.h>

#include <array>
#include <csignal>
#include <cstring>

#include "kernel/data/column_batch.h"
#include "runtime/base/io/frame_stream.h"
#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/python/python_sources.h"

namespace m31::runtime {
namespace {

// The front end may be slower than a loop that prints. Of further output, only the end is shown after the call.
constexpr std::size_t live_output_bytes_max = std::size_t{16} << 20;
constexpr int worker_pipe_bytes = 1 << 20;
constexpr std::chrono::milliseconds worker_look_every{200};

std::string_view python_loader() {
  return std::ranges::find(python_sources(), "_loader", &LibrarySource::module)->text;
}

}  // namespace

// The protocol leaves the standard streams before Python starts, so that not even a wrapper script can print into it.
std::string PythonWorker::command_for(std::string_view interpreter) {
  return fmt::format(R"(exec {} -c 'import sys; sys.version_info < (3, 9) and sys.exit(126); )"
                     R"(pipe = open(3, "rb"); exec(pipe.read({})); run_m31_worker(pipe)' 3<&0 4>&1 </dev/null >&2)",
                     interpreter, python_loader().size());
}

PythonWorker::PythonWorker(IoThread& io, std::unique_ptr<ShProgram> program, ShCommand command, std::string_view setup)
    : io_(io), program_(std::move(program)), command_(std::move(command)), unsent_(python_loader()) {
  std::string files;
  for (const auto& [name, text] : python_sources()) files.append(name).append(1, '\0').append(text).append(1, '\0');
  append_frame(files, unsent_);
  append_frame(setup, unsent_);
}

void PythonWorker::keep(std::function<void()> on_end) {
  io_.loop().watch(program_->errors.get(), EPOLLIN, [this](std::uint32_t) {
    if (read_output() && shown_bytes_ < live_output_bytes_max) show_output();
  });
  io_.fibrils().start([this, kept = shared_from_this(), on_end = std::move(on_end)](NativeFibril& self) {
    const bool has_ended = program_->await_end(self);
    is_stopped_ = true;
    io_.loop().unwatch(program_->errors.get());
    if (!has_ended) program_->await_cleanup(self, true);
    program_->kill();  // It may have started other processes.
    status_ = program_->finish(self, io_);
    if (waiter_) waiter_->wake();
    on_end();
  });
}

void PythonWorker::stop(int signal) {
  is_stopped_ = true;
  program_->stop(signal);
}

// One read takes all that the pipe holds. Returns whether there was anything.
bool PythonWorker::read_output() {
  thread_local std::string bytes(pipe_step_bytes, '\0');
  const ssize_t count = ::read(program_->errors.get(), bytes.data(), bytes.size());
  if (count == 0) io_.loop().unwatch(program_->errors.get());
  if (count > 0) output_.append({bytes.data(), static_cast<std::size_t>(count)});
  return count > 0;
}

void PythonWorker::show_output() {
  if (!show_output_ || output_.unshown_bytes() == 0) return;
  shown_bytes_ += output_.unshown_bytes();
  show_output_(output_.take());
}

// A process that has left the group may hold the pipe after the worker has died.
bool PythonWorker::await(NativeFibril& self, const Fd& pipe, std::uint32_t events) {
  return self.await_fd(pipe.get(), events, deadline_after(worker_look_every)) != Wake::cancelled && !is_stopped_;
}

bool PythonWorker::send(NativeFibril& self, std::string_view head, std::string_view body) {
  if (body.size() > worker_pipe_bytes) ::fcntl(program_->input.get(), F_SETPIPE_SZ, worker_pipe_bytes);
  for (;;) {
    const std::array<iovec, 2> parts{
        {{const_cast<char*>(head.data()), head.size()}, {const_cast<char*>(body.data()), body.size()}}};
    const ssize_t count = ::writev(program_->input.get(), parts.data(), parts.size());
    if (count < 0 && errno != EAGAIN && errno != EINTR) return false;
    const std::size_t sent = std::max<ssize_t>(count, 0), of_head = std::min(sent, head.size());
    head.remove_prefix(of_head);
    body.remove_prefix(sent - of_head);
    if (head.empty() && body.empty()) return true;
    if (!await(self, program_->input, EPOLLOUT)) return false;
  }
}

bool PythonWorker::receive(NativeFibril& self, char* to, std::size_t bytes) {
  for (char* const end = to + bytes; to < end;) {
    const ssize_t count = ::read(program_->output.get(), to, end - to);
    if (count == 0 || (count < 0 && errno != EAGAIN && errno != EINTR)) return false;
    to += std::max<ssize_t>(count, 0);
    if (to < end && !await(self, program_->output, EPOLLIN)) return false;
  }
  return true;
}

Reply PythonWorker::receive_reply(NativeFibril& self) {
  std::uint32_t size = 0;
  if (!receive(self, reinterpret_cast<char*>(&size), sizeof size)) return std::unexpected(await_failure(self));
  if (size == 0 || size > data::python_value_bytes_max)
    return std::unexpected(Failure{ErrorKind::bad_data, "Python has sent a value that cannot be decoded"});
  if (command_.charges->limits_memory() && size > command_.charges->memory_bytes_max())
    return std::unexpected(command_.charges->over_memory());
  if (size > worker_pipe_bytes) ::fcntl(program_->output.get(), F_SETPIPE_SZ, worker_pipe_bytes);
  data::Buffer* buffer = nullptr;
  try {
    buffer = data::Buffer::make(size);
  } catch (const std::bad_alloc&) {
    return std::unexpected(Failure{ErrorKind::limit_exceeded, "there is not enough memory for the result of Python"});
  }
  data::Text reply(buffer, {buffer->bytes, size});
  if (!receive(self, buffer->bytes, size)) return std::unexpected(await_failure(self));
  return data::Datum::of_text(std::move(reply));
}

Failure PythonWorker::await_failure(NativeFibril& self) {
  waiter_ = &self;
  // It may have closed its pipe without exiting.
  while (!status_ && !self.cancelled())
    if (self.park(deadline_after(cleanup_time)) == Wake::timed_out) stop(SIGKILL);
  waiter_ = nullptr;
  if (!status_) return call_was_cancelled();
  if (!*status_) return status_->error();
  const int status = **status_;
  return {ErrorKind::shell_error,
          WIFSIGNALED(status)
              ? fmt::format("was ended by signal {} ({})", WTERMSIG(status), ::strsignal(WTERMSIG(status)))
              : fmt::format("exited with status {}", WEXITSTATUS(status)),
          exit_status_of(status)};
}

Reply PythonWorker::ask(NativeFibril& self, std::string_view request, const Call& call) {
  show_output_ = call.show_errors;
  shown_bytes_ = 0;
  program_->set_cell(call.program.owner.cell);
  const auto size = static_cast<std::uint32_t>(request.size());
  const std::string head = std::exchange(unsent_, {}).append(reinterpret_cast<const char*>(&size), sizeof size);
  Reply reply = send(self, head, request) ? receive_reply(self) : std::unexpected(await_failure(self));
  // What an interrupted worker prints is left to job control.
  if (!self.cancelled()) read_output();
  show_output();
  show_output_ = nullptr;
  reply ? program_->set_cell(nullptr) : stop(SIGINT);
  return reply;
}

}  // namespace m31::runtime
