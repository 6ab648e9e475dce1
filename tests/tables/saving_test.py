#!/usr/bin/python3
"""`host.save`, `fs.save` and `withKeys`."""
import bz2
import csv
import gzip
import json
import lzma
import os
import pathlib
import signal
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402

# So many rows fill several parts and several blocks of compression.
MANY = 2_000 if shell.TORMENT else 120_000
ROWS = f'(0..{MANY} | spread | map(i => {{n: i, s: "row number \\(i)"}}))'
TABLE = "n,s\n" + "".join(f"{i},row number {i}\n" for i in range(MANY))
KEYS = ["../up", "..", ".", "/etc/passwd", "a/b", "a=b", "50%", "%2F", "*",
        "", " x ", "São Paulo", "new\nline", "\0", "~", "007", "back\\slash",
        "__HIVE_DEFAULT_PARTITION__", None]


def uneven_rows(count):
    """Their keys come in any order, and some first appear late."""
    chance = seeds.generator("uneven")
    values = [1, -2.5, "", " ", "a,b", 'q"q', '"', "x\ny", "t\tt", "b\\n",
              "=1", None, True, [1, "a"], {"k": "v,w"}, "é"]
    for number in range(count):
        names = list("abcdefg"[:1 + 7 * number // count])
        chance.shuffle(names)
        yield {name: chance.choice(values) for name in names
               if chance.random() < 0.8}


class Saving(shell.ShellTest):
    def read(self, name):
        return pathlib.Path(self.path(name)).read_bytes()

    def files(self):
        root = pathlib.Path(self.folder)
        return sorted(str(each.relative_to(root)) for each in root.rglob("*")
                      if each.is_file())

    def saved(self, items, name, options=""):
        self.assert_ok(self.code(f'{items} | host.save("{name}"{options})'))
        return self.read(name).decode()


class Formats(Saving):
    def test_the_name_chooses_the_format(self):
        rows = '[{a: 1, b: "x,y"}, {a: 2, b: "t\\tt"}]'
        for name, text in {
                "o.csv": 'a,b\n1,"x,y"\n2,t\tt\n',
                "O.TSV": 'a\tb\n1\tx,y\n2\t"t\tt"\n',
                "o.jsonl": '{"a":1,"b":"x,y"}\n{"a":2,"b":"t\\tt"}\n',
                "o.json": '[\n{"a":1,"b":"x,y"},\n{"a":2,"b":"t\\tt"}\n]\n',
        }.items():
            self.assertEqual(self.saved(rows, name), text)
            self.assertEqual(self.saved(rows + " | spread", name), text)

    def test_strings_are_lines_unless_a_format_is_named(self):
        self.assertEqual(self.saved('["a,b"]', "o.csv"), "a,b\n")
        self.assertEqual(self.saved('["a,b"]', "o", ', format: "csv"'),
                         '"a,b"\n')
        self.assertEqual(self.saved('"ab\\nc"', "o.txt"), "ab\nc\n")
        self.assertEqual(self.saved("1..3", "o.txt"), "1\n2\n")
        self.assertEqual(self.saved('["a": 1]', "o.csv"), "key,value\na,1\n")

    def test_strings_that_are_not_json_are_refused_under_its_name(self):
        for name in "o.json", "o.jsonl", "o.json.gz":
            for strings in '["a b"]', '["{}", "[x]"] | spread':
                self.assert_fails(
                    self.code(f'{strings} | host.save("{name}")'), "not JSON")
        self.assertEqual(self.files(), [])
        self.assertEqual(self.saved('["a b"]', "o.json", ', format: "json"'),
                         '[\n"a b"\n]\n')
        self.assertEqual(self.saved('["a b"]', "o.json", ', format: "lines"'),
                         "a b\n")
        document = json.dumps({"a": [-1, True, None, {}, "b"]}, indent=1)
        self.write("in.json", document)
        self.assertEqual(self.saved('files("in.json") | lines', "o.json"),
                         document + "\n")

    def test_cells_keep_their_spelling(self):
        text = "a,b,c\n1.50,007,1E+03\n2.0,010,\n"
        self.write("t.csv", text)
        self.assertEqual(self.saved('files("t.csv") | csv', "t.csv"), text)

    def test_a_table_without_rows_has_its_header(self):
        self.write("t.csv", "a,b\n1,2\n")
        none = 'files("t.csv") | csv | filter(r => r.a > 1)'
        for items in (none, none + " | sortBy(.a)", none + " | list",
                      "[{a: 1, b: 2}] | take(0)"):
            self.assertEqual(self.saved(items, "o.csv"), "a,b\n", items)
        self.assertEqual(self.saved(none, "o.json"), "[]\n")
        self.assert_ok(self.code(none + ' | host.save("o.jsonl.gz")'))
        self.assertEqual(self.read("o.jsonl.gz")[:2], b"\x1f\x8b")

    def test_added_columns_are_in_the_header_of_an_empty_table(self):
        os.mkdir(self.path("k=1"))
        self.write("k=1/t.csv", "a,b\n" + "1,2\n" * 50)
        self.write("u.csv", "a,c\n9,2\n")
        join = 'joinBy(files("u.csv") | csv, .a, inner: True)'
        none = "filter(r => r.a > 1)"
        for stages, header in {
                join: "a,b,k,c\n",
                f"{none} | {join} | {join}": "a,b,k,c,c2\n",
                f"withFile | {join} | sortBy(.a)": "a,b,k,file,c\n",
                f"{none} | withKeys": "a,b,k\n"}.items():
            for split in "0", "40":
                self.environment["M31_SPLIT_BYTES"] = split
                rows = 'files("k=1/t.csv") | csv | ' + stages
                self.assertEqual(self.saved(rows, "o.csv"), header)
                self.assertEqual(self.code(rows + " | toCsv").text, header)
                self.assertEqual(
                    self.run_shell("--csv", "-c", rows).text, header)

    def test_a_json_array_is_refused_as_one_row(self):
        self.saved("[{a: 1}, {a: 2}]", "t.json")
        for end in ' | host.save("o.csv")', " | toTsv", "":
            refused, done = (
                self.run_shell("--csv", "-c", f'files("t.json") | {rows}{end}')
                for rows in ("json", "json | flatten"))
            self.assert_fails(refused, "`| flatten`")
            self.assertEqual(self.assert_ok(done).complaint, "")
        self.assertEqual(self.read("o.csv"), b"a\n1\n2\n")

    def test_spreadsheet_keeps_cells_from_becoming_formulas(self):
        option = ", spreadsheet: True"
        self.assertEqual(
            self.saved('[["=h": "@x", "n": "-2"]]', "o.csv", option),
            "'=h,n\n'@x,-2\n")
        self.assertEqual(self.saved('["=1"]', "o.tsv", option), "'=1\n")

    def test_each_compression_is_read_by_other_programs(self):
        self.write("t.csv", TABLE)
        self.assert_prints(
            'for end in ["gz", "bz2", "xz", "zst"]:\n'
            '  files("t.csv") | csv | host.save("o.csv.\\(end)")\n'
            'list(files("o.csv.zst")) == list(files("t.csv"))', "True")
        for end, module in {"gz": gzip, "bz2": bz2, "xz": lzma}.items():
            self.assertEqual(module.decompress(self.read("o.csv." + end)),
                             TABLE.encode(), end)

    def test_uneven_rows_are_written_as_by_toCsv_however_they_are_split(self):
        self.write("t.jsonl", "".join(json.dumps(row) + "\n"
                                      for row in uneven_rows(600)))
        for split in ("0", "40", "700"):
            self.assert_prints(
                'fn same(name: String, text: String):\n'
                '  files("t.jsonl") | json | host.save(name)\n'
                '  host.read(name) == text\n'
                'all = files("t.jsonl") | json | list\n'
                'same("o.csv", toCsv(all)) and same("o.tsv", toTsv(all))',
                "True", M31_SPLIT_BYTES=split)

    def test_a_column_may_first_appear_after_much_was_written(self):
        self.write("t.jsonl", '{"a": "one\\ntwo", "b": 2}\n' * (2 * MANY)
                   + '{"c": 3}\n')
        expected = "a,b,c\n" + '"one\ntwo",2,\n' * (2 * MANY) + ",,3\n"
        self.assertEqual(self.saved('files("t.jsonl") | json', "o.csv"),
                         expected)
        self.assert_ok(
            self.code('files("t.jsonl") | json | host.save("o.csv.gz")'))
        self.assertEqual(gzip.decompress(self.read("o.csv.gz")).decode(),
                         expected)

    def test_mappers_encode_the_rows(self):
        self.write("t.csv", "k,n\n" + "abcdef,1234\n" * 400_000)
        done = self.run_shell(
            "--processors", "2", "-c",
            'explain(files("t.csv") | csv | map(r => r) | host.save("o.csv"))')
        self.assertRegex(done.text, r"splits .*save\(..\): on 2 cores")
        self.assertEqual(self.files(), ["t.csv"])

    def test_what_cannot_be_saved_is_explained(self):
        for code, said in {
                '[{a: 1}] | host.save("o.txt")': "end the name of the file",
                'p = "o.xlsx"; [{a: 1}] | host.save(p)': "toXlsx",
                '[1] | host.save("o", format: "xml")': "no format `xml`",
                '[1] | host.save("o.parquet.gz")': "compressed inside",
                '[1] | host.save("o.json", spreadsheet: True)': "only applies",
                '[1] | host.save("no/o.csv")': "NotFound: cannot write no/o",
                '[{a: 1}] | host.save("s3://b/x.csv", by: .a)': "`http.save`",
                '[1] | host.save(".")': "the name of a file",
                '[{a: [Float.nan]}] | host.save("o.csv")': "column `a`",
                'json("[{}, 1]") | host.save("o.csv")': "others have none",
                '[{a: 1}] | host.save("o.csv", by: "b")': "no column `b`",
                '[{a: 1}] | host.save("o.csv", by: r => r.a + 1)': "a name",
                '[{a: 1}] | host.save("o.csv", by: r => {a: 2})': "be lost",
                '[{a: [1]}] | host.save("o.csv", by: .a)': "is a List[Int]",
                '[{a: repeat("x", 300)}] | host.save("o.csv", by: .a)': "255",
        }.items():
            with self.subTest(code):
                self.assert_fails(self.code(code), said)
        self.assertEqual(self.files(), [])

    def test_a_missing_duckdb_is_explained(self):
        self.assert_fails(
            self.code('[{a: 1}] | host.save("o.parquet")', M31_DUCKDB="/"),
            "NotFound", "npm install --prefix ~/.local/lib/m31 @duckdb")
        self.assertEqual(self.files(), [])

    def test_parquet_is_read_without_duckdb(self):
        path = os.path.join(shell.SOURCE_DIR, "tests/tables/awkward.parquet")
        flow = f'files("{path}") | parquet | sumBy(.T)'
        for code in flow, f"sandbox({{host}}).run(() => {flow})":
            self.assert_prints(code, "601", M31_DUCKDB="/none.so")


class Keys(Saving):
    def test_rows_are_divided_among_folders_and_read_back(self):
        self.write("t.csv", "y,n,c\n2025,1,a\n2026,2,b\n2025,3,a\n")
        for by in ('["y", "c"]', "r => {r.y, r.c}", "r => (r.y, r.c)"):
            self.assert_prints(
                f'files("t.csv") | csv | host.save("a/b/o.csv", by: {by})\n'
                'files("a/**/o.csv") | csv | withKeys | '
                'map(r => (r.y + 1, r.c, r.n))',
                "2026\ta\t1\n2026\ta\t3\n2027\tb\t2")
        self.assertEqual(self.files(), ["a/b/y=2025/c=a/o.csv",
                                        "a/b/y=2026/c=b/o.csv", "t.csv"])
        self.assertEqual(self.read("a/b/y=2025/c=a/o.csv"), b"n\n1\n3\n")

    def test_lines_and_json_can_have_keys_too(self):
        self.assert_ok(self.code(
            '["a1", "b2", "a3"] | host.save("o.txt", by: l => {k: l[0..1]})\n'
            '[{k: "a", n: 1}] | host.save("o.json", by: .k)'))
        self.assertEqual(self.read("k=a/o.txt"), b"a1\na3\n")
        self.assertEqual(json.loads(self.read("k=a/o.json")), [{"n": 1}])

    def test_no_key_leads_out_of_the_folder(self):
        self.write("t.jsonl", "".join(json.dumps({"k": key, "n": n}) + "\n"
                                      for n, key in enumerate(KEYS)))
        done = self.assert_ok(self.run_shell(
            "--json", "-c",
            'files("t.jsonl") | json | host.save("out/o.jsonl", by: .k)\n'
            'files("out/*/o.jsonl") | json | withKeys | sortBy(.n) | map(.k)'))
        self.assertEqual(json.loads(done.text), KEYS)
        made = [name.split("/") for name in self.files() if name != "t.jsonl"]
        self.assertEqual([(parts[0], len(parts)) for parts in made],
                         [("out", 3)] * len(KEYS))

    def test_other_keys_are_only_kept_or_removed_on_request(self):
        def save(keys, value, option=""):
            return (f"[{{k, v: {value}}} for k in {keys}]"
                    f' | {module}.save("out/t.csv", by: .k{option})\n')

        for module in "host", "fs":
            total = f'{module}.files("out/*/t.csv") | csv | sumBy(.v)'
            other = f'[{{k: 5, v: 0}}] | {module}.save("out/u.csv", by: .k)\n'
            self.assert_prints(
                other + save([1, 2], 1) + save([1, 2, 3], 2) + total, "6")
            for keys in [1], "0..0":
                self.assert_fails(self.code(save(keys, 10)), "ValueError",
                                  "`replace: True`", "`replace: False`")
            self.assert_prints(total, "6")
            self.assert_prints(save([1], 10, ", replace: False") + total, "14")
            self.assert_prints(save([1], 20, ", replace: True") + total, "20")
            self.assert_prints(
                f'[{{v: 1}}] | {module}.save("out/t.csv", replace: True)\n'
                f'len({module}.list("out/**"))', "3")
            self.assert_fails(
                self.code(save([1], 1, ", parts: True, replace: False")),
                "requires `by` without `parts`")
        self.assertFalse(os.path.exists(self.path("out/k=2")))

    def test_another_hard_link_keeps_the_old_contents(self):
        for code in '["new"] | host.save("o")', 'host.write("o", "new\\n")':
            os.link(self.write("o", "old\n"), self.path("backup"))
            self.assert_ok(self.code(code))
            self.assertEqual((self.read("o"), self.read("backup")),
                             (b"new\n", b"old\n"))
            os.remove(self.path("backup"))

    def test_a_key_cannot_follow_a_link(self):
        os.makedirs(self.path("out"))
        os.makedirs(self.path("elsewhere"))
        os.symlink("../elsewhere", self.path("out/k=1"))
        self.assert_fails(
            self.code('[{k: 1, n: 2}] | host.save("out/o.csv", by: .k)'),
            "Denied", "symbolic link")
        self.assertEqual(self.files(), [])

    def test_many_folders_get_all_columns(self):
        self.write("t.jsonl", "".join(json.dumps({"k": n % 300, "n": n}) + "\n"
                                      for n in range(600)) + '{"k":0,"z":1}')
        self.assert_ok(self.code(
            'files("t.jsonl") | json | host.save("o.csv.gz", by: .k)'))
        self.assertEqual(len(self.files()), 301)
        with gzip.open(self.path("k=299/o.csv.gz"), "rt") as file:
            self.assertEqual(list(csv.reader(file)),
                             [["n", "z"], ["299", ""], ["599", ""]])

    def test_too_many_folders_are_refused(self):
        self.assert_fails(
            self.code('0..10001 | host.save("o.txt", by: n => {n: n})'),
            "more than 10000 folders")
        self.assertEqual(self.files(), [])


class Failures(Saving):
    def setUp(self):
        super().setUp()
        self.write("o.csv", "old")
        os.chmod(self.path("o.csv"), 0o640)

    def assert_untouched(self):
        self.assertEqual(self.files(), ["o.csv"])
        self.assertEqual(self.read("o.csv"), b"old")

    def test_the_new_file_has_the_mode_of_the_old_one(self):
        self.assertEqual(self.saved(ROWS, "o.csv"), TABLE)
        self.assertEqual(os.stat(self.path("o.csv")).st_mode & 0o777, 0o640)

    def test_a_bad_row_leaves_the_old_file(self):
        bad = f"{ROWS} | map(r => {{...r, x: 1 // ({MANY - 1} - r.n)}})"
        for options in ("", ", by: r => {k: r.n % 3}"):
            self.assert_fails(
                self.code(f'{bad} | host.save("o.csv"{options})'),
                "DivideByZero")
            self.assert_untouched()

    def test_a_kill_leaves_the_old_file(self):
        for how in (signal.SIGKILL, signal.SIGINT):
            process = self.start("-c", 'stdin | host.save("o.csv")',
                                 stdin=subprocess.PIPE)
            # The pipe and the reader hold far less than this.
            process.stdin.write((b"x" * 9_999 + b"\n") * 1_500)
            process.stdin.flush()
            process.send_signal(how)
            process.wait()
            self.await_end_of_sessions()
            self.assert_untouched()

    def test_a_full_disk_leaves_the_old_file(self):
        script = ('mkdir disk; mount -t tmpfs -o size=16k none disk || exit 77'
                  '\ncd disk; printf old >o.csv; "$0" -c "$1"; "$0" -c "$2"; '
                  'ls -A; cat o.csv')
        done = subprocess.run(
            ["unshare", "-Urm", "sh", "-c", script, shell.SHELL,
             f'{ROWS} | host.save("o.csv")',
             f'{ROWS} | host.save("o.csv", by: r => {{k: r.n % 2}})'],
            cwd=self.folder, env=self.environment, capture_output=True,
            text=True)
        if done.returncode == 77 or "unshare:" in done.stderr:
            self.skipTest("this machine has no user namespaces")
        self.assertEqual(done.stdout, "o.csv\nold")
        self.assertEqual(
            done.stderr.count("cannot write o.csv: No space left"), 2)


class Rights(Saving):
    def in_sandbox(self, grants, code, limits=""):
        return self.code(f"box = sandbox({{{grants}}}{limits})\n"
                         f"box.run(() => {code})")

    def test_a_sandbox_writes_only_where_it_may(self):
        out, row = self.path("out"), "[{k: 1, n: 2}]"
        os.mkdir(out)
        for grant, path, by in (
                ("host.readonly()", f"{out}/o.csv", ""),
                (f'host.only("{out}/**")', self.path("o.csv"), ""),
                (f'host.only("{out}/**")', f"{out}/../o.csv", ", by: .k"),
                (f'host.only("{out}/o.csv")', f"{out}/o.csv", ", by: .k")):
            self.assert_fails(self.in_sandbox(
                "host: " + grant, f'{row} | host.save("{path}"{by})'),
                "Denied")
        self.assertEqual(self.files(), [])
        self.assert_ok(self.in_sandbox(
            f'host: host.only("{out}/**")',
            f'{row} | host.save("{out}/o.csv", by: .k)'))
        self.assertEqual(self.files(), ["out/k=1/o.csv"])

    def test_the_store_has_the_same_formats_and_keys(self):
        self.write("t.csv", TABLE)
        self.assert_prints(
            'files("t.csv") | csv | fs.save("/t/all.csv.zst")\n'
            'print(list(fs.files("/t/all.csv.zst")) == list(files("t.csv")))\n'
            '[{k: "../x", n: 1}] | fs.save("/t/o.csv", by: .k)\n'
            'print(fs.list("/**"))\n'
            'fs.files("/t/*/o.csv") | csv | withKeys',
            'True\n["/t/all.csv.zst", "/t/k=..%2Fx/o.csv"]\n1\t../x')

    def test_the_store_charges_a_sandbox(self):
        save = f'{ROWS} | fs.save("/t/o.csv")'
        self.assert_fails(self.in_sandbox("fs: fs.readonly()", save), "Denied")
        self.assert_fails(self.in_sandbox('fs: fs.only("/u/**")', save),
                          "Denied")
        self.assert_fails(
            self.in_sandbox("fs", save, ", limits: {store: 10kb}"),
            "written to the store")
        self.assert_prints('fs.exists("/t/o.csv")', "False")


if __name__ == "__main__":
    unittest.main()
