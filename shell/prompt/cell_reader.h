// One cell from a person: on a terminal through the editor, in raw mode only meanwhile, so that Ctrl-C reaches a
// running program as SIGINT; elsewhere, or when TERM is dumb, as plain lines.
#pragma once

#include "runtime/session.h"
#include "runtime/sessions/session/history.h"
#include "shell/editor/keymap.h"

namespace m31::shell {

// What is to be shown above the cell while it is read: `show` writes it, each time that `fd` can be read.
struct Aside {
  int fd = -1;
  std::function<void()> show;
};

class CellReader {
 public:
  enum class Got { cell, cancelled, end };  // cancelled: Ctrl-C; end: Ctrl-D at an empty prompt, end of file
  virtual ~CellReader() = default;
  // `proposed`: what the person may have meant by the last one. If `cell` is not empty, the user has written it in
  // an external editor: the line editor begins with it, and without one it is the cell.
  virtual Got read(const std::string& prompt, const std::string& proposed, std::string& cell) = 0;
};

std::unique_ptr<CellReader> make_plain_reader(Aside aside);
std::unique_ptr<CellReader> make_terminal_reader(runtime::Session& session, const runtime::History& history,
                                                 const Keymap& keymap, Aside aside);

}  // namespace m31::shell
