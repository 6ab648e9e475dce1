#!/usr/bin/python3
"""A failure that is only reported in a result raises if that is dropped."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

RUN = 'sh.run("echo why >&2; exit 3", jail: False)'
EACH = 'sh.each("echo why >&2; exit 3", on: "here", jail: False)'
COPY = 'host.copy("only", "plain/target", to: "here")'
CONFLICT = """fs.addSpace({key: "k", value: {n: Int},
             opts: {versioning: True}})
fs.put({k: "a", n: 0})
sandbox({fs: fs.branch("b")}).run(() => fs.put({k: "a", n: 1}))
fs.put({k: "a", n: 2})
"""
DROPPING = ["@", "if len(\"a\") == 1: @", "for _ in 0..1: @", "fn f(): @\nf()",
            "[1] | each(_ => @)", "try: @\ncatch (e: Timeout): None"]
USING = ["_ = @", "kept = [@]", "fn f():\n  r = @\n  _ = show(r)\n  r\nf()"]


class UnusedResultsTest(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.write("only", "data")
        self.write("plain", "")

    def test_a_dropped_failure_raises(self):
        for call, error in ((RUN, "ShellError"), (EACH, "ShellError"),
                            (COPY, "IoError")):
            for form in DROPPING + USING:
                with self.subTest(form.replace("@", call)):
                    done = self.code(form.replace("@", call) + "\nprint(1)")
                    if form in USING:
                        self.assertEqual(self.assert_ok(done).text, "1\n")
                    else:
                        self.assert_fails(done, error)
                        self.assertEqual(done.text, "")

    def test_the_error_has_the_status_and_the_message(self):
        for call in RUN, EACH, '"" | ' + RUN:
            self.assert_prints(
                f"try:\n  {call}\n  None\n"
                'catch (e: ShellError): print(e.status, "why" in e.message)',
                "3 True")

    def test_an_accepted_status_is_no_failure(self):
        self.assert_prints(
            'sh.run("exit 3", ok: [3], jail: False)\n'
            'sh.run("exit 3", False, ok: [3])\nsh.run("true", jail: False)\n'
            'sh.each("exit 3", on: "here", ok: [3], jail: False)\n1', "1")
        self.assert_fails(
            self.code('sh.run("exit 3", dir: "/" + "", jail: 1 > 2)\n1'),
            "status 3")

    def test_a_local_copy_always_raises(self):
        self.assert_fails(self.code(
            '_ = host.copy("only", "plain/target"); host.remove("only")'),
            "plain/target")
        self.assertTrue(os.path.exists(self.path("only")))

    def test_a_branch_with_conflicts_is_not_dropped(self):
        self.assert_fails(
            self.code(CONFLICT + 'fs.merge("b"); fs.dropBranch("b")'),
            "Conflict", "nothing was merged")
        self.assert_prints(
            'fs.merge("b", prefer: "branch"); fs.get({k: "a"})?.n', "1")

    def test_follow_raises_after_the_lines_of_a_failed_program(self):
        done = self.code('for row in sh.follow("echo a; exit 3", on: "here", '
                         "jail: False): print(row.line)")
        self.assert_fails(done, "ShellError", "status 3")
        self.assertEqual(done.text, "a\n")


if __name__ == "__main__":
    unittest.main()
