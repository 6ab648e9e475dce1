// SplitSchedule: decides which mapper reads which split of a flow.
//
// Splits are given out in their order. One that takes three times as long as expected on an agent is given to another
// mapper as well, and the first result counts. A mapper that has lost such a race rests for a while, unless no
// other one is left.
//
// A held split lies on the disks of some agents, and only goes to their mappers. If one of them fails, another one gets
// it. It is read here when none is left.
//
// It is pure: it receives events and returns orders. The simulator runs it with thousands of mappers.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <unordered_map>
#include <vector>

#include "kernel/dataflow/splits/holder_queues.h"

namespace m31::dataflow {

class SplitSchedule {
 public:
  using Ticket = std::uint64_t;  // Splits with lower tickets come first.
  using MapperId = std::uint32_t;
  // Where a mapper is: in this process, on an agent that sees the files, or on one that has to be sent the text.
  enum class Reach : std::uint8_t { here, shared_files, blocks };

  void add_mapper(MapperId id, Reach reach);
  void add_holder(MapperId id, vm::HolderId holder);  // This mapper only gets held splits, and counts as shared_files.
  // While more mappers are expected, a split waits for them even if no present one can read it.
  void expect_mappers(bool are_expected) { expects_mappers_ = are_expected; }
  void remove_mapper(MapperId id);  // It may have been removed before.
  std::size_t count(Reach reach) const { return mapper_counts_[static_cast<std::size_t>(reach)]; }

  // Mappers with a reach beyond `farthest` do not get this split.
  void add(Ticket ticket, Reach farthest, std::uint64_t expected_ns);
  void add_held(Ticket ticket, vm::HolderSet holders, std::uint64_t expected_ns);
  void withdraw(Ticket ticket);
  // The mapper has a result. Returns its split, unless that was withdrawn or another mapper was quicker.
  std::optional<Ticket> finished(MapperId id, std::uint64_t now_ns);
  void declined(MapperId id, std::uint64_t now_ns);  // It could not get the text, so it is not asked again.

  struct Order {
    enum class Kind : std::uint8_t {
      start,
      stop,     // The mapper's result is not needed. It stays busy until it has finished.
      dismiss,  // The mapper does not answer, and has been removed.
      give_up   // No mapper can read the split, and it has been withdrawn.
    } kind = Kind::start;
    MapperId mapper = 0;
    Ticket ticket = 0;
  };
  // It has to be asked after each event until it returns nothing, and now and then while there are mappers on agents.
  std::optional<Order> next_order(std::uint64_t now_ns);

 private:
  static constexpr std::size_t reach_count = 3;
  struct Entry {
    std::size_t farthest = 0;
    std::uint64_t expected_ns = 0;
    std::vector<MapperId> readers;
    unsigned losses = 0;
    vm::HolderSet holders;  // These have not failed at it yet. It is empty unless the split is held.
  };
  struct Reader {
    enum class State : std::uint8_t { idle, busy, late, resting } state = State::idle;
    std::size_t reach = 0;
    std::optional<vm::HolderId> holder;
    Ticket ticket = 0;
    std::uint64_t began_ns = 0, alarm_ns = 0;
    unsigned misses = 0;
    bool has_lost_race = false;  // That is why it rests.
  };

  Order start(MapperId id, Ticket ticket, std::uint64_t now_ns);
  void enqueue(Ticket ticket, const Entry& split);
  void dequeue(Ticket ticket, const Entry& split);
  void take_over_stranded();
  void leave_split(MapperId id, const Reader& reader, bool stays_here);
  void make_idle(MapperId id, Reader& reader);
  void rest(MapperId id, Reader& reader, std::uint64_t now_ns);
  bool ends_a_rest(std::size_t farthest);
  void set_alarm(MapperId id, Reader& reader, std::uint64_t at_ns);  // 0 clears it.
  void ring(MapperId id, std::uint64_t now_ns);

  std::unordered_map<Ticket, Entry> splits_;
  std::unordered_map<MapperId, Reader> mappers_;
  std::array<std::set<Ticket>, reach_count> waiting_;  // The index is their farthest reach.
  std::array<std::set<MapperId>, reach_count> idle_;
  std::array<std::size_t, reach_count> mapper_counts_{}, resting_counts_{};
  std::set<std::pair<std::uint64_t, MapperId>> alarms_;
  std::deque<Order> orders_;
  HolderQueues held_;
  std::set<Ticket> maybe_stranded_;  // These held splits may have no mapper at any of their holders.
  bool expects_mappers_ = false;
  double slowness_ = 1;  // Splits take so many times as long as expected, for example because storage is slow.
};

}  // namespace m31::dataflow
