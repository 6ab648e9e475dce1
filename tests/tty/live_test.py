#!/usr/bin/python3
"""Live streams and external programs at the prompt."""
import re
import unittest

from terminal import Terminal, shell

import live_example
import observer


class Live(observer.Observing, shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.terminal = Terminal(self.folder)
        self.addCleanup(self.terminal.close)

    def test_the_example_of_the_cookbook_shows_tables(self):
        log = self.write("app.log", "")
        self.terminal.line(live_example.code("app.log"))
        for status in 200, 404:
            live_example.add_request(log, status)
            shell.eventually(
                lambda: re.search(
                    rf"{status} +1\n", "\n".join(self.terminal.all_lines())
                ),
                self.terminal.screen,
            )
        self.terminal.type("C-c")
        self.terminal.wait("interrupted")

    def test_ctrl_c_reaches_only_the_programs_of_its_cell(self):
        self.terminal.run('earlier = sh.lines("yes", jail: False)')
        self.terminal.line("!" + self.command())
        shell.eventually(lambda: self.noted("pid"), "the program starts")
        self.terminal.type("C-c")
        self.assertEqual(self.await_end(), ("SIGINT", True))
        shell.eventually(
            lambda: self.terminal.all_lines()[-1] == "m31>",
            "the prompt returns",
        )
        self.assertEqual(
            self.terminal.run("earlier | take(3mb) | count")[1], ["3000000"]
        )

    def test_a_dropped_stream_closes_the_pipe(self):
        self.terminal.run(
            f'sh.lines("{self.command("talkative")}", jail: False) | take(1)'
        )
        self.assertEqual(self.await_end(), ("SIGPIPE", True))


if __name__ == "__main__":
    unittest.main()
