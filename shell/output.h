// Output: a buffered file descriptor that remembers its first write error, so that a full disk is
// reported once and a closed pipe ends the program as SIGPIPE does. One thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "runtime/base/io/terminal_filter.h"

namespace m31::shell {

class Output {
 public:
  explicit Output(int fd) : fd_(fd) {}
  ~Output() { flush(); }
  Output(const Output&) = delete;
  void filter_controls() { filter_.emplace(); }  // From now on, only write_exactly can control a terminal.
  void write(std::string_view text);
  void write_exactly(std::string_view text);
  void end_text();                    // Writes what the filter is holding back.
  void put(char c) { write(std::string_view(&c, 1)); }
  bool flush();                       // false once a write has failed
  int error() const { return error_; }  // errno of the first failure, 0 when none
  int fd() const { return fd_; }

 private:
  void flush_if_full();

  int fd_;
  int error_ = 0;
  std::string buffer_;
  std::optional<runtime::TerminalFilter> filter_;
};

// For what is written with stdio: closes standard output at the end of the program. `code`, or 1 with a message when some of it could not be written.
int close_stdout(int code);

}  // namespace m31::shell
