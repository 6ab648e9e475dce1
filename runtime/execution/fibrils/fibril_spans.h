// FibrilSpans: turns what happens to one recorded fibril into spans. A fibril that is recorded hands that on to the
// fibrils that it spawns. Spans never contain a value of the program: an error is only named by its type.
//
// It is used by the processor that has the fibril. While the fibril waits at a channel, that channel's home may also
// call the const functions.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "runtime/execution/fibrils/fibril_record.h"
#include "runtime/isolation/recording/span_recorder.h"

namespace m31::runtime {

// One turn on an agent, as the coordinator saw it.
struct AwayTurn {
  std::string node;
  std::uint64_t left_ns = 0, back_ns = 0, elapsed_ns = 0;
  std::size_t sent_bytes = 0, received_bytes = 0;
  std::uint64_t began_ns() const { return left_ns + (back_ns - left_ns - elapsed_ns) / 2; }
};

class FibrilSpans {
 public:
  // Records a fibril from its beginning. `parent` is null for the root of a cell.
  static void record_new(FibrilRecord& fibril, std::shared_ptr<SpanRecorder> recorder, FibrilSpans* parent);
  // These begin and end a call of sys.spans by a running fibril. The second returns the root of that call's tree.
  static void begin_call(FibrilRecord& fibril, std::size_t limit);
  Span end_call();
  bool is_in_call() const { return !calls_.empty(); }
  static void forget_if_over(FibrilRecord& fibril);  // REQUIRES: it does not wait at a channel.

  FibrilSpans(FibrilRecord& fibril, std::shared_ptr<SpanRecorder> recorder);
  ~FibrilSpans();
  FibrilSpans(const FibrilSpans&) = delete;

  void runs();
  void stops(vm::RunStatus status);
  void wakes(vm::Slot error = 0);
  void fails(vm::Slot error) { error_ = label_of_error(error); }
  void ran_away(const AwayTurn& turn);
  void came_back_unchanged(const AwayTurn& turn, std::string_view why, bool is_lost);

  void note_line();  // The spans that follow belong to the line at which the fibril is now.
  void passed_message(SpanKind kind, const Channel& channel, std::uint32_t number) const;
  void sends_last_message(const Channel& channel) const;
  void continue_trace(std::string traceparent);  // It applies to the next fibril that this one spawns.

  const std::shared_ptr<SpanRecorder>& recorder() const { return recorder_; }
  Span span_here(std::string_view name);

 private:
  Span span(SpanKind kind, std::uint64_t start_ns, std::uint64_t end_ns) const;
  void end_phase(std::uint64_t now_ns);
  void begin_wait();
  SpanLabel line_at(const code::FnCode& code, std::uint32_t pc);
  SpanLabel label_of_error(vm::Slot error) const;

  FibrilRecord& fibril_;
  const std::shared_ptr<SpanRecorder> recorder_;
  std::uint64_t id_;  // If the recorder had no room for the fibril, this is the id of its nearest recorded ancestor.
  SpanLabel name_ = 0, line_ = 0, error_ = 0;
  Span phase_;                    // This is what the fibril has been doing since its start_ns.
  std::uint64_t yielded_ns_ = 0;  // If it is not 0, the present turn may continue the one that ended then.
  std::uint32_t next_traceparent_ = 0;
  // A loop passes messages at the same few instructions, whose lines are found here without a lock.
  struct KnownLine {
    const void* instruction = nullptr;
    SpanLabel line = 0;
  };
  std::array<KnownLine, 4> known_lines_{};
  std::uint8_t next_known_line_ = 0;
  std::vector<Span> calls_;
  bool has_own_span_ = false, owns_recorder_ = false;
};

inline FibrilSpans* spans_of(const FibrilRecord& fibril) {
  return fibril.is_recorded ? fibril.extra_->spans.get() : nullptr;
}

// The home of a channel calls these directly after the step that has taken a message in or given one out. The fibril
// that acts is either running there, or is parked and has already noted its line.
enum class Acting : std::uint8_t { running, parked };

template <Acting acting = Acting::parked>
[[gnu::always_inline]] inline void record_send(const Channel& channel, const FibrilRecord& sender) {
  if (!sender.is_recorded) [[likely]]
    return;
  if constexpr (acting == Acting::running) sender.extra_->spans->note_line();
  sender.extra_->spans->passed_message(SpanKind::send, channel, channel.taken() + channel.queued() - 1);
}
template <Acting acting = Acting::parked>
[[gnu::always_inline]] inline void record_receive(const Channel& channel, const FibrilRecord& receiver) {
  if (!receiver.is_recorded) [[likely]]
    return;
  if constexpr (acting == Acting::running) receiver.extra_->spans->note_line();
  receiver.extra_->spans->passed_message(SpanKind::receive, channel, channel.taken() - 1);
}
template <Acting acting = Acting::parked>
[[gnu::always_inline]] inline void record_hand_over(const Channel& channel, const FibrilRecord& sender,
                                                    const Waiter& receiver) {
  record_send<acting>(channel, sender);
  record_receive(channel, *receiver.fibril);
}
// `sender` is the one whose turn has come with this receive, or null.
template <Acting acting = Acting::parked>
[[gnu::always_inline]] inline void record_take(const Channel& channel, const FibrilRecord& receiver,
                                               const Waiter* sender) {
  if (sender) record_send(channel, *sender->fibril);
  record_receive<acting>(channel, receiver);
}

}  // namespace m31::runtime
