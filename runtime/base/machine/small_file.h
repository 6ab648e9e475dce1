// SmallFile: a file of /proc or /sys. It allocates nothing, because it is also read when memory has run out.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <charconv>
#include <cstdint>
#include <string_view>

namespace m31::runtime {

inline constexpr std::uint64_t unknown_amount = UINT64_MAX;

class SmallFile {
 public:
  explicit SmallFile(const char* path) {
    const int fd = ::open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return;
    const ssize_t size = ::read(fd, bytes_, sizeof bytes_);
    ::close(fd);
    text_ = {bytes_, size > 0 ? static_cast<std::size_t>(size) : 0};
  }
  SmallFile(const SmallFile&) = delete;
  std::string_view text() const { return text_; }

  // Returns the rest of the line after `name` and its separator, or the first line if there is no name.
  std::string_view value(std::string_view name = {}) const {
    std::size_t at = name.empty() ? 0 : text_.find(name);
    if (at != std::string_view::npos) at = text_.find_first_not_of(": \t", at + name.size());
    return at == std::string_view::npos ? std::string_view() : text_.substr(at, text_.find('\n', at) - at);
  }
  // Returns the number with which that value begins, or unknown_amount.
  std::uint64_t number(std::string_view name = {}) const {
    const std::string_view digits = value(name);
    std::uint64_t found = unknown_amount;
    std::from_chars(digits.data(), digits.data() + digits.size(), found);
    return found;
  }

 private:
  char bytes_[4096];
  std::string_view text_;
};

}  // namespace m31::runtime
