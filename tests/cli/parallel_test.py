#!/usr/bin/python3
"""`parallel`, `timeout:` and many programs at once, on one machine."""
import os
import pathlib
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import jail  # noqa: E402
import shell  # noqa: E402

# A call notes that it has begun, and ends when the file of its number exists.
CALL = r'''fn call(n: Int):
  sh("echo \(n) $$ >> begun; until [ -e \(n) ]; do sleep 0.01; done; " +
     "[ ! -s \(n) ] && printf \(n)", jail: False)
'''


def is_gone(pid):
    try:
        return ") Z " in pathlib.Path(f"/proc/{pid}/stat").read_text()
    except OSError:
        return True


class Parallel(shell.ShellTest):
    def begin(self, code):
        self.write("begun", "")
        return self.start("-c", CALL + code, stdin=subprocess.PIPE, text=True)

    def begun(self, column=0):
        lines = pathlib.Path(self.path("begun")).read_text().splitlines()
        return sorted(int(line.split()[column]) for line in lines)

    def await_begun(self, *numbers):
        shell.eventually(lambda: len(self.begun()) >= len(numbers))
        self.assertEqual(self.begun(), list(numbers))

    def release(self, *numbers, fails=False):
        for number in numbers:
            os.rename(self.write("new", "x" if fails else ""),
                      self.path(str(number)))

    def test_results_are_in_order_and_jobs_are_bounded(self):
        process = self.begin('print(0..5 | parallel(call, jobs: 3))')
        self.await_begun(0, 1, 2)
        self.release(2)
        self.await_begun(0, 1, 2, 3)
        self.release(4, 3, 1, 0)
        self.assertEqual(process.stdout.read(), '["0", "1", "2", "3", "4"]\n')

    def test_after_errors_calls_finish_and_the_first_in_order_is_raised(self):
        process = self.begin("for x in spread(0..9) | parallel(call, jobs: 3):"
                             " print(x)")
        self.await_begun(0, 1, 2)
        self.release(2, fails=True)
        self.release(1, fails=True)
        shell.eventually(lambda: sum(map(is_gone, self.begun(1))) == 2)
        self.release(*[0, *range(3, 9)])
        out, err = process.communicate()
        self.assertEqual((process.returncode, out), (1, "0\n"))
        self.assertEqual(err.count("ShellError"), 1, err)
        self.assertIn("`echo 1 ", err)
        self.assertLessEqual(len(self.begun()), 4)

    def test_a_line_is_answered_before_the_next_one_comes(self):
        process = self.begin("k = 1\nstdin | map(l => Int.parse(l) + k)"
                             " | parallel(n => 2 * n)")
        for number in (1, 2):
            print(number, file=process.stdin, flush=True)
            self.assertEqual(process.stdout.readline(), f"{2 * number + 2}\n")
        out, err = process.communicate("x\n")
        self.assertEqual((process.returncode, out), (1, ""))
        self.assertEqual(err.count("ValueError"), 1, err)

    def test_an_interrupt_leaves_no_process(self):
        process = self.begin("0..9 | parallel(call, jobs: 2)")
        self.await_begun(0, 1)
        shell.interrupt(process)
        shell.eventually(lambda: all(map(is_gone, self.begun(1))))

    def test_resume_repeats_only_the_calls_that_were_under_way(self):
        code = 'print(parallel([0, 1, 1, 2, 3, 4], call, 2, resume: "r"))'
        self.release(0, 1)
        process = self.begin(code)
        self.await_begun(0, 1, 1, 2, 3)
        process.kill()
        process.wait()
        self.await_end_of_sessions()
        self.release(2, 3, 4)
        self.assertEqual(self.begin(code).stdout.read(),
                         '["0", "1", "1", "2", "3", "4"]\n')
        self.assertEqual(self.begun(), [2, 3, 4])
        self.assert_fails(self.code('[0] | parallel(n => [n], resume: "r", '
                                    "keepOutdated: True)"),
                          "does not fit", 'fs.remove("/parallel/r/*")')

    def test_resume_returns_values_of_any_kind_as_they_were(self):
        self.assert_prints(r'''
type Shape = Dot() | Line(long: Duration)
fn make(n: Int): {n: n / 3, shapes: [Dot(), Line(90min)], raw: b"\xff",
                  done: sh.Done(n, "a\n\"\\(", ""), seen: [n: None]}
first = 0..3 | parallel(make, resume: "r")
print(first == parallel(0..3, make, resume: "r"),
      fs.list("/parallel/r/*") | len)
for _ in 0..2: [1] | parallel(n => print("once"), resume: "s")''',
                           "True 3\nonce")

    def test_resume_reads_whatever_it_has_saved(self):
        values = ['repeat("x", 5mib)', "list(0..900000)",
                  'json(toJson([repeat("y", 1mb)]))']
        for n, value in enumerate(values):
            code = (f'r = [1] | parallel(n => (print("ran"); {value}), '
                    f'resume: "r{n}")\nr == [{value}]')
            self.assert_prints(code, "ran\nTrue")
            self.assert_prints(code, "True")
        self.assert_fails(self.code('[1] | parallel(n => n, resume: "r0", '
                                    "keepOutdated: True)"),
                          "does not fit")

    def test_resume_computes_outdated_results_again(self):
        os.mkdir(self.path("other"))
        code = """k = 1
fn g(n): (print("ran"); n + k + len(host.list("none*")))
fn main(c): [1] | parallel(n => g(n) * c, resume: "r")
main(10)"""
        for old, new, output in [
                ("", "", "20"), ("k = 1", "# Note.\nunused = 3; k = 1", "20"),
                ("n => g(n)", "m  =>  g(m)", "20"), ("* c", "+ c", "ran 12"),
                ("n + k", "n - k", "ran 0"), ("k = 1", "k = 2", "ran 30"),
                ("(10)", "(11)", "ran 22"),
                ("k = 1", 'k = 1; shell.cd("other")', "ran 20"),
                ('* c, resume: "r"', '+ c, resume: "r", keepOutdated: True',
                 "20")]:
            self.assert_ok(self.code(code))
            done = self.assert_ok(self.code(code.replace(old, new)))
            self.assertEqual(done.text.split(), output.split(), new)

    def test_resume_notices_the_files_of_each_call(self):
        code = """fn f(p: String):
  print(p)
  if p == "/s": fs.read(p) elif p == "a": host.read(p) else: files(p) | last
files("list") | parallel(f, jobs: 1, resume: "r") | join("")"""
        self.write("list", "a\nb\n/s\n")
        for change, output in [
                ('host.write("a", "1"); host.write("b", "2"); '
                 'fs.write("/s", "3")', "a b /s 123"), ("None", "123"),
                ('host.write("a", "44")', "a 4423"),
                ('host.write("b", "55")', "b 44553"),
                ('fs.write("/s", "6")', "/s 44556"),
                ('host.write("c", "7"); host.append("list", "c")',
                 "c 445567")]:
            self.assert_ok(self.code(change))
            done = self.assert_ok(self.code(code))
            self.assertEqual(done.text.split(), output.split(), change)

    def test_the_failed_item_is_named(self):
        for items in '["1", "lane"]', '["1", "lane"] | spread':
            code = items + " | parallel(s => [0, 1][len(s)]) | count"
            self.assert_fails(self.code(code), 'item 2, "lane"')
        done = self.code(f"try: {code}\ncatch e: [0, 1][4]")
        self.assertNotIn("item 2", done.complaint)
        self.assert_fails(
            self.code('sh(raw("false " + repeat("-a ", 99) + "z"),'
                      " jail: False)"),
            "-a z` ended")

    def test_retries(self):
        self.assert_prints(r'''
fn flaky(n: Int):
  sh("echo >> \(n); [ $(wc -l < \(n)) = 3 ] && printf \(n)", jail: False)
print(0..2 | parallel(flaky, retries: 2))
try: [7] | parallel(flaky, retries: 1)
catch (e: ShellError): print(host.size("7"))''',
                           '["0", "1"]\n2')

    def test_odd_arguments(self):
        self.assert_prints("0..0 | parallel(n => n) | len", "0")
        self.assert_prints(
            "sandbox({sys}).run(() => 0..3 | parallel(n => n) | sum)", "3")
        for arguments, said in [("jobs: -1", "negative"),
                                ('resume: "../x"', "letters")]:
            self.assert_fails(
                self.code(f"[1] | parallel(n => n, {arguments})"), said)

    def test_forty_programs_that_wait_for_each_other(self):
        self.assert_prints(r'''
meet = "touch $$; until [ $(ls | grep -c '^[0-9]') = 40 ]; do sleep 0.1; done"
sys.gather([spawn sh(meet, jail: False) for _ in 0..40]) | len''', "40")

    def test_a_timeout_ends_the_program_and_holds_for_one_call(self):
        jail.require()
        pid = pathlib.Path(self.write("pid", ""))
        # On a busy machine, the time can be over before the program starts.
        process = self.begin(r'''
fn overrun():
  try: _ = sh.run("echo $$ >> pid; exec sleep 600", jail: False, timeout: 1s)
  catch (e: Timeout):
    if host.size("pid") == 0: overrun() else: print("late")
overrun()
print(sh("printf a", timeout: 1h), call(1))''')
        self.assertEqual(process.stdout.readline(), "late\n")
        shell.eventually(lambda: all(map(is_gone, pid.read_text().split())))
        self.release(1)
        self.assertEqual(process.stdout.read(), "a 1\n")
        self.assert_fails(self.code('sh("true", timeout: 0s)'), "longer than")

    def test_a_caught_gather_leaves_no_lost_errors(self):
        done = self.assert_ok(self.code('''
fn item(i: Int) -> Int:
  if i > 1: PARENT.recv() // 0 else: 1 // 0
cs = [spawn item(i) for i in 0..4]
try: sys.gather(cs) catch e: print("caught")
for c in drop(cs, 2): c[0].send(1)
while len(sys.fibrils()) > 1: sys.sleep(1ms)'''))
        self.assertEqual((done.text, done.complaint), ("caught\n", ""))

    def test_the_progress_bar_stays_while_calls_are_under_way(self):
        ours, terminal = os.openpty()
        self.addCleanup(os.close, ours)
        self.environment["TERM"] = "xterm"
        self.release(0)
        process = self.start("-c", CALL + "x = 0..2 | parallel(call)",
                             stderr=terminal)
        os.close(terminal)
        shown = b""
        while shown.count(b"1 of 2") < 3:
            shown += os.read(ours, 4096)
        self.assertNotIn(b"\r\x1b[K", shown[shown.index(b"1 of 2"):])
        # Otherwise the second program would go on polling after the test.
        self.release(1)
        self.assertEqual(process.wait(), 0)

    def test_progress_takes_a_list_of_fibrils(self):
        self.assert_prints("[spawn Int.incr(i) for i in 0..3] | progress"
                           " | sys.gather | sum", "6")


if __name__ == "__main__":
    unittest.main()
