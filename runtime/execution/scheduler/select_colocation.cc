// A select works on channels of its own processor only. One that names others moves to its session's processor and has
// the channels moved there for good. Channels only ever move to a session's processor, so this ends.
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

bool Processor::colocate_channel(FibrilRecord& fibril, Channel& channel) {
  if (channel.home() == this) return false;
  Processor& home = *fibril.part->session->home;
  if (&home != this) {
    move_to(fibril, home);
    return true;
  }
  fibril.state = FibrilState::colocating;
  post(scheduler_.home_of(channel),
       {.kind = MessageKind::move_channel, .number = index_, .subject = &channel, .object = &fibril});
  return true;
}

void Processor::move_channel(Channel& channel, Processor& to, FibrilRecord& fibril) {
  if (&to == this) return channel_colocated(fibril);  // it came with another fibril's select
  // Selects that wait at it here have to follow: each does its call again and finds the channel elsewhere.
  while (Waiter* arm = channel.find_select_arm()) {
    FibrilRecord& follower = *arm->fibril;
    if (follower.extra().timer.is_set()) external_done(follower);
    leave_select(follower);
    resume_again(follower);
  }
  channel.move_to(&to);
  post(to, {.kind = MessageKind::channel_moved, .subject = &channel, .object = &fibril});
}

void Processor::channel_colocated(FibrilRecord& fibril) {
  if (fibril.dying != FibrilRecord::Dying::no) return came_back(fibril);
  resume_again(fibril);
}

}  // namespace m31::runtime
