// TerminalFilter: keeps text from controlling a terminal. Tabs, line ends and colours (SGR) pass, a lone carriage
// return becomes a line end, and other control characters are written as escapes such as \u{1b}.
#pragma once

#include <string>
#include <string_view>

namespace m31::runtime {

class TerminalFilter {
 public:
  // Appends to `to`. An incomplete character or colour at the end waits for the next call, unless `is_last` is set.
  void add(std::string_view text, std::string& to, bool is_last = false);

 private:
  std::string held_;
  bool follows_return_ = false;
};

// Returns a whole text, which is filtered if this descriptor is a terminal.
std::string filtered_for(int fd, std::string_view text);

}  // namespace m31::runtime
