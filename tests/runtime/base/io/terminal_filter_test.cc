#include "runtime/base/io/terminal_filter.h"

#include <catch2/catch.hpp>

TEST_CASE("a terminal gets the same text however it is divided") {
  const std::pair<std::string_view, std::string> cases[] = {
      {"a\tb\r\nc\rd\n\n", "a\tb\nc\nd\n\n"},
      {"\x1b[1;38:5:9m\x1b[Kx\x1b[m", "\x1b[1;38:5:9mx\x1b[m"},
      {"\x1b[2J\x1b[>4;2m\x1bm\b", R"(\u{1b}[2J\u{1b}[>4;2m\u{1b}m\u{08})"},
      {"\x1b\x1b[0m\x1b[3", "\\u{1b}\x1b[0m\\u{1b}[3"},
      {"ě€😀\xc2\x9b\x9b", R"(ě€😀\u{9b}\u{9b})"},
  };
  for (const auto& [text, expected] : cases)
    for (std::size_t step = 1; step <= text.size(); ++step) {
      m31::runtime::TerminalFilter filter;
      std::string shown;
      for (std::size_t at = 0; at < text.size(); at += step) filter.add(text.substr(at, step), shown);
      filter.add({}, shown, true);
      CHECK(shown == expected);
    }
}
