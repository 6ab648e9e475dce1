// OpenProgram: a program that runs beside the fibrils that speak with it: sh.start. What it reads and writes goes line by line through
// channels; fibrils of the library (share/m31/sh.m31) carry the lines, and hold it by a handle. It is stopped when no such handle is left, and
// when its leash is: each channel holds that until nobody holds the user's end of it any more. Both are ProgramHolds.
//
// Thread: any, unless said otherwise. The IoThread outlives it.
#pragma once

#include <atomic>
#include <csignal>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "kernel/vm/value.h"
#include "runtime/drivers/driver.h"
#include "runtime/drivers/sh/error_output.h"
#include "runtime/drivers/sh/program_handle.h"
#include "runtime/drivers/sh/sh_program.h"
#include "runtime/drivers/sources/stream_source.h"
#include "runtime/base/io/io_thread.h"

namespace m31::runtime {

class OpenProgram : public std::enable_shared_from_this<OpenProgram> {
 public:
  OpenProgram(IoThread& io, std::unique_ptr<ShProgram> program, ShCommand command, std::unique_ptr<CheckedCommand> checked);

  // I/O thread, once: waits for its end in a native fibril of its own, and calls `on_end` when it has ended or is stopped.
  void keep(std::function<void()> on_end);

  // I/O thread, once: reads its standard error and keeps the last of it, for the verdict. Then read_output(true, ..) gives nothing.
  void collect_errors();
  // Returns what has been collected since the last call. With `is_last`, it also ends the last line.
  std::string take_errors(bool is_last);
  void on_next_errors(std::function<void()> wake);       // It is called once, as soon as there is something to take.

  // Answered once all of it has been taken; Closed when it reads no more. `then` comes on the I/O thread.
  void write(data::Text text, Answer then);
  void close_input();                                    // behind what was written
  void await_status(Answer then);                        // its exit status; Denied when it got no jail
  void await_verdict(Answer then);                       // nothing, or ShellError. REQUIRES: collect_errors
  // What it writes, as a source with one count; null when that was taken before. It ends with the program, or a moment later.
  FlowSource* read_output(bool errors, MakeWake make_wake, Refusal refusal);
  Fd take_pipe(bool errors);                             // our end, once; then none
  void close_output(bool errors);                        // Nobody reads it any more, so the program sees a closed pipe.
  void stop(int signal);                                 // See runtime/base/io/jobs.h.
  // Returns whether it was stopped before it ended. Some of its output may then have been dropped.
  bool was_stopped() const { return was_stopped_; }
  const std::string& command() const { return command_.text; }
  const ProgramOptions& options() const { return command_.options; }
  std::uint64_t number() const { return number_; }       // only told apart

 private:
  struct Write {
    data::Text text;
    Answer then;                                         // null: the end of its input
  };
  bool read_reports();                                   // It takes those that have arrived, and returns whether more may follow.
  std::optional<CheckedCommand::Fault> failed_step();
  void clean_up(NativeFibril& keeper);
  void cut_pipes();
  void serve_writes(NativeFibril& self);
  Reply put(NativeFibril& self, std::string_view text);
  void read_errors(NativeFibril& self);
  bool add_errors(std::string_view text);
  Reply checked_status(const std::expected<int, Failure>& wait_status);
  void tell_verdict();

  IoThread& io_;
  const ShCommand command_;
  const std::uint64_t number_;
  std::mutex mutex_;                                     // guards the next three lines
  Fd output_, errors_;
  ErrorOutput said_;
  std::function<void()> on_errors_;
  std::atomic<bool> was_stopped_{false};
  // I/O thread only:
  std::unique_ptr<ShProgram> program_;
  std::unique_ptr<CheckedCommand> checked_;              // It is null for a program that runs without a shell.
  std::deque<Write> writes_;
  bool is_writing_ = false, input_is_closed_ = false;
  std::weak_ptr<NativeFibril> errors_reader_, reports_reader_;
  std::vector<std::function<void(bool)>> cuts_;          // of the pipes that are read
  bool is_cut_ = false;
  bool is_ended_ = false, collects_errors_ = false;
  Reply status_;
  int wait_status_ = 0;
  std::vector<Answer> ask_status_, ask_verdict_;
};

// An object behind a handle or in a channel that keeps the program running; the last of its kind to go ends it.
class ProgramHold final : public ProgramHandle {
 public:
  explicit ProgramHold(std::shared_ptr<OpenProgram> program) : program_(std::move(program)) {}
  void retain() override { count_.fetch_add(1, std::memory_order_relaxed); }
  void drop() override {
    if (count_.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
    program_->stop(SIGPIPE);
    delete this;
  }
  std::uint64_t identity() const override { return program_->number(); }
  std::uint8_t role() const override { return static_cast<std::uint8_t>(vm::HandleRole::stream); }   // it stays on its node, as streams do
  OpenProgram& program() const { return *program_; }
  void stop(int signal) override { program_->stop(signal); }

 private:
  ~ProgramHold() = default;
  const std::shared_ptr<OpenProgram> program_;
  std::atomic<std::uint32_t> count_{1};
};

}  // namespace m31::runtime
