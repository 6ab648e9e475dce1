// Pool: fixed-size blocks for what a processor makes by the million (channels, fibril records). A
// freed block is the next one given out. One thread at a time; a block may be given back to another
// processor's pool than it came from, so pools of one type share their Slabs, which outlive them.
#pragma once

#include <cstddef>
#include <cstdlib>
#include <memory>
#include <mutex>
#include <new>
#include <utility>
#include <vector>

#include "kernel/base/free_blocks.h"
#include "kernel/base/slab.h"

namespace m31::runtime {

// Owns the memory of all pools of one type in a node, and their free blocks while these change hands. Thread-safe.
class Slabs {
 public:
  std::byte* take(std::size_t bytes) {
    std::byte* slab = take_slab(bytes);
    std::lock_guard lock(mutex_);
    slabs_.emplace_back(slab, &std::free);
    return slab;
  }
  Depot& depot() { return depot_; }

 private:
  Depot depot_;
  std::mutex mutex_;
  std::vector<std::unique_ptr<std::byte, void (*)(void*)>> slabs_;
};

template <class T>
class Pool {
 public:
  explicit Pool(Slabs& slabs) : slabs_(slabs) {}

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
  // A sanitizer sees a use after the end only of memory that was really given back.
  template <class... Args>
  T* make(Args&&... args) {
    return new T(std::forward<Args>(args)...);
  }
  void destroy(T* object) { delete object; }

 private:
  [[maybe_unused]] Slabs& slabs_;
#else
  template <class... Args>
  T* make(Args&&... args) {
    return new (take()) T(std::forward<Args>(args)...);
  }
  void destroy(T* object) {
    object->~T();
    free_.give(slabs_.depot(), object);
  }

 private:
  static constexpr std::size_t block_bytes = sizeof(T) < sizeof(FreeBlock) ? sizeof(FreeBlock) : sizeof(T);
  static_assert(alignof(T) <= 64 && block_bytes <= 4096);

  void* take() {
    if (void* block = free_.take(slabs_.depot(), block_bytes)) return block;
    if (left_ == 0) {
      // Slabs double, so that a small program touches little and a million records cost few calls.
      bytes_ = bytes_ ? (bytes_ < slab_bytes_max ? bytes_ * 2 : bytes_) : 4096;
      fresh_ = slabs_.take(bytes_);
      left_ = bytes_ / block_bytes;
    }
    --left_;
    return std::exchange(fresh_, fresh_ + block_bytes);
  }

  Slabs& slabs_;
  FreeBlocks free_;
  std::byte* fresh_ = nullptr;
  std::size_t left_ = 0, bytes_ = 0;
#endif
};

}  // namespace m31::runtime
