#!/usr/bin/python3
"""The names, cells and output of a durable session survive its process."""
import os
import pathlib
import re
import signal
import subprocess
import unittest

import agents
import durable
import kernel_client
import notebooks
import seeds
import shell

PLAIN_CELLS = [
    'n = 1; text = "añ"; half = 0.5; pairs = [(1, "a"), (2, "b")]',
    "fn twice(x: Int): 2 * x",
    'rows = [{city: "Rome", amount: twice(n)}]; seen = {"a": [1.5]}',
    "print(n, text, half, pairs, rows, seen)",
    "fn twice(x: Int): x + x + n",
    "n = twice(n); rows.append({city: text, amount: n})",
    "1 // 0",
    "twice(text)",
    "rows",
    "print(len(_), twice(4))",
    ":forget half",
    "half",
    'n = "now a string"; nothing = rows | take(0) | list',
    "print(n, nothing, toCsv(rows))",
]
# These need the same build.
OTHER_CELLS = [
    "base = 10; add = (x: Int) => x + base; base = 0",
    "print(add(1))",
    "s, r = chan(Int, 2); s.send(5); s.send(6)",
    "print(r.recv())",
    "s.close()",
    "print(r | list)",
    "fn serve():\n  total = 0\n  while True:\n    total += PARENT.recv()\n"
    "    PARENT.send(total)",
    "to, back = sys.spawn(serve, []); to.send(3)",
    "to.send(4); print(back.recv(), back.recv())",
]


def without_notes(text):
    return re.sub(r"(?m)^\[.*\]\n", "", text)


