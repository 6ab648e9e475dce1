#include "runtime/execution/scheduler/scheduler.h"

#include <sched.h>
#include <signal.h>

#include <algorithm>
#include <cstdio>

#include "kernel/vm/work.h"
#include "runtime/execution/scheduler/offloader.h"
#include "runtime/execution/scheduler/prefault_thread.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {

Scheduler::Scheduler(SchedulerOptions options, SchedulerSlabs& slabs) : options_(std::move(options)), slabs_(slabs) {
  can_order_threads();  // asking the kernel for it is quick while there is one thread
  enable_prefaulting();
  vm::call_before_long_work([] { this_driver_thread.expect_long_step(); });
}

void Scheduler::stop() {
  if (stopping_.exchange(true)) return;
  for (std::uint16_t i = 0; i < processor_count(); ++i) processors_[i]->wake();
  for (std::thread& thread : threads_) thread.join();
  stall_monitor_.stop();
  for (std::uint16_t i = 0; i < processor_count(); ++i)
    if (const LoopStats* stats = processors_[i]->stats()) std::fprintf(stderr, "%s\n", stats->report(i).c_str());
  // Ends that were dropped are still on their way; with them go the channels.
  for (bool any = true; any;) {
    any = false;
    for (std::uint16_t i = 0; i < processor_count(); ++i) {
      processors_[i]->enter();
      any = processors_[i]->receive_messages() || any;
      processors_[i]->leave();
    }
  }
}

unsigned Scheduler::cores() const {
  unsigned cores = options_.processors;
  if (cores == 0) {
    cpu_set_t set;
    CPU_ZERO(&set);
    cores = sched_getaffinity(0, sizeof set, &set) == 0 ? static_cast<unsigned>(CPU_COUNT(&set)) : 1;
  }
  return std::min<unsigned>(cores, cores_max);
}

Processor* Scheduler::add_processor(WorkerKind worker_kind) {
  const std::uint16_t index = count_.load(std::memory_order_relaxed);
  if (index == processors_max) return nullptr;
  processors_[index] = std::make_unique<Processor>(*this, index, worker_kind);
  if (agents_) Offloader::install(*processors_[index], *agents_);
  count_.store(static_cast<std::uint16_t>(index + 1), std::memory_order_release);
  return processors_[index].get();
}

void Scheduler::use_agents(Constellation& agents) {
  const std::lock_guard lock(mutex_);
  agents_ = &agents;
  for (const auto& each : std::span(processors_).first(processor_count()))
    each->mailbox().post([&processor = *each, &agents] { Offloader::install(processor, agents); });
}

Processor* Scheduler::claim_processor() {
  std::lock_guard lock(mutex_);
  if (unclaimed_.empty()) return add_processor(WorkerKind::session);
  Processor* processor = unclaimed_.back();
  unclaimed_.pop_back();
  return processor;
}

void Scheduler::give_back(Processor& processor) {
  std::lock_guard lock(mutex_);
  unclaimed_.push_back(&processor);
}

void Scheduler::end_sandbox(Sandbox& sandbox, ErrorKind kind, std::string message) {
  sandbox.end(kind, std::move(message));
  for (std::uint16_t i = 0; i < processor_count(); ++i)
    processors_[i]->mailbox().post(
        [processor = processors_[i].get(), held = hold(sandbox)] { processor->kill_in(*held); });
}

void Scheduler::end_in_time(Sandbox& sandbox) {
  // A restored sandbox may be older than this machine's clock.
  const auto left_ns = static_cast<std::int64_t>(sandbox.own_wall_end_ns() - monotonic_ns());
  const auto wait =
      std::chrono::ceil<std::chrono::milliseconds>(std::chrono::nanoseconds(std::max<std::int64_t>(left_ns, 0)));
  options_.run_after(wait, [this, held = hold(sandbox)] {
    end_sandbox(*held, ErrorKind::limit_exceeded, held->describe(Resource::wall));
  });
}

bool Scheduler::others_are_awake(std::uint16_t index) const {
  if (workers_.load(std::memory_order_relaxed) == 0) return false;
  for (std::uint16_t i = 0; i < processor_count(); ++i)
    if (i != index && processors_[i]->is_driven() && !processors_[i]->is_asleep()) return true;
  return false;
}

bool Scheduler::has_idle_worker() const {
  for (std::uint16_t i = 0; i < processor_count(); ++i)
    if (processors_[i]->worker_kind() == WorkerKind::general && processors_[i]->is_asleep()) return true;
  return !all_workers_started_.load(std::memory_order_relaxed);
}

void Scheduler::offer_work(Processor& from) {
  const unsigned workers = workers_.load(std::memory_order_relaxed);
  for (std::uint16_t i = 0; workers > 0 && i < processor_count(); ++i) {
    Processor& processor = *processors_[i];
    const bool is_for_it = from.worker_kind() == WorkerKind::long_running
                               ? processor.worker_kind() == WorkerKind::long_running
                               : processor.worker_kind() == WorkerKind::general;
    if (&processor != &from && is_for_it && processor.is_asleep()) return processor.wake();
  }
  if (from.worker_kind() == WorkerKind::long_running || all_workers_started_.load(std::memory_order_relaxed)) return;
  std::lock_guard lock(mutex_);
  if (!start_worker(WorkerKind::general)) all_workers_started_.store(true);
}

Processor* Scheduler::worker(WorkerKind worker_kind) {
  std::lock_guard lock(mutex_);
  start_worker(worker_kind);
  const auto& all = workers_by_kind_[worker_kind == WorkerKind::long_running];
  return all.empty() ? nullptr : all[next_worker_[worker_kind == WorkerKind::long_running]++ % all.size()];
}

Processor* Scheduler::start_worker(WorkerKind worker_kind) {
  constexpr unsigned long_running_workers_max = 16;
  auto& all = workers_by_kind_[worker_kind == WorkerKind::long_running];
  if (all.size() >=
      (worker_kind == WorkerKind::long_running ? std::min(workers_max() + 1, long_running_workers_max) : workers_max()))
    return nullptr;
  Processor* worker = add_processor(worker_kind);
  if (!worker) return nullptr;
  all.push_back(worker);
  workers_.fetch_add(1);
  // Signals are for the thread of the face: a worker is made with all of them blocked.
  sigset_t blocked, before;
  sigfillset(&blocked);
  pthread_sigmask(SIG_SETMASK, &blocked, &before);
  threads_.emplace_back([this, worker] { serve(*worker); });
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return worker;
}

void Scheduler::serve(Processor& processor) {
  processor.enter();
  while (!is_stopping()) {
    processor.run_once();
    processor.idle();
  }
  processor.leave();
}

}  // namespace m31::runtime
