#include "agent/agent.h"

#include <malloc.h>
#include <sys/epoll.h>
#include <sys/signalfd.h>

#include <csignal>

#include "agent/log.h"
#include "runtime/concurrency/event_count.h"
#include "runtime/concurrency/random.h"
#include "runtime/constellation/key_files.h"
#include "runtime/constellation/worker.h"
#include "runtime/offload/process_executor.h"
#include "runtime/wire/build_id.h"
#include "runtime/wire/network.h"

namespace m31::agent {

namespace {

using namespace runtime;

constexpr std::size_t process_bytes_min = std::size_t{128} << 20, unaccounted_bytes_max = std::size_t{128} << 20;

std::size_t allocated_bytes() {
  const struct mallinfo2 heap = ::mallinfo2();
  return heap.uordblks + heap.hblkhd;
}

class Agent {
 public:
  explicit Agent(const AgentOptions& options)
      : options_(options),
        log_(make_log(options.name)),
        network_(loop_, worker_),
        worker_(network_, worker_options()) {}

  std::expected<void, std::string> serve() {
    stop_at_signals();
    std::string address = "local";
    if (options_.listen) {
      const auto listens = listen(*options_.listen);
      if (!listens) return std::unexpected(listens.error());
      address = *listens;
    }
    if (options_.local) {
      network_.fds().accept_from(options_.local->socket.get());
      log_("agent", "m31 " + std::string(build_id()) + " is ready with " + std::to_string(options_.cores) +
                        (options_.cores == 1 ? " core" : " cores") + ":  m31sh --connect " + address);
    } else {
      network_.fds().adopt(Fd(STDIN_FILENO), Fd(STDOUT_FILENO));
    }
    tick();
    loop_.run_until([this] { return is_stopping_ || (!options_.local && network_.fds().empty()); });
    worker_.say_bye();
    return {};
  }

 private:
  WorkerOptions worker_options() {
    const std::size_t slots = std::size_t{slots_per_core} * options_.cores;
    // Its own image, even after an upgrade has replaced the file.
    ExecutorOptions executor{"/proc/self/exe", slots, std::max(options_.memory_bytes_max / slots, process_bytes_min),
                             log_};
    return {{.name = options_.name, .now_ns = monotonic_ns, .seed = random_word(), .log = log_},
            options_.cores,
            options_.memory_bytes_max,
            [this, executor](Executor::Done done) {
              return std::make_unique<ProcessExecutor>(loop_, executor, std::move(done));
            }};
  }

  void stop_at_signals() {
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    ::sigprocmask(SIG_BLOCK, &signals, nullptr);
    signals_.reset(::signalfd(-1, &signals, SFD_CLOEXEC));
    loop_.watch(signals_.get(), EPOLLIN, [this](std::uint32_t) { is_stopping_ = true; });
  }

  // Gives the address for shells.
  std::expected<std::string, std::string> listen(Address at) {
    const auto keys = load_own_keys();
    if (!keys) return std::unexpected(keys.error());
    if (const auto enabled = network_.enable_curve(*keys); !enabled) return std::unexpected(enabled.error());
    const auto admits = [own = keys->public_key](const Key& key) { return key == own || is_admitted(key); };
    if (at.host == "localhost") at.host = "127.0.0.1";
    auto port = network_.curve()->listen(at, admits, log_);
    if (!port && options_.takes_any_port) port = network_.curve()->listen({at.kind, at.host, 0}, admits, log_);
    if (!port)
      return std::unexpected("cannot listen at " + at.text() + ": " + port.error() +
                             "\ntry: --listen with an IP address of this machine, or 0.0.0.0 for all, and a free port");
    at.port = *port;
    if (at.host == "0.0.0.0" || at.host == "[::]") at.host = machine_name();
    return at.text() + "/" + key_text(keys->public_key);
  }

  void tick() {
    worker_.tick();
    // No option of libzmq bounds a message of many parts, and it says nothing of one before its last.
    if (network_.curve() && allocated_bytes() > unaccounted_bytes_max + 4 * worker_.held_bytes()) {
      log_("wire", "refused an unfinished message that takes too much memory: all shells have to connect again");
      network_.curve()->restart_listener();
    }
    loop_.add_timer(std::chrono::steady_clock::now() + std::chrono::nanoseconds(tick_ns), [this] { tick(); });
  }

  const AgentOptions& options_;
  const Log log_;
  EventLoop loop_;
  Network network_;
  Worker worker_;
  Fd signals_;
  bool is_stopping_ = false;
};

}  // namespace

std::expected<void, std::string> serve(const AgentOptions& options) {
  auto served = Agent(options).serve();
  if (options.local) ::unlink(options.local->path.c_str());
  return served;
}

}  // namespace m31::agent
