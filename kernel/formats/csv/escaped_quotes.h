// Spark and MySQL write a quote inside a quoted cell as \" and a backslash as \\, where RFC 4180 doubles the quote.
// Such a text is rewritten before the reader sees it. Pure.
#pragma once

#include <string>
#include <string_view>
#include <utility>

namespace m31::formats {

// Returns whether the start of a table is malformed under RFC 4180, but well-formed with backslash escapes. Any of the
// `separators` may divide its cells.
bool has_escaped_quotes(std::string_view start, std::string_view separators);

// Converts backslash escapes in quoted cells to RFC 4180. The pieces of a text may be cut anywhere.
class QuoteDoubler {
 public:
  explicit QuoteDoubler(std::string separators) : separators_(std::move(separators)) {}
  std::string operator()(std::string_view piece);

 private:
  std::string separators_;
  enum class At : char { cell_begin, plain, quoted, backslash, quote } at_ = At::cell_begin;
};

}  // namespace m31::formats
