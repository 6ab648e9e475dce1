// BlockStore: where the blocks of partitions are kept. They stay in memory up to a limit, and the others go to the
// scratch file. Its functions wait for the disk, so only jobs call them. They throw ScratchFailure. Thread: any.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "kernel/dataflow/sorting/scratch_jobs.h"

namespace m31::dataflow {

class BlockStore {
 public:
  struct Block {
    std::unique_ptr<char[]> bytes;  // It is null if they are in the file.
    std::uint64_t offset = 0, size = 0;
  };

  BlockStore(std::shared_ptr<vm::ScratchFile> scratch, std::size_t memory_bytes, std::size_t block_bytes)
      : scratch_(std::move(scratch)), memory_bytes_(memory_bytes), block_bytes_(block_bytes) {}

  vm::ScratchFile& file() const { return *scratch_; }
  std::size_t wanted_block_bytes() const { return block_bytes_; }
  std::size_t held_bytes() const { return held_bytes_; }

  Block put(std::string_view bytes);
  std::string_view get(const Block& block, std::string& buffer) const;
  void discard(Block block);

 private:
  const std::shared_ptr<vm::ScratchFile> scratch_;
  const std::size_t memory_bytes_, block_bytes_;
  std::atomic<std::size_t> held_bytes_{0};
};

}  // namespace m31::dataflow
