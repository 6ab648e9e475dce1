#include "runtime/drivers/python/python_driver.h"

#include <csignal>
#include <list>
#include <random>

#include "runtime/base/io/descriptor_limit.h"
#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/environment_variables.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/python/python_worker.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {
namespace {

constexpr unsigned python_calls_at_once_max = 1024, python_workers_max = 256, descriptors_per_worker = 6;
constexpr std::size_t python_pools_max = 32;
constexpr std::chrono::seconds spare_worker_lasts{120};
constexpr std::chrono::milliseconds worker_sweep_every{500};
constexpr std::string_view outdated_reply = "o";

struct PoolKey {
  std::string module, interpreter, working_folder, folder;
  ChangedVariables variables, of_session;
  const Sandbox* sandbox = nullptr;
  std::uint64_t session = 0;
  bool is_spread = false, in_jail = true;
  bool operator==(const PoolKey&) const = default;
};

struct WorkerPool {
  struct Idle {
    std::shared_ptr<PythonWorker> worker;
    SteadyTime since;
  };
  PoolKey key;
  data::Text setup;
  std::shared_ptr<Sandbox> sandbox;
  std::vector<Idle> idle;
  std::list<NativeFibril*> waiting;
  std::int64_t busy = 0;

  bool is_in_use() const { return busy > 0 || !waiting.empty(); }
  void stop_idle_before(SteadyTime time) {
    for (const Idle& each : idle)
      if (each.since < time) each.worker->stop(SIGTERM);
    std::erase_if(idle, [](const Idle& each) { return !each.worker->is_usable(); });
  }
};

class PythonDriver final : public Driver {
 public:
  PythonDriver(IoThread& io, std::string jail_path, EndSandbox end_sandbox)
      : io_(io),
        jail_path_(std::move(jail_path)),
        end_sandbox_(std::move(end_sandbox)),
        queue_(io, python_calls_at_once_max, std::bind_front(&PythonDriver::perform, this)) {}
  ~PythonDriver() override { io_.stop(); }

  std::string_view name() const override { return "python"; }
  void call(Call call, Answer answer) override { queue_.call(std::move(call), std::move(answer)); }
  void cancel(std::uint64_t fibril) override { queue_.cancel(fibril); }
  bool has_failed() const override { return queue_.has_failed(); }

 private:
  enum Argument : std::uint8_t { module, interpreter, setup, request, workers, jail };

  Reply perform(NativeFibril& self, const Call& call) {
    if (call.args.at(request).text.view().empty())
      return data::Datum::of_text(std::string_view(std::to_string(++last_stamp_)));
    WorkerPool& pool = pool_for(call);
    const auto limit = std::clamp<std::int64_t>(call.args[workers].integer, 1, python_workers_max);
    const auto place = pool.waiting.insert(pool.waiting.end(), &self);
    while ((pool.busy >= limit || place != pool.waiting.begin()) && self.park() != Wake::cancelled) continue;
    pool.waiting.erase(place);
    const auto count_and_wake = [&](int change) {
      pool.busy += change;
      if (!pool.waiting.empty()) pool.waiting.front()->wake();
    };
    count_and_wake(1);
    Reply reply = ask_worker(self, pool, call);
    while (reply && reply->text.view() == outdated_reply) reply = ask_worker(self, pool, call);
    count_and_wake(-1);
    return reply;
  }

  Reply ask_worker(NativeFibril& self, WorkerPool& pool, const Call& call) {
    const auto worker = self.cancelled() ? std::unexpected(call_was_cancelled()) : take_worker(pool, call);
    Reply reply = worker ? (*worker)->ask(self, call.args[request].text.view(), call) : std::unexpected(worker.error());
    if (!reply) return reply;
    // A worker whose module could not be loaded, or is out of date, is of no further use.
    if (reply->text.view().starts_with('l') || reply->text.view() == outdated_reply) (*worker)->stop(SIGTERM);
    pool.idle.push_back({*worker, std::chrono::steady_clock::now()});
    return reply;
  }

