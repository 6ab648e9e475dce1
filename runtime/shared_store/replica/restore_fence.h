// RestoreFence: what the founder of a restored generation does before it leaves the old one. It has a quorum of the old
// voters commit a Fence, so that they acknowledge no write that the restore would undo, even if the founder is cut off
// from them afterwards.
#pragma once

#include "runtime/shared_store/replica/disk/state.h"
#include "runtime/shared_store/replica/host/loopback.h"

namespace m31::runtime::replication {

class RestoreFence {
 public:
  RestoreFence(Host& host, Loopback& loopback) : host_(host), loopback_(loopback) {}

  bool is_being_set() const { return setting_ && setting_->is_busy(); }
  using Done = std::function<void(const store::Result<void>&)>;
  void set(const Report& own, Done done);  // REQUIRES: !is_being_set().
  // A fence can be committed after its founder has given up. That replica then finds it in its state, and lifts it.
  void lift_if_abandoned(const StateSummary& state, ReplicaId own);

 private:
  Host& host_;
  Loopback& loopback_;
  std::optional<Loopback::Line> setting_, lifting_;
  std::uint64_t last_attempt_ = 0;
};

}  // namespace m31::runtime::replication
