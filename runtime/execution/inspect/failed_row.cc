#include "runtime/execution/inspect/failed_row.h"

#include <new>

#include "kernel/formats/last_row.h"
#include "runtime/execution/inspect/error_report.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {
namespace {

// An error is recognised by its text, and by the place where it was raised.
std::string key_of_error(vm::Fibril& trapped, const std::string& what) {
  const std::vector<vm::FrameInfo> frames = vm::trace(trapped);
  return frames.empty() ? what : frames[0].code->identity + std::to_string(frames[0].pc) + what;
}

}  // namespace

void note_failed_row(FibrilRecord& failed) try {
  if (!failed.cell || vm::is_killed(*failed.vm) || formats::about_last_row(*failed.vm, {}).empty()) return;
  const std::string what = headline(vm::error_datum(*failed.vm)), key = key_of_error(*failed.vm, what);
  const std::string line = formats::about_last_row(*failed.vm, what);
  // If two fibrils have the same error in different rows, it is not known which of them is reported.
  const auto [earlier_key, earlier_line] = failed.cell->failed_row.get();
  failed.cell->failed_row.set({key, key == earlier_key && line != earlier_line ? "" : line});
} catch (const std::bad_alloc&) {
  return;  // The error is reported without the line.
}

std::string about_failed_row(const FibrilRecord& root, const std::string& what) {
  if (std::string own = formats::about_last_row(*root.vm, what); !own.empty()) return own;
  const auto [key, line] = root.cell->failed_row.get();
  return key == key_of_error(*root.vm, what) ? line : "";
}

}  // namespace m31::runtime
