#!/usr/bin/python3
"""`sh.lines`, the options of programs, and the warnings about forms that
mislead."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import jail  # noqa: E402
import program_lines  # noqa: E402
import shell  # noqa: E402

SECRET = 'key = sys.secretFile("key")\n'


class Unconfined(program_lines.ProgramLines, shell.ShellTest):
    @unittest.skipUnless(shell.RELEASE, "other builds need more memory")
    def test_memory_is_flat(self):
        done = self.code(
            'print(sh.lines("seq 40000000", jail: False) |'
            ' count)\nfiles("/proc/self/status") | matches("VmHWM") |'
            ' column(1)'
        )
        count, peak_kb = map(int, self.assert_ok(done).text.split())
        self.assertEqual(count, 40_000_000)
        self.assertLess(peak_kb, 60_000)

    def test_wrong_variables_are_named(self):
        for env, message in [
            ('"A=1"', "takes a record or a Map"),
            ('["A=B": "1"]', "`A=B` cannot be the name"),
            ("{A: [1]}", "A has the type List[Int]"),
            ('{A: text(b"\\x00")}', "NUL"),
        ]:
            self.assert_fails(
                self.code(f'sh("true", jail: False, env: {env})'),
                "ValueError",
                message,
            )

    def test_a_secret_needs_its_owners_permission(self):
        self.write("key", "hunter2")
        call = (
            SECRET
            + 'print(sh("printf $T | wc -c", jail: False, env: {{T:'
            ' {}}}).trim())\nsys.reveals() | map(.why)'
        )
        self.assert_prints(
            call.format('key.allow(env: "T")'), "7\npassed to a program as T"
        )
        for secret in (
            "key",
            'key.allow(env: "U")',
            'key.allow(env: "T").map(trim)',
            'key.allow("//localhost", header: "T")',
        ):
            self.assert_fails(
                self.code(call.format(secret)), "Denied", '.allow(env: "T")'
            )
        self.assert_fails(
            self.code(SECRET + 'sandbox({}).run(() => key.allow(env: "T"))'),
            "only its owner",
        )
        self.assert_refused(
            self.code(call.format('"\\(key)"')), "<secret KEY>"
        )

    def test_forms_that_lose_data_are_errors(self):
        for code, message in [
            ('toCsv([1]) | host.write("a.csv")', "become the path"),
            ('toCsv([1]) | host.append("a.csv")', "become the path"),
            ('toCsv([1]) | fs.write("/a")', "become the path"),
            ('["a"] | each(f => files(f) | sh("cat"))', "drops the stream"),
            ('["a"] | map(f => sh.lines("cat \\(f)"))\n1', "never read"),
            ('"notes.txt" | host.write("x")', "become the path"),
        ]:
            with self.subTest(code):
                self.assert_refused(self.code(code), message)

    def test_misleading_forms_cause_warnings(self):
        for code, advice in [
            ('sh("ls") | count', "characters"),
            ('sh("tail -f x") | lines | take(1)', "may never end"),
            ('sh("cut -f 1 x") | lines | first', None),
            ('stdin | list | sh("cat", timeout: 1s)', None),
            ('stdin | each(f => files(f) | count)', None),
        ]:
            with self.subTest(code):
                done = self.assert_ok(
                    self.run_shell("check", self.write("a.m31", code))
                )
                said = done.text + done.complaint
                self.assertEqual(said.count("warning:"), bool(advice), said)
                self.assertIn(advice or "", said)


@unittest.skipUnless(jail.is_here(shell.SHELL), "there is no jail")
class Jailed(program_lines.ProgramLines, shell.ShellTest):
    where = "jail: True"

    def test_options_only_apply_inside_the_jail(self):
        self.assert_prints('sh("cat 1/comm", dir: "/proc")', "m31-jail")
        self.assert_prints(
            (
                'sh.run(":", env: {LD_PRELOAD: "/none.so"}).errors | lines |'
                ' count'
            ),
            "1",
        )
        self.assert_prints(
            'sh("env | grep -c JAILED", env: {A: 1}, ok: [1])', "0"
        )

    def test_in_a_sandbox(self):
        self.assert_prints(
            'sandbox({sh}).run(() => 1..4 | sh.lines("tac") | join(","))',
            "3,2,1",
        )
        for call in (
            'sh.lines("true", jail: False) | count',
            'sh.run("true", jail: False, dir: "/")',
        ):
            self.assert_fails(
                self.code(f"sandbox({{sh}}).run(() => {call})"),
                "always run in a jail",
            )
        hooked = (
            'box = sandbox({sh})\nbox.on("sh.run", (i, c, j) => sh.Done(9, "",'
            ' ""))\n'
        )
        self.assert_prints(
            hooked + 'box.run(() => sh.run("true").status)', "9"
        )
        self.assert_fails(
            self.code(hooked + 'box.run(() => sh.run("true", dir: "/"))'),
            "Denied",
            "hook",
        )


if __name__ == "__main__":
    unittest.main()
