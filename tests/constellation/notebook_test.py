#!/usr/bin/python3
"""A notebook computes on agents, or has its session at one."""
import functools
import subprocess
import unittest

import agents
import kernel_client


class Notebook(agents.AgentTest):
    def test_new_and_changed_functions_also_on_an_agent_that_came_late(self):
        agent = self.agent()
        home = kernel_client.Home()
        self.addCleanup(home.remove)
        kernel = kernel_client.Kernel(
            home, XDG_RUNTIME_DIR=self.folder, M31_CONSTELLATION="local",
            M31_PLACE="agents")
        self.addCleanup(kernel.stop)

        printed = functools.partial(agents.printed, kernel)
        use = "print(sys.gather([spawn g(2)]), sys.nodes()[1].turns)"
        printed("base = 10\nfn f(n: Int): n + base\nfn g(n: Int): 2 * f(n)")
        self.assertEqual(printed(use), "[24] 1\n")
        printed("fn f(n: Int): n + nothing")
        printed("fn f(n: Int): n * base")
        self.assertEqual(printed(use), "[40] 2\n")
        agent.kill()
        self.agent("--local", "1", "--name", "late")
        printed('''while (sys.nodes() | map(.name)) != ["here", "late"]:
                     sys.sleep(10ms)''')
        self.assertEqual(printed(use), "[40] 1\n")

    def test_attached(self):
        self.agent()
        self.addCleanup(self.run_shell, "sessions", "--end", "work")
        home = kernel_client.Home()
        self.addCleanup(home.remove)
        subprocess.run([kernel_client.KERNEL, "--install", "--attach", "work"],
                       env=home.environment, check=True)
        self.assert_ok(self.run_shell("--attach", "work", "-c", "answer = 42"))
        kernel = kernel_client.Kernel(home, name="m31-work",
                                      XDG_RUNTIME_DIR=self.folder)
        self.addCleanup(kernel.stop)
        self.assertEqual(agents.printed(kernel, "print(answer)"), "42\n")
        reply = kernel.reply_to(kernel.client.complete("answ"))
        self.assertEqual(reply["content"]["matches"], ["answer"])
        self.assertIn("<table", str(kernel.outputs_of(
            kernel.client.execute("[{a: answer}]"))))
        kernel.client.execute('name = ask("who? ")', allow_stdin=True)
        kernel.client.get_stdin_msg(timeout=kernel_client.TIMEOUT_S)
        kernel.reply_to(kernel.client.shutdown(), channel="control")
        done = self.run_shell("--attach", "work", "-c", "name", stdin=b"me\n")
        self.assertEqual(done.text, "me\n", done.complaint)


if __name__ == "__main__":
    unittest.main()
