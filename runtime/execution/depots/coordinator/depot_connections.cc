#include "runtime/execution/depots/coordinator/depot_connections.h"

#include <algorithm>

#include "kernel/data/codec.h"
#include "kernel/vm/state_code.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/base/processes/beside.h"
#include "runtime/cluster/constellation/key_files.h"

namespace m31::runtime {
namespace {

using LetterKind = depot::Letter::Kind;
// Beats are counted in place of time, so that a shell that was suspended does not give up all depots. The first limit
// is for a depot whose agent has stopped working too.
constexpr unsigned silent_beats_of_lost_agent = 8, silent_beats_max = 80;
constexpr unsigned depot_starts_max = 3;

}  // namespace

class DepotConnections::Proxies final : public vm::DepotProxies {
 public:
  explicit Proxies(std::shared_ptr<DepotConnections> all) : all_(std::move(all)) {}
  ~Proxies() override {
    await(nullptr);
    all_->io_.post([all = all_] { all->close(); });
  }
  Proxies(const Proxies&) = delete;

  std::vector<Event> take_events() override {
    const std::lock_guard lock(all_->mutex_);
    return std::exchange(all_->events_, {});
  }
  void await(std::function<void()> wake) override {
    std::unique_lock lock(all_->mutex_);
    all_->wake_ = std::move(wake);
    if (all_->events_.empty()) return;
    lock.unlock();
    all_->announce(std::nullopt);
  }
  void send(vm::DepotId depot, std::string order) override {
    all_->io_.post([all = all_, depot, order = std::move(order)] { all->send(depot, {LetterKind::owner, order}); });
  }
  std::string code_for(std::string_view state) override {
    shipping::SentPieces none;
    return all_->constellation_.code_for(all_->session_, vm::identities_in_state(state), none);
  }
  void dismiss(vm::DepotId depot, std::string why) override {
    all_->io_.post([all = all_, depot, why = std::move(why)] { all->remove(depot, why); });
  }
  void look_up(std::string lookup, std::function<void(std::string)> answered) override {
    all_->io_.post(
        [all = all_, lookup = std::move(lookup), answered = std::move(answered)] { all->look_up(lookup, answered); });
  }
  const std::shared_ptr<DepotConnections>& connections() const { return all_; }
  void log(const std::string& line) override { all_->constellation_.log("nodes", "in an exchange, " + line); }

