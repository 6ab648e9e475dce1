// One write of a fibril on its way to the store: from its request to a batch, and from the verdict to its reply.
// The driver `fs` and the checkpoints of a durable session both use this. Thread: one that may use the store.
#pragma once

#include <span>

#include "runtime/drivers/driver.h"
#include "runtime/drivers/store/write_buffer.h"

namespace m31::runtime {

struct StoreWrite {
  enum class Kind : std::uint8_t { call, flush, commit } kind = Kind::call;
  Call call;  // A flush only uses result_type and fibril.
  store::Token token;
  Flush flush;
  bool wants_last = false;
};

// What has to be remembered of a write to answer it.
struct WriteReceipt {
  bool is_commit = false, wants_last = false, deletes = false;
  std::uint32_t space = 0;
  auto fields() { return std::tie(is_commit, wants_last, deletes, space); }
};

// Returns the spaces of the store, which are only read again from another machine if a write names an unknown one.
store::Result<std::vector<store::Space>> spaces_for(store::Store& store, std::span<const StoreWrite* const> writes);
// Takes the commands out of the write.
std::expected<store::Batch, Failure> take_batch(const std::vector<store::Space>& spaces, StoreWrite& write);
WriteReceipt receipt_of(const StoreWrite& write, const store::Batch& batch);
Reply reply_to_write(store::Store& store, const std::vector<store::Space>& spaces, const WriteReceipt& receipt,
                     const Call& call, store::Result<store::BatchResult> verdict);

}  // namespace m31::runtime
