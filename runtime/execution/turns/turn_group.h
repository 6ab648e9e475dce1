// TurnGroup: the fibrils of a turn, and the channels at which they meet (runtime/execution/groups/README.md). It is a
// small processor without a world. A fibril that needs anything else stops at that call, and the others go on.
//
// turn_group.cc restores, schedules and writes the fibrils, and turn_group_calls.cc makes their calls.
#pragma once

#include <deque>
#include <memory>
#include <vector>

#include "kernel/vm/fibril.h"
#include "runtime/execution/channels/channel.h"
#include "runtime/execution/turns/turn_host.h"

namespace m31::runtime {

class TurnGroup final : public vm::Host, private ChannelHome {
 public:
  // REQUIRES: the order has a group. Until this is destroyed, it is the home of the calling thread's channels.
  TurnGroup(const TurnOrder& order, TurnHost& outside, vm::FindCode find_code, void* code);
  ~TurnGroup();
  TurnGroup(const TurnGroup&) = delete;
  TurnGroup& operator=(const TurnGroup&) = delete;

  TurnEnd restore();

  // The first fibril runs as in a turn without a group for as long as that is unused.
  bool is_used() const { return is_used_; }
  vm::Fibril& first_fibril() const { return *members_.front()->vm; }
  TurnWrites& first_writes() const { return members_.front()->writes; }
  void take_over(vm::RunStatus status_of_first);

  // Runs fibrils for about one slice of fuel, or a single short slice if the order has no time. Returns false if none
  // can run.
  bool run_some();
  bool has_lacked_memory() const { return has_lacked_memory_; }
  std::size_t used_bytes() const;
  // Returns whether a fibril has waited for the coordinator for as long as a trip takes, or the group should be split.
  bool is_overdue(std::uint64_t transfer_ns) const;
  bool has_company() const { return members_.size() > 1 || lent_count_ > 0; }

  // If it fails, the group can go on. `stopped_before_call`: see TurnResult::may_call_again.
  TurnEnd write(TurnResult& result, bool stopped_before_call);
  // Runs only the fibril that could not be written, so that no other one begins a stream meanwhile.
  void run_unwritable(std::uint64_t until_ns);

  vm::HostStatus make_channel(vm::HostCall& call, std::uint32_t capacity) override;
  vm::HostStatus send(vm::HostCall& call) override;
  vm::HostStatus receive(vm::HostCall& call) override;
  vm::HostStatus close(vm::HostCall& call) override;
  vm::HostStatus spawn(vm::HostCall& call, const code::FnCode* code) override;
  vm::HostStatus select(vm::HostCall& call, std::uint32_t arm_count) override;
  vm::HostStatus parent(vm::HostCall& call, bool receiver) override;
  vm::HostStatus operation(vm::HostCall& call, std::string_view name) override;
  vm::KeptVariables kept_variables(const vm::Fibril& fibril) override { return outside_.kept_variables(fibril); }
  bool is_to_end(const vm::Fibril& fibril) override { return outside_.is_to_end(fibril); }
  void warn(const vm::Fibril& fibril, std::string_view message) override { outside_.warn(fibril, message); }

 private:
  using Standing = ReturnedFibril::Standing;
  struct Member;
  struct MemberWaiter : Waiter {
    Member* member = nullptr;
  };
  struct Member {
    vm::Fibril* vm = nullptr;
    const core::FnInstance* function = nullptr;  // For a fibril of the order, it is looked up when that ends.
    vm::HostObject *to_parent = nullptr, *from_parent = nullptr;  // They are counted.
    std::uint64_t id = 0, parent = 0;
    std::uint64_t stop_number = 0;  // It orders those that do not run.
    std::uint64_t busy_ns = 0;
    std::uint64_t timeout_ns = 0, selects_since_ns = 0;  // The first is 0 unless it waits in a select with `after`.
    std::size_t place = 0, born_bytes = 0;
    std::uint32_t founder = 0, spawned = 0;
    std::uint16_t timeout_arm = 0;
    Standing standing = Standing::needs_shell;
    bool is_new = false, has_earlier_writes = false, may_create = true, awaits_room = false;
    TurnWrites writes;
    MemberWaiter waiter;
    std::vector<MemberWaiter> arms;  // It is empty unless it waits in a select.

