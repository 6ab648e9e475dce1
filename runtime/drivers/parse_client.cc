#include "runtime/drivers/parse_client.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>

#include "runtime/base/processes/beside.h"
#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/drivers.h"
#include "runtime/base/io/fd.h"

namespace m31::runtime {
namespace {

constexpr int socket_buffer_bytes = 1 << 20;

std::string mib(std::uint64_t bytes) { return std::to_string(bytes >> 20) + " MiB"; }

const char* noun(ParseTask task) {
  switch (task) {
    case ParseTask::read_xlsx: return "workbook";
    case ParseTask::write_xlsx: return "table";
    case ParseTask::sql: return "query";
    case ParseTask::links: return "page";
    case ParseTask::s3_listing: return "listing";
    case ParseTask::document: return "document";
    case ParseTask::members:
    case ParseTask::member:
    case ParseTask::unzip:
    case ParseTask::files: return "archive";
    case ParseTask::gunzip: return "gzip data";
  }
  return "input";
}

std::string how_it_ended(int wait_status) {
  if (WIFSIGNALED(wait_status)) return "signal " + std::to_string(WTERMSIG(wait_status));
  return "status " + std::to_string(WEXITSTATUS(wait_status));
}

}  // namespace

ParseClient::ParseClient(IoThread& io, std::string helper_path, ParseLimits limits)
    : io_(io), helper_path_(std::move(helper_path)), limits_(limits), helpers_(limits.helpers_max) {}

ParseClient::~ParseClient() { io_.stop(); }

std::vector<pid_t> ParseClient::helpers() const {
  std::vector<pid_t> pids;
  for (const Helper& helper : helpers_)
    if (helper.process) pids.push_back(helper.process->pid());
  return pids;
}

void ParseClient::submit(Job job) {
  if (job.base.view().size() + job.body.view().size() > limits_.input_bytes_max) {
    job.done(std::unexpected(Failure{ErrorKind::bad_data, std::string("the ") + noun(job.task) + " has " + mib(job.body.view().size()) +
                                                    "; at most " + mib(limits_.input_bytes_max) + " are parsed"}));
    return;
  }
  waiting_.push_back(std::move(job));
  // An idle helper that runs is better than one that has to be started.
  Helper* chosen = nullptr;
  for (Helper& helper : helpers_)
    if (!helper.server && (!chosen || (!chosen->process && helper.process))) chosen = &helper;
  if (!chosen) return;
  chosen->server = io_.fibrils().start([this, chosen](NativeFibril& self) { serve(self, *chosen); }).get();
}

void ParseClient::cancel(std::uint64_t fibril) {
  std::deque<Job> ended;
  for (auto job = waiting_.begin(); job != waiting_.end();) {
    if (job->fibril == fibril) {
      ended.push_back(std::move(*job));
      job = waiting_.erase(job);
    } else {
      ++job;
    }
  }
  for (Job& job : ended) job.done(std::unexpected(call_was_cancelled()));
  for (Helper& helper : helpers_)
    if (helper.server && helper.fibril == fibril) helper.server->cancel();
}

void ParseClient::serve(NativeFibril& self, Helper& helper) {
  while (!waiting_.empty() && !self.cancelled()) {
    Job job = std::move(waiting_.front());
    waiting_.pop_front();
    helper.fibril = job.fibril;
    Payload payload = perform(self, helper, job);
    helper.fibril = 0;
    job.done(std::move(payload));
  }
  helper.server = nullptr;
  if (waiting_.empty()) return;
  // This fibril was cancelled for the sake of one job; the others want a new one. (Once the I/O
  // thread stops, that one is cancelled from its start, and so on until all jobs have been answered.)
  helper.server = io_.fibrils().start([this, &helper](NativeFibril& next) {
    if (next.cancelled() && !waiting_.empty()) {
      Job job = std::move(waiting_.front());
      waiting_.pop_front();
      job.done(std::unexpected(node_is_stopping()));
    }
    serve(next, helper);
  }).get();
}

ParseClient::Payload ParseClient::perform(NativeFibril& self, Helper& helper, const Job& job) {
  if (helper.process) {
    // Somebody may have killed it while it was idle: nobody's fault.
    char none;
    if (recv(helper.fd.get(), &none, 1, MSG_PEEK | MSG_DONTWAIT) >= 0 || errno != EAGAIN) end(self, helper);
  }
  if (!helper.process)
    if (int error = start(helper))
      return std::unexpected(Failure{ErrorKind::io_error, "cannot start " + helper_path_ + ", which parses untrusted input: " +
                                                    system_message(error), error});
  SteadyTime deadline = deadline_after(job.may_take_long ? std::chrono::seconds(long_task_s + 10) : limits_.deadline);
  std::string_view base = job.base.view(), body = job.body.view();
  ParseRequestHead head{parse_magic, job.task, limits_.payload_bytes_max, limits_.entries_max, base.size(), body.size()};
  Io status = write_all(self, helper.fd.get(), {reinterpret_cast<const char*>(&head), sizeof head}, deadline);
  if (status == Io::done) status = write_all(self, helper.fd.get(), base, deadline);
  if (status == Io::done) status = write_all(self, helper.fd.get(), body, deadline);
  Payload payload;
  if (status == Io::done) payload = receive(self, helper, deadline, status);
  if (status == Io::done) return payload;
  Failure failure = explain(self, helper, status);
  if (status != Io::cancelled) failure.message = std::string("the ") + noun(job.task) + " " + failure.message;
  return std::unexpected(std::move(failure));
}

ParseClient::Payload ParseClient::receive(NativeFibril& self, Helper& helper, SteadyTime deadline, Io& status) {
  ParseReplyHead head;
  status = read_all(self, helper.fd.get(), reinterpret_cast<char*>(&head), sizeof head, deadline);
  if (status != Io::done) return {};
  bool done = head.verdict == ParseVerdict::done;
  if (head.magic != parse_magic || head.size_bytes > (done ? limits_.payload_bytes_max : refusal_bytes_max)) {
    status = Io::closed;
    return {};
  }
  if (head.size_bytes == 0) return data::Text();
  data::Buffer* buffer = data::Buffer::make(head.size_bytes);
  data::Text payload(buffer, std::string_view(buffer->bytes, head.size_bytes));
  status = read_all(self, helper.fd.get(), buffer->bytes, head.size_bytes, deadline);
  if (status != Io::done || done) return payload;
  const ErrorKind kind = head.verdict == ParseVerdict::missing_member ? ErrorKind::not_found : ErrorKind::bad_data;
  return std::unexpected(Failure{kind, std::string(payload.view())});
}

Failure ParseClient::explain(NativeFibril& self, Helper& helper, Io status) {
  int wait_status = end(self, helper);
  switch (status) {
    case Io::done: break;
    case Io::cancelled: return call_was_cancelled();
    case Io::late:
      return {ErrorKind::timeout, "was not parsed within " + std::to_string(limits_.deadline.count()) + " ms; its parser was stopped"};
    case Io::closed:
      return {ErrorKind::bad_data, "could not be parsed: its parser ended with " + how_it_ended(wait_status) +
                             "; it is damaged, hostile or too large"};
  }
  return {ErrorKind::io_error, "could not be parsed"};
}

ParseClient::Io ParseClient::write_all(NativeFibril& self, int fd, std::string_view bytes, SteadyTime deadline) {
  while (!bytes.empty()) {
    ssize_t put = send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (put > 0) {
      bytes.remove_prefix(static_cast<std::size_t>(put));
      continue;
    }
    if (put < 0 && errno == EINTR) continue;
    if (put == 0 || (errno != EAGAIN && errno != EWOULDBLOCK)) return Io::closed;
    Wake wake = self.await_fd(fd, EPOLLOUT, deadline);
    if (wake == Wake::timed_out) return Io::late;
    if (wake == Wake::cancelled) return Io::cancelled;
  }
  return Io::done;
}

ParseClient::Io ParseClient::read_all(NativeFibril& self, int fd, char* to, std::size_t size_bytes, SteadyTime deadline) {
  while (size_bytes > 0) {
    ssize_t got = recv(fd, to, size_bytes, 0);
    if (got > 0) {
      to += got;
      size_bytes -= static_cast<std::size_t>(got);
      continue;
    }
    if (got < 0 && errno == EINTR) continue;
    if (got == 0 || (errno != EAGAIN && errno != EWOULDBLOCK)) return Io::closed;
    Wake wake = self.await_fd(fd, EPOLLIN, deadline);
    if (wake == Wake::timed_out) return Io::late;
    if (wake == Wake::cancelled) return Io::cancelled;
  }
  return Io::done;
}

// The helper dies with the thread that starts it, so that has to be the I/O thread.
int ParseClient::start(Helper& helper) {
  SocketPair sockets = make_socket_pair();
  for (int end : {sockets.ours.get(), sockets.theirs.get()})
    for (int option : {SO_SNDBUF, SO_RCVBUF}) setsockopt(end, SOL_SOCKET, option, &socket_buffer_bytes, sizeof socket_buffer_bytes);
  fcntl(sockets.ours.get(), F_SETFL, O_NONBLOCK);
  HelperCommand command{{helper_path_, {helper_path_, std::to_string(getpid())}}};
  if (limits_.opens_files) command.process.arguments.push_back("files");
  auto process = std::make_unique<ChildProcess>();
  auto socket = process->start(std::move(command), std::move(sockets));
  if (!socket) return socket.error();
  helper.process = std::move(process);
  helper.fd = std::move(*socket);
  return 0;
}

int ParseClient::end(NativeFibril& self, Helper& helper) {
  int wait_status = 0;
  const std::unique_ptr<ChildProcess> process = std::move(helper.process);
  process->kill();
  helper.fd.reset();
  auto reap = [&] { wait_status = process->wait(); };
  if (!self.run_blocking(io_.pool(), reap)) reap();
  return wait_status;
}

std::unique_ptr<ParseClient> ParseClient::another(bool opens_files) const {
  ParseLimits limits = limits_;
  limits.opens_files = opens_files;
  return std::make_unique<ParseClient>(io_, helper_path_, limits);
}

std::expected<std::vector<data::Datum>, Failure> items_of(const data::Text& payload) {
  std::vector<data::Datum> items;
  std::string_view left = payload.view();
  while (!left.empty()) {
    std::uint64_t size_bytes = 0;
    if (left.size() < sizeof size_bytes) return std::unexpected(Failure{ErrorKind::bad_data, "the parser's answer is damaged"});
    std::memcpy(&size_bytes, left.data(), sizeof size_bytes);
    left.remove_prefix(sizeof size_bytes);
    if (size_bytes > left.size()) return std::unexpected(Failure{ErrorKind::bad_data, "the parser's answer is damaged"});
    payload.buffer()->retain();
    items.push_back(data::Datum::of_text(data::Text(payload.buffer(), left.substr(0, size_bytes))));
    left.remove_prefix(size_bytes);
  }
  return items;
}

std::shared_ptr<ParseClient> make_parse_client(IoThread& io, const NodeOptions& options) {
  std::string path = options.parse_helper.empty() ? beside_executable("m31-parse") : options.parse_helper;
  return std::make_shared<ParseClient>(io, std::move(path), ParseLimits{});
}

}  // namespace m31::runtime
