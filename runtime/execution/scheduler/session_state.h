// SessionState: the part of a session that its fibrils know, wherever they run. Atomics are what any
// processor may touch; the rest belongs to the session's home processor (the thread in eval).
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "runtime/base/concurrency/guarded.h"
#include "runtime/execution/fibrils/fibril_record.h"
#include "runtime/execution/fibrils/told_warnings.h"
#include "runtime/execution/fibrils/unreceived.h"
#include "runtime/execution/fibrils/breakpoints.h"
#include "runtime/execution/liveness/deadlock.h"
#include "runtime/execution/liveness/quiescence.h"
#include "runtime/execution/liveness/reclaim.h"
#include "runtime/isolation/sandbox/aliases.h"
#include "runtime/execution/scheduler/fibril_limit.h"
#include "runtime/execution/scheduler/fibril_moves.h"
#include "runtime/execution/scheduler/placement_policy.h"
#include "runtime/isolation/secrets/reveal_log.h"
#include "runtime/session.h"

namespace m31::runtime {

namespace lineage {
class CellReads;
}

class CodeSource;
class Node;
class ResidentInbox;
class SharedInput;
class SpanRecorder;
struct Flow;

struct Cell {
  std::uint32_t generation = 0;
  std::string name;                              // that eval was given
  std::string id;                                // A notebook gives the same one to each run of a cell, and a shell to those of a script.
  mutable std::atomic<std::uint64_t> fibrils{0};   // that are alive: its root and all that descend from it
  mutable std::atomic<bool> is_stopped{false};     // It was interrupted, so its fibrils are to end.
  mutable std::atomic<bool> is_replaced{false};    // It was stopped because its script runs again, which spares its services.
  mutable std::atomic<std::uint64_t> service_fibrils{0};   // These are among `fibrils`.
  mutable std::atomic<bool> has_live_stream{false};   // It reads a stream that follows a file or the clock.
  // These are the headline of the last error that `parallel` has raised, and the item whose call has failed.
  mutable Guarded<std::pair<std::string, std::string>> failed_item;
  mutable Guarded<std::pair<std::string, std::string>> failed_row;  // See inspect/failed_row.h.
  mutable Guarded<std::weak_ptr<lineage::CellReads>> reads;
  mutable std::mutex folder_makers_mutex;
  mutable std::unordered_map<std::string, std::string> folder_makers;   // It has a hash of the task for each output folder.
};

// Why a session as a whole is ended: a limit, a deadlock.
struct Trouble {
  ErrorKind kind;
  std::string message;
  std::optional<int> exit_status{};   // Set if shell.exit ends the session. The kind and the message are then not shown.
  std::string advice{};               // This and the notes are shown with the error, but are no part of its message.
  std::vector<syntax::Note> notes{};
};

// What a session keeps beside its fibrils: the roots that have ended, for the globals in their heaps.
class KeptRoots {
 public:
  virtual void each_kept(const std::function<void(vm::Fibril&)>& visit) = 0;   // on the home
  virtual std::string size_of(std::string_view /*variable*/) { return {}; }    // for `:names`; any thread
  // Gives the root a variable of the call that `:debug` shows.
  virtual vm::HostStatus read_frame_variable(vm::HostCall& call) { return call.raise(ErrorKind::denied, "`:debug` is not open"); }
  // Updates the variables of a fibril of `live` that cells have set since that version, and returns the present one. Any thread.
  virtual std::uint64_t refresh_view(FibrilRecord&, std::uint64_t /*version*/) { return 0; }

