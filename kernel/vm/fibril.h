// Fibril: one strand of execution: VM stack, heap, environment of top-level names, and what it
// waits for. Lives in one block of at most 512 bytes when new; stack and heap grow by copying.
// Owned by exactly one processor at a time; nothing in it is touched by two threads.
//
//   run(fibril, host, fuel) -> done | blocked | yielded | trapped
//     done     result() holds the value (its type is code's result type)
//     blocked  a host operation or native word waits; complete()/fail() makes it runnable again
//     yielded  fuel used up; run again
//     trapped  an error left its outermost frame (error() is the boxed value), or a limit was hit
//
// Where there is no more memory, run() makes std::bad_alloc an error of the fibril (LimitExceeded, which it can catch); everything else here
// throws it.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/error_kind.h"
#include "kernel/code/code.h"
#include "kernel/data/datum.h"
#include "kernel/vm/heap.h"
#include "kernel/vm/host.h"

namespace m31::vm {

enum class RunStatus : std::uint8_t { done, blocked, yielded, trapped };

struct Limits {
  std::size_t heap_bytes_max = std::size_t{16} << 30;
  std::size_t stack_bytes_max = std::size_t{64} << 20;   // beyond it: StackOverflow naming the function
};

struct FrameInfo {                       // for error traces and inspection
  const code::FnCode* code;
  std::uint32_t pc;
  const core::FnInstance* function = nullptr;   // perhaps inlined in that code; set by trace()
  std::uint32_t offset = 0, line = 0;           // in the function's source
  bool is_outermost = false;                    // of a fibril whose error another one received: what follows are that one's
  std::uint8_t level = 0;                       // So many functions are inlined in `function` at this place.
  std::shared_ptr<const std::string> variables{};   // See failed_variables.h.
};

// The interface; its layout is the VM's own (fibril_impl in kernel/vm/*.cc).
Fibril* make_fibril(const code::FnCode* code, const Limits& limits);
void destroy(Fibril* fibril);
// Drops its frames and makes it new again, but keeps its heap and globals. REQUIRES: it was made with `code`, and not killed.
void restart(Fibril& fibril, const code::FnCode* code);
void free_values(Fibril& fibril);                // all that it has, before it is destroyed: of many it takes long

Heap& heap_of(Fibril& fibril);
Slot* argument_slots(Fibril& fibril);            // parameters, then captures, of the outermost frame, before the first run
void set_global(Fibril& fibril, std::string_view symbol, const types::Type* type, Slot value);
Slot get_global(Fibril& fibril, std::string_view symbol);   // 0 when absent
const types::Type* global_type(Fibril& fibril, std::string_view symbol);   // of the value it has; null when absent

bool is_killed(const Fibril& fibril);
bool is_over_memory(const Fibril& fibril);       // of set_memory_max
RunStatus status_of(const Fibril& fibril);       // that its last run gave; of a new one: yielded
bool can_run(const Fibril& fibril);              // it has not ended, and waits for nothing
bool calls_host_next(const Fibril& fibril);      // its next instruction does
// Returns whether its last slice may have ended within a native function, whose own state has no type and cannot be verified.
bool is_inside_native(const Fibril& fibril);
RunStatus run(Fibril& fibril, Host& host, std::int64_t fuel);
void interrupt(Fibril& fibril);                  // any thread: makes run yield at the next check (atomic flag)
void kill(Fibril& fibril, ErrorKind kind, std::string_view message);  // uncatchable: next run gives trapped
// These stop a fibril by way of its `finally` blocks: it raises Killed, which no `catch` around the present place sees.
// The first lets it finish the block in which it is, and returns false if it is in none. The second gives up what the
// fibril is doing or waiting for, and returns false if it has no such block to run, or has been killed.
bool stop_after_finally(Fibril& fibril);
bool stop_through_finally(Fibril& fibril);
bool is_stopping(const Fibril& fibril);          // One of the two has returned true.

// Completing a blocked host call (processor thread). The Slot must be in this fibril's heap.
void complete(Fibril& fibril, Slot value);
void complete(Fibril& fibril, const data::Datum& value);   // builds it by the call's result type
void complete_select(Fibril& fibril, std::uint32_t arm, Slot message);  // message 0 unless a receive arm
const types::Type* pending_type(const Fibril& fibril);     // result type of the blocked host call
Slot* pending_args(Fibril& fibril);                        // its args, still roots while it is blocked
void fail(Fibril& fibril, ErrorKind kind, std::string_view message, std::int64_t code = 0);
void fail(Fibril& fibril, Slot boxed_error);               // an error value of another fibril, already copied here
void fail(Fibril& fibril, Slot boxed_error, std::vector<FrameInfo> raised_at);   // and where that was raised, as take_trace gave it
void retry(Fibril& fibril);                      // a blocked native word is called again (a chunk came)

Slot result(Fibril& fibril);
Slot unpacked_result(Fibril& fibril);   // This is for a result that may be put into another value. May collect.
data::Datum result_datum(Fibril& fibril);
Slot error(Fibril& fibril);                      // boxed error value after trapped
void replace_error(Fibril& fibril, ErrorKind kind, std::string_view message);   // after trapped: this is why
data::Datum error_datum(Fibril& fibril);
std::vector<FrameInfo> trace(const Fibril& fibril);         // innermost first; of the error after trapped
// Returns where a caught error was raised, in the form of take_trace. Only the last eight errors have that.
std::vector<FrameInfo> trace_of(const Fibril& fibril, Slot boxed_error);
std::vector<FrameInfo> take_trace(Fibril& fibril);          // after trapped: for `fail` in another fibril, or for `told`
std::vector<FrameInfo> told(const std::vector<FrameInfo>& taken);   // with the functions that were inlined, their lines
std::size_t memory_bytes(const Fibril& fibril);             // block, heap, outside
std::size_t used_bytes(const Fibril& fibril);               // of it, what is not free: live or not collected yet
bool is_collected(const Fibril& fibril);                    // in its last slice, and nothing was allocated since
void collect_before_next_call(Fibril& fibril);              // of the host, in its own time; one that waits in a call has to do that again
// Of stack, from now on: beyond it the fibril ends with this message, which outlives it. False: it has more already.
bool set_stack_max(Fibril& fibril, std::size_t bytes, std::string_view message);
// Of heap and outside, from now on; beyond it the fibril ends with this message, which outlives it.
void set_memory_max(Fibril& fibril, std::size_t bytes, std::string_view message);

void* host_data(const Fibril& fibril);           // the runtime's own pointer
void set_host_data(Fibril& fibril, void* data);
bool interrupted(const Fibril& fibril);                    // a native word may ask
// By a native word, to whoever runs the program: "sales.csv: its cells are separated by `;`". On stderr, and the same words once.
void warn(Fibril& fibril, std::string_view message);

// Copying a value to another heap or to a detached message: the collector's walk with another target.
struct Message;                                   // a detached, self-contained copy; any thread may own it
Message* detach(Heap& from, Slot value, bool is_ref);       // scalars need no Message: is_ref false is a bug
Slot attach(Heap& to, Message* message);          // consumes it
void discard(Message* message);
Slot copy_to(Heap& to, Slot value, bool is_ref);  // heap to heap, same thread; `value` stays

// Values <-> Datum
Slot build(Heap& to, const types::Type* type, const data::Datum& value);
// Of the compact form that `bytes` begin with, which advance. REQUIRES: data::skip accepts it, or each field of a record.
Slot build_compact(Heap& to, const types::Type* type, std::string_view& bytes);
data::Datum read(const types::Type* type, Slot value);

// Serialised form of a whole fibril that does not run: new, suspended or ended. Code is named by
// instance identity + bytecode hash; `find_code` gives it on the other side, null refuses.
// Handles are written as their index in `handles` and given back from the same. Both ways can be cancelled (kernel/base/cancel.h).
std::string serialise(Fibril& fibril, std::vector<HostObject*>& handles);
// The same for another process, or why the fibril cannot go there.
enum class Immobile : std::uint8_t { holds_stream, too_large };
std::expected<std::string, Immobile> serialise_to_migrate(Fibril& fibril, std::vector<HostObject*>& handles, std::size_t bytes_max);
using FindCode = const code::FnCode* (*)(void* context, std::string_view identity, std::uint64_t bytecode_hash);
std::expected<Fibril*, std::string> restore(std::string_view bytes, FindCode find_code, void* context,
                                            const std::vector<HostObject*>& handles, const Limits& limits,
                                            types::Writer writer = types::Writer::trusted);
// `restored`, a later state of `fibril`, takes its place; the earlier one is destroyed.
void replace(Fibril*& fibril, Fibril* restored);

}  // namespace m31::vm
