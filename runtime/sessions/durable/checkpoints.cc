#include "runtime/sessions/durable/checkpoints.h"

#include <unistd.h>

#include "kernel/data/codec.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/drivers/store/fs.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {
namespace {

constexpr std::uint64_t one_second_ns = 1'000'000'000;
constexpr std::chrono::milliseconds checkpoint_every{1000}, look_again_after{1};
// Fibrils that only compute are saved this often, unless that would take more than a tenth of the time.
constexpr std::uint64_t full_save_every_ns = 10 * one_second_ns, full_save_pause_factor = 10;
// A checkpoint waits this long for a fibril that is in the middle of a built-in function.
constexpr std::uint64_t checkpoint_patience_ns = 5 * one_second_ns;
constexpr std::uint64_t cost_window_ns = 5 * one_second_ns;
constexpr std::size_t held_bytes_max = std::size_t{8} << 20, command_overhead_bytes = 16;

}  // namespace

Checkpoints::Checkpoints(SessionState& session, CheckpointOwner& owner, CheckpointWriter& writer, std::uint64_t machine,
                         const std::string& folder_of_saves)
    : session_(session),
      home_(*session.home),
      owner_(owner),
      writer_(writer),
      machine_(machine),
      streams_(session, machine),
      save_logs_(folder_of_saves),
      sandboxes_(session),
      state_writer_(streams_, {[this](Channel& channel) { channels_.refer_to(channel); },
                               [this](Sandbox& sandbox) { sandboxes_.refer_to(sandbox); }}),
      reader_(std::make_unique<StateReader>(session, streams_, save_logs_)) {}

Checkpoints::~Checkpoints() { *is_alive_ = false; }

std::function<void()> Checkpoints::guarded(std::function<void()> task) {
  return [&mailbox = home_.mailbox(), is_alive = is_alive_, task = std::move(task)] {
    mailbox.post([is_alive, task] {
      if (*is_alive) task();
    });
  };
}

void Checkpoints::after(std::chrono::milliseconds delay, std::function<void()> task) {
  session_.node->io().after(delay, guarded(std::move(task)));
}

// ---------------------------------------------------------------------------------------- restoring

StateReader& Checkpoints::restore_shared(const Rows& rows) {
  sandboxes_.make_all(rows, *reader_);
  channels_.make_all(rows, *reader_);
  sandboxes_.fill_all(rows, *reader_);
  ChannelRows::fill_all(rows, *reader_);
  return *reader_;
}

std::vector<std::string> Checkpoints::restore_fibrils(const Checkpoint& checkpoint,
                                                      const std::function<vm::Fibril*(const Cell&)>& make_root) {
  const std::vector<RestoredFibril> restored = runtime::restore_fibrils(checkpoint.rows, *reader_, make_root);
  ChannelRows::end_those_that_had_ended(checkpoint.rows, *reader_);
  reader_->release();
  std::vector<std::string> lost;
  for (const RestoredFibril& fibril : restored) {
    fibrils_.restored(fibril, checkpoint.rows);
    if (!fibril.lost.empty() && !fibril.record->is_hidden)
      lost.push_back(is_muted(*fibril.record) ? "a fibril in a sandbox"
                     : fibril.record->is_root ? "the running cell"
                                              : name_of(*fibril.record));
  }
  for (const RestoredFibril& fibril : restored)
    if (!fibril.call) start_restored(fibril);
  deliver_verdicts(checkpoint, restored);
  return lost;
}

void Checkpoints::deliver_verdicts(const Checkpoint& checkpoint, const std::vector<RestoredFibril>& restored) {
  std::unordered_map<std::uint64_t, KeptWrite> writes;
  for (const auto& [key, bytes] : rows_of_kind(checkpoint.rows, RowKind::writes))
    for (KeptWrite& write : codec::decode<std::vector<KeptWrite>>(bytes).value_or(std::vector<KeptWrite>()))
      writes[write.fibril] = std::move(write);
  for (const RestoredFibril& each : restored) {
    if (each.standing.awaits != FibrilStanding::Awaits::verdict) continue;
    FibrilRecord& fibril = *each.record;
    const Call call{.result_type = fibril.state == FibrilState::calling ? vm::pending_type(*fibril.vm) : nullptr,
                    .fibril = fibril.id};
    const KeptWrite unknown{.batch = UINT32_MAX};
    const auto found = writes.find(fibril.id);
    home_.on_verdict(*each.call,
                     writer_.reply_again(found == writes.end() ? unknown : found->second, checkpoint, call));
  }
}

