#!/usr/bin/python3
"""An argument that has no effect causes a warning, and the program runs."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

BEFORE = "fn f(n: Int): n\nbox = sandbox({g: (x: Int) => x})\n"


class Ignored(shell.ShellTest):
    def warnings(self, code):
        done = self.assert_ok(self.code(BEFORE + code + '\nprint("ran")'))
        self.assertTrue(done.text.endswith("ran\n"), done.text)
        return [line for line in done.complaint.splitlines()
                if "warning:" in line]

    def test_each_is_named(self):
        for code, name in {
            "box.run(() => g(y: 1), [])": "`y`",
            "b = sandbox({}, limits: {time: 1s}, limits: {})": "`limits`",
            "q = sys.quota(fibrils: 1, fibrils: 2)": "`fibrils`",
            "fn h(): PARENT.send(value: 1)\nsys.gather([spawn h()])":
                "`value`",
            'fs.addSpace({key: "k", values: {n: Int}})': "`values`",
            'n = "a"\nfs.addSpace({key: "j", name: n})': "`name`",
            "p = bar([1], height: 5)": "`height`",
            "tx, rx = chan(Int, 1)\ntx.send(1)\n"
            "select:\n  x = rx.recv(timeout: 1s) => print(x)": "`recv`",
        }.items():
            with self.subTest(code):
                found = self.warnings(code)
                self.assertEqual(len(found), 1, found)
                self.assertIn(name, found[0])

    def test_an_invalid_option_of_a_spawn_is_an_error(self):
        for code, name in {
            "sys.gather([sys.spawn(f, [1], {nonsense: 3})])": "`nonsense`",
            'sys.gather([sys.spawn(f, [1], {on: "here", cpu: 2})])': "`cpu`",
            "sys.gather([sys.spawn(f, [1], timeout: 1s)])": "`timeout`",
            "sys.gather([sys.spawn(f, [1], 2)])": "this argument",
            'sys.gather([sys.spawn(f, [1], on: "here", on: "b")])': "`on`",
            'box.run(f, [1], on: "gpu")': "`on`",
            "sys.spawn(f, [1], deadline: 5)": "must be a Duration",
        }.items():
            with self.subTest(code):
                self.assert_refused(self.code(BEFORE + code), name)

    def test_options_that_are_used_cause_no_warning(self):
        self.assertEqual(self.warnings(
            'print(sys.gather([sys.spawn(f, [1], {on: "here"}), '
            'spawn f(2, on: "here"), sys.spawn(() => 3, on: "here"), '
            'sys.spawn(f, [4], {})]))'), [])


if __name__ == "__main__":
    unittest.main()
