// Completion and inspection in a session, also while a cell runs.
#include <catch2/catch.hpp>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <thread>

#include "tests/runtime/conversation.h"

using namespace m31::runtime;
using m31::assist::Suggestion;

namespace {

Suggestion suggested(Conversation& c, std::string_view text, std::string_view name) {
  for (const Suggestion& each : c.session->complete(text, static_cast<std::uint32_t>(text.size())).items)
    if (each.text == name) return each;
  return {};
}

}  // namespace

TEST_CASE("a session completes what its cells have defined", "[assist]") {
  auto c = Conversation::alone({}, {.interactive = true});
  REQUIRE(c.eval("## Adds one.\nfn increased(n: Int): n + 1\nnumbers = [1, 2]\npoint = {x: 1.5}") == Outcome::ok);
  CHECK(suggested(c, "incr", "increased").doc == "Adds one.");
  CHECK(suggested(c, "numbers | ma", "map").kind == "function");
  CHECK(suggested(c, "point.", "x").signature == "Float");
  CHECK(suggested(c, "y = point.x\ny.", "floor").kind == "method");
  CHECK(c.session->inspect("increased(1)", 3, 0) == "increased(n: Int)\n\nAdds one.\n");
  CHECK_THAT(*c.session->inspect("increased(1)", 3, 1), Catch::Contains("n + 1"));
  CHECK(c.session->inspect("nothing", 3, 1) == std::nullopt);
  REQUIRE(c.eval("numbers = \"text\"") == Outcome::ok);
  CHECK(suggested(c, "num", "numbers").signature == "String");
  CHECK(c.eval("numbers | upper") == Outcome::ok);
  CHECK(c.value == "\"TEXT\"");
}

TEST_CASE("in a sandbox its own functions are completed", "[assist]") {
  auto c = Conversation::alone({}, {.interactive = true});
  REQUIRE(c.eval("fn lookup(s: String) -> Int: len(s)\nbox = sandbox({print, findOut: lookup})") == Outcome::ok);
  REQUIRE(c.eval(":enter box") == Outcome::ok);
  CHECK_FALSE(suggested(c, "fi", "findOut").text.empty());
  CHECK(c.eval(":exit") == Outcome::ok);
}

TEST_CASE("completion while a cell runs in another thread", "[assist]") {
  auto c = Conversation::alone({}, {.interactive = true});
  REQUIRE(c.eval("numbers = [1, 2]") == Outcome::ok);
  std::atomic<bool> ends{false};
  Outcome outcome = Outcome::ok;
  std::thread running([&] {
    outcome = c.session->eval("<cell>", "xs = [n * n for n in 0..10]\nwhile True: None", [](Event) {});
    ends = true;
  });
  while (suggested(c, "xs.", "map").text.empty() || suggested(c, "x", "xs").text.empty()) std::this_thread::yield();   // until it is checked
  for (int i = 0; i < 20; ++i) {
    CHECK(suggested(c, "numbers.", "map").kind == "method");
    CHECK(suggested(c, "n = numbers | map(x => x.", "abs").kind == "method");
    CHECK(c.session->inspect("numbers", 2, i % 2).has_value());
    CHECK_FALSE(c.session->names().empty());
  }
  CHECK_FALSE(ends.load());
  c.session->interrupt();
  running.join();
  CHECK(outcome == Outcome::interrupted);
}

TEST_CASE("completion while cells are checked, run and make fibrils", "[assist]") {
  auto c = Conversation::alone({}, {.interactive = true});
  std::atomic<bool> ends{false};
  std::thread asking([&] {
    for (std::uint32_t i = 0; !ends.load(); ++i) {
      const std::string text = "v" + std::to_string(i % 7) + " = [" + std::to_string(i % 5) + "]\nv" + std::to_string(i % 7) + ".";
      c.session->complete(text, static_cast<std::uint32_t>(text.size()));
      c.session->inspect("work", 2, 1);
    }
  });
  for (int i = 0; i < 10; ++i) {
    const std::string n = std::to_string(i);
    CHECK(c.eval("fn work(n: Int): [x * x for x in 0..n] | sum\nfs_" + n + " = [sys.spawn(work, [20]) for _ in 0..4]\nsys.gather(fs_" + n + ") | sum") == Outcome::ok);
    CHECK(c.value == "9880");
    CHECK(c.eval("x" + n + " = " + (i % 2 ? "\"a\"" : "1.5") + "\n:bytecode work") == Outcome::ok);
  }
  ends = true;
  asking.join();
}
