#!/usr/bin/python3
"""Residents keep their state in a process at an agent.

M31_TEST_MB sets how much each of the three large residents holds.
"""
import os
import subprocess
import unittest

import steered  # It finds the other modules, so it comes first.
import shell
from agents import children_named, eventually, status_of

MEGABYTES = int(os.environ.get("M31_TEST_MB", 120 // shell.SLOW))
SEARCH_INDEX = os.path.join(shell.SOURCE_DIR, "share", "examples",
                            "search_index.m31")
ADDER = """
fn adder(inbox: Receiver[Int], outbox: Sender[Int]):
  total = 0
  for n in inbox:
    total += n
    outbox.send(total)
"""


class Residents(steered.SteeredTest):
    def processes(self, name):
        return [pid for pid in children_named(self.agents[name].pid,
                                              "m31d-call")
                if status_of(pid, "State") != "Z"]

    def test_large_states_stay_at_the_agents(self):
        for name in "cde":
            self.start_agent(name, "--memory", "4GB", "--label", "shard")
        process, go_on = self.converse(f"""
fn shard(inbox: Receiver[Int], outbox: Sender[Int]):
  xs = list(0..{MEGABYTES} * 125_000)
  for i in inbox: outbox.send(xs[i])
shards = [sys.resident(shard, on: n.name) for n in sys.agents("shard")]
print([ask(s, -1) + 1 == {MEGABYTES} * 125_000 for s in shards])
print([f.node for f in sys.fibrils() if f.name == "shard"] | sort)
print(len(sys.fibrils()))
for _ in stdin: break""")
        self.assert_next(process, "[True, True, True]", '["c", "d", "e"]', "4")
        held = [pid for name in "cde" for pid in self.processes(name)]
        sizes = [int(status_of(pid, "VmRSS")) * 1024 // 10**6 for pid in held]
        own = int(status_of(process.pid, "VmHWM")) * 1024 // 10**6
        print(f"the residents have {sizes} MB, and the shell had {own} MB")
        self.assertGreaterEqual(min(sizes), MEGABYTES)
        if not shell.SANITIZED:
            self.assertLess(own, 100)
        process.kill()
        eventually(lambda: not any(map(self.processes, "cde")),
                   "no process is left after the shell")

    def test_a_killed_agent_gives_one_unknown_and_a_restart(self):
        process, go_on = self.converse(ADDER + """
c = sys.resident(adder, on: "big", restarts: 1)
print(ask(c, 5), ask(c, 5))
for step, _ in enumerate(stdin):
  if step == 1: break
  print(kind(() => ask(c, 100)))
  print(ask(c, 1), ask(c, 1))
for _ in 0..2: print(kind(() => c[1].recv()))""")
        self.assert_next(process, "5 10")
        self.agents["b"].kill()
        go_on()
        self.assert_next(process, "Unknown")
        self.start_agent("spare", "--label", "big")
        self.assert_next(process, "1 2")
        self.agents["spare"].kill()
        go_on()
        self.assert_next(process, "Unknown", "Ended")

    def test_a_killed_caller_does_not_shift_later_answers(self):
        self.assert_steered("""
fn step(calls: Int, n: Int) -> (Int, (Int, Int)):
  sys.sleep(20ms)
  (calls + 1, (calls + 1, n))
fn caller(shard: sys.Resident[Int, (Int, Int)]): while True: _ = shard.call(-1)
shard = sys.resident(step, state: 0, on: "big")
for n in 0..10:
  _, ended = spawn caller(shard)
  sys.sleep(n * 5ms)
  sys.kill(ended)
  assert shard.call(n)[1] == n
print(shard.call(0)[0] > 11)""", "True")

    def test_a_call_reports_a_lost_node_and_the_state_starts_anew(self):
        process, go_on = self.converse("""
fn add(total: Int, n: Int) -> (Int, Int): (total + n, total + n)
adder = sys.resident(add, state: 0, on: "big", restarts: 1)
print(adder.call(5), adder.call(5))
for _ in stdin: break
print(kind(() => adder.call(100)))
print(adder.call(1), adder.call(1))""")
        self.assert_next(process, "5 10")
        self.agents["b"].kill()
        go_on()
        self.assert_next(process, "Unknown")
        self.start_agent("spare", "--label", "big")
        self.assert_next(process, "1 2")

    def test_no_question_from_before_the_error_is_answered(self):
        # The questions follow each other quickly, so that some are sent
        # just when the error is on its way.
        self.assert_steered(f"""
fn fragile(inbox: Receiver[Int], outbox: Sender[Int]):
  pid = split(host.read("/proc/self/stat"), " ")[0]
  for n in inbox:
    if n < 0: _ = sh("kill -9 \\(pid)", jail: False)
    else: outbox.send(n)
fn askUntilLost(c):
  while True:
    c[0].send(-1)
    select:
      _ = c[1].recv() => None
      after {50 * shell.SLOW}us => None
c = sys.resident(fragile, on: "big", restarts: 40)
print(uniq([(kind(() => askUntilLost(c)), ask(c, 1)) for _ in 0..40]))""",
                            '[("Unknown", 1)]')

    def test_messages_keep_their_order_and_the_end_arrives(self):
        self.assert_steered(ADDER + """
fn feed(s: Sender[Int]):
  for n in 0..5000: s.send(n)
for node in ["a", "here"]:
  s, r = sys.resident(adder, on: node)
  spawn feed(s)
  s.close()
  print([n for n in r] == [n * (n + 1) // 2 for n in 0..5000])""",
                            "True", "True")

    def test_it_prints_spawns_and_fails_like_a_fibril(self):
        done = self.steer("""
factor = 3
fn scale(n: Int) -> Int: factor * n
fn f(inbox: Receiver[Int], outbox: Sender[List[Int]]):
  print("started")
  outbox.send(sys.gather([spawn scale(n) for n in 0..inbox.recv()]))
  print(kind(() => fs.list("/")))
  outbox.send([])
  raise errors.ValueError("enough")
s, r = sys.resident(f, on: "a")
s.send(3)
first, second = r.recv(), r.recv()
error = refusal(() => r.recv())
print(first, second, error)""")
        self.assertEqual(done.text.splitlines(), [
            "started", "Denied", "[0, 3, 6] [] ValueError: on a: enough"
        ])

    def test_it_is_paused_and_killed_as_one_fibril(self):
        process, go_on = self.converse("""
fn busy(inbox: Receiver[Int], outbox: Sender[Int]):
  outbox.send(inbox.recv())
  _ = spin()
c = sys.resident(busy, on: "a", name: "engine")
print(ask(c, 1))
for step, _ in enumerate(stdin):
  if step == 0: sys.pause(c) elif step == 1: sys.resume(c) else: sys.kill(c)
  print([f.state.startsWith("paused") for f in sys.fibrils()
         if f.name == "engine" and step < 2])""")
        self.assert_next(process, "1")
        (pid,) = self.processes("a")
        for line, state in [("[True]", "S"), ("[False]", "R")]:
            go_on()
            self.assert_next(process, line)
            eventually(lambda: status_of(pid, "State") == state, state)
        go_on()
        eventually(lambda: not self.processes("a"), "it ends when killed")

    def test_it_ends_with_its_last_end(self):
        process, go_on = self.converse("""
fn busy(inbox: Receiver[Int], outbox: Sender[Int]):
  outbox.send(inbox.recv())
  _ = spin()
fn use() -> Int: ask(sys.resident(busy, on: "a"), 1)
print(sys.gather([spawn use()]))
for _ in stdin: break""")
        self.assert_next(process, "[1]")
        eventually(lambda: not self.processes("a"), "it ends with its ends")

    def test_sys_on_calls_a_function_once(self):
        self.assert_steered("""
fn stuck() -> Int:
  s, r = chan(Int)
  n = r.recv()
  s.send(n)
  n
print(sys.on("big", () => (print("there"); sys.gather([spawn Int.incr(1)]))))
print(kind(() => sys.on("a", spin, timeout: 50ms)))
print(kind(() => sys.on("a", stuck)))
print(kind(() => sys.on("nowhere", () => 1)))
print(kind(() => sys.quota().run(() => sys.on("a", () => 1))))
s, r = chan(Int, 1)
print(kind(() => sys.on("a", () => s.send(1))))
print(sys.on("a", () => 6 * 7))""", "there", "[2]", "Timeout", "Deadlock",
                            "NotFound", "Denied", "ValueError", "42")

    def test_a_slice_logs_in_to_its_own_nodes_only(self):
        self.assert_steered("""
fn twice(inbox: Receiver[Int], outbox: Sender[Int]):
  for n in inbox: outbox.send(2 * n)
fn inside():
  print(sys.on("big", () => 1), trim(sh("echo 2", on: "b", jail: False)))
  print(ask(sys.resident(twice, on: "b"), 2))
  print(sys.slice(nodes: 1).run(() => sys.on("b", () => 5)))
  print(refusal(() => sh("true", on: "a")))
  print(kind(() => sandbox({sys}).run(() => sys.on("b", () => 1))))
sys.slice(nodes: ["b"]).run(inside)
print(kind(() => sys.quota().run(() => sys.slice(nodes: 2).run(inside))))
""", "1 2", "4", "5", "NotFound: `a` is outside this slice: see `sys.nodes()`",
                            "Denied", "Denied")

    def test_sys_on_here_stops_a_computation(self):
        self.assert_steered("""
print(kind(() => sys.on("here", spin, timeout: 20ms)))
print(kind(() => sys.on("here", () => [1][2], timeout: 1min)))
print(sys.on("here", () => 6 * 7, timeout: 1min))""",
                            "Timeout", "IndexError", "42")

    def test_a_resident_cannot_be_moved_or_cloned(self):
        self.assert_steered("""
fn echo(inbox: Receiver[Int], outbox: Sender[Int]):
  for n in inbox: outbox.send(n)
c = sys.resident(echo, on: "a")
print(ask(c, 1))
print(kind(() => sys.migrate(c, "b")), kind(() => sys.anchor(c, "here")))
print(kind(() => sys.clone(c)), ask(c, 2))""",
                            "1", "ValueError ValueError", "ValueError 2")

    def test_messages_hold_no_ends_or_functions(self):
        self.assert_refused(self.code("""
fn f(inbox: Receiver[Sender[Int]], outbox: Sender[Int]): None
sys.resident(f, on: "a")"""), "Sender[Int] cannot pass between the shell")

    def test_the_search_index_answers_alike_with_a_shard_on_each_agent(self):
        names = [f"{n}.txt" for n in range(5)]
        for n, name in enumerate(names):
            self.write(name, f"Word{n} and a rose\na rose is a rose\n")
        queries = "word1\nlily\n\nIS rose\nrose word3\n"
        hits = ["1.txt:1: Word1 and a rose",
                *(f"{name}:2: a rose is a rose" for name in names),
                "3.txt:1: Word3 and a rose"]
        alone = self.assert_ok(self.run_shell(SEARCH_INDEX, *names,
                                              stdin=queries.encode()))
        self.assertEqual(alone.text.splitlines(), hits)

        process = self.start("--connect", "local", SEARCH_INDEX, *names,
                             stdin=subprocess.PIPE, text=True)
        process.stdin.write(queries)
        process.stdin.flush()
        self.assert_next(process, *hits)
        self.assertEqual([len(self.processes(name)) for name in "ab"], [1, 1])
        self.assertEqual(process.communicate(timeout=60 * shell.PATIENCE),
                         ("", ""))
        self.assertEqual(process.returncode, 0)
        eventually(lambda: not any(map(self.processes, "ab")),
                   "the shards end with the program")


if __name__ == "__main__":
    unittest.main()
