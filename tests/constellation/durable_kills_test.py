#!/usr/bin/python3
"""Running programs are exact although their durable session is killed.

M31_TEST_RUNS=100 repeats Figure 2 and the pipeline.
"""
import os
import pathlib
import re
import signal
import threading
import unittest

import agents
import books as texts
import durable
import figure2
import figure2_test
import seeds
import shell

RUNS = int(os.environ.get("M31_TEST_RUNS", 1))
ROWS = 200_000 if shell.SHORT else 10**6 // shell.SLOW
# A second put would leave no trace, so the import counts. Each print waits
# for the writes before it.
IMPORT = """fs.addSpace({key: {id: Int}, value: {times: Int, name: String}})
for row in files("rows.csv") | csv:
  if row.id % (ROWS // 100) == 0: print(row.id)
  fs.invoke({id: row.id, times: Int.incr, name: row.name})
""".replace("ROWS", str(ROWS))


class Kills(durable.DurableTest):
    def setUp(self):
        super().setUp()
        self.start_agent()

    def kill_after_progress(self, process, progress, rng, kills):
        """Kills the session each time that `progress` has returned something
        new. Returns the number of kills before the program ended."""
        for done in range(kills):
            before = progress()
            agents.eventually(lambda: process.poll() is not None
                              or progress() != before, "the program goes on")
            shell.let_time_pass(rng.uniform(0, 0.02))
            if process.poll() is not None:
                return done
            self.kill_session()
        return kills

    def run_held_program(self, arguments, query, rng, release):
        """Runs a program that cannot end before `release` is called, so that
        it is killed at least once, however slowly the store answers `query`.
        Returns its output and the number of kills."""
        before = self.stored(query)
        process = self.start(*arguments)
        agents.eventually(lambda: process.poll() is not None
                          or self.stored(query) not in ("", before),
                          "the program begins")
        self.assertIsNone(process.poll())
        self.kill_session()
        release()
        kills = 1 + self.kill_after_progress(
            process, lambda: self.stored(query), rng, 7)
        return self.finish(process)[0], kills

    def end_and_forget(self):
        self.assert_ok(self.run_shell("sessions", "--end", "work"))

    def test_figure_2(self):
        expected, kills = texts.words_of_all([]), 0
        for number in range(RUNS):
            rng = seeds.generator(number)
            books = [book for _ in range(4)
                     for book in figure2_test.small_books(rng.getrandbits(32))]
            expected.update(texts.words_of_all(books))
            server = durable.HeldMirror(books, page_books=3, delay_ms=20)
            threading.Thread(target=server.serve_forever, daemon=True).start()
            run = figure2.Run(shell.SHELL, server.port)
            run.environment = self.environment
            place = ["--connect", "--place", "agents"] * (number % 2)
            output, done = self.run_held_program(
                [*place, "--attach", "work", "--durable", run.program],
                'fs.get({word: "pi"})', rng, server.is_open.set)
            kills += done
            self.assertEqual(output.split(), ["pi", str(expected[b"pi"])])
            self.assertEqual(figure2.differences(expected, run.table()[0]), [])
            self.end_and_forget()
            run.close()
            server.shutdown()
            server.server_close()
        print(f"{RUNS} runs of Figure 2 were exact, with {kills} kills")

    def test_a_pipeline_of_random_numbers(self):
        kills = 0
        for number in range(RUNS):
            self.code('fs.delete({tally: "sent"})\n'
                      'fs.delete({tally: "received"})')
            gate = f"gate-{number}"
            output, done = self.run_held_program(
                self.arguments(
                    durable.PIPELINE + f'run({200 // shell.SLOW}, "{gate}")'),
                'fs.get({tally: "sent"})', seeds.generator(number),
                lambda: self.write(gate, ""))
            kills += done
            self.assertEqual(set(output.split()), {"True"})
            self.end_and_forget()
        print(f"{RUNS} runs of the pipeline were exact, with {kills} kills")

    def test_a_group_on_an_agent_is_saved_as_a_whole(self):
        output, _ = self.run_held_program(
            ["--connect", "--place=agents", *self.arguments("""
fs.addSpace({key: "k", value: {n: Int}})
fn square(n: Int) -> Int: n * n
fn feed(out: Sender[String]):
  for n in 0..400_000: out.send(show(n))
  out.close()
fn check(numbers: Receiver[String]) -> Int:
  next = 0
  for text in numbers:
    assert(text == show(next))
    assert(sys.gather([spawn square(next)]) == [next * next])
    next += 1
    if next % 20_000 == 0:
      fs.invoke({k: "seen", n: Int.incr})
    while next == 200_000 and not host.exists("gate"): sys.sleep(5ms)
  next
out, numbers = chan(String, 100)
spawn feed(out)
out.close()
print(sys.gather([spawn check(numbers)]), fs.space("k") | map(.n) | list)
print(sys.nodes()[1].turns < 2000)""")], 'fs.get({k: "seen"})',
            seeds.generator(0), lambda: self.write("gate", ""))
        self.assertEqual(output, "[400000] [20]\nTrue\n")

    def test_a_receiver_keeps_its_message(self):
        process = self.start(*self.arguments("""fn add(numbers: Receiver[Int]):
  total = 0
  for n in numbers:
    total += n
    sys.sleep(100ms)
  total
s, r = chan(Int)
adder = spawn add(r)
for n in 1..=2:
  sys.sleep(150ms)
  host.write("saves the waiting receiver", "")
  s.send(n)
  try: sh("kill -9 $PPID", jail: False)
  catch (e: errors.Unknown): None
s.close()
adder[1].recv()"""))
        self.assertEqual(self.finish(process)[0], "3\n")

    def test_a_replaced_process_writes_nothing(self):
        self.output("""fs.addSpace({key: "k", value: {n: Int}})
fn count():
  while not host.exists("go"): sys.sleep(5ms)
  fs.invoke({k: "a", n: Int.incr})
  host.append("log", "written\\n")
counter = spawn count()
sys.sleep(50ms)""")
        old = durable.signal_sessions(self.folder, signal.SIGSTOP)
        # The agent starts another process if it finds no socket.
        socket, = pathlib.Path(self.path("state")).rglob("work.socket")
        socket.unlink()
        self.assertIn("was restarted", self.cell("None").complaint)
        self.write("go", "")
        agents.eventually(lambda: self.lines_of("log"))
        os.kill(*old, signal.SIGCONT)
        durable.await_end(old)
        self.assertEqual(self.stored('fs.get({k: "a"})?.n'), "1")
        self.assertEqual(self.lines_of("log"), ["written"])

    def lines_of(self, name):
        path = pathlib.Path(self.path(name))
        return path.read_text().split() if path.exists() else []

    def test_a_program_never_runs_twice(self):
        process = self.start(*self.arguments("""fn work(first: Int):
  for n in first..first + 20:
    try: sh("echo \\(n) >> log; sleep 0.02", jail: False)
    catch (e: errors.Unknown): fs.write("/unknown/" + show(n), "")
sys.gather([spawn work(20 * n) for n in 0..3])
None"""))
        self.kill_after_progress(process, lambda: self.lines_of("log"),
                                 seeds.generator(), 8)
        self.finish(process)
        ran = self.lines_of("log")
        unknown = re.findall(r"/unknown/(\d+)",
                             self.stored('fs.list("/unknown/*")'))
        self.assertEqual(len(ran), len(set(ran)))
        self.assertEqual({*ran, *unknown}, set(map(str, range(60))))
        self.assertTrue(unknown)

    def test_parallel_goes_on_where_it_was(self):
        process = self.start(*self.arguments("""fn square(n: Int) -> Int:
  try: host.append("log", show(n) + "\\n")
  catch (e: errors.Unknown): None
  sys.sleep(20ms)
  n * n
0..100 | parallel(square, jobs: 4) | sum"""))
        kills = self.kill_after_progress(
            process, lambda: self.lines_of("log"), seeds.generator(), 5)
        self.assertEqual(self.finish(process)[0].split()[-1], "328350")
        ran = self.lines_of("log")
        self.assertEqual(len(ran), len(set(ran)))
        self.assertGreaterEqual(len(ran), 100 - 4 * kills)

    def test_an_import_stores_each_row_once_and_does_not_start_over(self):
        self.write("rows.csv", "id,name\n" + "".join(f'{n},"n, {n}"\n'
                                                     for n in range(ROWS)))
        process = self.start(*self.arguments(IMPORT))
        printed, kills = [], 0
        for line in process.stdout:
            printed.append(int(line))
            if kills < 10 and printed[-1] >= (kills + 1) * ROWS // 12:
                self.kill_session()
                kills += 1
        self.finish(process)
        self.assertEqual(
            self.stored('fs.space("id") | filter(r => r.times == 1 and'
                        ' r.name == "n, " + show(r.id)) | count'), str(ROWS))
        self.assertEqual(kills, 10)
        self.assertEqual(printed, sorted(printed))

    def test_a_sleeping_fibril_and_the_clock_go_on(self):
        process = self.start(*self.arguments("""began = clock.ticks()
c = spawn sys.sleep(1h)
fs.write("/asleep", "")
print("on")
while not host.exists("go"): sys.sleep(5ms)
print(clock.ticks() > began, len(sys.fibrils()))"""))
        process.stdout.readline()
        self.kill_session()
        self.write("go", "")
        self.assertEqual(self.finish(process)[0].split()[-2:], ["True", "2"])


if __name__ == "__main__":
    unittest.main()
