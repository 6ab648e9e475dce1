// Channel: a typed FIFO between fibrils, synchronous (capacity 0: rendezvous) or buffered with
// back-pressure. Many senders, many receivers; each message goes to exactly one receiver.
//
// One processor, its *home*, owns a channel and everything in it; fibrils elsewhere send their Waiter to
// the home by message and get it back with the outcome. So nothing here is shared, and the steps below
// are pure: they say what must happen, the home (processor_channels.cc) copies messages and wakes fibrils.
//
//   begin_send(w)     hand_over: `w` is a receiver taken from the line, give it the message
//                     store:     there is room, call store(value)
//                     wait:      no room, call wait(waiter)
//                     closed:    nobody will ever receive, or the channel was ended
//   begin_receive     got:       `value` is the message; `w`, if any, is a sender whose turn came: its send is done
//                     wait:      nothing there, call wait(waiter)
//                     failed:    `value` is the error of the fibril that was to send; once, then ended
//                     ended:     all senders are gone, or the channel was ended, and the queue is empty
//
// A message is a slot: the bits of a scalar, or a detached vm::Message when the channel carries references.
//
// Ends are counted by the handles that name them. Counting is biased: on the home a plain counter; elsewhere
// a new handle adds to an atomic at once, a dropped one tells the home by message. Whoever adds
// holds an end of that kind already, so when the home has heard of all drops and sees zero, nobody holds one.
// Who only looks at a channel (Reclaim) holds an end of either kind when it begins and then watches it: that keeps the memory, and
// neither opens nor closes anything.
#pragma once

#include <atomic>
#include <cstdint>
#include <string_view>
#include <utility>

#include "kernel/vm/heap.h"
#include "kernel/vm/value.h"
#include "runtime/execution/channels/message_queue.h"

namespace m31::runtime {

class Sandbox;

class Channel;
struct FibrilRecord;
struct Select;

enum class WaitOutcome : std::uint8_t { pending, done, ended, closed, failed, withdrawn };

// One operation of a fibril at a channel. Owned by the fibril's processor, lent to the channel's home while it waits.
struct Waiter {
  Waiter* next = nullptr;
  Waiter* previous = nullptr;
  Channel* channel = nullptr;
  FibrilRecord* fibril = nullptr;
  std::uint64_t value = 0;            // what is sent, or what came
  Select* select = nullptr;           // when it is an arm of one
  std::uint16_t processor = 0;        // where the fibril lives
  std::uint16_t lent_to = 0;          // where it was sent first
  std::uint16_t arm = 0;
  bool sends = false;
  WaitOutcome outcome = WaitOutcome::pending;
  bool is_linked() const { return next != nullptr; }
};

// What a processor is to channels. Others address it by its index; the rest is asked of `this_home`, by its own thread.
class ChannelHome {
 public:
  std::uint16_t index() const { return index_; }
  virtual bool is_attached() const = 0;                         // may the calling thread touch its channels now?
  // Both for a channel of any home.
  virtual void end_dropped(Channel& channel, bool sender) = 0;
  virtual void unwatched(Channel& channel) = 0;

 protected:
  explicit ChannelHome(std::uint16_t index) : index_(index) {}
  ~ChannelHome() = default;

  const std::uint16_t index_;
};

// The processor whose thread this is; null on all other threads.
extern thread_local constinit ChannelHome* this_home;

#ifdef M31_TORMENT
inline constexpr std::uint32_t spawn_capacity = 1;
#else
inline constexpr std::uint32_t spawn_capacity = 64;  // messages before a sender to its parent or child has to wait
#endif

enum class SendStep : std::uint8_t { hand_over, store, wait, closed };
enum class ReceiveStep : std::uint8_t { got, wait, failed, ended };

class SenderEnd final : public vm::HostObject {
 public:
  void retain() override;
  void drop() override;
  std::uint64_t identity() const override;
  std::uint8_t role() const override { return static_cast<std::uint8_t>(vm::HandleRole::sender); }
  Channel& channel() const;
};

class ReceiverEnd final : public vm::HostObject {
 public:
  void retain() override;
  void drop() override;
  std::uint64_t identity() const override;
  std::uint8_t role() const override { return static_cast<std::uint8_t>(vm::HandleRole::receiver); }
  Channel& channel() const;
};

class Channel {
 public:
  // Begins with no end held: the maker retains both.
  Channel(ChannelHome* home, std::uint64_t id, std::uint32_t capacity, bool carries_references);
  ~Channel();                          // REQUIRES: nothing queued, nobody waits
  Channel(const Channel&) = delete;

