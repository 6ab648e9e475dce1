// SimplePattern: a regular expression that is a literal string, perhaps in any case, or one class of ASCII characters
// with an optional `+`. Such patterns are common, and on a short line a call of RE2 costs several times as much as the
// search itself.
#pragma once

#include <bitset>
#include <optional>
#include <string>
#include <string_view>

namespace re2 {
class RE2;
}

namespace m31::words {

class SimplePattern {
 public:
  static std::optional<SimplePattern> of(const re2::RE2& regex);
  // Returns the longest text that each match contains in some case, unless that is very short.
  static std::optional<SimplePattern> required_by(const re2::RE2& regex);

  // Returns the first match. That is never empty, so an empty result means that there is none.
  std::string_view find_in(std::string_view text) const;
  std::string_view begin_in(std::string_view text) const;  // This does not repeat a class.

 private:
  static std::optional<SimplePattern> in_any_case(std::string literal);
  std::size_t find_literal(std::string_view text) const;

  std::string literal_, other_case_;  // They are empty for a class. Each byte may be that of either one.
  std::bitset<256> members_;
  bool is_repeated_ = false;
};

}  // namespace m31::words
