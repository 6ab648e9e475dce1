#!/usr/bin/python3
"""Tables whose metadata says which files count: Delta, Iceberg and Hudi."""
import json
import os
import pathlib
import shutil
import sys
import unittest
import uuid

from parquet_test import WithDuckDB, seeds, shell

sys.path += [os.path.join(shell.SOURCE_DIR, "tests", folder)
             for folder in ("flows", "constellation")]
from agents import AgentTest  # noqa: E402
from memory_bucket import BucketTest  # noqa: E402


def metadata(last_type="double", **configuration):
    fields = [{"name": name, "type": kind} for name, kind
              in [("k", "string"), ("n", "long"), ("later", last_type)]]
    return {"metaData": {
        "schemaString": json.dumps({"type": "struct", "fields": fields}),
        "partitionColumns": ["k"], "configuration": configuration}}


def protocol(*features, version=3):
    return {"protocol": {"minReaderVersion": version,
                         "readerFeatures": features}}


def add(n, **more):
    return {"add": {"path": f"a%20b/{n}.parquet",
                    "partitionValues": {"k": str(n)}, **more}}


def remove(n):
    return {"remove": add(n)["add"]}


class DeltaTest(WithDuckDB, BucketTest, AgentTest):
    def sources(self, name, ending=""):
        """Copies a folder to the store and the bucket."""
        self.objects = {
            str(path.relative_to(self.folder)): path.read_bytes()
            for path in pathlib.Path(self.path(name)).rglob("*")
            if path.is_file()}
        self.assert_ok(self.code(
            '_ = fs.remove("/**")\n'
            "for path in stdin: fs.write(path, host.readBytes(path))",
            stdin="\n".join(self.objects).encode()))
        return [f'{start}{name}{ending}")' for start
                in ('files("', 'fs.files("/', 'http.files("s3://b/')]


