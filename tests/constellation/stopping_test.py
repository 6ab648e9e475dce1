#!/usr/bin/python3
"""Ctrl-C stops one cell with its fibrils, and `:stop` stops all fibrils: in
the shell, in attached sessions and in notebooks."""
import os
import signal
import subprocess
import unittest

import agents
import kernel_client

SERVER = "to, from = sys.spawn(() => (while True: "\
    "PARENT.send(PARENT.recv() + 1)), []); None"
ASK = "to.send(41); print(from.recv())"
NAMES = "print(fibrils() | map(.name) | sort)"
# It leaves grandchildren that compute, sleep and wait for a channel.
FAMILY = """fn spin(): (while True: None)
fn rest(): sys.sleep(1h)
fn listen(): PARENT.recv() + 1
fn parent(): (kept = [spawn spin(), spawn rest()]; PARENT.send(1); rest())
"""
CELL = "a = spawn parent(); b = spawn listen(); a[1].recv(); "\
    'print("begun"); sys.sleep(1h)'


class Stopping:
    """A front end provides `printed`, `begin` and `interrupt`."""

    def test_ctrl_c_spares_the_fibrils_of_earlier_cells(self):
        for cell in [SERVER, *FAMILY.splitlines()]:
            self.printed(cell)
        before = self.printed(NAMES)
        for _ in range(2):
            self.begin(CELL)
            self.interrupt()
            self.assertEqual(self.printed(NAMES), before)
            self.assertEqual(self.printed(ASK), "42\n")

    def test_ctrl_c_spares_a_program_of_an_earlier_cell(self):
        self.printed('p = sh.start("cat", jail: False); None')
        self.begin('print("begun"); sh("sleep 3600", jail: False)')
        self.interrupt()
        self.assertEqual(
            self.printed('p.input.send("a"); print(p.output.recv())'), "a\n")

    def test_a_hook_outlives_the_cell_that_set_it(self):
        self.printed("box = sandbox({clock}); None")
        self.printed("fn guest(): (PARENT.recv() + 1; clock.now())")
        self.printed("to, from = box.spawn(guest, []); None")
        self.begin('box.on("clock.now", () => 5s); print("begun"); '
                   "sys.sleep(1h)")
        self.interrupt()
        self.assertEqual(self.printed(ASK), "5s\n")

    def test_stop_ends_all_fibrils(self):
        for cells in ([":stop"], ["shell.stop()"],
                      [":enter sandbox({print})", ":stop", ":exit"]):
            for cell in [SERVER, *cells]:
                self.printed(cell)
            self.assertEqual(self.printed(NAMES), '["<cell>"]\n')

    def test_a_channel_is_closed_across_cells(self):
        self.printed("tx, rx = chan(Int); None")
        self.printed("sys.spawn(() => (tx.send(1); tx.close()), []); None")
        self.printed("c = sys.spawn(() => [n for n in rx], []); None")
        self.assertEqual(self.printed("print(c[1].recv())"), "[1]\n")


class Shell(Stopping, agents.AgentTest):
    def options(self):
        return ["--processors", "4"]

    def setUp(self):
        super().setUp()
        self.process = self.start(*self.options(), "-i", text=True,
                                  stdin=subprocess.PIPE,
                                  stderr=subprocess.STDOUT)

    def until(self, mark):
        text = ""
        while not text.endswith(mark):
            line = self.process.stdout.readline()
            self.assertTrue(line, text)
            text += line
        return text.removesuffix(mark)

    def type(self, cell):
        print(cell, file=self.process.stdin, flush=True)

    def printed(self, cell):
        self.type(cell + '\nprint("done")')
        text = self.until("done\n")
        self.assertNotIn("error", text)
        return "".join(text.split("m31> "))

    def begin(self, cell):
        self.type(cell)
        self.until("begun\n")

    def interrupt(self):
        self.process.send_signal(signal.SIGINT)
        self.until("variables keep their last values\n")


class OnAgents(Shell):
    def options(self):
        self.agent()
        return ["--connect", "--place=agents"]


class Attached(Shell):
    def options(self):
        self.agent()
        self.addCleanup(self.run_shell, "sessions", "--end", "work")
        return ["--attach", "work"]


class Notebook(Stopping, agents.AgentTest):
    def setUp(self):
        super().setUp()
        home = kernel_client.Home()
        self.addCleanup(home.remove)
        self.kernel = kernel_client.Kernel(home)
        self.addCleanup(self.kernel.stop)
        self.running = None

    def printed(self, cell):
        reply, outputs = self.kernel.run(cell)
        self.assertEqual(reply["status"], "ok", reply)
        return kernel_client.text_in(outputs)

    def begin(self, cell):
        self.running = self.kernel.client.execute(cell, allow_stdin=False)
        get = self.kernel.client.get_iopub_msg
        while get(timeout=kernel_client.TIMEOUT_S)["msg_type"] != "stream":
            pass

    def press(self):
        self.kernel.interrupt()

    def interrupt(self):
        self.press()
        reply = self.kernel.reply_to(self.running)["content"]
        self.assertEqual(reply["ename"], "Interrupted")
        # A second click, which comes when no cell runs, stops nothing.
        self.kernel.interrupt()


class NotebookWithSignal(Notebook):
    def press(self):
        os.kill(self.kernel.pid, signal.SIGINT)


if __name__ == "__main__":
    unittest.main()
