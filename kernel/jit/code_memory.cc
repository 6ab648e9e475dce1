#include "kernel/jit/code_memory.h"

#include <sys/mman.h>

#include <atomic>

#include "kernel/jit/jit.h"

namespace m31::jit {

namespace {
constexpr std::size_t code_page_bytes = 4096;
std::atomic<std::size_t> mapped_code_bytes{0};
}  // namespace

std::size_t code_bytes() { return mapped_code_bytes.load(); }

CodeMemory::CodeMemory(std::string_view code) {
  const std::size_t bytes = (code.size() + code_page_bytes - 1) & ~(code_page_bytes - 1);
  void* pages = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1, 0);
  if (pages == MAP_FAILED) return;
  pages_ = {static_cast<char*>(pages), Unmap{bytes}};
  code.copy(pages_.get(), code.size());
  const std::size_t total = mapped_code_bytes += bytes;
  if (total > code_bytes_max || ::mprotect(pages, bytes, PROT_READ | PROT_EXEC) != 0) pages_.reset();
}

void CodeMemory::Unmap::operator()(char* pages) const {
  ::munmap(pages, bytes);
  mapped_code_bytes -= bytes;
}

}  // namespace m31::jit
