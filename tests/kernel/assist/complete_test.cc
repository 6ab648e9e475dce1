// Completion and inspection of texts that are being written.
#include <catch2/catch.hpp>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <random>
#include <sstream>

#include "kernel/assist/assist.h"
#include "kernel/assist/place.h"
#include "tests/support/corpus.h"
#include "tests/support/places.h"
#include "tests/support/seed.h"

using namespace m31;
using assist::Suggestion;
using assist::Suggestions;

namespace {

struct Writing {                           // a session in which some cells have been
  types::Program program;
  types::Environment environment;
  assist::Assistant assistant{program};

  Writing() {
    environment.capabilities = {"clock", "db", "fs", "host", "http", "net", "print", "random", "sh", "stdin", "sys"};
    environment.at_prompt = true;
    cell("type Point = {x: Float, y: Float}\n"
         "type Shape = Circle(r: Float) | Dot()\n"
         "## Doubles. Not more than that.\n"
         "fn twice(n: Int, by = 2) -> Int: n * by\n"
         "fn whatever(a): a\n"
         "point = Point(x: 1.0, y: 2.0)\n"
         "maybe: Point? = point\n"
         "numbers = [1, 2, 3]\n"
         "rows = [{name: \"a\", size: 1}]\n"
         "text = \"to be\"\n");
  }
  void cell(const std::string& text) {
    const auto checked = program.check(std::make_shared<const syntax::Source>("cell", text), environment);
    for (const auto& each : checked.diagnostics) UNSCOPED_INFO(syntax::render(each, {}));
    REQUIRE(checked.ok());
    assistant.forget();
  }
  // At the `@` of a text.
  Suggestions at(std::string text) {
    const auto offset = static_cast<std::uint32_t>(text.find('@'));
    return assistant.complete(text.erase(offset, 1), offset, environment);
  }
  std::vector<std::string> names(const std::string& text) {
    std::vector<std::string> all;
    for (const Suggestion& each : at(text).items) all.push_back(each.text);
    return all;
  }
  Suggestion one(const std::string& text, std::string_view name) {
    for (const Suggestion& each : at(text).items)
      if (each.text == name) return each;
    return {};
  }
  std::string inspected(std::string text, int detail = 0) {
    const auto offset = static_cast<std::uint32_t>(text.find('@'));
    const auto found = assistant.inspect(text.erase(offset, 1), offset, detail, environment);
    return found ? found->text : std::string();
  }
};

bool has(const std::vector<std::string>& names, std::string_view name) { return std::ranges::find(names, name) != names.end(); }
bool before(const std::vector<std::string>& names, std::string_view first, std::string_view second) {
  return std::ranges::find(names, first) < std::ranges::find(names, second);
}

using Names = std::vector<std::string>;

}  // namespace

TEST_CASE("names of the session, the library and the language, those of the session first", "[assist]") {
  Writing w;
  CHECK(w.one("tw@", "twice").signature == "twice(n: Int, by = 2) -> Int");
  CHECK(w.one("tw@", "twice").doc == "Doubles.");
  CHECK(w.one("tw@", "twice").kind == "function");
  CHECK(w.one("num@", "numbers").signature == "List[Int]");
  CHECK(w.one("num@", "numbers").kind == "variable");
  CHECK(w.one("Poi@", "Point").kind == "type");
  CHECK(w.one("whi@", "while").kind == "keyword");
  CHECK(w.one("ti@", "time").kind == "module");
  CHECK(has(w.names("pri@"), "print"));
  CHECK(before(w.names("t@"), "text", "trim"));
  const Suggestions found = w.at("x = tw@ice(1)");
  CHECK(found.begin == 4);
  CHECK(found.end == 6);
  CHECK(w.at("@").items.size() == assist::suggestions_max);
  CHECK(w.names("TWI@") == Names{"twice"});             // letter case aside
}

TEST_CASE("names bound in the text itself, whether it parses or not", "[assist]") {
  Writing w;
  CHECK(w.one("count = 5\nprint(cou@", "count").signature == "Int");
  CHECK(w.one("total = [1] | sum\nto@", "total").signature == "Int");
  CHECK(has(w.names("fn f(firm: Int, second = 2):\n  fi@"), "firm"));
  CHECK(w.one("fn f(firm: Int, second = 2):\n  sec@", "second").signature == "Int");
  CHECK_FALSE(has(w.names("fn f(firm: Int):\n  firm\nfi@"), "firm"));
  CHECK(w.one("fn firmly(a: Int) -> Int: a\nfirm@", "firmly").signature == "firmly(a: Int) -> Int");
  CHECK(has(w.names("for each in numbers:\n  ea@"), "each"));
  CHECK(has(w.names("numbers | map(number => num@"), "number"));
  CHECK(has(w.names("alpha, alter = (1, 2)\n((( al@"), "alter"));
  CHECK(has(w.names("longer = )\nlon@"), "longer"));
  CHECK(has(w.names("type Planet = {size: Int}\nPla@"), "Planet"));
  CHECK(w.names("fn tw@").empty());                     // a new name
}

