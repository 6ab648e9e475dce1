#!/usr/bin/python3
"""Spans at their limits, and observed fibrils on agents."""
import json
import os
import sys
import unittest

sys.path[:0] = [os.path.join(os.path.dirname(__file__), "..", folder)
                for folder in ("cli", "constellation", "serve")]
import agents  # noqa: E402
import serving  # noqa: E402
import shell  # noqa: E402

TALK = """
fn talk(n: Int):
  to, from = chan(Int, 1)
  for i in 0..n: (to.send(i); from.recv())
  sys.gather([sys.spawn(Int.incr, [1])])
"""
WORK = """
fn fib(n: Int) -> Int: if n < 2: n else: fib(n - 1) + fib(n - 2)
fn fails(n: Int) -> Int: raise errors.ValueError("no")
fn work(n: Int) -> Int:
  try: fails(n)
  catch e: fib(n) + PARENT.recv()
fn main(n: Int):
  workers = [sys.spawn(work, [k]) for k in [n, 2, 3]]
  for to, _ in workers: to.send(1)
  sys.gather(workers)
"""


class Limits(shell.ShellTest):
    def test_only_fibrils_are_kept_beyond_the_limit(self):
        result = self.code(TALK + """
spans = sys.spans(() => talk(1000), limit: 100)
print(count(spans, s => s.kind != "fibril"),
      count(spans, s => s.kind == "fibril"))""")
        self.assertEqual(result.text, "100 2\n")
        self.assertRegex(result.complaint, r"19\d\d spans are missing")

    @unittest.skipUnless(shell.RELEASE, "it sends many messages")
    def test_a_sandbox_pays_for_its_spans(self):
        result = self.code(TALK + """
fn guest(): sys.spans(() => (talk(20_000); print(sys.sandboxes()[0].limits)))
box = sandbox({sys, print}, limits: {memory: 100mb})
_ = box.run(guest, [])""")
        # There are 40,000 spans of 48 bytes.
        self.assertRegex(result.text, r"^19\d{5} bytes of 100 MB")

    def test_messages_between_processors_all_have_their_cause(self):
        # A long computation now and then lets other processors steal.
        rounds, n = 3000 // shell.SLOW, 5 if shell.TORMENT else 22
        result = self.run_shell("--processors=4", "-c", WORK + f"""
fn produce(to: Sender[Int]):
  for i in 0..{rounds}: to.send(fib(if i % 100 == 0: {n} else: 1))
fn consume(from: Receiver[Int]) -> Int:
  len([fib(if i % 100 == 0: {n} else: 1) + from.recv() for i in 0..{rounds}])
fn run():
  to, from = chan(Int, 2)
  _ = [spawn produce(to) for _ in 0..4]
  sys.gather([spawn consume(from) for _ in 0..4])
watcher = spawn (() => (while True: (_ = sys.top(); sys.sleep(1ms))))()
spans = sys.spans(run)
receives = spans | filter(s => s.kind == "receive")
print(len(receives), receives | map(.cause) | toSet | len)
print(all(receives, s => s.cause != None and s.cause < s.id))""")
        count = 4 * rounds + 4
        self.assertEqual(result.text, f"{count} {count}\nTrue\n",
                         result.complaint)

    def test_the_file_is_written_after_an_error(self):
        result = self.run_shell(
            "--spans", self.path("run.json"), "-c",
            'host = 1\nraise errors.ValueError("x")')
        self.assertEqual(result.status, 1)
        with open(self.path("run.json")) as file:
            self.assertIn("ValueError", str(json.load(file)))

    def test_a_file_that_cannot_be_written_is_refused_at_once(self):
        result = self.run_shell("--spans", self.path("no/run.json"), "-c",
                                'print("ran")')
        self.assertEqual((result.status, result.text), (2, ""))
        self.assertIn("cannot write", result.complaint)

    def test_the_splits_of_a_flow_are_spans_without_its_path(self):
        self.write("private.txt", "a b c\n" * 2000)
        self.environment["M31_SPLIT_BYTES"] = "1000"
        result = self.run_shell("--processors=2", "-c", """
spans = sys.spans(() => files("private.txt") | words | countBy(w => w))
splits = spans | filter(s => s.kind == "split")
print(splits | map(.name) | uniq, splits | all(s => s.bytes > 0))
print(contains(show(spans), "private"))""")
        self.assertEqual(result.text, '["files"] True\nFalse\n',
                         result.complaint)


class OnAgents(agents.AgentTest):
    def setUp(self):
        super().setUp()
        self.agent()
        self.agent()

    def test_a_trace_is_the_same_as_without_agents(self):
        # The larger one fills the buffer of a turn several times.
        for n in (4, 22) if shell.RELEASE else (4,):
            code = WORK + f"_ = trace(() => main({n}), times: False)"
            alone = self.code(code).text
            self.assertIn("fails(n: 2): left by an error", alone)
            for place in ("agents", "away"):
                result = self.on_agents(code, place)
                self.assertEqual(result.text, alone)
                ran, _, stayed, _, _ = agents.turn_counts(result.complaint)
                self.assertGreaterEqual(ran, 3)
                self.assertEqual(stayed, 0)

    def test_a_call_on_another_node_is_a_span(self):
        result = self.on_agents("""
spans = sys.spans(() => host.exists("private", on: "local"))
print(spans | filter(s => s.kind == "call") | map(.name) | uniq)""")
        self.assertEqual(result.text, '["on:"]\n', result.complaint)

    @unittest.skipIf(shell.TORMENT, "it computes for too long")
    def test_a_profile_and_a_timeline_include_turns_on_agents(self):
        result = self.on_agents(WORK + """
_ = profile(() => main(30))
lanes = timeline(() => main(30)).series
print([lane.name for lane in lanes if "runs" in lane.labels][0..2])""")
        lines = result.text.splitlines()
        self.assertRegex(lines[1], r"^fib +-c:2 .* (9\d|100) %")
        self.assertEqual(lines[-1], '["main", "work"]')
        ran, _, stayed, _, _ = agents.turn_counts(result.complaint)
        self.assertGreaterEqual(ran, 6)
        self.assertEqual(stayed, 0)


class Published(serving.ServeTest):
    def test_a_request_continues_its_trace(self):
        header = f"00-{'1' * 32}-{'2' * 16}-01"
        served = self.serve("""
fn hello() -> Int: 1
stop, stopped = chan(Int, 1)
fn run():
  _ = net.serve({hello, stop})
  _ = stopped.recv()
print([s.traceparent for s in sys.spans(run) if s.traceparent != None])
# The server ends with the program, and may not have replied to /stop yet.
for _ in stdin: None""")
        for value in (header, "00-" + "0" * 32 + header[35:], "private"):
            self.assertEqual(served.get("/hello", traceparent=value).json, 1)
        served.post("/stop", 1)
        self.assertEqual(served.process.stdout.readline(), f'["{header}"]\n')


if __name__ == "__main__":
    unittest.main()
