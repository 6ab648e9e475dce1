#include "kernel/base/letter_case.h"

#include <utf8proc.h>

#include <algorithm>
#include <optional>

#include "kernel/base/utf8.h"

namespace m31::words {
namespace {

void append_code_point(std::string& out, char32_t cp) {
  char bytes[4];
  out.append(bytes, encode(cp, bytes));
}

utf8proc_category_t category_of(char32_t cp) { return utf8proc_category(static_cast<utf8proc_int32_t>(cp)); }

bool is_cased(char32_t cp) {
  const utf8proc_category_t category = category_of(cp);
  return category == UTF8PROC_CATEGORY_LU || category == UTF8PROC_CATEGORY_LL || category == UTF8PROC_CATEGORY_LT;
}

// Returns whether the last code point that is not a mark is a cased letter, or nothing if there is none.
std::optional<bool> ends_in_cased(std::string_view text) {
  while (!text.empty()) {
    const std::size_t at = boundary_before(text, text.size() - 1);
    const char32_t cp = decode(&text[at], text.data() + text.size()).cp;
    if (!is_mark(cp)) return is_cased(cp);
    text = text.substr(0, at);
  }
  return std::nullopt;
}

// utf8proc has no table of the upper cases that take several code points, but it has full case folding. The same
// letters expand there, and to the lower case of the same letters. Capitals, such as ẞ and İ, are their own upper case.
std::u32string expansion_of(char32_t cp) {
  const utf8proc_property_t* const property = utf8proc_get_property(static_cast<utf8proc_int32_t>(cp));
  if (property->category == UTF8PROC_CATEGORY_LU || property->casefold_seqindex == UINT16_MAX) return {};
  utf8proc_int32_t folded[4];
  int boundary = 0;
  const utf8proc_ssize_t count =
      utf8proc_decompose_char(static_cast<utf8proc_int32_t>(cp), folded, 4, UTF8PROC_CASEFOLD, &boundary);
  return count > 1 && count <= 4 ? std::u32string(folded, folded + count) : std::u32string();
}

}  // namespace

void append_full_upper(std::string& out, char32_t cp) {
  const std::u32string expansion = expansion_of(cp);
  if (expansion.empty()) append_code_point(out, simple_upper(cp));
  for (const char32_t part : expansion) append_code_point(out, simple_upper(part));
}

void append_full_title(std::string& out, char32_t cp) {
  constexpr char32_t iota = 0x3B9, iota_subscript = 0x345;
  const auto simple = static_cast<char32_t>(utf8proc_totitle(static_cast<utf8proc_int32_t>(cp)));
  const std::u32string expansion = expansion_of(cp);
  if (expansion.empty() || category_of(simple) == UTF8PROC_CATEGORY_LT) return append_code_point(out, simple);
  bool has_capital = false;
  for (const char32_t part : expansion) {
    append_code_point(out, !has_capital ? simple_upper(part) : part == iota ? iota_subscript : part);
    has_capital = has_capital || is_cased(part);
  }
}

void append_full_lower(std::string& out, char32_t cp, std::string_view text, std::size_t at) {
  if (cp == capital_sigma)
    out += lower_sigma(text, at);
  else if (cp == dotted_capital_i)
    out += lower_dotted_i;
  else
    append_code_point(out, simple_lower(cp));
}

std::string_view lower_sigma(std::string_view text, std::size_t at) {
  if (const std::size_t after = at + capital_sigma_bytes.size(); after < text.size())
    if (const char32_t next = decode(&text[after], text.data() + text.size()).cp; is_cased(next) || is_mark(next))
      return "σ";
  return ends_in_cased(text.substr(0, at)).value_or(false) ? "ς" : "σ";
}

void lower_sigmas(std::span<char> word) {
  const std::string_view text(word.data(), word.size());
  for (std::size_t at = 0; (at = text.find(capital_sigma_bytes, at)) != std::string_view::npos;)
    std::ranges::copy(lower_sigma(text, at), &word[at]);
}

std::string fold_case(std::string_view text) {
  std::string folded;
  while (!text.empty()) {
    const Decoded next = decode(text.data(), text.data() + text.size());
    if (next.well_formed)
      append_code_point(folded, next.cp == U'ς' ? U'σ' : simple_lower(next.cp));
    else
      folded += text.substr(0, next.size);
    text.remove_prefix(next.size);
  }
  return folded;
}

std::string_view CaseMapper::map(std::string_view part, bool is_last) {
  // One ASCII letter stands for the cased letter before this part, and is cut off again.
  const std::size_t context = follows_cased_ ? 1 : 0;
  std::string joined;
  if (follows_cased_ || !pending_.empty()) part = joined.append(context, 'a').append(pending_).append(part);
  std::string_view ready = part.substr(0, part.size() - (is_last ? 0 : incomplete_tail(part)));
  const bool may_need_context = !is_last && !is_upper_;
  // The Σ is mapped with the rest, since it decides about a Σ before it, and is then taken back.
  const std::size_t undecided =
      may_need_context && ready.ends_with(capital_sigma_bytes) ? capital_sigma_bytes.size() : 0;
  out_.clear();
  (is_upper_ ? append_upper : append_lower)(out_, ready);
  out_.resize(out_.size() - undecided);
  ready.remove_suffix(undecided);
  follows_cased_ = may_need_context && ends_in_cased(ready).value_or(false);
  pending_ = part.substr(ready.size());
  return std::string_view(out_).substr(context);
}

}  // namespace m31::words
