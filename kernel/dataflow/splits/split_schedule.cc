#include "kernel/dataflow/splits/split_schedule.h"

#include <algorithm>
#include <utility>

namespace m31::dataflow {
namespace {

constexpr std::uint64_t round_trip_allowance_ns = 20'000'000;
constexpr std::uint64_t answer_awaited_ns_min = 5'000'000'000, rest_ns_min = 10'000'000, rest_ns_max = 30'000'000'000;
// The second limit keeps a split that needs too much memory from ending one process after another.
constexpr std::size_t readers_max = 3, losses_max = 2;

}  // namespace

void SplitSchedule::add_mapper(MapperId id, Reach reach) {
  Reader& reader = mappers_[id] = {.reach = static_cast<std::size_t>(reach)};
  ++mapper_counts_[reader.reach];
  make_idle(id, reader);
}

void SplitSchedule::add_holder(MapperId id, vm::HolderId holder) {
  Reader& reader = mappers_[id] = {.reach = static_cast<std::size_t>(Reach::shared_files), .holder = holder};
  ++mapper_counts_[reader.reach];
  held_.add_mapper(holder);
  make_idle(id, reader);
}

void SplitSchedule::remove_mapper(MapperId id) {
  const auto found = mappers_.find(id);
  if (found == mappers_.end()) return;
  Reader& reader = found->second;
  if (reader.state == Reader::State::busy || reader.state == Reader::State::late) leave_split(id, reader, false);
  if (reader.state == Reader::State::resting) --resting_counts_[reader.reach];
  set_alarm(id, reader, 0);
  idle_[reader.reach].erase(id);
  --mapper_counts_[reader.reach];
  if (const std::optional<vm::HolderId> holder = reader.holder) {
    held_.remove_mapper(*holder, id);
    const std::set<Ticket>& waiting = held_.waiting_at(*holder);
    maybe_stranded_.insert(waiting.begin(), waiting.end());
  }
  mappers_.erase(found);
}

void SplitSchedule::add(Ticket ticket, Reach farthest, std::uint64_t expected_ns) {
  enqueue(ticket, splits_[ticket] = {static_cast<std::size_t>(farthest), expected_ns});
}

void SplitSchedule::add_held(Ticket ticket, vm::HolderSet holders, std::uint64_t expected_ns) {
  enqueue(ticket, splits_[ticket] = {.farthest = static_cast<std::size_t>(Reach::here),
                                     .expected_ns = expected_ns,
                                     .holders = std::move(holders)});
}

// A held split that is late does not wait at the agent that is late with it.
void SplitSchedule::enqueue(Ticket ticket, const Entry& split) {
  if (split.holders.empty()) {
    waiting_[split.farthest].insert(ticket);
    return;
  }
  for (const vm::HolderId holder : split.holders)
    if (std::ranges::none_of(split.readers, [&](MapperId id) { return mappers_.at(id).holder == holder; }))
      held_.add(ticket, holder);
  maybe_stranded_.insert(ticket);
}

void SplitSchedule::dequeue(Ticket ticket, const Entry& split) {
  waiting_[split.farthest].erase(ticket);
  held_.remove(ticket, split.holders);
  maybe_stranded_.erase(ticket);
}

void SplitSchedule::take_over_stranded() {
  for (const Ticket ticket : std::exchange(maybe_stranded_, {})) {
    Entry& split = splits_.at(ticket);
    if (held_.has_mapper(split.holders)) continue;
    dequeue(ticket, split);
    split.holders.clear();
    enqueue(ticket, split);
  }
}

void SplitSchedule::withdraw(Ticket ticket) {
  const auto split = splits_.extract(ticket);
  if (!split) return;
  dequeue(ticket, split.mapped());
  for (const MapperId id : split.mapped().readers) orders_.push_back({Order::Kind::stop, id, ticket});
}

auto SplitSchedule::finished(MapperId id, std::uint64_t now_ns) -> std::optional<Ticket> {
  const auto found = mappers_.find(id);
  if (found == mappers_.end()) return std::nullopt;
  Reader& reader = found->second;
  const auto split = splits_.find(reader.ticket);
  if (split == splits_.end()) {
    reader.has_lost_race = reader.state == Reader::State::late;
    reader.has_lost_race ? rest(id, reader, now_ns) : make_idle(id, reader);
    return std::nullopt;
  }
  const auto taken_ns = static_cast<double>(now_ns - reader.began_ns);
  const auto expected_ns = static_cast<double>(split->second.expected_ns + round_trip_allowance_ns);
  slowness_ += (std::max(1.0, taken_ns / expected_ns) - slowness_) / 8;
  std::erase(split->second.readers, id);
  withdraw(reader.ticket);
  reader.misses = 0;
  make_idle(id, reader);
  return reader.ticket;
}

void SplitSchedule::declined(MapperId id, std::uint64_t now_ns) {
  const auto found = mappers_.find(id);
  if (found == mappers_.end()) return;
  leave_split(id, found->second, true);
  // One damaged block says nothing about the other blocks of a holder.
  found->second.holder ? make_idle(id, found->second) : rest(id, found->second, now_ns);
}

void SplitSchedule::leave_split(MapperId id, const Reader& reader, bool stays_here) {
  const auto found = splits_.find(reader.ticket);
  if (found == splits_.end()) return;
  Entry& split = found->second;
  std::erase(split.readers, id);
  dequeue(reader.ticket, split);
  std::erase(split.holders, reader.holder);
  if (stays_here || ++split.losses >= losses_max) split.farthest = static_cast<std::size_t>(Reach::here);
  enqueue(reader.ticket, split);
}

void SplitSchedule::make_idle(MapperId id, Reader& reader) {
  if (reader.state == Reader::State::resting) --resting_counts_[reader.reach];
  reader.state = Reader::State::idle;
  reader.has_lost_race = false;
  set_alarm(id, reader, 0);
  if (reader.holder)
    held_.set_idle(*reader.holder, id, true);
  else
    idle_[reader.reach].insert(id);
}

void SplitSchedule::rest(MapperId id, Reader& reader, std::uint64_t now_ns) {
  reader.state = Reader::State::resting;
  ++resting_counts_[reader.reach];
  const std::uint64_t wasted_ns = std::clamp(now_ns - reader.began_ns, rest_ns_min, rest_ns_max);
  set_alarm(id, reader, now_ns + std::min(wasted_ns << std::min(reader.misses++, 16U), rest_ns_max));
}

// A mapper that was late once is still better than the owner, which would have to read all waiting splits by itself.
bool SplitSchedule::ends_a_rest(std::size_t farthest) {
  const auto alarm = std::ranges::find_if(alarms_, [&](const auto& each) {
    const Reader& reader = mappers_.at(each.second);
    return reader.has_lost_race && reader.reach <= farthest;
  });
  if (alarm == alarms_.end()) return false;
  make_idle(alarm->second, mappers_.at(alarm->second));
  return true;
}

void SplitSchedule::set_alarm(MapperId id, Reader& reader, std::uint64_t at_ns) {
  alarms_.erase({std::exchange(reader.alarm_ns, at_ns), id});
  if (at_ns > 0) alarms_.emplace(at_ns, id);
}

void SplitSchedule::ring(MapperId id, std::uint64_t now_ns) {
  Reader& reader = mappers_.at(id);
  if (reader.state == Reader::State::resting) {
    make_idle(id, reader);
  } else if (reader.state == Reader::State::busy) {
    reader.state = Reader::State::late;
    set_alarm(id, reader, now_ns + std::max(answer_awaited_ns_min, now_ns - reader.began_ns));
    if (const auto split = splits_.find(reader.ticket);
        split != splits_.end() && split->second.readers.size() < readers_max)
      enqueue(reader.ticket, split->second);
  } else {
    remove_mapper(id);
    orders_.push_back({Order::Kind::dismiss, id});
  }
}

auto SplitSchedule::start(MapperId id, Ticket ticket, std::uint64_t now_ns) -> Order {
  Entry& split = splits_.at(ticket);
  Reader& reader = mappers_.at(id);
  dequeue(ticket, split);
  idle_[reader.reach].erase(id);
  if (reader.holder) held_.set_idle(*reader.holder, id, false);
  split.readers.push_back(id);
  reader.state = Reader::State::busy;
  reader.ticket = ticket;
  reader.began_ns = now_ns;
  const double allowed_ns = slowness_ * static_cast<double>(3 * split.expected_ns + round_trip_allowance_ns);
  if (reader.reach != static_cast<std::size_t>(Reach::here))
    set_alarm(id, reader, now_ns + static_cast<std::uint64_t>(allowed_ns));
  return {Order::Kind::start, id, ticket};
}

auto SplitSchedule::next_order(std::uint64_t now_ns) -> std::optional<Order> {
  while (!alarms_.empty() && alarms_.begin()->first <= now_ns) ring(alarms_.begin()->second, now_ns);
  if (!orders_.empty()) {
    const Order order = orders_.front();
    orders_.pop_front();
    return order;
  }
  if (const auto match = held_.first_match()) return start(match->mapper, match->ticket, now_ns);
  if (!expects_mappers_) take_over_stranded();
  std::size_t able = 0;
  for (std::size_t reach = 0; reach < reach_count; ++reach) {
    std::optional<Ticket> first;
    for (std::size_t farthest = reach; farthest < reach_count; ++farthest)
      if (!waiting_[farthest].empty()) first = std::min(first.value_or(UINT64_MAX), *waiting_[farthest].begin());
    if (first && !idle_[reach].empty()) return start(*idle_[reach].begin(), *first, now_ns);
    able += mapper_counts_[reach] - resting_counts_[reach];
    if (able > 0 || waiting_[reach].empty()) continue;
    if (ends_a_rest(reach)) return next_order(now_ns);
    if (expects_mappers_ && reach != static_cast<std::size_t>(Reach::here)) continue;
    const Ticket ticket = *waiting_[reach].begin();
    withdraw(ticket);
    return Order{Order::Kind::give_up, 0, ticket};
  }
  return std::nullopt;
}

}  // namespace m31::dataflow
