// One line from a person. Two kinds: on a terminal an editable line (raw mode only while it is
// being read, so that Ctrl-C reaches a running program as SIGINT); elsewhere, or when TERM is dumb, plain
// lines. The editor knows no language: the prompt decides what a whole cell is.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace m31::runtime {
class History;
}

namespace m31::shell {

// What is to be shown while a line is read, above it: `show` writes it, each time that `fd` can be read.
struct Aside {
  int fd = -1;
  std::function<void()> show;
  bool comes_before(int in_fd) const;        // waits for either
};

class LineReader {
 public:
  enum class Got { line, cancelled, end };   // cancelled: Ctrl-C; end: Ctrl-D on an empty line, end of file
  virtual ~LineReader() = default;
  virtual Got read(std::string_view prompt, std::string& line) = 0;
  // More of a paste is still to come: the cell is not finished whatever it looks like.
  virtual bool in_paste() const { return false; }
};

std::unique_ptr<LineReader> make_plain_reader(int in_fd, int out_fd, bool show_prompt, Aside aside);
std::unique_ptr<LineReader> make_terminal_reader(int in_fd, int out_fd, runtime::History& history, Aside aside);

}  // namespace m31::shell
