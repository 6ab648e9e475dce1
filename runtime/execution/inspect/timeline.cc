#include "runtime/execution/inspect/timeline.h"

#include <algorithm>

namespace m31::runtime {

std::size_t Timeline::add_lane(std::string_view name, bool runs, std::uint64_t now_ns) {
  std::lock_guard lock(mutex_);
  if (lanes_.size() == lanes_max) return nowhere;
  lanes_.push_back({std::string(name), runs ? State::runs : State::ready, now_ns, {}});
  return lanes_.size() - 1;
}

void Timeline::add(Lane& lane, Span span, bool has_room) {
  if (lane.spans.empty()) return lane.spans.push_back(span);
  Span& last = lane.spans.back();
  // A moment of something else between two spans of one kind is not worth a span.
  if (last.state == span.state) last.end_ns = span.end_ns;
  else if (!has_room || span.end_ns - span.begin_ns < joined_ns) last.end_ns = span.end_ns;
  else lane.spans.push_back(span);
}

void Timeline::go_over(std::size_t index, State state, std::uint64_t now_ns) {
  std::lock_guard lock(mutex_);
  if (index >= lanes_.size()) return;
  Lane& lane = lanes_[index];
  const std::size_t before = lane.spans.size();
  if (lane.state != State::ended) add(lane, {lane.since_ns, now_ns, lane.state}, spans_ < spans_max);
  spans_ += lane.spans.size() - before;
  lane.state = state;
  lane.since_ns = now_ns;
}

void Timeline::runs(std::size_t lane, std::uint64_t now_ns) { go_over(lane, State::runs, now_ns); }

void Timeline::stops(std::size_t lane, vm::RunStatus status, std::uint64_t now_ns) {
  const bool goes_on = status == vm::RunStatus::yielded || status == vm::RunStatus::blocked;
  go_over(lane, !goes_on ? State::ended : status == vm::RunStatus::yielded ? State::ready : State::waits, now_ns);
}

std::vector<Timeline::Row> Timeline::rows(std::uint64_t now_ns) const {
  constexpr std::string_view sayings[] = {"runs", "waits", "ready", ""};
  std::lock_guard lock(mutex_);
  std::vector<Row> rows;
  const auto seconds = [&](std::uint64_t ns) { return static_cast<double>(ns - std::min(ns, began_ns_)) / 1e9; };
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    Lane lane = lanes_[i];
    if (lane.state != State::ended) add(lane, {lane.since_ns, now_ns, lane.state}, true);
    // Fibrils of one function are told apart by their numbers.
    std::size_t same = 0;
    for (std::size_t k = 0; k < i; ++k) same += lanes_[k].name == lane.name;
    const std::string name = same == 0 ? lane.name : lane.name + " #" + std::to_string(same + 1);
    for (const Span& each : lane.spans) rows.push_back({name, seconds(each.begin_ns), seconds(each.end_ns), sayings[static_cast<int>(each.state)]});
  }
  return rows;
}

}  // namespace m31::runtime
