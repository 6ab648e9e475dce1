#!/usr/bin/python3
"""Tables in folders, as Spark and pyarrow write them."""
import os
import sys
import unittest

from parquet_test import WithDuckDB, shell

sys.path.append(os.path.join(os.path.dirname(__file__), "..", "constellation"))
import agents  # noqa: E402

READERS = {"csv": "csv | withKeys", "parquet": "parquet"}


class Keys(WithDuckDB, agents.AgentTest):
    def test_keys_are_typed_as_one_column(self):
        self.agent()
        for number, (keys, end, answer) in enumerate([
                ('"1.1", "1.10", "1.9.2"', "countBy(.k) | len", "3"),
                ('"1.1", "1.10"', "countBy(.k) | len", "2"),
                ('"01", "03", "11"', "map(.k) | max", "11"),
                ('"01", "03", "11"', "count(r => r.k == 11)", "50"),
                ("9, 10, None", "map(.k) | max", "10")]):
            for ending, reader in READERS.items():
                folder = f"{ending}{number}"
                self.assert_ok(self.code(
                    f"[{{k, n}} for k in [{keys}] for n in 0..50] | "
                    f'host.save("{folder}/t.{ending}", by: .k)'))
                for run in self.code, self.on_agents:
                    done = run(f'files("{folder}") | {reader} | {end}',
                               M31_SPLIT_BYTES="40")
                    self.assertEqual(done.text, answer + "\n", done.complaint)

    def test_skipping_files_by_their_keys_changes_no_answer(self):
        values = ["3", "3.1", '"3"', '"03"', '"10"', '"b"', '"NA"', '"true"',
                  '"2026-01-02"', '"2026-01"', "time.date(2026, 1, 2)"]
        tests = [f"{sign} {value}" for sign in ("==", "!=", "<", ">=")
                 for value in values] + ["in [3, 10]", 'in ["b"]', "!= None"]
        for number, keys in enumerate([
                "2, 3, 10, None", '"02", "03", "10"', '"3.1", "3.10", "10"',
                '"a", "b", "NA", "3", "10"', '"True", "false", ""',
                '"2025-12-31", "2026-01-02", None']):
            self.assert_ok(self.code(
                f"[{{k, n: 2 ** i}} for i, k in enumerate([{keys}])] | "
                f'host.save("{number}/t.parquet", by: .k)'))
            chosen = shell.one_in(9, tests[number:] + tests[:number])
            code = "\n".join(
                f'print(try: files("{number}") | parquet | filter(r => r.k '
                f'{test}) | sumBy(.n) catch e: -1)' for test in chosen)
            plain, fast = (self.assert_ok(self.code(code, M31_TYPED=mode))
                           .text.split() for mode in ("off", "on"))
            with self.subTest(keys):
                self.assertEqual(set(zip(chosen, fast)),
                                 set(zip(chosen, plain)))

    def test_columns_of_files_count_before_files_are_skipped(self):
        for folder, row in [("own/k=1", "k: 2"), ("own/k=2", "k: 2"),
                            ("new/k=1", "n: 1, x: 5"), ("new/k=2", "n: 1")]:
            os.makedirs(self.path(folder))
            self.code(f'[{{{row}}}] | host.save("{folder}/t.parquet")')
        flow = 'print(files("%s") | parquet | filter(r => r.k == 2) | %s)'
        self.assert_prints(flow % ("own", "count"), "2")
        self.assert_prints(flow % ("new", "map(.x) | list"), "[None]")
        self.assert_prints(flow % ("new", "list"), "[{n: 1, k: 2, x: None}]")

    def test_a_join_matches_a_code_with_its_number(self):
        self.write("codes.csv", "m\n01\n03\n11\n")
        self.write("numbers.csv", "m\n2\n3\n11\n")
        for names in ("codes", "numbers"), ("numbers", "codes"):
            self.assert_prints(
                'files("%s.csv") | csv | joinBy(files("%s.csv") | csv, .m, '
                "inner: True) | count" % names, "2")


class Folders(WithDuckDB):
    def make(self, ending):
        os.makedirs(self.path("t/_temporary/0"))
        self.assert_ok(self.code(f"""
for folder in ["t", "t/_temporary/0"]:
  [{{v: 1}}, {{v: 2}}] | host.save("\\(folder)/part-0.{ending}")
for name in ["_SUCCESS", "_metadata", ".part-0.crc"]:
  host.write("t/\\(name)", "v\\n100")
for path in host.list("t/**"): fs.write(path, host.readBytes(path))"""))

    def test_only_the_parts_of_a_parquet_table_are_read(self):
        self.make("parquet")
        for files in "files", "fs.files":
            for path in "t", "t/", "t/*", "t/**", "t/_temporary/**":
                self.assert_prints(f'{files}("{path}") | parquet | sumBy(.v)',
                                   "3")

    def test_a_folder_of_csv_files(self):
        self.make("csv")
        for files in 'files("t")', 'files(["t"])', 'fs.files("/t")':
            self.assert_prints(files + " | csv | sumBy(.v)", "3")
        self.assertIn("_temporary/0/part-0.csv, which an unfinished task",
                      self.code('files("t/**/*.csv") | count').complaint)
        os.mkdir(self.path("t/_delta_log"))
        self.assertIn("Delta table", self.code('files("t") | count').complaint)
        self.assert_fails(self.code('files("t/_delta_log")'), "has no files")

    def test_a_sandbox_has_to_grant_the_files_in_the_folder(self):
        self.make("csv")
        for name, root in ("host", self.folder), ("fs", ""):
            code = (f'sandbox({{{name}: {name}.only("{root}/%s")}}).run('
                    f'() => {name}.files("{root}/t") | count)')
            self.assert_prints(code % "**", "3")
            for grant in "*", "t":
                self.assert_fails(self.code(code % grant),
                                  "Denied" if name == "host" else "NotFound")

    def test_columns_that_some_files_lack(self):
        self.assert_ok(self.code("""[{a: 1}] | host.save("1.parquet")
[{a: 2, b: 3}] | host.save("2.parquet")
[{b: 4}] | host.save("3.parquet")"""))
        rows = 'files("*.parquet") | parquet'
        done = self.code(rows + " | map(r => (r.a, r.b)) | toJson")
        self.assertEqual(done.text, "[[1,null],[2,3],[null,4]]\n")
        self.assertIn("1.parquet: there is no column `b`", done.complaint)
        self.assert_prints(rows + " | sumBy(.b)", "7")
        self.assert_prints(rows + " | toCsv", "a,b\n1,\n2,3\n,4")
        whole = " | filter(r => r.b > 3) | toCsv"
        self.assert_prints(rows + whole, "b,a\n4,")
        self.assert_prints(rows + " | typed" + whole, "a,b\n,4")
        self.assert_fails(self.code(rows + " | sumBy(.c)"), "TypeError")


if __name__ == "__main__":
    unittest.main()
