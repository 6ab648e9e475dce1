// BlockPulls: fetches blocks onto the shelf, for a writer or for repair. It asks for a piece while the one before it is
// being written.
#pragma once

#include "runtime/shared_store/replica/block_shelf.h"
#include "runtime/shared_store/replica/host/loopback.h"

namespace m31::runtime::replication {

class BlockPulls {
 public:
  BlockPulls(Loopback& loopback, BlockShelf& shelf) : loopback_(loopback), shelf_(shelf) {}

  // A source that fails is followed by the next one. Without any, the chunks come from the leader's state. If the
  // block is being fetched already, `done` is told how that ends.
  void pull(const BlockFile& file, std::vector<Holder> sources, BlockShelf::Written done);

 private:
  struct Pull {
    Pull(Loopback& loopback, const BlockFile& wanted, std::vector<Holder> given)
        : line(loopback), file(wanted), sources(std::move(given)) {}
    Loopback::Line line;
    const BlockFile file;
    std::vector<Holder> sources;
    std::vector<BlockShelf::Written> waiting;
    std::string fetched;  // It waits to be written.
    std::uint64_t written_bytes = 0, fetched_bytes = 0;
    bool is_writing = false;
  };
  void go_on(const std::shared_ptr<Pull>& pull);
  void fetch(const std::shared_ptr<Pull>& pull);
  void end(const std::shared_ptr<Pull>& pull, const store::Result<void>& result);

  Loopback& loopback_;
  BlockShelf& shelf_;
  std::map<store::BlockId, std::shared_ptr<Pull>> pulls_;
};

}  // namespace m31::runtime::replication
