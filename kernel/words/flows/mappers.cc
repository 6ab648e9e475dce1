#include "kernel/words/flows/mappers.h"

#include <chrono>
#include <new>
#include <utility>

namespace m31::words {
namespace {

constexpr std::chrono::milliseconds job_time{50};

}  // namespace

void Mappers::add(std::unique_ptr<Mapper> mapper) {
  const std::lock_guard lock(mutex_);
  workers_.push_back({std::move(mapper)});
  ++count_;
  if (!waiting_.empty()) start(workers_.back());
}

std::size_t Mappers::count() {
  const std::lock_guard lock(mutex_);
  return count_;
}

void Mappers::submit(std::shared_ptr<Attempt> attempt) {
  const std::lock_guard lock(mutex_);
  waiting_.push_back(std::move(attempt));
  for (Worker& worker : workers_)
    if (worker.state == Worker::State::idle) return start(worker);
}

bool Mappers::is_done(const Attempt& attempt) {
  const std::lock_guard lock(mutex_);
  return attempt.is_done;
}

void Mappers::wake_after(const Attempt& attempt, std::function<void()> wake) {
  std::unique_lock lock(mutex_);
  if (attempt.is_done || count_ == 0) {
    lock.unlock();
    return wake();
  }
  awaited_ = &attempt;
  wake_owner_ = std::move(wake);
}

void Mappers::close() {
  {
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
    waiting_.clear();
    wake_owner_ = nullptr;
    for (const Worker& worker : workers_)
      if (worker.attempt) worker.attempt->is_cancelled = true;
  }
  const std::lock_guard nobody_runs(running_);
  for (Worker& worker : workers_) {
    worker.mapper.reset();
    worker.attempt.reset();
  }
}

// REQUIRES: the mutex is held.
void Mappers::start(Worker& worker) {
  threads_.submit([self = shared_from_this(), &worker] { self->work(worker); });
  worker.state = Worker::State::running;
}

void Mappers::wake(Worker& worker) {
  const std::lock_guard lock(mutex_);
  worker.was_woken = worker.state != Worker::State::waiting;
  if (!worker.was_woken && !is_closed_) start(worker);
}

// Returns false if there is nothing to do.
bool Mappers::take_attempt(Worker& worker) {
  const std::lock_guard lock(mutex_);
  while (!waiting_.empty() && waiting_.front()->is_cancelled) waiting_.pop_front();
  if (waiting_.empty()) {
    worker.state = Worker::State::idle;
    return false;
  }
  worker.attempt = std::move(waiting_.front());
  waiting_.pop_front();
  return true;
}

// Returns false if the job has to end.
bool Mappers::goes_on_after(Worker& worker, Mapper::Progress progress) {
  if (progress == Mapper::Progress::going) return true;
  std::unique_lock lock(mutex_);
  if (progress == Mapper::Progress::waiting) {
    if (std::exchange(worker.was_woken, false)) return true;
    worker.state = Worker::State::waiting;
    return false;
  }
  const std::shared_ptr<Attempt> attempt = std::move(worker.attempt);
  attempt->is_done = true;
  const bool is_lost = !worker.mapper;
  if (is_lost) --count_;
  const std::function<void()> wake =
      is_lost || awaited_ == attempt.get() ? std::exchange(wake_owner_, nullptr) : nullptr;
  lock.unlock();
  if (wake) wake();
  return !is_lost;
}

void Mappers::work(Worker& worker) {
  const std::shared_lock running(running_);
  if (const std::lock_guard lock(mutex_); is_closed_) return;
  for (const auto end = std::chrono::steady_clock::now() + job_time; std::chrono::steady_clock::now() < end;) {
    Mapper::Progress progress = Mapper::Progress::finished;
    try {
      if (!worker.attempt) {
        if (!take_attempt(worker)) return;
        worker.mapper->begin(worker.attempt, [all = weak_from_this(), &worker] {
          if (const auto self = all.lock()) self->wake(worker);
        });
      }
      progress = worker.mapper->run();
      if (progress == Mapper::Progress::finished && worker.mapper->is_broken()) worker.mapper.reset();
    } catch (const std::bad_alloc&) {
      worker.mapper.reset();
    }
    if (!goes_on_after(worker, progress)) return;
  }
  const std::lock_guard lock(mutex_);
  start(worker);
}

}  // namespace m31::words