  SenderEnd sender_end;                // first, so that the ends find their channel
  ReceiverEnd receiver_end;

  ChannelHome* home() const { return home_.load(std::memory_order_acquire); }
  void move_to(ChannelHome* home) { home_.store(home, std::memory_order_release); }
  std::uint64_t id() const { return id_; }
  bool carries_references() const { return references_; }
  std::uint32_t capacity() const { return capacity_; }

  // The sandbox that its messages are memory of until they are received, and perhaps that it is one of the channels of, until its end.
  void charge_to(Sandbox& sandbox, bool is_counted);
  Sandbox* sandbox() const { return sandbox_; }
  bool is_counted() const { return is_counted_; }
  // Holds `adopted` until nobody holds an end of this kind any more. At most one for each channel.
  void keep_while_held(bool sender, vm::HostObject* adopted);
  bool keeps_anything() const { return kept_ != nullptr; }
  const vm::HostObject* kept_for(bool sender) const { return kept_for_senders_ == sender ? kept_ : nullptr; }
  void let_go(bool sender);            // on the home: nobody does

  // ---- steps, on the home
  SendStep begin_send(Waiter*& receiver);
  void store(std::uint64_t value) { queue(value, references_); }
  ReceiveStep begin_receive(std::uint64_t& value, Waiter*& sender);
  void wait(Waiter& waiter);
  void withdraw(Waiter& waiter);       // REQUIRES: linked here
  bool can_send() const;               // would begin_send not wait?
  bool can_receive() const;

  // The exit message of a fibril that failed. `error` is a message; REQUIRES: references or not, it is a vm::Message.
  void fail(std::uint64_t error);
  bool is_closed() const { return senders_ == 0 || was_ended(); }
  bool has_ended() const { return is_closed() && queue_.empty() && !senders_line_; }
  // Ends the channel although senders are left (runtime/execution/liveness/closed_channels.h). REQUIRES: !can_receive().
  void end() { was_ended_.store(true, std::memory_order_relaxed); }
  bool was_ended() const { return was_ended_.load(std::memory_order_relaxed); }   // any thread
  // Any thread: a program has called `close` on a sender, as opposed to just dropping it.
  void note_closed_sender() { has_closed_sender_.store(true, std::memory_order_relaxed); }
  bool has_closed_sender() const { return has_closed_sender_.load(std::memory_order_relaxed); }
  std::string_view why_send_fails() const;   // any thread: the message for SendStep::closed
  bool is_failed() const { return failed_; }
  bool has_receivers() const { return receivers_ > 0; }
  bool is_dead() const { return senders_ == 0 && receivers_ == 0 && watchers_.load(std::memory_order_acquire) == 0; }

