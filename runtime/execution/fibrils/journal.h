// Journal: what the processor of a durable session reports to its checkpoints (runtime/sessions/durable). Other
// processors have none. All functions are called by the thread that drives the processor.
#pragma once

#include <memory>

namespace m31::runtime {

class Channel;
class SaveLog;
struct Flow;
struct SaveAttempt;
struct FibrilRecord;
struct PendingCall;
struct StoreWrite;

class Journal {
 public:
  virtual void born(FibrilRecord& fibril) = 0;  // Its record may not be filled in yet.
  // The first was spawned in a turn, by the second or by one of its descendants.
  virtual void descends(FibrilRecord& fibril, FibrilRecord& founder) = 0;
  virtual void changed(FibrilRecord& fibril) = 0;   // Another fibril or a channel has acted on it, or it is ending.
  virtual void answered(FibrilRecord& fibril) = 0;  // The call that it waited for is over.
  virtual void ended(FibrilRecord& fibril) = 0;
  virtual void changed(Channel& channel) = 0;
  virtual void ended(Channel& channel) = 0;
  virtual void opened(FibrilRecord& fibril, const Flow& flow) = 0;
  // The fibril begins to write a file in parts. Returns null if a restart would not need those parts.
  virtual std::shared_ptr<SaveLog> log_for_save(FibrilRecord& fibril) = 0;
  virtual SaveAttempt attempt_of_save(FibrilRecord& fibril) = 0;

  // Both end the call with Processor::on_verdict. The first returns true if the next checkpoint has no room for the
  // fibril's buffered writes, which it then has to flush again.
  virtual bool postpones_flush(const std::shared_ptr<PendingCall>& call) = 0;
  virtual void hold(std::shared_ptr<PendingCall> call, StoreWrite write) = 0;

 protected:
  ~Journal() = default;
};

}  // namespace m31::runtime
