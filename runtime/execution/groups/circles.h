// Circles: which fibrils of a processor talk to each other, so that they leave in one turn (README.md).
//
// A fibril is **chatty** if its last turn ended at a channel before it had computed for as long as the trip took. It
// joins the circle of a chatty fibril that has used the other end of that channel. The first member that is about to
// leave becomes the **leader**, and the others wait until it takes them along.
//
// Thread: the one that drives the processor.
#pragma once

#include <map>
#include <memory>
#include <span>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "runtime/execution/fibrils/offload_record.h"
#include "runtime/execution/groups/suspension.h"
#include "runtime/session.h"

namespace m31::runtime {

class Constellation;

struct Circle {
  std::unordered_set<FibrilRecord*> members;
  FibrilRecord* leader = nullptr;
  TurnId turn = 0;                                     // It is the leader's, once that has left.
  std::vector<std::shared_ptr<PendingCall>> gathered;  // These members wait for the leader.
  std::unordered_set<std::uint64_t> selected_channels;
  std::uint64_t lost_ns = 0;  // See GroupBalance.
  // After a turn was given up, the next ones are recalled this soon, so that some of them count. 0 means never.
  std::uint64_t recall_after_ns = 0;
  std::uint8_t rounds = 0;  // The leader has let the others go first so often.
};

class Circles {
 public:
  Circles(Processor& processor, Constellation& constellation, Place place)
      : processor_(processor), constellation_(constellation), place_(place) {}

  // Returns whether the fibril has to stay on its processor.
  static bool keeps(const FibrilRecord& fibril) {
    const OffloadRecord* const record = offload_if_any(fibril);
    return record && (record->is_chatty || record->circle);
  }
  // Returns whether it runs on agents whatever that costs, and has nothing that only a turn of its own provides.
  bool may_join(const FibrilRecord& fibril) const;
  static bool are_compatible(const FibrilRecord& one, const FibrilRecord& other);
  // Groups of this function have not paid lately.
  bool is_suspended(const FibrilRecord& fibril) const;
  bool are_forced() const { return place_ == Place::away; }

  // These two are called before a slice. They return true if the fibril has no slice now, and is taken care of.
  bool meet_partners(FibrilRecord& chatty);
  bool holds_back(FibrilRecord& leaving);

  void has_left(FibrilRecord& leader, TurnId turn);
  void ends_turn(FibrilRecord& fibril);  // Whatever became of its turn, the gathered members go on.
  void stays(FibrilRecord& fibril);      // It runs here, although it could have left.
  void note_turn_alone(FibrilRecord& fibril, bool was_short);

  void seat(FibrilRecord& fibril, const std::shared_ptr<Circle>& circle);
  void unseat(FibrilRecord& fibril);
  void dissolve(FibrilRecord& of);  // It unseats all members of this fibril's circle.
  void suspend(std::span<FibrilRecord* const> fibrils, std::uint64_t wasted_ns);

 private:
  bool brings_together(FibrilRecord& fibril, Channel& channel);
  void merge(FibrilRecord& fibril, std::shared_ptr<Circle> other);
  void release_gathered(Circle& circle);

  Processor& processor_;
  Constellation& constellation_;
  const Place place_;
  // The key is the id of a channel, and whether its sender was used.
  std::map<std::pair<std::uint64_t, bool>, std::weak_ptr<Circle>> users_;
  std::unordered_map<const core::FnInstance*, Suspension> suspensions_;  // The pointers are never followed.
};

}  // namespace m31::runtime
