// A fibril that has a long step keeps nobody else waiting, and nothing is lost on the way.
#include <catch2/catch.hpp>

#include "runtime/execution/node/node.h"
#include "tests/runtime/conversation.h"

using namespace m31::runtime;

#ifndef M31_TORMENT   // where slices are never detached
TEST_CASE("others run while a fibril is in the middle of a step, on one processor too", "[stall_monitor]") {
  const unsigned processors = GENERATE(1, 2);
  Conversation c(make_node({.processors = processors}));
  // A list inside another is shown in one step, of a hundred milliseconds here. On a loaded machine its thread may have the processor for so long all the same.
  bool ran = false;
  for (int attempt = 0; attempt < 10 && !ran; ++attempt) {
    REQUIRE(c.eval("fn long(xs: List[Int]):\n  n = len(show([xs]))\n  PARENT.send(\"long\")\n"
                   "fn short(s: Sender[String]):\n  for _ in 0..3: sys.sleep(1ms)\n  s.send(\"short\")\n"
                   "fn both() -> String:\n  (s, r) = chan(String, 2)\n  (_, t) = sys.spawn(long, [list(0..1_000_000)])\n  sys.spawn(short, [s])\n"
                   "  select:\n    x = r.recv() => x\n    x = t.recv() => x\nprint(both())") == Outcome::ok);
    INFO(c.error << c.diagnostics);
    ran = c.output == "short\n";
  }
  CHECK(ran);
}
constexpr const char* items = "200_000";
#else
constexpr const char* items = "2_000";
#endif

TEST_CASE("what is large gets through while others run", "[stall_monitor]") {
  Conversation c(make_node({.processors = 2}));
  CHECK(c.eval("fn sums(xs: List[Int]):\n"
               "  for _ in 0..3: PARENT.send(PARENT.recv() | map(x => x + 1) | sort)\n"
               "  sum(xs)\n"
               "fn ticks() -> Int:\n  n = 0\n  for _ in 0..30:\n    sys.sleep(1ms)\n    n += 1\n  n\n"
               "xs = list(0.." + std::string(items) + ")\n"
               "(_, t) = sys.spawn(ticks, [])\n"
               "fn ask() -> List[Int]:\n"
               "  (s, r) = sys.spawn(sums, [xs])\n  ys: Any = xs\n"
               "  for _ in 0..3:\n    s.send(ys)\n    ys = r.recv()\n  zs: List[Int] = ys\n  [zs[0], zs[len(xs) - 1] - len(xs)]\n"
               "print(ask(), ask())\nprint(t.recv())") == Outcome::ok);
  INFO(c.error << c.diagnostics);
  CHECK(c.output == "[3, 2] [3, 2]\n30\n");
}
