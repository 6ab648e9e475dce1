#include "shell/face.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <sys/ioctl.h>
#include <unistd.h>

#include "kernel/data/plot_text.h"
#include "kernel/data/rich.h"
#include "kernel/data/width.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/concurrency/progress_text.h"
#include "shell/editor/word_wrap.h"
#include "shell/render.h"

namespace m31::shell {

namespace {

// In a pipe, printed text waits this long at most for more to come.
constexpr std::uint64_t flush_interval_ms = 100;

std::uint64_t now_ms() { return runtime::time_of(CLOCK_MONOTONIC_COARSE) / 1'000'000; }

// Not while a program has it that `sh` runs, and not from the background.
bool has_terminal() {
  const pid_t group = ::tcgetpgrp(2);
  return group < 0 || group == ::getpgrp();
}

}  // namespace

unsigned terminal_columns(int fd) {
  winsize size{};
  return ::ioctl(fd, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
}

bool is_dumb() {
  const char* term = std::getenv("TERM");
  return term && std::strcmp(term, "dumb") == 0;
}

bool may_color(bool is_terminal) {
  const char* no_color = std::getenv("NO_COLOR");
  return is_terminal && !(no_color && *no_color) && !is_dumb();
}

unsigned terminal_rows(int fd) {
  winsize size{};
  return ::ioctl(fd, TIOCGWINSZ, &size) == 0 && size.ws_row > 0 ? size.ws_row : 24;
}

Face::Face(const Options& options, bool at_prompt)
    : form_(options.form),
      head_(new_head()),
      at_prompt_(at_prompt),
      out_is_terminal_(::isatty(1) == 1),
      err_is_terminal_(::isatty(2) == 1),
      color_out_(may_color(out_is_terminal_)),
      color_err_(may_color(err_is_terminal_)) {
  if (out_is_terminal_) out_.filter_controls();
  if (err_is_terminal_) err_.filter_controls();
}

void Face::report(const syntax::Diagnostic& diagnostic) {
  clear_progress();
  err_.write(syntax::render(diagnostic, {color_err_, terminal_columns(2)}));
  err_.flush();
}

void Face::clear_screen() {
  err_.write_exactly("\x1b[H\x1b[2J");
  err_.flush();
}

void Face::clear_progress() {
  if (!progress_shown_) return;
  err_.write_exactly("\r\x1b[K");
  err_.flush();
  progress_shown_ = false;
}

void Face::exchanged(const std::expected<std::string, std::string>& text, std::string_view end) {
  if (text) {
    out_.write(*text);
    out_.write(end);
    return;
  }
  out_.flush();
  err_.write("m31sh: cannot print the value in this format: " + data::without_controls(text.error()) + "\n");
  err_.flush();
  failed_ = true;
}

void Face::value(const runtime::Event& event) {
  switch (form_) {
    case Form::tsv: return render_tsv(event.type, event.value, head_.columns, out_, true);
    case Form::csv:
      head_.columns.add_all({event.type, &event.value});
      return exchanged(data::to_table(event.type, event.value, data::Table::csv, head_), "");
    case Form::json: return exchanged(data::to_json(event.type, event.value), "\n");
    case Form::m31: return render_m31(event.type, event.value, out_);
    case Form::automatic: break;
  }
  if (const auto plot = data::plot_of(event.type, event.value))
    return out_.write(data::draw_text(*plot, {.columns = out_is_terminal_ ? terminal_columns(1) : 80, .color = color_out_}));
  if (const auto rich = data::rich_of(event.type, event.value))
    return render_tsv(types::basic(types::TypeKind::string), data::Datum::of_text(rich->plain), out_);
  if (!out_is_terminal_ && render_lines(event.type, event.value, out_)) return;
  if (!out_is_terminal_) return render_tsv(event.type, event.value, head_.columns, out_);
  render_table(event.type, event.value, {terminal_columns(1), terminal_rows(1), event.total, tables_, color_out_, at_prompt_}, out_);
}

void Face::preview(const runtime::Event& event) {
  if (!out_is_terminal_) return;
  if (event.type) preview_.add({event.type, &event.value}, now_ms());
  const std::string rows = preview_.take(now_ms(), {.width = terminal_columns(1), .settings = {.digits = tables_.digits}}, color_out_);
  if (rows.empty()) return;
  clear_progress();
  out_.write(rows);
  out_.flush();
}

void Face::print(std::string_view text, bool adds_newline, bool is_exact) {
  clear_progress();
  is_exact ? out_.write_exactly(text) : out_.write(text);
  if (adds_newline) out_.put('\n');
  if (const std::uint64_t now = out_is_terminal_ ? 0 : now_ms();
      out_is_terminal_ || now - flushed_at_ms_ >= flush_interval_ms) {
    out_.flush();
    flushed_at_ms_ = now;
  }
  if (out_.error() != 0 && stop_) std::exchange(stop_, nullptr)();
}

void Face::on(const runtime::Event& event) {
  using Kind = runtime::Event::Kind;
  switch (event.kind) {
    case Kind::output: return print(event.text, false, event.done != 0);
    case Kind::value:                            // of a stream that is written as rows, one for each
      clear_progress();
      held_.reset();
      if (!preview_.has_begun()) value(event);
      break;
    case Kind::rows:
      if (!held_) held_.emplace();
      held_->add(event.text);
      if (event.done == 0) break;
      clear_progress();
      if (const auto written = held_->write(out_); !written) exchanged(std::unexpected(written.error()), "");
      held_.reset();
      break;
    case Kind::view: {                           // also what takes another's place: a terminal has scrolled on
      clear_progress();
      data::TableHead others = std::exchange(head_, new_head());
      value(event);
      head_ = std::move(others);
      break;
    }
    case Kind::page:
      clear_progress();
      out_.write(out_is_terminal_ ? wrap_at_words(event.text, terminal_columns(1)) : event.text);
      if (!event.text.ends_with('\n')) out_.put('\n');
      if (out_is_terminal_) out_.flush();
      break;
    case Kind::pause:                            // perhaps for the answer to a question
      clear_progress();
      out_.flush();
      break;
    case Kind::clear: break;
    case Kind::setting:
      if (const auto* tables = std::get_if<data::TableSettings>(&event.setting)) tables_ = *tables;
      break;
    case Kind::diagnostics:
      out_.flush();
      for (const syntax::Diagnostic& diagnostic : event.diagnostics) report(diagnostic);
      break;
    case Kind::note:
      clear_progress();
      out_.flush();
      err_.write(event.text);
      err_.flush();
      break;
    case Kind::lost_error: has_lost_errors_ = true; [[fallthrough]];
    case Kind::error:
      clear_progress();
      out_.flush();
      if (color_err_) err_.write("\x1b[1;31m");
      err_.write(event.text);
      if (color_err_) err_.write("\x1b[0m");
      if (!event.text.ends_with('\n')) err_.put('\n');
      err_.flush();
      break;
    case Kind::progress:
      preview(event);
      if (event.type || !err_is_terminal_ || is_dumb() || !has_terminal()) break;
      err_.write_exactly("\r" + data::cut_to_width(runtime::progress_bar(event.done, event.total) + data::without_controls(event.text), terminal_columns(2) - 1) + "\x1b[K");
      err_.flush();
      progress_shown_ = true;
      break;
    case Kind::done:
      head_ = new_head();
      preview_ = {};
      held_.reset();
      clear_progress();
      out_.end_text();
      out_.flush();
      err_.end_text();
      err_.flush();
      break;
  }
  if (out_.error() != 0 && stop_) std::exchange(stop_, nullptr)();
}

bool Face::finish() {
  if (out_.flush()) return !failed_;
  // A closed pipe ends the shell silently, as soon as its programs have ended.
  if (!reported_ && out_.error() != EPIPE) {
    reported_ = true;
    err_.write(std::string("m31sh: cannot write the output: ") + std::strerror(out_.error()) + "\n");
    err_.flush();
  }
  return false;
}

}  // namespace m31::shell