TEST_CASE("behind a dot: fields, then what takes the value", "[assist]") {
  Writing w;
  const Names of_point = w.names("point.@");
  CHECK(of_point[0] == "x");
  CHECK(of_point[1] == "y");
  CHECK_FALSE(has(of_point, "words"));
  CHECK(w.one("point.@", "x").signature == "Float");
  CHECK(w.one("point.@", "x").kind == "field");
  CHECK(w.names("maybe?.@")[0] == "x");
  CHECK(has(w.names("text.@"), "words"));
  CHECK_FALSE(has(w.names("text.@"), "sqrt"));
  CHECK(w.one("text.wo@", "words").kind == "method");
  CHECK(has(w.names("numbers.@"), "map"));
  CHECK(has(w.names("numbers[0].@"), "abs"));
  CHECK(has(w.names("(numbers | map(n => n * 2)).@"), "sortBy"));
  CHECK(has(w.names("x = [1, 2]\ny = x | first\nif y.@"), "abs"));
  CHECK(w.names("fn f(p: Point):\n  q = p\n  q.@")[0] == "x");
  CHECK(w.names("for row in rows: row.@")[0] == "name");
  CHECK(w.names("rows | filter(row => row.si@")[0] == "size");
  CHECK(w.names("print(\"\\(point.@")[0] == "x");
  CHECK(w.names("rows | sortBy(.@")[0] == "name");
  CHECK(has(w.names("nowhere.@"), "map"));              // of what nothing is known, all words
  CHECK(has(w.names("text\n  .tr@"), "trim"));
}

TEST_CASE("behind a module or capability: its members", "[assist]") {
  Writing w;
  CHECK(has(w.names("time.@"), "addDays"));
  CHECK(has(w.names("fs.@"), "search"));
  CHECK(has(w.names("sys.sp@"), "spawn"));
  CHECK(has(w.names("float.@"), "parse"));
  CHECK(w.one("time.add@", "addDays").kind == "function");
  CHECK_FALSE(has(w.names("time.@"), "twice"));
  w.cell("time = [1]");
  CHECK(has(w.names("time.@"), "map"));                 // a value of that name hides the module
}

TEST_CASE("behind a pipe: what takes the value first", "[assist]") {
  Writing w;
  CHECK(before(w.names("numbers | @"), "sum", "point"));
  CHECK(before(w.names("text | @"), "words", "numbers"));
  CHECK(before(w.names("text | words\n  | @"), "freq", "numbers"));
  CHECK(before(w.names("x = text | tr@"), "trim", "try"));
}

TEST_CASE("in a call: the names of its parameters", "[assist]") {
  Writing w;
  CHECK(w.names("twice(@")[0] == "n: ");
  CHECK(w.names("twice(1, @")[0] == "by: ");
  CHECK(w.names("2 | twice(@")[0] == "by: ");
  CHECK(w.one("twice(@", "n: ").kind == "argument");
  CHECK(w.one("twice(@", "n: ").signature == "Int");
  CHECK_FALSE(has(w.names("twice(1 + @"), "by: "));
}

TEST_CASE("nothing in comments, strings and numbers; commands at a line's start", "[assist]") {
  Writing w;
  CHECK(w.names("# tw@").empty());
  CHECK(w.names("\"tw@").empty());
  CHECK(w.names("\"\"\"\ntw@").empty());
  CHECK(w.names("x = 12@").empty());
  CHECK(has(w.names("\"\\(tw@"), "twice"));
  CHECK(has(w.names(":he@"), "help"));
  CHECK(has(w.names("# one\ntw@"), "twice"));
}

TEST_CASE("what is foreseen is not kept", "[assist]") {
  Writing w;
  w.at("numbers = \"text\"\nfn twice(): 1\nnumbers.@");
  CHECK(w.one("num@", "numbers").signature == "List[Int]");
  CHECK(w.one("tw@", "twice").signature == "twice(n: Int, by = 2) -> Int");
  w.cell("print(twice(numbers[0]))");
  w.at("f = x => x + 1\nf(2).@");
  w.cell("f = x => x + 1\nprint(f(2))");
  w.cell("numbers = \"now a text\"");
  CHECK(w.one("num@", "numbers").signature == "String");
}

