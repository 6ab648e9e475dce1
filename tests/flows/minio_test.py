"""http.files against MinIO, which listens on loopback only."""
import gzip
import itertools
import pathlib
import re
import unittest
from concurrent.futures import ThreadPoolExecutor

from minio_server import KEY, SECRET, MinioTest, ask
from object_servers import Answer, from_memory, shell, without
from flow_agents import bytes_that_agents, traffic
import wide_table

ODD_KEYS = [f"day={n % 7}/grüße {n} a+b&c%41.txt" for n in range(2500)]
LARGE = b"n,text\n" + b"".join(b"%d,%s\n" % (n, b"x" * 90)
                               for n in range(200_000))
SUM_OF_LARGE = 'http.files("s3://data/large*") | csv | map(.n) | sum'


class Minio(MinioTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda key: cls.put(key, key.encode()), ODD_KEYS))
        cls.put("large.csv", LARGE)

    def test_thousands_of_odd_keys_are_read_in_order(self):
        self.environment["AWS_ENDPOINT_URL"] = f"http://127.0.0.1:{self.port}"
        self.assert_prints('http.files("s3://data/**/*.txt")',
                           "\n".join(sorted(ODD_KEYS)))
        self.assert_prints('http.files("s3://data/day=3/grüße 1? a+*")',
                           f"{ODD_KEYS[10]}\n{ODD_KEYS[17]}")
        self.assert_prints(f'http.files("s3://data/{ODD_KEYS[5]}")',
                           ODD_KEYS[5])

    def test_split_flows_print_what_local_files_give(self):
        for number in range(12):
            table = gzip.compress(b"city,amount\n" + b"".join(
                b"c%d,%d.5\n" % (n % 5, n * number) for n in range(20_000)))
            self.put(f"2026/{number:02}.csv.gz", table)
            self.write(f"{number:02}.csv.gz", table)
        rest = '*.csv.gz") | csv | sumBy(.city, .amount)'
        local = self.assert_ok(self.code('files("' + rest)).text.rstrip()
        for size in ("0", "50"):
            self.assert_prints('http.files("s3://data/2026/' + rest, local,
                               M31_SPLIT_BYTES=size)

    def test_every_third_request_may_be_throttled(self):
        counter = itertools.count()
        self.server.answer = lambda it: (
            self.usual(it) if next(counter) % 3 else
            Answer(503, b"<Error><Code>SlowDown</Code></Error>"))
        self.assert_prints(SUM_OF_LARGE, str(sum(range(200_000))))

    def test_a_server_without_ranges(self):
        self.server.answer = lambda it: self.usual(without("range", it))
        self.assert_prints(SUM_OF_LARGE, str(sum(range(200_000))))
        self.assertEqual(len(self.server.requests), 2)

    def test_an_object_that_is_replaced_midway(self):
        def replacing(request):
            if len(self.server.requests) == 3:
                self.put("changing.csv", LARGE.replace(b"x", b"y"))
            return self.usual(request)
        self.put("changing.csv", LARGE)
        self.server.answer = replacing
        done = self.code('http.files("s3://data/chang*") | count')
        self.assert_fails(done, "s3://data/changing.csv: it was replaced")
        self.assertEqual(done.text, "")

    def test_refusals_name_their_cause_and_no_secret(self):
        nobody = {"AWS_ACCESS_KEY_ID": "", "AWS_SECRET_ACCESS_KEY": ""}
        for address, settings, *said in [
                ("none/*", {}, "NotFound", "no bucket `none`"),
                ("data/none", {}, "NotFound", "no such object"),
                ("data/*.txt", {}, "NotFound", "no object matches"),
                ("data/l*", nobody, "Denied", "no credentials were found"),
                ("data/l*", {"AWS_ACCESS_KEY_ID": "other"}, "Denied",
                 "does not know the access key from the AWS_* variables"),
                ("data/large.csv", {"AWS_SECRET_ACCESS_KEY": SECRET + "x"},
                 "Denied", "the secret key from the AWS_* variables is wrong"),
                ("data/l*", {"AWS_SESSION_TOKEN": "x"}, "session token")]:
            done = self.code(f'http.files("s3://{address}") | count',
                             **settings)
            self.assert_fails(done, "s3://" + address, *said)
            self.assertNotIn(SECRET, done.complaint)
        self.assertNotIn(SECRET, repr(self.server.requests))

    def assume_role(self):
        """Makes the shell use temporary credentials from a profile, and
        returns their secret key."""
        _, said = ask(self.port, "POST", "/",
                      b"Action=AssumeRole&Version=2011-06-15", "sts",
                      **{"content-type": "application/x-www-form-urlencoded"})
        self.write("credentials", "[temporary]\n" + "".join(
            f"aws_{name} = {re.search(f'<{tag}>([^<]*)', said)[1]}\n"
            for name, tag in [("access_key_id", "AccessKeyId"),
                              ("secret_access_key", "SecretAccessKey"),
                              ("session_token", "SessionToken")]))
        self.environment.update(
            AWS_ACCESS_KEY_ID="", AWS_SECRET_ACCESS_KEY="",
            AWS_PROFILE="temporary",
            AWS_SHARED_CREDENTIALS_FILE=self.path("credentials"))
        return re.search("<SecretAccessKey>([^<]*)", said)[1]

    def test_an_assumed_role_and_signed_headers_on_agents(self):
        self.local("a", cores=2)
        config = self.write("roles", (
            f"[profile user]\naws_access_key_id = {KEY}\n"
            f"aws_secret_access_key = {SECRET}\n[profile role]\n"
            "role_arn = arn:aws:iam::0:role/made-up\nsource_profile = user"))
        options = ('profile: "role", headers: ["Cache-Control": " a,  b", '
                   '"x-amz-request-payer": "requester"]')
        done = self.assert_ok(self.on_agents(
            f'http.files("s3://data/large.csv", {options}) | csv'
            " | summarizeBy(.n, g => {rows: count(g)})"
            f' | http.save("s3://data/role.csv", parts: True, {options})',
            AWS_CONFIG_FILE=config, M31_SPLIT_BYTES="500000",
            M31_TABLE_KEYS="50"))
        self.assertEqual(traffic(done.complaint)[0], {"a"})
        _, *requests = self.server.requests
        self.assertFalse(any(f"Credential={KEY}" in f"{it.path}{it.headers}"
                             for it in requests))
        self.assertEqual({"Signature=" in it.path for it in requests
                          if "partNumber" in it.path}, {True})
        self.assertNotIn("cannot write parts", done.complaint)
        self.assert_prints(
            'http.files("s3://data/role.csv/") | csv | sumBy(.rows)', "200000")

    def test_a_session_token_from_a_profile(self):
        self.assume_role()
        self.assert_prints('http.files("s3://data/large.csv") | first',
                           "n,text")

    def test_agents_read_objects_and_are_sent_no_secret(self):
        self.environment["AWS_SECRET_ACCESS_KEY"] = ""
        sent = self.tapped("a")
        self.environment["AWS_SECRET_ACCESS_KEY"] = SECRET
        for choose_credentials in (lambda: SECRET, self.assume_role):
            secret = choose_credentials()
            for code, expected in [
                    (SUM_OF_LARGE, sum(range(200_000))),
                    ('http.files("s3://data/day=3/*") | sumBy(len)',
                     sum(map(len, ODD_KEYS[3::7])))]:
                done = self.on_agents(code, M31_SPLIT_BYTES="500000")
                self.assertEqual(int(self.assert_ok(done).text), expected)
                self.assertEqual(traffic(done.complaint)[0], {"a"})
            self.assertIn(b"X-Amz-Signature=", sent)
            self.assertNotIn(secret.encode(), sent)

    @unittest.skipUnless(shell.HAS_DUCKDB, "needs duckdb")
    def test_agents_decode_parquet_while_one_is_killed(self):
        size = wide_table.write(self.path("t"), 400_000)
        for number in range(3):
            self.put(f"{number}.parquet",
                     pathlib.Path(self.path("t")).read_bytes())
        victim = self.local("a")
        self.local("b")
        fetched = []

        def killing(request):
            if len(fetched) >= 10:
                victim.process.kill()
            answer = self.usual(request)
            fetched.append(len(answer.body))
            return answer
        self.server.answer = killing
        done = self.assert_ok(self.on_agents(
            'http.files("s3://data/*.parquet")' + wide_table.SUMS))
        self.assertEqual(int(done.text), 3 * sum(range(400_000)))
        self.assertGreater(bytes_that_agents("read", done.complaint),
                           0.9 * 3 * size, done.complaint)
        self.assertLess(sum(fetched), 0.15 * 3 * size)

    def test_an_agent_is_not_told_an_address_that_a_sandbox_restricts(self):
        self.local("a")
        self.server.answer = lambda it: from_memory({"/open/t": LARGE}, it)
        for grant, expected in [
                ("http", ({"a"}, set())),
                (f'http: http.only("{self.url}/open")', (set(), {"a"}))]:
            done = self.on_agents(
                f'sandbox({{{grant}}}).run(() => http.files("{self.url}'
                '/open/t") | csv | sumBy(.n))', M31_SPLIT_BYTES="500000")
            self.assertEqual(int(self.assert_ok(done).text),
                             sum(range(200_000)))
            self.assertEqual(traffic(done.complaint), expected)

    def test_an_agent_elsewhere_is_not_told_of_a_loopback_server(self):
        done = self.on_agents(SUM_OF_LARGE, connect="exec:far=env",
                              M31_SPLIT_BYTES="500000")
        self.assertEqual(int(self.assert_ok(done).text), sum(range(200_000)))
        self.assertEqual(traffic(done.complaint), (set(), {"far"}))
        self.assertNotIn("X-Amz-Signature", repr(self.server.requests))

    def test_troubles_of_the_server_while_agents_read(self):
        self.local("a")
        counter = itertools.count()
        for answer in [lambda it: self.usual(without("range", it)),
                       lambda it: (self.usual(it) if next(counter) % 5
                                   else Answer(503)),
                       lambda it: (Answer(403) if "X-Amz-Signature" in it.path
                                   and next(counter) % 2 else self.usual(it))]:
            self.server.answer = answer
            done = self.on_agents(SUM_OF_LARGE, M31_SPLIT_BYTES="2000000")
            self.assertEqual(int(self.assert_ok(done).text),
                             sum(range(200_000)))

    def test_an_object_that_is_replaced_while_agents_read(self):
        def replacing(request):
            if sum("X-Amz-Sig" in each.path
                   for each in self.server.requests) == 3:
                self.put("changing.csv", LARGE.replace(b"x", b"y"))
            return self.usual(request)
        self.local("a")
        self.put("changing.csv", LARGE)
        self.server.answer = replacing
        done = self.on_agents('http.files("s3://data/chang*") | sumBy(len)',
                              M31_SPLIT_BYTES="2000000")
        self.assert_fails(done, "s3://data/changing.csv: it was replaced")
        self.assertEqual(done.text, "")


if __name__ == "__main__":
    unittest.main()
