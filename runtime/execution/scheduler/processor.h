// Processor: a scheduling context, as Go's P (scheduler.md): a run queue, the fibrils on it, the channels that have
// their home here, timers, and queues to the other processors. Nothing mutable is shared between two.
//
// A processor is driven by one thread at a time: a session's by the thread in Session::eval (so that
// `1 + 2` starts none), a worker by its own. All member functions are for that thread, but for `mailbox`,
// `wake` and what says otherwise.
//
//   run_once:  posted tasks → messages → timers → a batch of fibrils
//   idle:      spin for a moment and try to steal work, then sleep until woken or a timer is due
//
// Code by theme: processor.cc (the loop, the life cycle of fibrils), processor_channels.cc, processor_messages.cc,
// work_stealing.cc, preemption.cc, select_colocation.cc, resume.cc, termination_pass.cc.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <new>
#include <vector>

#include "kernel/vm/raise.h"
#include "runtime/execution/channels/channel.h"
#include "runtime/execution/channels/processor_queues.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/concurrency/mailbox.h"
#include "runtime/base/concurrency/polling.h"
#include "runtime/base/concurrency/pool.h"
#include "runtime/base/concurrency/time_budget.h"
#include "runtime/base/concurrency/timer_heap.h"
#include "runtime/drivers/driver.h"
#include "runtime/execution/fault_injection/replay_host.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/fibrils/fibril_record.h"
#include "runtime/execution/fibrils/journal.h"
#include "runtime/isolation/recording/activity.h"
#include "runtime/execution/scheduler/fibril_cursor.h"
#include "runtime/execution/scheduler/loop_stats.h"
#include "runtime/execution/scheduler/processor_lock.h"
#include "runtime/execution/scheduler/run_queue.h"
#include "runtime/execution/scheduler/termination_pass.h"

namespace m31::runtime {

class Sandbox;
struct Event;
class Scheduler;
class Offloader;
class SlicePeer;
struct Flow;
struct Trouble;

inline constexpr std::uint64_t poll_budget_ns = 500'000;   // in one iteration: for tasks, for messages, for timers
#ifdef M31_TORMENT
inline constexpr std::int64_t slice_fuel = 1;
#else
inline constexpr std::int64_t slice_fuel = 50'000;   // some 100 µs: the unit of fairness, of sharing and of Ctrl-C
#endif

// Whose fibrils a processor runs. A session's keeps to its own; workers steal. Long-running workers have the fibrils
// that were preempted, and run one of them at a time, so that there are never many such slices at once.
enum class WorkerKind : std::uint8_t { session, general, long_running };

class Processor final : public ChannelHome {
 public:
  Processor(Scheduler& scheduler, std::uint16_t index, WorkerKind worker_kind);
  ~Processor();

  // ---- any thread
  Mailbox& mailbox() { return mailbox_; }
  void wake() noexcept { wakeup_.wake(); }
  void deliver(Mailbox::Task task);              // an answer of a driver; late in torment builds
  // Ends the idle() that is under way or about to begin; from a signal handler too.
  void interrupt() noexcept {
    interrupted_.store(true, std::memory_order_seq_cst);
    wakeup_.wake();
  }
  bool is_asleep() const { return wakeup_.is_asleep(); }
  bool has_surplus() const { return surplus_.load(std::memory_order_relaxed); }
  bool takes_work() const { return worker_kind_ != WorkerKind::session; }
  WorkerKind worker_kind() const { return worker_kind_; }
  bool is_driven() const { return lock_.is_taken(); }
  Scheduler& scheduler() { return scheduler_; }

  // ---- driving
  void enter() {                                 // when those who came before have let go of it
    lock_.acquire(this_driver_thread);
    this_home = this;
  }
  void leave() {
    this_home = nullptr;
    lock_.release();
  }
  ProcessorLock& processor_lock() { return lock_; }
  void stay_awake() { wakeup_.cancel(); }
  bool waits_for_driver() const;                 // any thread: nobody drives it, and there is something to do since detach
  // The thread that runs `fibril` goes on without the processor, which is left asleep if there is nothing to do; and is back.
  void detach(FibrilRecord& fibril, clockid_t clock);   // of its thread
  void reattached(FibrilRecord& fibril);
  void run_once();                               // tasks, messages, timers, one batch of fibrils
  const LoopStats* stats() const { return stats_.get(); }   // null unless traced
  bool is_idle() const;                          // nothing to run now
  bool has_runnable() const { return !queue_.empty() && !(worker_kind_ == WorkerKind::long_running && detached_ > 0); }
  void idle(std::uint64_t deadline_ns_max = 0);  // idle until something may have come
  std::uint64_t now_ns() const { return now_ns_; }

