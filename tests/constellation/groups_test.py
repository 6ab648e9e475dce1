#!/usr/bin/python3
"""Fibrils that talk to each other share a turn, and a program cannot tell."""
import re
import signal
import subprocess
import threading
import unittest

import agents
import programs_test
import same_output_test
import seeds
import shell
from agents import COUNT, eventually

PAIR = """
fn ping(s: Sender[Int], r: Receiver[Int], n: Int) -> Int:
  total = 0
  for i in 0..n:
    s.send(i)
    total += r.recv()
  s.close()
  total
fn pong(r: Receiver[Int], s: Sender[Int]):
  for x in r: s.send(x + 1)
fn pair(n: Int) -> Int:
  a, b = chan(Int)
  c, d = chan(Int)
  spawn pong(b, c)
  sys.gather([spawn ping(a, d, n)])[0]
"""
ENDLESS = PAIR + """
a, b = chan(Int)
c, d = chan(Int)
echo = spawn pong(b, c)
caller = spawn ping(a, d, 1_000_000_000_000)
fn turns() -> Int: sys.nodes() | map(.turns) | sum
fn isAway(f) -> Bool: f.name in ["ping", "pong"] and f.node != "here"
fn awaitGroup():
  while turns() < 4 or (sys.fibrils() | count(isAway)) < 2: sys.sleep(1ms)
awaitGroup()
"""
TREE = """
fn tree(depth: Int) -> Int:
  if depth == 0: return 1
  both = [spawn tree(depth - 1), spawn tree(depth - 1)]
  sys.gather(both) | sum
"""
# Each receiver checks that it gets the numbers of each sender in order.
MESH = """
type Note = {from: Int, n: Int, text: String, check: fn() -> Int}
fn produce(from: Int, to: Sender[Note], n: Int):
  for i in 0..n: to.send(Note(from, i, "n\\(i)", () => i))
  to.close()
fn verify(n: Int, reply: Sender[Int]): reply.send(n)
fn relay(a: Receiver[Note], b: Receiver[Note], to: Sender[Note]):
  try:
    while True:
      select:
        x = a.recv() => to.send(x)
        x = b.recv() => to.send(x)
        after(10s) => print("nothing came")
  catch (e: Ended): to.close()
fn consume(notes: Receiver[Note]) -> List[Int]:
  next = [0, 0, 0]
  for x in notes:
    assert(x.n == next[x.from] and x.text == "n\\(x.n)" and x.check() == x.n)
    next[x.from] += 1
    if x.n % 100 == 0:
      reply, answer = chan(Int)
      spawn verify(x.n, reply)
      assert(answer.recv() == x.n)
  next
fn mesh(n: Int) -> List[Int]:
  a = chan(Note)
  b = chan(Note, 5)
  c = chan(Note, 40)
  spawn produce(0, a[0], n)
  spawn produce(1, a[0], n)
  spawn produce(2, b[0], n)
  spawn relay(a[1], b[1], c[0])
  a[0].close(); b[0].close(); c[0].close()
  sys.gather([spawn consume(c[1])])[0]
"""


class GroupTest(agents.AgentTest):
    def turns_of(self, code, expected, place="agents"):
        done = self.assert_ok(self.on_agents(code, place))
        self.assertEqual(done.text, expected)
        self.assertNotIn("warning", done.complaint)
        ran, _, _, lost, _ = agents.turn_counts(done.complaint)
        self.assertEqual(lost, 0)
        return ran

    def assert_as_alone(self, code, *arguments):
        """Returns the number of turns."""
        alone = self.run_shell(*arguments, "-c", code)
        self.assertNotEqual(alone.status, 2, alone.complaint)
        away = self.run_shell(*arguments, "--connect", "--place=agents",
                              "--trace=nodes", "-c", code)
        told = [re.sub(r"(?m)^nodes: .*\n|#[0-9a-f]+", "", each.complaint)
                for each in (away, alone)]
        self.assertEqual((away.status, away.text, told[0]),
                         (alone.status, alone.text, told[1]))
        return agents.turn_counts(away.complaint)[0]


