#!/usr/bin/python3
"""A save survives the restart of its durable session."""
import os
import pathlib
import sys
import unittest

for folder in "support", "flows":
    sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", folder))
import agents  # noqa: E402
import durable  # noqa: E402
import shell  # noqa: E402
from memory_bucket import BucketTest, key_of  # noqa: E402

COUNT = 5000
# Each 1,000 rows are about a part.
CALLS = """fn row(i: Int) -> Any:
  if i % 1000 == 0: host.append("calls", "\\(i) ")
  if i in [2500, 4500]:
    try: sh("COMMAND", jail: False)
    catch (e: errors.Unknown): None
  {i, odd: i % 2, note: "x".repeat(1000)}
files("ids.csv") | csv | map(r => row(r.i)) | SAVE"""
KILL = "kill -9 $PPID"
SORTED = 'files("ids.csv") | csv | sortBy(.i, descending: True)'


class Saves(durable.DurableTest, BucketTest):
    def setUp(self):
        super().setUp()
        self.environment.update(AWS_ACCESS_KEY_ID="a", M31_PART_BYTES="400000",
                                AWS_SECRET_ACCESS_KEY="b")
        self.start_agent()
        self.write("ids.csv", "i,note\n" + "".join(
            f"{i},{'x' * 500}\n" for i in range(COUNT)))

    def with_calls(self, save, command=KILL):
        self.write("calls", "")
        return self.cell(CALLS.replace("SAVE", save)
                         .replace("COMMAND", command))

    def logs(self):
        return list(pathlib.Path(self.folder).glob("**/*.saves/*"))

    def assert_has_all_rows(self, rows):
        self.assertEqual(self.stored(f"{rows} | map(.i) | sort").split(),
                         [str(i) for i in range(COUNT)])

    def test_rows_from_calls_are_neither_lost_nor_made_again(self):
        for save, rows in [
                ('host.save("a.csv")', 'files("a.csv") | csv'),
                ('host.save("a.jsonl.gz")', 'files("a.jsonl.gz") | json'),
                ('host.save("k/a.csv", by: "odd")', 'files("k/*/*") | csv'),
                ('host.save("p.csv", parts: True)', 'files("p.csv") | csv'),
                ('map(toJson) | (xs => host.write("a.txt", xs))',
                 'files("a.txt") | json'),
                ('fs.save("/a.csv")', 'fs.files("/a.csv") | csv'),
                ('fs.save("/p.csv", parts: True)', 'fs.files("/p.csv") | csv'),
                ('http.save("s3://b/p.csv", parts: True)',
                 'http.files("s3://b/p.csv/") | csv'),
                *[('host.save("a.parquet")', 'files("a.parquet") | parquet')]
                * shell.HAS_DUCKDB]:
            with self.subTest(save):
                done = self.assert_ok(self.with_calls(save))
                self.assertIn("was restarted", done.complaint)
                self.assertNotIn("warning", done.complaint)
                self.assert_has_all_rows(rows)
                self.assertEqual(pathlib.Path(self.path("calls")).read_text(),
                                 "0 1000 2000 3000 4000 ")
        agents.eventually(lambda: not self.logs(), "the logs are removed")

    def test_damaged_rows_are_not_saved(self):
        for damage in "rm {}", "truncate -s 99 {}", "sed -i s/xx/yy/ {}":
            self.assert_fails(self.with_calls(
                'host.save("a.csv")',
                f"find . -path '*.saves/*' -exec {damage} +; {KILL}"),
                "Unknown", "run the save again")
            self.assertFalse(os.path.exists(self.path("a.csv")))

    def test_the_rows_of_an_abandoned_save_are_removed(self):
        self.assert_fails(self.with_calls('host.save("a.csv")', "exit 3"))
        agents.eventually(lambda: not self.logs(), "the log is removed")
        self.start(*self.arguments(CALLS.replace("COMMAND", "sleep 999")
                                   .replace("SAVE", 'host.save("a.csv")')))
        agents.eventually(self.logs)
        self.assert_ok(self.run_shell("sessions", "--end", "work"))
        agents.eventually(lambda: not self.logs(), "the log is removed")

    def kill_after(self, method, name, meanwhile=None):
        """The request takes effect, but the session does not learn that."""
        def answer(request):
            response = self.usual(request)
            if (request.method == method and name in key_of(request)
                    and "?" not in request.path):
                self.server.answer = self.usual
                self.objects.update(meanwhile or {})
                self.kill_session()
            return response
        self.server.answer = answer

    def test_a_save_that_was_being_published_is_repeated(self):
        for options, method, name in [
                ("", "PUT", "_M31"), ("", "PUT", "part-"),
                ("", "PUT", "_SUCCESS"), ("", "DELETE", "_M31"),
                (", replace: True", "PUT", "part-"),
                (", replace: True", "PUT", "_SUCCESS")]:
            with self.subTest(options=options, method=method, name=name):
                self.objects.clear()
                self.kill_after(method, name)
                done = self.assert_ok(self.cell(
                    f'{SORTED} | http.save("s3://b/t.csv", parts: True'
                    f"{options})"))
                self.assertIn("was restarted", done.complaint)
                self.assertEqual(sum(data.count(b"x\n") for data
                                     in self.objects.values()), COUNT)
                self.assert_has_all_rows('http.files("s3://b/t.csv/") | csv')

    def test_the_table_of_another_writer_is_kept(self):
        other = {"t.csv/_SUCCESS": b"", "t.csv/part-000000.csv": b"i\n1\n"}
        self.kill_after("PUT", "_M31", other)
        self.assert_fails(
            self.cell(f'{SORTED} | http.save("s3://b/t.csv", parts: True)'),
            "it already has")
        self.assertLessEqual(other.items(), self.objects.items())

    def test_a_save_that_has_replaced_its_input_is_not_repeated(self):
        rest = f",{'x' * 500}\n".encode()
        self.objects["t.csv"] = b"i,note\n" + (b"1" + rest) * COUNT
        self.kill_after("PUT", "t.csv")
        self.assert_fails(self.cell("""http.files("s3://b/t.csv") | csv
  | map(r => {...r, i: r.i + 1}) | http.save("s3://b/t.csv")"""),
                          "Unknown", "its input may have changed")
        self.assertEqual(self.objects["t.csv"].count(b"2" + rest), COUNT)


if __name__ == "__main__":
    unittest.main()
