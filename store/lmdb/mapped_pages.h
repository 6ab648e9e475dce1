// LMDB maps its file, so every page that has been read would count as memory of this process from then on.
#pragma once

#include <sys/mman.h>
#include <unistd.h>

#include <cstdint>
#include <string_view>

namespace m31::store {

// The value stays readable. REQUIRES: a transaction that only reads has returned it.
inline void release_pages(std::string_view value) {
  const auto page_bytes = static_cast<std::size_t>(::getpagesize());
  const std::size_t before = reinterpret_cast<std::uintptr_t>(value.data()) % page_bytes;
  if (value.size() > page_bytes)
    ::madvise(const_cast<char*>(value.data()) - before, before + value.size(), MADV_DONTNEED);
}

}  // namespace m31::store
