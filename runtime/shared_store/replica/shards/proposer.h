// The leader's way into the log, as the parts that direct the shards use it.
#pragma once

#include <cstdint>

#include "runtime/shared_store/replica/disk/state.h"
#include "runtime/shared_store/replica/host/tickets.h"

namespace m31::runtime::replication {

class Proposer {
 public:
  // It refuses the write if the voters have no room for it.
  virtual void admit(Ticket ticket, BackedWrite write) = 0;
  virtual void enqueue(Ticket ticket, Proposal proposal) = 0;
  virtual std::uint64_t pending_bytes() const = 0;

  // A mark stands for all that has been enqueued so far.
  virtual std::uint64_t mark() const = 0;
  virtual bool has_applied(std::uint64_t mark) = 0;

 protected:
  ~Proposer() = default;
};

}  // namespace m31::runtime::replication
