// SlicePeer: runs each slice of a processor's fibrils in a turn process, and waits for it. So torment builds show that
// a fibril can move at every safepoint, where agents would move it at few.
#pragma once

#include <map>

#include "runtime/base/io/frame_stream.h"
#include "runtime/cluster/offload/turn_process.h"
#include "runtime/cluster/offload/turn_state.h"

namespace m31::runtime {

// Whatever goes wrong with the other process aborts this one.
class SlicePeer {
 public:
  explicit SlicePeer(const std::string& program);
  // Replaces `fibril` by what came back. False: the slice has to run here, and the fibril is as it was.
  bool run(vm::Fibril*& fibril, SessionId session, CodeSource& code);

 private:
  ChildProcess process_;
  Fd socket_;
  FrameReader reader_{turn_message_bytes_max};
  std::map<SessionId, std::size_t> cells_sent_;
};

}  // namespace m31::runtime
