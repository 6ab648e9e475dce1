// FibrilRecord: what the runtime knows of one fibril beside its VM state: who it is, where it stands
// in a queue, what it waits for, and the ends it holds as PARENT. Small, for there may be a million;
// what few fibrils need (timers, selects, buffered writes) hangs off `extra`.
//
// Owned by one processor at a time. A runnable fibril may be given to another one by message, whole; one
// that waits stays where it is until its wait has ended.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kernel/vm/fibril.h"
#include "runtime/execution/channels/channel.h"
#include "runtime/execution/channels/fibril_ids.h"
#include "runtime/base/concurrency/scope.h"
#include "runtime/base/concurrency/timer_heap.h"
#include "runtime/base/io/exit_delay.h"
#include "runtime/base/io/job_owner.h"

namespace m31::store {
struct Token;
}

namespace m31::runtime {

namespace lineage {
struct Reader;
}

class FibrilSpans;
class Sandbox;
class Processor;
class ReplayLog;
class Resident;
class SealedRun;
class StoreTransaction;
class WriteBuffer;
class Profile;
class Timeline;
class TraceBranch;
struct SessionState;
struct SessionPart;
struct Cell;           // what all fibrils share that descend from one eval()
struct OffloadRecord;
struct PendingCall;
struct SpanReading;
struct Trouble;

enum class FibrilState : std::uint8_t {
  runnable,    // in the run queue of its processor, or on its way to another
  running,
  held,        // could run, but is paused: stands in no queue
  at_channel,  // `waiter` is lent to a channel's home
  selecting,   // the arms of extra->select stand at channels of this processor
  colocating,   // a select waits until its channels have been brought here
  sleeping,    // extra->timer
  calling,     // a driver has extra->call
  offloaded,   // extra->call brings a slot of an agent, or the result of its turn there
  streaming,   // a native word waits for a chunk; extra->call is what wakes it
  flushing,    // extra->call brings the verdict on buffered writes; then the act that made it flush is done again
  ending,      // as flushing, after its last instruction
};

// What one processor knows of one session: its fibrils here.
struct SessionPart {
  SessionState* session = nullptr;
  FibrilRecord* first = nullptr;       // list through previous/next
  std::uint32_t outside = 0;           // fibrils that wait for a driver, a stream or a timer
};

// A question to the world outside the processors, and the fibril that waits for the answer. The asker may be gone
// (killed) when it comes: `fibril` is null then. Touched on `processor` only.
struct PendingCall {
  Processor* processor = nullptr;
  FibrilRecord* fibril = nullptr;
  std::uint64_t polled_since_ns = 0;   // 0: its reply is not polled for
};

struct Select {
  std::vector<Waiter> arms;            // never resized while they stand at channels
  std::uint16_t timer_arm = 0;
  bool has_timer = false;
  bool has_ended_arm = false;          // for the report of a deadlock
};

// Of a fibril that is the call of a callback: who waits for its result. `is_leave`: the result is leave to go on, not a value.
struct Answering {
  std::shared_ptr<PendingCall> call;
  bool is_ref = false;
  bool is_leave = false;
  std::string converts{};              // not empty: the result is an Any, made what the caller of this operation expects
};

// An operation that a tape is to hold (tape.h), until its outcome is known.
struct Recording {
  std::shared_ptr<Sandbox> sandbox;    // whose tape it is
  std::string operation, asked;
};

// A timeline that is told when the fibril runs, as that lane of it. `is_own`: the fibril began it, and is the one who reads it.
struct Followed {
  std::shared_ptr<Timeline> timeline;
  std::size_t lane = 0;
  bool is_own = false;
};

// A large message that has come, and is copied into the heap when the fibril runs next.
struct PendingMessage {
  std::uint64_t packed = 0;
  std::uint16_t arm = 0;               // of a select
  bool is_select = false;
  ~PendingMessage();                   // on a processor
};

// A `timeout:` that is in force for a fibril's calls of drivers.
struct CallLimit {
  std::uint64_t deadline_ns = 0;
  std::string message;
};

// When the buffered writes of a fibril are committed (flush.cc).
struct CommitSchedule {
  Timer timer;                         // While it is set, the fibril counts as waiting for the world.
  std::uint64_t due_ns = 0;
  std::uint64_t sent_ns = 0;           // 0 unless the fibril must see the verdict before it can be killed
  std::uint64_t killed_ns = 0;         // 0 unless it was killed meanwhile
  std::uint64_t last_duration_ns = 0;
  bool was_ever_due = false;           // Its flushes have depended on the clock.
  std::optional<ExitDelay> exit_delay; // from the first write until the verdict
};

struct FibrilExtra {
  FibrilExtra();
  ~FibrilExtra();
  Timer timer;
  std::unique_ptr<Select> select;
  std::shared_ptr<PendingCall> call;
  std::unique_ptr<CallLimit> call_limit;
  std::unique_ptr<ReplayLog> log;      // torment only
  std::unique_ptr<WriteBuffer> writes;
  CommitSchedule commit;
  std::shared_ptr<StoreTransaction> transaction;   // of the fs.atomic that it is in
  std::uint32_t transaction_depth = 0;
  bool has_transacted = false;
  bool has_watched = false;            // It has called fs.watch, and may wait for the effect of its own writes.
  bool awaits_clone = false;           // It flushes its writes before it waits for a message, so that its clone sees them.
  std::string name;                    // from the option `name` of its spawn
  std::unique_ptr<OffloadRecord> offload;
  std::shared_ptr<Resident> resident;  // This fibril stands for it in the shell, and stops it when it ends.
  std::unique_ptr<SealedRun> sealed_run;   // This is its unfinished reveal, between two slices.
  std::unique_ptr<Answering> answers;
  std::shared_ptr<Sandbox> caller_sandbox;   // of the call of a callback: charged with one fibril more, up to
  const Sandbox* caller_last = nullptr;
  std::unique_ptr<Recording> recording;
  std::string track;                   // on the tape of the sandbox around it
  std::uint32_t tracks = 0;            // of children, so far
  const Sandbox* leave = nullptr;      // to spawn: the outermost sandbox that was asked
  std::shared_ptr<TraceBranch> trace;  // what its traced code tells
  std::shared_ptr<Profile> profile;    // what its slices are told to
  std::vector<Followed> followed;      // the innermost last
  std::unique_ptr<FibrilSpans> spans;  // It is set while the fibril `is_recorded`.
  std::unique_ptr<SpanReading> span_reading;
  std::shared_ptr<lineage::Reader> reader;   // It is set once the fibril reads, writes a stored file or spawns one that may.
  std::shared_ptr<const bool> pause_token;   // See SessionState.
  std::size_t last_memory_bytes = 0, last_used_bytes = 0;   // These are from its last full slice, if it was large then.
  std::uint32_t flushes = 0;           // sequence number of the next flush
  std::uint32_t collected_at_slice = 0;  // by who looked for unreachable fibrils
  std::uint32_t first_write_line = 0;  // of what is buffered
  std::unique_ptr<PendingMessage> pending_message;
  std::unique_ptr<Trouble> ended;      // while it was detached: why
  bool is_of_service = false;          // It answers the calls of a service, or descends from one that does.
  ScopeMember member;
  std::shared_ptr<FibrilScope> opened;       // It is in a call of `sys.scope`, and its children belong to this one.
  // It was stopped then, and may run its `finally` blocks for a while. The fibrils that those spawn have the same time.
  std::optional<std::chrono::steady_clock::time_point> stopped_at;
};

struct FibrilRecord {
  FibrilRecord* next_runnable = nullptr;
  FibrilRecord* previous = nullptr;
  FibrilRecord* next = nullptr;
  vm::Fibril* vm = nullptr;
  SessionPart* part = nullptr;
  const Cell* cell = nullptr;
  const core::FnInstance* instance = nullptr;
  Sandbox* sandbox = nullptr;          // the sandbox it runs in, counted; null: the session itself
  std::size_t charged_bytes = 0;       // of memory, to the sandbox
  std::uint64_t parent = 0;            // its id; 0: a root
  std::uint64_t since_ns = 0;          // of its state
  std::uint64_t busy_ns = 0;           // in slices of fuel that it used up
  std::uint64_t id = 0;                // from the parent's id and spawn number: a re-run makes the same children
  Waiter waiter;
  Channel* out = nullptr;              // to the parent: one sender end is held here
  Channel* in = nullptr;               // from the parent: one receiver end
  std::unique_ptr<FibrilExtra> extra_;
  std::uint32_t spawned = 0;           // children so far
  std::uint32_t epoch = 0;             // of its latest start
  std::uint32_t slices = 0;            // how often it ran; wraps
  static constexpr std::uint64_t short_slices_unit_ns = 1 << 16;
  std::uint32_t short_slices = 0;      // This estimates the time of the slices that busy_ns does not count, in that unit.
  FibrilState state = FibrilState::runnable;
  std::uint8_t group = 0;              // with whom it shares its turns (run_queue.h)
  static constexpr std::uint8_t long_steps_expected = 8;
  std::uint8_t long_steps = 0;         // before how many of its next steps its thread leaves the processor to others (processor_lock.h)
  std::uint8_t remote_channel_calls = 0;   // at channels of other processors, since it last used up a slice
  bool is_root = false;                // of a cell: stays on its session's processor
  bool is_paused = false;              // runs nothing until it is resumed
  bool used_full_slice = false;        // used up its last slice of fuel
  bool is_detached = false;            // its slice lasts, and goes on without the processor: nobody else touches its vm
  std::atomic<bool> kill_pending{false};  // was killed meanwhile; its own slice may ask (FibrilHost::is_to_end)
  bool is_long_running = false;        // was detached: it goes where such fibrils are among themselves
  bool is_recorded = false;            // It only changes while the fibril runs, so the home of a channel may read it.
  std::atomic<bool> is_awaited{false}; // A script lets it finish its work (runtime/execution/liveness/pending_work.h).
  bool is_pinned = false;              // came here because of its channels: nobody sends it away again
  bool is_unwatched : 1 = false;       // nobody was given its channels: no error of it is ever received
  bool is_hidden : 1 = false;          // It only serves the library, so no list of fibrils shows it. Its children inherit that.
  bool has_handed_over : 1 = false;    // Its last send has emptied a list in its argument, so that send cannot be repeated.
  bool is_restarting : 1 = false;      // torment: killed to be started again
  bool failed = false;                 // how it ended, while its last writes are flushed
  enum class Dying : std::uint8_t { no, waits_for_both, waits_for_one } dying = Dying::no;   // killed while something was lent out
  bool waits_anew = false;             // then it is not dying: its waiter is called back so that it can do its call again

