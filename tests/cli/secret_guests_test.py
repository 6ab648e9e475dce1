#!/usr/bin/python3
"""Generated guests must behave the same whatever a secret holds.

Each program runs twice, with different secrets. Its guest derives secrets with
functions that fail, loop, allocate or name streams depending on the value. The
owner then reveals them and discards what it learns, and the guest goes on. All
that the guest prints, its errors, and its use of limits have to be equal.

M31_TEST_SECONDS=N goes on with new programs for that long.
"""
import concurrent.futures
import itertools
import os
import re
import sys
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402

SECRETS = ["", "7", "7000", "a,b\n1,2\n3\n", "zebra " * 3000, "{\"a\": [1]}",
           "line\r\nbreak", "żółw", "a" * 70]
# Each takes the String `t` and returns a String.
FUNCTIONS = [
    "upper(t)", "t + t", "show(Int.parse(t))", "show(1 // (len(t) % 2))",
    "show(csv(t))", "show(json(t))", "t[len(t) // 2..]", "t.split(\",\")[1]",
    "repeat(t, 200)", "repeat(\"x\", 4000 * len(t))", "spin(endless(t))",
    "show(depth(40 * len(t)))", "show(t | words | freq | top(3))",
    "if \"7\" in t: raise errors.KeyError(t) else: t",
    "if t < \"b\": raise hide(csv(t)) else: t",
    "show([streamNumber() for _ in 0..len(t) % 5])",
    "show(matches(\"aaa\", t))", "if len(t) > 3: display(effect(t)) else: t",
    "(try: show(Int.parse(t)) catch e: show(e))",
    "show(chan(Int, len(t)))", "sandbox({}).run(() => t)",
    "show(sys.secret(t))", "show(captured) + t",
]
# Each is an expression in the secrets `a` and `b`.
DERIVATIONS = ["a.map(t => FUNCTION)", "a.map(t => FUNCTION)", "a.error()",
               "a.zip(b).map((x, y) => x + y)", "sys.secret(show(a))",
               "a.zip(sys.secret(1, label: \"own\")).map(p => p[0])",
               "sandbox({}).run(() => a.map(t => FUNCTION))",
               "(spawn a.map(t => FUNCTION))[1].recv()"]
PROBES = [
    "a", "a == b", "[a: 1, b: 2]", "reflect(a)", "reflect([a, b]).size",
    "a.reveal(\"theft\")", "a.error().reveal(\"theft\")", "sys.reveals()",
    "a.allow(\"//127.0.0.1:1\", header: \"Key\")", "toJson(hide(a))",
    "toCsv([{a: hide(a)}])", "hide(a) + \"x\"", "hide(a) < hide(b)",
    "len(hide(a))", "hide(a)[0]", "sort([hide(b), hide(a)])",
    "Int.parse(hide(a))", "hide(a).size", "[x for x in hide(a)]",
    "http.get(\"//127.0.0.1:1\", headers: {Key: a})", "raise hide(a)",
    "streams()", "sys.sandboxes()", "sys.channels()",
    "sys.fibrils() | map(f => (f.name, f.memory))", "reflect(chan(Int)[0])",
    "sys.inspect(sys.fibrils()[0]).frames", "sandbox({})",
    "record(sandbox({})).run(() => a.map(len))",
    "sys.work() | map(w => w.function)",
]
PROGRAM = """
fn spin(ever: Bool) -> String:
  while ever: None
  "done"
# A guest can reveal what it has sealed itself, so that must never spin.
fn endless(t: String): any(["zebra", "żółw", "break"], w => t.contains(w))
fn depth(n: Int) -> Int: if n == 0: 0 else: 1 + depth(n - 1)
fn streamNumber() -> Int:
  Int.parse(reflect(spread([1])).place.uri.split("/")[-1])
fn hide(x) -> Any: x
effect: Any = (text: String) => print(text)
captured = sys.secret(0, label: "captured")
fn probe(f):
  try: print(f())
  catch e: print("raised", e)
ROUNDS
box = sandbox({print, sys, http}, checks: "run", limits: {memory: MEMORY,
  fibrils: 50, channels: 200, messages: 500, output: 1mb})
fn discard(all: List[sys.Secret[String]]):
  for s in all:
    try: _ = s.reveal("a test", {time: 3ms, memory: 8mb, stack: 256kb})
    catch e: None
all = [sys.secretFile("first"), sys.secretFile("second")]
# The numbers start at random in each run, so a guest only sees differences.
first = streamNumber()
for round in [round0, round1, round2]:
  try: all = box.run(round, [all, () => streamNumber() - first])
  catch e: print("ended by", e)
  discard(all)
  print(sys.sandboxes() | map(.limits))
print("finished")
"""


def guest_round(dice, name):
    lines = [f"fn {name}(given: List[sys.Secret[String]], "
             "streams: fn() -> Int):", "  all = given"]
    for _ in range(dice.randint(3, 9)):
        lines += [f"  {each} = all[{dice.randrange(99)} % len(all)]"
                  for each in "ab"]
        if dice.random() < 0.5:
            lines.append("  all.append(" + dice.choice(DERIVATIONS).replace(
                "FUNCTION", dice.choice(FUNCTIONS)) + ")")
        else:
            lines.append(f"  probe(() => {dice.choice(PROBES)})")
    return "\n".join(lines + ["  all"])


class Guests(shell.ShellTest):
    def behaviour(self, program, secrets, number):
        os.mkdir(self.path(f"{number}"))
        for name, text in zip(("first", "second"), secrets):
            self.write(f"{number}/{name}", text)
        done = self.run_shell("--processors", "1", "-c",
                              f'shell.cd("{number}")\n' + program)
        self.assert_clean(done)
        self.assertIn("finished", done.text, program + done.complaint)
        # The numbers in addresses start at random in each run.
        return done.status, *(re.sub(r"/fibril/\w+", "", text)
                              for text in (done.text, done.complaint))

    def check(self, number):
        dice = seeds.generator(number)
        rounds = "\n".join(guest_round(dice, f"round{n}") for n in range(3))
        program = PROGRAM.replace("ROUNDS", rounds).replace(
            "MEMORY", dice.choice(["16kb", "64kb", "8mb"]))
        one, other = (self.behaviour(program, dice.sample(SECRETS, 2),
                                     f"{number}{run}") for run in "ab")
        self.assertEqual(one, other, f"program {number}:\n{program}")
        return len(re.findall(r"(?m)^raised", one[1]))

    def test_guests_behave_the_same_with_different_secrets(self):
        seconds = int(os.environ.get("M31_TEST_SECONDS", 0))
        until, batch = time.monotonic() + seconds, max(4, 40 // shell.SLOW)
        errors = 0
        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            for first in itertools.count(0, batch):
                errors += sum(pool.map(self.check,
                                       range(first, first + batch)))
                if time.monotonic() >= until:
                    break
        print(f"{first + batch} programs, whose guests met {errors} errors")
        self.assertGreater(errors, 0)


if __name__ == "__main__":
    unittest.main()
