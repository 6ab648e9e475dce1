#include "kernel/words/regex/regex_search.h"

#include <re2/re2.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "kernel/words/regex/regex_cache.h"

namespace m31::words {
namespace {

using re2::RE2;
using re2::StringPiece;

// Bytes times the size of the pattern's program: RE2 takes 10 ms at most for that, in whichever way.
constexpr std::size_t easy_work_max = 1 << 20;
// How often the automata may start over in one search. Each time takes 10 ms or more.
constexpr int resets_max = 8;

// The hooks throw this through RE2, whose header does not promise to survive that. Test it again with each new version of RE2.
struct TooHard {};
thread_local int resets_left = 0;                    // 0: RE2 may take as long as it likes

void on_reset(const re2::hooks::DFAStateCacheReset&) {
  if (resets_left > 0 && --resets_left == 0) throw TooHard();
}
void on_failure(const re2::hooks::DFASearchFailure&) {
  if (std::exchange(resets_left, 0) > 0) throw TooHard();
}
[[maybe_unused]] const bool has_hooks = [] {
  re2::hooks::SetDFAStateCacheResetHook(on_reset);
  re2::hooks::SetDFASearchFailureHook(on_failure);
  return true;
}();

RegexFound match(const RE2& regex, std::string_view text, std::size_t from, std::size_t to, RE2::Anchor anchor, std::span<StringPiece> groups) {
  const bool found = regex.Match({text.data(), text.size()}, from, to, anchor, groups.data(), static_cast<int>(groups.size()));
  return found ? RegexFound::yes : RegexFound::no;
}

// The automata find the match, and only that part of the text is then searched for the groups.
RegexFound match_within_limit(const Regex& regex, std::string_view text, std::size_t at, std::span<StringPiece> groups) try {
  const auto size = static_cast<std::size_t>(regex.ProgramSize());
  resets_left = (text.size() - at) * size > regex_work_max ? resets_max : 0;
  const RegexFound found = match(regex, text, at, text.size(), RE2::UNANCHORED, groups.first(std::min<std::size_t>(groups.size(), 1)));
  resets_left = 0;
  if (found == RegexFound::no || groups.size() <= 1) return found;
  const auto begin = static_cast<std::size_t>(groups[0].data() - text.data()), end = begin + groups[0].size();
  if ((end - begin) * size > regex_work_max) return RegexFound::too_hard;
  // With what `^`, `$` and `\b` see around it, and no more: RE2 is quicker on a short text.
  const std::size_t before = begin > 0, behind = end < text.size();
  return match(regex, text.substr(begin - before, before + end - begin + behind), before, before + end - begin, RE2::ANCHOR_BOTH, groups);
} catch (const TooHard&) {
  return RegexFound::too_hard;
}

}  // namespace

RegexFound search_regex(const Regex& regex, std::string_view text, std::size_t at, std::span<StringPiece> groups, std::size_t& worked) {
  if ((text.size() - at) * static_cast<std::size_t>(regex.ProgramSize()) > easy_work_max) {
    const auto began = std::chrono::steady_clock::now();
    const RegexFound found = match_within_limit(regex, text, at, groups);
    worked += static_cast<std::size_t>((std::chrono::steady_clock::now() - began) / std::chrono::nanoseconds(1));
    return found;
  }
  if (!regex.simple) return match(regex, text, at, text.size(), RE2::UNANCHORED, groups);
  const std::string_view found = regex.simple->find_in(text.substr(at));
  if (!groups.empty()) groups[0] = {found.data(), found.size()};
  return found.empty() ? RegexFound::no : RegexFound::yes;
}

}  // namespace m31::words
