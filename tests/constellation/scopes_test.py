#!/usr/bin/python3
"""sys.scope ends all that its function has started, and a fibril that is
stopped runs each `finally` block once."""
import collections
import signal
import subprocess
import unittest

import agents  # noqa: F401 (it sets the path of the modules)
import durable
import seeds
import shell

# A tree of fibrils. Each reports its start and its `finally`, and then waits,
# computes or runs a program for ever, inside a scope of its own or not.
TREE = r"""
fn forever(kind: Int, mark: String):
  if kind == 0: sys.sleep(1h)
  if kind == 1: _ = sh.run("sleep \(mark)", jail: False)
  if kind == 2:
    n = 0
    while n >= 0: n += 1
  if kind == 3: _ = sh.run("sleep \(mark)", jail: False, on: "NODE")
fn node(name: String, kinds: List[Int], ready: Sender[String]):
  try:
    if len(name) < 3:
      for i in 0..2: spawn child("\(name)\(i)", kinds, ready)
    ready.send(name)
    forever(kinds[abs(xxhash(name) % 997) % len(kinds)], "MARK")
  catch e: print("caught", name, e.message)
  finally: print("finally", name)
fn child(name: String, kinds: List[Int], ready: Sender[String]):
  if abs(xxhash(name) % 997) % 3 == 0:
    sys.scope(() => node(name, kinds, ready))
  else: node(name, kinds, ready)
fn fail() -> None: raise errors.ValueError("lost")
fn grow(kinds: List[Int], ending: String) -> Int:
  ready, started = chan(String, 7)
  spawn child("r", kinds, ready)
  for _ in 0..7: _ = started.recv()
  print("grown")
  if ending == "raises": fail()
  if ending == "loses": spawn fail()
  if ending != "returns": sys.sleep(1h)
  42
fn run(kinds: List[Int], ending: String):
  limit = if ending == "times out": LIMIT else: 1h
  try: print("result", sys.scope(() => grow(kinds, ending), timeout: limit))
  catch e: print("result", reflect(e).type)
  print("left", len(sys.fibrils()))
  print("programs", sh.run("pgrep -fc '^sleep MARK'", jail: False).output)
"""
NAMES = ["r", "r0", "r1", "r00", "r01", "r10", "r11"]
RESULTS = {"returns": "42", "raises": "ValueError",
           "loses": "ValueError", "times out": "Timeout"}
CLEANUP = """fn work():
  try:
    print("ready")
    sys.sleep(1h)
  catch e: print("caught")
  finally: CLEANUP
"""


