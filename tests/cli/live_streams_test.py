#!/usr/bin/python3
"""`files(.., follow: True)` and `chunk` with a duration."""
import gzip
import os
import random
import signal
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import live_example  # noqa: E402
import shell  # noqa: E402

FOLLOW = 'files("log", follow: True)'


class LiveStreams(shell.ShellTest):
    def append(self, text, name="log"):
        with open(self.path(name), "a") as file:
            file.write(text)

    def follow(self, code=FOLLOW):
        self.write("log", "first\n")
        self.process = self.start("-c", code, text=True)
        self.expect("first")

    def expect(self, *lines):
        self.assertEqual(
            [self.process.stdout.readline()[:-1] for _ in lines], list(lines)
        )

    def rotate_a_hundred_times(self, chance):
        """Rotates as logrotate does. The writer may notice that late."""
        lines = []
        for rotation in range(100):
            with open(self.path("log"), "a", buffering=1) as writer:

                def write_some():
                    for _ in range(chance.choice([0, 1, 50])):
                        lines.append(f"line {len(lines)}")
                        writer.write(lines[-1] + "\n")

                write_some()
                for older in range(rotation, 0, -1):
                    os.rename(
                        self.path(f"log.{older}"),
                        self.path(f"log.{older + 1}"),
                    )
                os.rename(self.path("log"), self.path("log.1"))
                if chance.random() < 0.5:
                    self.append("")
                write_some()
        self.append("last\n")
        return lines + ["last"]

    def test_no_line_is_lost_or_repeated_across_rotations(self):
        for seed in range(int(os.environ.get("M31_TEST_ROUNDS") or 3)):
            self.follow()
            self.expect(*self.rotate_a_hundred_times(random.Random(seed)))
            shell.end(self.process)

    def test_rotations_while_the_reader_is_suspended(self):
        self.follow()
        self.process.send_signal(signal.SIGSTOP)
        lines = self.rotate_a_hundred_times(random.Random(7))
        self.process.send_signal(signal.SIGCONT)
        self.expect(*lines)

    def test_truncation_is_noticed_whatever_the_new_size(self):
        self.follow()
        for line in "a", "b", "a longer line":
            self.write("log", line + "\n")
            self.expect(line)
        self.write("log", "\0" * 5000 + "after a hole\n")
        self.expect("after a hole")

    def test_lines_stay_whole(self):
        self.write("log2", "")
        self.follow('files("log*", follow: True)')
        self.append("one\r\ntw")
        self.expect("one")
        self.append("other\n", "log2")
        self.expect("other")
        self.append("o\nunfinished")
        os.remove(self.path("log"))
        self.append("new\n")
        self.expect("two", "unfinished", "new")

    def test_it_waits_for_a_missing_file(self):
        self.process = self.start(
            "-c", 'files("d/log", follow: True, last: 0)', text=True
        )
        self.assertIn("does not exist yet", self.process.stderr.readline())
        os.mkdir(self.path("d"))
        self.append("a\n", "d/log")
        self.expect("a")

    def test_last_skips_the_older_lines(self):
        self.write("log", "".join(f"{n}\n" for n in range(100000)))
        for last, first in (1, "99999"), (90000, "10000"), (200000, "0"):
            self.assert_prints(
                f'files("log", follow: True, last: {last}) | first', first
            )
        self.assert_prints(
            (
                's = files("log", follow: True, last: 0)\nhost.append("log",'
                ' "new\\n")\ns | first'
            ),
            "new",
        )
        self.assert_prints('files("log", follow: False) | count', "100001")

    def test_what_cannot_be_followed(self):
        self.write("a.gz", gzip.compress(b"a\n"))
        for path, message in (
            (".", "not a regular file"),
            ("a.gz", "compressed"),
            ("*.no", "no file matches"),
        ):
            self.assert_fails(
                self.code(f'files("{path}", follow: True)'), message
            )
        self.assert_fails(self.code("stdin | chunk(0s)"), "longer than 0s")

    def test_a_sandbox_follows_only_what_it_may_read(self):
        self.write("private", "private\n")
        box = f'sandbox({{host: host.only("{self.path("log*")}"), print}})'
        self.assert_fails(
            self.code(
                box
                + f'.run(() => files("{self.path("private")}", follow: True) |'
                ' first)'
            ),
            "Denied",
        )
        self.follow(
            box
            + f'.run(() => printLines(host.files("{self.path("log*")}",'
            ' follow: True)))'
        )
        self.append("second\n")
        self.expect("second")

    def test_periods_pass_without_input(self):
        process = self.start(
            "-c",
            'stdin | filter(l => l != "x") | chunk(10ms) | map(len)',
            stdin=subprocess.PIPE,
            text=True,
        )
        self.assertEqual(
            [process.stdout.readline() for _ in range(3)], ["0\n"] * 3
        )
        process.stdin.write("a\nx\nb\n" * 1000)
        process.stdin.close()
        process.stdin = None
        self.assertEqual(sum(map(int, process.stdout)), 2000)

    def test_lines_appear_while_another_fibril_computes(self):
        self.write("log", "a\nb\n")
        code = "busy = sys.spawn(() => (while True: None), [])\n" + FOLLOW
        self.process = self.start("--processors", "1", "-c", code, text=True)
        self.expect("a", "b")

    def test_an_error_follows_the_last_period(self):
        done = self.code(
            "stdin | map(Int.parse) | chunk(1h) | map(sum)", stdin=b"1\n2\nx\n"
        )
        self.assert_fails(done, '"x"')
        self.assertEqual(
            (done.text, done.complaint.count("error:")), ("3\n", 1)
        )

    def test_the_example_of_the_cookbook(self):
        for options, row in ([], "{}\t1\n"), (["--json"], '{{"{}":1}}\n'):
            log = self.write("app.log", "")
            process = self.start(
                *options, "-c", live_example.code(log), text=True
            )
            for status in 200, 404:
                live_example.add_request(log, status)
                line = next(
                    line for line in process.stdout if str(status) in line
                )
                self.assertEqual(line, row.format(status))


if __name__ == "__main__":
    unittest.main()
