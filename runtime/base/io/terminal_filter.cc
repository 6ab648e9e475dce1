#include "runtime/base/io/terminal_filter.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "kernel/base/utf8.h"

namespace m31::runtime {
namespace {

constexpr std::size_t color_bytes_max = 64;

}  // namespace

void TerminalFilter::add(std::string_view text, std::string& to, bool is_last) {
  const std::string joined = held_.empty() ? "" : std::exchange(held_, {}).append(text);
  if (!joined.empty()) text = joined;
  while (!text.empty()) {
    std::size_t size = 1;
    if (std::exchange(follows_return_, text[0] == '\r') && text[0] == '\n') {
      // The line has already been ended.
    } else if (text[0] == '\r') {
      to += '\n';
    } else if (text.starts_with("\x1b[K")) {
      size = 3;  // GCC and grep write this after each colour.
    } else if (text[0] == '\x1b') {
      const std::string_view start = text.substr(0, color_bytes_max);
      const std::size_t end = start.size() == 1 || start[1] == '[' ? start.find_first_not_of("0123456789;:", 2) : 0;
      if (end == std::string_view::npos && text.size() < color_bytes_max && !is_last) break;
      const bool is_color = end < start.size() && start[end] == 'm';
      size = is_color ? end + 1 : 1;
      to += is_color ? std::string(text.substr(0, size)) : words::escape_controls("\x1b");
    } else {
      size = std::ranges::find_if(text, [](char c) { return c == '\r' || c == '\x1b'; }) - text.begin();
      if (size == text.size() && !is_last) size -= words::incomplete_tail(text);
      if (size == 0) break;
      to += words::escape_controls(text.substr(0, size));
    }
    text.remove_prefix(size);
  }
  held_ = text;
}

std::string filtered_for(int fd, std::string_view text) {
  if (::isatty(fd) != 1) return std::string(text);
  std::string filtered;
  TerminalFilter().add(text, filtered, true);
  return filtered;
}

}  // namespace m31::runtime
