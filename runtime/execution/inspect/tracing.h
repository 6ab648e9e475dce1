// What `trace` and `profile` gather while a function runs.
//
// A TraceBranch is what one fibril's traced code (kernel/code/traced.h) told, in order; fibrils that it spawns have branches of their
// own, which hang where they were spawned.
//
// Made by a fibril, handed down to those it spawns, wherever they run: both are locked, which is rare beside all else.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "kernel/vm/fibril.h"
#include "runtime/execution/fibrils/fibril_record.h"
#include "runtime/isolation/recording/profile.h"
#include "runtime/isolation/recording/trace_event.h"

namespace m31::runtime {

struct AwayTurn;
struct TurnResult;

class TraceBranch {
 public:
  // Of the fibril that traces: the lambda around what it calls is not worth a line.
  explicit TraceBranch(bool hides_lambda) : hides_lambda_(hides_lambda) {}
  // `depth`: of the stack where it is told (vm::stack_depth); deeper calls that are still open were left by an error.
  void enter(std::size_t depth, std::string what, std::uint64_t now_ns);
  void leave(std::size_t depth, std::string result, std::uint64_t now_ns);
  void note(std::size_t depth, std::string what);
  void add(TraceEvent event);
  void spawned(std::size_t depth, std::string what, std::shared_ptr<TraceBranch> child);
  void end(std::size_t depth);                   // nothing deeper is open any more
  std::string text(bool with_times) const;       // with no line end
  unsigned nested = 0;                           // traces begun in this one, by its own fibril

 private:
  struct Entry {
    std::size_t level = 0, depth = 0;
    enum class Kind : std::uint8_t { open, left, raised, note } kind = Kind::note;
    std::string what, result;
    std::uint64_t began_ns = 0, took_ns = 0;
    std::shared_ptr<TraceBranch> child;
  };
  static constexpr std::size_t entries_max = 10'000, levels_max = 100;

  bool is_hidden(std::size_t i) const;
  void close_above(std::size_t depth);
  bool has_room();
  void write(std::string& to, std::size_t indent, bool with_times) const;

  const bool hides_lambda_;
  mutable std::mutex mutex_;                     // guards all that follows
  std::vector<Entry> entries_;
  std::vector<std::size_t> open_;                // indexes; none for calls that found no room
  std::size_t left_out_ = 0;
};

// These report to whatever observes the fibril. They require that it has an `extra_`.
inline bool has_slice_observer(const FibrilRecord& fibril) { return fibril.is_recorded || !fibril.extra_->followed.empty(); }
inline bool has_observer(const FibrilRecord& fibril) { return has_slice_observer(fibril) || fibril.extra_->trace || fibril.extra_->profile; }
void observe_slice_begin(FibrilRecord& fibril);
void observe_slice_end(FibrilRecord& fibril, vm::RunStatus status);
void observe_away_turn(FibrilRecord& fibril, const AwayTurn& turn, const TurnResult& result);   // Its result was taken.
void hand_down_tracing(FibrilRecord& parent, FibrilRecord& child);

}  // namespace m31::runtime