void Checkpoints::begin() {
  reader_.reset();
  save_logs_.remove_unknown();
  complete_ns_ = cost_since_ns_ = monotonic_ns();
  next_full_save_ns_ = complete_ns_ + full_save_every_ns;
  after(checkpoint_every, [this] { tick(); });
}

// ------------------------------------------------------------------------------------ what happens

void Checkpoints::born(FibrilRecord& fibril) {
  fibrils_.of(fibril).machine = machine_;
  fibrils_.interacted(fibril);
}

void Checkpoints::descends(FibrilRecord& fibril, FibrilRecord& founder) {
  fibrils_.of(fibril).machine = fibrils_.of(founder).machine;
}

void Checkpoints::ended(FibrilRecord& fibril) {
  if (fibril.out) channels_.changed(*fibril.out);
  owner_.fibril_ended(fibril);
  fibrils_.ended(fibril);
}

void Checkpoints::answered(FibrilRecord& fibril) {
  FibrilTracker::Tracked& tracked = fibrils_.of(fibril);
  const bool awaited_others = std::exchange(tracked.awaits_others, false);
  if (std::exchange(tracked.awaits, {}) != FibrilStanding::Awaits::nothing || awaited_others)
    fibrils_.interacted(fibril);
  if (tracked.step != FibrilTracker::CallStep::made) return;
  // Until the reply is saved, a restart would raise Unknown.
  tracked.step = FibrilTracker::CallStep::none;
  if (std::exchange(tracked.ends_save, false)) fibrils_.end_publication(fibril);
  fibrils_.improve(fibril);
  take_soon();
}

std::shared_ptr<SaveLog> Checkpoints::log_for_save(FibrilRecord& fibril) {
  return fibrils_.of(fibril).needs_save_log ? save_logs_.make() : nullptr;
}

SaveAttempt Checkpoints::attempt_of_save(FibrilRecord& fibril) {
  SaveAttempt& attempt = fibrils_.of(fibril).attempt;
  if (attempt.writer == 0) attempt.writer = static_cast<std::uint32_t>(random_word()) | 1U;
  return attempt;
}

bool Checkpoints::postpones_flush(const std::shared_ptr<PendingCall>& call) {
  if (held_bytes_ >= held_bytes_max) {
    paused_.push_back(call);
    return true;
  }
  const WriteBuffer& buffer = *call->fibril->extra().writes;
  held_bytes_ += buffer.bytes() + command_overhead_bytes * buffer.entry_count();
  return false;
}

void Checkpoints::hold(std::shared_ptr<PendingCall> call, StoreWrite write) {
  fibrils_.of(*call->fibril).awaits = FibrilStanding::Awaits::verdict;
  fibrils_.interacted(*call->fibril);
  waiting_.writers.push_back(std::move(call));
  writes_.push_back(std::move(write));
  take_soon();
}

void Checkpoints::pause(FibrilRecord& fibril) {
  paused_.push_back(home_.open_call(fibril, FibrilState::flushing));
  take_soon();
}

void Checkpoints::await_commit(FibrilRecord& fibril) {
  waiting_.callers.push_back(home_.open_call(fibril, FibrilState::flushing));
  take_soon();
}

void Checkpoints::request(std::function<void()> then) {
  if (then) waiting_.others.push_back(std::move(then));
  take_soon();
}

void Checkpoints::request_full_save(std::function<void()> then) {
  next_full_save_ns_ = 0;
  request(std::move(then));
}

void Checkpoints::stop_after_next(std::function<void()> then) {
  stop_ = std::move(then);
  request([] {});
}

// ------------------------------------------------------------------------------- taking a checkpoint

void Checkpoints::take_soon() {
  if (!std::exchange(is_posted_, true)) guarded([this] { take(); })();
}

void Checkpoints::tick() {
  take_soon();
  after(checkpoint_every, [this] { tick(); });
}

