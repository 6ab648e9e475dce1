#!/usr/bin/python3
"""What a person sees of fibrils that run on agents."""
import os
import pty
import re
import signal
import subprocess
import unittest

import agents
import shell
from agents import COUNT, SPIN, eventually

AWAY = 'while sys.fibrils() | all(f => f.node == "here"): sys.sleep(5ms)\n'


class Turns(agents.AgentTest):
    def setUp(self):
        super().setUp()
        self.far = self.agent("--local", "1", "--cores", "1", "--name", "far",
                              prefix=agents.FOREIGN)

    def assert_as_alone(self, code, **options):
        """Gives the counts of turns."""
        alone = self.code(code, XDG_DATA_HOME=self.path("alone"), **options)
        self.assertNotEqual(alone.status, 2, alone.complaint)
        away = self.on_agents(code, "away", **options)
        told = [re.sub(r"(?m)^nodes: .*\n|#[0-9a-f]+", "", each.complaint)
                for each in (away, alone)]
        self.assertEqual((away.status, away.text, told[0]),
                         (alone.status, alone.text, told[1]))
        counts = agents.turn_counts(away.complaint)
        self.assertGreater(counts[0], 0)
        return counts

    def test_errors_keep_their_places(self):
        self.assert_as_alone("""
fn inner(xs: List[Int]) -> Int: xs[3]
fn outer() -> Int:
  try: inner([1])
  finally: print("last words")
sys.gather([spawn outer()])""")

    def test_assert_quotes_its_source(self):
        self.assert_as_alone("fn f(n: Int): assert(n  >  1)\nf(0)")

    def test_parallel_uses_agents_for_calls_that_only_compute(self):
        done = self.assert_ok(self.on_agents("""
fn heavy(n: Int) -> Int:
  began = clock.ticks()
  while clock.ticks() - began < 100ms: _ = sum([i % 7 for i in 0..9999])
  n
0..(4 * sys.nodes()[0].cores) | parallel(heavy) | take(3)""", place="auto"))
        self.assertEqual(done.text, "0\n1\n2\n")
        self.assertGreater(agents.turn_counts(done.complaint)[0], 0)

    def test_warnings_arrive(self):
        self.assert_as_alone(r'print(len(csv("a;b\n1;2\n")))')

    def test_modules_are_not_read_there(self):
        self.write("m.m31", "fn twice(n: Int) -> Int: 2 * n\n")
        self.assert_as_alone("import m\nsys.gather([spawn m.twice(4)])")

    def test_an_agent_chooses_the_same_space(self):
        self.write("jobs.m31", """
fn setup(): fs.addSpace({name: "job", key: "id", value: {n: Int}})
fn add(id: String) -> Int: fs.invoke({id, n: Int.incr}).n""")
        ran, *_ = self.assert_as_alone("""
import jobs
fs.addSpace({name: "order", key: "id", value: {n: Int}})
jobs.setup()
fs.put({id: "a", n: 70})
print(sys.gather([spawn jobs.add("a")]), fs.get({id: "a"})?.n)""")
        self.assertGreater(ran, 0)

    def test_writes_travel_with_their_turn(self):
        ran, *_ = self.assert_as_alone("""
fs.addSpace({key: "k", value: {n: Int, note: String}})
for i in 0..500:
  fs.invoke({k: "k\\(i % 3)", n: Int.incr})
  if i == 250: fs.put({k: "k0", n: -7, note: "put"})
  if i % 200 == 0: s, r = chan(Int, 1)
fs.space("k") | sortBy(.k)""")
        self.assertLess(ran, 20)

    def test_time_is_the_shells_and_never_runs_backwards(self):
        done = self.assert_ok(self.on_agents("""
fn stamps():
  while True:
    _n: Int = PARENT.recv()
    PARENT.send((clock.ticks(), clock.now()))
s, r = spawn stamps()
for i in 0..200:
  before = (clock.ticks(), clock.now())
  s.send(i)
  ticks, now = r.recv()
  assert(before[0] <= ticks and ticks <= clock.ticks())
  assert(before[1] <= now and now <= clock.now())
"""))
        self.assertGreater(agents.turn_counts(done.complaint)[0], 50)

    def test_inspect_pause_and_kill(self):
        done = self.on_agents(SPIN + "c = spawn spin()\n" + AWAY + """
print(sys.nodes() | map(n => (n.name, n.state)))
fn n() -> String:
  sys.inspect(c).frames | flatMap(.locals) | map(.value) | join(",")
first = n()
while n() in [first, ""]: sys.sleep(5ms)
sys.pause(c)
while sys.inspect(c).state != "paused": sys.sleep(1ms)   # its slice ends
paused = n()
sys.sleep(50ms)
print(paused == n(), sys.inspect(c).node, sys.nodes()[1].running)
sys.resume(c)
""" + AWAY + "sys.kill(c)\nprint(sys.nodes()[1].running)\nc[1].recv()")
        self.assert_fails(done, "Killed")
        self.assertEqual(done.text, '[("here", "ready"), ("far", "ready")]\n'
                                    "True here 0\n0\n")

    @unittest.skipUnless(shell.RELEASE, "torment moves smaller values")
    def test_a_recall_changes_no_large_value(self):
        done = self.on_agents(r"""
fn work() -> List[String]:
  ns = [i * 7919 % 100_003 for i in 0..100_000]
  texts = ns | map(n => "\u{e4}\(n)")
  text = texts | sort | join(" ")
  counts = text.split() | freq
  for t in texts.drop(5).take(50_000): counts[t + "x"] = 1
  for i in 0..50_000: text += texts[i]
  [show(ns | sort | reverse), toJson(counts), text.upper().replace("1", ""),
   show(ns | groupBy(n => n % 9)), show(json(toJson(texts)))] | map(sha256)
c = spawn work()
try:
  while True:
    _ = sys.inspect(c)
    sys.sleep(20ms)
catch (e: Stale): None
print(c[1].recv() == work(), sys.nodes()[1].turns > 0)""")
        self.assertEqual(self.assert_ok(done).text, "True True\n")

    def test_a_sandbox_runs_out_of_time_there(self):
        done = self.on_agents(
            SPIN + "sandbox({}, limits: {time: 100ms}).run(spin)")
        self.assert_fails(done, "LimitExceeded")

    def test_a_sandbox_sees_no_addresses(self):
        done = self.on_agents(
            "print(sandbox({sys}).run(() => sys.nodes() | map(.address)))")
        self.assertEqual(self.assert_ok(done).text, '["", ""]\n')

    def test_only_a_surplus_leaves_by_itself(self):
        def ran(fibrils):
            done = self.assert_ok(self.run_shell(
                "--connect", "--processors=1", "--trace=nodes", "-c", COUNT +
                f"sys.gather([spawn count(300ms) for _ in 0..{fibrils}])"))
            self.assertEqual(done.text, "True\n" * fibrils)
            return agents.turn_counts(done.complaint)[0]
        self.assertEqual(ran(1), 0)
        eventually(lambda: ran(4) > 0, "a turn leaves before its fibril ends")

    def test_more_endless_fibrils_than_slots_starve_nobody(self):
        done = self.on_agents(SPIN + "cs = [spawn spin() for _ in 0..5]\n" +
                              AWAY + "sys.gather([spawn Int.incr(1)])")
        self.assertEqual(self.assert_ok(done).text, "2\n")

    def test_connect_needs_no_value(self):
        self.write("s.m31", "print(len(sys.nodes()), sys.args())")
        done = self.run_shell("--connect", "s.m31", "--connect", "-x")
        self.assertEqual(self.assert_ok(done).text, '2 ["--connect", "-x"]\n')


