// Gathering: which waiting members of a circle leave with those that can run, and which channels they are lent.
//
// A waiting member comes along if the others could end its wait. So fibrils that nobody can wake stay in the shell,
// where deadlocks are found.
#pragma once

#include <functional>
#include <vector>

#include "runtime/execution/groups/circles.h"

namespace m31::runtime {

struct Gathering {
  struct HeldChannel {
    Channel* channel = nullptr;
    std::int64_t senders = 0, receivers = 0;  // The members hold so many handles.
  };
  std::vector<FibrilRecord*> waiting;  // Those at one channel are in the order of its line.
  std::vector<HeldChannel> channels;
};

// It changes nothing. `may_come` is asked about each waiting member of the circle that could come along.
Gathering gather(const Processor& processor, const Circle& circle, std::span<FibrilRecord* const> runnable,
                 const std::function<bool(const FibrilRecord&)>& may_come);

// The fibrils of a group, apart from its leader, have at most so much memory, and so have its messages.
inline constexpr std::size_t gathered_bytes_max = std::size_t{64} << 20;

}  // namespace m31::runtime