  // Takes waiting fibrils from the line, first come first: null when there is none of the kind.
  Waiter* next_sender() { return pop(senders_line_); }
  Waiter* next_receiver() { return pop(receivers_line_); }
  // Returns the fibril that a receive would take a message from, or a send would give it to, or null.
  FibrilRecord* first_in_line(bool sender) const {
    const Waiter* const line = sender ? senders_line_ : receivers_line_;
    return line ? line->next->fibril : nullptr;
  }
  // Returns whether a receiver has begun to wait since the previous call.
  bool has_new_receiver() { return std::exchange(has_new_receiver_, false); }
  // Any arm of a select that waits here; null when there is none.
  Waiter* find_select_arm() const;
  // Takes what is queued, for disposal. `is_reference`: it is a vm::Message.
  bool take_queued(std::uint64_t& value, bool& is_reference);
  // Counts the messages that have been received, and wraps around. Spans pair a receive with its send by it.
  std::uint32_t taken() const { return taken_; }
  void count_taken(std::uint32_t count = 1) { taken_ += count; }
  std::uint32_t queued() const { return queue_.size(); }
  // On the home: f(value, is_reference) for each message in the queue, f(waiter) for each that stands in line.
  template <class F>
  void each_queued(F&& f) {
    const std::uint32_t count = queue_.size();
    for (std::uint32_t i = 0; i < count; ++i) f(queue_.at(i), references_ || (failed_ && i + 1 == count));
  }
  template <class F>
  void each_waiter(F&& f) const {
    for (const Waiter* line : {senders_line_, receivers_line_}) {
      const Waiter* waiter = line;
      if (waiter) do f(*waiter);
        while ((waiter = waiter->next) != line);
    }
  }

  std::atomic<bool> is_excused{false};   // an error on it is not reported if nobody receives it

  // ---- counts
  void retain_here(bool sender) { ++(sender ? senders_ : receivers_); }
  void retain_elsewhere(bool sender) {
    (sender ? senders_elsewhere_ : receivers_elsewhere_).fetch_add(1, std::memory_order_relaxed);
  }
  // On the home: handles of a kind; those that were dropped elsewhere count until it hears of it.
  std::int64_t count_of(bool sender) const {
    return std::int64_t{sender ? senders_ : receivers_} + (sender ? senders_elsewhere_ : receivers_elsewhere_).load(std::memory_order_acquire);
  }
  void watch() { watchers_.fetch_add(1, std::memory_order_relaxed); }   // REQUIRES: an end is held
  void unwatch();
  void unwatch_here() { watchers_.fetch_sub(1, std::memory_order_relaxed); }   // on the home
  // On the home: one handle is gone. True when it was the last of its kind.
  bool drop_here(bool sender);

 private:
  bool has_room() const { return queue_.size() < capacity_ && !failed_; }   // Nothing may be queued behind an error.
  static Waiter* pop(Waiter*& line);
  void queue(std::uint64_t value, bool is_reference);
  void charge_queued(std::uint64_t value, bool is_reference, int sign);

  std::atomic<ChannelHome*> home_;
  std::uint64_t id_;
  Sandbox* sandbox_ = nullptr;
  bool is_counted_ = false;            // one of the channels of sandbox_
  std::uint32_t taken_ = 0;
  vm::HostObject* kept_ = nullptr;
  bool kept_for_senders_ = false;
  // The last of those who wait, circular. Both lines at once only for a select that would send and receive here.
  Waiter* senders_line_ = nullptr;
  Waiter* receivers_line_ = nullptr;
  [[no_unique_address]] MessageQueue queue_;   // whose padding holds the capacity
  std::uint32_t capacity_;
  std::int32_t senders_ = 0, receivers_ = 0;
  std::atomic<std::int32_t> senders_elsewhere_{0}, receivers_elsewhere_{0}, watchers_{0};
  bool references_, failed_ = false, has_new_receiver_ = false;
  std::atomic<bool> has_closed_sender_{false}, was_ended_{false};

 public:
  bool is_closing = false;             // its home is telling those who wait; it must not be freed meanwhile
};

// (Sender of `to`, Receiver of `from`) in `heap`; both counted.
vm::Slot pair_of_ends(vm::Heap& heap, Channel& to, Channel& from);
// Returns null for a handle of another kind, and for a sender that its holder has closed.
Channel* channel_behind(vm::HostObject* object);
inline bool is_sender(const vm::HostObject& object) { return object.role() == static_cast<std::uint8_t>(vm::HandleRole::sender); }

}  // namespace m31::runtime
