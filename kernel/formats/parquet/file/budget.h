// Budget: the source of the memory whose size a Parquet file determines.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <mutex>

namespace m31::parquet {

// So many bytes after the end of a block may be read, which lets loops copy and unpack whole words.
inline constexpr std::size_t padding_bytes = 64;

struct Block {
  void* memory = nullptr;
  std::size_t bytes = 0;  // The padding does not count.
};

// Keeps the large blocks of a flow between its pages, files and ranges. Fresh memory would cost about as much in page
// faults as filling it does. Thread: any.
class SpareBlocks {
 public:
  SpareBlocks() = default;
  SpareBlocks(const SpareBlocks&) = delete;
  ~SpareBlocks();

  Block take(std::size_t bytes);  // It has no memory unless a block of about that size is at hand.
  bool keep(Block block) noexcept;

 private:
  std::mutex mutex_;
  std::multimap<std::size_t, void*> by_size_;
  std::size_t bytes_ = 0;
};

class Budget {
 public:
  explicit Budget(std::shared_ptr<SpareBlocks> spares = std::make_shared<SpareBlocks>()) : spares_(std::move(spares)) {}

  // Replaces the block by one of at least this size, which begins with the same `used_bytes`. A sandbox may stop the
  // scan here if it would exceed its memory.
  void grow(Block& block, std::size_t used_bytes, std::size_t bytes);
  void release(Block block) noexcept;

 private:
  const std::shared_ptr<SpareBlocks> spares_;
  std::size_t held_bytes_ = 0;
};

}  // namespace m31::parquet
