"""http.files against servers that misbehave, and where it finds credentials.
minio_test.py has the cases that need a real S3 server."""
import gzip
import hashlib
import itertools
import os
import signal
import threading
import unittest

from object_servers import Answer, ObjectTest, from_memory, shell, without

MIB = 1 << 20
# This is a little more than two ranges.
LARGE = b"".join(b"%07d%s\n" % (n, b"x" * 4088) for n in range(2100))
DIGEST = f"{hashlib.sha256(LARGE).hexdigest()}  -"
TABLE = b"city,amount\n" + b"Oslo,2\nRome,3\n" * 50


class Web(ObjectTest):
    def setUp(self):
        super().setUp()
        self.files = {"/large": LARGE, "/empty": b"",
                      "/t.csv.gz": gzip.compress(TABLE)}
        self.server.answer = self.usual

    def usual(self, request):
        return from_memory(self.files, request)

    def read(self, path="/large"):
        return self.code(f'http.files("{self.url}{path}") | sh("sha256sum",'
                         ' jail: False) | list | first')

    def assert_reads_all(self):
        self.assertEqual(self.assert_ok(self.read()).text.strip(), DIGEST)

    def spoil(self, numbers, spoilt):
        """The first request, which has the number 0, is only a probe."""
        counter = itertools.count()
        self.server.answer = lambda request: (
            spoilt if next(counter) in numbers else self.usual)(request)

    def test_a_large_file_is_read_in_ranges_of_one_version(self):
        self.assert_reads_all()
        asked = [each.headers for each in self.server.requests[1:]]
        self.assertEqual(sorted(each["range"] for each in asked), [
            f"bytes=0-{4 * MIB - 1}", f"bytes={4 * MIB}-{8 * MIB - 1}",
            f"bytes={8 * MIB}-{len(LARGE) - 1}"])
        self.assertEqual(len({each["if-match"] for each in asked}), 1)

    def test_files_are_unpacked_and_explained_as_local_ones_are(self):
        def labelled(request):
            answer = self.usual(request)
            answer.headers["content-encoding"] = "gzip"
            return answer
        flow = f'http.files("{self.url}/t.csv.gz?token=hush") | csv'
        for self.server.answer in (self.usual, labelled):
            self.assert_prints(f"{flow} | sumBy(.city, .amount)",
                               "Oslo\t100\nRome\t150")
        plan = self.assert_ok(self.code(f"explain({flow})")).text
        self.assertRegex(plan, r"1 remote file, \d+ .*/t\.csv\.gz\n")
        self.assert_prints(f'http.files("{self.url}/empty") | count', "0")

    def test_a_server_without_ranges_is_asked_once(self):
        self.server.answer = lambda it: self.usual(without("range", it))
        self.assert_reads_all()
        self.assertEqual(len(self.server.requests), 2)

    def test_a_server_may_stop_honouring_ranges(self):
        for first in (1, 2):
            self.spoil(range(first, 99),
                       lambda it: self.usual(without("range", it)))
            self.assert_reads_all()

    def test_a_server_may_send_shorter_ranges(self):
        def shorter(request):
            first = int(request.headers["range"][6:].split("-")[0])
            request.headers["range"] = f"bytes={first}-{first + 3 * MIB}"
            return self.usual(request)
        self.server.answer = shorter
        self.assert_reads_all()

    def test_passing_troubles_are_retried(self):
        for status in (500, 503, 429):
            self.spoil({0, 2, 4}, lambda _: Answer(status, b"busy"))
            self.assert_reads_all()

    def test_a_broken_connection_is_resumed(self):
        self.spoil(range(1, 12), lambda it: self.usual(it).cut(100_001))
        self.assert_reads_all()
        self.assertEqual(self.server.requests[2].headers["range"],
                         f"bytes=100001-{4 * MIB - 1}")

    def test_without_ranges_only_a_known_version_is_resumed(self):
        for headers in ({"etag": '"1"'}, {}):
            cuts = iter([None, 5 * MIB, None])
            self.server.answer = lambda _: Answer(
                200, LARGE, **headers).cut(next(cuts))
            if headers:
                self.assert_reads_all()
            else:
                self.assert_fails(self.read(), "/large", "neither ranges")

    @shell.long_case
    def test_a_lasting_trouble_names_the_file(self):
        self.spoil(range(2, 99), lambda _: Answer(503))
        self.assert_fails(self.read(), "/large answered 503", "8 times")

    def test_a_replaced_file_is_never_mixed_with_its_successor(self):
        newer = {"/large": b"9" + LARGE[1:]}
        for header in ("", "if-match"):
            self.spoil(range(2, 99),
                       lambda it: from_memory(newer, without(header, it)))
            self.assert_fails(self.read(), "/large: it was replaced")

    def test_a_wrong_range_is_refused(self):
        def from_later_on(request):
            request.headers["range"] = "bytes=7-9"
            return self.usual(request)
        self.spoil({1}, from_later_on)
        self.assert_fails(self.read(), "a different range")

    def test_wrong_addresses_are_reported_without_a_retry(self):
        self.assert_fails(self.read("/none"), "HttpError", "answered 404")
        self.assertEqual(len(self.server.requests), 1)
        for code, said in [
                ('http.files("data.csv")', "a URL or s3://BUCKET/KEY"),
                ('http.files("s3://b/")', "s3://b/*"),
                ('http.files("s3://b*/a")', "name of a bucket"),
                ('http.files("s3://b/a/../c")', "`..`"),
                ('files("s3://b/*")', 'http.files("s3://b/*")')]:
            self.assert_fails(self.code(code + " | count"), said)

    def test_take_does_not_fetch_the_rest(self):
        self.files["/large"] = LARGE * 5
        self.assert_prints(
            f'http.files("{self.url}/large") | take(2) | count', "2")
        self.assertLessEqual(len(self.server.requests), 4)

    def test_ctrl_c_ends_a_flow_whose_server_is_silent(self):
        over = threading.Event()
        self.addCleanup(over.set)
        for silent in (0, 1):
            self.server.requests.clear()
            self.spoil({silent}, lambda _: over.wait() and Answer(500))
            process = self.start(
                "-c", f'http.files("{self.url}/large") | count')
            shell.eventually(lambda: len(self.server.requests) > silent)
            process.send_signal(signal.SIGINT)
            self.assertIn(process.wait(20 * shell.PATIENCE),
                          (130, -signal.SIGINT))

    def test_a_sandbox_limits_where_a_flow_goes(self):
        self.server.answer = lambda _: Answer(302, location="/secret")
        for address in (self.url + "/secret", self.url + "/open/a",
                        "s3://secret/a"):
            self.assert_fails(self.code(
                f'sandbox({{http: http.only("{self.url}/open")}})'
                f'.run(() => http.files("{address}") | count)'), "Denied")
        self.assertEqual([each.path for each in self.server.requests],
                         ["/open/a"])


