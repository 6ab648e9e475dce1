// Compactor: decides when a replica returns the free pages of its state to the disk, and makes the compact copy in the
// background. LMDB reuses those pages for records, but never shrinks its file, so blocks could not use them.
//
// It lives as long as the state is open. The replica installs the copy, because it has to close the state for that.
#pragma once

#include <cstdint>
#include <optional>

#include "runtime/shared_store/replica/consensus.h"
#include "runtime/shared_store/replica/disk/folder.h"
#include "runtime/shared_store/replica/host/host.h"

namespace m31::runtime::replication {

class Compactor {
 public:
  // REQUIRES: the replica has a state.
  Compactor(Host& host, const Folder& folder, const Consensus& consensus)
      : host_(host), folder_(folder), consensus_(consensus), jobs_(host) {}

  enum class Step : std::uint8_t { wait, hand_over, install };
  // Returns what the replica has to do now. `is_wanted` is Room::wants_compaction.
  Step tick(bool is_wanted);
  // Reports a failure, and postpones the next attempt.
  void fail(const store::Error& why);

 private:
  Host& host_;
  const Folder& folder_;
  const Consensus& consensus_;
  Jobs jobs_;
  std::uint64_t wanted_since_ns_ = host_.now_ns(), retries_ns_ = 0;
  bool is_copying_ = false;
  std::optional<std::uint64_t> copied_ns_;
};

}  // namespace m31::runtime::replication