 private:
  const std::shared_ptr<DepotConnections> all_;
};

DepotConnections::DepotConnections(IoThread& io, Constellation& constellation, SessionId session,
                                   std::shared_ptr<Slice> slice)
    : io_(io),
      constellation_(constellation),
      session_(session),
      slice_(std::move(slice)),
      flow_(std::to_string(random_word())) {}

std::shared_ptr<vm::DepotProxies> DepotConnections::open(const depot::Means& here, bool works_here) {
  if (std::exchange(was_opened_, true)) return nullptr;
  auto socket = here_.start(depot::command(beside_executable("m31d"), here));
  if (!socket) {
    constellation_.log("nodes",
                       "there is no exchange, because m31d cannot be started here: " + system_message(socket.error()));
    return nullptr;
  }
  keys_ = key_pair_of(random_key());
  announce(Event{Event::Kind::joined, vm::depot_here, {}, works_here ? here.cores : 0});
  io_.post([self = shared_from_this(), socket = std::move(*socket)]() mutable {
    self->connect(vm::depot_here, std::move(socket), {.name = "this machine", .is_on_this_machine = true});
    self->depots_[vm::depot_here].has_joined = true;
    self->keep_watching();
  });
  return std::make_shared<Proxies>(shared_from_this());
}

std::shared_ptr<DepotConnections> DepotConnections::behind(vm::DepotProxies& proxies) {
  return dynamic_cast<Proxies&>(proxies).connections();
}

void DepotConnections::confine(Admission admission) {
  admissions_.push_back(std::move(admission));
  for (const auto& [worker, agent] : agents_)
    if (const auto found = depots_.find(agent.depot);
        agent.starts > 0 && found != depots_.end() && !admits(found->second.agent))
      remove(agent.depot, "it may not get the keys of the join's first table");
}

bool DepotConnections::admits(const Constellation::Working& agent) const {
  return std::ranges::all_of(admissions_, [&](const Admission& admission) { return admission(agent); });
}

// The process here ends with its socket. Freeing its scratch file may take a while.
void DepotConnections::close() {
  depots_.clear();
  here_.kill();
  if (!here_.has_ended())
    io_.loop().add_timer(deadline_after(depot::heartbeat / 10), [self = shared_from_this()] { self->close(); });
}

void DepotConnections::announce(std::optional<Event> event) {
  std::unique_lock lock(mutex_);
  if (event) events_.push_back(std::move(*event));
  const std::function<void()> wake = std::exchange(wake_, nullptr);
  lock.unlock();
  if (wake) wake();
}

void DepotConnections::provide(const Constellation::Working& agent, std::function<void(bool)> then) {
  if (!admits(agent)) return then(false);
  Agent& known = agents_[agent.worker];
  if (known.starts == 0 || !depots_.contains(known.depot)) {
    if (known.starts >= depot_starts_max || !depots_.contains(vm::depot_here)) return then(false);
    known = {++last_id_, known.starts + 1};
    TunnelEnd end = constellation_.open(agent.worker, Service::depot,
                                        codec::encode(depot::Opening{flow_, key_text(keys_.public_key)}));
    if (!end.socket.is_open()) return then(false);
    connect(known.depot, std::move(end.socket), agent);
  }
  Depot& depot = depots_.at(known.depot);
  depot.has_joined ? then(true) : depot.waiting.push_back(std::move(then));
}

void DepotConnections::connect(vm::DepotId id, Fd socket, const Constellation::Working& agent) {
  FrameStream::Handlers handlers{
      [this, id](std::string_view frame) { on_frame(id, frame); },
      [this, id](const std::string&) { remove(id, "the process that kept the partitions has ended"); }};
  auto stream =
      std::make_unique<FrameStream>(io_.loop(), std::move(socket), Fd(), depot::message_bytes_max, std::move(handlers));
  stream->send(codec::encode(depot::Setup{id, key_text(keys_.secret_key), agent.is_on_this_machine}));
  depots_[id] = {agent, std::move(stream)};
}

void DepotConnections::send(vm::DepotId to, const depot::Letter& letter) {
  if (const auto found = depots_.find(to); found != depots_.end()) found->second.stream->send(codec::encode(letter));
}

void DepotConnections::on_frame(vm::DepotId id, std::string_view frame) {
  Depot& depot = depots_.at(id);
  depot.silent_beats = 0;
  const std::optional<depot::Letter> letter = codec::decode<depot::Letter>(frame);
  if (!letter || letter->kind == LetterKind::failed) {
    if (id != vm::depot_here) agents_[depot.agent.worker].starts = depot_starts_max;
    return remove(id, letter && !letter->bytes.empty() ? printable(letter->bytes) : "it has sent a malformed message");
  }
  if (!std::exchange(depot.has_joined, true))
    announce(Event{Event::Kind::joined, id, depot.agent.name, depot.agent.cores});
  for (const auto& then : std::exchange(depot.waiting, {})) then(true);
  if (letter->kind == LetterKind::owner)
    announce(Event{Event::Kind::reported, id, std::string(letter->bytes)});
  else if (letter->kind == LetterKind::remark)
    constellation_.log("nodes", depot.agent.name + " " + printable(letter->bytes));
  else if (letter->kind == LetterKind::question || letter->kind == LetterKind::answer)
    relay(id, *letter);
  else if (const auto asked = depot.lookups.extract(letter->number))
    asked.mapped()(std::string(letter->bytes));
}

void DepotConnections::look_up(std::string_view lookup, std::function<void(std::string)> answered) {
  if (!depots_.contains(vm::depot_here)) return answered("");
  depots_[vm::depot_here].lookups[++last_lookup_] = std::move(answered);
  send(vm::depot_here, {LetterKind::lookup, lookup, 0, last_lookup_});
}

void DepotConnections::relay(vm::DepotId from, depot::Letter letter) {
  const vm::DepotId to = std::exchange(letter.peer, from);
  if (letter.kind == LetterKind::answer) {
    if (letter.bytes.empty()) return remove(from, "it does not have the partitions that it should");
    if (depots_.at(from).questions.erase({to, letter.number}) > 0) send(to, letter);
  } else if (depots_.contains(to)) {
    depots_[to].questions.emplace(from, letter.number);
    send(to, letter);
  } else {
    send(from, {LetterKind::answer, {}, to, letter.number});
  }
}

// The owner learns of the loss before any task can report that it has stalled.
void DepotConnections::remove(vm::DepotId id, const std::string& why) {
  const auto removed = depots_.extract(id);
  if (!removed) return;
  const Depot& depot = removed.mapped();
  constellation_.log("nodes", depot.agent.name + " has left an exchange: " + why);
  if (depot.has_joined) announce(Event{Event::Kind::lost, id, why});
  for (const auto& [asker, number] : depot.questions) send(asker, {LetterKind::answer, {}, id, number});
  for (const auto& [number, answered] : depot.lookups) answered("");
  for (const auto& then : depot.waiting) then(false);
}

void DepotConnections::keep_watching() {
  std::vector<vm::DepotId> silent;
  for (auto& [id, depot] : depots_) {
    const std::size_t received_bytes = depot.stream->received_bytes();
    if (std::exchange(depot.held_bytes, received_bytes) != received_bytes) depot.silent_beats = 0;
    if (id != vm::depot_here && ++depot.silent_beats > silent_beats_of_lost_agent) silent.push_back(id);
  }
  const auto working = silent.empty() ? std::vector<Constellation::Working>() : constellation_.working(slice_);
  for (const vm::DepotId id : silent)
    if (const Depot& depot = depots_.at(id);
        depot.silent_beats > silent_beats_max ||
        std::ranges::count(working, depot.agent.worker, &Constellation::Working::worker) == 0)
      remove(id, "it does not answer");
  announce(std::nullopt);
  if (!depots_.empty())
    io_.loop().add_timer(deadline_after(depot::heartbeat), [self = shared_from_this()] { self->keep_watching(); });
}

}  // namespace m31::runtime
