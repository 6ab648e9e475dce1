// The main loop of a turn process (runtime/cluster/offload/turn_process.h).
//
// It reads ToWorker messages in frames (frame_stream.h) and answers each order with a TurnResult. In between, it may
// ask the agent to make a call (turn_call.h).
#pragma once

#include <cstddef>

namespace m31::runtime {

[[noreturn]] void turn_process_main(int parent_pid, std::size_t memory_bytes_max);

}  // namespace m31::runtime
