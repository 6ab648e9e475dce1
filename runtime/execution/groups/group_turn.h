// GroupTurn: the fibrils and channels that are away in one turn, as the shell keeps them (README.md). All stay as they
// were before the turn, so giving it up only means letting them go on.
//
//   made ──► write ──► has_left ──► open ──► read ──► admit ──► commit
//     └──────────┴──────────┴─────────┴────────┴────────┴─────► abandon
//
// The first fibril is the leader, which has the slot and gets the result. The others are its companions.
// group_turn.cc has the way out and the way back, and group_commit.cc applies a result.
//
// Thread: the one that drives the leader's processor, which does not change while the leader has company.
#pragma once

#include <optional>

#include "runtime/execution/groups/channel_loans.h"
#include "runtime/execution/groups/circles.h"
#include "runtime/execution/groups/group_state.h"

namespace m31::runtime {

// What the groups of one processor share.
struct Groups {
  Groups(Processor& of, Constellation& agents, Place place)
      : processor(of), circles(of, agents, place), loans(of, agents) {}
  Processor& processor;
  Circles circles;
  ChannelLoans loans;
};

class GroupTurn {
 public:
  // Takes the leader's companions out of their lines, and adds the group to the order. It sets the leader's `group`,
  // unless that fibril has to leave without one.
  static void begin(Groups& groups, FibrilRecord& leader, const Reservation& slot, TurnOrder& order);

  bool has_company() const { return members_.size() > 1 || !departure_.channels.empty(); }
  std::span<FibrilRecord* const> members() const { return members_; }
  bool are_companions_wanted() const;  // It is false if one of them is to stop, pause or move.

  // While a state is converted, another thread may drive the processor. The companions then count as detached, like
  // their leader.
  void freeze();
  void thaw();
  std::expected<void, TurnEnd> write(std::vector<vm::HostObject*>& handles, TurnOrder& order) const {
    return write_group(departure_, handles, order);
  }
  void has_left(Groups& groups) { groups.loans.has_left(loan_); }

  // These two return what is wrong with the result, or "". The result outlives `commit` or `abandon`.
  std::string_view open(Groups& groups, const TurnResult& result);
  std::string read(const std::vector<vm::HostObject*>& handles, const TurnResult& result, std::string_view node);
  // Charges the limits. Returns false if others have used up too much of them meanwhile.
  bool admit(const GroupResult& result);
  // The leader goes on like the others, and may be gone afterwards.
  void commit(Groups& groups, const TurnResult& result, std::uint64_t away_ns, std::string_view node);
  // All go on as they were, except that `own` is in no queue, because the caller takes care of it.
  void abandon(Groups& groups, FibrilRecord& own);

 private:
  void add_companions(Groups& groups, Circle& circle, const Reservation& slot, GroupOrder& order);
  void take_from_lines(Processor& processor, FibrilRecord& waiting);
  void describe(const Circles& circles, const Reservation& slot, TurnOrder& order);
  void let_go(Groups& groups, FibrilRecord& member);
  static void go_on(Processor& processor, FibrilRecord& fibril, ReturnedFibril::Standing standing,
                    std::uint64_t waited_ns);
  static bool wait_again(Processor& processor, FibrilRecord& fibril);
  FibrilRecord& adopt(Processor& processor, const ReturnedFibril& row, ReturnedGroup::Fibril& returned);
  std::vector<FibrilRecord*> replace_states(Processor& processor, const GroupResult& result, std::string_view node);
  void seat(Circles& circles, std::span<FibrilRecord* const> fibrils, const TurnResult& result, std::uint64_t away_ns);

  std::vector<FibrilRecord*> members_;
  std::size_t runnable_count_ = 1;  // The other members were waiting at channels.
  std::uint64_t waiting_senders_ = 0, left_ns_ = 0;
  GroupBalance balance_;
  GroupDeparture departure_;
  ChannelLoans::Loan loan_;
  std::unique_ptr<ReturnedGroup> returned_;
};

// Returns whether the fibril has to end or pause before its next slice.
bool is_to_stop(const FibrilRecord& fibril);
// Returns which of the fibril's calls a turn may make, apart from those on channels and of drivers.
WorkerCalls worker_calls_of(const FibrilRecord& fibril);

}  // namespace m31::runtime