  FibrilExtra& extra() {
    if (!extra_) extra_ = std::make_unique<FibrilExtra>();
    return *extra_;
  }
};

inline FibrilRecord& record_of(const vm::Fibril& fibril) {
  return *static_cast<FibrilRecord*>(vm::host_data(fibril));
}

// What an operation gave that is being recorded. REQUIRES: extra().recording. The value is in its heap.
void note_outcome(FibrilRecord& fibril, const types::Type* type, vm::Slot value, bool failed);
bool has_writes(const FibrilRecord& fibril);     // buffered and not flushed
inline bool has_due_writes(const FibrilRecord& fibril, std::uint64_t now_ns) { return has_writes(fibril) && fibril.extra_->commit.due_ns <= now_ns; }
// Returns the buffer for a write of the running fibril. The first write of a batch determines when that is due.
WriteBuffer& buffer_for_write(FibrilRecord& fibril);
// Adds the writes of a turn on that node, which are given both decoded and encoded.
void add_writes_of_turn(FibrilRecord& fibril, std::unique_ptr<WriteBuffer> writes, std::string_view encoded, std::string_view node,
                        std::uint32_t first_line);
store::Token next_token(FibrilRecord& fibril);   // for its next flush
inline bool is_transacting(const FibrilRecord& fibril) { return fibril.extra_ && fibril.extra_->transaction; }

inline bool is_cleaning_up(const FibrilRecord& fibril) { return fibril.extra_ && fibril.extra_->stopped_at; }
inline JobOwner as_job_owner(const FibrilRecord& fibril) {
  if (!fibril.extra_) return {fibril.cell};
  return {fibril.extra_->is_of_service ? nullptr : fibril.cell, fibril.extra_->member.scope(), is_cleaning_up(fibril)};
}
void hand_down_scope(const FibrilRecord& parent, FibrilRecord& child);   // host_scopes.cc
void mark_as_of_service(FibrilRecord& fibril);                           // likewise

inline bool has_run_to_end(const FibrilRecord& fibril) {
  const vm::RunStatus status = vm::status_of(*fibril.vm);
  return status == vm::RunStatus::done || status == vm::RunStatus::trapped;
}

inline std::string_view given_name_of(const FibrilRecord& fibril) { return fibril.extra_ ? fibril.extra_->name : std::string_view(); }
std::string plain_name_of(const FibrilRecord& fibril);   // It is the name that it was given, or else that of its function.
// As messages call it: that name and the beginning of its id.
std::string name_of(const FibrilRecord& fibril);
// Returns whether it runs in a sandbox that may not print. No warning or report may then quote its data or its names.
bool is_muted(const FibrilRecord& fibril);
// Returns whether `:debug` may want to see the variables of its calls.
bool keeps_variables(const FibrilRecord& fibril);

}  // namespace m31::runtime
