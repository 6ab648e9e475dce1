// The faults that the simulator causes at random.
#pragma once

#include "kernel/data/codec.h"
#include "tests/replica/world.h"

namespace m31::tests {

// Each seed leaves some kinds of fault out, so that the others get deeper.
class Faults {
 public:
  explicit Faults(World& world, bool loses_disks = true) : world_(world), operator_(world) {
    for (const Fault fault : {&Faults::kill_one, &Faults::kill_all, &Faults::pause, &Faults::cut, &Faults::slow_down,
                              &Faults::set_clock, &Faults::lose_frames})
      if (!world.one_in(3)) chosen_.push_back(fault);
    // Together these could take the quorum for good.
    chosen_.push_back(!loses_disks ? &Faults::cut : world.one_in(2) ? &Faults::wipe : &Faults::change_members);
  }

  void cause_one() { (this->*chosen_[world_.below(chosen_.size())])(); }

  void end() {
    world_.cuts.clear();
    world_.loses_one_in = 0;
    for (Machine& machine : world_.machines) {
      machine.slow_until_ns = 0;
      machine.start();
    }
  }
  bool has_ended() const { return !is_evicting_; }

  bool wipes() const { return chosen_.back() == &Faults::wipe; }
  std::function<bool()> may_wipe = [] { return true; };

 private:
  using Fault = void (Faults::*)();

  Machine& victim(const char* fault) {
    Machine& chosen =
        world_.one_in(2) && world_.leader() ? *world_.leader() : world_.machines[world_.below(world_.machines.size())];
    world_.note(std::string(fault) + " " + chosen.name);
    return chosen;
  }
  std::uint64_t a_while() { return world_.now_ns() + world_.below(world_.one_in(2) ? second_ns / 5 : 4 * second_ns); }

  void restart_later(Machine& machine) {
    world_.at(a_while(), [&machine] { machine.start(); });
  }
  void kill_one() {
    Machine& machine = victim("kill");
    machine.kill();
    restart_later(machine);
  }
  void kill_all() {
    world_.note("kill all");
    for (Machine& machine : world_.machines) {
      machine.kill();
      world_.at(world_.now_ns() + world_.below(second_ns), [&machine] { machine.start(); });
    }
  }
  void pause() { victim("pause").paused_until_ns = a_while(); }
  void slow_down() { victim("slow disk at").slow_until_ns = a_while(); }
  void set_clock() {
    victim("set the clock of").clock_offset_ns =
        static_cast<std::int64_t>(world_.below(1200 * second_ns) - 600 * second_ns);
  }
  void lose_frames() { world_.loses_one_in = world_.one_in(2) ? 0 : 10 + world_.below(40); }

  void cut() {
    const Machine& machine = victim("cut");
    const bool is_whole = world_.one_in(2);
    for (const Machine& other : world_.machines)
      for (const auto& link : {std::pair(machine.name, other.name), std::pair(other.name, machine.name)}) {
        if (!is_whole && world_.one_in(2)) continue;
        world_.cuts.insert(link);
      }
    world_.at(a_while() + second_ns, [this] { world_.cuts.clear(); });
  }

  // Only one disk is lost at a time, and only while three voters have all that was written.
  void wipe() {
    if (!world_.is_calm()) return;
    const auto voters = std::ranges::count_if(world_.leader()->replica->report().seats, &Seat::votes);
    if (voters < 3 || voters % 2 == 0 || !may_wipe()) return;
    Machine& machine = victim("wipe");
    machine.wipe();
    ++world_.disks_lost;
    restart_later(machine);
  }

  void change_members() {
    Machine& machine = victim("join or leave:");
    if (std::exchange(machine.is_gone, false) || std::exchange(is_evicting_, true)) return;
    evict(machine, 40);
  }
  void evict(Machine& machine, int attempts_left) {
    operator_.ask(Drain{machine.name}, [this, &machine, attempts_left](const store::Result<std::string>& answer) {
      machine.is_gone = answer == codec::encode(true);
      world_.disks_lost += machine.is_gone;
      is_evicting_ = !machine.is_gone && answer && attempts_left > 0;
      if (is_evicting_)
        world_.at(world_.now_ns() + 100 * millisecond_ns,
                  [this, &machine, attempts_left] { evict(machine, attempts_left - 1); });
    });
  }

  World& world_;
  User operator_;
  std::vector<Fault> chosen_;
  bool is_evicting_ = false;
};

}  // namespace m31::tests
