#include "agent/replica_process.h"

#include <sys/epoll.h>
#include <sys/wait.h>

#include <csignal>

#include "kernel/data/codec.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/processes/beside.h"

namespace m31::agent {

using namespace runtime;
using namespace runtime::replication;

namespace {

constexpr std::uint64_t restart_after_ns = 200 * millisecond_ns, retry_failed_after_ns = 2 * second_ns;
constexpr std::uint64_t quick_crash_ns = 60 * second_ns;
constexpr unsigned quick_crashes_max = 3;

}  // namespace

std::expected<void, std::string> ReplicaProcess::start() {
  if (!start_) return std::unexpected("this agent keeps no replica of the shared store");
  if (monotonic_ns() < starts_again_ns_) return std::unexpected(failure_);
  started_ns_ = monotonic_ns();
  starts_again_ns_ = started_ns_ + retry_failed_after_ns;
  HelperStart start = *start_;
  start.is_suspect = quick_crashes_ >= quick_crashes_max;
  SocketPair control = make_socket_pair(SOCK_SEQPACKET);
  if (!send_packet(control.ours.get(), codec::encode(start))) return std::unexpected(failure_ = system_message(errno));
  const std::string path = beside_executable(helper_name);
  auto socket =
      helper_.start({{path, {helper_name}, {{STDERR_FILENO, STDERR_FILENO}}, own_environment()}, helper_control_fd},
                    std::move(control));
  if (!socket) {
    failure_ = start.name + " cannot start " + path + ": " + system_message(socket.error()) +
               "; the shared store is only built where Go is installed, so run `./m31 build`, which installs it";
    return std::unexpected(failure_);
  }
  control_ = std::move(*socket);
  loop_.watch(control_.get(), EPOLLIN, [this](std::uint32_t) { hear(); });
  return {};
}

void ReplicaProcess::hear() {
  while (const auto packet = receive_packet(control_.get())) {
    if (packet->bytes.empty()) return reap();
    last_line_ = printable(packet->bytes);
    log_("store", last_line_);
  }
}

// LMDB trusts its pages, so a damaged one can crash the helper at each start.
void ReplicaProcess::reap() {
  loop_.unwatch(control_.get());
  control_.reset();
  const int status = helper_.wait();
  const bool has_refused = WIFEXITED(status) && WEXITSTATUS(status) == 1;
  const bool has_crashed = WIFSIGNALED(status) ? WTERMSIG(status) != SIGKILL : WEXITSTATUS(status) > 1;
  quick_crashes_ = has_crashed && monotonic_ns() < started_ns_ + quick_crash_ns ? quick_crashes_ + 1 : 0;
  failure_ = has_refused ? last_line_ : "the replica of the shared store is restarting";
  starts_again_ns_ = monotonic_ns() + (has_refused ? retry_failed_after_ns : restart_after_ns);
  if (status != 0 && !has_refused) log_("store", "m31-store " + ending_text(status));
}

void ReplicaProcess::tick(std::optional<HelperStart> start) {
  const bool has_changed = start_ && (!start || start->constellation != start_->constellation);
  if (has_changed && is_running()) ::shutdown(control_.get(), SHUT_WR);
  start_ = std::move(start);
  if (!start_ || is_running() || monotonic_ns() < starts_again_ns_) return;
  const auto has = [&](const char* name) { return ::access((start_->directory + name).c_str(), F_OK) == 0; };
  if (!has("/replica/data.mdb") && !has("/blocks/id")) return;
  const std::string before = failure_;
  if (const auto started = this->start(); !started && started.error() != before) log_("store", started.error());
}

std::expected<Fd, std::string> ReplicaProcess::admit(const Visitor& visitor) {
  if (!is_running())
    if (auto started = start(); !started) return std::unexpected(started.error());
  SocketPair sockets = make_socket_pair(visitor.is_mapper ? SOCK_SEQPACKET : SOCK_STREAM);
  if (!sockets.ours.is_open() || !send_packet(control_.get(), codec::encode(visitor), sockets.theirs))
    return std::unexpected("the replica of the shared store takes no connections: " + system_message(errno));
  return std::move(sockets.ours);
}

}  // namespace m31::agent
