#include "tests/replica/world.h"

#include <algorithm>
#include <filesystem>

#include "kernel/base/ensure.h"
#include "tests/replica/file_bytes.h"

namespace m31::tests {
namespace {

constexpr std::uint64_t microsecond_ns = 1000;
constexpr std::uint64_t epoch_ns = 1'800'000'000 * second_ns;

std::string directory_in_memory() {
  std::string path = "/dev/shm/m31-replicas-XXXXXX";
  ENSURE(::mkdtemp(path.data()) != nullptr);
  return path;
}

}  // namespace

Machine::Machine(World& world, std::string name_given)
    : name(std::move(name_given)), directory(world.directory + "/" + name), world_(world) {}

std::uint64_t Machine::now_ns() { return world_.now_ns(); }
std::uint64_t Machine::wall_ns() { return epoch_ns + world_.now_ns() + clock_offset_ns; }
std::uint64_t Machine::random() { return world_.random(); }

// Shards are placed by free space, so a seed would not replay if it depended on what other programs write meanwhile.
DiskSpace Machine::disk_space(const std::string&) {
  return {.size_bytes = std::uint64_t{20} << 30, .free_bytes = std::uint64_t{16} << 30};
}

void Machine::log(const std::string& line) {
  std::string shown = line;
  for (std::size_t at = 0; (at = shown.find(world_.directory)) != shown.npos;) shown.erase(at, world_.directory.size());
  world_.note(name + ": " + shown);
  if ((line.contains("has stopped") || line.starts_with("the copy in")) && !world_.may_replicas_stop && !may_stop)
    world_.violate(name + ": " + shown);
}

void Machine::start() {
  if (is_up()) return;
  std::filesystem::create_directory(directory);
  replica = std::make_unique<Replica>(static_cast<Host&>(*this), ReplicaOptions{.directory = directory,
                                                                                .member = name,
                                                                                .name = name,
                                                                                .disk_bytes_max = disk_bytes_max,
                                                                                .tuning = tuning,
                                                                                .labels = labels,
                                                                                .boot = std::to_string(boots)});
  after(world_.below(replica_tick_ns), [this] { tick(); });
}

void Machine::kill() {
  ++life_;
  jobs_.clear();
  replica.reset();  // What it still says or begins is dropped.
  ++life_;
  jobs_.clear();
  paused_until_ns = 0;
}

// Each sector that the write changes reaches the disk or does not.
void Machine::tear_next_write() {
  const std::string before = contents_of(log_path()), watermark = contents_of(watermark_path());
  jobs_[Thread::log].front()();
  std::string after = contents_of(log_path());
  for (std::size_t at = written_bytes(before), end = written_bytes(after); at < end;) {
    const std::size_t count = std::min(end - at, disk_sector_bytes - at % disk_sector_bytes);
    if (world_.one_in(2)) after.replace(at, count, count, '\0');
    at += count;
  }
  if (world_.one_in(4)) after.resize(std::max(written_bytes(before), written_bytes(after) - 1));
  overwrite(log_path(), after);
  overwrite(watermark_path(), watermark);
  posted_.clear();
}

void Machine::lose_power() {
  if (is_up() && !jobs_[Thread::log].empty()) tear_next_write();
  kill();
  ++boots;
  if (!watermark_after_.empty() && contents_of(watermark_path()) == watermark_after_ && world_.one_in(2))
    overwrite(watermark_path(), watermark_before_);
}

void Machine::wipe() {
  kill();
  std::filesystem::remove_all(directory);
}

void Machine::after(std::uint64_t delay_ns, runtime::Task task) {
  world_.at(now_ns() + delay_ns, [this, life = life_, task = std::move(task)]() mutable {
    if (life != life_ || !is_up()) return;
    // A process that wakes up finds its sockets ready in any order.
    if (now_ns() < paused_until_ns)
      return after(paused_until_ns - now_ns() + world_.below(millisecond_ns), std::move(task));
    task();
    replica->settle();
  });
}

void Machine::tick() {
  std::vector<Peer> members;
  for (const Machine& each : world_.machines)
    if (&each != this && !is_gone) members.push_back({each.name, each.is_gone});
  replica->set_members(std::move(members), true);
  replica->tick();
  const Report own = replica->report();
  if (world_.digests.try_emplace({own.generation.id, own.applied}, own.digest).first->second != own.digest &&
      !world_.may_replicas_stop)
    world_.violate(name + " has another digest at index " + std::to_string(own.applied));
  after(replica_tick_ns, [this] { tick(); });
}

// Frames of one lane arrive in order, as those of a tunnel do.
bool Machine::send(const MemberId& to, Lane lane, std::string frame) {
  Machine& other = world_.named(to);
  if (!is_up() || is_gone || other.is_gone) return false;
  if (!other.is_up()) return world_.one_in(4);
  if (world_.cuts.contains({name, to}) || (world_.loses_one_in > 0 && world_.one_in(world_.loses_one_in))) return true;
  if ((world_.is_cut && world_.is_cut(*this)) || (world_.loses && world_.loses(other, frame))) return true;
  if (world_.overhear) world_.overhear(*this, other, frame);
  std::uint64_t& arrival_ns = last_arrival_ns_[{to, lane}];
  arrival_ns = std::max(arrival_ns, now_ns() + world_.network_delay_ns());
  other.after(arrival_ns - now_ns(), [this, &other, frame = std::move(frame)] {
    if (!other.replica->came_from(name, frame) && !world_.may_replicas_stop) world_.violate("a message was refused");
  });
  return true;
}

void Machine::respond(ConnectionNumber to, std::string frame) {
  if (!is_up() || (world_.loses_one_in > 0 && world_.one_in(world_.loses_one_in))) return;
  world_.at(now_ns() + world_.network_delay_ns(), [this, to, frame = std::move(frame)] {
    if (const auto user = world_.users.find(to); user != world_.users.end()) user->second->came(frame);
  });
}

void Machine::run(Thread thread, runtime::Task job) {
  jobs_[thread].push_back(std::move(job));
  const std::uint64_t takes_ns = world_.below(now_ns() < slow_until_ns ? 400 * millisecond_ns : 3 * millisecond_ns);
  std::uint64_t& done_ns = busy_until_ns_[thread];
  done_ns = std::max(done_ns, now_ns()) + takes_ns;
  after(done_ns - now_ns(), [this, thread] { run_next(thread); });
}

// A kill may come between a job and what it has posted.
void Machine::run_next(Thread thread) {
  std::deque<runtime::Task>& waiting = jobs_[thread];
  if (waiting.empty()) return;
  if (thread == Thread::log) watermark_before_ = contents_of(watermark_path());
  waiting.front()();
  if (thread == Thread::log) watermark_after_ = contents_of(watermark_path());
  waiting.pop_front();
  if (thread == Thread::state && commit_ns > 0 && !posted_.empty()) {
    after(commit_ns, std::move(posted_.back()));
    posted_.pop_back();
  }
  after(world_.below(100 * microsecond_ns), [posted = std::exchange(posted_, {})]() mutable {
    for (runtime::Task& task : posted) task();
  });
}

void Machine::drain() {
  for (auto& [thread, waiting] : jobs_) {
    if (thread >= Thread::blocks) continue;
    if (!waiting.empty() && world_.one_in(2)) waiting.front()();
    waiting.clear();
  }
  posted_.clear();
}

void User::ask(Question question, Answered answered) {
  answered_ = std::move(answered);
  client_.begin(std::move(question), world_.now_ns());
  step();
}

store::Result<std::string> User::await(Question question) {
  const auto answer = std::make_shared<std::optional<store::Result<std::string>>>();
  ask(std::move(question), [answer](store::Result<std::string> given) { *answer = std::move(given); });
  world_.run_until([&] { return answer->has_value(); }, 60 * second_ns);
  return answer->value_or(std::unexpected(store::Error{store::ErrorCode::io, "no answer: " + world_.violation}));
}

void User::came(std::string_view frame) {
  client_.came(frame, world_.now_ns());
  step();
}

void User::step() {
  if (auto sending = client_.next_sending(world_.now_ns())) {
    if (sending->reconnects || !at_) {
      if (at_) at_->after(0, [at = at_, number = connection_] { at->replica->closed(number); });
      world_.users.erase(connection_);
      // Some users cannot dial the leader, and stay with a replica that passes their requests on.
      at_ = only                                              ? only
            : !sending->preferred.empty() && world_.one_in(2) ? &world_.named(sending->preferred)
                                                              : &world_.machines[world_.below(world_.machines.size())];
      world_.users[connection_ = ++world_.last_connection] = this;
    }
    if (!at_->is_up() || at_->is_gone)
      client_.lost(Client::Loss::unreachable, at_->name + " is down", world_.now_ns());
    else
      at_->after(world_.network_delay_ns(),
                 [at = at_, number = connection_, caller = caller_, frame = std::move(sending->frame)] {
                   at->replica->came(number, caller, frame);
                 });
  }
  const std::uint64_t step_number = ++steps_;
  if (auto answer = client_.take_answer()) return std::exchange(answered_, nullptr)(std::move(*answer));
  if (client_.due_ns() == UINT64_MAX) return;
  world_.at(std::max(client_.due_ns(), world_.now_ns()), [this, step_number] {
    if (step_number == steps_) step();
  });
}

World::World(std::uint64_t seed, std::size_t machine_count, const Tuning& tuning)
    : random(seed), directory(directory_in_memory()) {
  for (std::size_t i = 0; i < machine_count; ++i)
    machines.emplace_back(*this, std::string(1, static_cast<char>('a' + i))).tuning = tuning;
  for (Machine& machine : machines) machine.start();
}

World::~World() {
  for (Machine& machine : machines) machine.kill();
  std::filesystem::remove_all(directory);
}

std::uint64_t World::network_delay_ns() { return below(one_in(50) ? 80 * millisecond_ns : 2 * millisecond_ns); }

bool World::run_until(const std::function<bool()>& holds, std::uint64_t patience_ns) {
  const std::uint64_t deadline_ns = now_ns_ + patience_ns;
  while (violation.empty() && !holds()) {
    if (events_.empty() || events_.begin()->first > deadline_ns) {
      now_ns_ = deadline_ns;
      return false;
    }
    auto next = events_.extract(events_.begin());
    now_ns_ = next.key();
    next.mapped()();
  }
  return violation.empty();
}

void World::run_for(std::uint64_t time_ns) {
  run_until([] { return false; }, time_ns);
}

void World::create_store() {
  const std::string order = codec::encode(Request{.question = BeginGeneration{.generation = {random() | 1}}});
  machines[0].replica->came(++last_connection, {}, order);
  machines[0].replica->settle();
}

Machine& World::named(std::string_view name) {
  const auto found = std::ranges::find(machines, name, &Machine::name);
  return found == machines.end() ? machines[0] : *found;
}

Machine* World::leader() {
  Machine* found = nullptr;
  for (Machine& each : machines)
    if (each.is_up() && each.replica->leads() &&
        (!found || each.replica->report().term > found->replica->report().term))
      found = &each;
  return found;
}

bool World::is_calm() {
  if (!leader()) return false;
  const Report head = leader()->replica->report();
  return head.applied == head.last_index && std::ranges::all_of(head.seats, [&](const Seat& seat) {
           const Machine& machine = named(seat.member);
           const Report own = machine.is_up() ? machine.replica->report() : Report();
           return own.id == seat.id && own.applied == head.applied && !machine.replica->doubt();
         });
}

void World::note(const std::string& line) { trace += std::to_string(now_ns_ / millisecond_ns) + " " + line + "\n"; }

void World::violate(const std::string& what) {
  if (violation.empty()) violation = what;
}

}  // namespace m31::tests
