// Array: the buffer for everything whose size a Parquet file determines. Its memory counts against the Budget of its
// scan, and is not initialised, so a size that is only claimed costs nothing.
#pragma once

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <new>
#include <span>
#include <utility>

#include "kernel/base/cancel.h"
#include "kernel/formats/parquet/file/cursor.h"

namespace m31::parquet {

// So many bytes after the end of an array may be read, which lets loops copy and unpack whole words.
inline constexpr std::size_t padding_bytes = 64;

class Budget {
 public:
  // It also lets a sandbox stop a scan that would exceed its memory.
  void add(std::size_t bytes) {
    if (bytes > held_bytes_max - held_bytes_)
      throw Unreadable{"the pages of the used columns take more than 4 GiB at once; read fewer columns",
                       Unreadable::Reason::over_limit};
    cancellation_point(held_bytes_ + bytes);
    held_bytes_ += bytes;
  }
  void remove(std::size_t bytes) { held_bytes_ -= bytes; }

 private:
  static constexpr std::size_t held_bytes_max = std::size_t{4} << 30;
  std::size_t held_bytes_ = 0;
};

template <class Item>
class Array {
 public:
  explicit Array(Budget& budget) : budget_(&budget) {}
  Array(Array&& other) noexcept : budget_(other.budget_) { swap(other); }
  ~Array() {
    budget_->remove(capacity_ * sizeof(Item));
    std::free(items_);
  }
  void swap(Array& other) noexcept {
    std::swap(items_, other.items_);
    std::swap(size_, other.size_);
    std::swap(capacity_, other.capacity_);
  }

  std::size_t size() const { return size_; }
  std::span<Item> items() const { return {items_, size_}; }
  std::string_view view() const { return {items_, size_}; }

  // Returns the new items. REQUIRES: the count is below 2^40.
  std::span<Item> extend(std::size_t count) {
    if (!items_ || count > capacity_ - size_) grow(size_ + std::max(count + count / 8, size_));
    size_ += count;
    return {items_ + size_ - count, count};
  }
  // Returns so many items in place of the present ones.
  std::span<Item> replace(std::size_t count) {
    size_ = 0;
    return extend(count);
  }
  void truncate(std::size_t count) { size_ = std::min(size_, count); }
  void drop_first(std::size_t count) {
    size_ -= count;
    if (count > 0 && size_ > 0) std::memmove(items_, items_ + count, size_ * sizeof(Item));
  }

 private:
  void grow(std::size_t capacity) {
    const std::size_t more_bytes = (capacity - capacity_) * sizeof(Item);
    budget_->add(more_bytes);
    void* const moved = std::realloc(static_cast<void*>(items_), capacity * sizeof(Item) + padding_bytes);
    if (!moved) {
      budget_->remove(more_bytes);
      throw std::bad_alloc();
    }
    items_ = static_cast<Item*>(moved);
    capacity_ = capacity;
  }

  Budget* const budget_;
  Item* items_ = nullptr;
  std::size_t size_ = 0, capacity_ = 0;
};

}  // namespace m31::parquet
