// ErrorOutput: what a program has written to standard error. It is shown as it arrives or when the program succeeds,
// and its end is part of the ShellError when the program fails. The program's secrets are masked in it.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "runtime/drivers/sh/secret_mask.h"

namespace m31::runtime {

class ErrorOutput {
 public:
  static constexpr std::size_t shown_bytes_max = std::size_t{1} << 20;

  ErrorOutput() = default;
  explicit ErrorOutput(const ProgramOptions& options) : mask_(options) {}

  void append(std::string_view more, bool is_last = false);
  std::string last(std::size_t bytes) const;
  std::size_t unshown_bytes() const { return unshown_bytes_; }
  // Returns what has not been taken yet, or its end after a notice if it is longer than shown_bytes_max.
  std::string take();
  std::string take_rest();  // It also ends the last line.

 private:
  SecretMask mask_;
  std::string kept_;
  std::size_t unshown_bytes_ = 0;
};

}  // namespace m31::runtime
