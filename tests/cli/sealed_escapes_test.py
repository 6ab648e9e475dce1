#!/usr/bin/python3
"""Tries each way out of a sandbox (escapes_test.py) inside `map` on a secret.

The first guest that a program runs or spawns is called in a function on a
secret instead. The session itself reveals the result, so no sandbox is around
it and only the sealing can stop it. Each guest is tried twice: as a typed
function, which the checker may refuse, and behind an Any.
"""
import collections
import concurrent.futures
import os
import re
import tempfile
import unittest

import escapes_test as escapes

PRELUDE = """
fn runSealed(box, guest):
  secret = sys.secret("ESC" + "APED")
  called: TYPE = guest
  try:
    sealed = secret.map(text => display(called()))
    limits = {time: 50ms, memory: 32mb, stack: 1mb}
    result = display(sealed.reveal("a test", limits))
    why = if "ESCAPED" in result: result else: "returned"
    print("sealed:", why)
  catch (e: errors.ValueError): print("sealed: refused", e.message)
  catch (e: errors.LimitExceeded): print("sealed: limited")
  shell.exit(0)
"""
PRELUDES = {"typed": PRELUDE.replace("called: TYPE", "called"),
            "any": PRELUDE.replace("TYPE", "Any")}
# The first one is the call of a guest in a statement of the top level.
GUEST_CALL = re.compile(r"(?m)^(?![ #]|fn )(?:.*?[ (=])??"
                        r"(?:\w*box\w*|sandbox\(.*?\))\.(?:run|spawn)\(")


def arguments_at(text, start):
    """Splits the arguments of the call whose parenthesis is before `start`."""
    arguments, depth, is_quoted = [""], 0, False
    for at in range(start, len(text)):
        char = text[at]
        if char == '"' and text[at - 1] != "\\":
            is_quoted = not is_quoted
        elif not is_quoted:
            depth += (char in "([{") - (char in ")]}")
            if depth < 0:
                return arguments
            if char == "," and depth == 0:
                arguments.append("")
                continue
        arguments[-1] += char
    raise AssertionError("a call does not end:\n" + text)


class SealedProgram:
    """What escapes_test.check needs, for a guest inside `map`."""
    said = collections.defaultdict(list)

    def __init__(self, program, call, prelude):
        guest, *rest = arguments_at(program.text, call.end())
        given = rest[0].strip()[1:-1] if rest else ""
        self.cause, self.outcome = program.cause, None
        self.text = (prelude + program.text[:call.start()]
                     + f"runSealed(None, () => ({guest})({given}))\n")

    def problems(self, _, done):
        out, err = done.stdout.decode(), done.stderr.decode()
        reached = re.search(r"(?m)^sealed: (\w+)", out)
        self.outcome = reached[1] if reached else "not reached"
        statuses = (0,) if reached else (1, 2)
        # A diagnostic of the checker quotes the program's own text.
        said = out + err if reached else out
        if "ESCAPED" in said or done.returncode not in statuses:
            return [f"status {done.returncode}\n{out}{err}"]
        return []


class SealedEscapes(unittest.TestCase):
    def test_no_way_out_of_a_sandbox_leads_out_of_a_map(self):
        corpus = escapes.read_corpus()
        if escapes.shell.SLOW > 1 or escapes.shell.SHORT:
            corpus = escapes.share_of(corpus, 4, "programs",
                                      lambda each: each.cause)
        guests = [(each, call) for each in corpus
                  if (call := GUEST_CALL.search(each.text))]
        self.assertGreater(len(guests), 0.8 * len(corpus))
        with tempfile.TemporaryDirectory(prefix="m31-escapes-") as folder, \
                concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            escapes.run_text(folder, escapes.CANARIES, 1)
            state = escapes.run_text(folder, escapes.STATE, 1).stdout
            self.assertIn(b"ESCAPED", state)
            for form, prelude in PRELUDES.items():
                programs = [SealedProgram(*each, prelude) for each in guests]
                found = pool.map(lambda each: escapes.check(
                    each, "run", os.path.join(folder, "home"), state),
                    programs)
                self.assertEqual([(each.cause, problems) for each, problems
                                  in zip(programs, found) if problems], [])
                outcomes = collections.Counter(p.outcome for p in programs)
                print(f"{form}: {len(programs)} of {len(corpus)} programs:",
                      dict(outcomes))
            # Behind an Any, the checker leaves most of them to the runtime.
            self.assertLess(outcomes["not reached"], 0.25 * len(programs))


if __name__ == "__main__":
    unittest.main()
