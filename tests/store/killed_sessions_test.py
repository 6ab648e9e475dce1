#!/usr/bin/python3
"""What killed sessions leave in a store goes when somebody else writes."""
import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from verify import shell, verify  # noqa: E402

COUNT = """fs.addSpace({key: "word", value: {freq: Int}})
for i in 0..5: fs.invoke({word: "a", freq: Int.incr}).freq
"""


class KilledSessions(shell.ShellTest):
    def start_and_wait(self, name):
        """A session that has written, and stays until it is killed."""
        code = f'{COUNT}host.write("{self.path(name)}", ""); sys.sleep(100s)'
        session = self.start("-c", code)
        shell.eventually(lambda: os.path.exists(self.path(name))
                         or session.poll() is not None, "it has written")
        return session

    def test_their_tokens_go_while_another_session_has_the_store_open(self):
        living = self.start_and_wait("living")
        for number in (signal.SIGKILL, signal.SIGTERM, signal.SIGHUP):
            killed = self.start_and_wait(number.name)
            verify(self, tokens="10")
            killed.send_signal(number)
            killed.communicate()
            self.assert_ok(self.code(COUNT))
            verify(self, tokens="5")
        living.kill()
        living.communicate()
        self.assert_ok(self.code(COUNT))
        verify(self, tokens="0")


if __name__ == "__main__":
    unittest.main()
