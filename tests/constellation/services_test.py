#!/usr/bin/python3
"""Services of durable sessions on one machine."""
import pathlib
import re
import signal
import socket
import struct
import subprocess
import unittest

import agents
import durable
import seeds
import shell

COUNTER = """fn count(total: Int, n: Int) -> (Int, Int):
  if n < 0: raise errors.KeyError("negative")
  (total + n, total + n)
counter = net.service("counter", count, state: 0)"""
CLIENT = """c = net.lookup("/service/counter", Service[Int, Int])
fn tried(f) -> String:
  try: show(f())
  catch e: display(reflect(e).type) + ": " + e.message
"""
TYPES = """type Question = {item: String, count: Int?}
type Answer = Price(cents: Int) | Parts(all: List[Answer]) | Missing
"""
PRICES = 'net.lookup("/service/prices", Service[Question, Answer])'
# It stores that it has begun, and then waits until the file `go` exists.
SLOW = """fs.addSpace({key: "step", value: {n: Int}})
fn slow(n: Int) -> Int:
  begun = fs.invoke({step: "begun", n: Int.incr}).n
  while not host.exists("go"): sys.sleep(5ms)
  begun
counter = net.service("counter", slow)"""
BEGUN = 'fs.get({step: "begun"})?.n'
STUCK = """fn stuck(total: Int, n: Int) -> (Int, Int):
  if n < 0: raise errors.KeyError("negative")
  while n == 0: None
  (total + n, total + n)
"""
BUSY = r"waiting busy type /service/counter here:work 0 0 0 \d+s Int"


class ServiceTest(durable.DurableTest):
    def setUp(self):
        super().setUp()
        self.start_agent()

    def ask(self, code):
        return self.assert_ok(self.code(CLIENT + code)).text.strip()

    def begin_slow_call(self):
        self.output(SLOW)
        caller = self.start("-c", CLIENT + "print(tried(() => c.call(1)))")
        agents.eventually(lambda: self.stored(BEGUN) == "1")
        return caller

    def await_listing(self, pattern, command="sessions"):
        def listing():
            return " ".join(self.run_shell(command).text.split())
        agents.eventually(lambda: re.search(pattern, listing()), listing)

    def begin_gated_call(self):
        """The call has no effects, and returns once the file `go` exists."""
        self.output(f"""fn gated(total: Int, n: Int):
  while not host.exists("{self.path("go")}"): sys.sleep(5ms)
  (total + n, total + n)
net.service("counter", gated, state: 10)""")
        caller = self.start("-c", CLIENT + "c.call(1)")
        self.await_listing(BUSY)
        return caller


