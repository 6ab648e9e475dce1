#!/usr/bin/python3
"""Programs on another node behave as they do on this one."""
import unittest

import agents
import live_example
import observer
import program_lines
import shell

CALLS = [
    'sh(@, on: "b")',
    "sh.each(@)",
    'p = sh.start(@, on: "b")\np.status.recv()',
    'sys.on("b", () => sh(@))',
]
STREAMS = ['sh.lines(@, on: "b")', "sh.follow(@)"]


class RemotePrograms(
    observer.Observing, program_lines.ProgramLines, agents.AgentTest
):
    where = 'jail: False, on: "b"'

    def setUp(self):
        super().setUp()
        self.agent(
            "--local",
            "1",
            "--name",
            "b",
            prefix=["env", "-C", self.folder],
            WHO="b",
        )
        self.environment["M31_CONSTELLATION"] = "local"

    def test_a_program_observes_what_it_does_under_bash(self):
        self.compare_with_bash(CALLS, STREAMS)

    def test_options_on_each_node(self):
        arguments = '"echo $WHO$A; exit 1", jail: False, env: {A: 1}, ok: [1]'
        self.assert_prints(
            f"sh.each({arguments}) | map(r => r.state + r.output)", "okb1"
        )
        self.assertEqual(
            self.code(f"sh.follow({arguments}) | map(.line)").text, "b1\n"
        )

    def test_a_secret_does_not_leave_its_node(self):
        for function in "sh", "sh.lines":
            self.assert_fails(
                self.code(
                    function
                    + '("true", on: "b", env: {T:'
                    ' sys.secretEnv("HOME").allow(env: "T")})'
                ),
                "cannot leave this node",
            )

    def test_a_file_of_the_node_is_followed(self):
        process = self.start(
            "-c", 'files("log", follow: True, on: "b") | json | map(.status)'
        )
        for status in 200, 404:
            live_example.add_request(self.path("log"), status)
            self.assertEqual(int(process.stdout.readline()), status)

    def test_a_second_ctrl_c_kills_it(self):
        self.check_second_ctrl_c('sh(@, on: "b")')

    def test_it_gets_sighup_if_the_shell_is_killed(self):
        self.launch(
            shell.SHELL, "-c", f'sh("{self.command()}", jail: False, on: "b")'
        ).kill()
        self.assertEqual(self.await_end(), ("SIGHUP", True))


if __name__ == "__main__":
    unittest.main()
