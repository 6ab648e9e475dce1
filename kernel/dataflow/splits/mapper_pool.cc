#include "kernel/dataflow/splits/mapper_pool.h"

#include <algorithm>
#include <chrono>
#include <new>
#include <ranges>
#include <utility>

#include "kernel/dataflow/splits/split_codec.h"

namespace m31::dataflow {
namespace {

using Reach = SplitSchedule::Reach;
constexpr std::chrono::milliseconds job_time{50};
constexpr SplitSchedule::MapperId first_id_here = 1U << 31;
constexpr std::uint64_t process_start_ns = 25'000'000;  // A budget pays this for each mapper on an agent.

std::uint64_t steady_ns() { return ns_since({}); }

}  // namespace

void MapperPool::add(std::unique_ptr<Mapper> mapper) {
  Lock lock(mutex_);
  const auto id = static_cast<MapperId>(first_id_here + workers_.size());
  workers_.push_back({id, std::move(mapper)});
  schedule_.add_mapper(id, Reach::here);
  settle(lock);
}

void MapperPool::add_agents(std::shared_ptr<vm::MapperProxies> agents, std::string job) {
  const Lock lock(mutex_);
  agents_ = std::move(agents);
  agents_->begin(std::move(job), weak_from_this());
}

MapperPool::Counts MapperPool::counts() {
  const Lock lock(mutex_);
  return {schedule_.count(Reach::here), schedule_.count(Reach::shared_files), schedule_.count(Reach::blocks)};
}

// REQUIRES: the mutex is held.
SplitSchedule::Ticket MapperPool::open(std::shared_ptr<Attempt> attempt) {
  attempt->ticket = ++last_ticket_;
  open_.emplace(last_ticket_, std::move(attempt));
  return last_ticket_;
}

void MapperPool::submit(std::shared_ptr<Attempt> attempt, Reach farthest, std::uint64_t expected_ns) {
  Lock lock(mutex_);
  schedule_.add(open(std::move(attempt)), farthest, expected_ns);
  settle(lock);
}

void MapperPool::submit_held(std::shared_ptr<Attempt> attempt, vm::HolderSet holders, std::uint64_t expected_ns) {
  Lock lock(mutex_);
  schedule_.add_held(open(std::move(attempt)), std::move(holders), expected_ns);
  settle(lock);
}

// Nothing is started here, because the attempts after this one may be cancelled next.
void MapperPool::cancel(Attempt& attempt) {
  const Lock lock(mutex_);
  attempt.is_cancelled = true;
  schedule_.withdraw(attempt.ticket);
  open_.erase(attempt.ticket);
}

bool MapperPool::is_done(const Attempt& attempt) {
  const Lock lock(mutex_);
  return attempt.is_done;
}

void MapperPool::wake_after(const Attempt* attempt, std::function<void()> wake) {
  Lock lock(mutex_);
  awaited_ = attempt ? std::optional(attempt->ticket) : std::nullopt;
  wake_owner_ = std::move(wake);
  settle(lock);
}

std::vector<std::string> MapperPool::take_program_failures() {
  const Lock lock(mutex_);
  return std::exchange(program_failures_, {});
}

void MapperPool::close() {
  {
    const Lock lock(mutex_);
    is_closed_ = true;
    wake_owner_ = nullptr;
    agents_ = nullptr;
    meter_agents();
    tasks_.clear();
    for (const auto& [ticket, attempt] : std::exchange(open_, {})) attempt->is_cancelled = true;
  }
  const std::lock_guard nobody_runs(running_);
  for (Worker& worker : workers_) {
    worker.mapper.reset();
    worker.next.reset();
  }
}

// Gives out what can be given out, releases the lock, and wakes the owner if what it waits for has happened.
void MapperPool::settle(Lock& lock, bool has_count_changed) {
  if (is_closed_) return;
  const std::uint64_t now_ns = steady_ns();
  schedule_.expect_mappers(agents_ && agents_->is_starting());
  do {
    resume_mappers();
    while (const auto order = schedule_.next_order(now_ns)) carry_out(*order);
  } while (gives_up_starved_attempt());
  const bool is_due =
      has_count_changed || (awaited_ ? !open_.contains(*awaited_) : !agents_ || !agents_->is_starting());
  const std::function<void()> wake = is_due ? std::exchange(wake_owner_, nullptr) : nullptr;
  lock.unlock();
  if (wake) wake();
}

void MapperPool::carry_out(const SplitSchedule::Order& order) {
  using Kind = SplitSchedule::Order::Kind;
  if (order.kind == Kind::give_up) return complete(order.ticket, {});
  if (order.kind == Kind::start) tasks_[order.mapper] = {open_.at(order.ticket), steady_ns()};
  if (order.kind == Kind::dismiss) tasks_.erase(order.mapper);
  if (order.mapper >= first_id_here) {
    if (order.kind != Kind::start) return;  // The mapper sees that its attempt is cancelled.
    Worker& worker = workers_[order.mapper - first_id_here];
    worker.next = open_.at(order.ticket);
    if (worker.state == Worker::State::idle) start(worker);
    return;
  }
  if (order.kind == Kind::stop) return agents_->stop(order.mapper);
  if (order.kind == Kind::dismiss) return agents_->dismiss(order.mapper);
  try {
    agents_->send(order.mapper, encode_attempt(*open_.at(order.ticket), *job_.origin));
  } catch (const std::bad_alloc&) {
    tasks_.erase(order.mapper);
    schedule_.declined(order.mapper, steady_ns());
  }
}

void MapperPool::give_up(SplitSchedule::Ticket ticket) {
  schedule_.withdraw(ticket);
  complete(ticket, {});
}

void MapperPool::complete(SplitSchedule::Ticket ticket, Outcome outcome) {
  const std::shared_ptr<Attempt> attempt = std::move(open_.extract(ticket).mapped());
  attempt->outcome = std::move(outcome);
  attempt->is_done = attempt->is_cancelled = true;
}

// ---- carries. REQUIRES: the mutex is held.

void MapperPool::pause(MapperId mapper, std::string carry) {
  Task& task = tasks_.at(mapper);
  task.is_paused = true;
  const Attempt& attempt = *task.attempt;
  if (!attempt.is_cancelled && attempt.carry_after->empty()) *attempt.carry_after = std::move(carry);
}

void MapperPool::resume_mappers() {
  std::vector<MapperId> released;
  for (auto& [mapper, task] : tasks_) {
    const Attempt& attempt = *task.attempt;
    if (!task.is_paused || (attempt.carry_before->empty() && !attempt.is_cancelled)) continue;
    task.is_paused = false;
    if (mapper >= first_id_here) {
      workers_[mapper - first_id_here].mapper->resume(*attempt.carry_before);
      start(workers_[mapper - first_id_here]);
    } else if (attempt.is_cancelled) {
      released.push_back(mapper);
    } else {
      agents_->send(mapper, encode_resumption(*attempt.carry_before));
    }
  }
  for (const MapperId mapper : released) {
    tasks_.erase(mapper);
    schedule_.finished(mapper, steady_ns());
  }
}

// If the first attempt has lost its mapper, all others may be waiting for its carry. The owner reads it instead.
bool MapperPool::gives_up_starved_attempt() {
  const auto tasks = std::views::values(tasks_);
  if (open_.empty() || tasks_.empty() || !std::ranges::all_of(tasks, &Task::is_paused)) return false;
  const std::shared_ptr<Attempt> first = open_.begin()->second;
  if (std::ranges::count(tasks, first, &Task::attempt) > 0 || (agents_ && agents_->is_starting())) return false;
  give_up(first->ticket);
  return true;
}

// ---- mappers on agents

// Their processor time is not known until they answer, so the budget pays for the time that passes. Returns false if it
// is used up. REQUIRES: the mutex is held.
bool MapperPool::meter_agents() {
  if (!job_.budget) return true;
  const std::uint64_t now_ns = steady_ns();
  std::uint64_t all_ns = 0;
  for (auto& [mapper, task] : tasks_) {
    if (mapper >= first_id_here) break;
    const std::uint64_t ns = now_ns - std::exchange(task.metered_ns, now_ns);
    task.attempt->spent_ns += ns;
    all_ns += ns;
  }
  return job_.budget->spend(all_ns);
}

void MapperPool::joined(MapperId mapper, bool shares_files) {
  Lock lock(mutex_);
  if (!is_closed_ && job_.budget) job_.budget->spend(process_start_ns);
  schedule_.add_mapper(mapper, shares_files ? Reach::shared_files : Reach::blocks);
  settle(lock, true);
}

void MapperPool::joined_at(MapperId mapper, vm::HolderId holder) {
  Lock lock(mutex_);
  if (!is_closed_ && job_.budget) job_.budget->spend(process_start_ns);
  schedule_.add_holder(mapper, holder);
  settle(lock, true);
}

bool MapperPool::answered(MapperId mapper, std::optional<std::string> outcome) {
  Lock lock(mutex_);
  if (is_closed_) return false;
  meter_agents();
  Outcome decoded;
  const Attempt* const attempt = tasks_.contains(mapper) ? tasks_[mapper].attempt.get() : nullptr;
  const bool is_valid = outcome && attempt && decode_outcome(*outcome, *attempt, decoded);
  if (is_valid && decoded.is_paused && attempt->carry_after) {
    pause(mapper, std::move(decoded.carry));
    settle(lock);
    return false;
  }
  tasks_.erase(mapper);
  if (is_valid && job_.program && !decoded.program_failure.empty()) {
    if (failing_nodes_.insert(decoded.program_node).second) program_failures_.push_back(decoded.program_failure);
    outcome.reset();
  }
  if (!outcome) schedule_.declined(mapper, steady_ns());
  const auto ticket = outcome ? schedule_.finished(mapper, steady_ns()) : std::nullopt;
  const bool is_of_use = ticket && is_valid && decoded.has_succeeded;
  if (ticket) complete(*ticket, is_of_use ? std::move(decoded) : Outcome());
  settle(lock);
  return is_of_use;
}

void MapperPool::lost(MapperId mapper) {
  Lock lock(mutex_);
  tasks_.erase(mapper);
  schedule_.remove_mapper(mapper);
  settle(lock, true);
}

void MapperPool::tick() {
  Lock lock(mutex_);
  if (!is_closed_ && !meter_agents())
    while (!open_.empty()) give_up(open_.begin()->first);
  settle(lock);
}

// ---- mappers here

// REQUIRES: the mutex is held.
void MapperPool::start(Worker& worker) {
  threads_.submit([self = shared_from_this(), &worker] { self->work(worker); }, job_.budget ? job_.budget->group() : 0);
  worker.state = Worker::State::running;
}

void MapperPool::wake(Worker& worker) {
  const Lock lock(mutex_);
  worker.was_woken = worker.state != Worker::State::waiting;
  if (!worker.was_woken && !is_closed_) start(worker);
}

// Returns false if there is nothing to do.
bool MapperPool::begin_attempt(Worker& worker) {
  Lock lock(mutex_);
  std::shared_ptr<Attempt> attempt = std::move(worker.next);
  if (!attempt) {
    worker.state = Worker::State::idle;
    return false;
  }
  lock.unlock();
  worker.is_reading = true;
  worker.began_ns = steady_ns();
  worker.bytes = attempt->split.bytes();
  worker.mapper->begin(std::move(attempt), [all = weak_from_this(), &worker] {
    if (const auto self = all.lock()) self->wake(worker);
  });
  return true;
}

// Returns false if the job has to end.
bool MapperPool::goes_on_after(Worker& worker, Mapper::Progress progress) {
  if (progress == Mapper::Progress::going) return true;
  Outcome outcome = progress == Mapper::Progress::finished && worker.mapper ? worker.mapper->take_outcome() : Outcome();
  Lock lock(mutex_);
  if (is_closed_) return false;
  if (progress == Mapper::Progress::waiting) {
    if (std::exchange(worker.was_woken, false)) return true;
    worker.state = Worker::State::waiting;
    return false;
  }
  if (outcome.is_paused) {
    pause(worker.id, std::move(outcome.carry));
    settle(lock);
    return false;
  }
  worker.is_reading = false;
  tasks_.erase(worker.id);
  if (outcome.has_succeeded) job_.log->was_read_here(worker.began_ns, worker.bytes);
  if (const auto ticket = schedule_.finished(worker.id, steady_ns())) complete(*ticket, std::move(outcome));
  const bool is_lost = !worker.mapper;
  if (is_lost) schedule_.remove_mapper(worker.id);
  settle(lock, is_lost);
  return !is_lost;
}

void MapperPool::work(Worker& worker) {
  const std::shared_lock running(running_);
  if (const Lock lock(mutex_); is_closed_) return;
  for (const auto end = std::chrono::steady_clock::now() + job_time; std::chrono::steady_clock::now() < end;) {
    Mapper::Progress progress = Mapper::Progress::finished;
    try {
      if (!worker.is_reading && !begin_attempt(worker)) return;
      progress = worker.mapper->run();
      if (progress == Mapper::Progress::finished && worker.mapper->is_broken()) worker.mapper.reset();
    } catch (const std::bad_alloc&) {
      worker.mapper.reset();
    }
    if (!goes_on_after(worker, progress)) return;
  }
  const Lock lock(mutex_);
  start(worker);
}

}  // namespace m31::dataflow
