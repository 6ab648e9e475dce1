// The fibrils of a session, summed up by the function in which they started, for sys.work() and `top`.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "runtime/execution/inspect/inspect.h"

namespace m31::runtime {

struct WorkRow {
  std::string function;
  std::uint64_t fibrils = 0, running = 0, ready = 0, waiting = 0, away = 0;
  std::uint64_t memory_bytes = 0, time_ns = 0;
  std::string waits_for, stays;  // Each is the most frequent reason, or is empty.
};

// `done` runs on `asker`. The functions that have used the most processor time come first.
void survey_work(Processor& asker, Scope scope, std::function<void(std::vector<WorkRow>)> done);
data::Datum work_rows(const std::vector<WorkRow>& rows);

std::string work_name_of(const FibrilRecord& fibril);
std::uint64_t time_ns_of(const FibrilRecord& fibril);
// For a fibril that is in the middle of a long step, it returns the size after its last full slice.
std::uint64_t memory_bytes_of(const FibrilRecord& fibril);

}  // namespace m31::runtime
