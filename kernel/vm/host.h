// Host: the one narrow interface through which the nucleus sees the world. Each operation that
// leaves a fibril is a `host` call; it is done at once or the fibril is parked, and the mantle completes
// it later. kernel/vm knows the operations below by number because they are hot; all others go by name.
//
// Called on the processor that runs the fibril. Must not block. May allocate in the fibril's heap.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string_view>

#include "kernel/base/error_kind.h"
#include "kernel/data/json_plugin.h"
#include "kernel/vm/flow_threads.h"
#include "kernel/vm/native.h"

namespace m31::code {
struct FnCode;
}

namespace m31::vm {

class ColumnSource;
class MapperProxies;
class Scratch;

enum class HostStatus : std::uint8_t { done, raised, blocked };

// What becomes of the variables in the calls that an uncaught error leaves (failed_variables.h).
enum class KeptVariables : std::uint8_t { none, copies, values };

struct HostCall {
  Fibril& fibril;
  Slot* args;                                    // VM registers: roots; refreshed if the stack moves
  std::uint32_t arg_count;
  std::span<const types::Type* const> types;
  const types::Type* result_type;
  Slot* result;                                  // register that gets the value (now, or at completion)
  bool result_unused;
  HostStatus raise(ErrorKind kind, std::string_view message);
  HostStatus answer(Slot value) {
    *result = value;
    return HostStatus::done;
  }
};

class Host {
 public:
  // Channels. `channel` is a Handle of role sender/receiver.
  virtual HostStatus make_channel(HostCall& call, std::uint32_t capacity) = 0;  // result: (Sender, Receiver)
  virtual HostStatus send(HostCall& call) = 0;        // args: sender, value
  virtual HostStatus receive(HostCall& call) = 0;     // args: receiver; raises Ended
  virtual HostStatus close(HostCall& call) = 0;       // args: sender
  // Spawns `code` with args (copied into the child's heap) and the globals it reads; result:
  // (Sender[In], Receiver[Out]). The closure form has code == null and args[0] the closure.
  virtual HostStatus spawn(HostCall& call, const code::FnCode* code) = 0;
  virtual HostStatus parent(HostCall& call, bool receiver) = 0;
  // select: three args for each arm: kind (0 receive, 1 send, 2 after), channel or Duration, value to send or 0; types
  // likewise (of a receive arm the third is the message's type). Result: index of the arm; a message goes to args[0].
  // Blocked: complete_select().
  virtual HostStatus select(HostCall& call, std::uint32_t arm_count) = 0;
  // Everything else: "fs.invoke", "http.req", "print", "clock.now", ...
  virtual HostStatus operation(HostCall& call, std::string_view name) = 0;
  // Asked after every few thousand steps: has this fibril run for so long that it is the turn of others?
  virtual bool is_slice_over() { return false; }
  // Asked within long steps (kernel/base/cancel.h), with nothing of the fibril touched: is it to end? Then the step is cancelled, and the fibril
  // runs nothing more.
  virtual bool is_to_end(const Fibril&) { return false; }
  // What a native word has to tell whoever runs the program, beside its result: `warn` in fibril.h.
  virtual void warn(const Fibril&, std::string_view) {}
  // Returns what makes quick parsers of JSON on any thread, or null.
  virtual data::MakeJsonParser json_parser_maker() { return nullptr; }
  // Returns the threads on which this fibril's flows may be split, or null if they have to run in sequence.
  virtual FlowThreads* flow_threads(const Fibril&) { return nullptr; }
  // This is the same, but also lends a single thread. That only pays for a typed loop (kernel/code/typed).
  virtual FlowThreads* any_flow_threads(const Fibril&) { return nullptr; }
  // Returns the agents that can read splits of this source, or null. REQUIRES: any_flow_threads is not null.
  virtual std::shared_ptr<MapperProxies> mapper_proxies(const Fibril&, const ChunkSource&) { return nullptr; }
  virtual Insight insight(const Fibril&) { return {}; }
  virtual KeptVariables kept_variables(const Fibril&) { return KeptVariables::none; }
  // Returns whether this fibril may pack large tables (packed_list.h).
  virtual bool may_pack(const Fibril&) { return false; }
  // Returns what wakes the fibril after a native function has returned `blocked`. REQUIRES: may_pack.
  virtual std::function<void()> wake_of(Fibril&) { return nullptr; }
  // Wakes the fibril after this time, unless the source that it waits for does so first. Returns false if it cannot.
  virtual bool wake_after(Fibril&, std::chrono::milliseconds) { return false; }
  // Returns null if this fibril has to sort in its heap.
  virtual std::shared_ptr<Scratch> scratch(Fibril&) { return nullptr; }
  // A fibril that has to stay savable still gets this one, for data that it could neither keep nor save otherwise.
  virtual std::shared_ptr<Scratch> last_resort_scratch(Fibril& fibril) { return scratch(fibril); }
  virtual bool takes_checkpoints() const { return false; }
  // Returns whether a checkpoint may have to save the fibril before its present flow has ended.
  virtual bool must_stay_savable(const Fibril&) { return false; }
  // A native function calls this before it begins work that no checkpoint can save, and before it changes anything.
  virtual void before_flow(Fibril&) {}
  // A source asks this before it reads a pipe or a followed file. If it is true, the source waits, and the host wakes the fibril.
  virtual bool pauses_live_read(Fibril&) { return false; }
  // Returns a source with one count that decodes these Parquet files, or null if it cannot be done here.
  virtual ColumnSource* open_parquet(Fibril&, ChunkSource& /*files*/) { return nullptr; }
  // The names chan.make (args: type, capacity), chan.send, chan.recv, chan.close of the standard library are the
  // functions above.
 protected:
  ~Host() = default;
};

}  // namespace m31::vm
