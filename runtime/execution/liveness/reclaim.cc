#include "runtime/execution/liveness/reclaim.h"

#include <algorithm>
#include <numeric>
#include <unordered_map>
#include <unordered_set>

#include "kernel/vm/frozen.h"
#include "kernel/vm/look.h"
#include "runtime/execution/inspect/holdings.h"
#include "runtime/execution/inspect/inspect.h"
#include "runtime/execution/inspect/survey.h"
#include "runtime/execution/liveness/deadlock.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

namespace {

constexpr std::uint64_t first_look_after_ns = 50'000'000, look_after_close_ns = 2'000'000, last_look_after_ns = 5'000'000'000;
constexpr std::uint64_t share_of_time = 100, look_ns_per_fibril = 1'000;
constexpr std::uint64_t eager_share_of_time = 4;
constexpr unsigned eager_looks_max = 8;
constexpr std::uint64_t few_fibrils = 1000;
constexpr std::size_t collected_bytes_max = std::size_t{512} << 10;   // by a processor, at each look: a millisecond or two

bool waits_at_channels(const FibrilRecord& fibril, bool is_condemned = false) {
  if (fibril.is_detached || fibril.is_paused || fibril.dying != FibrilRecord::Dying::no || vm::is_killed(*fibril.vm) != is_condemned) return false;
  if (fibril.state == FibrilState::at_channel) return true;
  return fibril.state == FibrilState::selecting && !fibril.extra_->timer.is_set();
}

template <class F>
void each_waiter(const FibrilRecord& fibril, F&& f) {
  if (fibril.state == FibrilState::at_channel) return f(fibril.waiter);
  for (const Waiter& arm : fibril.extra_->select->arms)
    if (arm.is_linked()) f(arm);
}

// Channels that were found, each watched until the look is over.
using Kept = std::unordered_set<Channel*>;

void keep(Kept& kept, Channel& channel) {
  if (kept.insert(&channel).second) channel.watch();
}

struct Seen {                            // on one processor, by `look`
  WaitGraph graph;
  Kept kept;
};

struct Counted {                         // on one processor, by `count`
  WaitGraph graph;                       // messages and counts
  std::unordered_map<Channel*, std::unordered_set<std::uint64_t>> lines;   // the fibrils in them
};

// Ends that are only garbage are given back first. This keeps everybody else here waiting, so a fibril with a large heap does it itself: when it
// goes on, or now, if it waits for a message and can do that anew.
void collect_where_few(Processor& processor, SessionState& session) {
  if (session.fibrils.load(std::memory_order_relaxed) > few_fibrils) return;
  std::size_t left_bytes = collected_bytes_max;
  for (FibrilRecord* fibril = processor.first_of(session); fibril && left_bytes > 0; fibril = fibril->next) {
    if (fibril->is_detached || fibril->state == FibrilState::runnable || fibril->state == FibrilState::held || fibril->state == FibrilState::ending) continue;
    std::uint32_t& at = fibril->extra().collected_at_slice;
    if (at == fibril->slices || vm::is_collected(*fibril->vm) || !vm::holds_handles(*fibril->vm)) continue;
    const std::size_t bytes = vm::own_bytes(*fibril->vm);
    if (bytes > left_bytes && bytes <= collected_bytes_max) continue;   // at the next look
    at = fibril->slices;
    if (bytes <= left_bytes) {
      left_bytes -= bytes;
      vm::collect(vm::heap_of(*fibril->vm));
    } else {
      vm::collect_before_next_call(*fibril->vm);
      if (waits_at_channels(*fibril)) processor.receive_anew(*fibril);
    }
  }
}

void add_handles(WaitGraph& graph, Kept& kept, const vm::Fibril& vm) {
  vm::visit_handles(vm, [&](vm::HostObject* object) {
    Channel* channel = channel_behind(object);
    if (!channel) return;
    keep(kept, *channel);
    graph.holds(end_key(*channel, object->role() == static_cast<std::uint8_t>(vm::HandleRole::sender)));
  });
}

Seen see(Processor& processor, SessionState& session) {
  collect_where_few(processor, session);
  Seen seen;
  for (FibrilRecord* fibril = processor.first_of(session); fibril; fibril = fibril->next) {
    if (!waits_at_channels(*fibril)) continue;
    seen.graph.add(fibril->id, fibril->slices);
    each_waiter(*fibril, [&](const Waiter& waiter) {
      keep(seen.kept, *waiter.channel);
      seen.graph.needs(end_key(*waiter.channel, !waiter.sends));
    });
    add_handles(seen.graph, seen.kept, *fibril->vm);
    if (fibril->in) keep(seen.kept, *fibril->in), seen.graph.holds(end_key(*fibril->in, false));
    if (fibril->out) keep(seen.kept, *fibril->out), seen.graph.holds(end_key(*fibril->out, true));
    // While the program waits, nobody uses the session's names: they go on when it does.
    if (fibril->is_root && session.kept)
      session.kept->each_kept([&](vm::Fibril& vm) { add_handles(seen.graph, seen.kept, vm); });
  }
  return seen;
}

void add_message(WaitGraph& graph, std::uint64_t packed) {
  if (!packed) return;
  vm::visit_handles(*reinterpret_cast<const vm::Message*>(packed), [&](vm::HostObject* object) {
    if (Channel* channel = channel_behind(object))
      graph.holds(end_key(*channel, object->role() == static_cast<std::uint8_t>(vm::HandleRole::sender)));
  });
}

Counted count_on(Processor& processor, const Kept& kept) {
  Counted counted;
  for (Channel* channel : kept) {
    if (channel->home() != &processor) continue;
    counted.graph.counts[end_key(*channel, true)] += channel->count_of(true);
    counted.graph.counts[end_key(*channel, false)] += channel->count_of(false);
    auto& line = counted.lines[channel];
    counted.graph.add(0, 0);             // who can receive can have what is in its messages
    counted.graph.needs(end_key(*channel, false));
    channel->each_queued([&](std::uint64_t value, bool is_reference) {
      if (is_reference) add_message(counted.graph, value);
    });
    // (Who waits for an end that nobody holds is being told so.)
    const bool is_open = !channel->is_closed() && channel->has_receivers();
    channel->each_waiter([&](const Waiter& waiter) {
      if (is_open) line.insert(waiter.fibril->id);
      if (waiter.sends && channel->carries_references()) add_message(counted.graph, waiter.value);
    });
  }
  return counted;
}

}  // namespace

