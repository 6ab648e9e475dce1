// trace and profile: what they print, beside the value that they give.
#include <catch2/catch.hpp>

#include "tests/runtime/conversation.h"

using namespace m31::runtime;

TEST_CASE("a trace tells times unless it is told not to", "[tracing]") {
  auto c = Conversation::alone();
  CHECK(c.eval("fn f(n: Int) -> Int: n + 1\ntrace(() => f(1))") == Outcome::ok);
  CHECK(c.value == "2");
  CHECK_THAT(c.output, Catch::StartsWith("f(n: 1) = 2  (") && Catch::EndsWith(" µs)\n"));
}

TEST_CASE("at a prompt an expression is traced as it stands, with the names of the session", "[tracing]") {
  auto c = Conversation::alone({}, {.interactive = true});
  CHECK(c.eval("fn f(n: Int) -> Int: n + 1\nx = 4") == Outcome::ok);
  CHECK(c.eval(":trace f(x) * 2") == Outcome::ok);
  CHECK(c.value == "10");
  CHECK_THAT(c.output, Catch::StartsWith("f(n: 4) = 5  ("));
  CHECK(c.eval(":profile f(x)") == Outcome::ok);
  CHECK(c.value == "5");
  CHECK(c.eval(":trace") == Outcome::ill_typed);
  CHECK_THAT(c.diagnostics, Catch::Contains("`:trace` takes one expression"));
}

TEST_CASE("a long trace is cut, and says so", "[tracing]") {
  auto c = Conversation::alone();
  CHECK(c.eval("fn f(n: Int) -> Int: n\nfn many(n: Int):\n  for i in 0..n: f(i)\ntrace(() => many(20_000), times: False)") == Outcome::ok);
  CHECK_THAT(c.output, Catch::Contains("\nand ") && Catch::EndsWith(" calls and messages more\n"));
  CHECK(c.output.size() < 1'000'000);
}

TEST_CASE("a profile names the functions in which time was spent, and those they were called by", "[tracing]") {
  auto c = Conversation::alone();
  CHECK(c.eval("fn slow(n: Int) -> Int:\n"
               "  total = 0\n"
               "  for i in 0..n: total += i % 7\n"
               "  total\n"
               "fn outer(n: Int) -> Int:\n"
               "  x = 0\n"
               "  for i in 0..n: x += slow(20_000)\n"
               "  x\n"
               "profile(() => outer(20))") == Outcome::ok);
  CHECK(c.value == "1199940");
  const std::string table = c.output;
  CHECK_THAT(table, Catch::StartsWith("function") && Catch::Contains("slow") && Catch::Contains("outer") && Catch::Contains("<test>:1"));
  CHECK(table.find("slow") < table.find("outer"));
}

TEST_CASE("what a fibril spends while it is profiled counts, too", "[tracing]") {
  auto c = Conversation::alone();
  CHECK(c.eval("fn work(n: Int) -> Int:\n"
               "  total = 0\n"
               "  for i in 0..n: total += i % 7\n"
               "  total\n"
               "fn all(n: Int): sys.gather([sys.spawn(work, [200_000]) for _ in 0..n]) | sum\n"
               "profile(() => all(3))") == Outcome::ok);
  CHECK(c.value == "1799982");
  CHECK_THAT(c.output, Catch::Contains("work"));
}
