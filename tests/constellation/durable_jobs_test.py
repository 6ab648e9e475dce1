#!/usr/bin/python3
"""Jobs in a durable session: what survives a restart, and how they are
listed."""
import re
import subprocess
import unittest

import agents
import durable
import shell

KILL = """fn restart():
  try: sh("COMMAND", jail: False)
  catch (e: errors.Unknown): None
"""
SAVE = KILL + """fn row(id: Int):
  if id in [1, 20, 21, 39]: restart()
  cells = ["id": id, "odd": id % 2]
  if id > 20: cells["late"] = -id
  cells
files("in.csv") | csv | map(r => row(r.id)) | host.save(TARGET)"""
RESIDENT = """fn double(inbox: Receiver[Int], outbox: Sender[Int]):
  for n in inbox: outbox.send(2 * n)
other = sys.agents()[-1].name"""
ASK = "questions.send(21); answers.recv()"


class Jobs(durable.DurableTest):
    def await_listed(self, pattern, *options):
        agents.eventually(
            lambda: re.search(pattern,
                              self.run_shell("sessions", *options).text),
            lambda: self.run_shell("sessions", *options).text)

    def test_saving_goes_on_after_a_restart(self):
        self.start_agent()
        self.write("in.csv", "id\n" + "".join(f"{n}\n" for n in range(40)))
        for name, options, reader in (
                ("a.csv", "", "lines"), ("a.json.gz", "", "lines"),
                ("a.parquet", "", "parquet"),
                ("b.csv", ", parts: True", "lines"),
                ("a.tsv", ', by: "odd"', "lines")):
            with self.subTest(name):
                saved = []
                pattern = name + "/*" * ("parts" in options)
                for folder, command in (("calm", "true"),
                                        ("killed", "kill -9 $PPID")):
                    self.output(f'host.mkdir("{folder}")\n' + SAVE.replace(
                        "COMMAND", command).replace(
                            "TARGET", f'"{folder}/{name}"{options}'))
                    saved.append(self.stored(
                        f'files("{folder}/**/{pattern}") | {reader}'))
                self.assertIn("-39", saved[0])
                self.assertEqual(saved[1], saved[0])

    def test_a_resident_is_started_again(self):
        self.agent("--local", "2", "--cores", "1").await_log(
            "(?s)is ready.*is ready")
        connect = ("--connect", "local")
        self.assert_ok(self.run_shell(*connect, *self.arguments(RESIDENT + """
questions, answers = sys.resident(double, on: other, restarts: 2)""")))
        for _ in range(2):
            self.assertEqual(self.output(ASK), "42")
            self.kill_session()
            self.assert_fails(self.cell(ASK), "Unknown", "was restarted")
        self.assertEqual(self.output(ASK), "42")
        self.assertRegex(self.output("sys.top()"), "running +calls")
        self.output("questions, answers = 0, 0")
        self.await_listed(r"\A\Z", "--jobs")

    def test_a_failed_job_is_listed_and_logged(self):
        self.start_agent()
        fail = 'fn fail(): raise ValueError("no input")\n'
        for name, code in (("cell", "fail()"), ("held", "job = spawn fail()"),
                           ("dropped", "_ = spawn fail()")):
            self.cell(fail + code, name)
            self.await_listed(f"{name} +failed, durable .*no input")
            self.own_agent.await_log(f"session {name} has failed.*no input")
        self.reboot()
        for name in ("cell", "held", "dropped"):
            self.await_listed(f"{name} +failed, durable")
        self.output("1", "cell")
        self.await_listed("cell +idle, durable")

    def test_the_jobs_that_a_reboot_would_end_are_listed(self):
        self.start_agent()
        self.output("total = 1", "resting")
        self.assertEqual(
            self.assert_ok(self.run_shell("sessions", "--jobs")).text, "")
        job = "fn nap(): sys.sleep(1h)\njob = spawn nap()"
        self.output(job)
        self.assert_ok(self.run_shell("--attach", "plain", "-c", job))
        self.await_listed(r"cell\n\S*plain +any reboot.*\n"
                          r"\S*work +a reboot after an upgrade.*\n\Z",
                          "--jobs")
        self.assertEqual(self.run_shell("sessions", "--jobs").status, 1)

    def test_a_shell_does_not_wait_for_an_upgraded_agent(self):
        self.start_agent()
        waiting = self.start(*self.arguments("print(1); sys.sleep(1h)"))
        self.assertEqual(waiting.stdout.readline(), b"1\n")
        self.own_agent.kill()
        upgraded = self.enterContext(subprocess.Popen(
            [self.other_build("m31d"), "--local", "1"],
            env=self.environment, stderr=subprocess.DEVNULL))
        self.addCleanup(upgraded.kill)
        _, err = waiting.communicate(timeout=60 * shell.PATIENCE)
        self.assertNotEqual(waiting.returncode, 0)
        self.assertIn(b"its agent was upgraded", err)


if __name__ == "__main__":
    unittest.main()
