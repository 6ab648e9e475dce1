#!/usr/bin/python3
"""`:connect` adds machines to a session that is already running."""
import signal
import socket
import subprocess
import unittest

import agents
import durable
import kernel_client
import shell

EARLIER = ("fn square(n: Int): n * n",
           "fn spin(): (n = 0; while n >= 0: n = square(n) % 7)",
           "c = spawn spin()")


class Connect(durable.DurableTest):
    def typed(self, *lines):
        return self.run_shell("-i", stdin="\n".join(lines).encode() + b"\n")

    def test_earlier_code_and_fibrils_run_on_the_new_nodes(self):
        self.start_agent()
        done = self.typed(
            *EARLIER, ":connect local", 'sys.migrate(c, "local")',
            "sys.inspect(c).node", ":connect exec:far=env",
            'sys.on("far", () => square(7))', ":save saved.m31")
        self.assertIn("> local\nm31> local\nm31> m31> 49\n", done.text)
        self.assertIn("[connected to local, far]", done.complaint)
        self.assert_ok(self.run_shell("check", "saved.m31"))

    def test_mistakes_leave_the_session_usable(self):
        for lines, said in [
                ([":connect"], "needs machines"),
                ([":connect big"], "write ssh:big"),
                ([":connect exec:far=false"], "error: exec:far"),
                ([":enter sys.quota()", ":connect local"], "in a sandbox")]:
            done = self.typed(*lines, "sys.gather([spawn abs(-3)])[0]")
            self.assertIn(said, done.complaint)
            self.assertIn("> 3\n", done.text)

    def test_ctrl_c_ends_the_wait(self):
        prompt = self.start("-c", ":connect exec:far=sh -c 'sleep 600' sh",
                            stdin=subprocess.DEVNULL, text=True)
        self.assertIn("far is connecting", prompt.stderr.readline())
        prompt.send_signal(signal.SIGINT)
        self.assertIn(prompt.wait(60 * shell.PATIENCE), (130, -signal.SIGINT))

    def test_a_notebook_connects(self):
        self.start_agent()
        home = kernel_client.Home()
        self.addCleanup(home.remove)
        kernel = kernel_client.Kernel(home, XDG_RUNTIME_DIR=self.folder)
        self.addCleanup(kernel.stop)
        kernel.run(EARLIER[0])
        kernel.run(":connect local\n")
        self.assertEqual(agents.printed(
            kernel, 'print(sys.on("local", () => square(3)))'), "9\n")

    def test_a_restored_session_connects(self):
        self.start_agent()
        self.output(EARLIER[0])
        self.kill_session()
        self.assertIn("after a restart",
                      self.cell(":connect exec:far=env").complaint)
        self.assertEqual(self.output('sys.on("far", () => square(3))'), "9")

    def test_an_attached_session_says_where_a_file_is_missing(self):
        self.start_agent()
        for code in 'files("a*.csv") | count', 'host.read("a.csv")':
            self.assert_fails(self.cell(code), self.folder,
                              f"this session runs on {socket.gethostname()}")
            self.assertNotIn("session runs", self.code(code).complaint)


if __name__ == "__main__":
    unittest.main()