@unittest.skipUnless(shell.RELEASE, "torment moves few turns")
class Turns(GroupTest):
    def setUp(self):
        super().setUp()
        self.agent(prefix=agents.FOREIGN)

    def test_a_pair_exchanges_its_messages_in_few_turns(self):
        for call in ("pair(50_000)", "sys.gather([spawn pair(50_000)])[0]",
                     "sandbox({sys}).run(() => pair(50_000))"):
            with self.subTest(call):
                self.assertLess(self.turns_of(
                    PAIR + f"print({call})", "1250025000\n"), 200)

    def test_a_pipeline_with_select_and_replies(self):
        self.assertLess(self.turns_of(
            MESH + "print(mesh(30_000))", "[30000, 30000, 30000]\n"), 200)

    def test_a_tree_of_spawns_and_a_wide_one(self):
        self.assertLess(self.turns_of(TREE + """
fn wide(n: Int) -> Int: sys.gather([spawn tree(1) for _ in 0..n]) | sum
print(sys.gather([spawn tree(19), spawn wide(30_000)]))""",
                                      "[524288, 60000]\n"), 1000)

    def test_a_tree_with_many_busy_leaves_stays_together(self):
        self.assertLess(self.turns_of(COUNT + """
fn busy(depth: Int) -> Bool:
  if depth == 0: return count(1200ms)
  sys.gather([spawn busy(depth - 1) for _ in 0..2]) | all(b => b)
print(sys.gather([spawn busy(9)]))""", "[True]\n"), 200)

    def test_fibrils_that_were_sent_to_one_node_group_there(self):
        self.assertLess(self.turns_of(PAIR + """
node = sys.nodes()[1].name
a, b = chan(Int)
c, d = chan(Int)
spawn pong(b, c, on: node)
print(sys.gather([spawn ping(a, d, 50_000, on: node)]))""", "[1250025000]\n",
                                      place="auto"), 200)

    def test_each_member_buffers_its_own_writes(self):
        self.assertLess(self.turns_of("""
fs.addSpace({key: "k", value: {n: Int}})
fn note(r: Receiver[Int]):
  for x in r: fs.invoke({k: "k\\(x % 3)", n: Int.incr})
fn feed(s: Sender[Int]):
  for i in 0..30_000: s.send(i)
  s.close()
s, r = chan(Int)
all = [spawn note(r), spawn note(r), spawn feed(s)]
s.close()
_ = sys.gather(all)
print(fs.space("k") | map(.n))""", "[10000, 10000, 10000]\n"), 200)

    def test_a_member_that_needs_the_shell_is_served(self):
        self.turns_of(ENDLESS + """
fn chatter(n: Int):
  spawn pair(1_000_000_000_000)
  for i in 0..n:
    _ = pair(100)
    print(i)
_ = sys.gather([spawn chatter(3)])
shell.exit(0)""", "0\n1\n2\n")

    def test_the_program_uses_the_channels_of_a_group(self):
        self.turns_of("""
fn count(inbox: Receiver[Int], quit: Receiver[Int], out: Sender[Int]) -> Int:
  extra = 0
  while True:
    select:
      _ = quit.recv() => return extra
      n = inbox.recv() => if n == 0: out.send(0) else: extra += n
  0
fn bounce(r: Receiver[Int], s: Sender[Int]):
  s.send(0)
  for n in r: s.send(n)
s, inbox = chan(Int)
out, r = chan(Int)
stop, quit = chan(Int)
counter = spawn count(inbox, quit, out)
spawn bounce(r, s)
for i in 1..=20:
  sys.sleep(2ms)
  s.send(i)
stop.send(0)
print(counter[1].recv())
shell.exit(0)""", "210\n")

    def test_a_timeout_fires_beside_a_busy_pair(self):
        self.turns_of(PAIR + """
fn wait() -> Bool:
  spawn pair(1_000_000_000_000)
  s, r = chan(Int)
  began = clock.ticks()
  for time in [1ms, 700ms]:
    select:
      _ = r.recv() => s.close()
      after(time) => None
  s.close()
  clock.ticks() - began >= 701ms
print(sys.gather([spawn wait()]))
shell.exit(0)""", "[True]\n")

    def test_errors_and_deadlocks_are_reported_as_without_agents(self):
        for body in ("[1][total]",
                     "sys.gather([spawn pair(1 // (0 * total))])",
                     "s, r = chan(Int)\n  r.recv()\n  s.close()"):
            with self.subTest(body):
                self.assert_as_alone(PAIR + f"""
fn work():
  total = pair(1000)
  {body}
fn outer(): sys.gather([spawn work()])
sys.gather([spawn outer()])""")

    def test_a_deadlock_beside_a_busy_pair_is_found(self):
        done = self.assert_ok(self.on_agents(PAIR + """
fn stuck():
  s, r = chan(Int)
  r.recv()
  s.close()
fn start():
  spawn pair(1_000_000_000_000)
  spawn stuck()
_ = sys.gather([spawn start()])
while any(sys.fibrils(), f => f.name in ["start", "stuck"]): sys.sleep(5ms)
shell.exit(0)"""))
        self.assertRegex(done.complaint, "warning: deadlock: `stuck` waits")

    def test_limits_stop_a_group_where_they_stop_it_in_the_shell(self):
        counting = """
fn feed(s: Sender[Int]):
  for i in 0..1_000_000: s.send(i)
fn messages() -> Int:
  s, r = chan(Int)
  spawn feed(s)
  s.close()
  len([n for n in r])
fn chain(n: Int) -> Int:
  try: sys.gather([spawn chain(n + 1)])[0]
  catch e: n
fn channels() -> Int: len([chan(Int) for _ in 0..500])
fn hoard() -> Int:
  s, r = chan(String, 1_000_000)
  for i in 0..1_000_000: s.send("a long message \\(i)")
  len(r.recv())
"""
        for limit, call in [("messages: 20_000", "messages()"),
                            ("fibrils: 300", "chain(0)"),
                            ("channels: 400", "channels()"),
                            ("channels: 500", "channels()"),
                            ("memory: 8mb", "hoard()"),
                            ("time: 50ms", "pair(1_000_000_000_000)")]:
            with self.subTest(limit):
                code = PAIR + counting + f"""
try: print(sandbox({{sys}}, limits: {{{limit}}}).run(() => {call}))
catch (e: LimitExceeded): print(e.message)
shell.exit(0)"""
                self.assertLess(self.assert_as_alone(code), 2000)
        done = self.run_shell("--fibrils=500", "--connect", "--place=agents",
                              "-c", counting + "sys.gather([spawn chain(0)])")
        self.assert_fails(done, "the limit of 500 fibrils")

    def test_a_member_can_be_inspected_paused_and_killed(self):
        self.turns_of(ENDLESS + """
print(len(sys.channels() | filter(c => c.capacity == 0)))
sys.pause(echo)
while not sys.inspect(caller).state.startsWith("waits"): sys.sleep(1ms)
sys.resume(echo)
awaitGroup()
sys.kill(echo)
try: echo[1].recv()
catch (e: Killed): print("killed")
sys.kill(caller)""", "2\nkilled\n")

    def test_a_group_gets_on_while_one_member_after_another_is_killed(self):
        self.turns_of(PAIR + """
fn victim(r: Receiver[Int]): r.recv()
fn start() -> Int:
  s, r = chan(Int)
  for _ in 0..250: spawn victim(r)
  a, b = chan(Int)
  c, d = chan(Int)
  spawn pong(b, c)
  print("started")
  total = ping(a, d, 1_000_000)
  print(len(victims()) > 0)
  s.close()
  total
fn victims(): sys.fibrils() | filter(f => f.name == "victim")
main = spawn start()
while any(sys.fibrils(), f => f.name == "start"):
  for f in victims() | take(1):
    try: sys.kill(f.uri)
    catch (e: Stale): None
  sys.sleep(60ms)
print(main[1].recv())
shell.exit(0)""", "started\nTrue\n500000500000\n")

    def test_the_turn_of_a_killed_member_does_not_count_as_lost(self):
        # Some kills come after the result of a turn, but before it is read.
        self.turns_of(PAIR + """
fn restless():
  while True:
    _ = pair(2)
    sys.sleep(0ms)
fn turns() -> Int: sys.nodes() | map(.turns) | sum
for _ in 0..300:
  before = turns()
  victim = spawn restless(on: "local")
  while turns() == before: sys.sleep(0ms)
  sys.kill(victim)
  try: victim[1].recv()
  catch (e: Killed): None
print("killed")""", "killed\n", place="auto")

    def test_members_with_streams_give_the_same(self):
        self.assert_as_alone("""
fn numbers(n: Int): repeat("1 ", n) | words | map(w => len(w))
fn feed(s: Sender[Int]):
  for i in numbers(3000): s.send(i)
fn add(n: Int) -> Int: numbers(n) | sum
fn main() -> List[Int]:
  s, r = chan(Int)
  spawn feed(s)
  s.close()
  sums = [spawn add(3_000_000) for _ in 0..3]
  print("started")
  [[n for n in r] | sum] + sys.gather(sums)
print(sys.gather([spawn main()]))""")


