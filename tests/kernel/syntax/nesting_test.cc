// Whatever nests ten thousand deep gets one error, and no walk of what was accepted is too deep.
#include <catch2/catch.hpp>

#include "kernel/syntax/fingerprint.h"
#include "kernel/syntax/printer.h"
#include "tests/kernel/syntax/programs.h"

using namespace m31::syntax;
using namespace m31::syntax::testing;

namespace {

std::string nested(unsigned count, std::string_view text) {
  std::string out;
  for (; count; --count) out += text;
  return out;
}

std::string stairs(unsigned count) {
  std::string out;
  for (unsigned i = 0; i < count; ++i) out += std::string(i, ' ') + "if a:\n";
  return out + std::string(count, ' ') + "b\n";
}

unsigned height_of(const Node& node) {
  unsigned height = 0;
  for (const Node* kid : node.kids) height = std::max(height, height_of(*kid));
  return height + 1;
}

}  // namespace

TEST_CASE("ten thousand levels of anything are one clear error") {
  constexpr unsigned n = 10000;
  const std::string deep[] = {
      nested(n, "(") + nested(n, ")"),
      nested(n, "("),
      nested(n, "[") + nested(n, "]"),
      nested(n, "{a: ") + "1" + nested(n, "}"),
      nested(n, "f(") + nested(n, ")"),
      nested(n, "\"\\(") + "x" + nested(n, ")\""),
      nested(n, "-") + "x",
      nested(n, "not ") + "x",
      nested(n, "move ") + "x",
      nested(n, "return ") + "x",
      nested(n, "x => ") + "x",
      nested(n, "if a: ") + "x",
      nested(n, "match a: b => ") + "x",
      nested(n, "try: ") + "x",
      nested(n, "a ** ") + "b",
      nested(n, "a ?? ") + "b",
      nested(n, "a + ") + "b",
      nested(n, "a | ") + "b",
      "a" + nested(n, ".b"),
      "a" + nested(n, "()"),
      "a" + nested(n, "[0]"),
      "a" + nested(n, "? "),
      "if a: b\n" + nested(n, "elif c: d\n"),
      "match x: " + nested(n, "(") + "y" + nested(n, ")") + " => z",
      "x: " + nested(n, "fn() -> ") + "Int = 3",
      "x: " + nested(n, "List[") + "Int" + nested(n, "]") + " = 3",
      "x: Int" + nested(n, "?") + " = 3",
      stairs(n / 10),
  };
  for (const std::string& text : deep) {
    INFO(text.substr(0, 40));
    Parsed parsed = parse_text(text);
    REQUIRE(parsed.diagnostics.size() == 1);
    CHECK(!is_incomplete(text));
    std::string message = parsed.diagnostics[0].message;
    INFO(message);
    CHECK((message.find("levels deep") != std::string::npos || message.find("nested operations") != std::string::npos));
  }
}

TEST_CASE("long is not deep") {
  const std::string flat[] = {
      nested(100000, "x = 1\n"),
      "[" + nested(100000, "1, ") + "]",
      "a" + nested(10000, " < b"),
      "match x: 1 => a" + nested(10000, "; 1 => a"),
      "t = 1" + nested(10000, ", 1"),
      "\"" + nested(10000, "a \\(b) ") + "\"",
  };
  for (const std::string& text : flat) {
    INFO(text.substr(0, 40));
    CHECK(parse_text(text).ok());
  }
}

TEST_CASE("the deepest accepted programs can be walked") {
  const std::string deep[] = {
      nested(nesting_max - 1, "(") + "x" + nested(nesting_max - 1, ")"),
      nested(nesting_max - 1, "[") + "x" + nested(nesting_max - 1, "]"),
      nested(300, "if a: ") + "x",
      nested(height_max - 10, "a + ") + "b",
      stairs(300),
  };
  for (const std::string& text : deep) {
    INFO(text.substr(0, 40));
    Parsed parsed = parse_text(text);
    REQUIRE(parsed.ok());
    const Node& root = *parsed.tree->root;
    CHECK(height_of(root) <= height_max);
    CHECK(!dump(root).empty());
    CHECK(!print(root).empty());
    auto decoded = decode(encode(root));
    REQUIRE(decoded.has_value());
    CHECK(fingerprint(root) == fingerprint(*(*decoded)->root));
  }
}

TEST_CASE("a compact form that nests too deep, or claims too much, is refused") {
  Parsed parsed = parse_text(nested(height_max - 10, "a + ") + "b");
  REQUIRE(parsed.ok());
  std::string bytes = encode(*parsed.tree->root);
  std::size_t at = bytes.find(static_cast<char>(Kind::binary), 8);
  REQUIRE(at != std::string::npos);
  std::string deeper = bytes.substr(0, at);
  for (int i = 0; i < 100000; ++i) deeper += std::string{static_cast<char>(Kind::binary), bytes[at + 1]};
  CHECK(!decode(deeper).has_value());

  std::string claims{'M', 1, 0};
  for (int i = 0; i < 500; ++i) claims += std::string{static_cast<char>(Kind::tuple), '\xff', '\xff', '\x03'};
  claims += std::string(70000, '\0');
  CHECK(!decode(claims).has_value());
  CHECK(!decode("").has_value());
  CHECK(!decode("M").has_value());
  CHECK(decode("M\x02").error() == "the syntax tree has an unsupported version");
  CHECK(!decode(std::string("M\1\xff\xff\xff\xff\xff\xff\xff\xff\xff\x7f", 12)).has_value());
  CHECK(!decode(bytes + "x").has_value());
}
