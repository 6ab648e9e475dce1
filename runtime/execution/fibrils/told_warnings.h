// What native words told of the input of a cell: each warning is told once, and a program that reads ten thousand odd
// tables does not fill the terminal.
//
// Any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_set>

namespace m31::runtime {

class ToldWarnings {
 public:
  static constexpr std::size_t told_max = 20;  // of a cell
  enum class Answer : std::uint8_t { tell, tell_that_more_follow, keep };
  Answer ask(std::uint32_t generation, std::string_view message);

 private:
  std::mutex mutex_;  // guards:
  std::uint32_t generation_ = 0;
  std::unordered_set<std::string> told_;
};

}  // namespace m31::runtime
