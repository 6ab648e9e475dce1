// Errors of fibrils: who receives one gets it with its place; one that nobody receives is told, once, and those that
// are none are not.
#include <catch2/catch.hpp>

#include <algorithm>
#include <chrono>
#include <mutex>
#include <thread>

#include "runtime/execution/fault_injection/torment.h"
#include "tests/runtime/conversation.h"
#include "tests/support/waiting.h"

using namespace m31;
using namespace m31::runtime;

namespace {

// Defines a function that waits until all spawned fibrils have ended.
const std::string settle = "fn settle(): (while len(sys.fibrils()) > 1: sys.sleep(1ms))\n";

// What was told of lost errors by the time that the program ended.
std::string lost_by(const std::string& program, unsigned processors = 0) {
  Conversation with = Conversation::alone({.processors = processors});
  with.eval(
      "fn bad(n: Int): raise errors.ValueError(\"wrong \\(n)\")\nfn good(n: Int): n\nfn wait(n: Int): "
      "sys.sleep(1h)\n" +
      settle + program);
  CAPTURE(with.error, with.diagnostics);
  CHECK(with.diagnostics.empty());
  return with.lost_errors;
}

std::size_t count(const std::string& text, std::string_view part) {
  std::size_t found = 0;
  for (std::size_t at = text.find(part); at != text.npos; at = text.find(part, at + 1)) ++found;
  return found;
}

struct Late {
  std::mutex mutex;
  std::string errors, cells;
  void operator()(const Event& event) {
    const std::lock_guard lock(mutex);
    if (event.kind != Event::Kind::lost_error) return;
    errors += event.text;
    cells += event.cell;
  }
  std::string waits_for(std::string_view wanted) {
    const bool came = m31::tests::eventually([&] {
      const std::lock_guard lock(mutex);
      return errors.contains(wanted);
    });
    const std::lock_guard lock(mutex);
    return came ? errors : "nothing came";
  }
};

}  // namespace

TEST_CASE("an error that was never received is told once, with its place and calls") {
  for (const char* program : {
           "sys.spawn(bad, [1])\nsettle()",         // nobody could
           "ends = sys.spawn(bad, [1])\nsettle()",  // somebody could have
           "s, r = spawn bad(1)\nsettle()\nprint(r)",
           "fn run():\n  s, r = spawn bad(1)\n  settle()\nrun()",
           "spawn (() => (try: bad(1) finally: None))()\nsettle()",
           "m, n = chan(Int)\nfn feed(): (bad(1); m.send(1))\nspawn feed()\ntry: n.recv()\ncatch e: None",
       }) {
    CAPTURE(program);
    const std::string lost = lost_by(program);
    CAPTURE(lost);
    CHECK(count(lost, "error: ValueError: wrong 1") == 1);
    CHECK(count(lost, "<test>:1:") == 1);
    CHECK(count(lost, "in bad (<test>:1)") == 1);
  }
}

TEST_CASE("an error that somebody received, a kill and a fibril that still runs are no lost errors") {
  for (const char* program : {
           "s, r = spawn bad(1)\ntry: r.recv()\ncatch e: None",
           "try: sys.gather([spawn bad(1), spawn good(2)])\ncatch e: None",
           "print(sys.collect([spawn bad(1), spawn bad(2)]))",
           "s, r = spawn bad(1)\ntry: (for x in r: print(x))\ncatch e: None",
           "s, r = spawn bad(1)\ntry:\n  select:\n    x = r.recv() => print(x)\ncatch e: None",
           "ends = spawn wait(1)\nsys.sleep(5ms)\nsys.kill(ends)\nsys.sleep(5ms)",
           "spawn wait(1)\nsys.sleep(5ms)",
           "fn serve(jobs: Receiver[Int]): (while True: jobs.recv())\njob, jobs = chan(Int)\nspawn "
           "serve(jobs)\njob.send(1)\njob.close()\nsys.sleep(5ms)",
       }) {
    CAPTURE(program);
    CHECK(lost_by(program, 4) == "");
  }
}

TEST_CASE("of thousands some are told, then how many there were") {
  const std::string lost = lost_by(
      "for i in 0..3000: spawn bad(i)\nsys.sleep(10ms)\nsys.gather([spawn good(i) for i in 0..3000])\nsettle()", 4);
  CAPTURE(lost);
  const std::size_t told = count(lost, "error: ValueError: wrong");
  CHECK(told >= 5);
  CHECK(told < 100);
  CHECK(count(lost, "ended with an error that was never received") >= 1);
}

TEST_CASE("what the store refuses to a fibril is no smaller error") {
  Conversation with = Conversation::alone({.store_directory = "/dev/null/store"});
  with.eval(settle + "fn save(): fs.put({word: \"a\", n: 1})\nspawn save()\nsettle()");
  CAPTURE(with.diagnostics, with.error);
  CHECK(with.lost_errors.find("error: StoreError: cannot make a store") != std::string::npos);
}

