#include "agent/agent.h"

#include <malloc.h>
#include <sys/epoll.h>
#include <sys/signalfd.h>

#include <csignal>

#include "agent/call_process.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/io/descriptor_limit.h"
#include "runtime/base/machine/machine_reader.h"
#include "runtime/base/processes/blocked_signals.h"
#include "runtime/cluster/constellation/key_files.h"
#include "runtime/cluster/launchers/build_id.h"
#include "runtime/cluster/offload/process_executor.h"
#include "runtime/cluster/wire/host_names.h"

namespace m31::agent {

using namespace runtime;

namespace {

constexpr std::size_t process_bytes_min = std::size_t{128} << 20, unaccounted_bytes_max = std::size_t{128} << 20;

constexpr std::uint64_t between_address_checks_ns = 1'000'000'000, between_session_checks_ns = heartbeat_ns - tick_ns;
// The processes of a client end some time after it, and a replica that has crashed is started again.
constexpr std::uint64_t busy_after_work_ns = 3'000'000'000;

std::size_t allocated_bytes() {
  const struct mallinfo2 heap = ::mallinfo2();
  return heap.uordblks + heap.hblkhd;
}

}  // namespace

Agent::Agent(AgentOptions options)
    : options_(std::move(options)),
      log_(options_.name),
      logged_members_(members_.shared_list()),
      network_(loop_, worker_),
      worker_(network_, worker_options()) {}

Agent::~Agent() {
  if (options_.local) ::unlink(options_.local->path.c_str());
}

std::expected<void, std::string> Agent::run() {
  watch_signals();
  make_room_for_descriptors();
  if (options_.standing_invitation) access_.invite_for_good(*options_.standing_invitation);
  std::string address = "local";
  if (options_.listen) {
    listens_at_ = *options_.listen;
    if (auto listens = listen(); !listens) return listens;
    address = is_member() ? options_.name : public_address().text() + "/" + key_text(own_key_);
  }
  if (is_member())
    if (auto described = describe_self(); !described) return described;
  if (options_.local) {
    network_.fds().accept_from(options_.local->socket);
    log_("agent", "m31 " + std::string(build_id()) + " is ready with " + std::to_string(options_.cores) +
                      (options_.cores == 1 ? " core" : " cores") + ":  m31sh --connect " + address);
  } else {
    network_.fds().adopt(Fd(STDIN_FILENO), Fd(STDOUT_FILENO));
  }
  tick();
  loop_.run_until([this] {
    settle();
    return is_stopping_ || (!options_.local && network_.fds().empty());
  });
  // A leader hands over through this agent's tunnels.
  loop_.unwatch(signals_.get());
  tend_store();
  const SteadyTime deadline = deadline_after(std::chrono::seconds(2));
  if (store_.is_running())
    loop_.run_until([&] {
      settle();
      return !store_.is_running() || std::chrono::steady_clock::now() >= deadline;
    });
  neighbours_.say_bye();
  worker_.say_bye();
  return {};
}

std::size_t Agent::bytes_per_slot() const {
  return std::max(options_.memory_bytes_max / slot_count(), process_bytes_min);
}

// The worker forgets a coordinator that loses a role, and its call process with it.
unsigned Agent::call_rights(const Identity& peer) const {
  const Roles roles = access_.roles_of(peer).value_or(0);
  return (roles & login_role ? may_fetch : 0) | (caller_of(peer).guests.empty() ? may_read_store : 0);
}

WorkerOptions Agent::worker_options() {
  // Its own image, even after an upgrade has replaced the file.
  const ExecutorOptions executor{"/proc/self/exe", slot_count(), bytes_per_slot(), std::ref(log_)};
  return {{.name = options_.name, .now_ns = monotonic_ns, .seed = random_word(), .log = std::ref(log_)},
          options_.cores,
          options_.memory_bytes_max,
          [this, executor](std::string_view peer, Executor::Done done) {
            ExecutorOptions options = executor;
            options.call_command = call_command(options_.name, options_.cores, call_rights(Identity(peer, own_key_)));
            return std::make_unique<ProcessExecutor>(loop_, std::move(options), std::move(done));
          },
          [this](std::string_view peer) { return access_.roles_of(Identity(peer, own_key_)); },
          [this](std::string_view peer, const Link& link, Multiplexer::Send send) {
            return accept(peer, link, std::move(send));
          },
          options_.forget_after_s,
          [machine = std::make_shared<MachineReader>(options_.data_directory)] { return machine->read(); },
          TurnTerms{options_.is_dedicated, bytes_per_slot()}};
}

void Agent::watch_signals() {
  const sigset_t signals = runtime::signal_set({SIGINT, SIGTERM});
  ::sigprocmask(SIG_BLOCK, &signals, nullptr);
  signals_.reset(::signalfd(-1, &signals, SFD_CLOEXEC));
  loop_.watch(signals_.get(), EPOLLIN, [this](std::uint32_t) { is_stopping_ = true; });
}

std::expected<void, std::string> Agent::listen() {
  const auto keys = load_own_keys();
  if (!keys) return std::unexpected(keys.error());
  own_key_ = keys->public_key;
  if (auto enabled = network_.enable_curve(*keys); !enabled) return enabled;
  const auto admits = [this](const Key& key) {
    return access_.roles_of(Identity(key_text(key), own_key_)).has_value();
  };
  Address& at = listens_at_;
  if (at.host == "localhost") at.host = "127.0.0.1";
  auto port = network_.curve()->listen(at, admits, std::ref(log_));
  if (!port && options_.listens_by_default)
    port = network_.curve()->listen({at.kind, at.host, 0}, admits, std::ref(log_));
  if (!port)
    return std::unexpected(
        "cannot listen on " + at.text() + ": " + port.error() +
        "\ntry: pass --listen a free port and an IP address of this machine, or 0.0.0.0 for all addresses");
  at.port = *port;
  return {};
}

Address Agent::public_address() const {
  if (const auto told = parse_host_and_port(options_.advertise, listens_at_.port)) return *told;
  Address at = listens_at_;
  if (at.host == "0.0.0.0" || at.host == "[::]") at.host = reachable_host();
  return at;
}

// systemd removes $XDG_RUNTIME_DIR when the user's last login ends, and makes an empty one at the next.
void Agent::keep_local_socket() {
  if (!options_.local) return;
  LocalListener& local = *options_.local;
  if (local.socket.is_open() && ::access(local.path.c_str(), F_OK) == 0) return;
  loop_.unwatch(local.socket.get());
  local = {.name = local.name};
  auto again = listen_locally(local.name);
  if (!again) return;
  local = std::move(*again);
  network_.fds().accept_from(local.socket);
  log_("agent", "the local socket was removed, so the agent created a new one");
}

// libzmq accepts a connection before this thread learns of it, and all members may connect at once.
void Agent::make_room_for_descriptors() const {
  constexpr std::size_t descriptors_per_client = 8;
  raise_descriptor_limit(descriptors_per_client * (clients_.size() + neighbours_.dialled_count()) +
                         std::min(members_.list().all().size(), members_max));
}

void Agent::tick() {
  follow_members();
  if (options_.local) keep_local_socket();
  const auto is_due = [now_ns = monotonic_ns()](std::uint64_t& due_ns, std::uint64_t pause_ns) {
    if (now_ns < due_ns) return false;
    due_ns = now_ns + pause_ns;
    return true;
  };
  if (is_due(address_check_ns_, between_address_checks_ns) && is_member()) correct_address();
  if (access_.take_change()) {
    neighbours_.gossip().announce_to_all();
    worker_.check_roles();
  }
  worker_.tick();
  neighbours_.tick();
  make_room_for_descriptors();
  logins_.reap(std::ref(log_));
  if (is_due(session_check_ns_, between_session_checks_ns) && options_.local)
    logins_.restart_sessions(login_options(), std::ref(log_));
  reap_flows();
  tend_store();
  // No option of libzmq bounds a message of many parts, and it says nothing of one before its last.
  if (network_.curve() &&
      allocated_bytes() > unaccounted_bytes_max + 4 * (worker_.held_bytes() + neighbours_.held_bytes())) {
    log_("wire", "rejected an incomplete message that used too much memory: all shells must reconnect");
    network_.curve()->restart_listener(listens_at_);
  }
  tick_at_ns_ = UINT64_MAX;
  plan_tick();
}

void Agent::settle() {
  if (options_.listen && members_.has_changed()) follow_members();
  neighbours_.settle();
  plan_tick();
}

// The links of other agents need nothing but heartbeats, unless they carry tunnels.
bool Agent::has_work() const {
  return is_stopping_ || std::ranges::any_of(clients_, [](const Client& client) {
           const std::shared_ptr<Tunnels> tunnels = client.tunnels.lock();
           return tunnels && (!tunnels->empty() || !client.contact->is_member_agent);
         });
}

// An idle agent sleeps until its next deadline, which is at the latest the next heartbeat.
void Agent::plan_tick() {
  const std::uint64_t now_ns = monotonic_ns();
  if (tick_at_ns_ <= now_ns + tick_ns) return;
  if (has_work()) busy_until_ns_ = now_ns + busy_after_work_ns;
  const std::uint64_t due_ns =
      std::min(neighbours_.next_tick_ns(), now_ns < busy_until_ns_ ? now_ns + tick_ns : UINT64_MAX);
  if (due_ns >= tick_at_ns_) return;
  tick_at_ns_ = due_ns;
  loop_.cancel_timer(timer_);
  timer_ =
      loop_.add_timer(std::chrono::steady_clock::now() + std::chrono::nanoseconds(due_ns - std::min(due_ns, now_ns)),
                      [this] { tick(); });
}

}  // namespace m31::agent