class Logs(DeltaTest):
    def setUp(self):
        super().setUp()
        for folder in "t/_delta_log", "t/a b":
            os.makedirs(self.path(folder))
        self.duck(";".join(f"copy (select {n} n) to 't/a b/{n}.parquet'"
                           for n in (1, 2, 4, 8)))
        self.commit(0, protocol("deletionVectors"), metadata(), add(1), add(2))
        self.commit(1, remove(1), add(4))

    def log(self, version, ending="json"):
        return self.path(f"t/_delta_log/{version:020}.{ending}")

    def commit(self, version, *actions):
        self.write(self.log(version), "\r\n".join(map(json.dumps, actions)))

    def read(self, source='files("t")'):
        return self.code(source + " | parquet | sumBy(.n)")

    def test_rows_have_the_files_and_the_schema_of_the_log(self):
        for source in self.sources("t"):
            done = self.code(f"print({source} | parquet | list)")
            self.assertEqual(done.text, (
                '[{k: "2", n: 2, later: None}, {k: "4", n: 4, later: None}]\n'
            ))
            self.assertRegex(done.complaint, r"^[^\n]*1.parquet is not read")
            self.assertEqual(done.complaint.count("warning"), 1)
        for source in self.sources("t", "/**/*.parquet"):
            self.assertEqual(self.read(source).text, "6\n")
        self.assertEqual(
            self.read('files(["t/a b/1.parquet", "t", "t"])').text, "13\n")
        self.take_fetched()
        self.assert_prints('http.files("s3://b/t") | parquet'
                           ' | filter(r => r.k == "4") | list | len', "1")
        self.assertNotIn("t/a b/2.parquet", self.take_fetched())

    def test_a_file_that_is_saved_into_the_table_causes_a_warning(self):
        for n in 1, 8:
            os.rename(self.path(f"t/a b/{n}.parquet"),
                      self.path(f"t/part-{uuid.UUID(int=n)}.parquet"))
        for source in self.sources("t"):
            self.assertEqual(self.read(source).complaint, "")
        self.assert_ok(self.code('[{n: 16}] | host.save("t/new.parquet")'))
        for source in self.sources("t") + self.sources("t", "/**/*.parquet"):
            done = self.read(source)
            self.assertEqual(done.text, "6\n")
            self.assertIn("t/new.parquet is not read", done.complaint)

    def test_a_table_may_be_empty(self):
        self.commit(2, remove(2), remove(4))
        shutil.rmtree(self.path("t/a b"))
        for source in self.sources("t"):
            self.assert_prints(source + " | parquet | count", "0")
            self.assert_prints(source + " | parquet | toCsv", "k,n,later")
            self.assert_ok(self.code(
                source + ' | parquet | host.save("o.parquet")'))
            self.duck("copy (select column_type from (describe 'o.parquet') "
                      "where column_name = 'n') to 'type' (header false)")
            self.assertEqual(pathlib.Path(self.path("type")).read_text(),
                             "BIGINT\n")

    def test_the_log_applies_however_the_files_are_named(self):
        os.mkdir(self.path("t/k=x"))
        for n in 1, 2:
            os.rename(self.path(f"t/a b/{n}.parquet"),
                      self.path(f"t/k=x/{n}-{uuid.UUID(int=n)}"))
        self.commit(2, remove(2), remove(4), add(
            2, path=f"k=x/2-{uuid.UUID(int=2)}"))
        for ending in "/k=x/", "/k=*/*":
            for source in self.sources("t", ending):
                self.assertEqual(self.read(source).text, "2\n", source)
        os.symlink("t/k=x", self.path("link"))
        for source in ['files("link/*")', 'shell.cd("t/k=x"); files("*")',
                       'shell.cd("t/k=x"); files(".")']:
            self.assertEqual(self.read(source).text, "2\n", source)

    def test_an_empty_checkpoint_is_skipped(self):
        self.write(self.log(1, "checkpoint.parquet"), "")
        for source in self.sources("t"):
            self.assertEqual(self.read(source).text, "6\n")

    def test_a_long_log_in_a_bucket_is_listed_from_its_checkpoint(self):
        self.write("part.json", "\n".join(map(json.dumps, [
            protocol("timestampNtz"), metadata(a="b"), add(2)])))
        self.duck("copy (from 'part.json') to "
                  f"'{self.log(300, 'checkpoint.parquet')}'")
        self.commit(301, add(8))
        self.write("t/_delta_log/_last_checkpoint", '{"version": 300}')
        source = self.sources("t", "/")[-1]
        self.objects.update({f"t/_delta_log/{n:020}.json": b"{}"
                             for n in range(2, 301)})
        self.page_size = 10
        self.take_fetched()
        self.assertEqual(self.read(source).text, "10\n")
        self.assertLess(len(self.server.requests), 20)
        for hint in b"", b'{"version": 299}', b'{"version": 999}':
            self.objects["t/_delta_log/_last_checkpoint"] = hint
            self.assertEqual(self.read(source).text, "10\n")

    def test_only_a_complete_checkpoint_replaces_earlier_commits(self):
        def write_part(number, *actions):
            self.write("part.json", "\n".join(map(json.dumps, actions)))
            name = self.log(1, f"checkpoint.{number:010}.{2:010}.parquet")
            self.duck(f"copy (from 'part.json') to '{name}'")
        write_part(1, protocol("timestampNtz"), metadata(a="b"), add(2))
        self.commit(2, add(8), remove(8))
        self.assertEqual(self.read().text, "14\n")
        os.remove(self.log(0))
        self.assert_fails(self.read(), "lacks version 0")
        write_part(2, add(4))
        self.assertEqual(self.read().text, "14\n")

    def test_what_is_not_read_is_refused_by_name(self):
        for action, said in [
                (add(8, deletionVector={"cardinality": 1}), "log is damaged"),
                (metadata(**{"delta.columnMapping.mode": "x"}), "mapping `x`"),
                (metadata("variant"), "`variant`"),
                (metadata("decimal(1)), (select 1)"), "the type `decimal"),
                (protocol("typeWidening"), "`typeWidening`"),
                (protocol(version=4), "version 4"),
                ({"sidecar": {}}, "V2 checkpoints"),
                (add(8, path="s3://other/a.parquet"), "absolute paths"),
                (add(16), "16.parquet, which is missing"),
                (add(8, path=7), "02.json: its log is damaged")]:
            self.commit(2, action)
            self.assert_fails(self.read(), "cannot read the Delta", said)
        self.assert_fails(self.read('files("t/*/*.parquet")'), "the Delta")
        self.assertEqual(self.read('files(host.list("t/*/*.parquet"))').text,
                         "15\n")

    def test_a_damaged_log_never_crashes(self):
        rng = seeds.generator("damaged logs")
        sound = pathlib.Path(self.log(0)).read_bytes()
        texts = [b"", b"[" * 1_000_000]
        for _ in shell.one_in(10, range(60)):
            at = rng.randrange(len(sound))
            texts.append(sound[:at] + sound[at + rng.randrange(1, 20):])
        for text in texts:
            self.write(self.log(0), text)
            self.assertIn(self.read().status, (0, 1), text[:1000])

    def test_a_sandbox_has_to_grant_the_log(self):
        code = (f'sandbox({{print, host: host.only("{self.folder}/%s")}}).run('
                f'() => files("{self.folder}/t/%s") | parquet | sumBy(.n))')
        self.assert_prints(code % ("**", ""), "6")
        self.assertIn("does not grant its log", self.code(
            code % ("t/*/*.parquet", "*/*.parquet")).complaint)

    def test_iceberg_and_hudi_are_refused(self):
        for name, sign, endings in [
                ("Iceberg", "metadata/v1.metadata.json",
                 ["", "/data", "/*/*/*"]),
                ("Hudi", ".hoodie/hoodie.properties", [""])]:
            shutil.copytree(self.path("t/a b"), self.path(f"{name}/data/k=1"))
            os.mkdir(os.path.dirname(self.path(f"{name}/{sign}")))
            self.write(f"{name}/{sign}", "{}")
            for ending in endings:
                for source in self.sources(name, ending):
                    self.assert_fails(self.read(source), f"read the {name} ")


if __name__ == "__main__":
    unittest.main()
