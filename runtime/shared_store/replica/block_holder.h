// BlockHolder: this member as a holder of blocks. It serves the requests that name its disk. It needs no state, so it
// works on members without a replica, and while the replica is closed.
#pragma once

#include <deque>

#include "runtime/shared_store/replica/block_scrubber.h"

namespace m31::runtime::replication {

class BlockHolder {
 public:
  BlockHolder(Host& host, const Tuning& tuning, const std::string& directory, Tickets& tickets, Loopback& loopback)
      : host_(host),
        tickets_(tickets),
        shelf_(host, directory),
        pulls_(loopback, shelf_),
        keeper_(host, tuning, loopback, shelf_, pulls_),
        scrubber_(host, tuning, shelf_, keeper_) {}

  void serve(Ticket ticket, Question question);  // REQUIRES: it is for a holder.
  void tick(const Report* leader);
  GenerationId compared_generation() const { return keeper_.compared_generation(); }
  BlockShelf& shelf() { return shelf_; }
  const BlockShelf& shelf() const { return shelf_; }

 private:
  BlockShelf::Written answer_when_written(Ticket ticket, GenerationId generation);
  void serve_restore(Ticket ticket, const Question& question);

  Host& host_;
  Tickets& tickets_;
  BlockShelf shelf_;
  BlockPulls pulls_;
  BlockKeeper keeper_;
  BlockScrubber scrubber_;
  std::deque<std::pair<std::uint64_t, Ticket>> deadlines_;
};

}  // namespace m31::runtime::replication
