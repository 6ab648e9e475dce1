// ProgramCharges: what a program of the machine uses up, charged to the sandbox of the fibril that runs it, and to all
// around that: the processor time and memory of the program and of all that it starts, and what of its output is kept
// for the fibril. Outside of all sandboxes nothing counts.
//
// The first bytes of a program's memory are free: without them none starts, whatever it does.
//
// Thread: the I/O thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "runtime/drivers/driver.h"

namespace m31::runtime {

class ProgramCharges {
 public:
  ProgramCharges(std::shared_ptr<Sandbox> sandbox, EndSandbox end_sandbox)
      : sandbox_(std::move(sandbox)), end_sandbox_(std::move(end_sandbox)) {}
  ~ProgramCharges();  // what was held is given back
  ProgramCharges(const ProgramCharges&) = delete;

  const Sandbox* sandbox() const { return sandbox_.get(); }
  // What its programs may take together; 0: nobody asks what they use up.
  std::uint64_t memory_bytes_max() const;
  bool limits_memory() const;
  // So far, of its programs. False: more memory than is left; they are to be ended.
  bool note_use(std::uint64_t time_ns, std::uint64_t memory_bytes);
  void end_programs();  // they have no memory any more
  // So many bytes more are kept for the fibril. False: there is no room for them.
  bool keep(std::size_t bytes);
  // Why one of the two was refused: LimitExceeded, which the fibril cannot catch.
  Failure over_memory() const;

 private:
  bool hold(std::int64_t more_bytes);

  const std::shared_ptr<Sandbox> sandbox_;  // null: none
  const EndSandbox end_sandbox_;
  std::uint64_t time_ns_ = 0, programs_bytes_ = 0;  // as charged
  std::int64_t held_bytes_ = 0;
};

}  // namespace m31::runtime
