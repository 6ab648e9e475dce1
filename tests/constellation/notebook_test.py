#!/usr/bin/python3
"""A notebook computes on the agents of $M31_CONSTELLATION."""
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

        def printed(code):
            messages = []
            kernel.client.execute_interactive(
                code, output_hook=messages.append,
                timeout=kernel_client.TIMEOUT_S)
            return "".join(each["content"]["text"] for each in messages
                           if each["content"].get("name") == "stdout")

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


if __name__ == "__main__":
    unittest.main()
