#include "runtime/base/concurrency/progress_text.h"

#include <algorithm>

namespace m31::runtime {

std::string progress_text(std::uint64_t done, std::uint64_t total, bool is_records, std::uint64_t elapsed_ns) {
  const double seconds = std::max(static_cast<double>(elapsed_ns) / 1e9, 1e-3);
  const double rate = static_cast<double>(done) / seconds;
  const auto each_second = static_cast<std::uint64_t>(rate);
  std::string text;
  if (is_records) {
    text = std::to_string(done) + (total > 0 ? " of " + std::to_string(total) : "") + " records, " + std::to_string(each_second) + "/s";
  } else {
    text = total > 0 ? data::part_of_size_text(done, total) : size_text(done);
    text += ", " + size_text(each_second) + "/s";
  }
  if (total > 0 && rate > 0) text += ", " + std::to_string(static_cast<std::uint64_t>(static_cast<double>(total - done) / rate + 0.5)) + " s left";
  return text;
}

std::string progress_bar(std::uint64_t done, std::uint64_t total) {
  constexpr std::uint64_t columns = 20;
  constexpr const char* parts[] = {"", "▏", "▎", "▍", "▌", "▋", "▊", "▉"};
  if (total == 0) return {};
  const double share = std::min(static_cast<double>(done) / static_cast<double>(total), 1.0);
  const auto eighths = static_cast<std::uint64_t>(share * columns * 8);
  std::string bar = "[";
  for (std::uint64_t i = 0; i < eighths / 8; ++i) bar += "█";
  bar += parts[eighths % 8];
  bar.append(columns - (eighths + 7) / 8, ' ');
  const std::string percent = std::to_string(static_cast<int>(share * 100));
  return bar + "] " + std::string(3 - percent.size(), ' ') + percent + " %  ";
}

}  // namespace m31::runtime
