#!/usr/bin/python3
"""A program prints the same while its fibrils are migrated, anchored and
cloned, the policy changes and agents are killed, all at random.

M31_TEST_ROUNDS sets the number of rounds of the program.
"""
import os
import subprocess
import unittest

import steered  # It finds the other modules, so it comes first.
import seeds
import shell

ROUNDS = int(os.environ.get("M31_TEST_ROUNDS", 150 if shell.RELEASE else 48))
PROGRAM = """
type Shape = Dot() | Line(length: Int, label: String)
fn worker(seed: Int):
  state, shapes = [k: seed for k in 0..50], [Line(seed, "first")]
  while True:
    n: Int = PARENT.recv()
    for i in 0..100_000: state[i % 50] = (state[i % 50] * 31 + n + i) % 1000003
    shapes.append(if n % 2 == 0: Dot() else: Line(state[7], "round \\(n)"))
    PARENT.send(sum(values(state)) + len(show(shapes)))
fn endless(work, machines) -> List[String]:
  while True: None
fn disturb(c, choice: Int):
  node = ["a", "b", "c", "here"][choice // 16 % 4]
  try:
    match choice % 16:
      0 | 1 | 2 | 3 | 4 | 5 => _ = sys.migrate(c, node)
      6 => sys.anchor(c, node)
      7 | 8 | 9 => sys.anchor(c, None)
      10 | 11 => sys.policy((work, machines) => [node])
      12 => sys.policy(["auto", "load", "locality"][choice // 16 % 3])
      13 => sys.policy((work, machines) => [machines[99].name])
      14 => if choice % 7 == 0: sys.policy(endless)
      _ => None
  catch (e: NotFound): None
  catch (e: ValueError): None
rounds, choice = Int.parse(sys.args()[0]), Int.parse(sys.args()[1])
workers = [spawn worker(seed) for seed in 0..4]
for round in 0..rounds:
  for s, _ in workers: s.send(round)
  for i in 0..4:
    if choice == 0: continue
    choice = choice * 48271 % 2147483647
    disturb(workers[i], choice // 8)
  print(round, [r.recv() for _, r in workers])
  if choice % 3 == 1:
    original = workers[round % 4]
    workers[round % 4] = sys.clone(original)
    sys.kill(original)
"""


class RandomSteering(steered.SteeredTest):
    def test_the_output_is_the_same(self):
        rng = seeds.generator(64)
        program = self.write("program.m31", PROGRAM)
        alone = self.assert_ok(self.run_shell(program, str(ROUNDS), "0"))
        self.start_agent("c")
        with open(self.path("trace"), "w+") as trace:
            process = self.start(
                "--connect", "--trace=fibril", program, str(ROUNDS),
                str(rng.randrange(1, 1 << 30)), stderr=trace, text=True,
                stdin=subprocess.DEVNULL)
            lines = []
            for line in process.stdout:
                lines.append(line)
                if len(lines) % 12 == 0:
                    name = rng.choice("abc")
                    self.agents[name].kill()
                    self.start_agent(name)
            status = process.wait()
            trace.seek(0)
            told = trace.read()
        self.assertEqual(status, 0, told[-40_000:])
        self.assertEqual("".join(lines), alone.text)
        self.assertNotIn("invalid state", told)
        counts = {what: told.count(what) for what in (
            "runs on", "migrates to", "is anchored", "is cloned")}
        print(counts, "and", len(lines) // 12, "kills")
        self.assertGreater(min(counts.values()), 0)


if __name__ == "__main__":
    unittest.main()
