#!/usr/bin/python3
"""M31 reads the same rows as deltalake from the tables that this writes."""
import pathlib
import subprocess
import unittest

import delta_features_test as features
from delta_test import DeltaTest
from flow_agents import bytes_that_agents

HERE = pathlib.Path(__file__).resolve().parent
PYTHON = HERE.parents[1] / "build/deltalake/bin/python"
QUESTIONS = """for r in FILES | parquet | sortBy(.id): print(r)
print(FILES | parquet | filter(r => r.code == "20" and r.n >= 0) | sumBy(.id))
print(FILES | parquet | filter(r => r.day < time.date(2000, 1, 1)) | count)
print(FILES | parquet | filter(r => r.city == "x:y") | count)"""
SUMMARY = """FILES | parquet | filter(r => r.code in ["1", "20"])
  | summarizeBy(.code, g => {n: g.sumBy(.n), tip: g.sumBy(.tip)})
  | map(show) | sort"""


@unittest.skipUnless(PYTHON.exists(), "needs deltalake")
class Peer(DeltaTest):
    def test_each_version_gives_the_same_rows(self):
        *names, large = subprocess.check_output(
            [PYTHON, HERE / "delta_peer.py", self.folder], text=True).split()
        self.assertEqual(len(names), 25)
        for name in names:
            expected = self.assert_ok(self.code(QUESTIONS.replace(
                "FILES", f'files("{name}.parquet")'))).text
            for source in self.sources(name):
                with self.subTest(source):
                    done = self.code(QUESTIONS.replace("FILES", source),
                                     TZ="Asia/Tokyo")
                    self.assertEqual(done.complaint, "")
                    self.assertEqual(done.text.splitlines(),
                                     expected.splitlines())
        self.agent()
        expected = self.assert_ok(self.code(
            SUMMARY.replace("FILES", f'files("{large}.parquet")'))).text
        for source in self.sources(large):
            done = self.on_agents(SUMMARY.replace("FILES", source))
            self.assertEqual(done.text, expected, done.complaint)
            self.assertGreater(bytes_that_agents(
                "read|decoded", done.complaint), 0, done.complaint)

    def test_deletion_vectors_and_column_mapping_give_the_same_rows(self):
        # deltalake 1.5 panics on column mapping by id.
        tables = [features.with_vectors(self, "vectors"),
                  features.with_vectors(self, "checkpointed"),
                  features.with_mapping(self, "name")]
        tables[1].checkpoint()
        for table in tables:
            with self.subTest(table.name):
                subprocess.run([PYTHON, HERE / "delta_peer.py", "--read",
                                table.root], check=True,
                               stdout=subprocess.DEVNULL)
                ours, theirs = (self.assert_ok(self.code(
                    f'files("{name}") | parquet | sortBy(.n) | map(show)'))
                    for name in (table.name, table.name + ".parquet"))
                self.assertTrue(ours.text == theirs.text,
                                (ours.text[:500], theirs.text[:500]))


if __name__ == "__main__":
    unittest.main()