  // ---- fibrils
  FibrilRecord* make_record(vm::Fibril* vm, SessionState& session, const Cell* cell, std::uint64_t id);
  void make_runnable(FibrilRecord& fibril);
  void requeue(FibrilRecord& fibril);            // behind those that compute
  // The wait of a fibril has ended (resume.cc).
  void resume(FibrilRecord& fibril, vm::Slot value);
  // With what `make` puts into its heap; where there is no memory for that, its wait ends with an error.
  template <class Make>
  void resume_with(FibrilRecord& fibril, Make make) {
    vm::Slot value = 0;
    try {
      value = make();
    } catch (const std::bad_alloc&) {
      return resume_error(fibril, vm::memory_error());
    }
    resume(fibril, value);
  }
  void resume(FibrilRecord& fibril, const data::Datum& value);
  void resume_select(FibrilRecord& fibril, std::uint32_t arm, vm::Slot message, bool is_ref);
  void resume_error(FibrilRecord& fibril, vm::Slot boxed, std::vector<vm::FrameInfo> raised_at = {});
  void resume_error(FibrilRecord& fibril, ErrorKind kind, std::string_view message, std::int64_t code = 0);
  void resume_again(FibrilRecord& fibril);
  void destroy(FibrilRecord& fibril);            // frees it and what it holds
  void kill(FibrilRecord& fibril);               // now, or as soon as what it lent out is back
  // Both begin a pass (termination_pass.h) that ends in some iteration to come.
  void kill_cancelled(SessionState& session, std::uint32_t request);   // does nothing while a pass for that request is under way
  void kill_in(Sandbox& sandbox);                // that is over
  // Ends it with an error of that kind, which it cannot catch and who waits for it gets.
  void end(FibrilRecord& fibril, ErrorKind kind, std::string_view message);
  // host_scopes.cc: the first stops the members of the scope that the fibril has opened, and the second forgets it.
  void stop_scope(FibrilRecord& opener);
  std::uint64_t close_scope(FibrilRecord& opener);   // Returns the packed error that has failed it, or 0.
  void set_paused(FibrilRecord& fibril, bool paused);
  Offloader* offloader() { return offloader_.get(); }   // null without agents
  SessionPart& part_of(SessionState& session);
  FibrilRecord* first_of(SessionState& session) { return part_of(session).first; }   // then through `next`
  // Counts the fibrils of all sessions that have started or arrived here. Each of them became the first of its list.
  // Any thread may ask.
  std::uint64_t adoptions() const { return adoptions_.load(std::memory_order_relaxed); }
  FibrilCursor::All& cursors() { return cursors_; }
  void block_on_external(FibrilRecord& fibril, FibrilState state);   // counts it as waiting for the world
  void external_done(FibrilRecord& fibril);                     // and as back
  std::shared_ptr<PendingCall> open_call(FibrilRecord& fibril, FibrilState state);
  FibrilRecord* close_call(PendingCall& call);   // null when nobody waits for it any more
  void poll_for_reply(PendingCall& call);        // when idle, if the last such one came soon
  void on_reply(PendingCall& call, const Reply& reply);   // of a driver, to the fibril that still waits for it
  void on_verdict(PendingCall& call, const Reply& reply);   // likewise, on its writes (flush.cc)
  void on_flow(PendingCall& call, vm::HostObject* adopted, std::shared_ptr<Flow> flow);   // likewise: the stream that it opened
  void answer(FibrilRecord& fibril, std::uint64_t packed, bool is_ref, bool is_error);   // host_callbacks.cc; REQUIRES: it answers
  void set_timer(FibrilRecord& fibril, std::uint64_t deadline_ns);
  void forget_root(FibrilRecord& fibril);        // frees the record of a root that has ended; its VM state stays
  void forget_session(SessionState& session);    // REQUIRES: no fibrils of it here

  bool traces() const { return traces_; }
  void trace(const FibrilRecord& fibril, std::string_view what, const FibrilRecord* other = nullptr) const;   // REQUIRES: traces()
  void report_trouble(SessionState& session, Trouble trouble);   // to the session's home; ends its cell
  void say(const FibrilRecord& fibril, Event event);   // to the session's face

