#include "runtime/execution/inspect/tracing.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/base/ensure.h"
#include "kernel/vm/look.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/fibrils/fibril_record.h"
#include "runtime/execution/fibrils/fibril_spans.h"
#include "runtime/execution/inspect/error_report.h"
#include "runtime/execution/inspect/timeline.h"
#include "runtime/cluster/offload/messages.h"
#include "runtime/execution/scheduler/processor.h"

namespace m31::runtime {

using data::Datum;
using vm::HostCall;
using vm::HostStatus;

namespace {

constexpr std::size_t rows_max = 50;

std::string shown_time(std::uint64_t ns) {
  if (ns < 10'000'000) return fmt::format("{} µs", ns / 1'000);
  return fmt::format("{} ms", ns / 1'000'000);
}

}  // namespace

// ------------------------------------------------------------------------------------- trace

void TraceBranch::close_above(std::size_t depth) {
  while (!open_.empty() && entries_[open_.back()].depth > depth) {
    entries_[open_.back()].kind = Entry::Kind::raised;
    open_.pop_back();
  }
}

bool TraceBranch::has_room() {
  if (entries_.size() < entries_max && open_.size() < levels_max) return true;
  ++left_out_;
  return false;
}

void TraceBranch::enter(std::size_t depth, std::string what, std::uint64_t now_ns) {
  std::lock_guard lock(mutex_);
  close_above(depth - 1);
  if (!has_room()) return;
  entries_.push_back({.level = open_.size(), .depth = depth, .kind = Entry::Kind::open, .what = std::move(what), .result = {}, .began_ns = now_ns, .child = {}});
  open_.push_back(entries_.size() - 1);
}

void TraceBranch::leave(std::size_t depth, std::string result, std::uint64_t now_ns) {
  std::lock_guard lock(mutex_);
  close_above(depth);
  if (open_.empty() || entries_[open_.back()].depth != depth) return;   // its beginning found no room
  Entry& entry = entries_[open_.back()];
  open_.pop_back();
  entry.kind = Entry::Kind::left;
  entry.result = std::move(result);
  entry.took_ns = std::max(now_ns, entry.began_ns) - entry.began_ns;
}

void TraceBranch::add(TraceEvent event) {
  switch (event.kind) {
    case TraceEvent::Kind::enter: return enter(event.depth, std::move(event.text), event.at_ns);
    case TraceEvent::Kind::leave: return leave(event.depth, std::move(event.text), event.at_ns);
    case TraceEvent::Kind::note: return note(event.depth, std::move(event.text));
  }
}

void TraceBranch::end(std::size_t depth) {
  std::lock_guard lock(mutex_);
  close_above(depth);
}

bool TraceBranch::is_hidden(std::size_t i) const {
  return i == 0 && hides_lambda_ && entries_[0].what.find(".<lambda ") != std::string::npos && entries_[0].what.ends_with("()");
}

void TraceBranch::note(std::size_t depth, std::string what) { spawned(depth, std::move(what), nullptr); }

void TraceBranch::spawned(std::size_t depth, std::string what, std::shared_ptr<TraceBranch> child) {
  std::lock_guard lock(mutex_);
  close_above(depth);
  if (has_room()) entries_.push_back({.level = open_.size(), .what = std::move(what), .result = {}, .child = std::move(child)});
}

void TraceBranch::write(std::string& to, std::size_t indent, bool with_times) const {
  std::lock_guard lock(mutex_);
  const std::size_t hidden = !entries_.empty() && is_hidden(0) ? 1 : 0;
  for (std::size_t i = hidden; i < entries_.size(); ++i) {
    const Entry& entry = entries_[i];
    const std::size_t level = indent + entry.level - std::min(entry.level, hidden);
    to.append(2 * level, ' ').append(entry.what);
    switch (entry.kind) {
      case Entry::Kind::note: break;
      case Entry::Kind::open: to += ": not ended"; break;
      case Entry::Kind::raised: to += ": left by an error"; break;
      case Entry::Kind::left:
        if (!entry.result.empty()) to.append(" = ").append(entry.result);
        if (with_times) to.append("  (").append(shown_time(entry.took_ns)).append(")");
        break;
    }
    to += '\n';
    if (entry.child) entry.child->write(to, level + 1, with_times);
  }
  if (left_out_ > 0) to.append(2 * indent, ' ').append("and ").append(std::to_string(left_out_)).append(" calls and messages more\n");
}

std::string TraceBranch::text(bool with_times) const {
  std::string all;
  write(all, 0, with_times);
  if (all.empty()) return "no function of yours was called";
  all.pop_back();
  return all;
}

// ------------------------------------------------------------------------------------- profile

// Where it stands after each short slice is where the slice was spent, near enough.
vm::RunStatus Processor::run_profiled(FibrilRecord& fibril) {
  const std::shared_ptr<Profile> profile = fibril.extra_->profile;      // the slice may end it
  std::uint64_t began_ns = monotonic_ns();
  for (std::int64_t spent = 0;; spent += profiled_fuel) {
    const vm::RunStatus status = run_slice(fibril, std::min(profiled_fuel, slice_fuel + 1));
    const std::uint64_t now_ns = monotonic_ns();
    if (status == vm::RunStatus::yielded || status == vm::RunStatus::blocked) profile->add(vm::trace(*fibril.vm), now_ns - began_ns);
    if (status != vm::RunStatus::yielded || spent >= slice_fuel) return status;
    began_ns = now_ns;
  }
}

// ------------------------------------------------------------------------------------- the host's side

void observe_slice_begin(FibrilRecord& fibril) {
  for (const Followed& each : fibril.extra_->followed) each.timeline->runs(each.lane, monotonic_ns());
  if (!fibril.is_recorded) return;
  fibril.extra_->spans->runs();
  FibrilSpans::forget_if_over(fibril);
}

void observe_slice_end(FibrilRecord& fibril, vm::RunStatus status) {
  for (const Followed& each : fibril.extra_->followed) each.timeline->stops(each.lane, status, monotonic_ns());
  if (fibril.is_recorded) fibril.extra_->spans->stops(status);
}

void observe_away_turn(FibrilRecord& fibril, const AwayTurn& turn, const TurnResult& result) {
  const FibrilExtra& extra = *fibril.extra_;
  if (extra.trace)
    for (const TraceEvent& event : result.trace_events) extra.trace->add(event);
  if (extra.profile) extra.profile->merge(result.profile);
  if (extra.spans) extra.spans->ran_away(turn);
  // The call at which a turn has ended is made here, in a slice of its own, so the fibril does not wait yet.
  const vm::RunStatus status = vm::status_of(*fibril.vm);
  for (const Followed& each : extra.followed) {
    each.timeline->runs(each.lane, turn.began_ns());
    each.timeline->stops(each.lane, status == vm::RunStatus::blocked ? vm::RunStatus::yielded : status, turn.began_ns() + turn.elapsed_ns);
  }
}

void hand_down_tracing(FibrilRecord& parent, FibrilRecord& child) {
  const FibrilExtra& of = *parent.extra_;
  if (of.spans) FibrilSpans::record_new(child, of.spans->recorder(), of.spans.get());
  if (of.profile) child.extra().profile = of.profile;
  for (const Followed& each : of.followed)
    child.extra().followed.push_back({each.timeline, each.timeline->add_lane(plain_name_of(child), false, monotonic_ns())});
  if (!of.trace) return;
  child.extra().trace = std::make_shared<TraceBranch>(false);
  of.trace->spawned(vm::stack_depth(*parent.vm), "spawned " + plain_name_of(child), child.extra().trace);
}

HostStatus FibrilHost::trace(HostCall& call, std::string_view name) {
  FibrilRecord& fibril = record_of(call.fibril);
  *call.result = 0;
  const std::size_t depth = vm::stack_depth(call.fibril);
  std::shared_ptr<TraceBranch> branch = fibril.extra_ ? fibril.extra_->trace : nullptr;
  if (name == "trace.begin") {
    if (branch) ++branch->nested;                // what is inside belongs to the outer one
    else fibril.extra().trace = std::make_shared<TraceBranch>(true);
  } else if (name == "trace.end") {
    std::string text;
    if (branch && branch->nested > 0) {
      --branch->nested;
      text = "a nested trace is reported by the outer trace";
    } else if (branch) {
      branch->end(depth);
      text = branch->text(call.args[0] != 0);
      fibril.extra_->trace.reset();
    }
    *call.result = vm::make_string(vm::heap_of(call.fibril), text);
  } else if (name == "profile.begin") {
    if (!fibril.extra().profile) fibril.extra().profile = std::make_shared<Profile>();
  } else if (name == "profile.end") {
    const std::shared_ptr<Profile> profile = std::exchange(fibril.extra().profile, nullptr);
    std::vector<ProfileRow> rows = profile ? profile->rows() : std::vector<ProfileRow>();
    if (rows.size() > rows_max) rows.resize(rows_max);
    std::uint64_t all_ns = 0;
    for (const ProfileRow& row : rows) all_ns += row.own_ns;
    const auto whole_us = [](std::uint64_t ns) { return Datum::of_int(static_cast<std::int64_t>(ns / 1'000 * 1'000)); };
    std::vector<Datum> shown;
    for (const ProfileRow& row : rows)
      shown.push_back(Datum::of_items({Datum::of_text(row.function), Datum::of_text(row.line), whole_us(row.own_ns), whole_us(row.total_ns),
                                       Datum::of_text(fmt::format("{} %", all_ns ? 100 * row.own_ns / all_ns : 0))}));
    const vm::Slot list = vm::build(vm::heap_of(call.fibril), call.result_type, Datum::of_items(std::move(shown)));
    *call.result = list;
  } else if (name == "trace.follow") {
    const std::uint64_t now_ns = monotonic_ns();
    auto timeline = std::make_shared<Timeline>(now_ns);
    const std::size_t lane = timeline->add_lane(fibril.is_root ? "main" : plain_name_of(fibril), true, now_ns);
    fibril.extra().followed.push_back({std::move(timeline), lane, true});
  } else if (name == "trace.followed") {
    std::vector<Datum> rows;
    if (std::vector<Followed>& all = fibril.extra().followed; !all.empty() && all.back().is_own) {
      for (const Timeline::Row& row : all.back().timeline->rows(monotonic_ns()))
        rows.push_back(Datum::of_items({Datum::of_text(row.lane), Datum::of_float(row.begin_s), Datum::of_float(row.end_s), Datum::of_text(row.saying)}));
      all.pop_back();
    }
    const vm::Slot list = vm::build(vm::heap_of(call.fibril), call.result_type, Datum::of_items(std::move(rows)));
    *call.result = list;
  } else if (!branch) {                          // traced code that outlived its trace: a closure, say
  } else if (auto event = trace_event_of(call, name, monotonic_ns())) {
    branch->add(std::move(*event));
  }
  return HostStatus::done;
}

}  // namespace m31::runtime
