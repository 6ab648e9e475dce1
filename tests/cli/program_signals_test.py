#!/usr/bin/python3
"""A program that is stopped gets the signal that bash would send, and time to
clean up."""
import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import jail  # noqa: E402
import observer  # noqa: E402
import shell  # noqa: E402

CALLS = [
    "sh(@)",
    "sh.run(@, timeout: 1h)",
    "p = sh.start(@)\nfor line in p.output: None\np.status.recv()",
    "[1] | parallel(n => sh(@))",
    'sh.each(@, on: "here")',
]
STREAMS = [
    "sh.lines(@)",
    "1..3 | sh.lines(@)",
    "stdin | sh(@)",
    "s = stdin | sh(@)\nfor line in s: print(line)",
]
AWAIT_START = 'while not host.exists("pid"): sys.sleep(5ms)\n'


class ProgramSignals(observer.Observing, shell.ShellTest):
    def run_call(self, code, mode="quiet"):
        return self.launch(
            shell.SHELL,
            "-c",
            code.replace("@", f'"{self.command(mode)}", jail: False'),
        )

    @unittest.skipIf(
        shell.ATTACHED, "the session only learns that its front end is gone"
    )
    def test_a_program_observes_what_it_does_under_bash(self):
        self.compare_with_bash(CALLS, STREAMS)

    def test_a_second_ctrl_c_kills_it(self):
        self.check_second_ctrl_c("sh(@)")

    def test_a_program_that_ignores_the_signal_is_killed(self):
        self.run_call("sh(@)", "stubborn").send_signal(signal.SIGHUP)
        self.assertEqual(self.await_end(), ("SIGHUP", False))

    def test_its_last_messages_are_shown(self):
        self.assertIn(
            b"cleaning up\n", shell.interrupt(self.run_call("sh(@)"))[0]
        )

    def test_other_reasons_to_stop(self):
        for code, mode, expected in [
            ("stdin | sh(@) | take(1)", "talkative", ("SIGPIPE", True)),
            (f"p = sh.start(@)\n{AWAIT_START}", "quiet", ("SIGTERM", True)),
            (f"s = stdin | sh(@)\n{AWAIT_START}", "quiet", ("SIGTERM", True)),
            (
                (
                    "f = sys.spawn(() => sh(@),"
                    f" [])\n{AWAIT_START}sys.kill(f)\nsys.sleep(1h)"
                ),
                "quiet",
                ("SIGTERM", True),
            ),
            (f"sh(@, timeout: {shell.PATIENCE}s)", "quiet", ("SIGTERM", True)),
            (
                f"p = sh.start(@)\n{AWAIT_START}p.stop()",
                "quiet",
                (None, False),
            ),
        ]:
            with self.subTest(code):
                self.run_call(code, mode)
                self.assertEqual(self.await_end(), expected)

    def test_nohup_protects_the_shell_and_its_program(self):
        process = self.launch(
            "nohup", shell.SHELL, "-c", f'sh("{self.command()}", jail: False)'
        )
        process.send_signal(signal.SIGHUP)
        process.send_signal(signal.SIGINT)
        self.assertEqual(self.await_end(), ("SIGINT", True))

    @unittest.skipUnless(jail.is_here(shell.SHELL), "there is no jail")
    def test_the_signal_reaches_a_jail_but_a_sandbox_gets_no_time(self):
        command = (
            "trap 'echo tidy >&2; exit' INT; echo ready; while :; do sleep"
            " 0.01; done"
        )
        flow = f'printLines(stdin | sh("{command}"))'
        for code, cleans_up in (flow, True), (
            f"sandbox({{sh, stdin, print}}).run(() => {flow})",
            False,
        ):
            process = self.start("-c", code)
            self.assertEqual(process.stdout.readline(), b"ready\n")
            self.assertEqual(
                b"tidy\n" in shell.interrupt(process)[0], cleans_up
            )


if __name__ == "__main__":
    unittest.main()
