// RemoteCalls: what `on:` does. A function of the session runs once in a process on another machine, with that
// machine's files and programs (runtime/sessions/remote/call_server.h), and the items that it gives come back in
// batches.
//
// A call is never repeated: when its link breaks, it fails with Unknown. A process has one call at a time and is kept
// for the next for a while. Closing its tunnel ends it. A running call is a job (runtime/base/io/jobs.h): if it is
// stopped, the signal is sent to its process, which passes it on to its programs, and exits when they have ended.
//
// Thread: any; the work is done on the I/O thread.
#pragma once

#include <list>

#include "kernel/data/datum.h"
#include "kernel/shipping/piece.h"
#include "runtime/base/io/io_thread.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/drivers/driver.h"

namespace m31::runtime {

inline constexpr std::size_t call_message_bytes_max = std::size_t{1} << 30;

enum class CallKind : std::uint8_t {
  library,   // It is a part of the library, as for `sh(command, on: node)`.
  program,   // It is a function of the program, which may print and spawn.
  resident,  // It is such a function, and the frames that follow are its messages.
  last = resident
};

// The store that `fs` means in a function of the program. This is the argument of the tunnel.
enum class CallStore : std::uint8_t { none, shared, shared_and_stale, last = shared_and_stale };

// Each frame to a running call begins with one of these. A message is followed by its encode_value, or by some bytes of
// standard input. A signal is followed by its number in one byte.
enum class CallFrame : char { message = 'm', end = 'e', pause = 'p', resume = 'r', signal = 's' };
// The resident's process reads its frames at once, so the shell bounds how many messages it has to hold.
inline constexpr std::size_t resident_messages_max = 64;

// The call of a slice runs in a sandbox that has the same limits, and that has already used as much.
struct SliceLimit {
  std::int64_t limit = 0, used = 0;
  auto fields() { return std::tie(limit, used); }
};

struct CallRequest {
  std::string code;   // that this process has not had
  std::string state;  // of a fibril that has not begun
  // The frames that follow are its standard input. The process then serves no other call.
  bool has_input = false;
  CallKind kind = CallKind::library;
  std::vector<SliceLimit> limits;  // It has one for each Resource, or none.
  bool keeps_variables = false;    // See kernel/vm/failed_variables.h.
  auto fields() { return std::tie(code, state, has_input, kind, limits, keeps_variables); }
};

struct CallBatch {
  std::string items;  // ValueWriter's
  std::vector<std::string> warnings;
  bool is_last = false;
  std::string raised;          // after the items: encode_value of an Any; empty: nothing
  std::string output, errors;  // The function of a program has printed these.
  bool is_first = false;       // A resident has started. Such a batch has nothing else.
  std::size_t taken = 0;       // A resident has taken so many more of its messages.
  bool is_stopped = false;     // The call has got a signal. `errors` has what its programs wrote while they cleaned up.
  std::vector<std::int64_t> spent;  // It has what was used up of each Resource since the last batch, or nothing.
  std::string exceeded;             // A limit of the slice has ended the call, with this message.
  std::string raised_at;            // See runtime/execution/inspect/error_places.h.
  auto fields() {
    return std::tie(items, warnings, is_last, raised, output, errors, is_first, taken, is_stopped, spent, exceeded,
                    raised_at);
  }
  bool is_empty() const {
    return items.empty() && warnings.empty() && output.empty() && errors.empty() && spent.empty() && !is_first &&
           !is_last;
  }
};

class RemoteCalls {
 public:
  using CallId = std::uint64_t;
  using Batch = std::expected<CallBatch, Failure>;

  RemoteCalls(IoThread& io, Constellation& constellation) : io_(io), constellation_(constellation) {}

  struct Order {
    SessionId session = 0;
    std::string state;
    std::chrono::nanoseconds limit{0};  // After so long it is ended, and fails with Timeout. 0 means never.
    bool has_input = false;
    CallKind kind = CallKind::library;
    JobOwner owner;
    CallStore store = CallStore::none;
    std::vector<SliceLimit> limits;
    bool keeps_variables = false;
  };
  // Returns the name of the node with the fewest calls for its cores, and counts one more call there for `start`.
  std::string choose_node(std::span<const Constellation::Candidate> candidates);
  std::map<std::string, unsigned> open_calls();  // by node
  CallId start(std::string node, Order order);
  // Calls `done` when the text is under way, or with false if the call is over. For a resident, the text is a frame.
  void send(CallId id, std::string text, std::function<void(bool)> done);
  void stop(CallId id, int signal);                       // It fails with Killed, unless it is over.
  void next(CallId id, std::function<void(Batch)> take);  // one at a time, and none after the last or a failure
  void end(CallId id);
  void forget(SessionId session);

 private:
  struct Process {
    SessionId session = 0;
    std::string node;
    std::shared_future<TunnelClosing> closing;
    std::function<bool(std::string_view)> send_now;
    std::unique_ptr<FrameStream> stream;
    shipping::SentPieces code;
    CallId call = 0;  // 0: it is idle
    bool has_answered = false;
    EventLoop::TimerId timer;
    std::unique_ptr<Job> job;  // It is null while the process is idle.
    bool has_got_signal = false;

    bool is_stopped() const { return job && job->signal() != 0; }
  };
  struct OpenCall {
    std::string node;
    Order order;
    EventLoop::TimerId timer;
    bool is_over = false;
    std::deque<Batch> batches;
    std::function<void(Batch)> take;
    Process* process = nullptr;
    std::size_t untaken = 0;                         // messages to a resident
    std::vector<std::function<void(bool)>> senders;  // They wait until it has taken some.
  };

  void start_waiting(const std::string& node);
  std::expected<Process*, Failure> process_for(const OpenCall& call);
  void on_frame(Process& process, std::string_view frame);
  void on_end(Process& process, const std::string& why);
  void remove(Process& process);
  void on_stop(Process& process, int signal);
  void await_exit(Process& process);
  void send_to_resident(OpenCall& call, const std::string& frame, std::function<void(bool)> done);
  void await_room(CallId id, std::function<void(bool)> done);
  void note_end(OpenCall& call);
  void fail(OpenCall& call, Failure failure, int signal);
  void deliver(OpenCall& call);

  IoThread& io_;
  Constellation& constellation_;
  std::atomic<CallId> last_id_{0};
  std::map<CallId, OpenCall> calls_;
  std::map<std::string, std::deque<CallId>> waiting_;  // by node
  std::list<Process> processes_;
  std::mutex busy_mutex_;
  std::map<std::string, unsigned> busy_;  // This counts the calls of each node that are not over.
};

}  // namespace m31::runtime