class Scopes(durable.DurableTest):
    def tree(self, node):
        self.mark = f"3600.{seeds.generator(self.folder).randrange(10**9)}"
        return (TREE.replace("MARK", self.mark).replace("NODE", node)
                .replace("LIMIT", f"{shell.PATIENCE}s"))

    def assert_each_finally_ran_once(self, lines):
        self.assertEqual(
            collections.Counter(each for each in lines
                                if each.startswith(("finally", "caught"))),
            {f"finally {name}": 1 for name in NAMES})
        self.assertEqual(subprocess.run(["pgrep", "-f", "^sleep " + self.mark],
                                        check=False).returncode, 1)

    def check_endings(self, node, *options):
        rng = seeds.generator("scopes")
        for ending in [*RESULTS, signal.SIGINT, signal.SIGTERM]:
            kinds = rng.sample([0, 1, 2, 3] * 2, rng.randrange(1, 6))
            code = self.tree(node) + f'run({kinds}, "{ending}")'
            with self.subTest(ending=ending, kinds=kinds):
                process = self.start(*options, "-c", code)
                self.assertEqual(process.stdout.readline(), b"grown\n")
                if ending not in RESULTS:
                    process.send_signal(ending)
                lines = process.stdout.read().decode().splitlines()
                self.assert_each_finally_ran_once(lines)
                if ending in RESULTS:
                    self.assertEqual(lines[7:10], [f"result {RESULTS[ending]}",
                                                   "left 1", "programs 0"])
                    self.assertEqual(self.finish(process)[1], "")

    def test_nothing_outlives_its_scope(self):
        self.check_endings("here")

    def test_nothing_outlives_its_scope_on_agents(self):
        self.agent("--local", "1", "--cores", "2", "--name", "far")
        self.check_endings("far", "--connect", "--place", "agents")

    def test_an_error_that_is_received_does_not_fail_the_scope(self):
        self.assert_prints("""fn bad() -> Int: 1 // len("")
fn careful() -> String:
  _, result = spawn bad()
  try: "\\(result.recv())" catch (e: errors.DivideByZero): "handled"
print(sys.scope(careful))""", "handled")

    def test_the_scope_of_a_killed_fibril_ends_too(self):
        self.assert_prints("""ready, started = chan(Int, 2)
fn wait(ready: Sender[Int]):
  try: (ready.send(1); sys.sleep(1h))
  finally: ready.send(2)
opener = spawn sys.scope(() => (spawn wait(ready); sys.sleep(1h)))
_ = started.recv()
sys.kill(opener)
print(started.recv())""", "2")

    def test_a_scope_survives_a_restart_of_its_session(self):
        self.start_agent()
        self.output(CLEANUP.replace("CLEANUP", 'fs.write("/end", "yes")') + """
go, goes = chan(Int)
_, outer = spawn sys.scope(() => (spawn work(); goes.recv()))
while len(sys.fibrils()) < 4: sys.sleep(1ms)""")
        self.kill_session()
        self.assertIn("7 1 yes", self.output(
            'go.send(7)\nprint(outer.recv(), len(sys.fibrils()), '
            'fs.read("/end"))'))

    def stopped(self, cleanup, *signals):
        process = self.start("-c", CLEANUP.replace("CLEANUP", cleanup) +
                             "work()")
        for number in signals:
            process.stdout.readline()
            shell.let_time_pass(0.05)  # Two signals at once count as one.
            process.send_signal(number)
        return process.stdout.read().decode(), process.wait()

    def test_a_finally_block_may_run_programs_and_write(self):
        cleanup = ('(sh("touch gone", jail: False); fs.write("/a", "b"); '
                   'print("clean"))')
        self.assertEqual(self.stopped(cleanup, signal.SIGINT),
                         ("clean\n", 130))
        self.assertEqual(self.stopped(cleanup, signal.SIGTERM),
                         ("clean\n", -signal.SIGTERM))
        self.assert_prints('print(host.exists("gone"), fs.read("/a"))',
                           "True b")

    def test_an_endless_finally_block_ends_in_time_or_at_a_second_signal(self):
        endless = '(print("again"); sys.sleep(1h); print("late"))'
        self.assertEqual(self.stopped(endless, signal.SIGINT, signal.SIGINT),
                         ("", 130))
        self.assertEqual(self.stopped(endless, signal.SIGINT),
                         ("again\n", 130))

    def test_a_stopped_call_to_a_resident_shifts_no_later_answer(self):
        self.assert_prints("""fn step(sum: Int, n: Int) -> (Int, Int):
  if n == 1: sys.sleep(100ms)
  (sum + n, n)
shard = sys.resident(step, state: 0, on: "here")
for n in 2..5:
  try: _ = sys.scope(() => shard.call(1), timeout: 10ms)
  catch (e: errors.Timeout): None
  print(shard.call(n))""", "2\n3\n4")

    def test_an_error_keeps_its_calls_across_nodes(self):
        self.agent("--local", "1", "--cores", "1", "--name", "far")
        done = self.run_shell("--connect", "local", "-c", """
fn inner(n: Int) -> Int: 1 // n
fn outer(n: Int) -> Int: inner(n) + 1
try: _ = sys.on("far", () => outer(0))
catch e: print(errors.calls(e) | take(2) | map(c => (c.function, c.line)))""")
        self.assertEqual(self.assert_ok(done).text,
                         '[("inner", 2), ("outer", 3)]\n')


if __name__ == "__main__":
    unittest.main()
