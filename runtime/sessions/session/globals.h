// Globals: the values of a session's names. Cells borrow them (kernel/vm/kept_value.h), and earlier values
// are kept for `:undo`. Used on the session's processor.
#pragma once

#include <deque>
#include <mutex>

#include "kernel/vm/fibril.h"
#include "runtime/sessions/session/data_completion.h"
#include "runtime/sessions/session/kept_results.h"

namespace m31::runtime {

class Sandbox;

class Globals {
 public:
  using Holder = std::shared_ptr<vm::Fibril>;
  Globals(bool is_interactive, DataCompletion& completion) : is_interactive_(is_interactive), completion_(completion) {}

  void begin_cell(const types::Checked& checked, const std::string& name);  // what it forgets, and what it may replace
  void lend_to(vm::Fibril& root, const types::Checked& checked, std::uint32_t cell);
  // Returns the variables that the cell would have created or given another type, and has not assigned.
  std::vector<std::string> unassigned(const types::Checked& checked, vm::Fibril* root) const;
  // The `unassigned` variables keep their old values. The `failed` globals hold the variables of failed calls.
  void keep(const types::Checked& checked, Holder root, std::span<const std::string> unassigned,
            std::span<const std::string> failed);
  void leave_out_of_undo(std::span<const std::string> names);
  void each_holder(const std::function<void(vm::Fibril&)>& visit) const;
  void clear();
  void hide(std::vector<std::string> names);  // From now on, these are neither lent nor described.
  std::size_t bytes() const;                  // These are the current values alone.
  std::uint64_t latest_version() const { return last_version_; }
  bool is_set_after(std::string_view name, std::uint64_t version) const;
  const KeptResults& results() const { return results_; }

  // These are for `:names` and Shift-Tab, and any thread may call them. They return "" if there is nothing to report.
  std::string size_of(std::string_view name) const;
  std::string contents_of(std::string_view name) const;

  // Replaces the fibril's copies of plain variables that have been set after this version. Any thread may call it.
  std::uint64_t refresh(vm::Fibril& fibril, std::uint64_t version) const;

  // ---- for `:debug` and breakpoints
  std::optional<vm::Slot> lend_failed_value(vm::Fibril& root, const std::string& symbol, const types::Type* type);
  void forget_failed_values(std::size_t bytes_min);
  // Copies a variable into the root of another session. The present cell, which is paused, may have changed it.
  void copy_variable(vm::Fibril& to, std::string_view symbol, const types::Checked& cell, vm::Fibril* root) const;
  // It is asked for the variables that this session lacks.
  std::function<void(vm::Fibril& root, std::string_view symbol)> lend_outer;

  // ---- for checkpoints
  void each_value(const std::function<void(const NamedValue&)>& visit) const;  // It includes the numbered results.
  // Takes the value out of the heap of `holder`. Only a numbered result has `code`.
  void restore(const NamedValue& value, const Holder& holder);
  // Lets the saved states of the root refer to the large variables that it was lent, instead of containing them.
  void note_saved_variables(vm::Fibril& root) const;
  // Returns the value of such a variable, or null. `resume` has to be called once the root is restored.
  vm::Slot lend_to_restored(std::string_view name);
  void resume(vm::Fibril& root) const;

  struct Undone {
    std::string cell, names;
  };
  bool can_undo() const { return !steps_.empty(); }
  Undone undo();  // REQUIRES: can_undo

 private:
  using Kept = vm::KeptValue::Ptr;
  using KeptByName = std::map<std::string, Kept, std::less<>>;
  struct Value {
    Kept kept;
    std::uint64_t version = 0, read_version = 0;
    // A value with handles may move, so other threads use these instead.
    std::string length, source;
    const Sandbox* sandbox = nullptr;
  };
  struct Step {
    std::string cell;
    KeptByName before;  // A name that had no value has null.
  };
  void set(const std::string& name, const Kept& value);
  bool is_hidden(std::string_view name) const;
  bool is_result_of(const types::Checked& checked, std::string_view symbol) const;
  Kept find(std::string_view name) const;
  void take_changes(const types::Checked& checked, const Holder& root, std::span<const std::string> unassigned,
                    std::span<const std::string> failed);
  bool limit_steps();
  void free_old_values();

  const bool is_interactive_;
  DataCompletion& completion_;
  mutable std::mutex mutex_;  // It is held while `values_` changes or their objects move, and by other threads.
  std::map<std::string, Value, std::less<>> values_;
  std::vector<std::string> hidden_;
  KeptByName failed_;
  KeptByName lent_;   // The running cell refers to these.
  Holder last_root_;  // The process may end without taking the time to free it.
  std::uint64_t last_version_ = 0;
  KeptResults results_;
  std::deque<Step> steps_;  // the latest last; the Program has the same, and perhaps older ones
};

}  // namespace m31::runtime
