// Fibrils that nobody can wake are ended; those that somebody can are not, wherever they run.
#include <catch2/catch.hpp>
#include <chrono>
#include <thread>

#include "tests/runtime/conversation.h"
#include "tests/support/waiting.h"

using namespace m31::runtime;

namespace {

const char* const until_alone = "while len(sys.fibrils()) > 1: sys.sleep(5ms)\n";

Conversation at_prompt(NodeOptions options = {}) { return Conversation::alone(std::move(options), {.interactive = true}); }

bool ends_alone(Conversation& c) {
  return m31::tests::eventually([&] { return c.eval("len(sys.fibrils())") != Outcome::ok || c.value == "1"; }) && c.value == "1";
}

}  // namespace

TEST_CASE("fibrils that wait for each other and for nobody else are ended, with a warning", "[reclaim]") {
  auto c = Conversation::alone();
  CHECK(c.eval("fn partner(to: Sender[Int], from: Receiver[Int]):\n"
               "  n = from.recv()\n"
               "  to.send(n)\n"
               "fn pair():\n"
               "  a, from_a = chan(Int)\n"
               "  b, from_b = chan(Int)\n"
               "  sys.spawn(partner, [a, from_b])\n"
               "  sys.spawn(partner, [b, from_a])\n"
               "  None\n"
               "pair()\n" + std::string(until_alone) + "print(sys.channels())") == Outcome::ok);
  CHECK(c.output == "[]\n");
  CHECK_THAT(c.diagnostics, Catch::Contains("<test>:2:") && Catch::Contains("warning: deadlock: 2 fibrils of `partner` wait to receive, but the sender "
                                                                            "is held by `to` in `partner`; they were terminated"));
}

TEST_CASE("who asks for the result of one that was ended gets Deadlock; it cannot catch that, nor does its finally run", "[reclaim]") {
  auto c = Conversation::alone();
  CHECK(c.eval("fn lonely():\n"
               "  s, r = chan(Int)\n"
               "  try:\n"
               "    r.recv()\n"
               "    s.send(1)\n"
               "  catch e: 0\n"
               "  finally: print(\"not here\")\n"
               "s, r = sys.spawn(lonely, [])\n" + std::string(until_alone) +
               "try: r.recv()\n"
               "catch (e: Deadlock): print(e.message.contains(\"<test>:4\"))") == Outcome::ok);
  CHECK(c.output == "True\n");
}

TEST_CASE("a sender in a message that nobody can read keeps nobody", "[reclaim]") {
  auto c = Conversation::alone();
  CHECK(c.eval("fn make():\n"
               "  s, r = chan(Int)\n"
               "  box, out = chan(Sender[Int], 1)\n"
               "  box.send(s)\n"
               "  sys.spawn(reader, [r, box, out])\n"
               "  None\n"
               "fn reader(r: Receiver[Int], box: Sender[Sender[Int]], out: Receiver[Sender[Int]]):\n"
               "  r.recv()\n"
               "  box.send(out.recv())\n"
               "make()\n" + std::string(until_alone)) == Outcome::ok);
}

TEST_CASE("a fibril with a large heap gives back the ends that are only garbage in it, though it waits", "[reclaim]") {
  auto c = Conversation::alone();
  CHECK(c.eval("fn listens(r: Receiver[Int]): r.recv()\n"
               "fn leaves_one_waiting():\n"
               "  s, r = chan(Int)\n"
               "  sys.spawn(listens, [r])\n"
               "  None\n"
               "fn waits(r: Receiver[Int], told: Sender[Int]):\n"
               "  xs = [i for i in 0..200000]\n"
               "  leaves_one_waiting()\n"
               "  told.send(1)\n"
               "  " + std::string(GENERATE("r.recv()", "select:\n    x = r.recv() => x")) + "\n"
               "  told.send(len(xs))\n"
               "s, r = chan(Int)\n"
               "told, tells = chan(Int)\n"
               "sys.spawn(waits, [r, told])\n"
               "tells.recv()\n"
               "while len(sys.fibrils()) > 2: sys.sleep(5ms)\n"
               "s.send(1)\n"
               "tells.recv()") == Outcome::ok);
  CHECK(c.value == "200000");
}

TEST_CASE("at a prompt a fibril lives as long as a name of the session reaches it", "[reclaim]") {
  auto c = at_prompt();
  CHECK(c.eval("fn wait(r: Receiver[Int], own: Sender[Int]):\n  n = r.recv()\n  own.send(n)\n  n") == Outcome::ok);
  CHECK(c.eval("s, r = chan(Int); c = sys.spawn(wait, [r, s])") == Outcome::ok);
  m31::tests::let_time_pass(std::chrono::milliseconds(300));
  CHECK(c.eval("len(sys.fibrils())") == Outcome::ok);
  CHECK(c.value == "2");
  CHECK(c.eval("s = chan(Int)[0]; r = chan(Int)[1]") == Outcome::ok);
  CHECK(ends_alone(c));
  CHECK(c.eval("c[1].recv()") == Outcome::failed);
  CHECK_THAT(c.error, Catch::Contains("Deadlock: wait#"));
}

TEST_CASE("the program is told that nobody can wake it, though others go on", "[reclaim]") {
  auto c = at_prompt();
  CHECK(c.eval("fn tick():\n  while True: sys.sleep(1ms)\nsys.spawn(tick, [])\ns, r = chan(Int)\nNone") == Outcome::ok);
  CHECK(c.eval("r.recv()") == Outcome::failed);
  CHECK_THAT(c.error, Catch::Contains("Deadlock") && Catch::Contains("the program"));
  CHECK(c.eval("fibrils() | map(.name) | sort") == Outcome::ok);
  CHECK(c.value == "[\"<cell>\", \"tick\"]");
}

TEST_CASE("on several processors cycles are found, and nobody else is ended", "[reclaim]") {
  auto c = Conversation::alone({.processors = 4});
  // Rings through which a token goes round for ever, beside pairs that nobody can wake; all have computed before, so they are spread.
  CHECK(c.eval("fn busy(n: Int):\n"
               "  total = 0\n"
               "  for i in 0..n: total += i % 7\n"
               "  total\n"
               "fn pass_on(from: Receiver[Int], to: Sender[Int]):\n"
               "  busy(60_000)\n"
               "  for x in from:\n"
               "    if x == 0: return x\n"
               "    sys.sleep(1ms)\n"
               "    to.send(x - 1)\n"
               "  0\n"
               "fn partner(to: Sender[Int], from: Receiver[Int]):\n"
               "  busy(60_000)\n"
               "  to.send(from.recv())\n"
               "fn pair():\n"
               "  a, from_a = chan(Int)\n"
               "  b, from_b = chan(Int)\n"
               "  sys.spawn(partner, [a, from_b])\n"
               "  sys.spawn(partner, [b, from_a])\n"
               "  None\n"
               "fn ring():\n"
               "  s, r = chan(Int)\n"
               "  t, u = chan(Int)\n"
               "  c = sys.spawn(pass_on, [r, t])\n"
               "  sys.spawn(pass_on, [u, s])\n"
               "  s.send(200)\n"
               "  c\n"
               "rings = [ring() for _ in 0..4]\n"
               "for _ in 0..8: pair()\n"
               "while sys.fibrils() | map(.name) | contains(\"partner\"): sys.sleep(5ms)\n"
               "print(sys.gather(rings))") == Outcome::ok);
  CHECK(c.output == "[0, 0, 0, 0]\n");
  CHECK_THAT(c.diagnostics, !Catch::Contains("pass_on"));
}
