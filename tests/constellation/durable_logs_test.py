#!/usr/bin/python3
"""A durable session counts each line of a followed file once, through
rotations and restarts."""
import os
import shutil
import signal
import unittest

import agents
import durable
import seeds
import shell

KILLS = int(os.environ.get("M31_TEST_ROUNDS") or 20)
COUNTER = """fs.addSpace({key: "log", value: {count: Int, sum: Int}})
fn note(log: String, n: Int):
  fs.invoke({log, count: Int.incr, sum: Int.incr(n)})
  None
"""


class Log:
    """Numbers its lines from 1, so that their count and sum reveal a line
    that is lost or repeated."""

    def __init__(self, path, header=""):
        self.path, self.header = path, header
        self.count = self.rotations = 0
        self.begin()

    def begin(self):
        with open(self.path, "w") as file:
            file.write(self.header)

    def append(self, count):
        with open(self.path, "a") as file:
            for _ in range(count):
                self.count += 1
                file.write(f"{self.count},x\n" if self.header
                           else f"{self.count}\n")

    def rotate(self, move=os.rename):
        for older in range(self.rotations, 0, -1):
            os.rename(f"{self.path}.{older}", f"{self.path}.{older + 1}")
        move(self.path, self.path + ".1")
        self.rotations += 1
        self.begin()

    def tally(self):
        return f"({self.count}, {self.count * (self.count + 1) // 2})"


class Logs(durable.DurableTest):
    def tally(self, name):
        return self.stored(f'r = fs.get({{log: "{name}"}})\n'
                           "print((r?.count ?? 0, r?.sum ?? 0))")

    def await_tally(self, name, log):
        agents.eventually(
            lambda: self.tally(name) == log.tally(),
            lambda: f"{name}: {self.tally(name)} != {log.tally()}\n"
            + self.cell("None").complaint)

    def follow(self, name, source, number="Int.parse(item)"):
        self.output(COUNTER + f"""fn count_{name}():
  for item in {source}: note("{name}", {number})
job_{name} = spawn count_{name}()""")

    def while_down(self, change):
        self.own_agent.kill()
        durable.await_end(durable.signal_sessions(self.folder))
        change()
        self.start_agent()

    def begin(self, header="", stages="", number="Int.parse(item)"):
        self.start_agent()
        log = Log(self.path("app.log"), header)
        log.append(10)
        self.follow("app", f'files("app.log", follow: True){stages}', number)
        self.await_tally("app", log)
        return log

    def test_logs_on_three_nodes(self):
        self.environment["M31_CONSTELLATION"] = "local"
        nodes = ["a", "b", "c", "d"]  # The session runs on one of them.
        for node in nodes:
            self.agent("--local", "1", "--name", node)
        logs = {name: Log(self.path(name + ".log"))
                for name in [*nodes, "own"]}
        for name, log in logs.items():
            on = f', on: "{name}"' if name in nodes else ""
            self.follow(name, f'files("{log.path}", follow: True{on})')
        chance = seeds.generator("logs")

        def write_some():
            for log in logs.values():
                log.append(chance.choice([1, 30, 20_000]))
                if chance.random() < 0.4:
                    log.rotate()

        for _ in range(KILLS):
            write_some()
            for name, log in logs.items():
                self.await_tally(name, log)
            write_some()
            shell.let_time_pass(chance.random() * 0.15)
            self.kill_session()
        for name, log in logs.items():
            log.append(1)
            self.await_tally(name, log)

    def test_rotations_while_the_session_is_down(self):
        log = self.begin()
        for moves in [[os.rename] * 3, [shutil.copy], [shutil.copy] * 2]:
            def rotate():
                for move in moves:
                    log.append(5)
                    log.rotate(move)
                log.append(5)

            self.while_down(rotate)
            self.await_tally("app", log)

    def test_rows_of_a_table(self):
        log = self.begin("n,text\n", " | csv", "item.n")
        for _ in range(3):
            log.append(20_000)
            log.rotate()
            log.append(3)
            self.kill_session()
            self.await_tally("app", log)

    def test_a_removed_file_causes_a_warning(self):
        log = self.begin()

        def replace():
            os.remove(log.path)
            log.begin()
            log.append(3)

        self.while_down(replace)
        self.await_tally("app", log)
        self.assertIn("lines may be missing", self.cell("None").complaint)

    def test_stopped_fibrils_commit_their_writes(self):
        self.start_agent()
        spin = COUNTER + """fn spin(log: String):
  note(log, 7)
  while True: None
job = spawn spin("%s")
sys.sleep(20ms)
"""
        self.output(spin % "exit" + "exit()", "first")
        self.assertEqual(self.tally("exit"), "(1, 7)")
        process = self.start(*self.arguments(
            spin % "ctrl-c" + 'print("ready"); sys.sleep(1h)', "second"))
        process.stdout.readline()
        process.send_signal(signal.SIGINT)
        process.wait()
        self.assertEqual(self.tally("ctrl-c"), "(1, 7)")
        self.output(spin % "end", "third")
        self.assert_ok(self.run_shell("sessions", "--end", "third"))
        agents.eventually(lambda: self.tally("end") == "(1, 7)")


if __name__ == "__main__":
    unittest.main()
