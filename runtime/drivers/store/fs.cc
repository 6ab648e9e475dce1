#include "runtime/drivers/store/fs.h"

#include <algorithm>
#include <cstdio>
#include <future>
#include <new>
#include <optional>

#include "runtime/drivers/store/fs_call.h"
#include "runtime/drivers/store/fs_reply.h"
#include "runtime/drivers/store/fs_schema.h"
#include "runtime/drivers/store/fs_transaction.h"
#include "runtime/drivers/store/increment_sums.h"
#include "runtime/drivers/store/increments.h"
#include "runtime/drivers/store/store_write.h"
#include "store/entry.h"

namespace m31::runtime {
namespace {

constexpr std::size_t commands_of_a_turn_max = 500'000;
constexpr std::size_t increments_per_command = 4;        // for that limit
constexpr std::chrono::seconds pause_after_refused_sum{10};   // Its cause is mostly a watcher, which stays.
constexpr std::chrono::minutes forgetting_interval{1};
constexpr std::chrono::milliseconds idle_time{200};   // after which indexes are caught up: a request may have to wait for a slice

}  // namespace

struct FsDriver::Request : StoreWrite {
  Answer answer;
  std::function<void(FsDriver&)> task;  // instead of all that

  bool writes() const { return !task && (kind == Kind::flush || (!call.transaction && is_write(call.operation))); }
};

FsDriver::FsDriver(std::shared_ptr<StoreSource> source, bool traces, unsigned cores) : source_(std::move(source)), traces_(traces), cores_(cores) {}

FsDriver::~FsDriver() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void FsDriver::push(Request request) {
  {
    std::lock_guard lock(mutex_);
    queue_.push_back(std::move(request));
    if (!thread_.joinable()) thread_ = std::thread([this] { serve(); });
    has_requests_.store(true, std::memory_order_relaxed);
  }
  wake_.notify_one();
}

void FsDriver::call(Call call, Answer answer) {
  Request request;
  request.call = std::move(call);
  request.answer = std::move(answer);
  push(std::move(request));
}

bool FsDriver::adds_up(std::span<const Flush::Names> incremented_spaces) {
  if (incremented_spaces.empty()) return false;
  const std::lock_guard lock(mutex_);
  return recent_spaces_ && std::chrono::steady_clock::now() >= adds_up_from_ && can_be_summed(*recent_spaces_, incremented_spaces);
}

void FsDriver::flush(store::Token token, Flush flush, bool wants_last, const types::Type* result_type, Answer answer) {
  Request request;
  request.kind = Request::Kind::flush;
  token.hash = flush.hash;
  request.token = token;
  request.flush = std::move(flush);
  request.wants_last = wants_last;
  request.call.result_type = result_type;
  request.call.fibril = token.fibril;
  request.answer = std::move(answer);
  push(std::move(request));
}

void FsDriver::commit(store::Token token, Call call, Answer answer) {
  push({{Request::Kind::commit, std::move(call), token}, std::move(answer)});
}

void FsDriver::cancel(std::uint64_t fibril) {
  std::vector<Request> cancelled;
  bool may_be_watching = false;
  {
    std::lock_guard lock(mutex_);
    may_be_watching = has_watchers_;
    if (reads_for_ == fibril) store_->interrupt();
    for (auto at = queue_.begin(); at != queue_.end();) {
      if (at->task || at->writes() || at->call.fibril != fibril) {
        ++at;
        continue;
      }
      cancelled.push_back(std::move(*at));
      at = queue_.erase(at);
    }
  }
  for (Request& request : cancelled) request.answer(std::unexpected(Failure{ErrorKind::killed, "the call was cancelled", 0}));
  if (may_be_watching) push_task([fibril](FsDriver& self) { self.watches_.cancel(fibril); });
}

void FsDriver::retire(std::uint64_t incarnation_high, std::uint64_t incarnation_low) {
  Request request;
  request.task = [incarnation_high, incarnation_low](FsDriver& self) {
    if (!self.store_) return;
    // Tokens that stay do no harm but for their bytes.
    if (auto retired = self.store_->retire(incarnation_high, incarnation_low); !retired) self.trace(retired.error().message);
  };
  push(std::move(request));
}

std::expected<std::vector<store::Space>, Failure> FsDriver::spaces() {
  // Asked before a program is known to be right: to look must not make a store where there is none.
  if (!source_->may_exist()) return {};
  std::promise<std::expected<std::vector<store::Space>, Failure>> promise;
  Request request;
  request.task = [&](FsDriver& self) {
    if (!self.open()) return promise.set_value(std::unexpected(self.open_failure_));
    auto spaces = self.store_->spaces();
    if (!spaces) return promise.set_value(std::unexpected(failure_of(spaces.error())));
    self.publish(spaces);
    std::erase_if(*spaces, store::is_dropped);
    promise.set_value(std::move(*spaces));
  };
  push(std::move(request));
  return promise.get_future().get();
}

std::shared_ptr<const std::vector<store::Space>> FsDriver::recent_spaces() {
  const std::lock_guard lock(mutex_);
  return recent_spaces_;
}

void FsDriver::publish(store::Result<std::vector<store::Space>> spaces) {
  auto shared = spaces ? std::make_shared<const std::vector<store::Space>>(std::move(*spaces)) : nullptr;
  const std::lock_guard lock(mutex_);
  recent_spaces_.swap(shared);
}

void FsDriver::trace(const std::string& line) const {
  if (traces_) std::fprintf(stderr, "store: %s\n", line.c_str());
}

// One line for a flush that is durable from now on, written before its fibril goes on: what no kill may undo.
//   store: flush INCARNATION:FIBRIL:EPOCH:SEQUENCE SPACE KEY<tab>OPERAND<tab>KEY<tab>OPERAND..
void FsDriver::trace_flush(const std::vector<store::Space>& spaces, const store::Batch& batch) const {
  if (!traces_ || batch.commands.empty()) return;
  auto plain = [](const data::Datum& value) {
    return value.kind == data::DatumKind::text ? std::string(value.text.view()) : std::to_string(value.integer);
  };
  const store::Token& token = batch.token;
  std::string line = "flush " + std::to_string(token.incarnation_low) + ":" + std::to_string(token.fibril) + ":" +
                     std::to_string(token.epoch) + ":" + std::to_string(token.sequence) + " ";
  for (const store::Space& space : spaces)
    if (space.id == batch.commands.front().space) line += space.name;
  char separator = ' ';
  for (const store::Command& command : batch.commands)
    for (const store::AttributeChange& change : command.changes) {
      line += separator + plain(command.key) + '\t' + plain(change.operand);
      separator = '\t';
    }
  trace(line);
}

// Tried again at each request while it fails: the disk may have been made writable meanwhile.
bool FsDriver::open() {
  if (store_) return true;
  auto opened = source_->open();
  if (!opened) {
    open_failure_ = failure_of(opened.error());
    return false;
  }
  store_ = std::move(*opened);
  trace("opened " + source_->name());
  const std::lock_guard lock(mutex_);
  if (!store_->is_remote()) adds_up_from_ = {};
  return true;
}

void FsDriver::wait_for_work(std::unique_lock<std::mutex>& lock) {
  const auto has_work = [&] { return stopping_ || forgets_ || !queue_.empty(); };
  const auto idle_from = Watches::Clock::now() + idle_time;
  for (;;) {
    if (std::exchange(has_commit_, false)) watches_.note_commit();
    const bool is_behind = store_ && store_->is_behind();
    const auto now = Watches::Clock::now();
    const bool looks = !watches_.empty() && now >= watches_.next_look();
    if (looks || (is_behind && now >= idle_from && !has_work())) {
      lock.unlock();
      looks ? watches_.look(*store_) : store_->catch_up();
      lock.lock();
    }
    if (has_work()) return;
    const auto until = std::min(is_behind ? idle_from : Watches::Clock::time_point::max(), watches_.empty() ? Watches::Clock::time_point::max() : watches_.next_look());
    if (has_commit_) continue;
    if (until == Watches::Clock::time_point::max()) wake_.wait(lock);
    else wake_.wait_until(lock, until);
  }
}

void FsDriver::serve() {
  for (;;) {
    std::deque<Request> turn;
    const std::uint64_t idle_since_ns = monotonic_ns();
    polling_.wait_began(idle_since_ns);
    if (!forgets_) polling_.poll([this] { return has_requests_.load(std::memory_order_relaxed); });
    {
      std::unique_lock lock(mutex_);
      wait_for_work(lock);
      if (queue_.empty() && stopping_) return;
      turn.swap(queue_);
      has_requests_.store(false, std::memory_order_relaxed);
    }
    polling_.wait_ended(monotonic_ns() - idle_since_ns);
    // Writes first, together. A fibril waits for each of its requests, so its order is kept.
    std::vector<Request> writes;
    std::size_t commands = 0;
    for (Request& request : turn) {
      const bool commits = request.kind == Request::Kind::commit && request.call.transaction->is_written_by(request.call);
      if (!request.writes() && !commits) continue;
      commands += request.flush.commands.size() + 1;
      if (request.flush.increments) commands += request.flush.increments->entry_count() / increments_per_command;
      writes.push_back(std::move(request));
      request.answer = nullptr;
      if (commands < commands_of_a_turn_max) continue;
      write(writes);
      writes.clear();
      commands = 0;
    }
    if (!writes.empty()) write(writes);
    answer_reads(turn);
    if (forgets_) tidy_up();
  }
}

void FsDriver::answer_reads(std::deque<Request>& turn) {
  const bool is_remote = store_ && store_->is_remote();
  const auto set_reader = [&](std::optional<std::uint64_t> fibril) {
    if (!is_remote) return;
    const std::lock_guard lock(mutex_);
    reads_for_ = fibril;
  };
  if (is_remote && turn.size() > 1) {
    std::vector<const Call*> calls;
    for (const Request& request : turn)
      if (request.answer) calls.push_back(&request.call);
    announce_gets(*store_, calls);
  }
  for (Request& request : turn) {
    if (request.task) request.task(*this);
    if (!request.answer) continue;
    set_reader(request.call.fibril);
    answer_read(request);
    set_reader(std::nullopt);
  }
  if (is_remote) store_->expect_gets({});
}

// Who writes does it, soon after its first write and then now and then; some of it a turn, so that nobody waits for long.
void FsDriver::tidy_up() {
  forgets_ = false;
  for (const auto& more : {store_->retire_killed(), store_->sweep()}) {
    if (!more) trace(more.error().message);
    forgets_ |= more && *more;
  }
}

void FsDriver::watch(Request& request) {
  if (!commits_) {
    commits_ = store_->listen_for_commits([this] {
      std::lock_guard lock(mutex_);
      has_commit_ = true;
      wake_.notify_one();
    });
    std::lock_guard lock(mutex_);
    has_watchers_ = true;
  }
  watches_.call(*store_, std::move(request.call), std::move(request.answer));
}

void FsDriver::answer_read(Request& request) {
  if (!open()) return request.answer(std::unexpected(open_failure_));
  if (Watches::serves(request.call.operation)) return watch(request);
  Reply reply = std::unexpected(Failure{ErrorKind::store_error, request.call.operation + " failed: there is not enough memory for its result"});
  try {
    reply = request.call.transaction ? request.call.transaction->answer(*store_, request.call) : read_or_declare(*store_, request.call);
  } catch (const std::bad_alloc&) {
  }
  if (reply && is_schema_operation(request.call.operation)) publish(store_->cached_spaces());
  request.answer(std::move(reply));
}

void FsDriver::write(std::vector<Request>& writes, bool may_sum) {
  auto fail_all = [&](const Failure& failure) {
    for (Request& request : writes) request.answer(std::unexpected(failure));
  };
  if (!open()) return fail_all(open_failure_);
  std::vector<const StoreWrite*> all;
  for (const Request& request : writes) all.push_back(&request);
  auto spaces = spaces_for(*store_, all);
  if (!spaces) return fail_all(failure_of(spaces.error()));

  std::vector<store::Batch> batches;
  std::vector<Request> summed = may_sum ? take_summed(*spaces, writes, batches) : std::vector<Request>();
  std::vector<Request*> askers(batches.size(), nullptr);
  for (Request& request : writes) {
    auto batch = take_batch(*spaces, request);
    if (!batch) {
      request.answer(std::unexpected(batch.error()));
      continue;
    }
    askers.push_back(&request);
    batches.push_back(std::move(*batch));
  }
  auto results = store_->apply(batches);
  const std::size_t first = summed.empty() ? 0 : 1;
  const bool is_sum_refused = !summed.empty() && !results[0];
  std::size_t commands = 0;
  for (std::size_t i = is_sum_refused; i < batches.size(); ++i) commands += batches[i].commands.size();
  trace("wrote " + std::to_string(commands) + " records of " + std::to_string(batches.size() - first + (is_sum_refused ? 0 : summed.size())) + " flushes");
  for (std::size_t i = first; i < results.size(); ++i)
    if (results[i]) trace_flush(*spaces, batches[i]);
  after_write();
  if (!is_sum_refused) answer_summed(*spaces, summed);
  for (std::size_t i = first; i < results.size(); ++i)
    askers[i]->answer(reply_to_write(*store_, *spaces, receipt_of(*askers[i], batches[i]), askers[i]->call, std::move(results[i])));
  publish(std::move(spaces));
  if (!is_sum_refused) return;
  // Each of them gets its own verdict.
  batches.clear();
  {
    const std::lock_guard lock(mutex_);
    adds_up_from_ = std::chrono::steady_clock::now() + pause_after_refused_sum;
  }
  write(summed, false);
}

// Moves the flushes that can be added up out of `writes`, and appends their sum to `batches`.
std::vector<FsDriver::Request> FsDriver::take_summed(const std::vector<store::Space>& spaces, std::vector<Request>& writes, std::vector<store::Batch>& batches) {
  std::vector<const StoreWrite*> chosen;
  for (const Request& request : writes)
    if (request.flush.increments && request.flush.branch.empty() && chosen.size() < summed_flushes_max && can_be_summed(spaces, request.flush.spaces))
      chosen.push_back(&request);
  auto sum = chosen.empty() || store_->is_remote() ? std::nullopt : sum_of_increments(spaces, chosen, cores_);
  if (!sum) return {};
  batches.push_back(std::move(*sum));
  std::vector<Request> summed, others;
  for (Request& request : writes) (summed.size() < chosen.size() && chosen[summed.size()] == &request ? summed : others).push_back(std::move(request));
  writes = std::move(others);
  return summed;
}

void FsDriver::answer_summed(const std::vector<store::Space>& spaces, std::vector<Request>& summed) {
  for (Request& request : summed) {
    if (traces_)
      if (const auto batch = take_batch(spaces, request)) trace_flush(spaces, *batch);
    request.answer(data::Datum());
  }
}

void FsDriver::after_write() {
  watches_.note_commit();
  if (const auto now = std::chrono::steady_clock::now(); now >= forgets_next_) {
    forgets_ = true;
    forgets_next_ = now + forgetting_interval;
  }
}

void FsDriver::push_task(std::function<void(FsDriver&)> task) {
  Request request;
  request.task = std::move(task);
  push(std::move(request));
}

void FsDriver::note_other_write() {
  push_task([](FsDriver& self) {
    if (!self.open()) return;
    self.after_write();
    self.publish(self.store_->cached_spaces());
  });
}

}  // namespace m31::runtime
