#include "kernel/data/json_extent.h"

#include <catch2/catch.hpp>

#include <random>
#include <string>

#include "kernel/data/json_events.h"
#include "tests/support/seed.h"

namespace data = m31::data;
using Found = data::JsonExtent::Found;

namespace {

struct Ignored final : data::JsonEvents {
  void none() override {}
  void boolean(bool) override {}
  void integer(std::int64_t) override {}
  void real(double) override {}
  void text(std::string_view) override {}
  void begin_object() override {}
  void key(std::string_view) override {}
  void end_object() override {}
  void begin_list() override {}
  void end_list() override {}
};

bool is_json(std::string text) {
  Ignored events;
  return data::read_json(text.data(), text.size(), events).has_value();
}

std::string random_json(std::mt19937_64& random, int levels) {
  static constexpr std::string_view scalars[] = {"1",    "-2.5e3", "true",          "null",
                                                 "\"\"", "\"]}\"", "\"a\\\"{[,:\"", "\"\\\\\""};
  static constexpr std::string_view blanks[] = {"", "", " ", "\n", "\r\n  ", "\t"};
  const auto blank = [&] { return std::string(blanks[random() % std::size(blanks)]); };
  if (levels == 0 || (levels < 4 && random() % 3 == 0)) return std::string(scalars[random() % std::size(scalars)]);
  const bool is_object = random() % 2;
  std::string text = is_object ? "{" : "[";
  const auto count = random() % 4;
  for (std::size_t i = 0; i < count; ++i) {
    if (i) text += ",";
    if (is_object) text += blank() + "\"k\\\\}\"" + blank() + ":";
    text += blank() + random_json(random, levels - 1) + blank();
  }
  return text + blank() + (is_object ? "}" : "]");
}

// Line by line: how many bytes the value takes; nothing when it is open or malformed.
std::size_t extent(const std::string& text) {
  data::JsonExtent extent;
  extent.begin();
  for (std::size_t at = 0; at <= text.size();) {
    const std::size_t end = std::min(text.find('\n', at), text.size());
    std::size_t used = 0;
    const Found found = extent.follow(std::string_view(text).substr(at, end - at), used);
    if (found == Found::whole) return at + used;
    if (found == Found::malformed) return 0;
    at = end + 1;
  }
  return 0;
}

}  // namespace

TEST_CASE("what the parser reads has the extent that is found line by line") {
  const std::uint64_t seed = m31::tests::seed();
  std::mt19937_64 random(seed);
  std::size_t damaged_and_read = 0;
  for (int round = 0; round < 20'000; ++round) {
    std::string text = random_json(random, 4);
    INFO("seed " << seed << " round " << round << " text " << text);
    REQUIRE(is_json(text));
    REQUIRE(extent(text) == text.size());
    REQUIRE(extent(text + " {\"next\": 1}") == text.size());
    static constexpr std::string_view bytes = "{}[],:\"\\ \n1x";
    text[random() % text.size()] = bytes[random() % bytes.size()];
    if ((text[0] != '{' && text[0] != '[') || !is_json(text)) continue;
    REQUIRE(extent(text) == text.find_last_not_of(" \n\r\t") + 1);
    ++damaged_and_read;
  }
  CHECK(damaged_and_read > 1000);
}

TEST_CASE("a text that goes wrong is told in the line where it does") {
  data::JsonExtent extent;
  std::size_t used = 0;
  for (const char* second : {"{\"b\": 1}", "\"b\" 1", "\"open", "]", ",", "b: 1"}) {
    INFO(second);
    extent.begin();
    CHECK(extent.follow("{\"a\": 1,", used) == Found::open);
    CHECK(extent.follow(second, used) == Found::malformed);
  }
  extent.begin();
  CHECK(extent.follow("17", used) == Found::malformed);  // the parser reads it from its line
}
