// What a session tells its face beside the value of a cell: whose words they are, what is shown on the way, and what is said between cells.
#include <catch2/catch.hpp>

#include <algorithm>
#include <chrono>
#include <mutex>
#include <thread>

#include "tests/runtime/conversation.h"
#include "tests/support/waiting.h"

using namespace m31;
using namespace m31::runtime;
using Kind = Event::Kind;

namespace {

struct Heard {
  std::mutex mutex;
  std::vector<Event> events;
  void operator()(Event event) {
    const std::lock_guard lock(mutex);
    events.push_back(std::move(event));
  }
  std::size_t count(Kind kind) {
    const std::lock_guard lock(mutex);
    return static_cast<std::size_t>(std::ranges::count(events, kind, &Event::kind));
  }
  bool waits_for(Kind kind, std::size_t wanted) {
    return m31::tests::eventually([&] { return count(kind) >= wanted; });
  }
};

std::vector<Event> events_of(Session& session, std::string name, std::string code) {
  std::vector<Event> all;
  session.eval(std::move(name), std::move(code), [&](Event event) { all.push_back(std::move(event)); });
  return all;
}

}  // namespace

TEST_CASE("a view comes where it is shown, between what is printed, and names its place and cell") {
  const auto session = Session::make(make_node({}), {.interactive = true});
  const std::vector<Event> all = events_of(*session, "[1]", R"(print("a"); view([1, 2], at: "here"); print("b"); clear(wait: True); 3)");
  REQUIRE(all.size() == 6);
  CHECK(all[0].kind == Kind::output);
  CHECK(all[1].kind == Kind::view);
  CHECK(all[1].text == "here");
  CHECK(data::show(all[1].type, all[1].value) == "[1, 2]");
  CHECK(all[2].text == "b\n");
  CHECK(all[3].kind == Kind::clear);
  CHECK(all[3].done == 1);
  CHECK(all[4].kind == Kind::value);
  for (std::size_t i = 0; i < 4; ++i) CHECK(all[i].cell == "[1]");
}

TEST_CASE("help is a page, not output") {
  const auto session = Session::make(make_node({}), {.interactive = true});
  const std::vector<Event> all = events_of(*session, "[1]", "map?");
  REQUIRE(all.size() == 2);
  CHECK(all[0].kind == Kind::page);
  CHECK(all[0].text.starts_with("map(xs, f)"));
}

TEST_CASE("what fibrils say before they give their results is heard before the cell ends") {
  const auto session = Session::make(make_node({.processors = 4}), {.interactive = true});
  for (int round = 0; round < 5; ++round) {
    const std::vector<Event> all = events_of(*session, "[1]", "fn say(k):\n  for i in 0..100: print(i)\n  k\ndone = sys.gather([spawn say(k) for k in 0..8])");
    CHECK(std::ranges::count(all, Kind::output, &Event::kind) == 800);
    CHECK(all.back().kind == Kind::done);
  }
}

TEST_CASE("between cells a fibril is heard as one of the cell that spawned it, and only `:stop` ends it") {
  Heard between;
  SessionOptions options{.interactive = true};
  options.between_cells = [&](Event event) { between(std::move(event)); };
  const auto session = Session::make(make_node({}), std::move(options));
  events_of(*session, "[1]", R"(kept = 5; sys.spawn(() => (while True: (sys.sleep(5ms); print("late"))), []); None)");
  REQUIRE(between.waits_for(Kind::output, 3));
  {
    const std::lock_guard lock(between.mutex);
    for (const Event& each : between.events) CHECK(each.cell == "[1]");
  }
  CHECK(m31::tests::eventually([&] {
    const std::vector<Event> during = events_of(*session, "[2]", "sys.sleep(10ms)");
    return std::ranges::any_of(during, [](const Event& each) { return each.kind == Kind::output && each.cell == "[1]"; });
  }));
  const auto value_of = [&](const std::string& name) {
    const std::vector<Event> last = events_of(*session, name, "[kept, len(sys.fibrils())]");
    const auto value = std::ranges::find(last, Kind::value, &Event::kind);
    REQUIRE(value != last.end());
    return data::show(value->type, value->value);
  };
  session->interrupt();
  CHECK(value_of("[3]") == "[5, 2]");
  events_of(*session, "[4]", ":stop");
  CHECK(value_of("[5]") == "[5, 1]");
}

TEST_CASE("the last word of the last fibril is heard, wherever it runs") {
  Heard between;
  SessionOptions options{.interactive = true};
  options.between_cells = [&](Event event) { between(std::move(event)); };
  const auto session = Session::make(make_node({.processors = 4}), std::move(options));
  events_of(*session, "[0]", "many = [i * 7919 % 100003 for i in 0..200_000]");
  for (std::size_t round = 1; round <= 20; ++round) {
    // A long step makes those who have slept wake on another processor.
    events_of(*session, "[1]", R"(sorted = many.sort(); sys.spawn(() => (sys.sleep(10ms); print("last")), []); None)");
    REQUIRE(between.waits_for(Kind::output, round));
  }
}

TEST_CASE("in a sandbox nothing is shown that may not be printed") {
  Conversation with = Conversation::alone();
  with.eval("sandbox({}).run(() => view(1))");
  CHECK_THAT(with.diagnostics, Catch::Contains("uses `print`, which this sandbox does not grant"));
  with.eval(R"(sandbox({print}, limits: {output: 100}).run(() => view(list(1..=1000))))");
  CHECK_THAT(with.error, Catch::Contains("100 bytes of output of the sandbox"));
  with.eval(R"(b = sandbox({print}); b.on("print", (t: String) => t); b.run(() => view(1)))");
  CHECK_THAT(with.error, Catch::Contains("has its own `print`"));
}
