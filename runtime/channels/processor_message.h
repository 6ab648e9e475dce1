// ProcessorMessage: what processors of one node say to each other through queues. Whatever a message points to
// belongs to its receiver from then on (a waiter that is lent comes back as `settled`).
//
//   operate        subject Waiter: do its send or receive at a channel that you are the home of
//   settled        subject Waiter: its outcome is in
//   withdraw       subject Waiter: its fibril is to die; settle it if it waits, and say withdrawn in any case
//   withdrawn      subject Waiter: the withdrawal was seen; whatever has been settled is on its way
//   dropped        subject Channel, number 1 sender / 0 receiver: a handle elsewhere is gone
//   unwatched      subject Channel: one looks at it no more
//   exit_message   subject Channel, value message, number 1 an error / 0 a result: from a fibril that has ended; more
//   SessionState*: it waits for this move_channel   subject Channel, number of a processor, more FibrilRecord*: move it
//   there, a select waits for it channel_moved  subject Channel, more FibrilRecord*: here it is steal_request  give me
//   work fibril         subject FibrilRecord, value SessionState*: run this one; number 1: it came to do its host call
//   again here steal_refused  the answer to steal_request when there is none to give say            subject
//   SessionState, value Event*: what the face is to hear stop           subject SessionState, number: end its fibrils
//   of generations before that probe          subject SessionState, number, value 1: collect first: is it at rest with
//   you? (quiescence.h) at_rest        subject SessionState, number as asked, value sent, more received: it is busy
//   subject SessionState, number: it is not trouble        subject SessionState, value Trouble*: the session as a whole
//   has failed
#pragma once

#include <cstdint>

namespace m31::runtime {

enum class MessageKind : std::uint8_t {
  operate,
  settled,
  withdraw,
  withdrawn,
  dropped,
  unwatched,
  exit_message,
  move_channel,
  channel_moved,
  steal_request,
  fibril,
  steal_refused,
  say,
  stop,
  probe,
  at_rest,
  busy,
  trouble,
};

// Does it carry work, so that a session is not at rest while it is under way?
inline bool is_work(MessageKind kind) {
  switch (kind) {
    case MessageKind::steal_request:
    case MessageKind::steal_refused:
    case MessageKind::probe:
    case MessageKind::at_rest:
    case MessageKind::busy:
      return false;
    case MessageKind::operate:
    case MessageKind::settled:
    case MessageKind::withdraw:
    case MessageKind::withdrawn:
    case MessageKind::dropped:
    case MessageKind::unwatched:
    case MessageKind::exit_message:
    case MessageKind::move_channel:
    case MessageKind::channel_moved:
    case MessageKind::fibril:
    case MessageKind::say:
    case MessageKind::stop:
    case MessageKind::trouble:
      return true;
  }
  return true;
}

struct ProcessorMessage {
  MessageKind kind = MessageKind::steal_refused;
  std::uint16_t from = 0;  // set by the sender's processor
  std::uint32_t number = 0;
  void* subject = nullptr;
  std::uint64_t value = 0;
  std::uint64_t more = 0;
};

}  // namespace m31::runtime
