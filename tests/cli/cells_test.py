#!/usr/bin/python3
"""A value means the same in a later cell as in the rest of a script."""
import os
import re
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import generated_values as values  # noqa: E402
import seeds  # noqa: E402
import shell  # noqa: E402

ROUNDS = int(os.environ.get("M31_TEST_ROUNDS", "40"))


def story(generator, name):
    """Returns the statements that create a value, keep it, and print it."""
    is_stream = generator.random() < 0.3
    value = (values.stream if is_stream else values.value)(generator)
    made, kind = f"make{name}(2)", value.type
    ways = [[f"{name} = {made}"], [f"{name}: {kind} = {made}"]]
    if not is_stream:
        ways += [
            [f"ends{name} = chan({kind}, 1)", f"ends{name}[0].send({made})",
             f"{name} = ends{name}[1].recv()"],
            [f"fibril{name} = spawn {made}",
             f"{name} = fibril{name}[1].recv()"],
            [f"kept{name}: {kind} = {made}",
             f'net.alias("{name}", kept{name})',
             f'{name} = net.lookup("{name}", {kind})']]
    *steps, last = generator.choice(ways)
    look = f'print("{name}", {value.seen(name)})'
    return [f"fn make{name}(n: Int): {value.code}", *steps,
            *generator.choice([[last, look], [f"{last}; {look}"]])]


def script(generator):
    stories = [story(generator, name) for name in ("u", "v", "w")]
    stories.append([values.change(generator) for _ in range(4)])
    statements = [*values.TYPES, *values.VARIABLES]
    while stories := [each for each in stories if each]:
        statements.append(generator.choice(stories).pop(0))
    return statements


class Cells(shell.ShellTest):
    def cells(self, *lines, **environment):
        done = self.run_shell("-i", stdin="\n\n".join([*lines, ""]).encode(),
                              **environment)
        self.assert_clean(done)
        done.out = re.sub(rb"m31> |\.\.\. +", b"", done.out)
        return done

    def test_generated_scripts_print_the_same_cell_by_cell(self):
        self.write("n.txt", values.NUMBERS)
        generator = seeds.generator("values")
        for _ in range(ROUNDS):
            statements = script(generator)
            text = "\n".join(statements)
            whole, apart = self.code(text), self.cells(*statements)
            self.assertEqual(whole.complaint + apart.complaint, "", text)
            self.assertEqual(len(whole.text.splitlines()), 3, text)
            self.assertEqual(apart.text, whole.text, text)

    def test_a_stream_of_rows_reads_a_variable(self):
        self.write("t.csv", "km\n1\n2\n3\n4\n")
        done = self.cells(
            "limit = 2", 'rows = files("t.csv") | csv | filter(r => '
            "r.km > limit)", "print(rows | count)")
        self.assertEqual((done.text, done.complaint), ("2\n", ""))

    def test_a_variable_that_has_another_type_now(self):
        for mode in ("off", "now"):
            done = self.cells(
                'name = "a"', "f: fn() -> Int = () => len(name)",
                "s = spread(0..2) | map(x => name)", "name = 1",
                "print(name, f())", "print(name, list(s))", 'name = "abc"',
                "print(f())", M31_JIT=mode)
            self.assertEqual(done.text, "3\n")
            self.assertEqual(done.complaint.count(
                "TypeError: `name` had the type String"), 2)

    def test_a_worker_gets_a_variable_of_another_type(self):
        ask = "to.send(() => show(rate)); print(back.recv())"
        done = self.cells(
            "fn work(): while True: (f: fn() -> String = PARENT.recv(); "
            "PARENT.send(f()))", "to, back = spawn work()",
            "rate = 3", ask, "rate = [2.5]", ask)
        self.assertEqual((done.text, done.complaint), ("3\n[2.5]\n", ""))

    def test_each_cell_reads_a_stream_from_its_start(self):
        self.write("t.csv", "km\n1\n2\n3\n4\n")
        done = self.cells('t = files("t.csv") | csv', "t | take(2)",
                          "t | sumBy(.km)", "t | count", "t | count")
        self.assertEqual((done.text.split()[-3:], done.complaint),
                         (["10", "4", "4"], ""))

    def test_an_inner_function_that_changes_its_copy_warns(self):
        for change in ("seen.add(1)", "n += 1", "memo[1] = 2"):
            done = self.assert_ok(self.code(
                "fn outer():\n  seen, n, memo = Set([0]), 0, [0: 0]\n"
                f"  fn inner(): ({change}; (seen, n, memo))\n"
                "  inner()\nprint(outer())"))
            self.assertRegex(done.complaint, r":3:\d+: warning: .* a copy of")


if __name__ == "__main__":
    unittest.main()
