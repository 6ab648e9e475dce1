#!/usr/bin/python3
"""The sessions of the package `m31`."""
import concurrent.futures
import contextlib
import io
import os
import signal
import subprocess
import sys
import unittest

from python_case import ROOT, PythonTest, m31, processes, shell

ENDLESS = 'print("begun"); while True: None'


class Interrupting(io.StringIO):
    def write(self, text):
        if "begun" in text:
            raise KeyboardInterrupt


class Sessions(PythonTest):
    def test_variables_last_and_have_types(self):
        session = self.connect(table="records")
        self.write("a", "x y x")
        self.assertIsNone(session.run("fn half(n: Int): n // 2", code=4))
        self.assertEqual(
            session.run("files(names) | words | freq | top(half(code))",
                        names=["a"]), [("x", 2), ("y", 1)])
        self.assertEqual(session.run("code.a", code={"a": '"\\(1)'}), '"\\(1)')

    def test_output_comes_before_run_returns(self):
        session = self.connect()
        for count in 1, 50_000 // shell.SLOW, 1:
            with contextlib.redirect_stdout(io.StringIO()) as output:
                session.run('for _ in 0..count: print("é")', count=count)
            self.assertTrue(output.getvalue() == "é\n" * count)

    def test_errors_are_exceptions(self):
        session = self.connect()
        with self.assertRaisesRegex(m31.CheckError, "did you mean `words`"):
            session.run('"a" | wrods')
        with self.assertRaisesRegex(m31.Error, r"<run 2>:1:\d+") as caught:
            session.run('raise KeyError("no: such")')
        self.assertEqual((caught.exception.kind, caught.exception.message),
                         ("KeyError", "no: such"))
        self.assertIn("has no input", self.error_of(session, 'ask("?")'))
        self.assertIn("<secret", session.run("sys.secret(31)"))

    def test_an_interrupt_keeps_the_session(self):
        session = self.connect()
        with contextlib.redirect_stdout(Interrupting()):
            self.assertRaises(KeyboardInterrupt, session.run, ENDLESS, n=1)
        self.assertEqual(session.run("n + 1"), 2)

    def test_threads_take_turns(self):
        session = self.connect()
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            results = pool.map(lambda n: session.run("n", n=n), range(40))
        self.assertEqual(list(results), list(range(40)))

    def test_a_session_that_cannot_start_says_why(self):
        for options, message in (({"shell": "/absent"}, "install M31"),
                                 ({"memry": 1}, "unknown option --memry"),
                                 ({"agents": "exec:far=false"}, "far")):
            with self.assertRaisesRegex(m31.SessionEnded, message):
                m31.connect(**options)

    def test_a_session_that_has_ended_says_how(self):
        session = self.connect()
        os.kill(*processes(self.folder, b"--python"), signal.SIGKILL)
        for _ in range(2):
            self.assertIn("signal 9", self.error_of(session, "1"))
        session.close()
        self.assertIn("is closed", self.error_of(session, "1"))
        self.assertIn("status 3",
                      self.error_of(self.connect(), "shell.exit(3)"))

    def test_m31sh_ends_with_its_owner(self):
        self.assertEqual(m31.connect().run("1"), 1)
        with subprocess.Popen(
                [sys.executable, "-c",
                 f"import m31; m31.connect().run('{ENDLESS}')"],
                cwd=ROOT / "python", stdout=subprocess.PIPE) as owner:
            self.assertEqual(owner.stdout.readline(), b"begun\n")
            owner.kill()
        self.await_no(b"--python")

    def test_the_versions_agree(self):
        self.assertEqual(self.run_shell("-V").text.split()[1], m31.__version__)


if __name__ == "__main__":
    unittest.main()