TEST_CASE("an error that is received keeps its place, over several fibrils, and then has that of who received it") {
  if (is_tormented) return;  // there a fibril is made anew between the two
  const char* program =
      "fn inner(n: Int) -> Int: [1, 2][n]\nfn outer(n: Int) -> Int:\n  x = inner(n)\n  x + 1\nfn between(n: Int) -> "
      "Int:\n  s, r = spawn outer(n)\n  r.recv()\n";
  for (const char* last :
       {"s, r = spawn between(5)\nr.recv()", "sys.gather([spawn between(0), spawn between(5)])",
        "for x in (spawn between(5))[1]: print(x)", "s, r = spawn between(5)\nselect:\n  x = r.recv() => print(x)",
        "s, r = spawn between(5)\ntry: r.recv()\nfinally: sys.sleep(1ms)",
        "s, r = spawn between(5)\ntry: r.recv()\ncatch (e: KeyError): None"}) {
    CAPTURE(last);
    for (unsigned processors : {1u, 4u}) {
      Conversation with = Conversation::alone({.processors = processors});
      CHECK(with.eval(std::string(program) + last) == Outcome::failed);
      CAPTURE(with.error, with.diagnostics);
      CHECK(with.error.find("<test>:1:") != std::string::npos);
      std::size_t at = 0;
      for (const char* frame : {"in inner (<test>:1)", "in outer (<test>:3)", "received from that fibril",
                                "in between (<test>:7)", "received from that fibril", "(<test>:"}) {
        CAPTURE(frame);
        at = with.error.find(frame, at);
        REQUIRE(at != std::string::npos);
        at += 1;
      }
      CHECK(with.lost_errors == "");
    }
  }
}

TEST_CASE("an error that is caught and raised again keeps its place; an equal one is another") {
  if (is_tormented) return;
  Conversation with = Conversation::alone();
  with.eval("fn inner(): raise errors.ValueError(\"first\")\nfn again():\n  try: inner()\n  catch e: raise\nagain()");
  CHECK(with.error.find("in inner (<test>:1)") != std::string::npos);
  CHECK(count(with.error, "in again") == 1);
  CHECK(with.error.find("in again (<test>:3)") != std::string::npos);
  with.eval("fn other():\n  try: inner()\n  catch e: raise errors.ValueError(\"second\")\nother()");
  CHECK(with.error.find("second") != std::string::npos);
  CHECK(with.error.find("in inner") == std::string::npos);
}

TEST_CASE("between cells it is told below the cell that spawned the fibril, and the next cell goes on") {
  Late late;
  SessionOptions options{.interactive = true};
  options.between_cells = [&](const Event& event) { late(event); };
  const auto session = Session::make(make_node({.processors = 4}), options);
  const auto eval = [&](const char* name, const char* code) {
    return session->eval(name, code, [&](const Event& event) { late(event); });
  };
  CHECK(eval("[1]", "fn bad():\n  sys.sleep(50ms)\n  print([1][4])\nspawn bad()\nNone") == Outcome::ok);
  const std::string told = late.waits_for("in bad ([1]:3)");
  CHECK(count(told, "error: IndexError") == 1);
  CHECK(late.cells == "[1]");
  // Who holds the receiver may yet receive it; then not.
  CHECK(eval("[2]", "fn worse(): raise errors.ValueError(\"held\")\ns, r = spawn worse()") == Outcome::ok);
  CHECK(eval("[3]", "sys.sleep(20ms)") == Outcome::ok);
  CHECK(late.errors.find("held") == std::string::npos);
  CHECK(eval("[4]", "s, r = chan(Int)") == Outcome::ok);
  CHECK(late.waits_for("held") != "nothing came");
  CHECK(eval("[5]", "1 + 1") == Outcome::ok);
  CHECK(eval("[6]", "fn many(i: Int): (sys.sleep(20ms); worse())\nfor i in 0..300: spawn many(i)\nNone") ==
        Outcome::ok);
  CHECK(late.waits_for(" more fibrils ended with an error that was never received") != "nothing came");
}

TEST_CASE("in a sandbox who asked for errors is told; else the session") {
  const std::string in_box = "box = sandbox({print})\nbox.spawn(bad, [1])\nsettle()";
  CHECK(count(lost_by(in_box), "wrong 1") >= 1);
  CHECK(lost_by("box = sandbox({})\nbox.on(\"onError\", e => print(\"heard\"))\nbox.spawn(bad, [1])\nsettle()") == "");
  CHECK(lost_by("box = sandbox({})\ntry: box.run(bad, [1])\ncatch e: None") == "");
}

TEST_CASE("a deadlock names the holder of the sender, and not a sleeping fibril that has no part in it") {
  Conversation with = Conversation::alone();
  with.eval("a, b = chan(Int)\nfn rest(): sys.sleep(30s)\nspawn rest()\nb.recv()");
  CAPTURE(with.error);
  CHECK(count(with.error, "the sender is held by `a`") == 1);
  CHECK(count(with.error, "sleeps") == 0);
}