 protected:
  ~KeptRoots() = default;
};

struct SessionState {
  Node* node = nullptr;
  Processor* home = nullptr;
  std::uint64_t incarnation_high = 0, incarnation_low = 0;   // of fibril ids: random, for tokens
  std::uint64_t id() const { return incarnation_high; }      // to agents
  std::string title;                             // for `top`
  std::uint64_t began_ns = 0;
  std::uint64_t ticks_offset_ns = 0;             // clock.ticks adds it to the machine's clock, modulo 2^64, to go on after a restart.
  bool is_durable = false;
  bool runs_program_of_login = false;            // It is a resident or a call of `sys.on`.
  vm::KeptVariables kept_variables = vm::KeptVariables::none;   // of its root; other fibrils make copies
  Breakpoints breakpoints;                       // any thread
  FibrilLimit fibril_limit;
  std::vector<std::string> capabilities;         // of the session itself; sorted
  std::shared_ptr<SpanRecorder> spans;           // It is null unless every cell is recorded.
  // These two are for a process that runs a function of another session (runtime/sessions/remote/call_server.h).
  bool lacks_store = false;
  ResidentInbox* inbox = nullptr;
  int stdin_fd = 0;
  std::function<int()> open_stdin;
  // Each call of `ask` holds a copy while it waits for its answer.
  const std::shared_ptr<const bool> question_token = std::make_shared<const bool>();
  // Each fibril that `m31sh top` has paused holds a copy. The user may resume it, so the session is not in a deadlock.
  const std::shared_ptr<const bool> pause_token = std::make_shared<const bool>();

  FibrilMoves moves;
  std::atomic<std::uint64_t> fibrils{0};
  std::atomic<std::uint32_t> oldest_alive{0};    // fibrils of cells before this generation are to end
  std::atomic<std::uint32_t> generation{0};      // of the cell that runs or ran last
  std::atomic<const Cell*> running_cell{nullptr};   // null between cells
  std::atomic<bool> interrupted{false};          // It applies to the running cell, and is reset when the next one begins.
  std::atomic<std::uint32_t> stops{0};           // numbers the requests to end fibrils
  std::atomic<bool> cleans_up_all{false};        // The fibrils that `cancel_all` ends run their `finally` blocks.
  std::atomic<bool> has_stopped_fibrils{false};  // Some have begun to do that, and may have to be ended later.
  std::atomic<bool> delays_exit{false};          // A fatal signal waits for them; see `end_for_signal`.
  std::atomic<bool> has_awaited_fibrils{false};  // or has had some; see liveness/pending_work.h
  std::atomic<std::uint64_t> counted{0}, to_count{0};   // by the word `progress`
  std::atomic<std::uint64_t> messages_in_flight{0};   // output and troubles on their way home

  std::mutex face_mutex;                         // guards:
  std::vector<std::string> arguments;            // sys.args()
  std::string last_folder = ".";                 // for `cd -`
  std::shared_ptr<SharedInput> stdin_stream;

  std::mutex sandboxes_mutex;                    // guards:
  std::unordered_map<Sandbox*, std::shared_ptr<Sandbox>> sandboxes;   // with callbacks, which may hold the sandbox itself
  std::size_t sandboxes_looked_at = 16;          // when there are so many, those that nobody else holds go
  void keep_until_end(Sandbox& sandbox);         // any thread
  void drop_unheld_sandboxes();                  // any thread
  void forget_sandboxes();

  Aliases aliases{nullptr};                      // any thread
  PlacementPolicies policies;                    // any thread
  ToldWarnings warnings;                         // any thread
  RevealLog reveals;                             // any thread

  std::mutex flows_mutex;                        // guards:
  std::vector<std::weak_ptr<Flow>> flows;        // that its fibrils opened, for the progress of what is read
  void watch(std::shared_ptr<Flow> flow);        // any thread
  struct Progress {
    bool reads_stdin = false;
    std::size_t flows = 0;                       // that are being read now
    bool is_records = false;                     // what they have, else bytes
    std::uint64_t done = 0, total = 0;           // total 0: not known
    std::string_view activity;                   // See Flow.
    std::string traffic;                         // This says what agents have read of the first flow that has any.
  };
  Progress progress();
  std::vector<std::shared_ptr<Flow>> running_flows();   // any thread

