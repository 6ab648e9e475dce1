// Prompt: reads cells and runs them until the input ends.
#pragma once

#include <chrono>

#include "shell/face.h"
#include "shell/prompt/cell_reader.h"
#include "shell/prompt/late_events.h"
#include "shell/prompt/transcript.h"

namespace m31::shell {

class Prompt {
 public:
  Prompt(runtime::Session& session, const Options& options, LateEvents& late);
  void on(const runtime::Event& event);
  int run();  // the exit status

 private:
  void greet();
  void show_late();
  void stop_printing_fibrils();
  void run_typed(const std::string& text);
  runtime::Outcome run_cell(const std::string& typed, const std::string& code);
  bool run_command(const std::string& line);  // false: it is none of the prompt's own
  void show_keys();
  void edit_previous_cell();
  void show_history(const std::string& part);
  void apply(const runtime::Setting& setting);
  void tell(const std::string& text);

  runtime::Session& session_;
  LateEvents& late_;
  Face face_;
  runtime::History history_;
  Keymap keymap_;
  Transcript transcript_;
  const bool has_person_, uses_shared_store_;
  const std::string first_folder_;
  std::string proposed_;
  std::string previous_, edited_;  // the cell that `:edit` opens, and what the next prompt begins with
  std::uint64_t cells_ = 0;
  std::chrono::steady_clock::time_point late_output_at_;
  bool has_failed_to_enter_ = false;  // The next `:exit` may be meant for that sandbox.
};

}  // namespace m31::shell
