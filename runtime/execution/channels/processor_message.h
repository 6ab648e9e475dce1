// ProcessorMessage: what processors of one node say to each other through queues. Whatever a message points to
// belongs to its receiver from then on (a waiter that is lent comes back as `settled`).
#pragma once

#include <cstdint>

namespace m31::runtime {

// In brackets: the subject, then the object.
enum class MessageKind : std::uint8_t {
  operate,        // (Waiter) do its send or receive at a channel that you are the home of
  settled,        // (Waiter) its outcome is in
  withdraw,       // (Waiter) its fibril is to die: settle it if it waits, and say `withdrawn` in any case
  withdrawn,      // (Waiter) the withdrawal was seen; whatever has been settled is on its way
  dropped,        // (Channel) a handle elsewhere is gone; number 1: a sender, 0: a receiver
  unwatched,      // (Channel) a watcher is gone
  exit_message,   // (Channel, SessionState that waits or null) in `value`; number: 1 for an error + 2 for a reference
  move_channel,   // (Channel, FibrilRecord) to the processor `number`, where a select waits for it
  channel_moved,  // (Channel, FibrilRecord) here it is
  steal_request,  // give me work
  fibril,         // (FibrilRecord, SessionState) run it; number 1: it came to do its host call again here
  steal_refused,  // there is no work to give
  say,            // (SessionState, Event) for the session's face
  stop,           // (SessionState) end its fibrils that are cancelled; `number` identifies the request
  probe,          // (SessionState) is it at rest with you (quiescence.h)? number: the wave; value 1: collect first
  at_rest,        // (SessionState) it is; number as asked; value: messages sent; `received`
  busy,           // (SessionState) it is not; likewise
  trouble,        // (SessionState, Trouble) the session as a whole has failed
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
  union {
    void* object = nullptr;
    std::uint64_t received;  // of at_rest and busy
  };
};

}  // namespace m31::runtime
