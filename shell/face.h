// Face: turns a session's events into what stands on the terminal or goes down the pipe. Values and
// output go to standard output, diagnostics, errors and progress to standard error.
#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "kernel/data/exchange.h"
#include "runtime/session.h"
#include "shell/held_rows.h"
#include "shell/options.h"
#include "shell/output.h"
#include "shell/row_preview.h"

namespace m31::shell {

class Face {
 public:
  Face(const Options& options, bool at_prompt);
  void on(const runtime::Event& event);
  void clear_screen();
  void print(std::string_view text, bool adds_newline, bool is_exact = false);
  // Called once, when nothing can be written any more: a full disk. What goes on after that would go on for nobody.
  void on_write_error(std::function<void()> stop) { stop_ = std::move(stop); }
  bool finish();                        // flushes; reports a write error once; false when there was one, or a value had no such form
  void report(const syntax::Diagnostic& diagnostic);
  bool has_lost_errors() const { return has_lost_errors_; }   // of fibrils, that nobody received

 private:
  void value(const runtime::Event& event);
  void exchanged(const std::expected<std::string, std::string>& text, std::string_view end);
  void preview(const runtime::Event& event);
  void clear_progress();
  data::TableHead new_head() const { return {.columns = data::Columns(form_ != Form::automatic)}; }
  Form form_;
  data::TableHead head_;                // of the rows that this cell has shown
  std::optional<HeldRows> held_;        // the parts of a list whose end has not arrived
  data::TableSettings tables_;
  RowPreview preview_;
  bool at_prompt_;
  bool out_is_terminal_, err_is_terminal_, color_out_, color_err_;
  bool progress_shown_ = false, reported_ = false, failed_ = false, has_lost_errors_ = false;
  std::uint64_t flushed_at_ms_ = 0;
  std::function<void()> stop_;
  Output out_{1}, err_{2};
};

unsigned terminal_columns(int fd);
unsigned terminal_rows(int fd);
bool is_dumb();
bool may_color(bool is_terminal);

}  // namespace m31::shell
