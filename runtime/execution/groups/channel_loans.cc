#include "runtime/execution/groups/channel_loans.h"

#include "runtime/cluster/constellation/constellation.h"
#include "runtime/execution/scheduler/processor.h"

namespace m31::runtime {

ChannelLoans::ChannelLoans(Processor& processor, Constellation& constellation)
    : ChannelHome(processor.index()), processor_(processor), constellation_(constellation) {}

void ChannelLoans::end_dropped(Channel& channel, bool sender) { processor_.end_dropped(channel, sender); }
void ChannelLoans::unwatched(Channel& channel) { processor_.unwatched(channel); }

void ChannelLoans::lend(Loan& loan) {
  for (Channel* const channel : loan.channels) {
    channel->watch();
    channel->move_to(this);
    loans_.emplace(channel, &loan);
  }
}

void ChannelLoans::has_left(Loan& loan) {
  loan.has_left = true;
  if (loan.is_wanted) constellation_.recall(loan.turn);
}

void ChannelLoans::take_back(Loan& loan) {
  for (Channel* const channel : loan.channels) {
    channel->move_to(&processor_);
    loans_.erase(channel);
  }
}

void ChannelLoans::settle(Loan& loan) {
  for (const ProcessorMessage& message : std::exchange(loan.deferred, {})) processor_.on_message(message);
  for (Channel* const channel : std::exchange(loan.channels, {})) processor_.unwatched(*channel);
}

void ChannelLoans::deliver(const ProcessorMessage& message) {
  const bool names_waiter = message.kind == MessageKind::operate || message.kind == MessageKind::withdraw;
  const void* const subject = names_waiter ? static_cast<Waiter*>(message.subject)->channel : message.subject;
  const auto found = loans_.find(static_cast<const Channel*>(subject));
  ProcessorMessage own = message;
  own.from = index_;
  // A fibril has followed a lent channel to this processor, or a waiter's channel has moved on.
  if (found == loans_.end()) return processor_.mailbox().post([this, own] { processor_.on_message(own); });
  Loan& loan = *found->second;
  loan.deferred.push_back(own);
  // An end that was only garbage keeps nobody waiting.
  const bool can_wait = message.kind == MessageKind::unwatched ||
                        (message.kind == MessageKind::dropped && !found->first->has_closed_sender());
  if (!can_wait && !std::exchange(loan.is_wanted, true) && loan.has_left) constellation_.recall(loan.turn);
}

}  // namespace m31::runtime
