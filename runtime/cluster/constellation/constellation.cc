#include "runtime/cluster/constellation/constellation.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/data/codec.h"
#include "kernel/vm/state_code.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/base/io/blocking_pool.h"
#include "runtime/base/io/local_sockets.h"
#include "runtime/cluster/offload/slice.h"
#include "runtime/cluster/wire/host_names.h"

namespace m31::runtime {

namespace {

// `m31d --local 3 & m31sh --connect` starts both at once.
constexpr auto first_local_agent_within = std::chrono::milliseconds(500);
constexpr std::chrono::milliseconds others_within{10'000}, report_every{1500}, long_wait{20'000};
constexpr std::size_t awaited_shown_max = 3;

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
      coordinator_(network_, {.name = machine_name(), .now_ns = monotonic_ns, .seed = random_word(), .log = log_},
                   options.accepts_other_builds),
      directory_(loop_, network_, coordinator_, options) {
  tick();
  thread_ = start_quiet_thread([this] {
    const std::lock_guard lock(mutex_);
    const auto has_ended = [this] {
      directory_.settle();
      note_special_agents();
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

// A launcher must be a child of the thread that outlives it.
void Constellation::add(std::span<const Address> addresses) {
  std::unique_lock lock(mutex_);
  bool is_done = false;
  loop_.post([&] {
    directory_.tick();  // This machine may have become a member a moment ago.
    for (const Address& address : addresses) directory_.add_named(address);
    directory_.tick();
    coordinator_.tick();
    is_done = true;
  });
  changed_.wait(lock, [&] { return is_done; });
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
  slots_.store(dispatcher.slots(), std::memory_order_relaxed);
  waiting_.serve(dispatcher, [this](const Steering& steering) {
    const std::optional<NodeChoice> choice = choose_quickly(steering);
    return choice ? *choice : choose_nodes(node_views(), steering);
  });
  std::erase_if(probes_, [this](const auto& probe) {
    const WorkerStatus& status = coordinator_.status(probe.first);
    if (status.state == WorkerStatus::State::ready && coordinator_.watch(probe.first).is_probing()) return false;
    probe.second(status.name);
    return true;
  });
  has_free_slot_.store(dispatcher.open_turns() < dispatcher.slots(), std::memory_order_relaxed);
}

bool Constellation::is_any(WorkerStatus::State state, bool counts_members) const {
  for (WorkerId worker = 0; worker < coordinator_.worker_count(); ++worker)
    if (coordinator_.status(worker).state == state &&
        (counts_members || directory_.entry(worker).origin != Directory::Entry::Origin::member))
      return true;
  return false;
}

// Returns a phrase for each of the first few agents that were named and are still connecting, and one for the others.
std::vector<std::string> Constellation::awaited(bool only_jobs) const {
  std::vector<std::string> phrases;
  for (WorkerId worker = 0; worker < coordinator_.worker_count(); ++worker) {
    const WorkerStatus& status = coordinator_.status(worker);
    if (status.state != WorkerStatus::State::connecting || !directory_.entry(worker).is_requested) continue;
    const bool is_job = status.address.kind == Address::Kind::slurm || status.address.kind == Address::Kind::k8s;
    if (only_jobs && (!is_job || status.why.empty())) continue;
    phrases.push_back(status.why.empty() ? status.name : status.name + ": " + status.why);
  }
  if (const std::size_t count = phrases.size(); count > awaited_shown_max + 1) {
    phrases.resize(awaited_shown_max);
    phrases.push_back(fmt::format("{} more agents", count - awaited_shown_max));
  }
  return phrases;
}

// Returns false if it gave up waiting for some.
bool Constellation::await_named(std::unique_lock<std::mutex>& lock, bool is_needed) {
  using State = WorkerStatus::State;
  SteadyTime deadline = is_needed ? SteadyTime::max() : deadline_after(others_within);
  SteadyTime report_at = deadline_after(report_every);
  const SteadyTime long_at = deadline_after(long_wait);
  std::vector<std::string> reported;
  for (;; changed_.wait(lock)) {  // for a tick at most
    const bool has_agent = is_any(State::ready, true);
    if (!is_any(State::connecting, directory_.setup_errors().empty() && !has_agent)) return true;
    if (has_agent) deadline = std::min(deadline, deadline_after(others_within));
    const SteadyTime now = std::chrono::steady_clock::now();
    if (now >= deadline) return false;
    if (now < report_at) continue;
    report_at = now + report_every;
    // The log of a script only needs the waits that are long, or may last for hours.
    const std::vector<std::string> before =
        std::exchange(reported, awaited(::isatty(STDERR_FILENO) != 1 && now < long_at));
    for (const std::string& phrase : reported)
      if (!std::ranges::count(before, phrase)) log_(notice, "waiting for " + phrase);
  }
}

std::vector<std::string> Constellation::await_agents(std::chrono::milliseconds patience, bool is_needed) {
  using State = WorkerStatus::State;
  using Origin = Directory::Entry::Origin;
  const auto now = std::chrono::system_clock::now;
  std::unique_lock lock(mutex_);
  std::vector<std::string> problems = directory_.setup_errors();
  changed_.wait_until(lock, now() + first_local_agent_within, [&] { return !directory_.lacks_local_agent(); });
  if (await_named(lock, is_needed))
    changed_.wait_until(lock, now() + patience, [&] { return !is_any(State::connecting, true); });
  else
    for (const std::string& phrase : awaited(false))
      problems.push_back("the program starts while it is still waiting for " + phrase);
  coordinator_.settle_names();
  std::vector<std::pair<WorkerStatus, Address>> failed;
  for (WorkerId worker = 0; worker < coordinator_.worker_count(); ++worker) {
    const WorkerStatus& status = coordinator_.status(worker);
    if (directory_.entry(worker).is_duplicate) continue;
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
    // The agents of `slurm:N` or `k8s:N` mostly fail for the same reason.
    if (std::ranges::count(problems, status.title() + ": " + status.why)) continue;
    problems.push_back(status.title() + ": " + status.why);
    if (!advice.empty())
      problems.back() += "\n  " + advice +
                         (status.is_member ? ". On that machine, stop the agent and run `m31d --advertise IP &`" : "");
  }
  if (lacks_local_agent)
    problems.emplace_back(
        "no agent is running on this machine: start one with `m31d &` or several with `m31d --local 2 &`");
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
                   entry.member, entry.announcer.told(), directory_.is_this_machine(worker),
                   directory_.is_draining(worker), entry.is_requested, coordinator_.watch(worker).figures()});
  }
  return all;
}

std::expected<WorkerId, std::string> Constellation::find(std::string_view node) {
  const std::vector<WorkerId> found = directory_.matching(node);
  if (!found.empty()) return found.front();
  if (node.empty()) return std::unexpected("no agent is connected");
  for (WorkerId worker = 0; worker < coordinator_.worker_count(); ++worker)
    if (const WorkerStatus& status = coordinator_.status(worker);
        status.name == node && status.why.ends_with(install_same_build))
      return std::unexpected(status.why);
  std::string names = "here";
  for (const WorkerId worker : directory_.matching({})) names += ", " + coordinator_.status(worker).name;
  return std::unexpected("no node has the name or label `" + printable(node) + "`: the nodes are " + names);
}

auto Constellation::candidates(std::string_view node) -> std::expected<std::vector<Candidate>, std::string> {
  const std::lock_guard lock(mutex_);
  const auto first = find(node);
  if (!first) return std::unexpected(first.error());
  std::vector<Candidate> found;
  for (const WorkerId worker : directory_.matching(node))
    if (const WorkerStatus& status = coordinator_.status(worker);
        directory_.entry(worker).gives_login && status.state == WorkerStatus::State::ready)
      found.push_back({status.name, std::max<unsigned>(1, coordinator_.dispatcher().load(worker).cores)});
  // The call then fails there with the reason.
  if (found.empty()) found.push_back({coordinator_.status(*first).name});
  return found;
}

void Constellation::learn_members_behind(const std::string& agent) {
  const auto is_it = [&](const AgentInfo& each) {
    return each.status.name == agent && each.status.address.is_launched();
  };
  if (std::ranges::none_of(agents(), is_it)) return;
  auto names =
      codec::decode<std::vector<std::string>>(ask(agent, Service::forward, codec::encode(Forwarded{})).value_or(""));
  const std::lock_guard lock(mutex_);
  gateway_ = agent;
  behind_gateway_ = std::move(names).value_or(std::vector<std::string>());
  std::erase_if(behind_gateway_, [this](const std::string& name) { return !is_agent_name(name) || find(name); });
}

std::vector<std::string> Constellation::members_behind() {
  const std::lock_guard lock(mutex_);
  return behind_gateway_;
}

TunnelEnd Constellation::open(std::string_view node, Service service, std::string_view argument) {
  const std::lock_guard lock(mutex_);
  std::string forwarded;
  if (std::ranges::count(behind_gateway_, node) > 0) {
    argument = forwarded =
        codec::encode(Forwarded{std::string(node), std::exchange(service, Service::forward), std::string(argument)});
    node = gateway_;
  }
  const auto worker = find(node);
  if (!worker) return TunnelEnd::refused(worker.error());
  TunnelEnd end = directory_.open(*worker, service, argument);
  end.send_now = [this, worker = *worker, id = end.id](std::string_view bytes) {
    const std::lock_guard sending(mutex_);
    return directory_.entry(worker).tunnels->send_now(id, bytes);
  };
  return end;
}

std::expected<std::string, std::string> Constellation::ask(std::string_view node, Service service,
                                                           std::string_view argument) {
  const TunnelEnd end = open(node, service, argument);
  const TunnelClosing& closing = end.closing.get();
  if (closing.kind != TunnelClosing::Kind::done) return std::unexpected(printable(closing.text));
  return closing.text;
}

NodeViews Constellation::node_views() {
  NodeViews nodes;
  for (const WorkerId worker : directory_.matching({})) {
    const Directory::Entry& entry = directory_.entry(worker);
    nodes.push_back({worker, coordinator_.status(worker).name, entry.labels, coordinator_.dispatcher().load(worker),
                     coordinator_.terms(worker), entry.is_untrusted, directory_.is_this_machine(worker)});
  }
  return nodes;
}

void Constellation::note_special_agents() {
  bool has_untrusted = false, has_dedicated = false;
  for (WorkerId worker = 0; worker < coordinator_.worker_count(); ++worker) {
    has_untrusted |= directory_.entry(worker).is_untrusted;
    has_dedicated |= coordinator_.terms(worker).is_dedicated;
  }
  has_untrusted_agents_.store(has_untrusted);
  has_dedicated_agents_.store(has_dedicated);
}

// Most turns may go to any agent, which takes no look at each of them.
std::optional<NodeChoice> Constellation::choose_quickly(const Steering& steering) const {
  const bool has_slots = slots_.load() > 0;
  if (steering.has_wishes() || steering.slice || !steering.plan.empty()) return std::nullopt;
  if (has_untrusted_agents_.load() || has_dedicated_agents_.load()) return std::nullopt;
  return NodeChoice{has_slots ? NodeChoice::Rule::if_it_pays : NodeChoice::Rule::stays, {}, {}};
}

NodeChoice Constellation::choose(const Steering& steering) {
  if (std::optional<NodeChoice> choice = choose_quickly(steering)) return std::move(*choice);
  const std::lock_guard lock(mutex_);
  return choose_nodes(node_views(), steering);
}

bool Constellation::is_untrusted(WorkerId worker) {
  const std::lock_guard lock(mutex_);
  return directory_.entry(worker).is_untrusted;
}

std::vector<std::string> Constellation::names_in(Slice& slice) {
  const std::lock_guard lock(mutex_);
  NodeViews nodes = node_views();
  slice.keep_members(nodes);
  std::vector<std::string> names;
  names.reserve(nodes.size());
  for (const NodeView& node : nodes) names.emplace_back(node.name);
  return names;
}

std::expected<void, std::string> Constellation::probe(std::string_view node, Probed done) {
  const Update update(*this);
  const auto worker = find(node);
  if (!worker) return std::unexpected(worker.error());
  coordinator_.probe_bandwidth(*worker);
  probes_.emplace_back(*worker, std::move(done));
  return {};
}

bool Constellation::shares_machine(WorkerId worker) const {
  return coordinator_.status(worker).address.kind == Address::Kind::local || directory_.is_this_machine(worker);
}

bool Constellation::is_on_this_machine(WorkerId worker) {
  const std::lock_guard lock(mutex_);
  return shares_machine(worker);
}

auto Constellation::working(const std::shared_ptr<Slice>& slice) -> std::vector<Working> {
  const std::lock_guard lock(mutex_);
  std::vector<Working> found;
  for (const WorkerId worker : choose_nodes(node_views(), {.slice = slice}).among) {
    const WorkerStatus& status = coordinator_.status(worker);
    found.push_back({worker, status.name, coordinator_.dispatcher().load(worker).cores,
                     directory_.entry(worker).gives_login, shares_machine(worker), directory_.entry(worker).labels});
  }
  return found;
}

TunnelEnd Constellation::open(WorkerId worker, Service service, std::string_view argument) {
  const std::lock_guard lock(mutex_);
  return directory_.open(worker, service, argument);
}

std::string Constellation::code_for(SessionId session, std::span<const std::string> identities,
                                    shipping::SentPieces& sent) {
  return Update(*this)->code_for(session, identities, sent);
}

std::size_t Constellation::working_agents() {
  return std::ranges::count_if(agents(), [](const AgentInfo& agent) { return agent.load.turns > 0; });
}

std::string Constellation::name_of(WorkerId worker) {
  const std::lock_guard lock(mutex_);
  return coordinator_.status(worker).name;
}

void Constellation::add_cell(SessionId session, shipping::PackedCell cell) {
  Update(*this)->add_cell(session, std::move(cell));
}

void Constellation::forget(SessionId session) {
  Update dispatcher(*this);
  waiting_.forget(session);
  dispatcher->forget(session);
}

std::optional<Reservation> Constellation::reserve(SessionId session, const TurnCost& cost,
                                                  std::span<const WorkerId> among) {
  Update dispatcher(*this);
  // A special agent may have come since the choice was made.
  if (among.empty() && !choose_quickly({})) return std::nullopt;
  return dispatcher->reserve(session, cost, among);
}

void Constellation::reserve_later(const Steering& steering, SlotRequest request) {
  const Update update(*this);
  waiting_.add(steering, std::move(request));
}

void Constellation::release_requests(SessionId session) {
  const std::lock_guard lock(mutex_);
  waiting_.release(session);
}

void Constellation::start(TurnOrder order, Dispatcher::Done done) {
  std::vector<std::string> identities = vm::identities_in_state(order.state);
  if (order.group && (order.group->fibrils.size() > 1 || !order.group->messages.empty())) {
    const auto add = [&](std::string_view state) {
      std::ranges::move(vm::identities_in_state(state), std::back_inserter(identities));
    };
    add(order.group->messages);
    for (const CarriedFibril& fibril : order.group->fibrils) add(fibril.state);
    std::ranges::sort(identities);
    identities.erase(std::ranges::unique(identities).begin(), identities.end());
  }
  Update(*this)->start(std::move(order), identities, std::move(done), monotonic_ns());
}
std::optional<TurnId> Constellation::hold(SessionId session, WorkerId worker, Dispatcher::Done lost) {
  return Update(*this)->hold(session, worker, std::move(lost));
}
void Constellation::recall(TurnId id) { Update(*this)->recall(id); }
void Constellation::refuse(WorkerId worker) { Update(*this)->refuse(worker); }
void Constellation::withdraw(TurnId id) { Update(*this)->withdraw(id); }

}  // namespace m31::runtime
