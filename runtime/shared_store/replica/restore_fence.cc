#include "runtime/shared_store/replica/restore_fence.h"

namespace m31::runtime::replication {
namespace {

store::Result<void> verdict_on_restore(const store::Result<std::string>& answer) {
  if (answer) return {};
  store::Error error = answer.error();
  if (error.code == store::ErrorCode::unavailable) error.message.append("; ").append(restore_needs_quorum);
  return std::unexpected(std::move(error));
}

void confirm_quorum(Loopback::Line& line, RestoreFence::Done done) {
  line.ask(Read{}, [done = std::move(done)](const auto& answer) { done(verdict_on_restore(answer)); });
}

}  // namespace

void RestoreFence::set(const Report& own, bool has_older_members, Done done) {
  Loopback::Line& line = setting_.emplace(loopback_);
  if (has_older_members) return confirm_quorum(line, std::move(done));
  last_attempt_ = std::max(last_attempt_ + 1, host_.wall_ns());
  line.ask(Fence{own.id, own.name, last_attempt_}, [&line, done = std::move(done)](const auto& answer) {
    if (!answer && answer.error().code == store::ErrorCode::older_format) return confirm_quorum(line, done);
    done(verdict_on_restore(answer));
  });
}

void RestoreFence::lift_if_abandoned(const StateSummary& state, ReplicaId own) {
  if (!state.fence || state.fence->founder != own || is_being_set() || (lifting_ && lifting_->is_busy())) return;
  Fence lifted = *state.fence;
  lifted.lifts = true;
  last_attempt_ = std::max(last_attempt_, lifted.attempt);
  lifting_.emplace(loopback_).ask(std::move(lifted), [](const auto&) {});
}

}  // namespace m31::runtime::replication
