"""What `sh.lines` and the options of programs do, on this node and on another
one."""
import os
import subprocess

import shell

# Each form prints the output of the command. @ stands for the arguments.
FORMS = [
    "sh(@)",
    '"" | sh(@)',
    '["a"] | sh(@, timeout: 1h)',
    "sh.run(@).output",
    '("" | sh.run(@)).output',
    "sh.lines(@)",
    '["a"] | sh.lines(@, timeout: 1h)',
    "p = sh.start(@)\nprint(p.output.recv())\n_ = p.status.recv()",
]


class ProgramLines:
    """This is mixed into a ShellTest. `where` has the arguments that choose
    the node and the jail."""

    where = "jail: False"

    def placed(self, code):
        return code.replace("%", self.where)

    def test_an_endless_program_is_a_source(self):
        self.assert_prints(
            self.placed(
                'fn one(): sh.lines("yes", %) | first\n[one() for _ in 0..80]'
                ' | freq'
            ),
            "y\t80",
        )

    def test_each_kind_of_input(self):
        for given, expected in [
            ('"a\\r\\nb"', b"a\r\nb"),
            ('b"\\x00"', b"\0"),
            ('["a", ""]', b"a\n\n"),
            ("1..3", b"1\n2\n"),
            ('freq(["a", "a"])', b"a\t2\n"),
            ('json("[1]")', b"1\n"),
            ("stdin", b"x\r\n\xff"),
            ("stdin | lines | take(1)", b"x\n"),
            ('""', b""),
        ]:
            done = self.code(
                self.placed(f'{given} | sh.lines("cat", %)'),
                stdin=b"x\r\n\xff",
            )
            self.assertEqual(self.assert_ok(done).out, expected, given)

    def test_output_and_errors_arrive_while_the_input_is_silent(self):
        for stage in "", " | filter(l => l != skipped)":
            code = (
                f'skipped = "no"\nstdin{stage} | sh.lines("while read l; do'
                ' printf $l >&2; echo $l; done", %)'
            )
            process = self.start(
                "-c", self.placed(code), stdin=subprocess.PIPE
            )
            for line in b"one\n", b"two\n":
                process.stdin.write(line)
                process.stdin.flush()
                self.assertEqual(process.stdout.readline(), line)
                self.assertEqual(process.stderr.read(3), line[:3])
            self.assertEqual(
                process.communicate(timeout=30 * shell.PATIENCE), (b"", b"\n")
            )

    def test_no_error_output_is_lost(self):
        done = self.assert_ok(
            self.code(
                self.placed(
                    's = sh.lines("seq 400000 >&2", %)\nsys.sleep(50ms)\ns'
                )
            )
        )
        self.assertTrue(
            done.err == b"".join(b"%d\n" % n for n in range(1, 400001))
        )

    def test_failures_follow_the_last_line(self):
        for call, error in [
            ('"echo a; exit 3"', "ShellError"),
            (
                f'"echo a; sleep 600", timeout: {500 * shell.PATIENCE}ms',
                "Timeout",
            ),
        ]:
            done = self.code(self.placed(f"sh.lines({call}, %) | upper"))
            self.assert_fails(done, error)
            self.assertEqual(done.text, "A\n")

    def test_the_error_of_the_input_is_raised(self):
        done = self.code(
            self.placed(
                'stdin | map(l => [l][5]) | sh.lines("cat; echo complete", %)'
            ),
            stdin=b"a\n",
        )
        self.assert_fails(done, "IndexError")
        self.assertEqual((done.out, done.complaint.count("error:")), (b"", 1))

    def test_a_program_may_stop_reading(self):
        self.assert_prints(
            self.placed(
                'sh.lines("yes", %) | map(upper) | sh.lines("head -n 1", %)'
            ),
            "Y",
        )

    def test_each_form_takes_the_options(self):
        os.mkdir(self.path("a b"))
        arguments = (
            '"echo $A $N ${HOME-none} ${PWD##*/}; exit 1", %, '
            '''env: {A: "$(id)'", N: 7, HOME: None}'''
        )
        for form in FORMS:

            def run(more):
                return self.code(
                    self.placed(form.replace("@", arguments + more))
                )

            with self.subTest(form):
                self.assertEqual(
                    self.assert_ok(run(', dir: "a b", ok: [0, 1]')).text,
                    "$(id)' 7 none a b\n",
                )
                self.assert_fails(
                    run(", ok: [0, 2]"), "ShellError", "status 1"
                )
                self.assert_fails(
                    run(', dir: "gone"'),
                    "NotFound",
                    "cannot run a program in gone",
                )
