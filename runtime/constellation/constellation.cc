#include "runtime/constellation/constellation.h"

#include <fmt/format.h>

#include <algorithm>

#include "runtime/concurrency/event_count.h"
#include "runtime/concurrency/random.h"
#include "runtime/io/blocking_pool.h"
#include "runtime/wire/host_names.h"
#include "runtime/wire/local_sockets.h"

namespace m31::runtime {

namespace {

// `m31d --local 3 & m31sh --connect` starts both at once.
constexpr auto first_local_agent_within = std::chrono::milliseconds(500);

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

Constellation::Constellation(const DirectoryOptions& options)
    : log_(options.log),
      network_(loop_, coordinator_),
      coordinator_(network_, {.name = machine_name(), .now_ns = monotonic_ns, .seed = random_word(), .log = log_}),
      directory_(loop_, network_, coordinator_, options) {
  tick();
  thread_ = start_quiet_thread([this] {
    const std::lock_guard lock(mutex_);
    const auto has_ended = [this] {
      directory_.settle();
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
}

void Constellation::log_counts() {
  const std::lock_guard lock(mutex_);
  const auto& [ran, held_stream, stayed, lost] = turn_counts;
  log_("nodes",
       fmt::format("{} turns ran on agents, {} held a stream, {} stayed otherwise, {} were lost; {} bytes sent",
                   ran.load(), held_stream.load(), stayed.load(), lost.load(), coordinator_.sent_bytes()));
}

void Constellation::tick() {
  directory_.tick();
  coordinator_.tick();
  loop_.add_timer(std::chrono::steady_clock::now() + std::chrono::nanoseconds(tick_ns), [this] { tick(); });
}

void Constellation::settle() {
  Dispatcher& dispatcher = coordinator_.dispatcher();
  for (auto& [wish, queue] : waiting_) {
    const std::vector<WorkerId> among = wish.empty() ? std::vector<WorkerId>() : with_slots(wish);
    const bool has_slots = wish.empty() ? dispatcher.slots() > 0 : !among.empty();
    for (; !queue.empty(); queue.pop_front()) {
      const auto slot = has_slots ? dispatcher.reserve(queue.front().session, queue.front().cost, among) : std::nullopt;
      if (!slot && has_slots) break;
      queue.front().granted(slot);
    }
  }
  std::erase_if(waiting_, [](const auto& each) { return each.second.empty(); });
  slots_.store(dispatcher.slots(), std::memory_order_relaxed);
  has_free_slot_.store(dispatcher.open_turns() < dispatcher.slots(), std::memory_order_relaxed);
}

std::vector<std::string> Constellation::await_agents(std::chrono::milliseconds patience) {
  using State = WorkerStatus::State;
  using Origin = Directory::Entry::Origin;
  const auto some_is = [this](State state, bool counts_members) {
    for (WorkerId worker = 0; worker < coordinator_.worker_count(); ++worker)
      if (coordinator_.status(worker).state == state &&
          (counts_members || directory_.entry(worker).origin != Origin::member))
        return true;
    return false;
  };
  const auto now = std::chrono::system_clock::now;
  std::unique_lock lock(mutex_);
  std::vector<std::string> problems = directory_.setup_errors();
  changed_.wait_until(lock, now() + first_local_agent_within, [&] { return !directory_.lacks_local_agent(); });
  changed_.wait(lock, [&] { return !some_is(State::connecting, problems.empty() && !some_is(State::ready, true)); });
  changed_.wait_until(lock, now() + patience, [&] { return !some_is(State::connecting, true); });
  std::vector<std::pair<WorkerStatus, Address>> failed;
  for (WorkerId worker = 0; worker < coordinator_.worker_count(); ++worker) {
    const WorkerStatus& status = coordinator_.status(worker);
    const bool is_missed = directory_.entry(worker).origin == Origin::discovered
                               ? !status.why.starts_with(no_such_agent)
                               : directory_.is_listed(worker);
    if (status.state == State::unreachable && is_missed) failed.emplace_back(status, coordinator_.first_route(worker));
  }
  const bool lacks_local_agent = directory_.lacks_local_agent();
  lock.unlock();
  for (const auto& [status, route] : failed) {
    const bool may_be_host = route.kind == Address::Kind::curve && !status.why.starts_with(unknown_key);
    const std::string advice = may_be_host ? advice_on_host(route.host) : "";
    problems.push_back(status.title() + ": " + status.why);
    if (!advice.empty())
      problems.back() +=
          "\n  " + advice + (status.is_member ? ". There, end the agent and run  m31d --advertise IP &" : "");
  }
  if (lacks_local_agent)
    problems.emplace_back("no agent runs on this machine: start one with  m31d &  or several with  m31d --local 2 &");
  return problems;
}

void Constellation::await_each(const std::function<bool(const AgentInfo&)>& holds, std::chrono::milliseconds at_most) {
  const SteadyTime deadline = deadline_after(at_most);
  while (!std::ranges::all_of(agents(), holds) && std::chrono::steady_clock::now() < deadline) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock);  // for a tick at most
  }
}

bool Constellation::has_agents() {
  return std::ranges::any_of(agents(),
                             [](const AgentInfo& agent) { return agent.status.state == WorkerStatus::State::ready; });
}

std::vector<AgentInfo> Constellation::agents() {
  Update dispatcher(*this);
  std::vector<AgentInfo> all;
  for (const WorkerId worker : directory_.matching({})) {
    const Directory::Entry& entry = directory_.entry(worker);
    all.push_back({coordinator_.status(worker), dispatcher->load(worker), dispatcher->turns_run(worker), entry.labels,
                   entry.member, entry.told, directory_.is_this_machine(worker), directory_.is_draining(worker),
                   entry.is_requested});
  }
  return all;
}

std::expected<WorkerId, std::string> Constellation::find(std::string_view node) {
  const std::vector<WorkerId> found = directory_.matching(node);
  if (!found.empty()) return found.front();
  std::string names = "here";
  for (const WorkerId worker : directory_.matching({})) names += ", " + coordinator_.status(worker).name;
  return std::unexpected("no node has the name or label `" + printable(node) + "`: there are " + names);
}

std::expected<std::string, std::string> Constellation::resolve(std::string_view node) {
  const std::lock_guard lock(mutex_);
  const auto worker = find(node);
  if (!worker) return std::unexpected(worker.error());
  return coordinator_.status(*worker).name;
}

TunnelEnd Constellation::open(std::string_view node, Service service, std::string_view argument) {
  const std::lock_guard lock(mutex_);
  const auto worker = find(node);
  return worker ? directory_.open(*worker, service, argument) : TunnelEnd::refused(worker.error());
}

std::expected<std::string, std::string> Constellation::ask(std::string_view node, Service service,
                                                           std::string_view argument) {
  const TunnelEnd end = open(node, service, argument);
  const TunnelClosing& closing = end.closing.get();
  if (closing.kind != TunnelClosing::Kind::done) return std::unexpected(printable(closing.text));
  return closing.text;
}

std::vector<WorkerId> Constellation::with_slots(std::string_view node) {
  std::vector<WorkerId> found = directory_.matching(node);
  std::erase_if(found, [this](WorkerId worker) { return coordinator_.dispatcher().load(worker).slots == 0; });
  return found;
}

bool Constellation::takes_turns(std::string_view node) {
  const std::lock_guard lock(mutex_);
  return !with_slots(node).empty();
}

std::vector<std::string> Constellation::cells(SessionId session, std::size_t from) {
  Update dispatcher(*this);
  const std::vector<std::string>& all = dispatcher->cells(session);
  return {all.begin() + static_cast<std::ptrdiff_t>(std::min(from, all.size())), all.end()};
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
  for (auto& [wish, queue] : waiting_)
    std::erase_if(queue, [&](const Waiting& each) { return each.session == session; });
  dispatcher->forget(session);
}

std::optional<Reservation> Constellation::reserve(SessionId session, const TurnCost& cost) {
  return Update(*this)->reserve(session, cost);
}

void Constellation::reserve_later(SessionId session, const TurnCost& cost, const std::string& wish, Granted granted) {
  const Update update(*this);
  waiting_[wish].push_back({session, cost, std::move(granted)});
}

void Constellation::start(TurnOrder order, Dispatcher::Done done) {
  Update(*this)->start(std::move(order), std::move(done), monotonic_ns());
}
void Constellation::recall(TurnId id) { Update(*this)->recall(id); }
void Constellation::withdraw(TurnId id) { Update(*this)->withdraw(id); }

}  // namespace m31::runtime
