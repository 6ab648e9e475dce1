// Viewer: the screens of `m31sh top` and what each key does there. It touches no terminal.
//
//   sessions ── Enter ──► overview ── Enter ──► the fibrils of a function ── i ──► the stack of a fibril
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "runtime/execution/top/layout.h"
#include "runtime/execution/top/source.h"

namespace m31::shell {

class Viewer {
 public:
  using Extend = std::function<void(runtime::top::Page&)>;
  // With several sources, it begins with a list of them. `extend` adds to the first screen.
  explicit Viewer(runtime::top::Sources sources, Extend extend = nullptr);

  void refresh();
  void press(const std::string& key);
  std::vector<runtime::top::Line> lines(runtime::top::Area area) const;  // The last one lists the keys.
  const runtime::top::Page& page() const { return screens_.back().page; }
  bool is_silent() const { return screens_.back().request.kind != Kind::headline && sources_[chosen_]->is_silent(); }
  bool is_over() const { return is_over_; }
  const std::string& why_over() const { return why_over_; }  // It is empty if the user has quit.

 private:
  using Kind = runtime::top::Request::Kind;
  struct Screen {
    runtime::top::Request request;  // For the list of sessions, it asks for a headline.
    runtime::top::Page page;
    std::string selected;  // This is the key of a row, so that the selection follows a row that moves.
  };

  const std::vector<std::string>& keys() const;
  std::optional<std::size_t> selected_row() const;
  std::optional<runtime::top::Page> ask(const runtime::top::Request& request);
  runtime::top::Page list_sessions();
  void say(std::string message);
  void move_by(long rows);
  void enter();
  void act(Kind kind);
  std::string footer() const;

  runtime::top::Sources sources_;
  Extend extend_;
  std::size_t chosen_ = 0;
  std::vector<Screen> screens_;
  std::string message_, to_kill_, why_over_;
  unsigned message_frames_ = 0;  // The message stays for so many more frames.
  bool is_over_ = false;
};

}  // namespace m31::shell