class Calls(ServiceTest):
    def test_declared_types_are_compared_by_their_structure(self):
        self.write("shop.m31", TYPES)
        self.output("""import shop
fn price(q: shop.Question) -> shop.Answer:
  shop.Parts([shop.Price(len(q.item) * (q.count ?? 1)), shop.Missing])
net.service("prices", price)""")
        self.assert_prints(TYPES + f'show({PRICES}.call(Question("tea", 2)))',
                           "Parts(all: [Price(cents: 6), Missing()])")
        self.assert_fails(
            self.code(TYPES.replace("Int?", "Int") + PRICES), "TypeError",
            "takes Question{item: String, count: Int | None}, not "
            "Question{item: String, count: Int}")
        self.assert_prints(
            'net.get("/service?session=work")[0].answer',
            "Answer{Price(cents: Int) | Parts(all: List[Answer]) | Missing}")

    def test_an_error_reaches_its_caller_and_leaves_the_state(self):
        self.output(COUNTER)
        self.assertEqual(
            self.ask("print(c.call(2), tried(() => c.call(-1)), c.call(3))"),
            "2 KeyError: /service/counter: negative 5")
        agents.eventually(lambda: "/service/counter here:work 3 1 0 Int -> Int"
                          in " ".join(self.run_shell("sessions").text.split()))

    def test_an_error_keeps_its_status(self):
        self.output('net.service("counter", (n: Int) => '
                    'len(sh("exit \\(n)", jail: False)))')
        self.assertEqual(self.ask(
            "try: c.call(3)\ncatch (e: errors.ShellError): e.status"), "3")

    def test_it_can_be_called_from_wherever_code_runs(self):
        self.output(COUNTER)
        self.assertEqual(self.output("counter.call(1)"), "1")
        self.assertEqual(self.output(CLIENT + "c.call(1)", "other"), "2")
        done = self.on_agents(CLIENT + """
print(sys.gather([spawn c.call(1) for _ in 0..3]) | sort)
print(sys.on("local", () => c.call(1)))
print(sys.slice(nodes: 1).run(() => c.call(1)))
print(tried(() => sandbox({net}).run(() => c.call(1))))""")
        self.assertRegex(self.assert_ok(done).text,
                         r"^\[3, 4, 5\]\n6\n7\nDenied: code in a sandbox")

    def test_an_alias_and_a_programs_own_type_come_first(self):
        self.assert_prints('net.alias("/service/x", 7)\n'
                           'net.lookup("/service/x", Int)', "7")
        self.assert_prints("fn Service(n: Int): n + 1\nService(1)", "2")
        self.assert_prints("type Service = {n: Int}\nService(1).n", "1")

    def test_mistakes_are_explained(self):
        self.output(COUNTER)
        self.assert_fails(self.code(COUNTER), "Denied", "--durable")
        self.assert_fails(self.code(CLIENT + "c.stop()"), "its own session")
        self.assert_fails(self.cell(COUNTER, "other"), "Conflict", "work")
        self.assert_fails(self.code(TYPES + PRICES), "NotFound")
        for arguments, said in [
                ('"a b", (n: Int) => n', "not the name of a service"),
                ('"a", n => n', "declare its type"),
                ('"a", (s: Int, n: Int) => n, state: 0', "the next state"),
                ('"a", (n: Any) => 1', "cannot contain Any"),
                ('"a", (n: Int) => chan(Int)[0]', "cannot contain Sender"),
                ('"a", (n: Int) => n, allow: ["x"]', "neither a member")]:
            self.assertIn(said,
                          self.cell(f"net.service({arguments})").complaint)
        self.output('big = net.service("big", (s: String) => s + s)')
        self.assertEqual(self.output('len(big.call(repeat("x", 10**6)))'),
                         "2000000")
        for size, what in (10**7, "answer"), (2 * 10**7, "question"):
            self.assert_fails(self.cell(f'big.call(repeat("x", {size}))'),
                              "LimitExceeded", f"the {what} has more than")

    def test_malformed_frames_do_not_disturb_it(self):
        self.output(COUNTER)
        path, = pathlib.Path(self.folder).glob("state/**/services/work@*")
        pathlib.Path(self.path("short")).symlink_to(path)
        rng = seeds.generator()
        for _ in range(200):
            frames = b"\0", b"\1\1\7counter"[:rng.randrange(14)] + \
                rng.randbytes(rng.randrange(8))
            with socket.socket(socket.AF_UNIX) as caller:
                caller.connect(self.path("short"))
                caller.sendall(b"".join(struct.pack("<I", len(each)) + each
                                        for each in frames) + b"\xff" * 4)
        self.assertEqual(self.ask("c.call(1)"), "1")


class Ends(ServiceTest):
    def test_the_name_of_an_ended_service_is_stale(self):
        self.output(COUNTER)
        caller = self.start("-c", CLIENT + "for _ in stdin | lines: "
                            "print(tried(() => c.call(1)))",
                            stdin=subprocess.PIPE, text=True)

        def call():
            print(file=caller.stdin, flush=True)
            return caller.stdout.readline()
        for end in (lambda: self.output("counter.stop()"),
                    lambda: self.output(":stop"),
                    lambda: self.run_shell("sessions", "--end", "work")):
            self.assertEqual(call(), "1\n")
            end()
            self.assertRegex(call(), "^Stale: /service/counter has ended")
            self.assert_fails(self.code(CLIENT), "Stale")
            self.assert_prints('len(net.get("/service"))', "0")
            self.output(COUNTER)
        self.assertEqual(call(), "1\n")
        self.output('net.service("counter", (n: Int) => "")')
        self.assertRegex(call(), "^TypeError: .* returns String, not Int")

    def test_a_replaced_service_answers_its_last_question(self):
        caller = self.begin_slow_call()
        self.output(COUNTER)
        self.assertEqual(self.ask("c.call(7)"), "7")
        self.write("go", "")
        self.assertEqual(self.finish(caller)[0], "1\n")

    def test_a_call_without_an_answer_is_unknown(self):
        caller = self.begin_slow_call()
        self.assertRegex(self.ask("tried(() => c.call(1, timeout: 1s))"),
                         "^Unknown: .* did not answer within 1s")
        self.output(":stop")
        self.assertRegex(self.finish(caller)[0], "^Unknown: .* it ended")

    def test_ctrl_c_ends_a_call(self):
        caller = self.begin_slow_call()
        caller.send_signal(signal.SIGINT)
        self.assertIn(caller.wait(60 * shell.PATIENCE), (130, -signal.SIGINT))