  // ---- durable sessions
  Journal* journal() { return journal_; }
  FibrilHost& host() { return host_; }
  // Slices call `host` from now on. Without a journal they call the processor's own.
  void set_journal(Journal* journal, vm::Host* host) {
    journal_ = journal;
    slice_host_ = journal ? host : &host_;
  }
  Channel* restore_channel(std::uint64_t id, std::uint32_t capacity, bool carries_references);
  std::uint64_t next_channel() const { return next_channel_; }
  void set_next_channel(std::uint64_t number) { next_channel_ = number; }

  // ---- channels (processor_channels.cc)
  Channel* make_channel(std::uint32_t capacity, bool carries_references);
  bool has_made_channel(std::uint64_t id) const;
  bool is_attached() const override { return !this_driver_thread.is_detached.load(std::memory_order_relaxed); }
  void end_dropped(Channel& channel, bool sender) override;
  void unwatched(Channel& channel) override;
  void end_channel(Channel& channel);            // on the home, although it has senders; REQUIRES: it is watched
  void operate(Waiter& waiter);                  // on the home: does it, or lets it wait
  void settle(Waiter& waiter, WaitOutcome outcome);
  void finish_wait(Waiter& waiter);              // on the fibril's processor: outcome is in
  // `waits`: hears of it whether an error finds a receiver, and is not at rest before.
  void deliver_exit_message(Channel& channel, std::uint64_t message, bool is_error, bool is_reference, SessionState* waits = nullptr);
  void attach_lifetime(Channel& channel, bool is_sender, vm::HostObject* lifetime);   // REQUIRES: an end of it is held for the way
  void move_to(FibrilRecord& fibril, Processor& to);   // it blocks now, and does its call again there
  bool colocate_channel(FibrilRecord& fibril, Channel& channel);   // of a select; true: it waits, and will ask again
  void move_channel(Channel& channel, Processor& to, FibrilRecord& fibril);
  void channel_colocated(FibrilRecord& fibril);
  void receive_anew(FibrilRecord& fibril);       // REQUIRES: it waits at channels. Behind others; does nothing if it would send, too
  bool call_back_waiter(FibrilRecord& fibril);   // REQUIRES: at_channel. False: it is lent out, and came_back() hears of it twice
  void leave_select(FibrilRecord& fibril, const Waiter* chosen = nullptr);   // takes its arms from their channels

  // ---- other processors
  bool is_at_rest(SessionState& session, bool collect_first);
  void answer_probe(Processor& from, SessionState& session, const ProcessorMessage& question);
  void post(Processor& to, const ProcessorMessage& message) {
    if (&to == this) [[unlikely]] return post_to_itself(message);
    queues_.send(to.queues_, message);
  }
  std::uint64_t sent() const { return queues_.sent(); }
  std::uint64_t received() const { return queues_.received(); }

 private:
  friend class Scheduler;
  friend class ChannelLoans;
  friend class Circles;
  friend class FibrilHost;
  friend class Offloader;
  friend class ReplayHost;

  void complete(FibrilRecord& fibril, vm::Slot value);
  void complete_select(FibrilRecord& fibril, std::uint32_t arm, vm::Slot message, bool is_ref);
  void copy_in_pending_message(FibrilRecord& fibril);
  void adopt(FibrilRecord& fibril, SessionState& session);
  void release(FibrilRecord& fibril);
  void run_batch();
  void run_one(FibrilRecord& fibril);
  void run_timed(FibrilRecord& fibril, bool is_sample);
  vm::RunStatus run_sandboxed(FibrilRecord& fibril, std::int64_t fuel);
  vm::RunStatus run_slice(FibrilRecord& fibril, std::int64_t fuel);
  vm::RunStatus run_profiled(FibrilRecord& fibril);
  vm::RunStatus run_elsewhere(FibrilRecord& fibril, vm::Host& host, std::int64_t fuel);
  void begin_log(FibrilRecord& fibril);
  bool injects_kill(FibrilRecord& fibril);
  void restart(FibrilRecord& fibril);
  void finish(FibrilRecord& fibril, bool failed);
  void free_values(FibrilRecord& fibril);
  // ---- buffered writes (flush.cc)
  void start_flush(FibrilRecord& fibril);
  bool is_commit_due(FibrilRecord& fibril);      // It also sets the timer, because the fibril may be about to wait.
  void set_commit_timer(FibrilRecord& fibril, std::uint64_t deadline_ns);
  void cancel_commit_timer(FibrilRecord& fibril);
  void on_commit_timer(FibrilRecord& fibril);
  bool flush_at_end(FibrilRecord& fibril, bool is_killed);
  void kill_after_verdict(FibrilRecord& fibril);
  void finish_unflushed(FibrilRecord& fibril, Trouble why);

