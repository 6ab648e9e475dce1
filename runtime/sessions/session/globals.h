// Globals: the values of a session's names. Each lives on in the ended root fibril that last touched it. Earlier values
// are kept for `:undo`. Used on the session's processor.
#pragma once

#include <deque>

#include "kernel/vm/fibril.h"
#include "runtime/sessions/session/data_completion.h"
#include "runtime/sessions/session/kept_results.h"

namespace m31::runtime {

class Globals {
 public:
  using Holder = std::shared_ptr<vm::Fibril>;
  Globals(bool is_interactive, DataCompletion& completion) : is_interactive_(is_interactive), completion_(completion) {}

  void begin_cell(const types::Checked& checked, const std::string& name);  // what it forgets, and what it may replace
  void copy_into(vm::Fibril& root, const types::Checked& checked, std::uint32_t cell);
  void keep(const types::Checked& checked, const Holder& root);
  void each_holder(const std::function<void(vm::Fibril&)>& visit) const;
  void clear();
  const KeptResults& results() const { return results_; }

  // ---- for checkpoints
  void each_value(const std::function<void(const NamedValue&)>& visit) const;  // It includes the numbered results.
  // Takes the value out of the heap of `holder`. Only a numbered result has `code`.
  void restore(const NamedValue& value, const Holder& holder);

  struct Undone {
    std::string cell, names;
  };
  bool can_undo() const { return !steps_.empty(); }
  Undone undo();  // REQUIRES: can_undo

 private:
  struct Value {
    const types::Type* type = nullptr;
    Holder holder;  // null: there was none
    std::uint64_t version = 0, read_version = 0;
  };
  using Values = std::map<std::string, Value, std::less<>>;
  struct Step {
    std::string cell;
    Values before;
    std::size_t bytes = 0;
  };
  void set(const std::string& name, const Value& value);
  void forget_old_values();

  const bool is_interactive_;
  DataCompletion& completion_;
  Values values_;
  std::uint64_t last_version_ = 0;
  KeptResults results_;
  std::deque<Step> steps_;  // the latest last; the Program has the same, and perhaps older ones
};

}  // namespace m31::runtime
