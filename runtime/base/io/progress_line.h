// ProgressLine: the progress bar of a command, on standard error. It is only drawn on a terminal, and only once the
// work has taken a moment, and it is erased when the object is destroyed.
#pragma once

#include <cstdint>
#include <string>

namespace m31::runtime {

class ProgressLine {
 public:
  explicit ProgressLine(std::string title);
  ~ProgressLine();
  ProgressLine(const ProgressLine&) = delete;

  void show(std::uint64_t done_bytes, std::uint64_t total_bytes);

 private:
  const std::string title_;
  const std::uint64_t began_ns_;
  std::uint64_t drawn_ns_ = 0;
};

}  // namespace m31::runtime
