"""Agents read and write S3 objects while the shell's credentials expire."""
import pathlib
import random
import shutil
import ssl
import subprocess
import sys
import unittest

from durable import DurableTest
from flow_agents import FlowAgentTest, bytes_that_agents, shell

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "flows"))
from key_issuer import IssuerTest, is_from_agent, signer_of  # noqa: E402

ROWS = b"k,n\n" + b"".join(b"%d,%d\n" % (n % 30_000, n) for n in range(50_000))
TOTAL = str(sum(range(50_000)))
PAYER = 'headers: ["x-amz-request-payer": "requester"]'


class OnAgents(IssuerTest, FlowAgentTest):
    def setUp(self):
        super().setUp()
        self.objects["in.csv"] = ROWS
        self.sent = self.tapped("a")
        self.local("b")
        self.environment.update(self.pod, M31_SPLIT_BYTES="10000",
                                M31_TABLE_KEYS="50", M31_PART_BYTES="20000")

    def tearDown(self):
        for secret in b"HIDDEN-key", b"HIDDEN+", b"PRIVATE":
            self.assertFalse(secret in self.sent, secret)

    def expire_three_times(self, method, every):
        """Returns the list to which the accepted signers are added."""
        accepted = []

        def answer(request):
            with self.lock:
                counts = (is_from_agent(request) and request.method == method
                          and self.is_current(request))
                result = self.guarded(request)
                if counts:
                    accepted.append(signer_of(request))
                    if len(accepted) in (every, 2 * every, 3 * every):
                        self.expire()
                return result
        self.server.answer = answer
        return accepted

    def save(self, options=PAYER):
        """Returns the methods that agents have used."""
        self.assert_ok(self.on_agents(
            f'http.files("s3://b/in.csv", {options}) | csv'
            " | summarizeBy(.k, g => {n: g.sumBy(.n)})"
            f' | http.save("s3://b/out.csv", parts: True, {options})'))
        self.assert_prints('http.files("s3://b/out.csv/") | csv | sumBy(.n)',
                           TOTAL)
        return {it.method for it in self.server.requests if is_from_agent(it)}

    def test_a_read_continues_across_three_expiries(self):
        accepted = self.expire_three_times("GET", 6)
        done = self.assert_ok(self.on_agents(
            f'http.files("s3://b/in.csv", {PAYER}) | csv | sumBy(.n)'))
        self.assertEqual(done.text.strip(), TOTAL)
        self.assertEqual(len(set(accepted)), 4)
        self.assertEqual(len(self.lookups), 4)
        # The shell reads only the first 64 KiB itself.
        self.assertGreater(bytes_that_agents("read", done.complaint),
                           len(ROWS) - 66_000)

    @unittest.skipUnless(shell.HAS_DUCKDB, "needs duckdb")
    def test_parquet_is_decoded_across_three_expiries(self):
        self.assert_ok(self.code('http.files("s3://b/in.csv") | csv'
                                 ' | http.save("s3://b/0.parquet")'))
        for number in range(20):
            self.objects[f"{number}.parquet"] = self.objects["0.parquet"]
        accepted = self.expire_three_times("GET", 5)
        done = self.assert_ok(self.on_agents(
            'http.files("s3://b/*.parquet") | parquet | sumBy(.n)'))
        self.assertEqual(int(done.text), 20 * int(TOTAL))
        self.assertEqual(len(set(accepted)), 4)

    def test_a_save_continues_across_three_expiries(self):
        accepted = self.expire_three_times("PUT", 1)
        self.save()
        self.assertEqual(len(set(accepted)), 4)
        self.assertTrue(all(is_from_agent(it) for it in self.server.requests
                            if it.method == "PUT" and "/part-" in it.path))

    def test_the_shell_uploads_if_every_url_expires(self):
        is_current = self.is_current
        self.is_current = lambda it: is_current(it) and not is_from_agent(it)
        self.assertIn("PUT", self.save())

    def test_an_encryption_key_is_not_sent_to_agents(self):
        self.write("key", "PRIVATE")
        self.assertEqual(self.save(
            'headers: ["x-amz-server-side-encryption-customer-key": '
            'host.read("key")]'), set())

    @unittest.skipUnless(shutil.which("openssl"), "needs openssl")
    def test_agents_get_the_certificates(self):
        subprocess.run(
            "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 "
            "-nodes -keyout ca.pem -out ca.pem -subj /CN=test -addext "
            "subjectAltName=IP:127.0.0.1".split(),
            cwd=self.folder, capture_output=True, check=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.path("ca.pem"))
        accept = self.server.get_request

        def accept_securely():
            connection, address = accept()
            return tls.wrap_socket(connection, server_side=True), address
        self.server.get_request = accept_securely
        # A mapper may end in the middle of a response.
        self.server.handle_error = lambda *_: None
        url = "https" + self.url[4:]
        self.environment.update(AWS_CA_BUNDLE="ca.pem", AWS_ENDPOINT_URL=url,
                                AWS_ENDPOINT_URL_STS=url + "/sts")
        self.assertEqual(self.save(), {"GET", "PUT"})


class Checkpoints(IssuerTest, DurableTest):
    def test_a_restarted_session_looks_up_its_keys_again(self):
        self.environment.update(self.pod)
        self.start_agent()
        copy = 'http.files("s3://b/a") | http.save("s3://b/c.txt")'
        self.output(f'{copy}\nkept = upper("visible")')
        self.kill_session()
        self.assertIn("VISIBLE", self.output(f"{copy}\nkept"))
        self.assertEqual(len(self.lookups), 2)
        stored = b"".join(it.read_bytes() for it
                          in pathlib.Path(self.folder).rglob("*")
                          if it.is_file() and it.name != "token")
        self.assertFalse(b"HIDDEN" in stored)

    def test_a_checkpoint_has_no_room_for_the_secret_key(self):
        """Checkpoints are encrypted, so only their size shows the content."""
        size = 3_000_000
        self.write(".aws/credentials", "[default]\naws_access_key_id = a_1\n"
                   "aws_secret_access_key = "
                   + random.Random(0).randbytes(size // 2).hex())
        self.start_agent()

        def stored_bytes():
            return sum(it.stat().st_size for it
                       in pathlib.Path(self.folder).rglob("data.mdb"))
        self.output('http.files("s3://b/a") | http.save("s3://b/c.txt")\n'
                    'unread = http.files("s3://b/a")')
        self.assertLess(stored_bytes(), size / 2)
        self.output('control = host.read(".aws/credentials")')
        self.assertGreater(stored_bytes(), size / 2)


if __name__ == "__main__":
    unittest.main()
