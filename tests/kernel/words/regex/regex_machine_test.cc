#include "kernel/words/regex/regex_machine.h"

#include <re2/re2.h>

#include <catch2/catch.hpp>
#include <random>
#include <string>

#include "kernel/words/regex/regex_cache.h"
#include "kernel/words/regex/regex_search.h"
#include "kernel/words/regex/regex_syntax.h"
#include "tests/support/seed.h"

namespace words = m31::words;

namespace {

// Patterns as people write them, and worse; but no repeated part can be empty, for there RE2 may go on (regex_machine.h).
struct Patterns {
  std::mt19937_64 random;

  template <std::size_t size>
  std::string one_of(const char* const (&all)[size]) {
    return all[random() % size];
  }
  std::string character() {
    return one_of({"a", "b", "ä", "K", ".", "[ab]", "[^a]", "[]a]", "[[:alpha:]]", "[^[:^word:]b]", "\\x61", "\\x{e4}", "\\pL", "\\p{Lu}", "\\PL",
                   "\\d", "\\w", "\\n", "\\.", "\\101", "\\Qa.\\E", "[\\]\\x62]", "{", "(?:(?i)b)", "(?i:k)",
                   "(?i:a)", "[Aa]", "[kK]", "[sS]", "(?i:s)", "k", "[a-z]", "[|]", "\\|", "\\Q|\\E", "[+-[:a:]", "[\\d-[:upper:]]"});
  }
  std::string alternatives(int depth) {
    std::string text = sequence(depth);
    while (random() % 3 == 0) text += "|" + sequence(depth);
    return text;
  }
  std::string sequence(int depth) {
    std::string text = character();
    for (std::uint64_t n = random() % 4; n > 0; --n) {
      if (random() % 6 == 0) {
        text += one_of({"\\b", "^", "$", "\\A", "\\z", "(?i)", "(?s)", "(?m)", "(?U)"});
        continue;
      }
      text += depth > 0 && random() % 3 == 0 ? one_of({"(", "(?:", "(?i:", "(?s-i:", "(?U:", "(?m:"}) + alternatives(depth - 1) + ")" : character();
      if (random() % 2) text += one_of({"*", "+", "?", "*?", "+?", "??", "{2}", "{0,2}", "{1,}?", "{0}"});
    }
    return text;
  }
};

using Spans = std::vector<std::pair<std::ptrdiff_t, std::size_t>>;

}  // namespace

TEST_CASE("a regular expression finds the same, whoever looks") {
  const std::uint64_t seed = m31::tests::seed();
  Patterns patterns{std::mt19937_64(seed)};
  for (std::size_t compared = 0; compared < m31::tests::rounds(2000);) {
    const std::string pattern = patterns.alternatives(2);
    const auto compiled = words::compiled(pattern);
    if (!compiled) continue;                        // {2}{2} and the like
    const re2::RE2& regex = **compiled;
    ++compared;
    auto program = words::make_regex_program(pattern);
    INFO("seed " << seed << ", pattern " << pattern);
    REQUIRE(program);
    words::RegexMachine machine(std::move(program));
    for (int i = 0; i < 4; ++i) {
      std::string text;
      for (std::uint64_t n = patterns.random() % 9; n > 0; --n)
        text += patterns.one_of({"a", "b", "a", "b", "ä", "k", "K", "\n", "A", "_", " ", "1", "\u212a", ".", "B", "s", "S", "\u017f", "|", "]", "("});
      std::vector<re2::StringPiece> groups(static_cast<std::size_t>(regex.NumberOfCapturingGroups()) + 1);
      const bool found = regex.Match(text, 0, text.size(), re2::RE2::UNANCHORED, groups.data(), static_cast<int>(groups.size()));
      REQUIRE(machine.begin(0, groups.size()));
      while (!machine.run(text)) continue;
      INFO("text " << text);
      REQUIRE(machine.has_match() == found);
      for (std::size_t g = 0; found && g < groups.size(); ++g) {
        INFO("group " << g);
        const std::size_t begin = machine.marks()[2 * g], end = machine.marks()[2 * g + 1];
        REQUIRE((end != words::RegexMachine::nowhere) == (groups[g].data() != nullptr));
        if (end != words::RegexMachine::nowhere) REQUIRE(text.substr(begin, end - begin) == std::string(groups[g]));
        if (end != words::RegexMachine::nowhere) REQUIRE(text.data() + begin == groups[g].data());
      }
    }
  }
}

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
  words::RegexMachine machine(words::make_regex_program((*regex)->pattern()));
  REQUIRE(machine.begin(0, 0));
  while (!machine.run(text)) continue;
  CHECK(machine.has_match() == matches);
}

TEST_CASE("a wrong pattern is refused with the message for the pattern as it was written") {
  Patterns pieces{std::mt19937_64(m31::tests::seed())};
  re2::RE2::Options options;
  options.set_log_errors(false);
  for (std::size_t round = 0; round < m31::tests::rounds(4000); ++round) {
    std::string pattern;
    for (std::uint64_t n = pieces.random() % 10; n > 0; --n)
      pattern += pieces.one_of({"|", "|", "[", "]", "[:", ":]", "-", "^", "(", "(?", "i", ":", ")", "\\", "x", "p", "Q", "E", "{", "}", "1", "*", "ä", "\xc3"});
    CAPTURE(pattern);
    const re2::RE2 as_written(pattern, options);
    const auto regex = words::compiled(pattern);
    REQUIRE((regex ? "" : regex.error()) == as_written.error());
    // The pattern as written must not have been used as a fallback.
    if (regex) REQUIRE((*regex)->pattern() == words::separate_alternatives(pattern));
  }
}

TEST_CASE("a search that is hard for automata stops often, and finds what is there") {
  std::mt19937_64 random(1);
  std::string text;
  for (int i = 0; i < 300'000; ++i) text += "ab"[random() % 2];
  text += "\na" + std::string(20, 'b') + "c";
  const words::Regex regex("(a).{20}(c)");
  words::RegexSearch search;
  re2::StringPiece groups[3];
  int stops = 0;
  words::RegexSearch::Found found;
  for (std::string moved; (found = search.next(regex, text, 0, groups)) == words::RegexSearch::Found::again; ++stops) {
    moved = text;                                   // as a collection may move it
    std::swap(text, moved);
  }
  REQUIRE(found == words::RegexSearch::Found::yes);
  REQUIRE(stops > 100);
  REQUIRE(groups[0].data() == text.data() + 300'001);
  REQUIRE(groups[0].size() == 22);
  REQUIRE(groups[2] == "c");
}

TEST_CASE("what no program is made for is said, not tried") {
  REQUIRE_FALSE(words::make_regex_program("a\\C"));
  REQUIRE_FALSE(words::make_regex_program(std::string(20'000, '(') + std::string(20'000, ')')));
}
