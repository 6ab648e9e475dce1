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

    def test_the_errors_of_a_started_program(self) -> None:
        # The value comes in two writes, and the output ends like its start.
        command = ("printf 'a %.4s' $T >&2; echo $T; read x; "
                   "printf '%s b\\nmade' ${T#????} >&2")
        self.assert_prints(
            SECRET + f'p = sh.start("{command}", {OPTIONS})\n'
            'print(p.output.recv()); p.input.send("")\nprint(list(p.errors))',
            VALUE + '\n["a <secret KEY> b", "made"]', KEY=VALUE)

    def test_the_tokens_of_servers(self) -> None:
        for token in 'host.env("KEY")', 's.token("guest")':
            done = self.code(
                's = net.serve({n: 1}, token: host.env("KEY"))\n'
                f'sh("echo \\({token}) >&2; exit 1", jail: False)', KEY=VALUE)
            self.assert_fails(done, "ShellError", "echo <secret token>")
            self.assertNotRegex(done.complaint, VALUE + "|m31t_")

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
