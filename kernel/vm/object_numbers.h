// ObjectNumbers: a number for each object of a heap that does not move meanwhile. Objects lie close together, so a
// table for each stretch of addresses needs far less memory and fewer cache misses than a hash table of objects.
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <memory>
#include <unordered_map>

#include "kernel/vm/value.h"

namespace m31::vm {

class ObjectNumbers {
 public:
  std::uint32_t& operator[](const Object* object) {  // It is 0 at first.
    const std::uintptr_t word = std::bit_cast<std::uintptr_t>(object) / alignof(Object);
    const std::uintptr_t stretch = word / words_per_stretch;
    const std::uintptr_t region = stretch / stretches_per_region;
    if (!last_ || region != last_region_) last_ = &regions_[last_region_ = region];
    std::unique_ptr<Stretch>& numbers = (*last_)[stretch % stretches_per_region];
    if (!numbers) numbers = std::make_unique<Stretch>();
    return (*numbers)[word % words_per_stretch];
  }

 private:
  static constexpr std::size_t words_per_stretch = 128, stretches_per_region = 64;
  using Stretch = std::array<std::uint32_t, words_per_stretch>;
  using Region = std::array<std::unique_ptr<Stretch>, stretches_per_region>;

  std::unordered_map<std::uintptr_t, Region> regions_;
  Region* last_ = nullptr;
  std::uintptr_t last_region_ = 0;
};

}  // namespace m31::vm