    bool has_writes() const { return has_earlier_writes || !writes.empty(); }
  };
  struct LocalChannel : Channel {
    using Channel::Channel;
    const code::FnCode* maker = nullptr;  // It is null for a lent one.
    std::uint32_t site = 0, lent_messages = 0;
    std::size_t place = 0;
    bool is_output = false, is_limited = false;
  };

  bool is_attached() const override { return true; }
  void end_dropped(Channel& channel, bool sender) override;
  void unwatched(Channel& channel) override { channel.unwatch_here(); }

  // ---- turn_group.cc
  bool restore_channels(std::vector<vm::HostObject*>& handles);
  Member& add_member();
  Member* next_runnable();
  vm::RunStatus run_slice(Member& member, std::int64_t fuel);
  void after_slice(Member& member, vm::RunStatus status);
  void stop(Member& member);
  void finish(Member& member);
  void destroy(Member& member);
  void admit_spawners();
  void note_time(std::uint64_t now_ns);
  void fire_timeouts(std::uint64_t now_ns);
  void reach_safepoints();
  std::vector<Member*> members_in_order(bool stopped_before_call);
  void write_channels(GroupResult& group, std::vector<vm::Slot>& references);

  // ---- turn_group_calls.cc
  static Member& member_of(const vm::HostCall& call) { return *static_cast<Member*>(vm::host_data(call.fibril)); }
  static vm::HostStatus block(Member& member, Standing standing) {
    member.standing = standing;
    return vm::HostStatus::blocked;
  }
  vm::HostStatus leave_call(Member& member, bool is_possible) const;
  LocalChannel* channel_of(vm::Slot handle, bool sender) const;
  LocalChannel& add_channel(std::uint64_t id, std::uint32_t capacity, bool carries_references);
  LocalChannel& make_for_call(vm::HostCall& call, std::uint32_t capacity, const types::Type* item);
  bool has_room_for_channels() const;
  std::uint64_t pack_message(vm::Heap& from, vm::Slot value, const Channel& channel);
  void forget_message(std::uint64_t packed, const Channel& channel);
  void discard_message(std::uint64_t packed, const Channel& channel);
  SendStep try_to_send(LocalChannel& channel, vm::Heap& from, vm::Slot value);
  void hand_over(Waiter& receiver, vm::Heap& from, vm::Slot value);
  ReceiveStep try_to_receive(LocalChannel& channel, vm::Heap& to, vm::Slot& value);
  vm::HostStatus wait_in_select(vm::HostCall& call, std::uint32_t arm_count);
  vm::HostStatus excuse(vm::HostCall& call);
  void complete(Waiter& waiter, vm::Slot value);
  void leave_lines(Member& member);
  void wake(Member& member);
  void wind_up_channels();

  const TurnOrder& order_;
  const GroupOrder& terms_;
  TurnHost& outside_;
  const vm::FindCode find_code_;
  void* const code_;
  ChannelHome* const earlier_home_;
  GroupBalance balance_;

  std::vector<std::unique_ptr<Member>> members_;
  std::vector<std::unique_ptr<LocalChannel>> channels_;  // The lent ones come first.
  std::size_t lent_count_ = 0, limited_channels_ = 0, message_bytes_ = 0, born_bytes_ = 0;
  std::uint32_t made_channels_ = 0;
  std::deque<Member*> woken_, busy_;  // As in a processor's run queue, those that were woken go first.
  std::vector<Member*> born_, awaiting_room_;
  std::vector<LocalChannel*> closing_;
  Member* unwritable_ = nullptr;
  std::uint64_t slices_ = 0, stops_ = 0, sends_ = 0, saved_trips_ = 0, noted_trips_ = 0;
  std::uint64_t noted_ns_ = 0, next_timeout_ns_ = UINT64_MAX, shell_is_needed_since_ns_ = 0;
  bool is_used_ = false, is_closing_ = false, needs_shell_ = false, has_lacked_memory_ = false;
};

}  // namespace m31::runtime