class Faults(agents.AgentTest):
    def test_ctrl_c_stops_them_and_keeps_the_names(self):
        agent = self.agent()
        terminal, its = pty.openpty()
        self.addCleanup(os.close, terminal)
        self.environment.update(TERM="xterm", NO_COLOR="1")
        prompt = self.start("--connect", "--place=agents", "-i", "-c", SPIN,
                            stdin=its, stdout=its, stderr=its)
        os.close(its)

        def await_text(wanted, seen=b""):
            while wanted not in seen:
                seen += os.read(terminal, 1)

        await_text(b"m31> ")
        os.write(terminal, b"kept = 111; sys.gather([spawn spin()])\r")
        await_text(b"2 fibrils, 2 nodes")
        prompt.send_signal(signal.SIGINT)
        await_text(b"m31> ")
        eventually(lambda: not agent.computing())
        os.write(terminal, b"kept * 7\r")
        await_text(b"777")

    def test_ctrl_c_keeps_what_a_cell_has_bound_on_an_agent(self):
        self.agent()
        run = self.start("--connect", "--place=away", "--trace=fibril", "-i",
                         "-c", SPIN + "kept = 111; spin()",
                         stdin=subprocess.PIPE)
        for _ in range(2):
            self.assertIn(b"runs on local", run.stderr.readline())
        run.send_signal(signal.SIGINT)
        self.assertIn(b"777", run.communicate(b"kept * 7\n")[0])
        run.stdin = None

    def test_a_turn_that_crashes_twice_runs_here(self):
        agent = self.agent()
        run = self.start("--connect", "--place=agents", "--trace=fibril",
                         "-c", COUNT + "sys.gather([spawn count(2s)])")
        while run.poll() is None:
            subprocess.run(["pkill", "-9", "-P", str(agent.pid)], check=False)
        out, err = run.communicate()
        self.assertEqual(out, b"True\n")
        self.assertEqual(err.count(b"its process crashed"), 2)

    def test_without_its_last_agent_a_program_goes_on_here(self):
        agent = self.agent()
        run = self.start("--connect", "--place=away", "-c", COUNT + """
fn work() -> Bool:
  isExact = True
  while not host.exists("killed"): isExact = count(1s) and isExact
  isExact
sys.gather([spawn work() for _ in 0..4])""")
        eventually(lambda: len(agents.children_of(agent.pid)) == 2)
        agent.kill()
        self.write("killed", "")
        self.assertEqual(run.communicate(), (b"True\n" * 4, b""))

    def test_turns_end_with_their_shell(self):
        agent = self.agent()
        run = self.start("--connect", "--place=away", "-c", SPIN + "spin()")
        eventually(agent.computing)
        run.kill()
        eventually(lambda: not agents.children_of(agent.pid))

    @unittest.skipIf(shell.SANITIZED, "sanitizers need all addresses")
    def test_an_agents_lack_of_memory_is_no_error_of_the_program(self):
        agent = self.agent("--local", "1", "--cores", "1", "--memory", "256MB")
        done = self.on_agents("""
fn large() -> Int:
  xs = [0]
  try:
    for i in 1..30_000_000: xs.append(i)
    len(xs)
  catch e: -1
sys.gather([spawn large()])""")
        self.assertEqual(self.assert_ok(done).text, "30000000\n")
        agent.await_log("refused a turn: it is too large")

    def test_agents_of_the_environment_may_all_be_missing(self):
        done = self.assert_ok(self.code("1", M31_CONSTELLATION="local:x"))
        self.assertIn("warning: local:x", done.complaint)

    def test_mistakes_say_what_to_do(self):
        for arguments, status, said in [
                (["--connect"], 1, "m31d --local"),
                (["--connect", "local:x"], 1, "m31d --name x"),
                (["--connect", "big:3131"], 2, "ssh:HOST"),
                (["--connect", "ssh:-oProxyCommand=x"], 2,
                 "not an agent address"),
                (["--connect", "m31://big:3131"], 2, "m31d key"),
                (["--place", "away"], 2, "--connect"),
                (["--connect", "--place", "far"], 2, "auto, agents or away")]:
            with self.subTest(arguments):
                done = self.run_shell(*arguments, "-c", "print(1)")
                self.assertEqual((done.status, done.text), (status, ""))
                self.assertIn(said, done.complaint)

    def test_a_folder_of_sockets_that_others_can_enter_is_refused(self):
        os.mkdir(self.path("m31"))
        os.chmod(self.path("m31"), 0o755)
        self.assertIn("not a private folder",
                      self.m31d("--local", "1").stderr)


if __name__ == "__main__":
    unittest.main()
