#include "kernel/formats/parquet/file/budget.h"

#include <cstdlib>
#include <cstring>
#include <utility>

#include "kernel/base/cancel.h"
#include "kernel/base/memory.h"
#include "kernel/formats/parquet/file/cursor.h"

namespace m31::parquet {
namespace {

constexpr std::size_t held_bytes_max = std::size_t{4} << 30;
constexpr std::size_t spare_block_bytes_min = std::size_t{64} << 10, all_spare_bytes_max = std::size_t{32} << 20;

}  // namespace

SpareBlocks::~SpareBlocks() {
  for (const auto& [bytes, memory] : by_size_) std::free(memory);
}

Block SpareBlocks::take(std::size_t bytes) {
  if (bytes < spare_block_bytes_min) return {};
  const std::lock_guard lock(mutex_);
  const auto found = by_size_.lower_bound(bytes);
  if (found == by_size_.end() || found->first / 16 > bytes) return {};
  const Block block{found->second, found->first};
  by_size_.erase(found);
  bytes_ -= block.bytes;
  return block;
}

bool SpareBlocks::keep(Block block) noexcept try {
  if (block.bytes < spare_block_bytes_min) return false;
  const std::lock_guard lock(mutex_);
  if (bytes_ + block.bytes > all_spare_bytes_max) return false;
  by_size_.emplace(block.bytes, block.memory);
  bytes_ += block.bytes;
  return true;
} catch (const std::bad_alloc&) {
  return false;
}

void Budget::grow(Block& block, std::size_t used_bytes, std::size_t bytes) {
  const std::size_t all_bytes = held_bytes_ - block.bytes + bytes;
  if (all_bytes > held_bytes_max)
    throw Unreadable{"the pages of the used columns take more than 4 GiB at once; read fewer columns",
                     Unreadable::Reason::over_limit};
  cancellation_point(all_bytes);
  if (const Block spare = spares_->take(bytes); spare.memory) {
    if (used_bytes > 0) std::memcpy(spare.memory, block.memory, used_bytes);
    held_bytes_ += spare.bytes;
    return release(std::exchange(block, spare));
  }
  block = {resize_memory(block.memory, block.bytes, bytes + padding_bytes), bytes};
  held_bytes_ = all_bytes;
}

void Budget::release(Block block) noexcept {
  held_bytes_ -= block.bytes;
  if (!spares_->keep(block)) std::free(block.memory);
}

}  // namespace m31::parquet
