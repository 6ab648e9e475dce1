#!/usr/bin/python3
"""time.format and time.parseAs, compared with Python's strftime."""
import datetime
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402

LAYOUTS = ["%Y%m%d%H%M%S.%f%z", "%a %e %b %Y, %I:%M:%S %p %f %z",
           "%A %B %d %Y %T,%f %z", "%G-W%V-%u 100%% %T %f%z", "%j/%y %T.%f %z",
           "%F %%F %T %f %z (%Y)"]


class Layouts(shell.ShellTest):
    def test_round_trips(self):
        rng = seeds.generator("times")
        times = [datetime.datetime.fromtimestamp(
            rng.randrange(3 * 10**9),
            datetime.timezone(datetime.timedelta(minutes=rng.choice(
                [0, 60, -210, 345])))).replace(
                    microsecond=rng.randrange(10**6)) for _ in range(200)]
        self.write("iso", "".join(t.isoformat() + "\n" for t in times))
        for layout in LAYOUTS:
            done = self.run_shell("-c", f"""for s in files("iso"):
  text = time.parse(s).format("{layout}")
  print(text, time.parseAs(text, "{layout}").iso() == time.parse(s).iso())""")
            self.assert_ok(done)
            self.assertEqual(done.text.splitlines(),
                             [t.strftime(layout) + " True" for t in times])

    def test_refusals(self):
        for text, layout, cause in [
                ("13 PM", "%I %p", "at most 12, not 13; use %H"),
                ("2024 2025", "%Y %Y", "does not match"),
                ("1 Foo", "%d %b", 'there is no month "Foo"'),
                ("x", "y %Q", "unknown directive `%Q`"),
                ("9" * 30, "%s", "Overflow"),
                ("a" * 200 + "!", "%A%B%Z" * 40, "does not match")]:
            done = self.run_shell("-c", f'time.parseAs("{text}", "{layout}")')
            self.assertIn(cause, done.complaint)


if __name__ == "__main__":
    unittest.main()