  // ---- home processor only
  struct Entered {                               // a sandbox that the prompt is in
    std::shared_ptr<Sandbox> sandbox;
    std::string name;                            // as it was written
    std::vector<std::string> hidden{};           // Its cells can neither read nor replace these names.
  };
  Entered entering;                              // by the cell that runs
  enum class Root : std::uint8_t { none, running, done, trapped, unflushed, interrupted } root_state = Root::none;
  FibrilRecord* root = nullptr;
  std::unique_ptr<Trouble> trouble;              // why this cell is being ended; read on the home alone
  std::atomic<bool> is_in_trouble{false};        // whether it is, for other processors
  std::unique_ptr<Trouble> next_trouble;         // reported while some fibril runs; taken between two iterations
  CodeSource* code = nullptr;                    // any thread
  KeptRoots* kept = nullptr;
  const EventSink* sink = nullptr;               // while eval runs
  EventSink between_cells;                       // else
  EventSink lost_errors;                         // of these, in its stead
  std::function<bool(std::string_view)> takes_line;   // See SessionOptions.
  std::deque<Event> unheard;                     // what fibrils said while nobody was in eval
  std::vector<std::unique_ptr<Cell>> cells;
  bool stops_all_after_cell = false;             // by shell.stop
  bool has_spoken = false;                       // since the last Event::Kind::pause

  Quiescence quiescence;
  Reclaim reclaim;
  DeadlockResolver deadlocks;
  std::shared_ptr<UnreceivedErrors> errors;      // of fibrils; any thread may add to it

  // A fibril of ours somewhere, or a message that names this session: the exit message of the last fibril may come after its end.
  bool has_something_out() const {
    return fibrils.load(std::memory_order_acquire) > 0 || messages_in_flight.load(std::memory_order_acquire) > 0 || quiescence.is_asking();
  }
  FibrilRecord& make_root(vm::Fibril* vm, const Cell& cell);   // not yet runnable
  void forget_root();                            // which has ended; its VM state stays
  void kill_running_cell();                      // begins to end its fibrils on the home
  void cancel_all() { oldest_alive.store(generation.load() + 1); }   // any thread: no fibril runs another slice
  // Both end fibrils, here and elsewhere, and wait until they are gone. On the home, between two iterations.
  void stop_cell(const Cell& cell);
  void stop_all();
  void end_for_signal();                         // If it delays the exit, it stops all fibrils and lets the process die.

  void emit(Event event);
  void set_trouble(Trouble what);                // on the home
  void forget_trouble();                         // on the home
  // On the home: ends every fibril of the running cell; its root says why. The first trouble counts.
  void fail_all(Trouble trouble);
  // It is to end, and has no `finally` blocks for which there is still time.
  bool is_cancelled(const FibrilRecord& fibril) const {
    if (fibril.extra_ && (fibril.extra_->stopped_at || fibril.extra_->member.scope() || fibril.extra_->is_of_service)) [[unlikely]] return is_rare_one_cancelled(fibril);
    return is_cell_cancelled(*fibril.cell);
  }
  // Ctrl-C applies to this fibril, although the home may not have noticed yet.
  bool is_interrupted(const FibrilRecord& fibril) const {
    return interrupted.load(std::memory_order_relaxed) && fibril.cell == running_cell.load(std::memory_order_relaxed) && !is_cleaning_up(fibril);
  }
  // Returns whether this cancelled fibril was stopped in one of the ways that let it run its `finally` blocks.
  bool may_run_finally(const FibrilRecord& fibril) const;
  // Any processor: has each one end its cancelled fibrils. Unlike `stop_cell`, it does not wait.
  void kill_cancelled_everywhere(Processor& here);

 private:
  bool is_cell_cancelled(const Cell& cell) const {
    return cell.generation < oldest_alive.load(std::memory_order_relaxed) || cell.is_stopped.load(std::memory_order_relaxed);
  }
  bool is_rare_one_cancelled(const FibrilRecord& fibril) const;
  void end_cancelled(const std::function<bool()>& is_left);
};

inline Node& node_of(const FibrilRecord& fibril) { return *fibril.part->session->node; }

}  // namespace m31::runtime
