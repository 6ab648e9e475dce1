// DurableSession: what a session has in addition if it is durable (runtime/sessions/durable/README.md). It restores a
// checkpoint, and adds the cells, the names and the progress of the present cell to each new one.
#pragma once

#include "runtime/sessions/durable/durable_host.h"
#include "runtime/sessions/services/session_services.h"
#include "runtime/sessions/session/background_driver.h"
#include "runtime/sessions/session/plugins.h"
#include "runtime/sessions/session/saved_cells.h"
#include "runtime/sessions/session/saved_names.h"

namespace m31::runtime {

// The session has been adopted, and its checkpoint has been read.
struct DurableStart {
  std::unique_ptr<CheckpointStore> store;
  Checkpoint checkpoint;
  std::uint64_t machine = 0;
  std::string name, agent, folder_of_saves;
  CheckpointWriter::Handlers handlers;
  std::function<void(Rows&)> write_output;  // It is called on the session's processor.
};

// How far the cells of the front ends have come. This is part of a stored format.
struct CellProgress {
  std::uint64_t number = 0;
  std::string label;
  bool is_running = false;
  std::uint8_t outcome = 0;
  std::optional<int> exit_status;
  auto fields() { return std::tie(number, label, is_running, outcome, exit_status); }
};

class DurableSession final : private CheckpointOwner {
 public:
  struct Parts {
    SessionState& state;
    BackgroundDriver& driver;
    Globals& globals;
    std::vector<SessionState::Entered>& entered;
    Plugins& plugins;
  };
  // ---- These are for the session, whose thread has to drive the processor.
  DurableSession(const Parts& parts, DurableStart& start);
  ~DurableSession();
  // Returns the cell that was running, if it can go on.
  std::expected<std::optional<types::Checked>, std::string> restore(Checkpoint checkpoint, SessionCode& code);
  void begin_root(vm::Fibril& root);
  void note_unfinished(const types::Unfinished& unfinished);
  void note_checked(std::string exported, const types::Checked& checked);  // It needs no processor.

  // ---- These are for whoever calls `eval`, on that thread.
  const CellProgress& restored_progress() const { return restored_progress_; }
  // Starts the services whose fibrils could not be restored again from their functions. `run` evaluates a cell.
  // Returns the message for a service that could not be started, or an empty string.
  std::string restart_services(const std::function<Outcome(const std::string&)>& run);
  void expect_cell(std::uint64_t number, std::string label);
  // Waits until the cell is saved, or returns why it is not yet.
  std::expected<void, std::string> finish_cell(Outcome outcome, std::optional<int> exit_status);

  // ---- any thread
  void save_soon(std::function<void()> then = nullptr);
  std::vector<services::Summary> services() { return services_.summaries(); }
  void save_before_stop();  // It waits for some seconds at most.

 private:
  struct StateRow;
  bool may_take_checkpoint() override;
  void write_changes(StateWriter& writer, Rows& rows) override;
  void write_state(StateWriter& writer, Rows& rows, bool has_effects) override;
  void fibril_ended(const FibrilRecord& fibril) override { services_.fibril_ended(fibril.id); }
  void take_next_cell(std::uint32_t generation);
  void restore_state(const StateRow& state);
  void restore_surroundings(const Rows& rows, StateReader& reader);
  std::string reason_to_end_fibrils(const Checkpoint& checkpoint, const StateRow& state) const;
  void report_restart(const StateRow& state, bool has_fibrils) const;
  void drop_rows(Checkpoint& checkpoint, const std::function<bool(RowKind)>& is_dropped);
  void begin();

  const Parts parts_;
  const std::string name_, agent_;
  const std::uint64_t epoch_, began_ns_;
  const std::function<void(const std::string&)> tell_;
  const std::function<void(Rows&)> write_output_;
  CheckpointWriter writer_;
  SavedCells cells_;
  SavedNames names_;
  Checkpoints checkpoints_;
  services::SessionServices services_;
  DurableHost host_;
  std::vector<services::Restart> unrestored_services_;

  CellProgress restored_progress_, next_cell_;  // These two and the next belong to the thread in `eval`.
  std::string next_source_;
  CellProgress progress_;
  std::vector<SessionState::Entered> entered_;
  std::uint64_t good_epoch_ = 0;  // This is the last epoch in which the session has got somewhere.
  bool has_new_names_ = false;
};

}  // namespace m31::runtime
