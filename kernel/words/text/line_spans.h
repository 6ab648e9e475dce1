// The lines of a whole text, one by one, as slices of it: for lines(s) on a string that stays where it is.
#pragma once

#include <cstddef>
#include <cstring>
#include <string_view>

namespace m31::words {

struct LineSpan {
  std::size_t size;  // of the line that begins at `at`, without its LF, CR LF or CR
  std::size_t next;  // where the one after it begins
};

// A CR alone ends a line where no LF stands in the text. REQUIRES: at < text.size(), where a line begins.
inline LineSpan line_at(std::string_view text, std::size_t at) {
  const std::string_view left = text.substr(at);
  const auto find = [left](char end) { return static_cast<const char*>(std::memchr(left.data(), end, left.size())); };
  const char* end = at > 0 && text[at - 1] == '\r' ? nullptr : find('\n');
  if (!end && (at == 0 || text[at - 1] == '\r')) end = find('\r');
  if (!end) return {left.size(), text.size()};
  const auto size = static_cast<std::size_t>(end - left.data());
  const bool cr = size > 0 && *end == '\n' && left[size - 1] == '\r';
  return {size - cr, at + size + 1};
}

}  // namespace m31::words
