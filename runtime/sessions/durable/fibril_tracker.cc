#include "runtime/sessions/durable/fibril_tracker.h"

#include "kernel/data/codec.h"
#include "kernel/vm/look.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {
namespace {

using TrackedRow = FibrilTracker::Tracked::Row;
using CallStep = FibrilTracker::CallStep;

// Attempts that fail take at most a tenth of the time.
constexpr std::uint64_t attempt_pause_factor = 10;

struct PublicationRow {
  std::uint32_t writer = 0;
  std::string target;
  InputDigest inputs;
  auto fields() { return std::tie(writer, target, inputs); }
};

// Its state belongs to another thread, or does not show that it is about to end.
bool is_untouchable(const FibrilRecord& fibril) {
  return fibril.is_detached || fibril.state == FibrilState::running ||
         (fibril.state != FibrilState::ending && vm::is_killed(*fibril.vm));
}

// Its call could not be made again, but is about to be answered.
bool awaits_quick_answer(const FibrilRecord& fibril, const FibrilTracker::Tracked& tracked) {
  if (fibril.state != FibrilState::calling || tracked.awaits == FibrilStanding::Awaits::verdict) return false;
  const std::string_view operation = vm::operation_of(*fibril.vm);
  return tracked.awaits_others || operation == "fs.commit" || operation == "fs.abort";
}

// It may let go of what cannot be saved without waiting for anybody else.
bool is_at_work(const FibrilRecord& fibril) {
  return fibril.state == FibrilState::runnable || fibril.state == FibrilState::streaming ||
         fibril.state == FibrilState::offloaded || is_transacting(fibril);
}

}  // namespace

void FibrilTracker::restored(const RestoredFibril& fibril, const Rows& rows) {
  const FibrilStanding& standing = fibril.standing;
  tracked_[fibril.record] = {.awaits = standing.awaits,
                             .step = standing.has_begun_call ? CallStep::interrupted : CallStep::none,
                             .machine = standing.machine,
                             .row = fibril.lost.empty() ? TrackedRow::exact : TrackedRow::lost};
  interacted_.erase(fibril.record);
  Tracked& tracked = of(*fibril.record);
  hold_logs(tracked, fibril.save_logs);
  const auto found = rows.find({RowKind::publication, fibril.record->id});
  if (const auto row = found == rows.end() ? std::nullopt : codec::decode<PublicationRow>(found->second)) {
    tracked.attempt = {row->writer, true};
    tracked.target = row->target;
    tracked.published = row->inputs;
  }
}

void FibrilTracker::hold_logs(Tracked& tracked, const std::vector<std::string>& names) {
  tracked.save_logs.clear();
  for (const std::string& name : names) tracked.save_logs.push_back(logs_.named(name));
}

bool FibrilTracker::begin_publication(FibrilRecord& fibril, std::string_view target) {
  Tracked& tracked = of(fibril);
  if (tracked.published && (tracked.target != target || !tracked.published->matches(tracked.inputs))) return false;
  tracked.target = target;
  write_publication(fibril);
  return true;
}

void FibrilTracker::write_publication(FibrilRecord& fibril) {
  Tracked& tracked = of(fibril);
  rows_[{RowKind::publication, fibril.id}] =
      codec::encode(PublicationRow{tracked.attempt.writer, tracked.target, tracked.inputs});
}

// The fibril's older row must not be committed without that record.
void FibrilTracker::end_publication(FibrilRecord& fibril) {
  Tracked& tracked = of(fibril);
  if (std::exchange(tracked.target, {}).empty()) return;
  rows_[{RowKind::publication, fibril.id}].clear();
  tracked.attempt.is_repeated = false;
  tracked.published.reset();
  interacted(fibril);
}

void FibrilTracker::ended(FibrilRecord& fibril) {
  end_publication(fibril);
  if (of(fibril).row != TrackedRow::none) rows_[{RowKind::fibril, fibril.id}].clear();
  tracked_.erase(&fibril);
  interacted_.erase(&fibril);
  improvable_.erase(&fibril);
}

