#!/usr/bin/python3
"""Real processes on machines of their own: cuts, stops, and ssh."""
import os
import signal
import unittest

import agents
import machines
import shell
from machines import Machine

# For each line of its input: computes, and says on which agents.
ROUNDS = agents.COUNT + """
fs.addSpace({key: "k", value: {n: Int}})
fn work() -> Bool:
  fs.invoke({k: "k", n: Int.incr})
  count(200ms)
done = 0
for _ in stdin | lines:
  before = sys.nodes() | map(n => (n.name, n.turns))
  assert(sys.gather([spawn work() for _ in 0..4]) | all(x => x))
  done += 4
  assert(fs.search({k: "k"})[0].n == done)
  used = sys.nodes() | filter(n => not ((n.name, n.turns) in before))
  print(used | map(.name) | join(" "))
"""


class Rounds:
    def __init__(self, machine, *addresses):
        self.process = machine.start(
            "m31sh", "--connect", ",".join(addresses), "--place=agents",
            "-c", ROUNDS)

    def begin(self):
        print(file=self.process.stdin, flush=True)

    def end(self):
        line = self.process.stdout.readline()
        assert line, (self.process.stderr.read(), self.process.wait())
        return line.strip()

    def await_use_of(self, names):
        agents.eventually(lambda: self.begin() or self.end() == names, names)


class Network(agents.AgentTest):
    def setUp(self):
        super().setUp()
        self.laptop, self.big, self.old = (
            Machine(self, name) for name in ("laptop", "big", "old"))

    def test_cuts_and_a_stopped_agent(self):
        laptop, big = self.laptop, self.big
        agent = big.agent_for(laptop)
        rounds = Rounds(laptop, agent.address,
                        self.old.agent_for(laptop).address)
        faults = [lambda: (laptop.cut(big), big.cut(laptop)),
                  lambda: laptop.cut(big), lambda: big.cut(laptop),
                  lambda: os.kill(agent.pid, signal.SIGSTOP)]
        for fault in faults:
            rounds.await_use_of("big old")
            rounds.begin()
            shell.let_time_pass(0.05)
            fault()
            rounds.end()
            rounds.await_use_of("old")
            laptop.heal()
            big.heal()
            os.kill(agent.pid, signal.SIGCONT)
        rounds.await_use_of("big old")
        agent.kill()
        rounds.await_use_of("old")
        big.agent_for(laptop)
        rounds.await_use_of("big old")

    def test_a_shell_that_was_stopped_and_forgotten_goes_on(self):
        self.stop_shell(0, "--forget-after", "5")

    @unittest.skipUnless(shell.RELEASE, "the same minute in every build")
    def stopped_for_a_minute(self):
        """`./m31 test all` runs this by name. It uses the default limits."""
        self.stop_shell(60)

    def stop_shell(self, seconds, *agent_options):
        """Stops it for so long, and at least until the agent forgets it."""
        agent = self.big.agent_for(self.laptop, *agent_options)
        self.old.serve_ssh(self.laptop)
        rounds = Rounds(self.laptop, agent.address, "ssh:old")
        rounds.await_use_of("big old")
        rounds.begin()
        shell.let_time_pass(0.05)
        rounds.process.send_signal(signal.SIGSTOP)
        shell.let_time_pass(seconds)
        agent.await_log("is gone: it was silent")
        agents.eventually(lambda: not agents.children_of(agent.pid),
                          "the agent ends the processes of that shell")
        rounds.process.send_signal(signal.SIGCONT)
        rounds.end()
        rounds.await_use_of("big old")

    @unittest.skipUnless(shell.RELEASE, "other builds are large to copy")
    def test_ssh_copies_the_agent_once_and_leaves_no_process(self):
        self.big.serve_ssh(self.laptop)
        copies = []
        for _ in range(2):
            status, out, err = self.laptop.run(
                "m31sh", "--connect", "ssh:big,ssh:old", "--place=away", "-c",
                "sys.gather([spawn Int.incr(1)]); sys.nodes()[1].turns > 0")
            self.assertEqual((status, out), (0, "True\n"), err)
            self.assertRegex(err, "warning: ssh:old: .*refused.*ssh old true")
            copies += [each.stat().st_mtime_ns
                       for each in self.big.home.glob(".cache/m31/*/m31d")]
        self.assertEqual(copies, [copies[0]] * 2)
        agents.eventually(
            lambda: self.big.run("pgrep", "-f", f"^{self.big.home}")[0] == 1)

    def test_an_agent_listens_on_loopback_until_told_otherwise(self):
        agent = self.agent("--cores", "1", prefix=self.big.prefix)
        status, _, err = self.laptop.run(
            "m31sh", "--connect", agent.address.replace("127.0.0.1", "big"),
            "-c", "1")
        self.assertEqual(status, 1)
        self.assertIn("m31d --listen 0.0.0.0", err)


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
