// CheckpointWriter: the thread that commits a session's checkpoints, one at a time, together with the writes that wait
// for them. It tries until the store accepts a checkpoint, or until the session turns out to have another owner.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

#include "runtime/drivers/store/store_write.h"
#include "runtime/sessions/durable/checkpoint_store.h"

namespace m31::runtime {

// The row `writes` has one of these for each write of the last checkpoint.
struct KeptWrite {
  std::uint64_t fibril = 0;
  WriteReceipt receipt;
  std::optional<std::uint32_t> batch;  // Without one, it was refused beforehand, for this reason:
  ErrorKind kind = ErrorKind::store_error;
  std::string message;
  auto fields() { return std::tie(fibril, receipt, batch, kind, message); }
};

class CheckpointWriter {
 public:
  // These are called on its thread.
  struct Handlers {
    std::function<void(const std::string&)> tell;
    // Nothing more can be committed, because the session has ended, or else because it has moved.
    std::function<void(bool has_ended, const std::string& why)> lost;
  };
  struct Commit {
    Rows rows;
    std::vector<StoreWrite> writes;
    std::function<void(std::vector<Reply>)> done;  // It gets a reply for each write.
  };

  // With a shared store, it regularly shows that the session lives.
  CheckpointWriter(std::unique_ptr<CheckpointStore> store, Handlers handlers);
  ~CheckpointWriter();

  void commit(Commit commit);  // REQUIRES: the last one is done
  // Runs the errand on the writer's thread. REQUIRES: the last one has begun.
  void use_store(std::function<void(CheckpointStore&)> errand);
  std::uint64_t lease() const { return store_->lease(); }
  // Returns the reply to a write of the checkpoint that was read. It blocks. REQUIRES: nothing was committed yet
  Reply reply_again(const KeptWrite& write, const Checkpoint& checkpoint, const Call& call);
  // Returns why checkpoints have been failing for some time, or an empty string. Any thread.
  std::string trouble();

 private:
  void serve();
  void write(Commit& commit);
  // Calls `attempt` until it succeeds or fails for good. Returns false if the writer has to stop.
  bool persist(const std::function<store::Result<void>()>& attempt,
               const std::function<bool(const store::Error&)>& recovers);
  bool has_lost_session(const store::Error& error);

  const std::unique_ptr<CheckpointStore> store_;
  const Handlers handlers_;
  std::mutex store_mutex_;
  std::mutex mutex_;  // guards:
  std::condition_variable changed_;
  std::optional<Commit> next_;
  std::function<void(CheckpointStore&)> errand_;
  std::string trouble_;
  bool is_stopping_ = false;
  std::thread thread_;
};

}  // namespace m31::runtime