void FibrilTracker::keep_row(FibrilRecord& fibril, SavingResult state) {
  Tracked& tracked = of(fibril);
  const TrackedRow row = !state ? TrackedRow::lost : state->is_exact ? TrackedRow::exact : TrackedRow::inexact;
  if (row != TrackedRow::exact && row != tracked.row)
    fibril.part->session->home->host().warn(
        *fibril.vm, state ? "a fibril holds a stream that cannot be read again, so reading it would raise `Unknown` "
                            "after a restart of the session"
                          : "a fibril cannot be saved while it holds " + state.error() +
                                ", so a restart of the session would end it with `Unknown`");
  // A call that is under way has used up its arguments, so even an idempotent one cannot be made again from this state.
  const bool has_begun_call =
      tracked.step != CallStep::none && (!tracked.is_idempotent || tracked.step >= CallStep::made);
  hold_logs(tracked, state ? state->save_logs() : std::vector<std::string>());
  rows_[{RowKind::fibril, fibril.id}] =
      row_of_fibril(fibril, {tracked.awaits, has_begun_call, tracked.machine}, std::move(state), writer_);
  tracked.row = row;
  tracked.inputs = {};
  tracked.is_overdue = tracked.has_read_stdin = false;
  if (tracked.step == CallStep::asked && tracked.is_idempotent && !tracked.target.empty())
    write_publication(fibril);
  else
    end_publication(fibril);
  tracked.saved_slices = fibril.slices - (fibril.state == FibrilState::running);
  interacted_.erase(&fibril);
  if (row == TrackedRow::exact)
    improvable_.erase(&fibril);
  else
    improvable_.insert(&fibril);
}

bool FibrilTracker::try_to_save(FibrilRecord& fibril) {
  Tracked& tracked = of(fibril);
  if ((fibril.is_root && !saves_root_) || tracked.step == CallStep::made || awaits_quick_answer(fibril, tracked))
    return false;
  // The record of a publication describes what has happened since the present row.
  if (!tracked.target.empty() && !has_interacted(fibril)) return false;
  const std::uint64_t began_ns = monotonic_ns();
  if (began_ns < tracked.next_attempt_ns) return false;
  SavingResult state = save_state_of(fibril, writer_);
  if (!state || !state->is_exact) {
    tracked.is_overdue = true;
    tracked.next_attempt_ns = began_ns + attempt_pause_factor * (monotonic_ns() - began_ns);
    return false;
  }
  keep_row(fibril, std::move(state));
  return true;
}

bool FibrilTracker::save_now(FibrilRecord& fibril) {
  of(fibril).next_attempt_ns = 0;
  return try_to_save(fibril);
}

bool FibrilTracker::save_all_that_ran() {
  bool has_all = true;
  for (auto& [fibril, tracked] : tracked_)
    if (fibril->slices != tracked.saved_slices || tracked.row != TrackedRow::exact)
      has_all = !is_untouchable(*fibril) && try_to_save(*fibril) && has_all;
  const auto is_in_call = [](const auto& each) { return each.second.step != CallStep::none; };
  return std::ranges::none_of(tracked_, is_in_call) && has_all;
}

void FibrilTracker::save_improvable() {
  for (FibrilRecord* const fibril : std::vector(improvable_.begin(), improvable_.end()))
    if (!is_untouchable(*fibril) && !interacted_.contains(fibril)) try_to_save(*fibril);
}

bool FibrilTracker::save_needed(FibrilRecord& fibril, bool has_patience) {
  Tracked& tracked = of(fibril);
  if (fibril.is_root && !saves_root_) return interacted_.erase(&fibril) > 0;
  // Whatever it does, a lost fibril ends with Unknown, so it need not be waited for.
  if (tracked.row == TrackedRow::lost) {
    interacted_.erase(&fibril);
    return true;
  }
  if (is_untouchable(fibril)) return false;
  if (has_patience && awaits_quick_answer(fibril, tracked)) return false;
  // One that waits for a pipe or a program may do so for ever.
  const bool awaits_data = fibril.state == FibrilState::streaming;
  const bool may_improve = has_patience && is_at_work(fibril);
  if (may_improve && !awaits_data && tracked.row != TrackedRow::inexact) return try_to_save(fibril);
  SavingResult state = save_state_of(fibril, writer_);
  if (!state && may_improve && !(awaits_data && state.error() == holds_program)) return false;
  keep_row(fibril, std::move(state));
  return true;
}

bool FibrilTracker::save_interacted(bool has_patience) {
  bool has_all = true;
  for (FibrilRecord* const fibril : std::vector(interacted_.begin(), interacted_.end()))
    has_all = save_needed(*fibril, has_patience) && has_all;
  return has_all;
}

}  // namespace m31::runtime
