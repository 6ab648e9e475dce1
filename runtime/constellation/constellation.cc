#include "runtime/constellation/constellation.h"

#include <fmt/format.h>

#include <algorithm>

#include "runtime/concurrency/event_count.h"
#include "runtime/concurrency/random.h"
#include "runtime/constellation/key_files.h"
#include "runtime/io/blocking_pool.h"
#include "runtime/wire/local_sockets.h"

namespace m31::runtime {

namespace {

constexpr std::uint64_t discover_every_ticks = 4;
// `m31d --local 3 & m31sh --connect` starts both at once.
constexpr auto first_local_agent_within = std::chrono::milliseconds(500);

EndpointOptions coordinator_options(bool traces) {
  const auto log = [traces](std::string_view category, const std::string& line) {
    if (traces) std::fputs(fmt::format("{}: {}\n", category, line).c_str(), stderr);
  };
  return {.name = machine_name(), .now_ns = monotonic_ns, .seed = random_word(), .log = log};
}

}  // namespace

class Constellation::Update {
 public:
  explicit Update(Constellation& of) : of_(of), lock_(of.mutex_) {}
  ~Update() { of_.settle(); }
  Dispatcher* operator->() { return &of_.coordinator_.dispatcher(); }

 private:
  Constellation& of_;
  const std::lock_guard<std::mutex> lock_;
};

Constellation::Constellation(const std::vector<Address>& addresses, bool traces)
    : traces_(traces), network_(loop_, coordinator_), coordinator_(network_, coordinator_options(traces)) {
  for (const Address& address : addresses) add(address);
  tick();
  thread_ = start_quiet_thread([this] {
    const std::lock_guard lock(mutex_);
    const auto has_ended = [this] {
      settle();
      changed_.notify_all();
      return is_stopping_;
    };
    loop_.run_until(has_ended, &mutex_);
  });
}

Constellation::~Constellation() {
  loop_.post([this] { is_stopping_ = true; });
  thread_.join();
  coordinator_.say_bye();
  if (!traces_) return;
  const auto& [ran, held_stream, stayed, lost] = turn_counts;
  std::fputs(
      fmt::format("nodes: {} turns ran on agents, {} held a stream, {} stayed otherwise, {} were lost; {} bytes sent\n",
                  ran.load(), held_stream.load(), stayed.load(), lost.load(), coordinator_.sent_bytes())
          .c_str(),
      stderr);
}

void Constellation::add(const Address& address) {
  if (address == Address{}) {
    discovers_ = true;
    return;
  }
  for (WorkerId worker = 0; worker < coordinator_.worker_count(); ++worker)
    if (coordinator_.status(worker).address == address) return;
  if (address.kind == Address::Kind::curve && !network_.curve()) {
    const auto keys = load_own_keys();
    const auto enabled = keys ? network_.enable_curve(*keys) : std::unexpected(keys.error());
    if (!enabled) return setup_errors_.push_back(address.text() + ": " + enabled.error());
  }
  coordinator_.add_worker(address);
}

void Constellation::discover_local_agents() {
  WorkerId added = coordinator_.worker_count();
  for (std::string& name : local_agent_names()) add({.host = std::move(name)});
  while (added < coordinator_.worker_count()) discovered_.insert(added++);
}

void Constellation::tick() {
  if (discovers_ && (ticks_++ % discover_every_ticks == 0 || slots() == 0)) discover_local_agents();
  coordinator_.tick();
  loop_.add_timer(std::chrono::steady_clock::now() + std::chrono::nanoseconds(tick_ns), [this] { tick(); });
}

void Constellation::settle() {
  Dispatcher& dispatcher = coordinator_.dispatcher();
  for (; !waiting_.empty(); waiting_.pop_front()) {
    const auto reservation = dispatcher.reserve(waiting_.front().session, waiting_.front().cost);
    if (!reservation && dispatcher.slots() > 0) break;
    waiting_.front().granted(reservation);
  }
  slots_.store(dispatcher.slots(), std::memory_order_relaxed);
  has_free_slot_.store(dispatcher.open_turns() < dispatcher.slots(), std::memory_order_relaxed);
}

std::vector<std::string> Constellation::await_agents() {
  const auto some_is = [this](WorkerStatus::State state, bool only_local) {
    for (WorkerId worker = 0; worker < coordinator_.worker_count(); ++worker)
      if (const WorkerStatus& status = coordinator_.status(worker);
          status.state == state && (!only_local || status.address.kind == Address::Kind::local))
        return true;
    return false;
  };
  const auto has_local = [&] { return !discovers_ || some_is(WorkerStatus::State::ready, true); };
  std::unique_lock lock(mutex_);
  changed_.wait_until(lock, std::chrono::system_clock::now() + first_local_agent_within, has_local);
  changed_.wait(lock, [&] { return !some_is(WorkerStatus::State::connecting, false); });
  std::vector<std::string> problems = setup_errors_;
  for (WorkerId worker = 0; worker < coordinator_.worker_count(); ++worker) {
    const WorkerStatus& status = coordinator_.status(worker);
    const bool is_stale = discovered_.contains(worker) && status.why.starts_with(no_such_agent);
    if (status.state == WorkerStatus::State::unreachable && !is_stale)
      problems.push_back(status.address.text() + ": " + status.why);
  }
  if (!has_local()) problems.emplace_back("no agent runs on this machine: start some with  m31d --local 2 &");
  return problems;
}

std::vector<AgentInfo> Constellation::agents() {
  Update dispatcher(*this);
  std::vector<AgentInfo> all;
  for (WorkerId worker = 0; worker < coordinator_.worker_count(); ++worker) {
    const WorkerStatus& status = coordinator_.status(worker);
    if (discovered_.contains(worker) && status.state != WorkerStatus::State::ready &&
        status.state != WorkerStatus::State::silent)
      continue;
    all.push_back({status, dispatcher->load(worker), dispatcher->turns_run(worker)});
  }
  return all;
}

std::size_t Constellation::working_agents() {
  return std::ranges::count_if(agents(), [](const AgentInfo& agent) { return agent.load.turns > 0; });
}

std::string Constellation::name_of(WorkerId worker) {
  const std::lock_guard lock(mutex_);
  return coordinator_.status(worker).name;
}

void Constellation::add_cell(SessionId session, std::string cell) { Update(*this)->add_cell(session, std::move(cell)); }

void Constellation::forget(SessionId session) {
  Update dispatcher(*this);
  std::erase_if(waiting_, [&](const Waiting& each) { return each.session == session; });
  dispatcher->forget(session);
}

std::optional<Reservation> Constellation::reserve(SessionId session, const TurnCost& cost) {
  return Update(*this)->reserve(session, cost);
}

void Constellation::reserve_later(SessionId session, const TurnCost& cost, Granted granted) {
  const Update update(*this);
  waiting_.push_back({session, cost, std::move(granted)});
}

void Constellation::start(TurnOrder order, Dispatcher::Done done) {
  Update(*this)->start(std::move(order), std::move(done), monotonic_ns());
}
void Constellation::recall(TurnId id) { Update(*this)->recall(id); }
void Constellation::withdraw(TurnId id) { Update(*this)->withdraw(id); }

}  // namespace m31::runtime