class Restarts(ServiceTest):
    def test_a_question_that_was_begun_is_not_begun_again(self):
        caller = self.begin_slow_call()
        self.kill_session()
        self.write("go", "")
        self.assertEqual(self.finish(caller)[0], "1\n")
        self.assertEqual(self.stored(BEGUN), "1")

    def test_each_call_counts_once_while_the_session_is_killed(self):
        self.output(COUNTER)
        caller = self.start("-c", CLIENT + f"""fn calls():
  all = [c.call(1)]
  while not host.exists("{self.path("go")}"): all.append(c.call(1))
  all
all = sys.gather([spawn calls() for _ in 0..8]) | flatten | sort
print(all == list(1..c.call(0) + 1))""")
        for _ in range(6):
            self.ask("n = c.call(0)\nwhile c.call(0) < n + 50: None")
            self.kill_session()
        self.write("go", "")
        self.assertEqual(self.finish(caller)[0], "True\n")

    def test_an_upgrade_starts_it_again_from_its_function(self):
        caller = self.begin_slow_call()
        self.write("shop.m31", "fn half(n: Int): n // 2")
        self.output(COUNTER + """
import shop
net.service("imported", shop.half, allow: [])
fn same(n: Int): n
fn start():
  fn same(n: Int): -n
  net.service("nameless", same)
start()""")
        self.assertEqual(self.ask("c.call(5)"), "5")
        done = self.use_other_build()("counter.call(1)")
        self.assertEqual(self.assert_ok(done).text, "6\n")
        self.assertIn("the service counter was started again", done.complaint)
        self.assertIn("the service imported was started", done.complaint)
        self.assertIn("the service nameless has ended", done.complaint)
        self.assertRegex(self.finish(caller)[0], "^Unknown: .* it ended")
        self.assertEqual(self.ask("c.call(1)"), "7")


class Upgrades(ServiceTest):
    def test_it_comes_back_unattended_with_its_state_and_its_limit(self):
        self.output(STUCK + TYPES + """
fn note(seen: Map[String, Answer?], q: Question):
  seen[q.item] = Price(len(seen))
  (seen, Parts([each ?? Missing for each in values(seen)]))
first: Map[String, Answer?] = ["none": None]
net.service("prices", note, state: first).call(Question("tea", 1))
net.service("counter", stuck, state: 0, limit: 2s).call(3)""")
        self.use_other_build()
        self.assertRegex(
            self.ask("print(tried(() => c.call(0)), c.call(1))"),
            "^Unknown: .* limit of 2s.* 4$")
        self.assert_prints(
            TYPES + f'show({PRICES}.call(Question("jam", 2)))',
            "Parts(all: [Missing(), Price(cents: 1), Price(cents: 2)])")

    def test_a_call_without_effects_is_begun_again(self):
        caller = self.begin_gated_call()
        self.output("1")  # Its checkpoint records that the call has begun.
        self.use_other_build()
        self.write("go", "")
        self.assertEqual(self.finish(caller)[0], "11\n")
        self.assertEqual(self.ask("c.call(1)"), "12")

    def test_a_state_that_does_not_fit_stops_it_and_is_kept(self):
        self.output(COUNTER + "\ncounter.call(5)")
        self.output("fn count(total: Float, n: Int): (total, round(total))\n"
                    "fn rounded(total: Float, n: Int): count(total, n)")
        self.output("""fn apply(f: fn() -> Int, n: Int): (f, f())
net.service("closure", apply, state: () => 1)""")
        run = self.use_other_build()
        self.await_listing("failed.*the service counter has ended")
        agents.eventually(lambda: "Stale" in self.code(CLIENT).complaint)
        done = run('net.service("counter", rounded, '
                   'convert: (n: Int) => toFloat(n)).call(0)')
        self.assertEqual(self.assert_ok(done).text, "5\n")
        self.assertIn("its state is kept", done.complaint)
        self.assertRegex(done.complaint, "closure has ended.* state is lost")
        self.assert_fails(run('net.service("closure", apply, state: () => 1, '
                              'resume: True)'), "BadData", "not plain data")


