// Power failures, and damage to the logs, for the simulator.
#pragma once

#include "tests/replica/file_bytes.h"
#include "tests/replica/world.h"

namespace m31::tests {

class DiskFaults {
 public:
  // Together with wipes or with members that leave, damage could take the quorum for good.
  DiskFaults(World& world, bool damages) : world_(world), damages_(damages) {}

  void cause_one() {
    if (world_.is_calm()) {
      const auto voters = std::ranges::count_if(world_.leader()->replica->report().seats, &Seat::votes);
      is_whole_ = voters >= 3 && voters % 2 == 1;
    }
    if (damages_ && is_whole_ && !world_.one_in(3)) return damage_log();
    await_write();
    const bool hits_all = world_.one_in(2);
    world_.note(hits_all ? "power failure on all" : "power failure on some");
    for (Machine& machine : world_.machines) {
      if (!hits_all && world_.one_in(2)) continue;
      machine.lose_power();
      start_after(machine, world_.below(second_ns));
    }
  }

 private:
  // The faults matter most while an entry is on its way, or is on some disks and not applied yet.
  void await_write() {
    const auto is_ahead = [](const Machine& machine) {
      const Report own = machine.is_up() ? machine.replica->report() : Report();
      return own.last_index > own.applied;
    };
    world_.run_until([&] { return std::ranges::any_of(world_.machines, is_ahead); }, second_ns / 2);
    world_.run_for(world_.below(4 * millisecond_ns));
  }

  void start_after(Machine& machine, std::uint64_t delay_ns) {
    world_.at(world_.now_ns() + delay_ns, [&machine] { machine.start(); });
  }

  // Another follower may miss the last entries, and the leader is away for a while. So the damaged replica can decide
  // an election.
  void damage_log() {
    Machine& machine = world_.machines[world_.below(world_.machines.size())];
    for (Machine& other : world_.machines)
      if (&other != &machine && &other != world_.leader() && !world_.one_in(4)) {
        other.kill();
        start_after(other, second_ns);
        break;
      }
    await_write();
    world_.run_for(world_.below(20 * millisecond_ns));
    std::string log = contents_of(machine.log_path());
    const std::size_t end = written_bytes(log);
    if (end == 0) return;
    const std::size_t at =
        world_.one_in(3) ? world_.below(end) : end - 1 - world_.below(std::min<std::size_t>(end, 99));
    world_.note("damage the log of " + machine.name + " at byte " + std::to_string(at) + " of " + std::to_string(end));
    if (Machine* const leader = world_.leader(); leader && leader != &machine) {
      leader->kill();
      start_after(*leader, world_.below(5 * second_ns));
    }
    machine.kill();
    if (world_.one_in(3))
      log.resize(at);
    else if (world_.one_in(2))
      zero_sector(log, at);
    else
      log[at] = static_cast<char>(log[at] ^ (1 << world_.below(8)));
    overwrite(machine.log_path(), log);
    machine.may_stop = true;
    is_whole_ = false;
    start_after(machine, 0);
  }

  World& world_;
  const bool damages_;
  bool is_whole_ = false;  // Three voters have had sound logs since the last damage.
};

}  // namespace m31::tests
