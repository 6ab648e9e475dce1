#!/usr/bin/python3
"""sys.retry and sys.every: what they report, and when runs are due."""
import os
import re
import sys
import unittest
import zoneinfo
from datetime import datetime, timedelta

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

LIBRARY = os.path.join(shell.SOURCE_DIR, "share", "m31", "sys_supervision.m31")
FLAKY = """
toNumbers, numbers = chan(Int, 9)
for n in 1..=9: toNumbers.send(n)
fn flaky(numbers: Receiver[Int], good: Int) -> Int:
  call = numbers.recv()
  if call < good: raise errors.ValueError("call \\(call)")
  call
"""


class Retry(shell.ShellTest):
    def test_each_failed_try_is_reported_with_its_cause(self):
        done = self.code(
            FLAKY + "sys.retry(() => flaky(numbers, 3), pause: 1ms)")
        self.assertEqual((done.status, done.text), (0, "3\n"))
        lines = done.complaint.splitlines()
        self.assertEqual(lines[1::3], ["  in flaky (-c:6)"] * 2)
        self.assertEqual(lines[::3], [
            f"sys.retry: try {n} of 3 failed, and the next is in {n}ms: "
            f"ValueError: call {n}" for n in (1, 2)])

    def test_the_last_error_is_raised(self):
        self.assert_fails(
            self.code(FLAKY + "sys.retry(() => flaky(numbers, 9), 4, 0s)"),
            "try 3 of 4", "ValueError: call 4")

    def test_an_error_without_a_message_is_shown_whole(self):
        done = self.code("type Busy = {code: Int}\n"
                         "fn f() -> Int: raise Busy(7)\n"
                         "sys.retry(f, tries: 2, pause: 0s)")
        self.assertRegex(done.complaint, r"try 1 of 2 .*Busy.*7")

    def test_mistakes(self):
        for arguments in ("tries: 0", "pause: -1s"):
            self.assert_fails(self.code(f"sys.retry(() => 1, {arguments})"),
                              "ValueError: sys.retry")


class Every(shell.ShellTest):
    def test_it_goes_on_after_an_error(self):
        done = self.code(FLAKY + "sys.every(1ms, () => "
                         "if flaky(numbers, 2) == 4: shell.exit(5))")
        self.assertEqual(done.status, 5)
        self.assertRegex(done.complaint, r"^sys.every: the run at .* "
                         r"failed: ValueError: call 1\n  in flaky .*\n.*\n$")

    def due_times(self, start, period, at, zone, count):
        """Calls the library's own step, as a test cannot wait for days."""
        with open(LIBRARY, encoding="utf-8") as file:
            step = re.search(r"^fn _nextDue.*?\n\n", file.read(), re.M | re.S)
        done = self.assert_ok(self.code(f"""{step[0]}
due = {int(start.timestamp())}s
for _ in 0..{count}:
  due = _nextDue(due, 0s, {period}, {at}, "{zone}")
  print(int(due / 1s))"""))
        return [int(line) for line in done.text.split()]

    def test_a_daily_run_keeps_its_time_when_the_clocks_change(self):
        for name in ("Europe/Berlin", "America/New_York", "Asia/Kolkata",
                     "Australia/Lord_Howe", "America/Santiago"):
            zone = zoneinfo.ZoneInfo(name)
            start = datetime(2025, 12, 31, 23, 59, tzinfo=zone)
            for minutes in (0, 90, 150, 23 * 60 + 30):
                first = start + timedelta(minutes=1 + minutes)
                self.assertEqual(
                    self.due_times(start, "24h", f"{minutes}min", name, 365),
                    [(first + timedelta(days=n)).timestamp()
                     for n in range(365)], (name, minutes))

    def test_a_week_starts_on_monday(self):
        zone = zoneinfo.ZoneInfo("Europe/Berlin")
        self.assertEqual(
            self.due_times(datetime(2026, 3, 18, tzinfo=zone), "168h", "9h",
                           zone.key, 2),
            [datetime(2026, 3, day, 9, tzinfo=zone).timestamp()
             for day in (23, 30)])

    def test_mistakes(self):
        for arguments in ("0s, () => 1", "1h, () => 1, at: 1h",
                          "1h, () => 1, at: -1s"):
            self.assert_fails(self.code(f"sys.every({arguments})"),
                              "ValueError: sys.every")
        self.assert_fails(
            self.code('sys.every(1h, () => 1, at: 0s, zone: "Mars/Base")'),
            "Mars/Base")


if __name__ == "__main__":
    unittest.main()
