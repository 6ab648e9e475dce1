// Tables whose rows or cells are divided in a way that the reader does not know are rewritten before it sees them.
// Pure.
#pragma once

#include <string>
#include <string_view>
#include <utility>

namespace m31::formats {

// Returns whether the rows end in CR although the text has an LF, in a quoted cell or added by an editor at the end.
bool has_rows_ending_in_cr(std::string_view start);
std::string with_rows_ending_in_lf(std::string_view piece);

// Returns whether blanks align the columns, so that one blank cannot be the separator.
bool has_runs_of_blanks(std::string_view start);

// Replaces each run of blanks and tabs outside quotes by one blank, and removes those at the ends of lines.
class BlankSqueezer {
 public:
  std::string operator()(std::string_view piece);

 private:
  enum class At : char { line_begin, gap, cell, quoted, quote } at_ = At::line_begin;
};

// Replaces a separator of several bytes by `stand_in` outside quotes. An empty piece marks the end of the text.
class SeparatorShortener {
 public:
  static constexpr char stand_in = '\x1f';
  explicit SeparatorShortener(std::string separator) : separator_(std::move(separator)) {}
  std::string operator()(std::string_view piece);

 private:
  std::string separator_, held_;  // What is held may be the beginning of a separator.
  enum class At : char { cell_begin, cell, quoted, quote } at_ = At::cell_begin;
};

}  // namespace m31::formats
