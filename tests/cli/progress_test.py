#!/usr/bin/python3
"""./m31 shows the progress of its steps, and fits its jobs into memory."""
import os
import pathlib
import pty
import re
import select
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

PACKAGING = os.path.join(shell.SOURCE_DIR, "packaging")


class Progress(shell.ShellTest):
    def watch(self, printed, awaited, *options, ends=os.pipe):
        """Runs a command that prints, and is then silent until `awaited` has
        been shown. Returns what was shown until then."""
        ours, theirs = ends()
        self.addCleanup(os.close, ours)
        self.write("printed", printed)
        step = subprocess.Popen(
            [sys.executable, f"{PACKAGING}/progress.py", "work", "--log",
             "log", "--interval-s", "0.01", *options, "--", "sh", "-c",
             "cat printed; while [ -e printed ]; do sleep 0.01; done; exit 3"],
            cwd=self.folder, stdout=theirs,
            env={**os.environ, "TERM": "vt100"})
        self.addCleanup(os.close, theirs)
        shown = bytearray()

        def has_come():
            if select.select([ours], [], [], 0)[0]:
                shown.extend(os.read(ours, 4096))
            return re.search(awaited, shown.decode())
        shell.eventually(has_come, shown.decode)
        os.remove(self.path("printed"))
        self.assertEqual(step.wait(), 3)
        self.assertEqual(pathlib.Path(self.path("log")).read_text(), printed)
        return shown.decode()

    def test_a_silent_command_gets_lines_in_a_pipe(self):
        shown = self.watch("", r"(m31: work: \d+ s so far\n){2}")
        self.assertNotIn("\r", shown)

    def test_the_estimate_of_a_build_begins_with_its_usual_time(self):
        shown = self.watch("[0/2] Checking\n[3/300] Building\n",
                           r"work: 1 %, about (19|20) min left\n",
                           "--quiet", "--step-ms", "4000")
        self.assertNotIn("Building", shown)

    def test_downloading_is_the_first_half_of_installing(self):
        self.watch("dlstatus:1:50.0000:Retrieving\n", "work: 25 %")
        self.watch("pmstatus:libc6:amd64:50.0000:Unpacking\n", "work: 75 %")

    def test_a_terminal_gets_a_bar_and_the_failures(self):
        shown = self.watch(
            "  Start 1: a\n1/4 Test #1: a ..  Passed 1 sec\n"
            "2/4 Test #2: b ..***Failed 1 sec\nthe reason\n",
            r"\r\x1b\[Km31: work \[#{10} {10}\] 50 %", ends=pty.openpty)
        self.assertRegex(shown, r"(?s)Failed.*the reason")
        self.assertNotRegex(shown, "Start|Passed")


class Jobs(shell.ShellTest):
    def test_each_job_has_enough_memory(self):
        os.makedirs(self.path("sys/fs/cgroup"))
        os.makedirs(self.path("proc"))
        for free_gib, limit, expected in [(64, "max", 8), (5, "max", 3),
                                          (64, 3 << 30, 2), (0, "max", 1)]:
            self.write("proc/meminfo", f"MemAvailable: {free_gib << 20} kB\n")
            self.write("sys/fs/cgroup/memory.max", f"{limit}\n")
            jobs = subprocess.check_output(
                ["sh", "-uc", '. ./jobs.sh; usable_jobs 8 "$0"', self.folder],
                cwd=PACKAGING)
            self.assertEqual(int(jobs), expected)


if __name__ == "__main__":
    unittest.main()
