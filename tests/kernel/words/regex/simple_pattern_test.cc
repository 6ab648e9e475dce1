#include "kernel/words/regex/simple_pattern.h"

#include <catch2/catch.hpp>
#include <initializer_list>
#include <random>

#include "kernel/words/regex/regex_cache.h"

TEST_CASE("a simple pattern finds what RE2 finds") {
  std::seed_seq seed{31};
  std::mt19937 random(seed);
  const auto some_of = [&](std::initializer_list<const char*> parts, unsigned most) {
    std::string text;
    for (unsigned left = random() % most + 1; left > 0; --left) text += parts.begin()[random() % parts.size()];
    return text;
  };
  for (int compared = 0; compared < 1000;) {
    const std::string pattern =
        some_of({"a", "ä", "d", "s", "w", "\\", "\\", ".", "[", "]", "[a-d", "1]", "+", "^", "-", "?", "|", " "}, 4);
    const auto regex = m31::words::compiled(pattern);
    if (!regex) continue;
    const auto& simple = (*regex)->simple;
    if (!simple) continue;
    const std::string text = some_of({"a", "ä", "d", "1", "\xc3", "\xff", ".", "+", "]", "\\", " ", "\n", "\v"}, 20);
    CAPTURE(pattern, text);
    re2::StringPiece expected;
    const bool is_found = (*regex)->Match(text, 0, text.size(), re2::RE2::UNANCHORED, &expected, 1);
    const std::string_view found = simple->find_in(text);
    REQUIRE(found.empty() != is_found);
    if (is_found) REQUIRE((found.begin() == expected.begin() && found.size() == expected.size()));
    ++compared;
  }
}
