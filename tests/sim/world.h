// World: machines and a network between them, in one thread and in simulated time. All that happens follows from a
// seed.
//
// A connection behaves as TCP does: frames are late but in order, a cut holds them back, and when it breaks, those
// under way are lost and either end may not be told.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <random>
#include <stdexcept>

#include "runtime/cluster/wire/link.h"

namespace m31::sim {

using runtime::ConnectionId;
using Action = std::function<void()>;
inline constexpr std::uint64_t ms = 1'000'000, second = 1000 * ms;

struct Violation : std::runtime_error {
  using runtime_error::runtime_error;
};
inline void require(bool holds, const char* otherwise) {
  if (!holds) throw Violation(otherwise);
}

class World;

// Its address is its index, as a port.
class Machine final : public runtime::Transport {
 public:
  Machine(World& world, std::size_t index) : world_(world), index_(index) {}

  void start(Events& events, Action tick);  // The tick may be null.
  void kill();
  void pause(std::uint64_t for_ns);
  void after(std::uint64_t ns, Action action);  // later if it is paused then; never if it was killed
  bool is_alive() const { return events_ != nullptr; }

  ConnectionId dial(const runtime::Address& to) override;
  void send(ConnectionId id, std::string_view frame) override;
  void close(ConnectionId id) override;

 private:
  friend class World;
  void keep_ticking();
  void tell_closed(ConnectionId id, std::uint64_t after_ns);

  World& world_;
  const std::size_t index_;
  Events* events_ = nullptr;
  Action tick_;
  unsigned life_ = 0;
  bool is_paused_ = false;
  std::vector<Action> backlog_;
};

class World {
 public:
  World(std::uint64_t seed, const runtime::LinkLimits& limits) : random_(seed), limits_(limits) {}

  Machine& add_machine() { return machines_.emplace_back(*this, machines_.size()); }
  std::uint64_t now_ns() const { return now_ns_; }
  std::uint64_t below(std::uint64_t end) { return random_() % end; }
  void after(std::uint64_t ns, Action action) { events_.emplace(now_ns_ + ns, std::move(action)); }
  void step();

  void cut(std::size_t from, std::size_t to, std::uint64_t for_ns) { cut_until_ns_[{from, to}] = now_ns_ + for_ns; }
  void partition(std::vector<bool> sides, std::uint64_t for_ns);  // Each machine has its side.
  void break_some_connection();

  std::uint64_t delay_ns_max = ms;
  std::vector<std::string_view> fair_byes = {"silent", "was restarted",
                                             "complete hello"};  // They are parts of reasons.
  std::uint64_t frames = 0, bytes = 0;                           // that were sent

 private:
  friend class Machine;
  struct End {  // of a connection; the other has the id `id ^ 1`
    Machine *own, *other;
    bool is_broken = false;
    std::uint64_t last_arrival_ns = 0;
    std::map<std::uint64_t, std::size_t> unseen_parts;  // their bytes, by number
  };
  std::uint64_t way_ns(End& from);
  void check_sent(End& from, std::string_view frame) const;

  std::mt19937_64 random_;
  const runtime::LinkLimits limits_;
  std::uint64_t now_ns_ = 100 * second;
  std::multimap<std::uint64_t, Action> events_;
  std::deque<Machine> machines_;
  std::map<ConnectionId, End> ends_;
  ConnectionId last_id_ = 0;
  std::map<std::pair<std::size_t, std::size_t>, std::uint64_t> cut_until_ns_;
  std::vector<bool> sides_;
  std::uint64_t partition_ends_ns_ = 0;
};

}  // namespace m31::sim
