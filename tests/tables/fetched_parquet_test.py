#!/usr/bin/python3
"""Of a Parquet file that is not on a local disk, only parts are fetched."""
import os
import pathlib
import re
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "flows"))
import parquet_test  # noqa: E402
import wide_table  # noqa: E402
from object_servers import (Answer, ObjectTest, from_memory,  # noqa: E402
                            without)
from parquet_test import seeds  # noqa: E402

ROWS = 300_000


class Padded:
    """A file with a long run of zeros before its footer."""

    def __init__(self, data, size):
        footer = int.from_bytes(data[-8:-4], "little") + 8
        self.head, self.tail, self.size = data[:-footer], data[-footer:], size

    def __len__(self):
        return self.size

    def __getitem__(self, wanted):
        first, end, _ = wanted.indices(self.size)
        at = self.size - len(self.tail)
        tail = self.tail[max(first - at, 0):max(end - at, 0)]
        head = self.head[first:end]
        return head.ljust(end - first - len(tail), b"\0") + tail


class Fetching(parquet_test.WithDuckDB, ObjectTest):
    def setUp(self):
        super().setUp()
        self.size = wide_table.write(self.path("t"), ROWS, 10240)
        self.data = pathlib.Path(self.path("t")).read_bytes()
        self.server.answer = self.usual
        self.source = f'http.files("{self.url}/t")'

    def usual(self, request):
        return from_memory({"/t": self.data}, request)

    def share_fetched_by(self, rest, expected):
        self.server.requests.clear()
        self.assert_prints(self.source + rest, str(expected))
        ranges = [map(int, re.findall(r"\d+", each.headers["range"]))
                  for each in self.server.requests]
        return sum(last + 1 - first for first, last in ranges) / self.size

    def test_only_the_used_columns_and_groups_are_fetched(self):
        for rest, expected, share in [
                (wide_table.SUMS, sum(range(ROWS)), 0.08),
                (" | parquet | count", ROWS, 0.01),
                (" | parquet | count(r => r.m == 6)", ROWS // 7, 0.02),
                (" | parquet | sumBy(r => r.b.y[0])", ROWS, 0.5),
                (" | parquet | take(1) | map(show) | count", 1, 0.7),
                (" | parquet | filter(r => 99000 <= r.n < 99100) | map(show)"
                 " | count", 100, 0.1),
                (" | parquet | map(show) | count", ROWS, 1.01)]:
            self.assertLess(self.share_fetched_by(rest, expected), share, rest)
            self.assertLess(len(self.server.requests), 65, rest)

    def test_a_file_may_have_more_than_four_gigabytes(self):
        self.data = Padded(self.data, 5 << 30)
        self.assertLess(
            self.share_fetched_by(wide_table.SUMS, sum(range(ROWS))), 0.08)

    def test_a_server_without_ranges_sends_the_file_once(self):
        self.server.answer = lambda it: self.usual(without("range", it))
        self.assert_prints(self.source + wide_table.SUMS,
                           str(sum(range(ROWS))))
        self.assertEqual(len(self.server.requests), 2)

    def test_a_failure_of_the_server_names_the_file(self):
        for status, said in (403, "403"), (412, "replaced"):
            self.server.requests.clear()
            self.server.answer = lambda it: (
                self.usual(it) if len(self.server.requests) < 9
                else Answer(status))
            self.assert_fails(self.code(self.source + wide_table.SUMS),
                              self.url + "/t", said)

    def test_a_damaged_file_is_named(self):
        whole = self.data
        for self.data in (b"", whole[:7], whole[:-1], whole[-50_000:],
                          whole[:-8] + b"\xff\xff\xff\x7fPAR1",
                          bytes(len(whole) // 2) + whole[len(whole) // 2:]):
            self.assert_fails(self.code(self.source + wide_table.SUMS),
                              "BadData", f"cannot read {self.url}/t")

    def test_a_changed_footer_is_read_like_a_local_one(self):
        wide_table.write(self.path("t"), 6000, 2048)
        whole = pathlib.Path(self.path("t")).read_bytes()
        footer = int.from_bytes(whole[-8:-4], "little")
        chance = seeds.generator("footers")
        for number in range(int(os.environ.get("M31_TEST_ROUNDS") or 20)):
            changed = bytearray(whole)
            changed[-9 - chance.randrange(footer)] ^= 1 << chance.randrange(8)
            self.write(f"{number}.p", bytes(changed))
        # The path of a column in its chunks is not valid UTF-8.
        self.write("path.p", whole.replace(b"\x19\x18\1m", b"\x19\x18\1\xff"))
        self.assert_prints(f"""_ = fs.import(files("*.p"))
for name in host.list("*.p"):
  local = try: show(files(name){wide_table.SUMS}) catch e: ""
  stored = try: show(fs.files(name){wide_table.SUMS}) catch e: e.message
  if local != "" and stored != local: print(name, local, stored)
"done\"""", "done", timeout_s=600)

    def test_files_of_one_size_do_not_share_a_footer(self):
        self.assert_prints(
            'for n in 1..6: [{n}] | fs.save("/\\(n).parquet")\n'
            'fs.files("/*") | parquet | filter(r => r.n > 3) | map(.n)',
            "4\n5")

    def test_a_stored_chunk_is_checked_even_if_only_its_end_is_read(self):
        self.assert_ok(self.code('fs.import(files("t"))'))
        store, = pathlib.Path(self.folder).rglob("data.mdb")
        store.write_bytes(store.read_bytes().replace(b"DuckDB v", b"DuckDB V"))
        self.assert_fails(self.code('fs.files("/t") | parquet | count'),
                          "/t", "checksum")


if __name__ == "__main__":
    unittest.main()
