#include "runtime/execution/top/numbers.h"

#include <fmt/format.h>

#include "kernel/data/plot_scale.h"

namespace m31::runtime::top {

std::string count_text(std::uint64_t count) { return data::grouped(count); }

std::string counted(std::uint64_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count_text(count), noun, count == 1 ? "" : "s");
}

std::string time_text(std::uint64_t ns) {
  const double seconds = static_cast<double>(ns) / 1e9;
  if (seconds < 0.0001) return "<0.1 ms";
  if (seconds < 0.01) return fmt::format("{:.1f} ms", seconds * 1e3);
  if (seconds < 1) return fmt::format("{:.0f} ms", seconds * 1e3);
  if (seconds < 120) return fmt::format("{:.{}f} s", seconds, seconds < 10 ? 1 : 0);
  return seconds < 7200 ? fmt::format("{:.0f} min", seconds / 60) : fmt::format("{:.1f} h", seconds / 3600);
}

std::string bytes_text(std::uint64_t bytes) {
  auto amount = static_cast<double>(bytes);
  for (const char* unit : {"B", "kB", "MB", "GB"}) {
    if (amount < 999.5) return fmt::format("{:.{}f} {}", amount, amount < 9.95 && bytes >= 1000 ? 1 : 0, unit);
    amount /= 1000;
  }
  return fmt::format("{:.1f} TB", amount);
}

}  // namespace m31::runtime::top
