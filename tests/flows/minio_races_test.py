#!/usr/bin/python3
"""Tables in MinIO, and tables that agents read and write, under racing
saves."""
import unittest

from minio_server import MinioTest
from racing_saves import race
from flow_agents import bytes_that_agents

ON_AGENTS = "--connect", "local", "--place", "agents"
SAVE = 'http.save("s3://data/%s", parts: True, replace: True%s)'
# With few keys in memory, agents hold these groups, and write their parts.
GROUPS = """map(r => {...r, note: "x".repeat(200)}) | host.save("in\\(v).csv")
  files("in\\(v).csv") | csv
    | summarizeBy(r => (r.n, r.note), g => {v: g.sumBy(.v)}) | """
UPDATER = """for v in FIRST..FIRST + 1000:
  try: 0..v | map(n => {v, n, k: n % KEYS}) | SAVE
  catch e:
    if not e.message.contains("at the same time"): raise e
  print(v)"""


class Races(MinioTest):
    def setUp(self):
        super().setUp()
        self.environment["AWS_ENDPOINT_URL"] = f"http://127.0.0.1:{self.port}"

    def test_in_a_bucket(self):
        race(self, SAVE % ("t.csv", ", by: .k"),
             'http.files("s3://data/t.csv") | csv')

    def test_files_with_keys(self):
        race(self, 'http.save("s3://data/u/rows.csv", by: .k)',
             'http.files("s3://data/u/") | csv', keys="5", writer=UPDATER)

    def test_with_agents(self):
        self.local("a", cores=2)
        self.environment.update(M31_SPLIT_BYTES="20000", M31_TABLE_KEYS="50",
                                M31_PART_BYTES="100000")
        for save, files in [
                (SAVE % ("a.csv", ""), 'http.files("s3://data/a.csv/*")'),
                ('host.save("a.csv", parts: True)', 'files("a.csv")'),
                ('fs.save("/a.csv", parts: True)', 'fs.files("/a.csv")')]:
            with self.subTest(save):
                race(self, GROUPS + save, files + " | csv", *ON_AGENTS)
                trace = self.on_agents(files + " | csv | count").complaint
                self.assertGreater(
                    bytes_that_agents("read|was sent", trace), 0, trace)


if __name__ == "__main__":
    unittest.main()