struct Reclaim::Look {
  Processor& home;
  SessionState& session;
  std::uint64_t began_ns, stamp;
  WaitGraph graph;
  std::vector<Kept> kept;                                   // of each processor
  DeadlockResolver::Found found;                            // unreachable fibrils

  // Those on this processor that are as they were when they were seen.
  template <class F>
  void each_here(Processor& processor, F&& f) const {
    FibrilRecord* next = nullptr;
    for (FibrilRecord* fibril = processor.first_of(session); fibril; fibril = next) {
      next = fibril->next;
      const auto at = found.find(fibril->id);
      if (at != found.end() && at->second == fibril->slices) f(*fibril);
    }
  }
};

void Reclaim::look_if_due(Processor& home, SessionState& session) {
  if (is_looking_) return;
  const std::uint64_t now_ns = home.now_ns(), fibrils = session.fibrils.load(std::memory_order_relaxed);
  if (fibrils <= (session.root && !has_queries_.load(std::memory_order_relaxed) ? 1u : 0u)) {
    next_ns_ = 0;
    return;
  }
  if (next_ns_ == 0) {
    pause_ns_ = first_look_after_ns;
    last_ns_ = now_ns;
  }
  if (is_hurried_.load(std::memory_order_relaxed) && is_hurried_.exchange(false, std::memory_order_relaxed))
    pause_ns_ = look_after_close_ns;
  const std::uint64_t share = eager_looks_ > 0 ? eager_share_of_time : share_of_time;
  next_ns_ = last_ns_ + std::max({pause_ns_, took_ns_ * share, fibrils * look_ns_per_fibril * share});
  if (now_ns < next_ns_) return;
  is_looking_ = true;
  if (eager_looks_ > 0) --eager_looks_;
  auto look = std::make_shared<Look>(Look{home, session, now_ns, session.deadlocks.stamp(), {}, {}, {}});
  survey<Seen>(
      home, session, [&session](Processor& processor) { return see(processor, session); },
      [this, look](std::vector<Seen> all) {
        for (Seen& seen : all) {
          look->graph.append(seen.graph);
          look->kept.push_back(std::move(seen.kept));
        }
        if (look->graph.nodes.empty()) return finish(*look);
        count(look);
      });
}

