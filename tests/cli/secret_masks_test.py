#!/usr/bin/python3
"""Secrets stay out of errors, standard error and the records of tasks."""
import os
import pathlib
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

VALUE = "made-up-value-123"
SECRET = 'env = {T: sys.secretEnv("KEY").allow(env: "T"), U: "plain"}\n'
OPTIONS = "env: env, jail: False"


class SecretMasks(shell.ShellTest):
    def test_standard_error_and_errors(self) -> None:
        for end in "", "; exit 1":
            command = f'"cat >/dev/null; echo $U $T >&2{end}", {OPTIONS}'
            for code in (
                f"sh({command})",
                f"sh.lines({command})",
                f'"a" | lines | spread | sh({command})',
                f'"a" | lines | spread | sh.map({command})',
                f"eprint(sh.run({command}))",
                f"eprint(sh.run({command}, ok: [0]))",
            ):
                with self.subTest(code):
                    done = self.code(SECRET + code, KEY=VALUE)
                    self.assertIn("plain <secret KEY>", done.complaint)
                    self.assertNotIn(VALUE, done.text + done.complaint)

    def test_output_is_exact(self) -> None:
        self.assert_prints(SECRET + f'sh("echo $T", {OPTIONS})', VALUE,
                           KEY=VALUE)

    def test_tasks_keep_no_secret(self) -> None:
        for end, status in ("exit 1", 1), (": > out", 0):
            done = self.code(
                SECRET + f'_ = sh.task("echo $T; set -x; : $T; {end}",'
                f' writes: ["out"], {OPTIONS})', KEY=VALUE)
            self.assertEqual(done.status, status, done.complaint)
            self.assertNotIn(VALUE, done.text + done.complaint)
        self.assertIn("<secret KEY>", self.code('show(sh.madeBy("out"))').text)
        for file in pathlib.Path(self.folder).rglob("*"):
            if file.is_file():
                self.assertFalse(VALUE.encode() in file.read_bytes(), file)


if __name__ == "__main__":
    unittest.main()
