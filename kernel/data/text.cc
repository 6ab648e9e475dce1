#include "kernel/data/text.h"

#include <cstdlib>
#include <cstring>
#include <new>

#include "kernel/base/memory.h"

namespace m31::data {

// Header and bytes are one block: one allocation, and short texts share a cache line with their count.
Buffer* Buffer::make(std::size_t size_bytes) {
  void* block = take_memory(sizeof(Buffer) + size_bytes);
  Buffer* buffer = new (block) Buffer;
  buffer->size_bytes = size_bytes;
  buffer->bytes = static_cast<char*>(block) + sizeof(Buffer);
  buffer->release = [](Buffer* dead) {
    dead->~Buffer();
    std::free(dead);
  };
  return buffer;
}

char* Buffer::claim(const char* end, std::size_t more) {
  if (!ends_at(end)) return nullptr;
  auto at = static_cast<std::size_t>(end - bytes);
  if (more > size_bytes - at || !claimed_bytes.compare_exchange_strong(at, at + more, std::memory_order_relaxed)) return nullptr;
  return bytes + at;
}

Buffer* Buffer::copy(std::string_view text) {
  Buffer* buffer = make(text.size());
  if (!text.empty()) std::memcpy(buffer->bytes, text.data(), text.size());
  return buffer;
}

Buffer* Buffer::adopt(std::string text) {
  struct Owner : Buffer {
    std::string text;
  };
  auto* const owner = new Owner;
  owner->text = std::move(text);
  owner->size_bytes = owner->text.size();
  owner->bytes = owner->text.data();
  owner->release = [](Buffer* dead) { delete static_cast<Owner*>(dead); };
  return owner;
}

}  // namespace m31::data
