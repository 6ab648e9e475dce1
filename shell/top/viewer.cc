#include "shell/top/viewer.h"

#include <algorithm>
#include <utility>

#include "kernel/data/rows.h"
#include "kernel/data/width.h"

namespace m31::shell {

using runtime::top::Line;
using runtime::top::Page;

Viewer::Viewer(runtime::top::Sources sources, Extend extend)
    : sources_(std::move(sources)), extend_(std::move(extend)) {
  screens_.push_back({{sources_.size() == 1 ? Kind::overview : Kind::headline, {}}, {}, {}});
  refresh();
}

Page Viewer::list_sessions() {
  runtime::top::Table table{{{"session"}}, {}, {}};
  for (std::size_t i = 0; i < sources_.size(); ++i) {
    if (!sources_[i]) continue;
    if (const auto page = sources_[i]->ask({Kind::headline, {}})) {
      table.rows.push_back({page->headline});
      table.keys.push_back(std::to_string(i));
    } else {
      sources_[i].reset();
    }
  }
  if (table.rows.empty()) {
    is_over_ = true;
    why_over_ = "the sessions have ended";
  }
  return {"Your sessions on this machine. `m31sh top PID` shows one of them.", {}, {std::move(table)}, {}};
}

std::optional<Page> Viewer::ask(const runtime::top::Request& request) {
  auto page = sources_[chosen_]->ask(request);
  if (page) return std::move(*page);
  if (screens_.front().request.kind == Kind::headline) {
    screens_.resize(1);
    say(page.error());
  } else {
    is_over_ = true;
    why_over_ = page.error();
  }
  return std::nullopt;
}

void Viewer::say(std::string message) {
  message_ = std::move(message);
  message_frames_ = 4;
}

void Viewer::refresh() {
  if (message_frames_ > 0) --message_frames_;
  if (message_frames_ == 0) message_.clear();
  const runtime::top::Request request = screens_.back().request;
  const std::size_t row = selected_row().value_or(0);
  std::optional<Page> page = request.kind == Kind::headline ? list_sessions() : ask(request);
  if (!page) return is_over_ ? void() : refresh();
  Screen& screen = screens_.back();
  screen.page = std::move(*page);
  if (extend_ && screens_.size() == 1) extend_(screen.page);
  if (!selected_row()) screen.selected = keys().empty() ? "" : keys()[std::min(row, keys().size() - 1)];
}

const std::vector<std::string>& Viewer::keys() const {
  static const std::vector<std::string> none;
  for (const runtime::top::Table& table : page().tables)
    if (!table.keys.empty()) return table.keys;
  return none;
}

std::optional<std::size_t> Viewer::selected_row() const {
  const auto found = std::ranges::find(keys(), screens_.back().selected);
  return found == keys().end() ? std::nullopt : std::optional<std::size_t>(found - keys().begin());
}

void Viewer::move_by(long rows) {
  if (const auto row = selected_row())
    screens_.back().selected =
        keys()[std::clamp(static_cast<long>(*row) + rows, 0L, static_cast<long>(keys().size()) - 1)];
}

void Viewer::enter() {
  const std::string key = screens_.back().selected;
  const Kind kind = screens_.back().request.kind;
  if (key.empty()) return;
  if (kind == Kind::headline) chosen_ = std::stoul(key);
  const Kind next = kind == Kind::headline ? Kind::overview : kind == Kind::overview ? Kind::fibrils : Kind::inspect;
  screens_.push_back({{next, key}, {}, {}});
  refresh();
}

// The keys that act on a fibril first open the list of a function's fibrils, so that the user sees which one is meant.
void Viewer::act(Kind kind) {
  const Screen& screen = screens_.back();
  if (screen.request.kind == Kind::overview) return enter();
  const std::string fibril = screen.request.kind == Kind::inspect ? screen.request.key : screen.selected;
  if (screen.request.kind == Kind::headline || fibril.empty()) return;
  if (kind == Kind::inspect) return enter();
  if (kind == Kind::kill) return void(to_kill_ = fibril);
  if (const auto page = ask({kind, fibril})) say(page->headline);
  refresh();
}

void Viewer::press(const std::string& key) {
  constexpr long page_rows = 10;
  message_.clear();
  if (const std::string fibril = std::exchange(to_kill_, {}); !fibril.empty() && key != "ctrl-c") {
    if (const auto page = key == "y" ? ask({Kind::kill, fibril}) : Page{"nothing was killed", {}, {}, {}})
      say(page->headline);
    return refresh();
  }
  if (key == "q" || key == "ctrl-c" || key == "ctrl-d") is_over_ = true;
  if (key == "up" || key == "down") move_by(key == "up" ? -1 : 1);
  if (key == "pageup" || key == "pagedown") move_by(key == "pageup" ? -page_rows : page_rows);
  if (key == "enter" || key == "right") enter();
  if (key == "i") act(Kind::inspect);
  if (key == "p") act(Kind::pause_or_resume);
  if (key == "k") act(Kind::kill);
  if ((key == "escape" || key == "left" || key == "backspace") && screens_.size() > 1) {
    screens_.pop_back();
    refresh();
  }
}

std::string Viewer::footer() const {
  if (!to_kill_.empty()) return "Kill " + to_kill_ + "? Press y to confirm.";
  if (!message_.empty()) return message_;
  const Kind kind = screens_.back().request.kind;
  std::string rest = screens_.size() > 1 ? "Esc back   q quit" : "q quit";
  if (kind == Kind::inspect) return "p pause or resume   k kill   " + rest;
  if (keys().empty()) return rest;
  if (kind == Kind::fibrils) return "↑↓ select   i inspect   p pause or resume   k kill   " + rest;
  return std::string("↑↓ select   Enter ") + (kind == Kind::overview ? "list its fibrils   " : "watch   ") + rest;
}

std::vector<Line> Viewer::lines(runtime::top::Area area) const {
  const std::size_t rows = std::max<std::size_t>(area.rows, 2) - 1;
  std::vector<Line> all = lay_out(page(), {area.columns, rows}, selected_row());
  all.resize(rows);
  const bool is_urgent = !to_kill_.empty() || !message_.empty();
  all.push_back({is_urgent ? Line::Role::note : Line::Role::heads,
                 data::cut_to_width(data::without_controls(footer()), area.columns)});
  return all;
}

}  // namespace m31::shell
