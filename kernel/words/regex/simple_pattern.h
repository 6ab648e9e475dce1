// SimplePattern: a regular expression that is a literal string, or one class of ASCII characters with an optional `+`.
// Such patterns are common, and on a short line a call of RE2 costs several times as much as the search itself.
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

  // Returns the first match. That is never empty, so an empty result means that there is none.
  std::string_view find_in(std::string_view text) const;
  std::string_view begin_in(std::string_view text) const;  // This does not repeat a class.

 private:
  std::string literal_;  // It is empty for a class.
  std::bitset<256> members_;
  bool is_repeated_ = false;
};

}  // namespace m31::words
