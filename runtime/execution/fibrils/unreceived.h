// Errors of fibrils on their way to who receives them, and those that nobody does.
//
//   pack_error      the error of a fibril that has ended becomes a message: (error, handle of its ErrorOrigin)
//   open_error      who receives it takes the two apart: the error is raised there with the trace that it has
//
// An ErrorOrigin that goes without having been received names an error that is lost: its channel has no receiver any
// more, or the message was thrown away. It leaves a LostError with the session's UnreceivedErrors, which the session's
// home tells its face; a program that ends also tells those that could still be received.
//
// Thread: errors are packed, opened and dropped by any processor; `tell` and what follows it run on the session's home.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <unordered_set>
#include <vector>

#include "kernel/vm/fibril.h"

namespace m31::runtime {

class Channel;
struct Cell;
struct Event;
struct FibrilRecord;
class Processor;
struct SessionState;
class ErrorOrigin;

struct LostError {
  const Cell* cell = nullptr;            // that spawned the fibril
  std::string headline;                  // "ValueError: three is not allowed"
  std::vector<vm::FrameInfo> raised_at;  // as vm::take_trace gives it
  bool is_muted = false;                 // Its sandbox may not print, so neither of the two is shown.
};

class UnreceivedErrors {
 public:
  // Some errors at once are told one by one, and then one a second; of the others only how many they are.
  static constexpr double told_at_once_max = 5;

  explicit UnreceivedErrors(Processor& home) : home_(&home) {}

  // ---- any thread
  void expect(ErrorOrigin& origin, const Channel* on);  // it may be received there
  void excuse(std::span<Channel* const> channels);      // errors on these are never lost
  std::string any_expected();        // Returns the headline of an error that still waits for its receiver, or nothing.
  void forget(ErrorOrigin& origin);  // it was
  void lose(ErrorOrigin& origin);    // it never will be
  bool has_some() const { return has_some_.load(std::memory_order_acquire); }  // to tell, now or soon

  // ---- the home
  void tell(SessionState& session, std::uint64_t now_ns);  // what has come, as far as it is time
  void tell_all(SessionState& session);                    // a program has ended: nobody will receive any more
  void tell_rest(SessionState& session);                   // how many were not told
  std::uint64_t next_ns() const { return left_out_ > 0 ? next_ns_ : 0; }  // when `tell` has something to say again
  void close();  // the session ends: what is lost later is nobody's

 private:
  void say(SessionState& session, const LostError& lost);

  std::mutex mutex_;  // guards:
  Processor* home_;   // null: closed
  std::unordered_set<ErrorOrigin*> expected_;
  std::vector<LostError> lost_;
  std::atomic<bool> has_some_{false};
  // The home's own:
  double budget_ = told_at_once_max;
  std::uint64_t filled_ns_ = 0, next_ns_ = 0, left_out_ = 0;
  const Cell* left_out_of_ = nullptr;  // the last of them
};

// Where an error was raised, and whose it is; named by the messages that carry it.
class ErrorOrigin final : public vm::HostObject {
 public:
  ErrorOrigin(std::shared_ptr<UnreceivedErrors> errors, LostError told);
  void retain() override { count_.fetch_add(1, std::memory_order_relaxed); }
  void drop() override;
  std::uint64_t identity() const override { return 0; }
  std::uint8_t role() const override { return static_cast<std::uint8_t>(vm::HandleRole::fibril); }

  const LostError& error() const { return told_; }
  std::vector<vm::FrameInfo> receive();  // once: gives where it was raised

 private:
  friend class UnreceivedErrors;
  std::atomic<std::uint32_t> count_{1};
  const std::shared_ptr<UnreceivedErrors> errors_;
  LostError told_;
  std::uint64_t channel_id_ = 0;
};

// `error`: boxed, in the heap of `fibril`, which has ended with it. `is_heard`: somebody was told of it already, or it
// was ended on purpose.
std::uint64_t pack_error(FibrilRecord& fibril, vm::Slot error, bool is_heard);
// The error itself, in the same heap; one that was not packed so stays what it is, and `raised_at` empty.
vm::Slot open_error(vm::Slot received, std::vector<vm::FrameInfo>& raised_at);

}  // namespace m31::runtime
