// Runs the steps of a native fibril concurrently, so that their requests overlap.
#pragma once

#include <cstddef>
#include <functional>

#include "runtime/base/io/io_thread.h"

namespace m31::runtime {

// A write that is cut off may still arrive later, so a fibril that has to clean up after its steps lets them finish.
enum class OnCancel : std::uint8_t { cancel_steps, finish_steps };

// Calls `step` for each number below `count`, up to 16 at a time, each with the fibril in which it runs. After one has
// thrown a Failure, no other begins. That is thrown here once all have ended, so they may use the caller's variables.
void side_by_side(NativeFibril& self, IoThread& io, std::size_t count,
                  const std::function<void(NativeFibril&, std::size_t)>& step,
                  OnCancel on_cancel = OnCancel::cancel_steps);

}  // namespace m31::runtime
