#include "runtime/sessions/durable/checkpoint_writer.h"

#include "kernel/data/codec.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/io/blocking_pool.h"
#include "runtime/drivers/store/fs_call.h"

namespace m31::runtime {
namespace {

constexpr std::chrono::milliseconds show_life_every{1000}, commit_again_after{500};
// This is less than the time after which a client of the shared store gives up, so its first failure is reported.
constexpr std::uint64_t report_trouble_after_ns = 5'000'000'000;

using Verdicts = std::vector<store::Result<store::BatchResult>>;

Reply reply_for(store::Store& store, const std::vector<store::Space>& spaces, const KeptWrite& write,
                const Verdicts& verdicts, const Call& call) {
  if (!write.batch) return std::unexpected(Failure{write.kind, write.message});
  if (*write.batch >= verdicts.size() || (write.receipt.wants_last && write.receipt.space >= spaces.size()))
    return std::unexpected(Failure{ErrorKind::unknown, "the session was restarted, and this write's result is lost"});
  return reply_to_write(store, spaces, write.receipt, call, verdicts[*write.batch]);
}

void refuse_write(KeptWrite& write, const Failure& why) { write = {write.fibril, {}, {}, why.kind, why.message}; }

// Returns whether the store has written nothing, and would refuse the same batches again.
bool is_fault_of_batches(const store::Error& error) {
  return error.code == store::ErrorCode::too_large || error.code == store::ErrorCode::bad_record;
}

}  // namespace

CheckpointWriter::CheckpointWriter(std::unique_ptr<CheckpointStore> store, Handlers handlers)
    : store_(std::move(store)), handlers_(std::move(handlers)), thread_(start_quiet_thread([this] { serve(); })) {}

CheckpointWriter::~CheckpointWriter() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void CheckpointWriter::commit(Commit commit) {
  const std::lock_guard lock(mutex_);
  next_ = std::move(commit);
  changed_.notify_all();
}

void CheckpointWriter::use_store(std::function<void(CheckpointStore&)> errand) {
  const std::lock_guard lock(mutex_);
  errand_ = std::move(errand);
  changed_.notify_all();
}

std::string CheckpointWriter::trouble() {
  const std::lock_guard lock(mutex_);
  return trouble_;
}

Reply CheckpointWriter::reply_again(const KeptWrite& write, const Checkpoint& checkpoint, const Call& call) {
  const std::lock_guard lock(store_mutex_);
  const auto spaces = store_->store().cached_spaces();
  return reply_for(store_->store(), spaces.value_or(std::vector<store::Space>()), write, checkpoint.verdicts, call);
}

void CheckpointWriter::serve() {
  const bool is_shared = store_->store().is_remote();
  for (;;) {
    std::unique_lock lock(mutex_);
    const auto has_work = [this] { return is_stopping_ || next_ || errand_; };
    if (is_shared)
      changed_.wait_until(lock, std::chrono::system_clock::now() + show_life_every, has_work);
    else
      changed_.wait(lock, has_work);
    if (is_stopping_) return;
    std::optional<Commit> commit = std::exchange(next_, std::nullopt);
    const auto errand = std::exchange(errand_, nullptr);
    lock.unlock();
    const std::lock_guard store_lock(store_mutex_);
    if (errand) errand(*store_);
    if (commit) {
      write(*commit);
    } else if (const auto shown = store_->show_life(); !shown) {
      has_lost_session(shown.error());
    }
  }
}

bool CheckpointWriter::has_lost_session(const store::Error& error) {
  using enum store::ErrorCode;
  if (error.code != conflict && error.code != not_found && error.code != outdated) return false;
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  handlers_.lost(error.code == not_found, error.message);
  return true;
}

bool CheckpointWriter::persist(const std::function<store::Result<void>()>& attempt,
                               const std::function<bool(const store::Error&)>& recovers) {
  const std::uint64_t began_ns = monotonic_ns();
  for (store::Result<void> done = attempt(); !done; done = attempt()) {
    if (has_lost_session(done.error())) return false;
    if (recovers && recovers(done.error())) continue;
    const bool is_lasting =
        done.error().code == store::ErrorCode::full || monotonic_ns() - began_ns >= report_trouble_after_ns;
    if (is_lasting && trouble().empty())
      handlers_.tell("the session cannot be saved, so its writes and calls are waiting: " + done.error().message);
    if (done.error().code == store::ErrorCode::full && store_->store().is_remote())
      if (const auto shown = store_->show_life(); !shown && has_lost_session(shown.error())) return false;
    std::unique_lock lock(mutex_);
    if (is_lasting) trouble_ = done.error().message;
    const auto until = std::chrono::system_clock::now() + commit_again_after;
    if (changed_.wait_until(lock, until, [this] { return is_stopping_; })) return false;
  }
  return true;
}

void CheckpointWriter::write(Commit& commit) {
  store::Store& store = store_->store();
  std::vector<store::Space> spaces;
  const auto read_spaces = [&] {
    std::vector<const StoreWrite*> all;
    all.reserve(commit.writes.size());
    for (const StoreWrite& each : commit.writes) all.push_back(&each);
    return spaces_for(store, all).transform([&](std::vector<store::Space> found) { spaces = std::move(found); });
  };
  if (!commit.writes.empty() && !persist(read_spaces, nullptr)) return;

  std::vector<store::Batch> batches;
  std::vector<KeptWrite> kept;
  for (StoreWrite& each : commit.writes) {
    KeptWrite& write = kept.emplace_back(each.call.fibril);
    auto batch = take_batch(spaces, each);
    if (!batch) {
      refuse_write(write, batch.error());
      continue;
    }
    write.receipt = receipt_of(each, *batch);
    write.batch = batches.size();
    batches.push_back(std::move(*batch));
  }
  const auto seal = [&](Rows rows) {
    rows[{RowKind::writes}] = kept.empty() ? "" : codec::encode(kept);
    store_->seal(rows);
  };
  seal(std::move(commit.rows));

  Verdicts verdicts;
  const auto send = [&] {
    return store_->commit(batches).transform([&](Verdicts given) { verdicts = std::move(given); });
  };
  const auto give_up_batches = [&](const store::Error& error) {
    if (batches.empty() || !is_fault_of_batches(error)) return false;
    for (KeptWrite& write : kept) refuse_write(write, failure_of(error));
    batches.clear();
    seal({});
    return true;
  };
  if (!persist(send, give_up_batches)) return;
  if (!trouble().empty()) handlers_.tell("the session is being saved again");
  {
    const std::lock_guard lock(mutex_);
    trouble_.clear();
  }
  std::vector<Reply> replies;
  replies.reserve(kept.size());
  for (std::size_t i = 0; i < kept.size(); ++i)
    replies.push_back(reply_for(store, spaces, kept[i], verdicts, commit.writes[i].call));
  commit.done(std::move(replies));
}

}  // namespace m31::runtime
