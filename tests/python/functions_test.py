#!/usr/bin/python3
"""`python.function` on one machine."""
import os
import signal
import subprocess
import unittest

from python_case import PythonTest, function, shell
from jail import require as require_jail


class Calls(PythonTest):
    def test_arguments(self):
        self.assert_prints(
            f'f = {function("shown")}\n'
            'print(f(), f(1, "a", k: 2.5), 1..3 | spread | f)',
            "((), {}) ((1, 'a'), {'k': 2.5}) (([1, 2],), {})")

    def test_it_is_a_function_like_any_other(self):
        self.assert_prints(
            f'f = {function("same")}\nfn inside(x): f(x)\n'
            "typed: fn(Int) -> Int = f\nheld: Any = f\n"
            "print(inside(1), typed(2), held(3), sys.gather([spawn f(4)]),"
            ' [(5, 6)] | map(f), ["k": 7] | mapValues(f), [f][0](8))',
            '1 2 3 [4] [(5, 6)] ["k": 7] 8')

    def test_state_lasts_until_the_file_is_edited(self):
        session, make = self.connect(), "f = " + function("count")
        self.assertEqual(session.run(make + "; f()"), 1)
        self.error_of(session, function("outer") + "(0)")
        self.assertEqual(session.run(
            make + "; sys.gather([spawn f() for _ in 0..4]) | sort"),
            [2, 3, 4, 5])
        self.write("model.py", "def count(): return 'new'")
        self.assertEqual(session.run("f()"), 6)
        self.assertEqual(session.run(make + "; f()"), "new")

    def test_an_edited_import_is_loaded_again(self):
        self.write("model.py", "import rates\ndef f(_): return rates.RATE")
        session = self.connect()
        # Without the jail, Python also caches the bytecode.
        for rate, jail in enumerate([True, True, False, False]):
            self.write("rates.py", f"RATE = {rate}")
            self.assertEqual(session.run(
                "f = " + function("f", f"jail: {jail}")
                + "; (f(0), [0] | parallel(x => f(x)))"), (rate, [rate]))

    def test_nothing_that_is_printed_reaches_the_protocol(self):
        os.chmod(self.write(
            "my python", '#!/bin/sh\necho a; exec "$M31_PYTHON" "$@"'), 0o755)
        self.write("model.py", "import os, sys\nprint('b')\ndef f():\n"
                   " os.system('echo c'); print('d' * 10**6, end='')\n"
                   " return len(sys.stdin.read())")
        done = self.code(function("f", 'python: "~/my python"') + "()")
        self.assertEqual(done.text, "0\n")
        self.assertTrue(done.complaint == "a\nb\nc\n" + "d" * 10**6)

    def test_a_flood_of_output_is_cut(self):
        done = self.code("""python.function("def f(): print('x' * 2**25,"""
                         """ 'end')", "f")()""")
        self.assertLess(len(done.err), 18 << 20)
        self.assertTrue(b"not shown" in done.err and b"x end" in done.err)

    def test_an_async_function_is_awaited(self):
        self.assert_prints('python.function("asyncio", "sleep")(0, 31)', "31")

    def test_files_as_people_save_them(self):
        os.mkdir("my lib")
        self.write("my lib/near.py", "WORD = 'caf'")
        self.write("typing.py", "raise SystemExit")
        text = "import near\r\ndef f(): return near.WORD + 'é'\r\n"
        for name, data in (
                ("a-1.2.py", text.encode("utf-8-sig")),
                ("signal.py", b"# coding: latin-1\n" + text.encode("latin1"))):
            self.write("my lib/" + name, data)
            self.assert_prints(f'python.function("my lib/{name}", "f")()',
                               "café")

    def test_parallel_and_pure_calls_run_at_the_same_time(self):
        session = self.connect(processors=2)
        session.run(f'f = {function("meet", "jail: False")}\n'
                    f'p = {function("meet", "jail: False, pure: True")}')
        for code in ("[0, 1] | parallel(x => f(x))", "2..4 | map(p)",
                     "[4, 5] | spread | map(p)",
                     "[1: 6, 2: 7] | mapValues(p) | values"):
            self.assertEqual(len(set(session.run(code))), 2)

    def test_pure_calls_keep_their_order(self):
        self.assert_prints(
            f'p = {function("same", "pure: True")}\n'
            f'c = {function("count", "pure: False")}\n'
            f"xs = list(0..{20_000 // shell.SLOW})\n"
            "print(map(xs, p) == xs, list(map(spread(xs), p)) == xs, 0..0 |"
            " map(p), [[1], [2]] | flatMap(p), 0..3 | map(c),"
            ' sh.lines("yes") | map(p) | take(1) | list)',
            'True True [] [1, 2] [1, 2, 3] ["y"]')

    def test_a_live_stream_is_not_held_back(self):
        run = self.start(
            "-c", f'stdin | map({function("same", "pure: True")})'
            " | each(print)", stdin=subprocess.PIPE, bufsize=0)
        run.stdin.write(b"a\n" * 499)
        for _ in range(499):
            self.assertEqual(run.stdout.readline(), b"a\n")

    def test_a_programs_own_names_come_first(self):
        self.write("python.m31", "fn function(): 31")
        self.assert_prints("import python\npython.function()", "31")
        self.assert_prints("type PythonError = {n: Int}\n"
                           "python = PythonError(3)\npython.n", "3")


