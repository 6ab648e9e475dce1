#include "kernel/vm/stream_use.h"

#include <fmt/format.h>

#include <atomic>
#include <utility>

#include "kernel/vm/environment.h"

namespace m31::vm {

void StreamUse::begin(Fibril& fibril, std::string_view name, std::string_view noun) {
  if (std::exchange(is_continued, false)) return;
  static std::atomic<std::uint64_t> readers{0};
  begun_at = readers.fetch_add(1, std::memory_order_relaxed) + 1;
  if (taken == 0) return;
  if (has_ended) {
    refusal = fmt::format(
        "{}{}this stream has already been read to its end; add `| list` where it is created to read it "
        "more than once",
        name, name.empty() ? "" : ": ");
    return;
  }
  const std::uint32_t cell = cell_of_main(fibril);
  const bool is_same_cell = std::exchange(reported_in, cell) == cell;
  if (std::exchange(was_reported, true) && is_same_cell) return;
  warn(fibril, fmt::format("{}{}this stream was read before, so {} {}{} gone; add `| list` where it is created to read "
                           "it more than once",
                           name, name.empty() ? "" : ": ", taken, noun, taken == 1 ? " is" : "s are"));
}

}  // namespace m31::vm
