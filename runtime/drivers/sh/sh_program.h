// ShProgram: a program of this machine that runs for `sh`, as /bin/sh -c starts it, with pipes for its standard streams: in a jail
// (runtime/sidecars/jail), which ends with it, or free. It leads a process group of its own, and dies with the I/O thread.
//
// A checked command has ended when its shell has, and its output is closed, as for `$(..)`. A task also waits for its other processes.
// Those that are left have a moment more if they are in a jail, and are ended by finish() then. They stay if not.
//
// One that wants the terminal gets it, if it is in no jail and nobody else has it (terminal_loan.h). Ctrl-Z stops it and this process, unless it
// is a job of its own; Ctrl-C that ends it is for this process, too.
//
// Thread: the I/O thread.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "runtime/drivers/driver.h"
#include "runtime/drivers/sh/checked_command.h"
#include "runtime/drivers/sh/program_charges.h"
#include "runtime/drivers/terminal_loan.h"
#include "runtime/base/io/fd.h"
#include "runtime/base/io/io_thread.h"

namespace m31::runtime {

inline constexpr std::size_t pipe_step_bytes = std::size_t{64} << 10;   // read or written at a time
inline constexpr std::size_t tail_bytes_max = 2000;                    // of standard error, in an error's message
inline constexpr std::chrono::milliseconds left_behind_lasts{200};     // how long what a program left running may still write errors

class ShProgram;

struct ShCommand {
  std::string text;
  bool in_jail = true;
  ProgramOptions options;
  std::shared_ptr<ProgramCharges> charges;               // never null where it runs
  std::vector<std::string> words;                        // If there are any, the jail runs them without a shell, and `text` is only for messages.
  bool is_worker = false;                                // It serves many calls, so the jail does not limit its time and memory.
  Strictness strictness = Strictness::never;
  // Where no jail can be created, ShDriver::open runs these words of a helper that confines itself (confine.h). It also gets our process
  // number and the memory that it may use.
  std::vector<std::string> confined_words;
  // m31-db belongs to the capability `db`, and reports the kind of its error (runtime/sidecars/plugins/db/request.h).
  bool is_database = false;
  bool has_credentials = false;                          // It gets all environment variables, even in a sandbox.
  std::string first_input;                               // ShDriver::open writes this before anything else.
  std::function<void(ShProgram&)> on_suspend;            // It makes the program a job, which stays stopped until it is resumed.
};

class ShProgram {
 public:
  // `jail_path`: where m31-jail is. `terminal` outlives it.
  static std::expected<std::unique_ptr<ShProgram>, Failure> start(const ShCommand& command, const std::string& jail_path, TerminalLoan& terminal, Jobs& jobs,
                                                                  const CheckedCommand* checked = nullptr);
  ~ShProgram();                                          // kills it if it was not finished; then it waits for its end
  ShProgram(const ShProgram&) = delete;

  Fd input, output, errors;                              // our ends; they do not block
  Fd steps;                                              // It has the reports of a checked command.

  bool await_start(NativeFibril& self);                  // until it runs, or will never do; false: cancelled before
  bool was_refused() const { return phase_ == Phase::refused; }   // there is no jail for it; finish() says why
  // Returns false if the fibril is cancelled, the program is stopped or its time limit passes first. In each case the program is then stopped.
  bool await_end(NativeFibril& self);
  // Returns the wait status if nothing runs in its jail any more. Then finish() only waits for Linux to remove that.
  std::optional<int> status_of_empty_jail() const { return is_jail_empty_ && !ended_for_ ? std::optional(status_) : std::nullopt; }
  bool is_late() const { return is_late_; }              // The time limit has stopped it.
  void stop(int signal);                                 // See runtime/base/io/jobs.h.
  void set_cell(const Cell* cell) {
    if (job_) job_->set_cell(cell);
  }
  // Gives a stopped program its time, and kills what is left of it. With `drains`, its output is read and dropped meanwhile.
  void await_cleanup(NativeFibril& self, bool drains);
  // Kills what is left, and gives the program's wait status; or why it could not run, or was ended here: Denied when there was no jail for it. Once.
  std::expected<int, Failure> finish(NativeFibril& self, IoThread& io);
  void kill();
  void resume();                                         // of a job that Ctrl-Z has stopped

 private:
  explicit ShProgram(const ShCommand& command, TerminalLoan& terminal) : command_(command.text), charges_(command.charges), terminal_(terminal),
        may_clean_up_(command.options.may_clean_up), is_stream_(command.options.is_stream),
        time_limit_(command.options.time_limit), folder_(command.options.folder), on_suspend_(command.on_suspend) {}
  enum class Phase : std::uint8_t { starting, running, ended, refused, lost };   // lost: its jail said no more
  Wake await_phase_after(NativeFibril& self, Phase phase, SteadyTime deadline);
  Wake await_exit(NativeFibril& self, SteadyTime deadline);
  Wake await_children(NativeFibril& self, SteadyTime deadline);
  void on_stop(int signal);
  void send(int signal);
  void drain();
  bool read_report();                                    // false: there is none yet
  void look_whether_stopped();
  void charge_confined_helper();
  void end_for(Failure why);

  const std::string command_;
  const std::shared_ptr<ProgramCharges> charges_;
  TerminalLoan& terminal_;
  const bool may_clean_up_, is_stream_;
  const std::chrono::nanoseconds time_limit_;
  const std::string folder_;
  const std::function<void(ShProgram&)> on_suspend_;
  std::string jail_path_;
  std::optional<Job> job_;                               // It lasts until the program is finished.
  NativeFibril* waiter_ = nullptr;                       // This fibril is in await_end.
  bool is_late_ = false;
  bool awaits_output_ = false, is_task_ = false, accepts_only_zero_ = false;

  pid_t pid_ = -1;                                       // its group's too; -1: reaped
  Fd process_;                                           // readable once it has ended
  Fd report_;                                            // of its jail; not open: it is free
  bool is_jailed_ = true, is_jail_empty_ = false;
  bool is_measured_here_ = false;                        // It is a confined helper in a sandbox with limits.
  Phase phase_ = Phase::starting;                        // as its jail says
  int status_ = 0;                                       // of ended
  std::string why_not_;                                  // of refused
  bool is_suspended_ = false;                            // by Ctrl-Z
  bool is_held_ = false;                                 // It is a suspended job.
  std::optional<termios> own_settings_;                  // The terminal had these when it was suspended.
  std::optional<Failure> ended_for_;                     // what it did, or wanted
};

// "sort -u": as messages show it.
std::string shown_command(const std::string& command);
// The exit status as a shell gives it: 128 more than the number of the signal that ended it.
int exit_status_of(int wait_status);
Failure stopped_failure(const std::string& command);
// ShellError, of a status that is not 0. `said`: the end of its standard error; where that looks like the restrictions of its jail, they are named.
Failure shell_failure(const ShCommand& command, int wait_status, std::string said);
Failure failure_of_step(const ShCommand& command, const CheckedCommand::Fault& fault, std::string said);

}  // namespace m31::runtime