TEST_CASE("inspection", "[assist]") {
  Writing w;
  CHECK(w.inspected("twi@ce(1)") == "twice(n: Int, by = 2) -> Int\n\nDoubles.\n");
  CHECK_THAT(w.inspected("twice(@1)", 1), Catch::Contains("Not more than that.") && Catch::Contains("n * by"));
  CHECK_THAT(w.inspected("twice(1, @"), Catch::StartsWith("twice(n: Int"));
  CHECK(w.inspected("numbers@") == "numbers: List[Int]\n");
  CHECK_THAT(w.inspected("numbers@", 1), Catch::Contains("takes:") && Catch::Contains(" map"));
  CHECK_THAT(w.inspected("point@"), Catch::Contains(".x: Float"));
  CHECK_THAT(w.inspected("point.x@"), Catch::StartsWith("point.x: Float"));
  CHECK(w.inspected("inside = [1.5]\nins@ide") == "inside: List[Float]\n");
  CHECK_THAT(w.inspected("time.add@Days(x)"), Catch::StartsWith("addDays("));
  CHECK_THAT(w.inspected("tim@e"), Catch::StartsWith("module time"));
  CHECK_THAT(w.inspected("Poi@nt"), Catch::StartsWith("type Point"));
  CHECK_THAT(w.inspected("text | wor@ds"), Catch::StartsWith("words("));
  CHECK(w.inspected("fn later(a: Int) -> Int: a\nlat@er") == "later(a: Int) -> Int\n");
  CHECK(w.inspected("nowhere@").empty());
  CHECK(w.inspected("# twice@").empty());
  CHECK(w.inspected("@").empty());
}

TEST_CASE("an answer comes soon", "[assist][.speed]") {
  Writing w;
  for (const char* text : {"@", "numbers.@", "text | @", "time.@", "point.@", "x = numbers | map(n => n.@"}) {
    const auto began = std::chrono::steady_clock::now();
    w.at(text);
    const double ms = std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - began).count();
    std::printf("%-32s %6.2f ms\n", text, ms);
    CHECK(ms < 50);
  }
}

TEST_CASE("any text and any offset", "[assist]") {
  const std::uint64_t seed = m31::tests::seed();
  CAPTURE(seed);
  std::mt19937 random(seed);
  const auto below = [&](std::size_t n) { return static_cast<std::size_t>(random() % n); };
  tests::Corpus programs;
  for (const auto& file : std::filesystem::recursive_directory_iterator(tests::source_path("tests/lang"))) {
    if (file.path().extension() != ".m31") continue;
    std::ifstream in(file.path());
    std::stringstream all;
    all << in.rdbuf();
    programs.add(all.str());
  }
  REQUIRE(programs.size() > 10);
  Writing w;
#ifdef M31_TORMENT
  const int rounds = 40;
#else
  const int rounds = 400;
#endif
  for (int round = 0; round < rounds; ++round) {
    std::string text;
    if (round % 4 == 0) {
      for (std::size_t i = 0, n = below(60); i < n; ++i) text += static_cast<char>(random());
    } else if (round % 4 == 1) {
      static constexpr std::string_view parts[] = {"(", ")", "[", "]", "{", "}", "\"", "\\(", ".", "?.", "|", " ", "\n", "\n  ", ":", "=>", "=", ",", "'''", "#", "fn ",
                                                   "for ", " in ", "point", "numbers", "x", "é", "😀", "1", "match ", "try", "catch ", "import ", "type ", "if "};
      for (std::size_t i = 0, n = below(30); i < n; ++i) text += parts[below(std::size(parts))];
    } else {
      const std::string& program = programs.pick(random());
      const std::size_t begin = round % 4 == 2 ? 0 : below(program.size());
      text = program.substr(begin, std::min<std::size_t>(below(program.size() - begin + 1), 1500));
    }
    const auto offset = static_cast<std::uint32_t>(round % 3 == 0 ? below(text.size() + 10) : text.size());
    CAPTURE(text, offset);
    const Suggestions found = w.assistant.complete(text, offset, w.environment);
    REQUIRE(found.begin <= found.end);
    REQUIRE(found.end <= text.size());
    REQUIRE(found.end == assist::at_character(text, offset));
    REQUIRE(found.items.size() <= assist::suggestions_max);
    w.assistant.inspect(text, offset, round % 2, w.environment);
    assist::next_indent(text);
    assist::completeness(text);
  }
  CHECK(w.one("tw@", "twice").signature == "twice(n: Int, by = 2) -> Int");
  w.cell("print(twice(numbers[0]))");
}
