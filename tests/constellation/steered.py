"""What the tests of steering share: three named agents, and programs that
show where they run."""
import re
import subprocess

import agents

# `where(c)` waits until the fibril has a turn on an agent, and names it.
PRELUDE = agents.SPIN + """
fn where(c) -> String:
  while True:
    rows = [f for f in sys.fibrils() if f.name == c and f.node != "here"]
    if not isEmpty(rows): return rows[0].node
    sys.sleep(2ms)
fn counter():
  total = 0
  while True:
    total += PARENT.recv()
    for _ in 0..2000: total = total % 1000003
    PARENT.send(total)
fn ask(c, n: Int) -> Int:
  c[0].send(n)
  c[1].recv()
fn refusal(f) -> String:
  try: (f(); "none")
  catch e: display(reflect(e).type) + ": " + e.message
fn kind(f) -> String: split(refusal(f), ":")[0]
"""


def nodes_of(trace, name):
    """The agents on which fibrils of this name had turns, in order."""
    return re.findall(rf"(?m): {name}#\w+ runs on (\S+)$", trace)


class SteeredTest(agents.AgentTest):
    def setUp(self):
        super().setUp()
        self.agents = {}
        self.start_agent("a", "--memory", "400MB")
        self.start_agent("b", "--memory", "4GB", "--label", "big")

    def start_agent(self, name, *arguments):
        self.agents[name] = self.agent("--local", "1", "--cores", "1",
                                       "--name", name, *arguments)

    def steer(self, code, place="auto", **options):
        return self.assert_ok(self.run_shell(
            "--connect", "--place", place, "--trace=fibril", "-c",
            PRELUDE + code, **options))

    def assert_steered(self, code, *lines, place="auto"):
        done = self.steer(code, place)
        self.assertEqual(done.text.splitlines(), list(lines))
        return done

    def converse(self, code, *options):
        """Starts a program that reads `stdin` wherever it waits for the
        test, which calls the second result to let it go on."""
        process = self.start("--connect", *options, "-c", PRELUDE + code,
                             stdin=subprocess.PIPE, text=True)

        def go_on():
            process.stdin.write("\n")
            process.stdin.flush()
        return process, go_on

    def assert_next(self, process, *lines):
        for line in lines:
            said = process.stdout.readline()
            self.assertEqual(said or process.stderr.read(), line + "\n")
