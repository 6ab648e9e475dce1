// Checkpoints: decides when a durable session takes a checkpoint, and holds back what has to wait for one (README.md).
//
// A checkpoint is taken by a task in the processor's mailbox, so between two slices. The session has one processor,
// so no message is under way then.
//
// Thread: the one that drives the processor.
#pragma once

#include "runtime/execution/fibrils/journal.h"
#include "runtime/sessions/durable/channel_rows.h"
#include "runtime/sessions/durable/checkpoint_writer.h"
#include "runtime/sessions/durable/fibril_tracker.h"
#include "runtime/sessions/durable/sandbox_rows.h"

namespace m31::runtime {

// The rest of the session, which has the cells, the names and the output.
class CheckpointOwner {
 public:
  virtual bool may_take_checkpoint() = 0;  // If not, it has to ask for one later.
  // Adds the rows that have changed.
  virtual void write_changes(StateWriter& writer, Rows& rows) = 0;
  // Adds the rows that each checkpoint has. `has_effects` specifies whether writes or calls wait for it.
  virtual void write_state(StateWriter& writer, Rows& rows, bool has_effects) = 0;
  virtual void fibril_ended(const FibrilRecord& fibril) = 0;

 protected:
  ~CheckpointOwner() = default;
};

class Checkpoints final : public Journal {
 public:
  // `machine` identifies the one on which this process runs.
  Checkpoints(SessionState& session, CheckpointOwner& owner, CheckpointWriter& writer, std::uint64_t machine,
              const std::string& folder_of_saves);
  ~Checkpoints();

  // ---- restoring, in this order
  StateReader& restore_shared(const Rows& rows);  // The reader can then read names, too.
  // Returns those that are lost.
  std::vector<std::string> restore_fibrils(const Checkpoint& checkpoint,
                                           const std::function<vm::Fibril*(const Cell&)>& make_root);
  void remove(const RowKey& key) { rows_[key].clear(); }
  void begin();

  // Takes a checkpoint soon, and calls `then` once that has been committed.
  void request(std::function<void()> then = nullptr);
  void request_full_save(std::function<void()> then);  // It also saves the fibrils that have only computed.
  // Returns a function that has `task` run on the processor, unless this has been destroyed by then. Any thread.
  std::function<void()> guarded(std::function<void()> task);
  // For tests: saves every fibril, and calls `then` on the writer's thread while the processor stands still.
  void stop_after_next(std::function<void()> then);

  // ---- for DurableHost
  FibrilTracker& fibrils() { return fibrils_; }
  SandboxRows& sandboxes() { return sandboxes_; }
  std::uint64_t machine() const { return machine_; }
  // A checkpoint waits for some fibril, so the others have to `pause` instead of interacting.
  bool is_pausing() const { return pausing_since_ns_ != 0; }
  // Both park the fibril, which makes its call again later: once the rows are made, or once they are committed.
  void pause(FibrilRecord& fibril);
  void await_commit(FibrilRecord& fibril);

  // ---- Journal
  void born(FibrilRecord& fibril) override;
  void descends(FibrilRecord& fibril, FibrilRecord& founder) override;
  void changed(FibrilRecord& fibril) override { fibrils_.interacted(fibril); }
  void answered(FibrilRecord& fibril) override;
  void ended(FibrilRecord& fibril) override;
  void changed(Channel& channel) override { channels_.changed(channel); }
  void ended(Channel& channel) override { channels_.ended(channel, rows_); }
  void opened(FibrilRecord& fibril, const Flow& flow) override { fibrils_.of(fibril).inputs.add(flow); }
  std::shared_ptr<SaveLog> log_for_save(FibrilRecord& fibril) override;
  SaveAttempt attempt_of_save(FibrilRecord& fibril) override;
  bool postpones_flush(const std::shared_ptr<PendingCall>& call) override;
  void hold(std::shared_ptr<PendingCall> call, StoreWrite write) override;

 private:
  using Calls = std::vector<std::shared_ptr<PendingCall>>;
  // What waits for one commit.
  struct Waiting {
    Calls writers, callers;
    std::vector<std::function<void()>> others;
    bool empty() const { return writers.empty() && callers.empty() && others.empty(); }
  };

  void after(std::chrono::milliseconds delay, std::function<void()> task);
  void take_soon();
  void tick();
  void take();
  bool save_fibrils(std::uint64_t now_ns);
  void commit();
  void on_committed(const Waiting& waited, const std::vector<Reply>& replies);
  void release_paused();
  void deliver_verdicts(const Checkpoint& checkpoint, const std::vector<RestoredFibril>& restored);
  void report_lost_writes(const Failure& failure);
  void note_cost(std::uint64_t began_ns);

  SessionState& session_;
  Processor& home_;
  CheckpointOwner& owner_;
  CheckpointWriter& writer_;
  const std::uint64_t machine_;
  const std::shared_ptr<bool> is_alive_ = std::make_shared<bool>(true);
  Rows rows_;  // These are the changes for the next checkpoint.
  HostStreams streams_;
  SaveLogs save_logs_;
  ChannelRows channels_;
  SandboxRows sandboxes_;
  StateWriter state_writer_;
  FibrilTracker fibrils_{state_writer_, rows_, save_logs_};
  std::unique_ptr<StateReader> reader_;

  Waiting waiting_;
  std::vector<StoreWrite> writes_;  // There is one for each of waiting_.writers.
  std::size_t held_bytes_ = 0;
  Calls paused_;
  std::function<void()> stop_;
  bool is_posted_ = false, is_committing_ = false, is_wanted_again_ = false;
  std::uint64_t pausing_since_ns_ = 0, complete_ns_ = 0, next_full_save_ns_ = 0;
  std::uint64_t cost_ns_ = 0, cost_since_ns_ = 0;
};

}  // namespace m31::runtime
