#!/usr/bin/python3
"""A script in a named session replaces its previous run, the session keeps a
log, and another session can steer its fibrils."""
import pathlib
import re
import unittest
import urllib.request

import agents
import durable

SCRIPT = """fn tick(word: String):
  try: sys.sleep(1h)
  finally: print("stopping", word)
spawn tick("VERSION")
spawn sh("sleep 3600", jail: False)
None
"""
ADD = 'net.lookup("/service/adder", Service[Int, Int]).call'
COUNT = "print(len(sys.fibrils()) - 1)"


class Reruns(durable.DurableTest):
    def setUp(self):
        super().setUp()
        self.start_agent()

    def script(self, text, *arguments, name="main.m31"):
        self.write(name, text)
        return self.run_shell("--attach", "work", "--durable", name,
                              *arguments)

    def log(self, name="work"):
        return self.run_shell("sessions", "--log", name)

    def test_a_script_replaces_its_previous_run_once_it_is_correct(self):
        self.assert_ok(self.script(SCRIPT.replace("VERSION", "one")))
        self.assert_refused(self.script(SCRIPT + "1 + 'a'"))
        self.assertEqual(self.output(COUNT), "2")
        done = self.assert_ok(self.script(SCRIPT.replace("VERSION", "two")))
        self.assertEqual(done.text, "stopping one\n")
        self.assertIn("[stopped 2 fibrils of the previous run]",
                      done.complaint)
        self.assertEqual(self.output(COUNT), "2")

    def test_other_arguments_other_scripts_and_cells_replace_nothing(self):
        sleeper = "spawn sys.sleep(1h)"
        for arguments, name in zip("aba", ["x.m31", "x.m31", "y.m31"]):
            self.assert_ok(self.script(sleeper, arguments, name=name))
        for _ in range(2):
            self.output(sleeper)
        self.kill_session()
        self.assert_ok(self.script(sleeper, "b", name="x.m31"))
        self.assertEqual(self.output(COUNT), "5")

    def test_servers_are_closed_and_services_stay(self):
        url = self.assert_ok(self.script("""
fn add(sum: Int, n: Int) -> (Int, Int): (sum + n, sum + n)
_ = net.service("adder", add, state: 0)
print(net.serve({answer: 42}, public: True).url)""")).text.strip()
        self.assertEqual(self.output(ADD + "(2)"), "2")
        self.assertIn("1 server", self.assert_ok(self.script("1")).complaint)
        client = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        self.assertRaises(OSError, client.open, url)
        self.kill_session()
        self.assert_ok(self.script("2"))
        self.assertEqual(self.output(ADD + "(3)"), "5")

    def test_the_log_has_what_was_said_while_nobody_listened(self):
        self.assert_ok(self.script("""print("first\\nsecond")
fn late() -> None:
  while not host.exists("go"): sys.sleep(5ms)
  eprint("\\u{1b}[2J late")
  raise errors.ValueError("lost")
spawn late()"""))
        self.write("go", "")
        agents.eventually(lambda: "ValueError: lost" in self.log().text)
        self.assert_ok(self.run_shell("sessions", "--end", "work"))
        text = self.assert_ok(self.log()).text
        lines = re.findall(r"(?m)^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ (.*)", text)
        self.assertEqual(len(lines), text.count("\n"))
        self.assertEqual(lines[:3], ["[running main.m31]", "first", "second"])
        self.assertNotIn("\x1b", text)
        self.assert_fails(self.log("nosuch"), "no log")
        self.assert_fails(self.log("../work"), "session name")

    def test_the_log_keeps_its_end_in_two_private_files(self):
        self.output('for n in 0..20000: print(n, repeat("x", 1000))')
        files = list(pathlib.Path(self.folder).glob("state/**/work.log*"))
        self.assertEqual([each.stat().st_mode & 0o777 for each in files],
                         [0o600] * 2)
        self.assertLessEqual(max(each.stat().st_size for each in files),
                             8 << 20)
        numbers = [int(line.split()[1])
                   for line in self.log().text.splitlines()[1:]]
        self.assertEqual(numbers, list(range(numbers[0], 20000)))
        self.assertGreater(len(numbers), 8000)

    def test_another_session_steers_a_fibril(self):
        self.output('_, far = sys.spawn(() => sys.sleep(1h), [], name: "far")')
        self.assert_prints("""
row = sys.fibrils(everywhere: True) | filter(r => r.name == "far") | first
sys.pause(row)
print("paused" in sys.inspect(row).state)
sys.resume(row)
print("paused" in sys.inspect(row).state, sys.migrate(row, "here"))
try: _ = sys.migrate(row, "nowhere") catch (e: errors.NotFound): print("no")
try: sandbox({sys}).run((uri: String) => sys.kill(uri), [row.uri])
catch (e: errors.Denied): print("denied")
sys.kill(row)
try: sys.kill(row) catch (e: errors.Stale): print("ended")""",
                           "True\nFalse here\nno\ndenied\nended")
        self.assert_fails(self.cell("far.recv()"), "killed by another session")

    def test_tests_can_use_agents(self):
        self.write("t.m31", 'test "one": assert len(sys.agents()) == 1\n')
        self.assert_ok(self.run_shell("test", "--connect", "local", "t.m31"))
        self.assertEqual(self.run_shell(
            "test", "t.m31", M31_CONSTELLATION="local").status, 1)


if __name__ == "__main__":
    unittest.main()
