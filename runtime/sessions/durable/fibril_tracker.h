// FibrilTracker: knows which fibrils a checkpoint has to save, and saves them.
//
// A fibril that has *interacted* since its last row was made has to be saved before the next checkpoint. Any other can
// start again from its older row, because nothing depends on what it has done since. A row may be made at any time
// between two slices, or at a host call, and stays valid until the fibril interacts again.
#pragma once

#include <memory>
#include <optional>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "runtime/drivers/saving/save_attempt.h"
#include "runtime/sessions/durable/fibril_rows.h"
#include "runtime/sessions/durable/input_digest.h"

namespace m31::runtime {

class FibrilTracker {
 public:
  // The steps of a call that has to wait for a checkpoint.
  enum class CallStep : std::uint8_t { none, asked, permitted, made, interrupted };
  struct Tracked {
    FibrilStanding::Awaits awaits = FibrilStanding::Awaits::nothing;
    CallStep step = CallStep::none;
    bool is_idempotent = false;  // This describes that call.
    bool awaits_others = false;  // Its call acts on other fibrils, and should end before it is saved.
    std::uint64_t machine = 0;
    enum class Row : std::uint8_t { none, exact, inexact, lost } row = Row::none;
    std::uint32_t saved_slices = 0;
    std::uint64_t next_attempt_ns = 0;  // An attempt that is not necessary waits until then.
    bool is_overdue = false;            // An attempt has failed since its row was made.

    // ---- for saves
    InputDigest inputs;
    bool has_read_stdin = false;  // It has done so since its row was made, and would not get the same again.
    bool needs_save_log = false;
    bool ends_save = false;                           // Its call writes the last part.
    std::vector<std::shared_ptr<SaveLog>> save_logs;  // Its row refers to these.
    SaveAttempt attempt;
    std::string target;                    // It is empty unless a save may have begun to publish its files there.
    std::optional<InputDigest> published;  // Before the restart, that save had this input.
  };

  FibrilTracker(StateWriter& writer, Rows& rows, SaveLogs& logs) : writer_(writer), rows_(rows), logs_(logs) {}

  Tracked& of(FibrilRecord& fibril) { return tracked_[&fibril]; }
  void interacted(FibrilRecord& fibril) { interacted_.insert(&fibril); }
  bool has_interacted(FibrilRecord& fibril) const { return interacted_.contains(&fibril); }
  // Its row is valid, but a newer one would be better. It is tried until that succeeds.
  void improve(FibrilRecord& fibril) { improvable_.insert(&fibril); }
  void restored(const RestoredFibril& fibril, const Rows& rows);
  void ended(FibrilRecord& fibril);
  // The root of an import hook belongs to no cell that could be resumed.
  void set_saves_root(bool saves_root) { saves_root_ = saves_root; }

  // These only make a row from which the fibril would go on unchanged, and return whether all could be made.
  bool try_to_save(FibrilRecord& fibril);
  bool save_now(FibrilRecord& fibril);  // Unlike try_to_save, it does not pause after failed attempts.
  bool save_all_that_ran();             // Returns whether a restart would now lose nothing.
  void save_improvable();
  // Returns whether all that have interacted are saved. A fibril that is in the middle of something is left for a later
  // call while there is patience, and otherwise gets a row that loses its stream or itself.
  bool save_interacted(bool has_patience);

  // The next checkpoint records that the fibril's save may become visible. Returns false if that was already so before
  // a restart, with another input or target.
  bool begin_publication(FibrilRecord& fibril, std::string_view target);
  void end_publication(FibrilRecord& fibril);

 private:
  void write_publication(FibrilRecord& fibril);
  void hold_logs(Tracked& tracked, const std::vector<std::string>& names);
  bool save_needed(FibrilRecord& fibril, bool has_patience);
  void keep_row(FibrilRecord& fibril, SavingResult state);

  StateWriter& writer_;
  Rows& rows_;
  SaveLogs& logs_;
  std::unordered_map<FibrilRecord*, Tracked> tracked_;
  std::unordered_set<FibrilRecord*> interacted_, improvable_;
  bool saves_root_ = false;
};

}  // namespace m31::runtime