class Names(durable.DurableTest):
    def setUp(self):
        super().setUp()
        self.start_agent()

    def transcript(self, cells, run):
        return [(code, done.status, done.text, without_notes(done.complaint))
                for code in cells for done in [run(code)]]

    def test_hidden_variables_stay_hidden(self):
        for code in ("key = 7; box = sandbox({print})",
                     ":enter box, variables: False", "own = 5"):
            self.output(code)
        self.kill_session()
        self.assertEqual(self.output("own"), "5")
        self.assertIn("hidden from the sandbox", self.cell("key").complaint)
        self.output(":leave")
        self.assertEqual(self.output("key + own"), "12")

    def test_a_sent_module_and_its_space_outlive_the_process(self):
        self.output('fs.addSpace({name: "order", key: "id", value: {n: Int}})')
        self.write("jobs.m31", 'fn setup(): fs.addSpace({name: "job", '
                   'key: "id", value: {n: Int}})\n'
                   'fn add(id: String): fs.invoke({id, n: Int.incr}).n\n')
        self.output('import jobs; jobs.setup(); jobs.add("a")')
        pathlib.Path(self.path("jobs.m31")).unlink()
        self.kill_session()
        self.assertEqual(
            self.output('print(jobs.add("a"), fs.count("order"))'), "2 0")

    def expected_transcript(self, cells):
        transcript = self.transcript(cells, lambda code: self.run_shell(
            "--attach", "plain", "-c", code))
        self.run_shell("sessions", "--end", "plain")
        return transcript

    def test_a_kill_after_each_cell_changes_no_output(self):
        def run_and_kill(code):
            done = self.cell(code)
            self.kill_session()
            return done

        cells = PLAIN_CELLS + OTHER_CELLS
        expected = self.expected_transcript(cells)
        self.assertEqual(expected[-1][1:3], (0, "3 7\n"))
        self.assertEqual(self.transcript(cells, run_and_kill), expected)

    def test_a_random_notebook_agrees_with_its_model_despite_kills(self):
        chance = seeds.generator("notebook")
        for cell in notebooks.Notebook(chance).cells(40, interrupts=False):
            done = self.cell(cell.code)
            self.assertEqual(notebooks.values_in(done.text), cell.printed,
                             cell.code + done.complaint)
            if chance.random() < 0.3:
                self.kill_session()

    def test_another_build_knows_what_a_failed_cell_has_left_out(self):
        self.output("x = 1")
        self.output("limit: Int? = None")
        self.output("limit = 5")
        self.assertEqual(self.cell('_ = 1 // 0; x = "a"').status, 1)
        run = self.use_other_build()
        self.assertEqual(run("print(x + limit)").text, "6\n")

    def test_another_build_restores_plain_data_and_names_the_rest(self):
        expected = self.expected_transcript(PLAIN_CELLS)
        first = self.transcript(PLAIN_CELLS[:6], self.cell)
        self.output("s, r = chan(Int, 1); s.send(1)\n"
                    "c = sys.spawn(() => sys.sleep(1h), [])")
        run = self.use_other_build()
        notes = run("").complaint
        self.assertIn("its fibrils have ended", notes)
        self.assertRegex(notes, r"not restored: c \(it is not plain data\), r")
        self.assertEqual(first + self.transcript(PLAIN_CELLS[6:], run),
                         expected)

    def test_a_notebook_finds_its_names_after_a_reboot(self):
        home = kernel_client.Home()
        self.addCleanup(home.remove)
        subprocess.run(
            [kernel_client.KERNEL, "--install", "--attach", "work",
             "--durable"], env=home.environment, check=True,
            stdout=subprocess.DEVNULL)
        kernel = kernel_client.Kernel(home, name="m31-work",
                                      XDG_RUNTIME_DIR=self.folder)
        self.addCleanup(kernel.stop)
        count = 300 // shell.SLOW
        for n in range(count):
            agents.printed(kernel, f"fn f{n}(x: Int): x + {n}\n"
                                   f"v{n} = [f{n}(1)]")
        self.reboot()
        every = " + ".join(f"v{n}[0] + f{n}(0)" for n in range(count))
        self.assertEqual(agents.printed(kernel, f"print({every})"),
                         f"{count * count}\n")

    def test_output_that_no_shell_has_seen_survives_a_shutdown(self):
        process = self.start(*self.arguments("""print("on")
while not host.exists("go"): sys.sleep(5ms)
for n in 0..1000: print(n)
try: host.write("printed", "")
catch (e: errors.Unknown): None
while not host.exists("stop"): sys.sleep(5ms)
print("end")"""))
        process.stdout.readline()
        process.kill()
        process.wait()
        self.write("go", "")
        agents.eventually(lambda: os.path.exists(self.path("printed")))
        self.reboot(signal.SIGTERM)
        self.write("stop", "")
        self.assertEqual(self.output("").removeprefix("on").split(),
                         [*map(str, range(1000)), "end"])

    def test_a_cell_is_saved_without_the_variables_that_it_reads(self):
        self.read_large_variable(beside="0")

    def test_that_also_holds_for_a_variable_with_a_channel(self):
        self.read_large_variable(beside="chan(Int)")

    def read_large_variable(self, beside):
        def written_bytes():
            pid, = durable.session_processes(self.folder)
            counts = pathlib.Path(f"/proc/{pid}/io").read_text()
            return int(re.search(r"wchar: (\d+)", counts)[1])

        count = 100_000 // shell.SLOW ** 2
        self.output(f"""d = {{other: {beside}, by: ["gone": [], "kept":
  [{{id: i, key: sha256(show(i))}} for i in 0..{count}]]}}
d.by.remove("gone")""")
        once = written_bytes()
        self.assertEqual(self.output("len(d.by)"), "1")
        process = self.start(*self.arguments("""total = 0
for row in d.by["kept"]:
  total += row.id
  if row.id < 4:
    try: host.write("row\\(row.id)", "")
    catch (e: errors.Unknown): None
  while row.id == 3 and not host.exists("go"): sys.sleep(5ms)
print(total)"""))
        agents.eventually(lambda: os.path.exists(self.path("row3")))
        if shell.RELEASE:
            self.assertLess(written_bytes() - once, once / 4)
        self.kill_session()
        self.write("go", "")
        self.assertEqual(self.finish(process)[0], f"{sum(range(count))}\n")
        self.assertEqual(self.output('len(d.by["kept"])'), str(count))

    def test_a_shell_attaches_while_the_process_dies(self):
        self.output("x = 7")
        durable.signal_sessions(self.folder, signal.SIGSTOP)
        attached = str(self.own_agent).count("attaches a session")
        process = self.start("--attach", "work", "-c", "x")
        agents.eventually(
            lambda: str(self.own_agent).count("attaches a session") > attached)
        self.kill_session()
        self.assertEqual(self.finish(process)[0], "7\n")

    def test_an_ended_session_stays_ended(self):
        self.output("x = 1")
        self.assertRegex(self.run_shell("sessions").text,
                         "work +idle, durable")
        self.assert_ok(self.run_shell("sessions", "--end", "work"))
        self.reboot()
        self.assertEqual(self.run_shell("sessions").text, "")
        self.assert_refused(self.cell("x"))

    def test_the_option_only_counts_for_a_new_session_with_a_name(self):
        self.assert_ok(self.run_shell("--attach", "work", "-c", "x = 1"))
        self.assertIn("created without --durable", self.cell("x").complaint)
        refused = self.run_shell("--durable", "-c", "1")
        self.assertEqual(refused.status, 2)
        self.assertIn("--attach", refused.complaint)

    def test_the_store_has_no_readable_name_or_value(self):
        self.output('hidden_name = "a hidden value"')
        for path in pathlib.Path(self.path("data")).rglob("*.mdb"):
            self.assertNotIn(b"hidden", path.read_bytes())

    def test_a_session_that_keeps_dying_comes_back_with_its_names(self):
        self.output("x = 7")
        process = self.start(*self.arguments(agents.SPIN + """
fs.addSpace({key: "k", value: {n: Int}})
fs.put({k: "saves the cell", n: 1})
print("on")
spin()"""))
        self.assertEqual(process.stdout.readline(), b"on\n")
        for _ in range(4):
            self.kill_session()
            while b"was restarted" not in process.stderr.readline():
                self.assertIsNone(process.poll())
        self.assertIn(b"died three times", process.stderr.read())
        self.assertEqual(self.output("x"), "7")


if __name__ == "__main__":
    unittest.main()
