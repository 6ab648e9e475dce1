// Looks for the matches of a regular expression, one after the other, in steps of a few milliseconds.
//
// RE2 is asked first: its automata look at a megabyte in a millisecond or two. For some patterns (`a.{20}`) they grow without end, and RE2 then goes on
// with a way of its own that takes microseconds for each byte and cannot be stopped. Where that would take long, what RE2 tells by its
// hooks ends its search, and a RegexMachine goes on from there, which can be stopped.
//
// Value of a native word that is interrupted; used by one thread at a time.
#pragma once

// StringPiece is a class in some versions of RE2 and an alias in others, so it cannot be declared here.
#include <re2/stringpiece.h>

#include <chrono>
#include <cstddef>
#include <memory>
#include <span>
#include <string_view>

#include "kernel/words/regex/regex_machine.h"

namespace re2 {
class RE2;
}

namespace m31::words {

struct Regex;

class RegexSearch {
 public:
  enum class Found : std::uint8_t { yes, no, again, too_hard };

  // The next match at or behind `at`, and its groups (as many as there is room for; for none: whether there is one). `^` and `\b` see
  // what is before. Again: call again with the same arguments, but that the text may have moved.
  Found next(const Regex& regex, std::string_view text, std::size_t at, std::span<re2::StringPiece> groups);
  // Before the first call for this text, and the first after an interruption.
  void begin_turn(std::string_view text) {
    clock_read_ = Clock::time_point();
    if (text.size() > unclear_bytes_max) read_clock();
  }
  // About how many bytes the last calls have looked at, as far as that took long.
  std::size_t looked_bytes() const { return looked_bytes_; }
  bool is_worth_keeping() const { return machine_ != nullptr; }   // while the word is interrupted

 private:
  static constexpr std::size_t unclear_bytes_max = 8 << 20;   // of which only the clock knows whether they were looked at

  using Clock = std::chrono::steady_clock;
  void read_clock();
  Found run_machine(const re2::RE2& regex, std::string_view text, std::size_t at, std::span<re2::StringPiece> groups);

  std::unique_ptr<RegexMachine> machine_;
  bool is_running_ = false;           // the machine
  std::size_t hard_until_ = 0;        // where the automata are tried again
  std::size_t looked_bytes_ = 0, unclear_bytes_ = 0;
  Clock::time_point clock_read_;      // in this turn
};

}  // namespace m31::words
