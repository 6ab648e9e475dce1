// The parts of Unicode's full case mappings that are not one code point to one code point. No locale is involved.
//
// * A code point may become several: ß is SS in upper case, the ligature ﬁ is FI, and İ is an i and a combining dot.
// * Σ is ς at the end of a word: after a cased letter and its marks, unless a cased letter or a mark follows. Unicode
//   would also look past apostrophes and full stops. That is left out, so that `lower | words` equals `words | lower`.
//
// `lower` and `upper` of a whole string are in utf8.h. Everything here is pure, except for the state of a CaseMapper.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

namespace m31::words {

inline constexpr char32_t capital_sigma = 0x3A3, dotted_capital_i = 0x130;
inline constexpr std::string_view capital_sigma_bytes = "Σ", lower_dotted_i = "i\u0307";

void append_full_upper(std::string& out, char32_t cp);
void append_full_title(std::string& out, char32_t cp);
// Appends the lower case of the well-formed code point `cp`, which begins at text[at].
void append_full_lower(std::string& out, char32_t cp, std::string_view text, std::size_t at);

// Returns the lower case of the Σ that begins at text[at]. It has as many bytes.
std::string_view lower_sigma(std::string_view text, std::size_t at);
// Replaces each Σ of a whole word, in place.
void lower_sigmas(std::span<char> word);

// Returns a string that is equal for two names if they differ only in letter case.
std::string fold_case(std::string_view text);

// Changes the case of a text that arrives in parts. Where the parts end makes no difference.
class CaseMapper {
 public:
  explicit CaseMapper(bool is_upper) : is_upper_(is_upper) {}
  // Returns the next part of the result, which is valid until the next call. After the last part, another text may
  // begin.
  std::string_view map(std::string_view part, bool is_last);

 private:
  bool is_upper_;
  bool follows_cased_ = false;  // What has been mapped ends in a cased letter and its marks.
  std::string pending_;         // A Σ or an incomplete sequence waits here for what follows.
  std::string out_;
};

}  // namespace m31::words
