#include "kernel/words/regex/regex_search.h"

#include <re2/re2.h>

#include <catch2/catch.hpp>
#include <random>
#include <string>

#include "kernel/words/regex/regex_cache.h"
#include "kernel/words/regex/regex_syntax.h"
#include "tests/support/seed.h"

namespace words = m31::words;

namespace {

struct Patterns {
  std::mt19937_64 random;

  template <std::size_t size>
  std::string one_of(const char* const (&all)[size]) {
    return all[random() % size];
  }
};

std::string random_letters(std::size_t count) {
  std::mt19937_64 random(1);
  std::string text;
  while (text.size() < count) text += "ab"[random() % 2];
  return text;
}

words::RegexFound search(const std::string& pattern, std::string_view text, std::span<re2::StringPiece> groups = {}) {
  std::size_t worked = 0;
  return words::search_regex(*words::compiled(pattern).value(), text, 0, groups, worked);
}

}  // namespace

TEST_CASE("alternatives of one letter match the cases that they name, and no others") {
  const auto [pattern, text, matches] = GENERATE(table<std::string, std::string, bool>({
      {"[]a](?i)(?s)|\\101|(?i:k)$", "bä\u212aA", true},
      {"a|(?i:a)", "A", true},
      {"[a-z]|[Aa]", "A", true},
      {"^x(?:[ab]|(?i)b)$", "xB", true},
      {"xy|x[Yy]", "xY", true},
      {"(?:n|y)|[Yy]", "Y", true},
      {"(?i:k)|1", "\u212a", true},
      {"[Kk]|1", "\u212a", false},
      {"1|[sS]", "\u017f", false},
      {"[|]|\\||\\Q|\\E", "(?:)", false},
      {"^[+-[:a:]|b]$", "a", true},
  }));
  CAPTURE(pattern, text);
  const auto regex = words::compiled(pattern);
  REQUIRE(regex);
  CHECK(re2::RE2::PartialMatch(text, **regex) == matches);
}

TEST_CASE("a wrong pattern is refused with the message for the pattern as it was written") {
  Patterns pieces{std::mt19937_64(m31::tests::seed())};
  re2::RE2::Options options;
  options.set_log_errors(false);
  for (std::size_t round = 0; round < m31::tests::rounds(4000); ++round) {
    std::string pattern;
    for (std::uint64_t n = pieces.random() % 10; n > 0; --n)
      pattern += pieces.one_of({"|", "|",  "[", "]", "[:", ":]", "-", "^", "(", "(?", "i", ":",
                                ")", "\\", "x", "p", "Q",  "E",  "{", "}", "1", "*",  "ä", "\xc3"});
    CAPTURE(pattern);
    const re2::RE2 as_written(pattern, options);
    const auto regex = words::compiled(pattern);
    REQUIRE((regex ? "" : regex.error()) == as_written.error());
    // The pattern as written must not have been used as a fallback.
    if (regex) REQUIRE((*regex)->pattern() == words::separate_alternatives(pattern));
  }
}

TEST_CASE("a search that is hard for automata finds what is there, or is refused if the text is too long") {
  const std::string end = "\na" + std::string(20, 'b') + "c", text = random_letters(300'000) + end;
  re2::StringPiece groups[3];
  REQUIRE(search("(a).{20}(c)", text, groups) == words::RegexFound::yes);
  CHECK(groups[0].data() == text.data() + 300'001);
  CHECK(groups[0].size() == 22);
  CHECK(groups[2] == "c");
  CHECK(search("(a).{20}(c)", random_letters(5'000'000) + end, groups) == words::RegexFound::too_hard);
  CHECK(search("(a).{20}(c)", end, groups) == words::RegexFound::yes);
}

TEST_CASE("an ordinary pattern searches a whole file, and a large one a line") {
  const std::string file = random_letters(30'000'000) + " jo@example.org";
  re2::StringPiece groups[3];
  REQUIRE(search(R"( (\pL+)@([\w.]{1,60}))", file, groups) == words::RegexFound::yes);
  CHECK(groups[2] == "example.org");
  std::string names = "first";
  for (int i = 0; i < 5000; ++i) names += "|n" + std::to_string(i * 7919) + "x";
  CHECK(search(names, random_letters(5000) + "n15838x") == words::RegexFound::yes);
}
