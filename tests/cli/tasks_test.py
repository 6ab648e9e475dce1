#!/usr/bin/python3
"""`sh.task` on one machine."""
import os
import pathlib
import signal
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
from jail import require as require_jail  # noqa: E402
import shell  # noqa: E402

COPY = 'sh.task("cat in > out", reads: ["in"], writes: ["out"])'


class TasksTest(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.here = pathlib.Path(self.folder)
        self.write("in", "one\n")

    def read(self, name):
        return (self.here / name).read_text()

    def private_folders(self, inside=""):
        return list(self.here.glob(".m31-task-*" + inside))

    def reason(self, task=COPY):
        """Returns why the task has run, or "" if it was reused."""
        done = self.assert_ok(self.code(
            f't = {task}; print(if t.ran: t.reason else: "")'))
        self.assertEqual(self.private_folders(), [])
        return done.text.strip()

    def test_a_task_runs_again_only_for_a_reason(self):
        for size in 3, 300_000:
            self.write("in", "a" * size)
            self.assertNotEqual(self.reason(), "")
            os.utime(self.path("in"))
            self.assertEqual(self.reason(), "")
            for name in "in", "out":
                before = os.stat(self.path(name)).st_mtime_ns
                self.write(name, name[0] * size)
                os.utime(self.path(name), ns=(before, before))
                self.assertEqual(self.reason(), name + " has changed")
            self.assertEqual(self.read("out"), "i" * size)
        os.remove(self.path("out"))
        self.assertEqual(self.code(COPY).complaint,
                         "sh.task: making out again, because out is missing\n")
        for old, new, there, back in [
                ("cat", "tac", "its command has changed", None),
                ("])", "], env: {A: 1})", "`env` has changed", None),
                ("])", "], cores: 2)", "", None),
                ('["in"]', '["./in", "/bin/sh"]', "/bin/sh is a new input",
                 "/bin/sh is no longer an input")]:
            self.assertEqual(self.reason(COPY.replace(old, new)), there)
            self.assertEqual(self.reason(), back or there)

    def test_a_private_output_stays_private(self):
        self.reason()
        os.chmod(self.path("out"), 0o600)
        self.write("in", "two\n")
        self.assertEqual(self.reason(), "in has changed")
        self.assertEqual(os.stat(self.path("out")).st_mode & 0o777, 0o600)
        self.assertEqual(self.reason(), "")

    def test_a_large_file_is_not_read_again(self):
        self.write("in", "x" * 20_000_000)
        self.reason()
        done = self.code(COPY + '; host.read("/proc/self/io").split()[1]')
        self.assertLess(int(done.text), 10_000_000)

    def test_the_record_has_the_log_and_the_inputs(self):
        self.reason('sh.task("echo $A; echo e >&2; tee a b < in", '
                    'reads: ["in"], writes: ["a", "b"], env: {A: 7})')
        ask = ('t = sh.madeBy("./%s")\n'
               "print((t?.reads, t?.node, t?.output, t?.errors))")
        for name in "ab":
            self.assert_prints(ask % name,
                               r'(["in"], "here", "7\none\n", "e\n")')
        self.write("a", "by hand")
        self.assert_prints('print(sh.madeBy("a"), sh.madeBy("in"))',
                           "None None")

    def test_folders_are_inputs_and_outputs(self):
        os.makedirs(self.path("src/deep"))
        self.write("src/deep/a", "a")
        task = 'sh.task("cp -r src b/c", reads: ["src/"], writes: ["b/c"])'
        self.reason(task)
        os.rename(self.path("src/deep/a"), self.path("src/deep/z"))
        self.assertEqual(self.reason(task), "src has changed")
        self.assertEqual(os.listdir(self.path("b/c/deep")), ["z"])
        self.assertEqual(self.reason(task), "")

    def test_other_files_in_an_output_folder_survive(self):
        task = ('sh.task("mkdir -p r/d; tee r/t r/d/$(cat in) < in", '
                'reads: ["in"], writes: ["r"]).ran')
        os.makedirs(self.path("r/d"))
        self.write("r/d/notes", "mine")
        self.assertIn("r/d/notes", self.assert_ok(self.code(task)).complaint)
        self.write("r/more", "mine")
        self.assert_prints(task, "False")
        self.write("in", "two\n")
        self.write("r/t", "edited")
        done = self.assert_ok(self.code(task))
        self.assertEqual(self.read(done.complaint.split()[-1]), "edited")
        self.assertEqual(sorted(os.listdir(self.path("r/d"))),
                         ["notes", "two"])
        self.assertEqual(self.read("r/t") + self.read("r/more"), "two\nmine")
        self.assert_prints(task, "False")

    def test_two_tasks_cannot_have_the_same_output_folder(self):
        job = (r'for s in ["a", "a", "b"]: sh.task("mkdir -p qc; : > qc/$S", '
               'writes: [%s], env: {S: s})')
        for _ in range(2):
            self.assert_fails(self.code(job % '"qc"'), "Conflict", "folder qc")
            self.assertEqual(os.listdir(self.path("qc")), ["a"])
        self.assert_ok(self.code(job % '"qc/" + s'))
        self.assertEqual(sorted(os.listdir(self.path("qc"))), ["a", "b"])

    def test_a_failed_task_keeps_its_folder_until_it_succeeds(self):
        task = 'sh.task("echo why | tee log; %s", reads: ["in"], writes: ["o"]'
        for ending, options in [("exit 3", ")"), (":", ", jail: False)")]:
            self.assert_fails(self.code(task % ending + options),
                              "are in .m31-failed-o")
            self.assertEqual(os.listdir(self.path(".m31-failed-o/work")),
                             ["log"])
            self.assertEqual(self.read(".m31-failed-o/stdout"), "why\n")
        self.reason(task % "cp in o" + ")")
        self.assertEqual(list(self.here.glob(".m31-*")), [])
        self.assert_fails(self.code(task % "exit 3" + ")"), ".m31-failed-o")
        self.assertEqual(self.reason(task % "cp in o" + ")"), "")
        self.assertEqual(list(self.here.glob(".m31-*")), [])

    def test_linked_folders_are_part_of_an_input(self):
        for name in "src/near", "one", "two":
            os.makedirs(self.path(name))
            self.write(name + "/n", "0")
        for name, target in {"a": self.path("one"), "b": "../two", "c": "near",
                             "gone": "../nowhere", "../one/loop": "."}.items():
            os.symlink(target, self.path("src/" + name))
        for jail in "True", "False":
            task = ('sh.task("cat src/?/n > out", reads: ["src"], '
                    f'writes: ["out"], jail: {jail})')
            for name in "one", "two":
                self.write(name + "/n", jail)
                self.assertNotEqual(self.reason(task), "")
            self.assertEqual(self.read("out"), jail * 2 + "0")
            self.assertEqual(self.reason(task), "")

    def test_the_programs_of_a_command_are_inputs(self):
        tool = self.write("tool", "#!/bin/sh\n")
        os.chmod(tool, 0o755)
        for command in "tool", "echo $(A=1 nice 'tool') | cat", "sh " + tool:
            task = (f'sh.task("{command} > out", writes: ["out"], '
                    f'env: {{PATH: "{self.folder}:/usr/bin"}})')
            self.reason(task)
            self.assertEqual(self.reason(task), "")
            self.write("tool", self.read("tool") + "echo\n")
            self.assertEqual(self.reason(task), tool + " has changed")

    def test_the_variables_and_absolute_files_of_a_command_are_inputs(self):
        far = self.write("far", "")
        self.environment.update(DATA=self.folder, SAMPLE="a")
        for command in (f"cat {far}", f"cat < {far}", f"dd if={far} 2>&1",
                        r'cat \"${DATA}/far\"'):
            task = f'sh.task("{command} > out", writes: ["out"])'
            self.reason(task)
            self.assertEqual(self.reason(task), "")
            self.write("far", command)
            self.assertEqual(self.reason(task), far + " has changed")
        for env, why in ("None", "$SAMPLE has changed"), ("{SAMPLE: 1}", ""):
            task = f'sh.task("echo $SAMPLE > out", [], ["out"], env: {env})'
            self.reason(task)
            self.environment["SAMPLE"] += "b"
            self.assertEqual(self.reason(task), why)

    def test_inputs_are_real_files_without_the_jail(self):
        os.mkdir(self.path("d"))
        task = ('sh.task("find d -type f -printf %s,%Ts; : > o", jail: False, '
                'reads: ["d"], writes: ["o"])')
        for size in 3, 70_000_000:
            os.truncate(self.write("d/a", ""), size)
            os.utime(self.path("d/a"), (5, 5))
            self.assertEqual(self.code(task + ".output").text, f"{size},5\n")
            self.assertEqual(self.reason(task), "")

    def test_two_shells_share_the_work(self):
        job = (r'0..20 | parallel(i => sh.task("echo >> ../../runs; : >o\(i)",'
               r' writes: ["o\(i)"], jail: False)) | count')
        for run in [self.start("-c", job) for _ in range(2)]:
            self.assertEqual(run.wait(), 0)
        self.assertEqual(self.read("runs"), "\n" * 20)

    def test_a_command_may_name_thousands_of_inputs(self):
        for n in range(2000):
            self.write(f"{n:090}.txt", "x")
        for jail in "True", "False":
            self.assert_prints(
                r'all = host.list("*.txt"); sh.task("cat \(sh.path(all)) $@ | '
                f'wc -c | tee {jail}", all, ["{jail}"], jail: {jail}).output',
                "2000")

    def test_an_output_may_lie_on_another_file_system(self):
        with tempfile.TemporaryDirectory(dir="/dev/shm") as other:
            os.symlink(other, self.path("far"))
            self.reason(COPY.replace("out", "far/out"))
            self.assertEqual(os.listdir(other), ["out"])
            self.assertEqual(self.read("far/out"), "one\n")

    def test_odd_names_stay_names(self):
        names = ["a b", "it's", '"q"', "-rf", "$(x)", "*", "n\nl", "~", "é"]
        for name in names:
            self.write(name + ".in", name)
        self.assert_prints(
            'host.list("?*.in") | parallel(f => sh.task('
            r'"gzip -k \(sh.path(f)); gunzip < \(sh.quote(f + ".gz")) > '
            r'\(sh.quote(f + ".out"))", reads: [f], writes: [f + ".out"]))'
            "| count(.ran)", str(len(names)))
        self.assertEqual([self.read(n + ".in.out") for n in names], names)

    def test_a_task_only_changes_its_outputs(self):
        self.write("other", "kept")
        for command, said in {
                "cat other": "only sees the files in its `reads`",
                "echo x > in": "cannot change its inputs",
                "echo x > ../../other": "cannot change its inputs",
                f"rm {self.path('other')}": "cannot change its inputs",
                "ln in d/other": "status 1",
                "true": "d/other was not written",
                "mkfifo d/other": "neither a file nor a folder",
                "ln -s ../in d/other": "symbolic link",
                "mkdir d/other; ln -s / d/other/x": "symbolic link",
                f"rmdir d; ln -s {self.folder} d": "symbolic link"}.items():
            self.assert_fails(self.code(
                f'sh.task("{command}", reads: ["in"], writes: ["d/other"])'),
                said)
        self.reason('sh.task("touch out extra; chmod 4755 out; mkdir -p r/o; '
                    'chmod 0 r", writes: ["out"])')
        self.assertEqual(os.stat(self.path("out")).st_mode & 0o7777, 0o755)
        self.assertEqual(self.read("in") + self.read("other"), "one\nkept")
        self.assertFalse({"d", "extra"} & set(os.listdir(self.folder)))

    def test_a_failed_task_leaves_the_old_output(self):
        self.reason()
        for rest, said in {'kill -9 $$"': "signal 9", 'exit 3"': "status 3",
                           'sleep 99", timeout: 50ms': "Timeout"}.items():
            self.assert_fails(self.code(
                f'sh.task("echo part > out; {rest}, writes: ["out"])'), said)
        self.assertEqual(self.reason(), "")

    def test_a_killed_shell_leaves_nothing_that_looks_finished(self):
        task = ('sh.task("echo a > out; sleep ${PAUSE:-0}; echo b >> out", '
                'writes: ["out"])')
        for number in signal.SIGKILL, signal.SIGTERM, signal.SIGINT:
            self.environment["PAUSE"] = "1000"
            run = self.start("-c", task)
            shell.eventually(lambda: self.private_folders("/*/out"))
            run.send_signal(number)
            run.wait()
            self.assertFalse(os.path.exists(self.path("out")))
            self.environment["PAUSE"] = "0"
            self.assertNotEqual(self.reason(task), "")
            self.assertEqual(self.read("out"), "a\nb\n")
            os.remove(self.path("out"))

    def test_a_killed_fibril_frees_its_cores_and_its_output(self):
        self.assert_prints(
            'fn slow(): sh.task("touch out; sleep 999", writes: ["out"], '
            "cores: 999)\n_, r = spawn slow()\n"
            'while sh.run("ls .m31-task-*/*/out").status != 0: None\n'
            f"sys.kill(r)\n{COPY}.ran", "True")

    def test_an_input_that_changes_during_the_run_prevents_reuse(self):
        task = ('sh.task("cp in out; echo ${MORE:-} >> ${MORE:-/dev/null}", '
                'reads: ["in"], writes: ["out"], jail: False)')
        self.assertIn("has changed while",
                      self.code(task, MORE="../../in").complaint)
        self.write("in", "one\n")
        self.assertEqual(self.reason(task), "in has changed")

    def test_tasks_wait_for_cores_and_for_each_other(self):
        done = self.run_shell(
            "--processors", "2", "-c",
            r'0..12 | parallel(i => sh.task("mkdir ../../busy && echo '
            r'$M31_CORES > o\(i // 2) && rmdir ../../busy", cores: 5, '
            r'writes: ["o\(i // 2)"], jail: False), jobs: 12) | count(.ran)')
        self.assertEqual(self.assert_ok(done).text, "6\n")
        self.assertEqual(self.read("o5"), "2\n")

    def test_a_task_has_its_own_limits(self):
        limits = 'sh.task("ulimit -d; ulimit -f; touch %s", writes: ["%s"]%s)'
        self.assert_prints(limits % ("a", "a", "") + ".output",
                           "unlimited\nunlimited")
        self.assert_prints(limits % ("b", "b", ", memory: 64mib") + ".output",
                           "65536\nunlimited")

    def test_a_sandbox_has_to_grant_the_files(self):
        self.assertIn("host", self.code(
            f"sandbox({{sh, fs}}).run(() => {COPY})").complaint)
        for host in ("host.readonly()", f'host.only("{self.path("in")}")',
                     f'host.only("{self.path("out")}")'):
            self.assert_fails(self.code(
                f"sandbox({{sh, fs, host: {host}}}).run(() => {COPY})"),
                "Denied")
        inside = (f'h = host.only("{self.folder}/*")\n'
                  "sandbox({sh, fs, host: h}).run(() => %s).ran")
        self.assert_fails(
            self.code(inside % COPY.replace("])", "], jail: False)")),
            "Denied")
        self.assert_fails(
            self.code(inside % COPY.replace("cat in >", "mkdir")), "Denied")
        self.assertFalse(os.path.exists(self.path("out")))
        self.assert_prints(inside % COPY, "True")

    def test_mistakes_are_named(self):
        for arguments, said in {
                "[]": "`writes` is empty", '["../x"]': "not inside",
                '["/x"]': "not inside", '["."]': "not inside",
                '["in"], reads: ["in"]': "both read and written",
                '["in/x"], reads: ["in"]': "lies in in",
                '["x"], reads: ["nope"]': "the input nope does not exist",
                '["x"], cores: 0': "`cores`", '["x"], on: "moon"': "moon",
                '["x"], memory: 999999gb': "bytes of memory"}.items():
            self.assert_fails(
                self.code(f'sh.task("touch x", writes: {arguments})'), said)


def setUpModule():
    require_jail()


if __name__ == "__main__":
    unittest.main()
