// The text that a cell has written to stdout and stderr since the publisher last sent any.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace m31::jupyter {

class PendingText {
 public:
  // Each run becomes a message, and Jupyter's server drops output at 1,000 messages a second.
  static constexpr std::size_t ordered_runs_max = 32;

  struct Run {
    std::string stream, text;
  };

  void add(std::string_view stream, std::string_view text);

  // Removes and returns the text in the order in which it was written. If that would take more than ordered_runs_max
  // runs, it returns one run for each stream.
  std::vector<Run> take();

  std::size_t bytes() const { return bytes_; }
  bool empty() const { return bytes_ == 0; }

 private:
  std::vector<Run> runs_;
  std::size_t bytes_ = 0;
};

}  // namespace m31::jupyter
