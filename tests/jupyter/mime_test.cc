// What a notebook gets of values: evaluated by a session, as the kernel does.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "jupyter/mime.h"
#include "runtime/session.h"

using namespace m31;
using nlohmann::json;

namespace {

json bundle_of(const std::string& code) {
  const auto session = runtime::Session::make(runtime::make_node({}), {});
  json bundle;
  std::string trouble;
  session->eval("<test>", code, [&](runtime::Event event) {
    if (event.kind == runtime::Event::Kind::value) bundle = jupyter::mime_bundle(event.type, event.value);
    if (event.kind == runtime::Event::Kind::error) trouble += event.text;
    for (const auto& each : event.diagnostics) trouble += syntax::render(each, {});
  });
  CHECK(trouble == "");
  CHECK_NOTHROW(bundle.dump());
  return bundle;
}

std::string plain(const std::string& code) { return bundle_of(code).at("text/plain"); }

}  // namespace

TEST_CASE("a value is the expression that makes it") {
  CHECK(bundle_of("42") == json{{"text/plain", "42"}});
  CHECK(plain("\"a\\tb\"") == "\"a\\tb\"");
  CHECK(plain("\"a\\nb\"") == "a\nb");
  CHECK(plain("[1, 2]") == "[1, 2]");
  CHECK(plain("{name: \"x\", age: 3}") == "{name: \"x\", age: 3}");
  CHECK(plain("x: List[Int] = []\nx") == "[]");
  CHECK(plain("x: Any = [1, \"a\"]\nx") == "[1, \"a\"]");
}

TEST_CASE("days and times are read as people write them") {
  CHECK(plain("time.date(2024, 2, 29)") == "2024-02-29");
  CHECK(plain("[time.at(2024, 2, 29)]") == "[2024-02-29T00:00:00Z]");
  CHECK_THAT(bundle_of("[{day: time.date(2024, 2, 29)}]").at("text/html").get<std::string>(), Catch::Contains(">2024-02-29</td>"));
}

TEST_CASE("rows are a table, aligned and in HTML") {
  const json rows = bundle_of("[{name: \"a<b\", n: 1}, {name: \"c\", n: 20}]");
  CHECK(rows.at("text/plain") == "name   n\na<b    1\nc     20");
  const std::string html = rows.at("text/html");
  CHECK_THAT(html, Catch::StartsWith("<table class=\"m31\">") && Catch::Contains("<th style=\"text-align: left\">name</th>"));
  CHECK_THAT(html, Catch::Contains("<td style=\"text-align: left\">a&lt;b</td><td style=\"text-align: right\">1</td>"));
  CHECK_THAT(bundle_of("[\"k\": 1.5]").at("text/html").get<std::string>(), Catch::Contains(">k</td>") && Catch::Contains("right\">1.5</td>"));
  CHECK_THAT(bundle_of("[(\"k\", 1)]").at("text/html").get<std::string>(), !Catch::Contains("<th"));
  CHECK(!bundle_of("[1, 2]").contains("text/html"));
}

TEST_CASE("rows of an Any are a table, too") {
  const json csv = bundle_of("csv(\"a,b\\n1,x\\n2,y\\n\")");
  CHECK(csv.at("text/plain") == "a  b\n1  x\n2  y");
  CHECK_THAT(csv.at("text/html").get<std::string>(), Catch::Contains("right\">a</th>"));
  const std::string maps = bundle_of("json(\"[{\\\"a\\\": 1}, {\\\"b\\\": \\\"x\\\"}]\")").at("text/html");
  CHECK_THAT(maps, Catch::Contains("right\">a</th>") && Catch::Contains("left\">b</th>") && Catch::Contains("<td style=\"text-align: right\"></td><td style=\"text-align: left\">x</td>"));
}

TEST_CASE("columns keep their names where rows differ") {
  const auto heads = [](const char* code) {
    const json bundle = bundle_of(code);
    const std::string html = bundle.at("text/html"), text = bundle.at("text/plain");
    std::string names;
    for (std::size_t at = html.find("<th "); at != std::string::npos; at = html.find("<th ", at + 1)) {
      const std::size_t begin = html.find('>', at) + 1;
      names += html.substr(begin, html.find('<', begin) - begin) + " ";
    }
    return names + "| " + text.substr(0, text.find('\n'));
  };
  CHECK(heads("[{plant: \"fern\", size: 4}, {plant: \"oak\", size: 2.5}]") == "plant size | plant  size");
  CHECK(heads("[{x: 1, left: None}, {x: 2, left: 5}]") == "x left | x  left");
  CHECK(heads("[{x: 1}, {y: 2, x: 3}, [\"z\": 4]]") == "x y z | x  y  z");
}

