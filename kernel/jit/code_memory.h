// CodeMemory: the pages of one function, written once and then made executable. They have no writable alias:
// asmjit's dual mapping needs a memfd, which a confined turn process cannot make.
#pragma once

#include <memory>
#include <string_view>

namespace m31::jit {

inline constexpr std::size_t code_bytes_max = std::size_t{32} << 20;  // of the process

class CodeMemory {
 public:
  CodeMemory() = default;
  explicit CodeMemory(std::string_view code);
  const char* begin() const { return pages_.get(); }  // null: refused, or over the limit

 private:
  struct Unmap {
    std::size_t bytes;
    void operator()(char* pages) const;
  };
  std::unique_ptr<char, Unmap> pages_;
};

}  // namespace m31::jit
