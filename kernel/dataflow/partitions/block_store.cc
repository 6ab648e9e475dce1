#include "kernel/dataflow/partitions/block_store.h"

namespace m31::dataflow {

BlockStore::Block BlockStore::put(std::string_view bytes) {
  if (held_bytes_ + bytes.size() > memory_bytes_) {
    const auto offset = scratch_->write(bytes);
    if (!offset) throw ScratchFailure{offset.error()};
    return {nullptr, *offset, bytes.size()};
  }
  Block block{std::make_unique_for_overwrite<char[]>(bytes.size()), 0, bytes.size()};
  held_bytes_ += bytes.copy(block.bytes.get(), bytes.size());
  return block;
}

std::string_view BlockStore::get(const Block& block, std::string& buffer) const {
  if (block.bytes) return {block.bytes.get(), block.size};
  buffer.resize(block.size);
  if (const auto read = scratch_->read(block.offset, buffer); !read) throw ScratchFailure{read.error()};
  return buffer;
}

void BlockStore::discard(Block block) {
  if (block.bytes)
    held_bytes_ -= block.size;
  else
    scratch_->discard(block.offset, block.size);
}

}  // namespace m31::dataflow
