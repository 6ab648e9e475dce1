// Runs a RegexProgram over a text, a part at a time: all ways through the pattern at once, the most wanted first, so that the time for each
// character is bounded by the size of the pattern. Finds what RE2 finds: the leftmost match, and of those that begin there the one that a
// backtracking search would find first. Only where several parts that can match nothing stand in a repeated one, as in `(a*?||b+?)*`, may RE2 go on
// when this one stops.
//
// Positions are offsets: the text may have moved between two calls.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "kernel/words/regex/regex_program.h"

namespace m31::words {

class RegexMachine {
 public:
  static constexpr std::size_t nowhere = ~std::size_t{0};

  explicit RegexMachine(std::unique_ptr<RegexProgram> program) : program_(std::move(program)), seen_(program_->steps.size()) {}

  // From `at` on; for `groups` groups (the whole match is the first), or 0: whether there is a match. False: it would take too much memory.
  bool begin(std::size_t at, std::size_t groups);
  // False: call again with the same text. About a tenth of a millisecond.
  bool run(std::string_view text);
  bool has_match() const { return has_match_; }
  // Where group i begins and ends, at 2i and 2i + 1; or nowhere. REQUIRES: has_match.
  const std::vector<std::size_t>& marks() const { return found_; }

 private:
  // Where ways through the pattern wait for the next character, the most wanted first, and the marks of each.
  struct Ways {
    std::vector<std::uint32_t> steps;
    std::vector<std::size_t> marks;
  };
  struct Todo {
    std::uint32_t step;
    std::int32_t slot = -1;      // to put back, once the ways behind a mark are done
    std::size_t mark = 0;
  };
  void add(Ways& ways, std::uint32_t step, std::string_view text, std::size_t at);   // with marks_
  void begin_round();
  void advance(std::string_view text);

  std::unique_ptr<RegexProgram> program_;
  std::vector<std::uint32_t> seen_;    // for each step the round in which it was reached
  std::uint32_t round_ = 0;
  std::size_t at_ = 0, slots_ = 0, work_ = 0;
  bool has_match_ = false, is_over_ = false;
  Ways now_, next_;
  std::vector<std::size_t> marks_, found_;
  std::vector<Todo> todo_;
};

}  // namespace m31::words
