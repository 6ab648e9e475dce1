#include "runtime/shared_store/replica/restore_fence.h"

namespace m31::runtime::replication {
namespace {

store::Result<void> verdict_on_restore(const store::Result<std::string>& answer) {
  if (answer) return {};
  store::Error error = answer.error();
  if (error.code == store::ErrorCode::unavailable) error.message.append("; ").append(restore_needs_quorum);
  return std::unexpected(std::move(error));
}

}  // namespace

void RestoreFence::set(const Report& own, Done done) {
  last_attempt_ = std::max(last_attempt_ + 1, host_.wall_ns());
  setting_.emplace(loopback_).ask(Fence{own.id, own.name, last_attempt_},
                                  [done = std::move(done)](const auto& answer) { done(verdict_on_restore(answer)); });
}

void RestoreFence::lift_if_abandoned(const StateSummary& state, ReplicaId own) {
  if (!state.fence || state.fence->founder != own || is_being_set() || (lifting_ && lifting_->is_busy())) return;
  Fence lifted = *state.fence;
  lifted.lifts = true;
  last_attempt_ = std::max(last_attempt_, lifted.attempt);
  lifting_.emplace(loopback_).ask(std::move(lifted), [](const auto&) {});
}

}  // namespace m31::runtime::replication
