#!/usr/bin/python3
"""Programs on another node behave as they do on this one."""
import unittest

import agents
import observer
import shell

CALLS = [
    'sh(@, on: "b")',
    "sh.each(@)",
    'p = sh.start(@, on: "b")\np.status.recv()',
    'sys.on("b", () => sh(@))',
]
STREAMS = ["sh.follow(@)"]


class RemotePrograms(observer.Observing, agents.AgentTest):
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

    def test_a_second_ctrl_c_kills_it(self):
        self.check_second_ctrl_c('sh(@, on: "b")')

    def test_it_gets_sighup_if_the_shell_is_killed(self):
        self.launch(
            shell.SHELL, "-c", f'sh("{self.command()}", jail: False, on: "b")'
        ).kill()
        self.assertEqual(self.await_end(), ("SIGHUP", True))


if __name__ == "__main__":
    unittest.main()
