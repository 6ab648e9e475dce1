"""fs.import of objects from MinIO."""
import collections
import unittest

from minio_server import SECRET, MinioTest
from object_servers import Answer
import seeds
import shared_store

OBJECTS = {"empty": b"", "a b?.gz": b"\x1f\x8bno line end",
           "deep/large": seeds.generator("large").randbytes(9_000_000)}
IMPORT = ('fs.import(http.files("s3://data/in/**"), under: "/s3")'
          " | map(.change) | freq")


class Imports(MinioTest):
    def setUp(self):
        super().setUp()
        for key, content in OBJECTS.items():
            self.put("in/" + key, content)

    def check(self, *options):
        for change in "stored", "unchanged":
            done = self.assert_ok(self.run_shell(*options, "-c", IMPORT))
            self.assertEqual(done.text, change + "\t3\n")
        for key, content in OBJECTS.items():
            self.assert_ok(self.run_shell(
                *options, "-c",
                f'host.write("out", fs.readBytes("/s3/in/{key}"))'))
            with open(self.path("out"), "rb") as file:
                self.assertTrue(file.read() == content, key)
        return done.complaint

    def test_the_shell_stores_the_bytes_as_they_are(self):
        self.check()

    def test_an_object_that_breaks_off_is_not_stored(self):
        self.server.answer = lambda it: (
            Answer(403) if "=8388608-" in str(it) else self.usual(it))
        self.assert_fails(self.code(IMPORT), "deep/large")
        self.assert_prints('fs.list("/**")', "/s3/in/a b?.gz")

    def test_members_use_signed_urls_and_try_again(self):
        self.local("a")
        self.assertEqual(self.m31d("store", "init").returncode, 0)
        shared_store.await_replicas(
            lambda: self.m31d("store", "status").stdout, 1)
        tries = collections.Counter()

        def answer(request):
            key = request.path.partition("?")[0]
            tries[key] += "Signature=" in request.path
            return Answer(503) if tries[key] == 1 else self.usual(request)
        self.server.answer = answer
        self.assertIn("a has imported 9.0 MB in 3 files", self.check(
            "--connect", "--place=agents", "--store=shared", "--trace=nodes"))
        self.assertGreater(tries["/data/in/deep/large"], 1)
        self.assertNotIn(SECRET, repr(self.server.requests))


if __name__ == "__main__":
    unittest.main()
