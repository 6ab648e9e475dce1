// SessionOrigins: remembers which cell has assigned each variable of a session, so that a write can follow a value back
// to the reads of earlier cells. It is used by the thread in `eval`.
#pragma once

#include <deque>
#include <functional>
#include <memory>

#include "kernel/checker/program.h"
#include "runtime/execution/lineage/cell_reads.h"

namespace m31::runtime::lineage {

class SessionOrigins {
 public:
  std::shared_ptr<CellReads> begin_cell(const types::Checked& checked, std::uint32_t generation);
  struct Ending {
    bool has_failed = false, has_fibrils = false;
    std::function<bool(std::string_view)> has_assigned;  // It is only asked about a cell that has failed.
  };
  // The cell may have begun before a restart, and then the origins of its variables are not known.
  void end_cell(const types::Checked& checked, const Ending& ending);
  void note_unknown(std::string_view symbol) { origins_[std::string(symbol)] = {}; }

 private:
  VariableOrigins origins_;
  std::deque<VariableOrigins> replaced_;  // `:undo` brings back the last of these.
  std::shared_ptr<CellReads> running_;
};

}  // namespace m31::runtime::lineage
