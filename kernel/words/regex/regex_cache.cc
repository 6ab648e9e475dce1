#include "kernel/words/regex/regex_cache.h"

#include <re2/re2.h>

#include <list>

#include "kernel/words/regex/regex_syntax.h"

namespace m31::words {

namespace {

struct Kept {
  std::string pattern;
  std::shared_ptr<const Regex> regex;
};

}  // namespace

std::expected<std::shared_ptr<const Regex>, std::string> compiled(std::string_view pattern) {
  thread_local std::list<Kept> kept;                 // the last used first
  for (auto at = kept.begin(); at != kept.end(); ++at) {
    if (at->pattern != pattern) continue;
    if (at != kept.begin()) kept.splice(kept.begin(), kept, at);
    return at->regex;
  }
  if (pattern.size() > pattern_bytes_max)
    return std::unexpected("a regular expression of " + std::to_string(pattern.size()) + " bytes is too long: at most " +
                           std::to_string(pattern_bytes_max) + " bytes are allowed");
  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(pattern_memory_bytes_max);
  auto regex = std::make_shared<const Regex>(separate_alternatives(pattern), options);
  // An error message must quote the pattern as the user wrote it.
  if (!regex->ok()) regex = std::make_shared<const Regex>(std::string(pattern), options);
  if (!regex->ok()) return std::unexpected(regex->error());
  kept.push_front({std::string(pattern), regex});
  if (kept.size() > patterns_kept_max) kept.pop_back();
  return regex;
}

std::unique_ptr<const Regex> for_many_lines(const Regex& regex) {
  static const re2::RE2 ends_of_text(R"(\\[Az]|\(\?\w*-)");
  // A leading ^ is better left to the single lines, where RE2 gives up after a few bytes.
  if (regex.pattern().starts_with('^') || re2::RE2::PartialMatch(regex.pattern(), ends_of_text)) return nullptr;
  re2::RE2::Options options = regex.options();
  options.set_never_nl(true);
  auto many = std::make_unique<const Regex>("(?m)" + regex.pattern(), options);
  return many->ok() ? std::move(many) : nullptr;
}

}  // namespace m31::words