  // The pools are in the order of their last use.
  WorkerPool& pool_for(const Call& call) {
    PoolKey key{std::string(call.args.at(module).text.view()),
                std::string(call.args.at(interpreter).text.view()),
                working_folder().value_or(""),
                call.program.folder,
                call.program.variables,
                changed_variables(),
                call.sandbox.get(),
                call.session_low,
                call.args.at(workers).integer > 0,
                call.args.at(jail).integer != 0};
    const auto known = std::ranges::find_if(pools_, [&](const WorkerPool& pool) {
      return pool.key == key && pool.setup.view() == call.args[setup].text.view();
    });
    if (known != pools_.end()) {
      pools_.splice(pools_.begin(), pools_, known);
      return *known;
    }
    // The same key with another setup means that the module's file was edited. A sandbox only displaces its like.
    std::size_t newer = 0;
    for (WorkerPool& pool : pools_)
      if (!pool.sandbox == !call.sandbox && (pool.key == key || ++newer >= python_pools_max))
        pool.stop_idle_before(SteadyTime::max());
    if (pools_.empty()) sweep_later();
    pools_.push_front({std::move(key), call.args[setup].text, call.sandbox});
    return pools_.front();
  }

  std::expected<std::shared_ptr<PythonWorker>, Failure> take_worker(WorkerPool& pool, const Call& call) {
    pool.stop_idle_before(SteadyTime::min());
    if (pool.idle.empty()) return start_worker(pool, call.program);
    auto worker = std::move(pool.idle.back().worker);
    pool.idle.pop_back();
    return worker;
  }

  std::expected<std::shared_ptr<PythonWorker>, Failure> start_worker(const WorkerPool& pool, ProgramOptions options) {
    // Each core has a worker, so their numerical libraries must not each start a thread for every core.
    if (pool.key.is_spread && !environment_variable("OMP_NUM_THREADS"))
      options.variables.try_emplace("OMP_NUM_THREADS", "1");
    ShCommand command{.text = PythonWorker::command_for(pool.key.interpreter),
                      .in_jail = pool.key.in_jail,
                      .options = std::move(options),
                      .charges = std::make_shared<ProgramCharges>(pool.sandbox, end_sandbox_),
                      .is_worker = !pool.sandbox};
    raise_descriptor_limit(descriptors_per_worker * (running_ + 1));
    auto program = ShProgram::start(command, jail_path_, terminal_, io_.jobs());
    if (!program) return std::unexpected(program.error());
    auto worker = std::make_shared<PythonWorker>(io_, std::move(*program), std::move(command), pool.setup.view());
    ++running_;
    worker->keep([this] { --running_; });
    return worker;
  }

  // Returns whether it has ended, or is only held by its workers.
  bool is_abandoned(const Sandbox& sandbox) const {
    const auto own = std::ranges::count(pools_, &sandbox, [](const WorkerPool& pool) { return pool.key.sandbox; });
    return sandbox.over() || sandbox.is_revoked() || std::cmp_less_equal(sandbox.holders(), own);
  }

  void sweep_later() {
    io_.loop().add_timer(deadline_after(worker_sweep_every), [this] {
      for (WorkerPool& pool : pools_)
        pool.stop_idle_before(pool.sandbox && is_abandoned(*pool.sandbox) ? SteadyTime::max()
                              : pool.key.is_spread ? std::chrono::steady_clock::now() - spare_worker_lasts
                                                   : SteadyTime::min());
      pools_.remove_if([](const WorkerPool& pool) { return pool.idle.empty() && !pool.is_in_use(); });
      if (!pools_.empty()) sweep_later();
    });
  }

  IoThread& io_;
  const std::string jail_path_;
  const EndSandbox end_sandbox_;
  TerminalLoan terminal_;
  std::list<WorkerPool> pools_;
  std::size_t running_ = 0;
  // Stamps also travel to the workers of other nodes, so each driver starts at a different number.
  std::uint64_t last_stamp_ = std::uint64_t{std::random_device()()} << 32;
  CallQueue queue_;
};

}  // namespace

std::unique_ptr<Driver> make_python_driver(IoThread& io, std::string jail_path, EndSandbox end_sandbox) {
  return std::make_unique<PythonDriver>(io, std::move(jail_path), std::move(end_sandbox));
}

}  // namespace m31::runtime
