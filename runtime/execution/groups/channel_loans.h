// ChannelLoans: the channels of a processor that are with a group on an agent.
//
// A lent channel keeps its messages, but has this as its home instead of the processor. So whoever else uses it sends
// a message to its home, as to another processor. That message waits here until the channel is back, and recalls the
// turn. The usual way of a send or a receive therefore tests nothing more.
//
// Thread: the one that drives the processor.
#pragma once

#include <memory>
#include <span>
#include <unordered_map>
#include <vector>

#include "runtime/cluster/offload/messages.h"
#include "runtime/execution/channels/channel.h"
#include "runtime/execution/channels/processor_message.h"

namespace m31::runtime {

class Constellation;
class Processor;

class ChannelLoans final : public ChannelHome {
 public:
  struct Loan {
    TurnId turn = 0;
    std::vector<Channel*> channels;
    std::vector<ProcessorMessage> deferred;
    bool has_left = false, is_wanted = false;
  };
  ChannelLoans(Processor& processor, Constellation& constellation);
  ~ChannelLoans() = default;
  ChannelLoans(const ChannelLoans&) = delete;
  ChannelLoans& operator=(const ChannelLoans&) = delete;

  void lend(Loan& loan);  // REQUIRES: nobody waits at its channels, and it stays in its place until it is settled.
  void has_left(Loan& loan);
  // Between these two, the group's own fibrils take their places in the lines again.
  void take_back(Loan& loan);
  void settle(Loan& loan);

  // Takes a message that the processor has sent to itself.
  void deliver(const ProcessorMessage& message);

  bool is_attached() const override { return false; }
  void end_dropped(Channel& channel, bool sender) override;
  void unwatched(Channel& channel) override;

 private:
  Processor& processor_;
  Constellation& constellation_;
  std::unordered_map<const Channel*, Loan*> loans_;
};

}  // namespace m31::runtime