class Takeovers(ServiceTest):
    def test_only_resume_keeps_the_state_until_it_is_stopped(self):
        resumed = COUNTER.replace("0)", "0, resume: True)")
        for code, total in [(resumed, 1), (resumed, 2), (COUNTER, 1)]:
            self.assertEqual(self.output(code + "\ncounter.call(1)"),
                             str(total))
        self.output(":stop")
        self.kill_session()
        again = 'net.service("counter", count, resume: True).call(1)'
        self.assertEqual(self.output(again), "2")
        self.output("counter.stop()")
        self.assert_fails(self.cell(again), "NotFound", "no state")

    def test_a_failed_conversion_leaves_the_old_service(self):
        self.output(COUNTER)
        start = """type Tally = {total: Int}
fn tally(t: Tally?, n: Int) -> (Tally?, Int): (t, -(t?.total ?? 0))
fn wrap(n: Int) -> Tally?: Tally(n)
net.service("counter", tally, %s).call(0)"""
        for total, (option, said) in enumerate([
                ("resume: True", "has the type Int, not"),
                ("convert: n => wrap(n)", "declare the type of the old"),
                ("convert: (s: String) => wrap(0)", "TypeError"),
                ("convert: (n: Int) => wrap([1][n])", "IndexError")], 1):
            self.assertIn(said, self.cell(start % option).complaint)
            self.assertEqual(self.ask("c.call(1)"), str(total))
        for _ in range(2):
            self.assertEqual(self.output(start % "convert: wrap"), "-4")

    def test_it_waits_for_the_present_call_also_after_a_restart(self):
        caller = self.begin_gated_call()
        self.output("""fn double(total: Int, n: Int): (2 * total, 2 * total)
fn takeOver(): net.service("counter", double, resume: True)
taking = spawn takeOver()""")
        second = self.start("-c", CLIENT + "c.call(1)")
        self.await_listing("here:work 0 0 1 ")
        self.kill_session()
        self.write("go", "")
        # The restart may have put the first call back among the waiting ones.
        self.assertIn((self.finish(caller)[0], self.finish(second)[0]),
                      [("11\n", "22\n"), ("20\n", "40\n"), ("40\n", "20\n")])

    def test_no_call_is_lost_while_functions_take_over(self):
        self.output(COUNTER)
        self.assertEqual(self.output("""
fn calls(): [counter.call(1) for _ in 0..50]
callers = [spawn calls() for _ in 0..4]
for _ in 0..20: net.service("counter", count, resume: True)
(sys.gather(callers) | flatten | sort) == list(1..201)"""), "True")


class Overload(ServiceTest):
    def test_calls_that_have_timed_out_are_not_begun(self):
        self.begin_gated_call()
        # These are more calls than one connection has room for.
        caller = self.start("-c", CLIENT + """
fn late(): tried(() => c.call(100, timeout: 1s))
_ = sys.gather([spawn late() for _ in 0..3000])
print("late")
c.call(1)""", text=True)
        self.assertEqual(caller.stdout.readline(), "late\n")
        self.await_listing("here:work 0 0 1 ")
        self.write("go", "")
        self.assertEqual(caller.stdout.readline(), "12\n")

    def test_more_calls_than_a_connection_holds_are_all_answered(self):
        self.output(COUNTER)
        self.assertEqual(self.ask(
            "sys.gather([spawn c.call(1) for _ in 0..3000]) | max"), "3000")

    def test_top_shows_a_call_that_does_not_return(self):
        self.begin_gated_call()
        self.await_listing(BUSY, "top")

    def test_a_limit_stops_a_call_and_leaves_the_state(self):
        start = STUCK + 'net.service("counter", stuck, state: 0, limit: %s)'
        self.assert_fails(self.cell(start % "0s"), "must be positive")
        self.output(start % "2s")
        self.assertRegex(
            self.ask("for n in [2, 0, -1, 3]: print(tried(() => c.call(n)))"),
            r"^2\nUnknown: .* limit of 2s.*\nKeyError: .*\n5$")


if __name__ == "__main__":
    unittest.main()
