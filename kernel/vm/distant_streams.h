// A fibril can run in another process while its streams stay behind, whether they are those of loops or in variables.
// It has stand-ins for them there. A native function that would get one blocks instead, and the fibril comes back to
// make that call.
#pragma once

#include <vector>

#include "kernel/code/call_site.h"
#include "kernel/vm/fibril.h"

namespace m31::vm {

// A process sets this while it runs a fibril that may have stand-ins.
extern thread_local constinit bool has_distant_streams;
// Returns whether a native function could reach a stand-in through these arguments.
bool takes_distant_stream(const code::FnCode::CallSite& site, const Slot* args);

// Returns whether the fibril has just opened a stream, or is inside a call of a native function that takes one.
bool is_reading_stream(const Fibril& fibril);

// While this exists, the fibril has stand-ins for its streams, and must not run.
class StreamsSetAside {
 public:
  // The private state of a native function may also have the type of a stream, and keeps the fibril where it is.
  using IsStream = bool (*)(HostObject& object);
  StreamsSetAside(Fibril& fibril, IsStream is_stream, bool is_wanted = true);  // It may collect.
  ~StreamsSetAside() { swap_all(); }
  StreamsSetAside(const StreamsSetAside&) = delete;

  bool empty() const { return swaps_.empty(); }
  // Returns whether the fibril still holds something that cannot leave.
  bool leaves_stream();
  // Replaces the stand-ins in a later state of the fibril, which must have been verified.
  void give_back_to(Fibril& later);

 private:
  // It has what is not in its handle at the moment.
  struct Swap {
    Handle* handle;
    HostObject* object;
    Slot word = 0;
    std::uint64_t flag = 0;
  };
  void swap_all();

  Fibril& fibril_;
  std::vector<Swap> swaps_;
  Root streams_;  // This list has one handle for each stand-in.
};

}  // namespace m31::vm
