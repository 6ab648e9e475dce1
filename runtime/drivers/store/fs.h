// The driver `fs`: the local or the shared store, behind a thread of its own. Operations, arguments and results stand in fs_call.h.
//
// Nothing starts before the first call: then the thread, and by it the store. Whatever has come while one transaction was
// written goes into the next together (group commit): one fsync for many fibrils. A fibril's requests are served in order.
//
// Thread: any, for all functions; answers come on the store's thread. spaces() blocks; the others do not.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "runtime/base/concurrency/polling.h"
#include "runtime/drivers/driver.h"
#include "runtime/drivers/store/fs_watches.h"
#include "runtime/drivers/store/store_source.h"
#include "runtime/drivers/store/write_buffer.h"
#include "store/store.h"

namespace m31::runtime {

class FsDriver final : public Driver {
 public:
  FsDriver(std::shared_ptr<StoreSource> source, bool traces, unsigned cores = 1);
  ~FsDriver() override;                         // what was handed in to be flushed is still written

  std::string_view name() const override { return "fs"; }
  void call(Call call, Answer answer) override;
  void cancel(std::uint64_t fibril) override;   // its queued reads; writes are done

  // Returns whether a flush of these spaces should be given as Increments, which are added up with those of others.
  bool adds_up(std::span<const Flush::Names> incremented_spaces);
  // Writes what a fibril buffered, once for each token. The token's hash is set from the flush. With `wants_last` the
  // reply is the last command's record as `result_type` has it, else None.
  void flush(store::Token token, Flush flush, bool wants_last, const types::Type* result_type, Answer answer);
  // The call that ends a transaction (fs_transaction.h). Its writes are made once for each token.
  void commit(store::Token token, Call call, Answer answer);
  // Forgets the tokens of a session's fibrils, once all have ended. Opens no store that was not.
  void retire(std::uint64_t incarnation_high, std::uint64_t incarnation_low);
  // A checkpoint of this process has written records, so watchers have to look, and old versions may expire.
  void note_other_write();
  // The catalogue, for the checker.
  std::expected<std::vector<store::Space>, Failure> spaces();
  // Returns the spaces by id as this driver last saw them, or null. It does not block.
  std::shared_ptr<const std::vector<store::Space>> recent_spaces();

 private:
  struct Request;
  void push(Request request);
  void push_task(std::function<void(FsDriver&)> task);
  void serve();
  bool open();
  void write(std::vector<Request>& writes, bool may_sum = true);
  std::vector<Request> take_summed(const std::vector<store::Space>& spaces, std::vector<Request>& writes, std::vector<store::Batch>& batches);
  void answer_summed(const std::vector<store::Space>& spaces, std::vector<Request>& summed);
  void after_write();
  void publish(store::Result<std::vector<store::Space>> spaces);
  void wait_for_work(std::unique_lock<std::mutex>& lock);
  void watch(Request& request);
  void tidy_up();
  void answer_reads(std::deque<Request>& turn);
  void answer_read(Request& request);
  void trace(const std::string& line) const;
  void trace_flush(const std::vector<store::Space>& spaces, const store::Batch& batch) const;

  const std::shared_ptr<StoreSource> source_;
  const bool traces_;
  const unsigned cores_;

  std::mutex mutex_;                            // guards what follows
  std::condition_variable wake_;
  std::deque<Request> queue_;
  std::thread thread_;
  std::shared_ptr<const std::vector<store::Space>> recent_spaces_;
  std::chrono::steady_clock::time_point adds_up_from_ = std::chrono::steady_clock::time_point::max();
  bool stopping_ = false;
  bool has_commit_ = false;                     // by any process, while there are watchers
  bool has_watchers_ = false;                   // has had
  std::optional<std::uint64_t> reads_for_;      // the fibril whose read the shared store is being asked for
  std::atomic<bool> has_requests_ = false;      // polling reads it without the mutex

  // The store's thread only.
  std::unique_ptr<store::Store> store_;
  Failure open_failure_;
  Polling polling_{store_polling_ns_max};       // for the next request of a loop
  bool forgets_ = false;                        // killed sessions have left something, or something has expired, perhaps
  std::chrono::steady_clock::time_point forgets_next_{};
  Watches watches_;
  std::unique_ptr<store::CommitListener> commits_;   // It uses the mutex, so it ends first.
};

}  // namespace m31::runtime
