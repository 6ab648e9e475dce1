// ErrorOutput: what a program has written to standard error. It is shown when the program succeeds, and its end is part
// of the ShellError when the program fails.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace m31::runtime {

class ErrorOutput {
 public:
  static constexpr std::size_t shown_bytes_max = std::size_t{1} << 20;

  void append(std::string_view more);
  std::string last(std::size_t bytes) const;
  // Returns all of it, or its end after a notice if it is longer than shown_bytes_max.
  std::string shown() const;

 private:
  std::string kept_;
  std::size_t total_bytes_ = 0;
};

}  // namespace m31::runtime