void Reclaim::count(std::shared_ptr<Look> look) {
  auto channels = std::make_shared<Kept>();
  for (const Kept& kept : look->kept) channels->insert(kept.begin(), kept.end());
  survey<Counted>(
      look->home, look->session, [channels](Processor& processor) { return count_on(processor, *channels); },
      [this, look](std::vector<Counted> all) {
        std::unordered_map<Channel*, std::unordered_set<std::uint64_t>> lines;
        for (Counted& counted : all) {
          look->graph.append(counted.graph);
          for (auto& [channel, line] : counted.lines) lines[channel].merge(line);
        }
        // Who does not stand in every line that it waits in is on its way there, or back with a message.
        for (WaitGraph::Node& node : look->graph.nodes) {
          if (node.fibril == 0) continue;
          node.is_certain = node.needs_end > node.begin;
          for (std::size_t e = node.begin; e < node.needs_end; ++e) {
            auto* channel = reinterpret_cast<Channel*>(static_cast<std::uintptr_t>(look->graph.ends[e]) & ~std::uintptr_t{1});
            node.is_certain = node.is_certain && lines[channel].contains(node.fibril);
          }
        }
        for (std::size_t i : look->graph.unreachable()) look->found.emplace(look->graph.nodes[i].fibril, look->graph.nodes[i].slices);
        if (look->found.empty()) return finish(*look);
        certify(look);
      });
}

void Reclaim::certify(std::shared_ptr<Look> look) {
  survey<std::size_t>(
      look->home, look->session,
      [look](Processor& processor) {
        std::size_t fibrils = 0;
        look->each_here(processor, [&](FibrilRecord& fibril) { fibrils += waits_at_channels(fibril); });
        return fibrils;
      },
      [this, look](std::vector<std::size_t> all) {
        if (std::accumulate(all.begin(), all.end(), std::size_t{0}) != look->found.size()) return finish(*look);
        resolve(look);
      });
}

void Reclaim::resolve(std::shared_ptr<Look> look) {
  look->session.deadlocks.resolve(look->session, look->stamp, {look, &look->found}, [this, look](DeadlockResolver::Resolution resolution) {
    if (resolution.has_ended_channels) {
      hurry();
      eager_looks_ = eager_looks_max;
    }
    if (resolution.warnings.empty()) return finish(*look);
    look->session.emit({.kind = Event::Kind::diagnostics, .diagnostics = std::move(resolution.warnings)});
    condemn(look);
  });
}

void Reclaim::condemn(std::shared_ptr<Look> look) {
  survey<bool>(
      look->home, look->session,
      [look](Processor& processor) {
        look->each_here(processor, [&](FibrilRecord& fibril) {
          vm::kill(*fibril.vm, ErrorKind::deadlock,
                   sentence_of(fibril) + ", but no fibril that could still run can reach the other end, so it was terminated");
        });
        return true;
      },
      [this, look](const std::vector<bool>&) { end(look); });
}

void Reclaim::end(std::shared_ptr<Look> look) {
  survey<bool>(
      look->home, look->session,
      [look](Processor& processor) {
        look->each_here(processor, [&](FibrilRecord& fibril) {
          if (waits_at_channels(fibril, true)) processor.kill(fibril);
        });
        return true;
      },
      [this, look](std::vector<bool>) {
        pause_ns_ = 0;
        finish(*look);
      });
}

void Reclaim::finish(Look& look) {
  for (const Kept& kept : look.kept)
    for (Channel* channel : kept) channel->unwatch();
  last_ns_ = monotonic_ns();
  took_ns_ = last_ns_ - look.began_ns;
  pause_ns_ = pause_ns_ == 0 ? first_look_after_ns : std::min(pause_ns_ * 2, last_look_after_ns);
  next_ns_ = last_ns_ + pause_ns_;
  is_looking_ = false;
}

}  // namespace m31::runtime