  void send_exit_message(FibrilRecord& fibril, bool failed, bool is_heard);
  void send_error(FibrilRecord& fibril, vm::Slot error, bool is_heard);
  void tell_result(FibrilRecord& fibril, Channel& out);
  void terminate(FibrilRecord& fibril);
  void came_back(FibrilRecord& fibril);
  void run_posted_tasks();
  void run_timers();
  void continue_terminating();
  bool receive_messages();                       // whether there were any
  void on_message(const ProcessorMessage& message);
  void post_to_itself(const ProcessorMessage& message);   // It concerns a channel that is lent to a group.
  void fire(FibrilRecord& fibril);
  void raise_in(FibrilRecord& fibril, vm::Slot boxed);
  void tell_withdrawn(Waiter& waiter);
  void answer_steal_request(Processor& to);
  void take_in(FibrilRecord& fibril, SessionState& session, bool calls_again);
  void send_away(FibrilRecord& fibril, Processor& to, bool calls_again);
  void steal_work();
  bool move_to_matching_worker(FibrilRecord& fibril);
  void update_surplus();
  void dropped_here(Channel& channel, bool sender);
  void dispose(Channel& channel);
  void wind_up(Channel& channel);
  void go_on_winding_up(Channel& channel);

  Scheduler& scheduler_;
  const WorkerKind worker_kind_;
  const bool traces_;                            // --trace=fibril
  ProcessorLock lock_{*this};
  std::atomic<bool> interrupted_{false};
  EventCount wakeup_;
  Mailbox mailbox_;
  FibrilHost host_;
  vm::Host* slice_host_ = &host_;
  Journal* journal_ = nullptr;
  ReplayHost replay_host_;
  std::unique_ptr<Offloader> offloader_;
  std::unique_ptr<SlicePeer> peer_;              // torment
  std::unique_ptr<LoopStats> stats_;             // --trace=turns
  BusyTime busy_time_;
  std::uint64_t suspensions_ = 0;
  std::atomic<std::uint64_t> answers_{0};
  RunQueue queue_;
  TimerHeap timers_;
  Pool<FibrilRecord> records_;
  Pool<Channel> channels_;
  std::vector<std::unique_ptr<SessionPart>> parts_;
  std::vector<TerminationPass> termination_passes_;   // under way
  FibrilCursor::All cursors_;
  std::atomic<std::uint64_t> adoptions_ = 0;
  std::uint32_t batches_since_sample_ = 0;
  std::uint64_t next_channel_ = 1;
  std::uint64_t now_ns_ = 0;
  Polling reply_polling_{store_polling_ns_max};
  bool skipped_batch_ = false;                   // in the last iteration
  bool slice_used_up_ = false;                   // in this iteration, by some fibril
  std::uint32_t cpu_bound_ = 0;                  // movable fibrils in the queue that used up a slice
  std::uint32_t detached_ = 0;                   // fibrils that run without it
  bool slices_are_long_ = false;                 // any fibril in the queue is worth moving
  bool fails_scope(FibrilRecord& fibril, std::uint64_t packed_error);
  void abandon_scope(FibrilRecord& opener);
  void dispose(FibrilRecord& fibril);            // of one that sends no last message
  bool finishes_finally(FibrilRecord& fibril);
  void begin_cleanup(FibrilRecord& fibril);
  vm::Slot error_to_raise_ = 0;                  // in the heap of the fibril that has just blocked
  bool replayed_error_ = false;                  // that one came from its log
  FibrilRecord* leaving_ = nullptr;              // has just blocked in a call that it will do elsewhere
  Processor* leaving_for_ = nullptr;
  std::atomic<std::uint64_t> next_timer_ns_{0};  // when its driver left it; 0: none
  bool steal_pending_ = false;                   // a steal request is under way
  std::uint16_t next_victim_ = 0;
  std::atomic<bool> surplus_{false};
  alignas(64) ProcessorQueues queues_{index_, wakeup_};   // other processors read its first cache line
};

}  // namespace m31::runtime