TEST_CASE("what is left out is counted") {
  const json rows = bundle_of("[(i, i) for i in 0..12_405]");
  CHECK_THAT(rows.at("text/plain").get<std::string>(), Catch::EndsWith("12,405 rows, 2 columns (20 rows, 2 columns shown)"));
  CHECK_THAT(rows.at("text/html").get<std::string>(), Catch::Contains("<p>12,405 rows"));
  CHECK_THAT(plain("[i for i in 0..1_000_000]"), Catch::Contains("... ") && Catch::EndsWith(" more]"));
  CHECK(plain("[i for i in 0..1_000_000]").size() < 10'000);
  CHECK_THAT(plain("repeat(\"ä\", 1_000_000)"), Catch::EndsWith(" more bytes"));
  CHECK(plain("repeat(\"x\", 1_000_000)").size() < 21'000);
  CHECK(bundle_of("[{text: repeat(\"<\", 100_000)}]").dump().size() < 30'000);
  CHECK_THAT(bundle_of("[[\"k\\(i)\": i for i in 0..40]]").at("text/html").get<std::string>(), !Catch::Contains("<p>"));
  CHECK_THAT(plain("[[\"k\\(i)\": i for i in 0..40]]"), Catch::EndsWith("1 row, 40 columns (1 row, 25 columns shown)"));
}

TEST_CASE("ill-formed text comes as U+FFFD") {
  CHECK(plain("text(b\"a\\xff\")") == "\"a\\xff\"");
  CHECK_THAT(plain("[(text(b\"\\xff\"), 1)]"), Catch::StartsWith("\xef\xbf\xbd  1"));
  CHECK_THAT(bundle_of("[(text(b\"\\xff\"), 1)]").at("text/html").get<std::string>(), Catch::Contains("\xef\xbf\xbd"));
  CHECK(bundle_of("html(raw(text(b\"\\xff\")))").at("text/html") == "\xef\xbf\xbd");
  CHECK_NOTHROW(bundle_of("bar([(text(b\"\\xff\\xf0\"), 1)], title: text(b\"\\xfe\"))").dump());
}

TEST_CASE("a plot is a picture and a drawing") {
  const json plot = bundle_of("bar([\"a\": 2], 4)");
  CHECK(plot.at("text/plain") == "a  ████ 2\n");
  CHECK_THAT(plot.at("image/svg+xml").get<std::string>(), Catch::StartsWith("<svg xmlns=") && Catch::Contains("<title>a: 2</title>"));
  CHECK(bundle_of("x: Any = bar([1])\nx").contains("image/svg+xml"));
  CHECK_THAT(plain("{...bar([1]), kind: \"pie\"}"), Catch::StartsWith("Plot(kind: \"pie\""));
}

TEST_CASE("rich values are what they are") {
  CHECK(bundle_of("markdown(\"*x*\")") == json{{"text/plain", "*x*"}, {"text/markdown", "*x*"}});
  CHECK(bundle_of("latex(\"$x$\")").at("text/latex") == "$x$");
  const json image = bundle_of("image(b\"\\x89PNG\\r\\n\\x1a\\n\")");
  CHECK(image.at("image/png") == "iVBORw0KGgo=");
  CHECK(image.at("text/plain") == "<PNG image, 8 bytes>");
  CHECK(bundle_of("svg(\"<svg/>\")").at("image/svg+xml") == "<svg/>");
  CHECK(bundle_of("vegaLite({mark: \"bar\"})").at("application/vnd.vegalite.v5+json") == json{{"mark", "bar"}});
  CHECK(bundle_of("jsonTree({a: [1, None]})").at("application/json") == json{{"a", {1, nullptr}}});
}

TEST_CASE("a rich value that no maker of the library made does no harm") {
  const auto rich = [](const std::string& mime, const std::string& text) { return bundle_of("Rich(mime: \"" + mime + "\", text: " + text + ", bytes: b\"\", plain: \"p\")"); };
  CHECK(rich("application/json", "\"{not json\"") == json{{"text/plain", "p"}});
  CHECK(rich("application/json", "repeat(\"[\", 1_000_000)") == json{{"text/plain", "p"}});
  CHECK(rich("", "\"x\"") == json{{"text/plain", "p"}});
  CHECK(rich("text/plain", "\"x\"") == json{{"text/plain", "p"}});
  CHECK_THAT(rich("text/html", "repeat(\"x\", 40_000_000)").at("text/plain").get<std::string>(), Catch::Contains("40,000,000 bytes: too large to show"));
}
