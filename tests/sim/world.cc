#include "tests/sim/world.h"

#include <algorithm>

#include "kernel/data/varint.h"
#include "runtime/cluster/constellation/endpoint.h"

namespace m31::sim {

namespace {

// A frame, read by what link.h says of it and not by Link.
struct Seen {
  enum Kind : char { hello, bye, data, seen } kind;
  std::uint64_t number = 0, is_last = 0, parts_seen = 0;
  std::string_view text;

  explicit Seen(std::string_view frame) : kind(static_cast<Kind>(frame[0])) {
    frame.remove_prefix(1);
    if (kind == data) data::read_varint(frame, number), data::read_varint(frame, is_last);
    if (kind == data || kind == seen) data::read_varint(frame, parts_seen);
    if (kind == data || kind == bye) data::read_sized(frame, text);
  }
};

}  // namespace

void Machine::start(Events& events, Action tick) {
  events_ = &events;
  tick_ = std::move(tick);
  if (tick_) after(world_.below(runtime::tick_ns), [this] { keep_ticking(); });
}

void Machine::keep_ticking() {
  tick_();
  after(runtime::tick_ns, [this] { keep_ticking(); });
}

void Machine::kill() {
  const bool loses_power = world_.below(2) == 0;
  for (auto next = world_.ends_.begin(); next != world_.ends_.end();)
    if (const auto end = next++; end->second.own == this)
      loses_power ? void(world_.ends_.erase(end)) : close(end->first);
  events_ = nullptr;
  ++life_;
  is_paused_ = false;
  backlog_.clear();
}

void Machine::pause(std::uint64_t for_ns) {
  if (!is_alive() || std::exchange(is_paused_, true)) return;
  world_.after(for_ns, [this, life = life_] {
    if (life != life_) return;
    is_paused_ = false;
    for (const Action& action : std::exchange(backlog_, {})) action();
  });
}

void Machine::after(std::uint64_t ns, Action action) {
  world_.after(ns, [this, life = life_, action = std::move(action)] {
    if (life == life_) is_paused_ ? backlog_.push_back(action) : action();
  });
}

ConnectionId Machine::dial(const runtime::Address& to) {
  const ConnectionId id = world_.last_id_ += 2;
  Machine* other = &world_.machines_[to.port];
  other->after(world_.way_ns(world_.ends_[id] = {this, other}), [this, other, id] {
    if (!other->is_alive()) return tell_closed(id, ms);
    after(world_.way_ns(world_.ends_[id ^ 1] = {other, this}), [this, id] {
      if (world_.ends_.contains(id)) events_->opened(id, {});
    });
    other->events_->opened(id ^ 1, "key " + std::to_string(index_));
  });
  return id;
}

void Machine::send(ConnectionId id, std::string_view frame) {
  const auto from = world_.ends_.find(id);
  if (from == world_.ends_.end()) return;
  world_.check_sent(from->second, frame);
  ++world_.frames;
  world_.bytes += frame.size();
  from->second.other->after(world_.way_ns(from->second), [&world = world_, id = id ^ 1, bytes = std::string(frame)] {
    const auto to = world.ends_.find(id);
    if (to == world.ends_.end() || to->second.is_broken) return;
    auto& unseen = to->second.unseen_parts;
    unseen.erase(unseen.begin(), unseen.lower_bound(Seen(bytes).parts_seen));
    to->second.own->events_->came(id, bytes);
  });
}

void Machine::close(ConnectionId id) {
  if (auto end = world_.ends_.extract(id); end && !end.mapped().is_broken)
    end.mapped().other->tell_closed(id ^ 1, world_.way_ns(end.mapped()));
}

void Machine::tell_closed(ConnectionId id, std::uint64_t after_ns) {
  after(after_ns, [this, id] {
    if (world_.ends_.erase(id)) events_->closed(id, "closed");
  });
}

void World::step() {
  const auto event = events_.extract(events_.begin());
  now_ns_ = event.key();
  event.mapped()();
}

void World::partition(std::vector<bool> sides, std::uint64_t for_ns) {
  sides_ = std::move(sides);
  partition_ends_ns_ = now_ns_ + for_ns;
}

void World::break_some_connection() {
  if (ends_.empty()) return;
  const ConnectionId chosen = std::next(ends_.begin(), static_cast<std::ptrdiff_t>(below(ends_.size())))->first;
  for (const ConnectionId id : {chosen, chosen ^ 1}) {
    const auto end = ends_.find(id);
    if (end == ends_.end()) continue;
    end->second.is_broken = true;
    if (below(4) > 0) end->second.own->tell_closed(id, below(100 * ms));
  }
}

std::uint64_t World::way_ns(End& from) {
  if (now_ns_ < partition_ends_ns_ && sides_[from.own->index_] != sides_[from.other->index_])
    from.last_arrival_ns = std::max(from.last_arrival_ns, partition_ends_ns_);
  from.last_arrival_ns = std::max(
      {from.last_arrival_ns, now_ns_ + 1 + below(delay_ns_max), cut_until_ns_[{from.own->index_, from.other->index_}]});
  return from.last_arrival_ns - now_ns_;
}

void World::check_sent(End& from, std::string_view frame) const {
  const Seen sent(frame);
  if (sent.kind == Seen::bye && std::ranges::none_of(fair_byes, [&](auto part) { return sent.text.contains(part); }))
    throw Violation("one side took the other for broken: " + std::string(sent.text));
  if (sent.kind != Seen::data) return;
  std::size_t unseen_bytes = 0;
  for (const auto& [number, size] : from.unseen_parts) unseen_bytes += size;
  require(unseen_bytes < limits_.window_bytes, "a link sent beyond its window");
  from.unseen_parts[sent.number] = sent.text.size();
}

}  // namespace m31::sim
