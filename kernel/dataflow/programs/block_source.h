// BlockSource: supplies the blocks on which a program runs.
#pragma once

#include <memory>

#include "kernel/dataflow/programs/block_cutter.h"
#include "kernel/words/streams/text_stream.h"

namespace m31::dataflow {

class BlockSource {
 public:
  // Takes over an unused stream.
  static std::unique_ptr<BlockSource> of(words::TextStream& stream, const BlockShape& shape);
  virtual ~BlockSource() = default;

  // It sets `block` if it returns `ready`. Without `may_wait`, it is like ChunkSource::look.
  virtual vm::ChunkSource::State next(vm::Fibril& fibril, bool may_wait, words::Piece& block) = 0;
  virtual vm::ChunkSource& text() const = 0;       // This knows the names of the files, and why reading has failed.
  virtual bool can_look() const { return false; }  // If so, the blocks are cut straight from text().
};

}  // namespace m31::dataflow
