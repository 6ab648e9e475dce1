#!/usr/bin/python3
"""`parquet` reads the files that `host.save` writes with the real DuckDB."""
import contextlib
import os
import pathlib
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402

COUNT = 5_000 if shell.TORMENT else 300_000
SAVE_MANY = (f'0..{COUNT} | spread | map(i => {{n: i, k: "k\\(i % 3)"}}) | '
             'host.save("t.parquet")')
SAVE_INPUT = 'stdin | map(a => {a}) | host.save("t.parquet")'


def descendants(pid):
    """Returns the name of each process below `pid`, by its process id."""
    found = {}
    for children in pathlib.Path(f"/proc/{pid}/task").glob("*/children"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            for child in map(int, children.read_text().split()):
                name = pathlib.Path(f"/proc/{child}/comm").read_text()
                found |= {child: name.strip(), **descendants(child)}
    return found


def writer_of(process):
    """Sends rows to a shell that runs SAVE_INPUT, and leaves its input open.
    Returns the process id of its writer."""
    process.stdin.write((b"a" * 99 + b"\n") * 50_000)
    process.stdin.flush()
    writer, = shell.eventually(lambda: [
        pid for pid, name in descendants(process.pid).items()
        if name == "m31-duck"], "the writer starts")
    return writer


class WithDuckDB(shell.ShellTest):
    def setUp(self):
        super().setUp()
        if not shell.HAS_DUCKDB:
            self.skipTest("needs duckdb")

    def duck(self, *statements):
        subprocess.run([os.path.join(shell.BUILD_DIR, "m31-duck"),
                        *statements],
                       cwd=self.folder, check=True,
                       env={**self.environment, "TMPDIR": self.folder})


class DateBounds(WithDuckDB):
    def test_one_filter_fits_csv_and_parquet(self):
        for reader in ("csv", "parquet"):
            self.assert_ok(self.code(
                "[{day: time.date(2026, 3, 30) + i} for i in 0..5]"
                f' | host.save("t.{reader}")'))
            for test in ("r.day < time.date(2026, 4, 1)",
                         'r.day.floor("month") == "2026-03-01"'):
                self.assert_prints(
                    f'files("t.{reader}") | {reader} | count(r => {test})',
                    "2")


class Floats(WithDuckDB):
    def test_each_magnitude_is_read_back_unchanged(self):
        self.assert_prints(r"""
xs = [Float.parse("\(digits)e\(power)") for power in -323..308
      for digits in ["1", "-1", "1.5"]] + [0.0, -0.0]
[{x, inner: [x]} for x in xs] | host.save("f.parquet")
rows = files("f.parquet") | parquet | list
show([(r.x, r.inner[0]) for r in rows]) == show(zip(xs, xs))""", "True")


class Flows(WithDuckDB):
    def test_every_way_of_reading_gives_the_same_rows(self):
        self.assert_ok(self.code(SAVE_MANY + '\nfs.import(files("t.parquet"))'
                                 '\nfs.save([{n: 0, k: "k0"}], "/u.parquet")'))
        os.rename(self.path("t.parquet"), self.path("[it's] t*.parquet"))
        total = COUNT * (COUNT - 1) // 2
        for source in 'files("*.parquet")', 'fs.files("/*.parquet")', "stdin":
            for split in "0", "5000":
                for end, answer in shell.one_in(3, {
                        "map(.n) | sum": total,
                        "sumBy(.k, .n) | values | sum": total,
                        'count({k: "k1"})': len(range(1, COUNT, 3)),
                        "filter(r => r.n > 0) | map(.n) | deltas | toSet | "
                        "keys | compact": 1}.items()):
                    with open(self.path("[it's] t*.parquet"), "rb") as file:
                        self.assert_prints(
                            f"{source} | parquet | {end}", str(answer),
                            stdin=file, M31_SPLIT_BYTES=split)

    def test_only_the_used_columns_are_read(self):
        self.assert_ok(self.code(SAVE_MANY))
        rows = 'files("t.parquet") | parquet'
        # The first bytes belong to the column n, which is then unreadable.
        whole = pathlib.Path(self.path("t.parquet")).read_bytes()
        self.write("bad.parquet", whole[:4] + bytes(64) + whole[68:])
        bad = 'files("bad.parquet") | parquet'
        self.assert_fails(self.code(bad + " | map(.n) | sum"), "BadData")
        self.assert_prints(bad + " | map(.k) | toSet | len", "3")
        self.assert_prints(rows + " | count", str(COUNT))
        self.assert_prints(rows + " | withFile | first", "0\tk0\tt.parquet")
        self.assert_fails(self.code(rows + " | map(.m) | sum"),
                          "{n: Any, k: Any}", "t.parquet, row 1")

    def test_a_table_without_rows_keeps_its_columns(self):
        self.assert_prints(
            '[{a: 1, b: 2}] | take(0) | host.save("t.parquet")\n'
            'files("t.parquet") | parquet | toCsv', "a,b")

    def test_large_rows(self):
        self.assert_prints(
            '0..30 | map(i => {s: repeat("ab\\n", 100000)}) | '
            'host.save("t.parquet")\n'
            'files("t.parquet") | parquet | sumBy(r => len(r.s))', "9000000")

    def test_a_damaged_file_is_named(self):
        self.assert_ok(self.code(SAVE_MANY.replace(str(COUNT), "3000")))
        whole = pathlib.Path(self.path("t.parquet")).read_bytes()
        read = 'files("bad.parquet") | parquet | list | len'
        for contents in b"", b"a,b\n1,2\n" * 9, whole[:-9]:
            self.write("bad.parquet", contents)
            self.assert_fails(self.code(read), "BadData", "bad.parquet: it is "
                              "not a Parquet file, or its end is missing")
        chance = seeds.generator("damage")
        for _ in shell.one_in(4, range(20)):
            at = chance.randrange(len(whole))
            self.write("bad.parquet",
                       whole[:at] + chance.randbytes(8) + whole[at + 8:])
            done = self.code(read)
            self.assert_clean(done)
            self.assertIn(done.status, (0, 1))

    def test_a_sandbox_needs_nothing_but_the_files(self):
        path = self.path("t.parquet")
        self.assert_prints(
            f'sandbox({{host: host.only("{path}")}}).run(() => ('
            f'host.save([{{a: 1}}], "{path}"); '
            f'files("{path}") | parquet | count))', "1")


class Rereading(WithDuckDB):
    def setUp(self):
        super().setUp()
        self.assert_ok(self.code(
            '[{a: 1, b: 2}] | host.save("t.parquet")\n'
            '[{a: 3}, {a: 4}] | host.save("u.parquet")'))

    def test_the_shell_reads_by_itself_also_after_an_error(self):
        self.write("bad.parquet", b"PAR1")
        self.environment["M31_DUCKDB"] = "/none.so"
        process = self.start(
            "-c", "for name in stdin: print(try: files(name) | parquet | "
            "sumBy(.a) catch e: e.message)", stdin=subprocess.PIPE, bufsize=0)
        for name, answer in [(b"t", b"^1$"), (b"u", b"^7$"),
                             (b"bad", b"cannot read bad.parquet"),
                             (b"t", b"^1$")]:
            process.stdin.write(name + b".parquet\n")
            self.assertRegex(process.stdout.readline(), answer)
            self.assertEqual(descendants(process.pid), {})

    def test_many_cores_share_one_file(self):
        self.duck("copy (from range(200000) t(a)) to 'many.parquet' "
                  "(row_group_size 4096)")
        for cores in "2", "4":
            done = self.assert_ok(self.run_shell(
                "--processors", cores, "-c",
                'for _ in 0..2: print(files("many.parquet") | parquet | '
                "sumBy(.a))", M31_SPLIT_BYTES="30000"))
            self.assertEqual(done.text, f"{sum(range(200000))}\n" * 2)

    def test_a_name_is_looked_up_again_for_each_read(self):
        os.mkdir(self.path("below"))
        os.rename(self.path("u.parquet"), self.path("below/t.parquet"))
        self.assert_prints(
            'print(files("t.parquet") | parquet | sumBy(.a))\n'
            'print(files("t.parquet") | parquet | list)\n'
            '[{a: 5}] | host.save("t.parquet")\n'
            'print(files("t.parquet") | parquet | sumBy(.a))\n'
            'shell.cd("below")\nfiles("t.parquet") | parquet | sumBy(.a)',
            "1\n[{a: 1, b: 2}]\n5\n7")


if __name__ == "__main__":
    unittest.main()
