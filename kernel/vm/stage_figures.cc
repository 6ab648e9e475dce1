#include "kernel/vm/stage_figures.h"

#include <fmt/format.h>

namespace m31::vm {

std::string StageFigures::text() const {
  const auto size = [](std::uint64_t count) {
    const bool is_small = count < 1'000'000;
    return fmt::format("{:.1f} {}", static_cast<double>(count) / (is_small ? 1e3 : 1e6), is_small ? "kB" : "MB");
  };
  std::string text =
      fmt::format("{} {} on {} agent{}: {} went from agent to agent, and {} through the shell", activity, size(bytes),
                  agents.load(), agents == 1 ? "" : "s", size(direct_bytes), size(relayed_bytes));
  if (repeated_parcels > 0)
    text +=
        fmt::format("; {} of {} partial results were lost and computed again", repeated_parcels.load(), parcels.load());
  return text;
}

}  // namespace m31::vm
