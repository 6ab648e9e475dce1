#!/usr/bin/python3
"""Saving with `parts: True`."""
import gzip
import json
import os
import pathlib
import subprocess
import unittest

import parquet_test
import saving_test
from parquet_test import shell
import jail

# Each row is so long that a few of them fill a part.
ROWS = '0..30 | spread | map(n => {n, k: n % 2, s: repeat("x", 200000)})'
SAVE = ' | host.save("out.csv", parts: True)'


class Parts(saving_test.Saving):
    def setUp(self):
        super().setUp()
        self.environment["M31_PART_BYTES"] = "1"

    def parts(self, folder):
        return [each.read_bytes() for each
                in sorted(pathlib.Path(self.path(folder)).iterdir())]

    def test_each_part_is_a_whole_file_and_the_rows_stay_in_order(self):
        for name, options, ending, numbers in [
                ("a.csv.gz", "", "csv.gz", lambda part: [
                    int(line.split(b",")[0])
                    for line in gzip.decompress(part).splitlines()[1:]]),
                ("new/b*.JSON/", "", "json",
                 lambda part: [row["n"] for row in json.loads(part)]),
                ("v1.2", ', format: "jsonl"', "jsonl", lambda part: [
                    json.loads(line)["n"] for line in part.splitlines()])]:
            self.assert_ok(self.code(
                f'{ROWS} | host.save("{name}", parts: True{options})'))
            self.assertEqual(sorted(os.listdir(self.path(name))),
                             [f"part-00000{i}.{ending}" for i in range(5)])
            self.assertEqual(sum(map(numbers, self.parts(name)), []),
                             list(range(30)))

    def test_a_late_column_is_in_every_header(self):
        self.write("in", (json.dumps({"s": "x" * 200_000}) + "\n") * 20
                   + '{"late": 1}\n')
        self.assert_ok(self.code('files("in") | json' + SAVE))
        parts = self.parts("out.csv")
        self.assertGreater(len(parts), 1)
        self.assertEqual({part[:7] for part in parts}, {b"s,late\n"})
        self.assertTrue(parts[0].endswith(b"x,\n"))

    def test_the_folder_is_replaced_as_a_whole(self):
        for module, source in ("host", "files"), ("fs", "fs.files"):
            rows = f'{source}("out.csv") | csv | withKeys'
            save = f' | {module}.save("out.csv", parts: True'
            self.assert_prints(f"{ROWS}{save}, by: .k)\n{rows} | sumBy(.k)",
                               "15")
            self.assert_fails(self.code(
                f"{ROWS} | filter(r => 1 // (29 - r.n) < 9){save})"), "Zero")
            self.assert_prints(
                f"{rows} | filter(r => r.n < 3){save})\n{rows} | map(.n)",
                "0\n2\n1")
            self.assert_prints(
                f'{ROWS} | take(0){save})\n{source}("out.csv")', "n,k,s")
        self.assertEqual(os.listdir(self.path("out.csv")), ["part-000000.csv"])

    def test_nothing_but_parts_is_replaced(self):
        for number, file in enumerate([
                "", "/notes.txt", "/a/part-000000.csv", "/k=1/part-00000.csv",
                "/part-000000-spark.csv"]):
            path = f"o{number}.csv{file}"
            os.makedirs(os.path.dirname(self.path(path)), exist_ok=True)
            for module in "host", "fs":
                done = self.code(
                    f'{module}.write("{path}", "mine")\n[1] | spread | '
                    f'map(print) | {module}.save("o{number}.csv", '
                    "parts: True)")
                self.assert_fails(done, "ValueError", file[1:] or "a file has")
                self.assertEqual(done.text, "")
                self.assert_prints(f'{module}.read("{path}")', "mine")
        for path in "", "/", ".", "a/..":
            self.assert_fails(
                self.code(f'[1] | host.save("{path}", parts: True)'),
                "a folder's name")

    def test_a_link_and_the_permissions_stay(self):
        os.mkdir(self.path("real"), 0o710)
        os.symlink("real", self.path("out.csv"))
        self.assert_ok(self.code(f"[1]{SAVE}\n[2]{SAVE}"))
        self.assertEqual(self.parts("real"), [b"2\n"])
        self.assertEqual(os.stat(self.path("real")).st_mode & 0o777, 0o710)

    def test_a_sandbox_has_to_grant_the_whole_folder(self):
        out = self.path("out.csv")
        code = ('sandbox({host: host.only("%s")}).run(() => [1] | '
                f'host.save("{out}", parts: True))')
        for grant in out, out + "/*.csv":
            self.assert_fails(self.code(code % grant), "Denied")
        self.assert_ok(self.code(code % (out + "/**")))

    def with_fault(self, fault, code):
        return subprocess.run(
            ["strace", "-f", "-o", "/dev/null", "-e", "inject=" + fault,
             shell.SHELL, "-c", code], cwd=self.folder, env=self.environment,
            timeout=60 * shell.PATIENCE).returncode

    @unittest.skipUnless(shell.RELEASE and os.uname().machine == "x86_64",
                         "needs a release build, in which rename is a call")
    def test_a_kill_before_the_commit_and_a_disk_without_exchange(self):
        self.assert_ok(self.code("[1]" + SAVE))
        before = set(os.listdir(self.folder))
        self.assertNotEqual(
            self.with_fault("renameat2:signal=KILL", ROWS + SAVE), 0)
        self.assertEqual(self.parts("out.csv"), [b"1\n"])
        self.assertEqual(set(os.listdir(self.folder)), before)
        # As in a power failure, the process that would clean up dies too.
        self.with_fault("renameat2,unlinkat:signal=KILL", ROWS + SAVE)
        self.assertGreater(set(os.listdir(self.folder)), before)
        self.assertEqual(
            self.with_fault("renameat2:error=EINVAL", "[2]" + SAVE), 0)
        self.assertEqual(self.parts("out.csv"), [b"2\n"])
        self.assertEqual(set(os.listdir(self.folder)), before)

    def test_a_reader_sees_all_stored_parts_or_none(self):
        self.assert_prints(f"""
fn save(): {ROWS.replace("30", "120")} | fs.save("/o.csv", parts: True)
_ = spawn save()
seen = 0
while seen == 0: seen = len(fs.list("/o.csv/*"))
seen""", "20")


class ParquetParts(parquet_test.WithDuckDB):
    def test_all_parts_have_the_types_of_all_rows(self):
        jail.require()
        self.write("in", (json.dumps({"n": 1, "s": "x" * 200_000}) + "\n") * 20
                   + '{"n": 0.5, "late": true}\n')
        self.assert_prints(
            'files("in") | json | host.save("o.parquet", parts: True)\n'
            'print(len(host.list("o.parquet/*")) > 1)\n'
            "duck.query(\"select sum(n) n, count(late) c from 'o.parquet/*"
            ".parquet'\") | map(r => (r.n, r.c))", "True\n20.5\t1",
            M31_PART_BYTES="1")


if __name__ == "__main__":
    unittest.main()
