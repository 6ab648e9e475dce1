"""http.save against MinIO."""
import collections
import os
import re
import subprocess
import unittest

from minio_server import KEY, SECRET, MinioTest, ask
from object_servers import Answer, shell

LARGE = '0..100 | spread | map(n => {n, s: repeat("x", 200000)})'
TABLE = "n,s\n" + "".join(f"{n},{'x' * 200_000}\n" for n in range(100))
PYARROW = os.environ.get("M31_PYARROW_PYTHON")
READ_WITH_PYARROW = """import sys, pyarrow.fs, pyarrow.parquet
_, key, secret, server, folder = sys.argv
s3 = pyarrow.fs.S3FileSystem(access_key=key, secret_key=secret,
                             endpoint_override=server, region="us-east-1")
for row in pyarrow.parquet.read_table(folder, filesystem=s3).to_pylist():
    print(*row.values(), sep=",")"""


def completes_upload(request):
    return request.method == "POST" and "uploadId" in request.path


class Saving(MinioTest):
    def keys(self, prefix):
        return re.findall(f"<Key>{prefix}([^<]*)",
                          ask(self.port, "GET", "/data")[1])

    def assert_holds(self, key, text):
        self.assertTrue(ask(self.port, "GET", "/data/" + key) == (200, text))

    def save(self, items, key, options="", **settings):
        return self.code(f'{items} | http.save("s3://data/{key}"{options})',
                         **settings)

    def unfinished_uploads(self):
        return set(self.drive.glob(".minio.sys/multipart/*/*/xl.meta"))

    def test_small_empty_and_large_objects_replace_each_other(self):
        key = "grüße/a b+c&d?e#%41.csv"
        before = self.unfinished_uploads()
        for items, text in [(LARGE, TABLE), ("[{a: 1}]", "a\n1\n"),
                            ("[1] | take(0)", "")]:
            self.assert_ok(self.save(items, key))
            self.assert_holds(key, text)
        self.assertEqual(self.unfinished_uploads(), before)
        self.assertNotIn(SECRET, repr(self.server.requests))

    def test_parts_go_to_a_new_folder_and_are_marked_last(self):
        self.put("p.csv/", b"")
        self.put("p.csv.old", b"")
        self.assert_ok(self.save(LARGE, "p.csv", ", parts: True",
                                 M31_PART_BYTES="9000000"))
        self.assertEqual(self.keys("p.csv/part"),
                         [f"-00000{n}.csv" for n in range(3)])
        writes = [it.path for it in self.server.requests
                  if it.method in ("PUT", "POST")]
        self.assertEqual(writes[-1], "/data/p.csv/_SUCCESS")
        self.assertEqual(self.keys("p.csv/_"), ["SUCCESS"])
        self.assert_fails(self.save("[1]", "p.csv", ", parts: True"),
                          "already has p.csv/_SUCCESS")
        self.assert_prints('(http.files("s3://data/p.csv/") | csv | map(.n) '
                           "| list) == list(0..100)", "True")

    @unittest.skipUnless(shell.HAS_DUCKDB, "needs duckdb")
    def test_from_s3_to_s3_with_agents_and_keys(self):
        self.put("in.csv", b"k,n\n" + b"".join(
            b"a/%d,%d\n" % (n % 2, n) for n in range(50_000)))
        self.local("a")
        self.assert_ok(self.on_agents(
            'http.files("s3://data/in.csv") | csv | http.save('
            '"s3://data/k.parquet", by: .k, parts: True)',
            M31_SPLIT_BYTES="50000"))
        self.assert_prints(
            'http.files("s3://data/k.parquet/") | parquet | sumBy(.k, .n)',
            "a/0\t624975000\na/1\t625000000")

    def save_a_join_on_agents(self, key):
        """Returns the rows that the folder has to hold."""
        self.put("trips.csv", b"k,n\n" + b"".join(
            b"%d,%d\n" % (n % 30_000, n) for n in range(60_000)))
        self.local("a", cores=2)
        trips = 'http.files("s3://data/trips.csv") | csv'
        self.assert_ok(self.on_agents(
            f"fn store(address: String): {trips} | joinBy({trips}, .k, "
            "right: .n) | summarizeBy(.k2, g => {n: g.sumBy(.n)})"
            f' | http.save(address, parts: True)\nstore("s3://data/{key}")',
            M31_SPLIT_BYTES="50000", M31_TABLE_KEYS="50"))
        self.assertTrue(any(it.method == "PUT" and "Signature=" in it.path
                            for it in self.server.requests))
        return "".join(f"{k},{2 * k + 30_000}\n" for k in range(30_000))

    @unittest.skipUnless(shell.HAS_DUCKDB, "needs duckdb")
    def test_duckdb_reads_what_agents_have_uploaded(self):
        """DuckDB would download an extension to read from S3 by itself."""
        expected = self.save_a_join_on_agents("d.parquet")
        for name in self.keys("d.parquet/part"):
            with open(self.path(f"part{name}"), "wb") as file:
                file.write(ask(self.port, "GET", f"/data/d.parquet/part{name}")
                           [1].encode(errors="surrogateescape"))
        self.assertTrue(expected == subprocess.check_output(
            [f"{shell.BUILD_DIR}/m31-duck",
             "copy (from '*.parquet') to '/dev/stdout' (header false)"],
            cwd=self.folder, text=True))

    @unittest.skipUnless(PYARROW and shell.HAS_DUCKDB, "needs pyarrow")
    def test_pyarrow_reads_what_agents_have_uploaded(self):
        expected = self.save_a_join_on_agents("a.parquet")
        self.assertTrue(expected == subprocess.check_output(
            [PYARROW, "-c", READ_WITH_PYARROW, KEY, SECRET,
             f"http://127.0.0.1:{self.port}", "data/a.parquet"],
            env=shell.NO_METADATA, text=True))

    def test_agents_upload_through_signed_urls(self):
        self.put("many.csv", b"k,n\n" + b"".join(
            b"%d,%d\n" % (n % 30_000, n) for n in range(50_000)))
        self.local("a", cores=2)
        groups = ('http.files("s3://data/many.csv") | csv'
                  " | summarizeBy(.k, g => {n: g.sumBy(.n)})")
        before = self.unfinished_uploads()
        # If the server refuses the URLs for good, the shell uploads.
        for status in 503, 403:
            tries = collections.Counter()

            def answer(request):
                if request.method == "PUT" and "Signature=" in request.path:
                    tries[request.path] += 1
                    if status == 403 or tries[request.path] == 1:
                        return Answer(status)
                return self.usual(request)
            self.server.answer = answer
            folder = f"s3://data/signed{status}.csv/"
            self.assert_ok(self.on_agents(
                f'{groups} | http.save("{folder}", parts: True)',
                M31_SPLIT_BYTES="50000", M31_TABLE_KEYS="50"))
            self.assertEqual(len(tries), 2)
            self.assertEqual(len(self.keys(f"signed{status}.csv/part")),
                             2 if status == 503 else 1)
            self.assert_prints(
                f'(http.files("{folder}") | csv | list) == ({groups})', "True")
            self.assertEqual(self.unfinished_uploads(), before)
        self.assertNotIn(SECRET, repr(self.server.requests))

    def test_each_request_may_fail_once(self):
        def lost(request):
            self.usual(request)
            return Answer(200, b"lost").cut(0)
        for number, fault in enumerate([
                lambda _: Answer(503), lost,
                lambda _: Answer(200, b" <Error><Code>InternalError</Code>")]):
            tries = collections.Counter()

            def answer(request):
                tries[request.method, request.path] += 1
                fails = (tries[request.method, request.path] == 1
                         and request.method != "HEAD")
                return (fault if fails else self.usual)(request)
            self.server.answer = answer
            self.assert_ok(self.save(LARGE, f"retried{number}.csv"))
            self.assert_holds(f"retried{number}.csv", TABLE)

    def test_a_failure_leaves_the_old_object_and_no_pieces(self):
        self.put("old.csv", b"old")
        before = self.unfinished_uploads()
        for is_hit, fault, said in [
                (lambda it: "partNumber=3" in it.path,
                 lambda it: self.usual(it._replace(body=it.body[::-1])),
                 "BadDigest"),
                (completes_upload, lambda _: Answer(403), "Denied"),
                (completes_upload, lambda _: Answer(200), "did not confirm"),
                (lambda it: it.method == "PUT",
                 lambda _: Answer(303, location="/data/old.csv"),
                 "redirects")]:
            self.server.answer = lambda it: (
                fault if is_hit(it) else self.usual)(it)
            self.assert_fails(self.save(LARGE, "old.csv"),
                              "cannot write s3://data/old.csv", said)
            self.assert_holds("old.csv", "old")
            self.assertEqual(self.unfinished_uploads(), before)

    def test_a_failure_leaves_no_parts(self):
        self.server.answer = lambda it: (
            Answer(403) if it.method == "PUT" and "000002" in it.path
            else self.usual(it))
        self.assert_fails(self.save(LARGE, "f.csv", ", parts: True",
                                    M31_PART_BYTES="1"), "part-000002.csv")
        self.assertEqual(self.keys("f.csv"), [])

    def test_refusals_come_before_the_first_row(self):
        code = '[1] | spread | map(print) | http.save("%s")'
        boxed = "sandbox({print, %s}).run(() => " + code % "s3://data/a" + ")"
        for program, settings, said in [
                (code % "s3://none/a", {}, "no bucket `none`"),
                (code % "s3://data/a/", {}, "s3://BUCKET/rows.csv"),
                (code % "s3://data/a/../b", {}, "`.` or `..`"),
                (code % self.url, {}, "http.req"),
                (code % "s3://data/a", {"AWS_SECRET_ACCESS_KEY": "x"},
                 "the secret key from the AWS_* variables is wrong"),
                (boxed % "http", {}, "it is not public"),
                (boxed % f'http: http.only("{self.url}/b")', {},
                 "the sandbox does not grant")]:
            done = self.code(program, **settings)
            self.assert_fails(done, said)
            self.assertEqual(done.text, "")


if __name__ == "__main__":
    unittest.main()