@unittest.skipUnless(shell.RELEASE, "torment moves few turns")
class SeveralAgents(GroupTest):
    def test_children_that_compute_spread_over_the_agents(self):
        for _ in range(3):
            self.agent()
        self.turns_of(COUNT + """
fn spread(): sys.gather([spawn count(300ms) for _ in 0..6]) | all(b => b)
print(sys.gather([spawn spread()]), sys.nodes() | count(n => n.turns > 0))""",
                      "[True] 3\n")

    def kill_meanwhile(self, count=2):
        """Kills and replaces agents until the test ends."""
        def start(i):
            return self.agent("--local", "1", "--cores", "1", "--name",
                              f"a{i}")

        running = [start(i) for i in range(count)]
        rng, done = seeds.generator(126), threading.Event()

        def kill():
            while not done.wait(rng.uniform(0.02, 0.6)):
                for i, agent in enumerate(running):
                    if agent.computing() or rng.random() < 0.3:
                        agent.kill()
                        running[i] = start(i)
                        break

        killer = threading.Thread(target=kill)
        killer.start()
        self.addCleanup(killer.join)
        self.addCleanup(done.set)

    def test_no_message_is_lost_repeated_or_reordered_by_a_kill(self):
        self.kill_meanwhile()

        def loses_turn():
            done = self.assert_ok(self.on_agents(
                MESH + TREE + "print(mesh(400_000), tree(19))", "away"))
            self.assertEqual(done.text, "[400000, 400000, 400000] 524288\n")
            return agents.turn_counts(done.complaint)[3] > 0
        eventually(loses_turn)

    def test_groups_survive_whatever_the_program_does_to_their_members(self):
        for _ in range(2):
            self.agent()
        done = self.assert_ok(self.run_shell(
            "--connect", "--place=agents", "--processors=4", "-c",
            MESH + TREE + PAIR + f"seed = {seeds.SEED}" + """
fn loaded(n: Int) -> Int:
  rows = [show(i) for i in 0..200_000]
  pair(n) + len(rows)
fn jobs():
  meshed, grown = (spawn mesh(60_000), spawn tree(16))
  (sys.gather([spawn loaded(200_000)])[0], meshed[1].recv(), grown[1].recv())
main = spawn jobs()
while any(sys.fibrils(), f => f.name == "jobs"):
  seed = (seed * 48271 + 11) % 2147483647
  others = sys.fibrils() | filter(f => f.parent != "")
  if isEmpty(others): break
  try:
    target = others[seed // 8 % len(others)].uri
    match seed % 8:
      0 => _ = sys.inspect(target)
      1 => (sys.pause(target); sys.sleep(1ms); sys.resume(target))
      2 => _ = sys.channels()
      _ => sys.sleep(5ms)
  catch (e: Stale): None
print(main[1].recv())"""))
        self.assertEqual(
            done.text, "(20000300000, [60000, 60000, 60000], 65536)\n")

    def test_the_programs_about_fibrils_print_the_same_during_kills(self):
        self.kill_meanwhile()
        for path in programs_test.programs():
            for name, text in programs_test.parts(path):
                if "/fibrils/" in str(path) and same_output_test.runs(text):
                    problem, _ = same_output_test.run_program(
                        self.environment, text, "away")
                    self.assertIsNone(problem, name)

    def test_ctrl_c_stops_a_group(self):
        agent = self.agent()
        run = self.start("--connect", "--place=agents", "--trace=fibril", "-i",
                         "-c", PAIR + "kept = 111; pair(1_000_000_000_000)",
                         stdin=subprocess.PIPE)
        while b"in a group of 2" not in run.stderr.readline():
            self.assertIsNone(run.poll())
        run.send_signal(signal.SIGINT)
        eventually(lambda: not agent.computing())
        self.assertIn(b"777", run.communicate(b"kept * 7\n")[0])
        run.stdin = None


if __name__ == "__main__":
    unittest.main()