class Buckets(ObjectTest):
    COUNT = 'http.files("s3://b/a") | count'

    def setUp(self):
        super().setUp()
        self.server.answer = lambda it: from_memory({"/b/a": b"1\n"}, it)
        os.mkdir(self.path(".aws"))

    def signer(self, code=COUNT, **environment):
        """Returns the key and the region of the last request."""
        self.assert_prints(code, "1", **environment)
        said = self.server.requests[-1].headers.get("authorization")
        return said and said.split("=")[1].split("/")[0:3:2]

    def test_variables_come_before_profiles(self):
        self.assertIsNone(self.signer())
        self.write(".aws/config", """[default]
s3 =
  region = wrong
[profile work]
region = eu-west-1
aws_access_key_id = config
aws_secret_access_key = s""")
        self.assertEqual(self.signer(AWS_PROFILE="work"),
                         ["config", "eu-west-1"])
        self.write(".aws/credentials", "\ufeff[default]\r\n; a comment\r\n"
                   "AWS_ACCESS_KEY_ID=file \r\naws_secret_access_key = s\r\n")
        self.assertEqual(self.signer(), ["file", "us-east-1"])
        self.assertEqual(
            self.signer(AWS_ACCESS_KEY_ID="set", AWS_SECRET_ACCESS_KEY="s",
                        AWS_REGION="auto"), ["set", "auto"])
        self.assertIsNone(
            self.signer(f"sandbox({{http}}).run(() => {self.COUNT})"))
        self.assertEqual(
            self.signer(f"sys.slice(nodes: 0).run(() => {self.COUNT})"),
            ["file", "us-east-1"])

    def test_wrong_settings_say_what_to_do(self):
        self.write(".aws/config", "[profile sso]\nsso_session = x\n")
        self.environment["PATH"] = self.folder  # It has no program `aws`.
        for name, value, said in [
                ("AWS_PROFILE", "sso", "export-credentials"),
                ("AWS_PROFILE", "typo", "`typo`, but neither"),
                ("AWS_ACCESS_KEY_ID", "a", "lack the secret access key"),
                ("AWS_REGION", "a.example/", "name of a region"),
                ("AWS_ENDPOINT_URL", "127.0.0.1:9", "https://HOST:PORT")]:
            self.assert_fails(self.code(self.COUNT, **{name: value}), said)
        self.assertEqual(self.server.requests, [])

    def test_the_region_of_a_bucket_is_followed(self):
        usual = self.server.answer
        self.server.answer = lambda it: (
            usual(it) if "/eu-north-1/" in it.headers["authorization"]
            else Answer(301, x_amz_bucket_region="eu-north-1"))
        self.assertEqual(
            self.signer(AWS_ACCESS_KEY_ID="a", AWS_SECRET_ACCESS_KEY="s"),
            ["a", "eu-north-1"])

    def test_objects_are_joined_by_line_ends_in_the_order_of_keys(self):
        files = {"/b/z +": b"3", "/b/a": b"1", "/b/c": b"", "/b/d": b"2\n"}
        files["/b"] = ("<ListBucketResult>" + "".join(
            f"<Contents><Key>{path[3:]}</Key><Size>{len(data)}</Size>"
            "</Contents>" for path, data in files.items()
        ) + "</ListBucketResult>").encode()
        self.server.answer = lambda it: from_memory(files, it)
        self.assert_prints('http.files("s3://b/*") | join(",")', "1,2,3")

    def test_a_bad_listing_is_reported(self):
        endless = ("<ListBucketResult><IsTruncated>true</IsTruncated>{}"
                   "</ListBucketResult>")
        for body, said in [
                ("<html>Welcome</html>", "is this an S3 server"),
                ("<ListBucketResult><Contents>", "not a listing"),
                (endless.format(""), "ListObjectsV2"),
                (endless.format("<NextContinuationToken>1"
                                "</NextContinuationToken>"), "same pages")]:
            self.server.answer = lambda _: Answer(200, body.encode())
            self.assert_fails(self.code('http.files("s3://b/*") | count'),
                              "s3://b/*", said)


if __name__ == "__main__":
    unittest.main()
