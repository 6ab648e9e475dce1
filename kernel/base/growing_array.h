// GrowingArray: a vector of plain values that may become very large. It grows with realloc, which moves pages instead
// of copying bytes, and it leaves new elements uninitialised.
#pragma once

#include <algorithm>
#include <cstdlib>
#include <type_traits>
#include <utility>

#include "kernel/base/memory.h"

namespace m31 {

template <class T>
class GrowingArray {
  static_assert(std::is_trivially_copyable_v<T>);

 public:
  GrowingArray() = default;
  explicit GrowingArray(std::size_t size)
      : data_(static_cast<T*>(take_memory(size * sizeof(T) + 1))), size_(size), capacity_(size) {}
  GrowingArray(GrowingArray&& other) noexcept { *this = std::move(other); }
  GrowingArray& operator=(GrowingArray&& other) noexcept {
    std::swap(data_, other.data_);
    std::swap(size_, other.size_);
    std::swap(capacity_, other.capacity_);
    return *this;
  }
  ~GrowingArray() { std::free(data_); }

  T* begin() { return data_; }
  T* end() { return data_ + size_; }
  const T* begin() const { return data_; }
  const T* end() const { return data_ + size_; }
  T& operator[](std::size_t i) { return data_[i]; }
  const T& operator[](std::size_t i) const { return data_[i]; }
  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  std::size_t bytes() const { return size_ * sizeof(T); }

  // Returns the first of the new elements.
  [[gnu::always_inline]] T* extend(std::size_t count) {
    if (capacity_ - size_ < count) [[unlikely]]
      set_capacity(std::max(size_ + count, capacity_ + capacity_ / 2 + 16));
    return data_ + std::exchange(size_, size_ + count);
  }
  [[gnu::always_inline]] void push_back(T value) { *extend(1) = value; }
  void shrink_to_fit() {
    if (size_ < capacity_) set_capacity(size_);
  }

 private:
  [[gnu::noinline]] void set_capacity(std::size_t capacity) {
    data_ = static_cast<T*>(resize_memory(data_, capacity_ * sizeof(T), capacity * sizeof(T)));
    capacity_ = capacity;
  }

  T* data_ = nullptr;
  std::size_t size_ = 0, capacity_ = 0;
};

}  // namespace m31