class Failures(PythonTest):
    def test_an_exception_has_its_traceback_and_its_place(self):
        done = self.code(f'f = {function("outer")}\nprint(f(0))')
        self.assert_fails(done, "-c:2:7: error: PythonError: ZeroDivision",
                          '"model.py", line 11, in outer', "return 1 / x")
        self.assertNotIn("<m31>", done.complaint)

    def test_a_crash_only_fails_its_call(self):
        self.assert_prints(
            f'try: {function("crash")}()\n'
            'catch (e: PythonError): print(e.kind, "signal 11" in e.message)\n'
            f'{function("count")}()', "Crash True\n1")
        self.await_no()

    def test_a_worker_that_cannot_work_says_why_and_ends(self):
        session = self.connect()
        for call, message in (
                ('"absent.py", "f")(', "cannot read absent.py: No such"),
                ('"import absent", "f")(', "'absent'; install it for /"),
                ('"def f(:", "f")(', "SyntaxError"),
                ('"os", "f", python: "absent")(', "install Python 3"),
                ('"os", "f", table: "x")(', "`table` takes"),
                ('"os", "_exit")(3', "exited with status 3"),
                ('"os", "write")(4, b"zzzz"', "cannot be decoded"),
                ('"time", "sleep", timeout: 1ms)(999', "Timeout")):
            self.assertIn(message, self.error_of(
                session, f"python.function({call})"))
        self.await_no()

    def test_only_data_can_be_passed(self):
        session = self.connect()
        session.run(f'f = {function("same")}; key = sys.secret(1)\n'
                    "hidden: Any = [key]")
        for argument, message in (
                ("key", "a secret cannot be passed to Python"),
                ("hidden", "Denied"), ("x => x", "not a function"),
                ("chan(Int)", "not a Sender[Int]"), ("a: 1, a: 2", "twice")):
            self.assertIn(message, self.error_of(session, f"f({argument})"))

    def looping(self, name, options):
        run = self.start("-c", function(name, options) + "()", bufsize=0)
        self.assertEqual(run.stderr.readline(), b"looping\n")
        return run

    def test_ctrl_c_ends_an_endless_loop(self):
        for options in "", "jail: False":
            run = self.looping("loop", options)
            self.assertIn(b"cleaned up", shell.interrupt(run)[0])
            self.assertEqual(run.returncode, 130)
            self.await_no()

    def test_a_loop_in_c_is_killed(self):
        for number in signal.SIGINT, signal.SIGKILL:
            run = self.looping("stuck", "jail: False")
            run.send_signal(number)
            self.await_no()


class Confinement(PythonTest):
    def test_the_jail_forbids_writing_but_has_no_time_limit(self):
        self.assert_fails(self.code('python.function("os", "mkdir")("new")'),
                          "Read-only file system", "`jail: False`")
        self.assert_prints(
            'python.function("resource", "getrlimit")(0)[1]', "-1")

    def test_a_sandbox_needs_sh_and_the_jail(self):
        make = f'f = {function("count")}\n'
        self.assert_refused(self.code(make + "sandbox({}).run(f, [0])"), "sh")
        self.assert_fails(self.code(
            make + 'sandbox({}, checks: "run").run(f, [0])'), "Denied")
        self.assert_fails(self.code(
            f'sandbox({{sh}}).run({function("count", "jail: False")}, [0])'),
            "always run in a jail")

    def test_each_sandbox_has_its_own_worker(self):
        self.assert_prints(
            f'f = {function("count")}; a = sandbox({{sh}})\n'
            "print(f(), a.run(f, [0]), a.run(() => [0] | map(f), []),"
            f' sandbox({{sh}}).run(() => {function("count")}(), []), f())',
            "1 1 [2] 1 2")

    def test_a_worker_is_charged_to_its_sandbox_and_ends_with_it(self):
        session = self.connect()
        session.run(f'f = {function("count")}; loop = {function("loop")}\n'
                    "box = sandbox({sh}); _ = box.run(f, [0]); box.revoke()")
        session.run("sandbox({sh}).run(f, [0])")
        self.assertIn("LimitExceeded", self.error_of(
            session, "sandbox({sh}, limits: {time: 200ms})"
            ".run(() => loop(), [])"))
        self.await_no()


def setUpModule():
    require_jail()


if __name__ == "__main__":
    unittest.main()