void Checkpoints::take() {
  is_posted_ = false;
  is_wanted_again_ = is_committing_;
  if (is_committing_ || !owner_.may_take_checkpoint()) return;
  const std::uint64_t began_ns = monotonic_ns();
  if (save_fibrils(began_ns)) {
    pausing_since_ns_ = 0;
    complete_ns_ = began_ns;
    commit();
    release_paused();
  } else if (!waiting_.empty() || began_ns - complete_ns_ > full_save_every_ns) {
    // Otherwise two fibrils could take turns at being in the middle of something.
    if (!is_pausing()) pausing_since_ns_ = began_ns;
    is_posted_ = true;
    after(look_again_after, [this] { take(); });
  }
  note_cost(began_ns);
}

bool Checkpoints::save_fibrils(std::uint64_t now_ns) {
  if (stop_ && !fibrils_.save_all_that_ran()) stop_ = nullptr;
  if (now_ns >= next_full_save_ns_) {
    fibrils_.save_all_that_ran();
    next_full_save_ns_ = now_ns + std::max(full_save_every_ns, full_save_pause_factor * (monotonic_ns() - now_ns));
  }
  const bool has_all = fibrils_.save_interacted(!is_pausing() || now_ns - pausing_since_ns_ < checkpoint_patience_ns);
  if (has_all) fibrils_.save_improvable();
  return has_all;
}

void Checkpoints::commit() {
  const auto write_shared = [this] {
    while (channels_.write_changes(state_writer_, rows_) || sandboxes_.write_changes(state_writer_, rows_)) continue;
  };
  owner_.write_changes(state_writer_, rows_);
  write_shared();
  if (SaveLogs::Paths unused = save_logs_.take_unused(); !unused.empty())
    waiting_.others.emplace_back([unused = std::move(unused)] { SaveLogs::remove(unused); });
  if (rows_.empty() && waiting_.empty()) return;
  owner_.write_state(state_writer_, rows_, !waiting_.writers.empty() || !waiting_.callers.empty());
  write_shared();
  sandboxes_.write_usage(rows_);
  is_committing_ = true;
  held_bytes_ = 0;
  auto waited = std::make_shared<const Waiting>(std::exchange(waiting_, {}));
  const auto done = [this, &mailbox = home_.mailbox(), is_alive = is_alive_, waited, stop = stop_](auto replies) {
    if (stop) stop();
    mailbox.post([this, is_alive, waited, replies = std::move(replies)] {
      if (*is_alive) on_committed(*waited, replies);
    });
  };
  writer_.commit({std::exchange(rows_, {}), std::exchange(writes_, {}), done});
  while (stop_) ::pause();
}

void Checkpoints::release_paused() {
  for (const auto& call : std::exchange(paused_, {})) home_.on_verdict(*call, Reply());
}

void Checkpoints::on_committed(const Waiting& waited, const std::vector<Reply>& replies) {
  is_committing_ = false;
  for (std::size_t i = 0; i < replies.size(); ++i) {
    if (!replies[i] && !waited.writers[i]->fibril) report_lost_writes(replies[i].error());
    home_.on_verdict(*waited.writers[i], replies[i]);
  }
  if (!replies.empty()) static_cast<FsDriver&>(*session_.node->driver("fs")).note_other_write();
  for (const auto& call : waited.callers) {
    if (call->fibril) fibrils_.of(*call->fibril).step = FibrilTracker::CallStep::permitted;
    home_.on_verdict(*call, Reply());
  }
  for (const auto& then : waited.others) then();
  if (is_wanted_again_) take_soon();
}

void Checkpoints::report_lost_writes(const Failure& failure) {
  const std::string text = "error: " + std::string(name_of(failure.kind)) +
                           ": the last writes of a stopped fibril have failed: " + failure.message + "\n";
  session_.emit({.kind = Event::Kind::lost_error, .text = text, .ok = false});
}

void Checkpoints::note_cost(std::uint64_t began_ns) {
  const std::uint64_t now_ns = monotonic_ns();
  cost_ns_ += now_ns - began_ns;
  if (now_ns - cost_since_ns_ < cost_window_ns) return;
  const bool is_costly = 2 * std::exchange(cost_ns_, 0) > now_ns - std::exchange(cost_since_ns_, now_ns);
  if (const FibrilRecord* const any = home_.first_of(session_); is_costly && any && !any->is_detached)
    home_.host().warn(*any->vm,
                      "checkpoints take more than half of the time, because a fibril is saved whole before each of "
                      "its writes and calls: do those in a fibril that holds little data");
}

}  // namespace m31::runtime
