#!/usr/bin/python3
"""http.files against servers that differ from S3 in the ways that real
services do, and with the forms of settings that botocore accepts."""
import gzip
import os
import random
import shutil
import ssl
import subprocess
import time
import unittest
import zlib

from object_servers import Answer, ObjectTest, from_memory

KEYS = {"AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "s"}
ALL = 'http.files("s3://b/*")'
ONE = 'http.files("s3://b/a")'


def listing(sizes, etag=""):
    return Answer(200, ("<ListBucketResult>" + "".join(
        f"<Contents><Key>{key}</Key><Size>{size}</Size>{etag}</Contents>"
        for key, size in sizes.items()) + "</ListBucketResult>").encode())


class Bucket(ObjectTest):
    def setUp(self):
        super().setUp()
        self.serve({"a": b"1\n"})

    def serve(self, objects, get=None, etag=""):
        files = {"/b/" + key: data for key, data in objects.items()}
        sizes = {key: len(data) for key, data in objects.items()}
        self.server.answer = lambda it: (
            listing(sizes, etag) if "list-type" in it.path
            else get(it) if get else from_memory(files, it))


class Responses(Bucket):
    def serve_unpacked(self, packed, text, **headers):
        self.serve({"a": packed, "b": packed},
                   lambda _: Answer(200, text, **headers), '<ETag>"1"</ETag>')

    def test_an_object_that_the_server_unpacks_is_read_to_its_end(self):
        for count in (1, 10_000):
            text = b"".join(b"%d\n" % n for n in range(count))
            for headers in [
                    {"etag": 'W/"1"', "transfer_encoding": "chunked"},
                    {"x_goog_stored_content_encoding": "gzip"}]:
                self.serve_unpacked(gzip.compress(text), text, **headers)
                self.assert_prints(f"{ONE} | count", str(count))
                self.assert_prints(f"{ALL} | count", str(2 * count))

    def test_a_large_body_of_unknown_length_is_not_cut(self):
        text = (b"x" * 99 + b"\n") * 100_000
        for listed_bytes in (3 << 20, 9 << 20):
            self.serve_unpacked(bytes(listed_bytes), text, etag='"1"',
                                transfer_encoding="chunked")
            self.assert_prints(f"{ALL} | map(x => len(x)) | sum", "19800000")

    def test_a_body_that_is_merely_short_is_reported(self):
        self.serve_unpacked(bytes(9), b"1\n", etag='"1"',
                            transfer_encoding="chunked")
        self.assert_fails(self.code(f"{ALL} | count"), "fewer bytes")

    def test_the_first_response_determines_the_version(self):
        old, new = b"old\n" * 1_100_000, b"new\n" * 1_100_000
        for header in ("etag", "last-modified"):
            def get(request):
                is_first = request.headers["range"].startswith("bytes=0-")
                request.headers.pop("if-match", None)
                answer = from_memory({"/b/a": old if is_first else new},
                                     request)
                answer.headers[header] = answer.headers.pop("etag")
                return answer
            self.serve({"a": old}, get)
            self.assert_fails(self.code(f"{ALL} | count"), "was replaced")

    def test_accepted_is_not_the_file(self):
        for body in (b"", b"1\n"):
            self.serve({"a": b"1\n"}, lambda _: Answer(202, body))
            for flow in (ONE, ALL, f'http.files("{self.url}/b/a")'):
                done = self.code(flow)
                self.assert_fails(done, "answered 202")
                self.assertEqual(done.text, "")

    def test_a_refused_redirect_is_named(self):
        self.server.answer = lambda it: (
            Answer(307, location="/other?hush") if it.path == "/b/a"
            else Answer(403, b"<Code>SignatureDoesNotMatch</Code>"))
        done = self.code(ONE, **KEYS)
        self.assert_fails(done, f"redirected the request to {self.url}/other")
        self.assertNotIn("hush", done.complaint)

    def test_deflate_is_named(self):
        for text in (b"1\n", random.Random(1).randbytes(999).hex().encode()):
            self.serve({"a": zlib.compress(text)})
            self.assert_fails(self.code(f"{ONE} | count"), "`deflate`")

    def test_bytes_after_gzip_data_are_reported(self):
        self.serve({"a": gzip.compress(b"1\n") + b"2\n"})
        self.assert_fails(self.code(f"{ALL} | count"),
                          "s3://b/a: its gzip data is followed by")

    def test_retry_after_may_be_a_date_on_the_clock_of_the_server(self):
        dates = ["Sun, 06 Nov 1994 08:49:38 GMT", "Sun Nov  6 08:49:38 1994"]
        times = []

        def get(_):
            times.append(time.monotonic())
            return Answer(200, b"1") if not dates else Answer(
                429, retry_after=dates.pop(),
                date="Sunday, 06-Nov-94 08:49:37 GMT")
        self.serve({"a": b"1"}, get)
        self.assert_prints(ALL, "1")
        self.assertGreaterEqual(times[2] - times[0], 1.9)

    def test_errors_omit_the_password_and_the_query(self):
        good = self.url.replace("//", "//me:hush@") + "/a?key=hush"
        self.server.answer = lambda _: Answer(302, location="/b?again=hush")
        read = 'http.files(host.read("url"))'
        boxed = (f'url = host.read("url"); sandbox({{http: http.only('
                 f'"{self.url}/a")}}).run(() => http.files(url) | count)')
        for url, code in [(good.replace("http", "https"), read),
                          (good.replace("http", "ftp"), read),
                          (good.replace("hush@", "hush/hush@"), read),
                          (self.url + "/a?key=hush", boxed)]:
            self.write("url", url)
            done = self.code(code)
            self.assert_fails(done)
            self.assertNotIn("hush", done.complaint)


class Patterns(Bucket):
    def test_a_key_that_ends_in_a_slash_is_the_folder_of_a_table(self):
        self.serve({key: key.encode() for key in [
            "_t/a", "_t/k=1/b", "_t/_SUCCESS", "_t/_temporary/c", "_t2/d"]})
        self.assert_prints('http.files("s3://b/_t/")', "_t/a\n_t/k=1/b")

    def test_a_pattern_selects_what_it_does_in_a_folder(self):
        keys = ["a1", "aZ", "a-", ".a1", "d/a2", "d/.a2", ".h/a3", "d/.h/a4",
                "d/.h/e/a5", "d/.h/.h/a6"]
        for key in keys:
            os.makedirs(os.path.dirname(self.path("b/" + key)), exist_ok=True)
            self.write("b/" + key, key)
        self.serve({key: key.encode() for key in keys})
        for pattern in ["*1", "**/a?", "**/.a*", "*/a*", ".h/*", "**/.h/**/a*",
                        "{.,}a1", "d/.[h]/a*", "a[[:digit:]]", "a[![:alpha:]]",
                        "a[[:upper:]1]", "a[[:punct:][:digit:]]"]:
            with self.subTest(pattern):
                local = self.assert_ok(
                    self.code(f'files(r"b/{pattern}") | sort | toJson'))
                self.assert_prints(
                    f'http.files(r"s3://b/{pattern}") | sort | toJson',
                    local.text.strip())
        self.assert_fails(self.code('http.files("s3://b/?a1")'), "the dot")


class Settings(Bucket):
    def configure(self, config, credentials=""):
        os.makedirs(self.path(".aws"), exist_ok=True)
        self.write(".aws/config", config)
        self.write(".aws/credentials", credentials)

    def last_request(self, **environment):
        self.assert_prints(ONE, "1", **environment)
        return self.server.requests[-1]

    def test_the_most_specific_endpoint_is_used(self):
        del self.environment["AWS_ENDPOINT_URL"]
        # The general endpoint keeps a mistaken request on loopback.
        general = f"[default]\nendpoint_url = {self.url}/wrong\n"
        self.configure(f"""{general}services = own
[services other]
s3 =
  endpoint_url = {self.url}/wrong
[services own]
s3 =
  endpoint_url = {self.url}
sts =
  endpoint_url = {self.url}/wrong""")
        self.last_request()
        self.configure(general + "region = wrong",
                       f"[default]\nendpoint_url = {self.url}\nregion = r")
        self.assertIn("/r/s3/",
                      self.last_request(**KEYS).headers["authorization"])

    def test_forms_of_profiles(self):
        keys = "aws_access_key_id = right\naws_secret_access_key = s:=\n"
        other = "[default]\n" + keys.replace("right", "other")
        for config, credentials, environment in [
                ("", f"{other}[w]\n{keys}", {"AWS_DEFAULT_PROFILE": "w"}),
                ("", f"{other}[w]\n{keys}",
                 {"AWS_PROFILE": "w", "AWS_DEFAULT_PROFILE": "default"}),
                (f'[profile "a b"]\n{keys}', "", {"AWS_PROFILE": "a b"}),
                ("", "[default]\n" + keys.replace(" =", ":"), {}),
                ("", f"[DEFAULT]\n{keys}[default]\n", {}),
                ("[default]\nsso_session = x", "[default]\n" + keys, {}),
                ("[default]\ncredential_process = false",
                 "[default]\n" + keys, {})]:
            with self.subTest(config=config, credentials=credentials):
                self.configure(config, credentials)
                self.assertIn("Credential=right/", self.last_request(
                    **environment).headers["authorization"])
        self.configure("[default]\nrole_arn = x", "[default]\n" + keys)
        self.assert_fails(self.code(ONE), "`role_arn`")

    @unittest.skipUnless(shutil.which("openssl"), "needs openssl")
    def test_a_private_certificate_is_trusted_only_if_it_is_named(self):
        self.last_request(AWS_CA_BUNDLE="missing.pem")
        subprocess.run(
            "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 "
            "-nodes -keyout key.pem -out ca.pem -subj /CN=test -addext "
            "subjectAltName=IP:127.0.0.1".split(),
            cwd=self.folder, capture_output=True, check=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.path("ca.pem"), self.path("key.pem"))
        accept = self.server.get_request

        def accept_securely():
            connection, address = accept()
            return tls.wrap_socket(connection, server_side=True), address
        self.server.get_request = accept_securely
        self.environment["AWS_ENDPOINT_URL"] = "https" + self.url[4:]
        self.assert_fails(self.code(ONE), "securely")
        self.assert_fails(self.code(ONE, AWS_CA_BUNDLE="missing.pem"),
                          "missing.pem, which is not a readable file")
        self.last_request(AWS_CA_BUNDLE="ca.pem")
        self.last_request(SSL_CERT_FILE="ca.pem")
        get = f'http.get("https{self.url[4:]}/b/none", check: False).status'
        self.assert_ok(self.code(get, SSL_CERT_FILE="ca.pem"))
        self.assert_fails(self.code(get, SSL_CERT_FILE="missing.pem"),
                          "SSL_CERT_FILE names missing.pem")
        self.configure("[default]\nca_bundle = ~/ca.pem")
        self.last_request()


if __name__ == "__main__":
    unittest.main()
