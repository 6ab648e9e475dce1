// TerminationPass: a pass over the fibrils that a session has on one processor, to end some of them: those of cells
// that are over, or those in a sandbox that is. There may be a hundred thousand, so each iteration does a part. Who
// begins to run or comes here meanwhile is not missed: before its slice everybody is asked whether it should live.
#pragma once

#include <cstdint>
#include <memory>

namespace m31::runtime {

class Sandbox;
struct FibrilRecord;
struct SessionPart;

struct TerminationPass {
  const SessionPart* part = nullptr;   // compared, never followed: its session may be gone before the pass has ended
  FibrilRecord* next = nullptr;        // whoever leaves the list is stepped over (Processor::release)
  std::uint32_t request = 0;           // ends those that their session has cancelled
  std::shared_ptr<Sandbox> sandbox{};  // or those in it
};

}  // namespace m31::runtime
