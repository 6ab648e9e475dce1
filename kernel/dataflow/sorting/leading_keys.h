// LeadingKeys: the first n keys of a sort so far. If only so many items will be read, an item whose key is not ahead of
// the last of those need not be kept.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace m31::dataflow {

class LeadingKeys {
 public:
  static constexpr std::size_t count_max = 10'000;

  LeadingKeys(std::size_t count, bool is_descending) : count_(count), is_descending_(is_descending) {}

  // Returns false if `count` earlier keys precede this one in a stable sort. REQUIRES: the count is not 0.
  bool admit(std::string_view key) {
    const auto precedes = [this](std::string_view a, std::string_view b) { return is_descending_ ? b < a : a < b; };
    if (heap_.size() == count_ && !precedes(key, heap_.front())) return false;
    // Forgetting a key only lets more items pass, and keeps this memory small.
    if (key.size() > key_bytes_max) return true;
    if (heap_.size() == count_)
      std::ranges::pop_heap(heap_, precedes);
    else
      heap_.emplace_back();
    heap_.back() = key;
    std::ranges::push_heap(heap_, precedes);
    return true;
  }

 private:
  static constexpr std::size_t key_bytes_max = 256;

  std::size_t count_;
  bool is_descending_;
  std::vector<std::string> heap_;
};

}  // namespace m31::dataflow
