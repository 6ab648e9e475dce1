#!/usr/bin/python3
"""An argument that has no effect is refused."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

BEFORE = "fn f(n: Int): n\nbox = sandbox({g: (x: Int) => x})\n"


class Ignored(shell.ShellTest):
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
            "sys.gather([sys.spawn(f, [1], {nonsense: 3})])": "`nonsense`",
            'sys.gather([sys.spawn(f, [1], {on: "here", cpu: 2})])': "`cpu`",
            "sys.gather([sys.spawn(f, [1], timeout: 1s)])": "`timeout`",
            "sys.gather([sys.spawn(f, [1], 2)])": "this argument",
            'sys.gather([sys.spawn(f, [1], on: "here", on: "b")])': "`on`",
            'box.run(f, [1], on: "gpu")': "`on`",
            "sys.spawn(f, [1], deadline: 5)": "must be a Duration",
            '["a": 1] | sh("cat")': "`keys | sh(..)`",
            'stdin | sh("cat", timeout: 9s)': "`list | sh(..)`",
            'stdin | sh("cat", on: "a")': "`list | sh(..)`",
        }.items():
            with self.subTest(code):
                self.assert_refused(self.code(BEFORE + code), name)

    def test_options_that_are_used_are_accepted(self):
        self.assert_prints(
            BEFORE + 'show(sys.gather([sys.spawn(f, [1], {on: "here"}), '
            'spawn f(2, on: "here"), sys.spawn(() => 3, on: "here"), '
            'sys.spawn(f, [4], {})]))', "[1, 2, 3, 4]")

    def test_a_hook_does_not_drop_labels(self):
        code = """box = sandbox({fs})
box.on("fs.write", (%s) => print(%s))
box.run(() => fs.write("/a", "b"))
box.run(() => fs.write("/a", "b", labels: {k: 1}))"""
        self.assert_prints(code % ("path, text, labels", "labels"),
                           "None\n{k: 1}")
        done = self.code(code % ("path, text", "path"))
        self.assert_fails(done, "TypeError", "fs.write")
        self.assertEqual(done.text, "/a\n")


if __name__ == "__main__":
    unittest.main()
