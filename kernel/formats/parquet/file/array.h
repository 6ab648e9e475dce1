// Array: the buffer for everything whose size a Parquet file determines. Its memory counts against the Budget of its
// scan, and is not initialised, so a size that is only claimed costs nothing.
#pragma once

#include <algorithm>
#include <cstring>
#include <span>
#include <utility>

#include "kernel/formats/parquet/file/budget.h"
#include "kernel/formats/parquet/file/cursor.h"

namespace m31::parquet {

template <class Item>
class Array {
 public:
  explicit Array(Budget& budget) : budget_(budget) {}
  Array(Array&& other) noexcept : budget_(other.budget_) { swap(other); }
  ~Array() { budget_.release(block_); }
  void swap(Array& other) noexcept {
    std::swap(block_, other.block_);
    std::swap(size_, other.size_);
  }

  std::size_t size() const { return size_; }
  std::span<Item> items() const { return {begin(), size_}; }
  std::string_view view() const { return {begin(), size_}; }

  // Returns the new items. REQUIRES: the count is below 2^40.
  std::span<Item> extend(std::size_t count) {
    if (!block_.memory || (size_ + count) * sizeof(Item) > block_.bytes)
      budget_.grow(block_, size_ * sizeof(Item), (size_ + std::max(count + count / 8, size_)) * sizeof(Item));
    size_ += count;
    return {begin() + size_ - count, count};
  }
  // Returns so many items in place of the present ones.
  std::span<Item> replace(std::size_t count) {
    size_ = 0;
    return extend(count);
  }
  // Moves the items into a block of their own size, so that another array can use the larger one.
  void shrink() {
    Array small(budget_);
    std::ranges::copy(items(), small.extend(size_).begin());
    swap(small);
  }
  void truncate(std::size_t count) { size_ = std::min(size_, count); }
  void drop_first(std::size_t count) {
    size_ -= count;
    if (count > 0 && size_ > 0) std::memmove(begin(), begin() + count, size_ * sizeof(Item));
  }

 private:
  Item* begin() const { return static_cast<Item*>(block_.memory); }

  Budget& budget_;
  Block block_;
  std::size_t size_ = 0;
};

}  // namespace m31::parquet
