#include "runtime/execution/liveness/deadlock.h"

#include <algorithm>
#include <numeric>

#include "runtime/execution/inspect/survey.h"
#include "runtime/execution/liveness/closed_channels.h"
#include "runtime/execution/liveness/deadlock_report.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

namespace {

constexpr std::size_t named_fibrils_max = 1000;  // on each processor; the variables of the others are not searched
constexpr std::uint64_t first_pause_ns = 1'000'000, last_pause_ns = 500'000'000;

// One finding on its way through two surveys: the first describes the fibrils, and the second ends channels.
class Finding : public std::enable_shared_from_this<Finding> {
 public:
  Finding(SessionState& session, std::shared_ptr<const DeadlockResolver::Found> found, DeadlockResolver::Done done)
      : session_(session),
        found_(std::move(found)),
        done_(std::move(done)),
        root_id_(session.root ? session.root->id : 0),
        root_slices_(session.root ? session.root->slices : 0) {}

  void begin() {
    const auto self = shared_from_this();
    survey<std::vector<BlockedFibril>>(
        *session_.home, session_, [self](Processor& processor) { return self->describe_on(processor); },
        [self](std::vector<std::vector<BlockedFibril>> parts) { self->decide(std::move(parts)); });
  }

 private:
  // The fibrils may be killed before the second survey, so the channels that it might end are watched.
  std::vector<BlockedFibril> describe_on(Processor& processor) const {
    std::vector<BlockedFibril> all;
    for (FibrilRecord* fibril = processor.first_of(session_); fibril; fibril = fibril->next) {
      if (found_) {
        const auto at = found_->find(fibril->id);
        if (at == found_->end() || at->second != fibril->slices) continue;
      }
      all.push_back(describe_blocked(*fibril, fibril->is_root || all.size() < named_fibrils_max));
      for (const BlockedFibril::Wait& wait : all.back().waits)
        if (wait.has_closed_sender) wait.channel->watch();
    }
    return all;
  }

  void decide(std::vector<std::vector<BlockedFibril>> parts) {
    std::vector<BlockedFibril> all;
    for (std::vector<BlockedFibril>& part : parts) std::ranges::move(part, std::back_inserter(all));
    for (const BlockedFibril& fibril : all)
      for (const BlockedFibril::Wait& wait : fibril.waits)
        if (wait.has_closed_sender) watched_.push_back(wait.channel);
    const bool is_whole = !found_ || found_->size() == all.size();
    blocked_ = std::make_unique<BlockedFibrils>(std::move(all));
    if (!is_whole || has_root_gone_on()) return finish({});
    channels_ = channels_to_end(*blocked_);
    if (channels_.empty()) return give_up();
    const auto self = shared_from_this();
    survey<std::size_t>(
        *session_.home, session_, [self](Processor& processor) { return self->end_channels_on(processor); },
        [self](const std::vector<std::size_t>& refused) {
          // A channel that has just moved may have been missed. It is found again at the next look.
          if (std::accumulate(refused.begin(), refused.end(), std::size_t{0}) == self->channels_.size())
            return self->give_up();
          self->finish({.has_ended_channels = true});
        });
  }

  // Returns how many channels stay open because they have further senders, such as one in a message.
  std::size_t end_channels_on(Processor& processor) const {
    std::size_t refused = 0;
    for (const auto& [channel, senders] : channels_) {
      if (channel->home() != &processor || channel->is_closed()) continue;
      if (channel->count_of(true) <= senders && !channel->can_receive())
        processor.end_channel(*channel);
      else
        ++refused;
    }
    return refused;
  }

  // Ctrl-C or a limit may have ended the program's wait in the meantime.
  bool has_root_gone_on() const {
    if (found_ && !blocked_->root()) return false;
    const FibrilRecord* root = session_.root;
    return !blocked_->root() || !root || root->id != root_id_ || root->slices != root_slices_ ||
           session_.is_cancelled(*root);
  }

  void give_up() {
    if (has_root_gone_on()) return finish({});
    if (!blocked_->root()) return finish({.warnings = deadlock_warnings(*blocked_)});
    syntax::Diagnostic error = deadlock_error(*blocked_);
    session_.fail_all({.kind = ErrorKind::deadlock,
                       .message = std::move(error.message),
                       .advice = std::move(error.advice),
                       .notes = std::move(error.notes)});
    finish({});
  }

  void finish(DeadlockResolver::Resolution resolution) {
    for (Channel* channel : watched_) channel->unwatch();
    std::exchange(done_, nullptr)(std::move(resolution));
  }

  SessionState& session_;
  const std::shared_ptr<const DeadlockResolver::Found> found_;
  DeadlockResolver::Done done_;
  const std::uint64_t root_id_;
  const std::uint32_t root_slices_;
  std::unique_ptr<BlockedFibrils> blocked_;
  std::vector<Channel*> watched_;
  std::vector<ChannelToEnd> channels_;
};

}  // namespace

void DeadlockResolver::resolve(SessionState& session, std::uint64_t stamp, std::shared_ptr<const Found> found,
                               Done done) {
  if (stamp != stamp_ || stamp_ % 2 == 1) return done({});
  ++stamp_;
  std::make_shared<Finding>(session, std::move(found), [this, &session, done = std::move(done)](Resolution resolution) {
    ++stamp_;
    session.quiescence.forget();
    done(std::move(resolution));
  })->begin();
}

void DeadlockWatch::look(Processor& home, SessionState& session) {
  const auto waits_for_user = [&] { return session.pause_token.use_count() > 1; };
  if (home.part_of(session).outside > 0 || waits_for_user()) return forget();
  const std::uint64_t now_ns = monotonic_ns();
  if (next_ns_ == 0) {  // others may yet send something
    pause_ns_ = first_pause_ns;
    next_ns_ = home.scheduler().has_workers() ? now_ns + pause_ns_ : now_ns;
    session.quiescence.forget();
  }
  if (now_ns < next_ns_) return;
  session.quiescence.ask(home, session);
  if (session.quiescence.is_proven()) {
    session.quiescence.forget();
    if (waits_for_user()) return forget();  // Another processor has paused a fibril since the check above.
    session.deadlocks.resolve(session, session.deadlocks.stamp(), nullptr, [](const DeadlockResolver::Resolution&) {});
    return forget();
  }
  pause_ns_ = std::min(pause_ns_ * 2, last_pause_ns);
  next_ns_ = now_ns + pause_ns_;
}

}  // namespace m31::runtime
