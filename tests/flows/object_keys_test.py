"""The sources of credentials for S3, their renewal, and the options that
choose them. Every service is a mock on loopback."""
import json
import threading
import time
import unittest

from key_issuer import ROLE, IssuerTest, error, form_of, signer_of
from object_servers import Answer, shell

ONE = 'http.files("s3://b/a") | count'
TWICE = f"_ = {ONE}\n{ONE}"
VARIABLES = {"AWS_ACCESS_KEY_ID": "set_1", "AWS_SECRET_ACCESS_KEY": "HIDDEN"}


def written(name):
    return f"aws_access_key_id = {name}_1\naws_secret_access_key = HIDDEN\n"


def one_with(options):
    return f'http.files("s3://b/a", {options}) | count'


class KeyTest(IssuerTest):
    def source(self, code=ONE, **environment):
        self.assert_prints(code, "1", **environment)
        return (signer_of(self.server.requests[-1]) or "none").split("_")[0]

    def configure(self, text):
        self.write(".aws/config", "[default]\n" + text)


class Sources(KeyTest):
    def test_each_source_comes_before_the_later_ones(self):
        for name in "aws", "tool":
            self.program(name, 'echo "$@" > arguments\n'
                         f"echo '{json.dumps(self.keys(name))}'")
        config = keys = ""
        for expected, variables, more_config, more_keys in [
                ("instance", self.instance, "", ""),
                ("container", self.container, "", ""),
                ("config", {}, written("config"), ""),
                ("tool", {}, 'credential_process = tool "a b"\n', ""),
                ("file", {}, "", written("file")),
                ("aws", {}, "sso_session = x\nsso_role_name = y\n", ""),
                ("pod", self.pod, "", ""),
                ("role", {}, "role_arn = r\nsource_profile = default\n", ""),
                ("set", VARIABLES, "", "")]:
            self.environment.update(variables)
            self.configure(config := config + more_config)
            keys += more_keys
            self.write(".aws/credentials", "[default]\n" + keys)
            self.assertEqual(self.source(), expected)
            self.assertEqual(
                "x-amz-security-token" in self.server.requests[-1].headers,
                expected not in ("config", "file", "set"))
        with open(self.path("arguments"), encoding="ascii") as file:
            self.assertEqual(file.read(), "configure export-credentials "
                             "--profile default --format process\n")

    def test_roles_form_a_chain(self):
        for name, variables, first in [
                ("Environment", VARIABLES, "set_1"),
                ("EcsContainer", self.container, "container_1"),
                ("Ec2InstanceMetadata", self.instance, "instance_1")]:
            self.configure(
                f"[profile a]\nrole_arn = a\ncredential_source = {name}\n"
                f"[profile b]\nrole_arn = {ROLE}\nsource_profile = a\n"
                "external_id = e&\nduration_seconds = 900\n"
                "role_session_name = me")
            self.source(one_with('profile: "b"'), **variables)
            self.assertEqual(list(map(signer_of, self.lookups[-2:])),
                             [first, "role_1"])
            self.assertEqual(form_of(self.lookups[-1]), {
                "Action": "AssumeRole", "Version": "2011-06-15",
                "RoleArn": ROLE, "RoleSessionName": "me", "ExternalId": "e&",
                "DurationSeconds": "900"})

    def test_a_failing_profile_does_not_lead_to_the_next_source(self):
        self.program("fails", "echo HIDDEN; echo HIDDEN >&2; exit 3")
        for config, said in [
                ("credential_process = fails HIDDEN", "status 3"),
                ("credential_process = missing", "cannot be started"),
                ("credential_process = echo HIDDEN", "not valid JSON"),
                ("credential_process = echo {}", "Version"),
                ("credential_process = yes HIDDEN", "more than 64 KiB"),
                ("credential_process = 'HIDDEN", "quotes"),
                ("sso_session = x", "aws sso login"),
                ("role_arn = r\nsource_profile = default", "loop"),
                ("role_arn = r\nsource_profile = x", "`x`, but neither"),
                ("role_arn = r\nsource_profile = x\nmfa_serial = 1", "mfa"),
                ("role_arn = r\ncredential_source = Environment", "has no"),
                ("role_arn = r\nweb_identity_token_file = x", "is missing"),
                ("web_identity_token_file = token", "needs a role")]:
            self.configure(config)
            self.assert_fails(self.code(ONE, **self.instance), said)
        self.assertEqual(self.server.requests, [])

    def test_a_failing_service_does_not_lead_to_the_next_source(self):
        for answer, said in [
                (error(403, "AccessDenied", "HIDDEN"), "403 (AccessDenied)"),
                (Answer(307, location="/b/a"), "answered 307"),
                (Answer(200, b'{"a": "HIDDEN"}'), "no AccessKeyId"),
                (Answer(200, b"HIDDEN" * 20_000), "more than 64 KiB"),
                (Answer(200, b"HIDDEN").cut(2), "truncated")]:
            self.server.answer = lambda _: answer
            for variables in self.pod, self.container:
                self.assert_fails(self.code(ONE, **variables, **self.instance),
                                  "Denied", "cannot get credentials", said)
        self.assertEqual({it.path for it in self.server.requests},
                         {"/sts", "/HIDDEN-id"})

    def test_an_absent_instance_service_is_asked_once(self):
        ended = threading.Event()
        self.addCleanup(ended.set)
        for answer in [lambda: ended.wait() and Answer(404),
                       lambda: Answer(307, location="/elsewhere")]:
            self.lookups.clear()
            self.issue = lambda it: self.lookups.append(it.path) or answer()
            self.assertEqual(self.source(TWICE, **self.instance), "none")
            self.assertEqual(self.lookups, ["/latest/api/token"])

    def test_a_login_is_not_passed_over(self):
        self.configure("login_session = made-up\n")
        self.assert_fails(self.code(ONE, **self.container), "`aws login")
        self.program("aws", f"echo '{json.dumps(self.keys('login'))}'")
        self.assertEqual(self.source(**self.container), "login")

    def test_the_instance_service_is_asked_as_the_variables_say(self):
        ended, usual = threading.Event(), self.issue
        self.addCleanup(ended.set)
        silences = [ended.wait]
        self.issue = lambda it: (silences and silences.pop()(), usual(it))[1]
        self.assertEqual(self.source(
            AWS_METADATA_SERVICE_NUM_ATTEMPTS="2", **self.instance),
            "instance")

        def version_1(request):
            request.headers["x-aws-ec2-metadata-token"] = "HIDDEN-v2"
            return Answer(405) if request.method == "PUT" else usual(request)
        self.issue = version_1
        self.assertEqual(self.source(**self.instance), "instance")
        self.assertEqual(self.source(AWS_EC2_METADATA_V1_DISABLED="true",
                                     **self.instance), "none")
        self.assert_fails(self.code(ONE, AWS_METADATA_SERVICE_TIMEOUT="x",
                                    **self.instance), "whole number")

    def test_sandboxes_and_anonymous_calls_start_no_lookup(self):
        boxed = "sandbox({http}).run(() => %s)"
        for variables in self.pod, self.container, self.instance:
            for code in boxed % ONE, one_with("anonymous: True"):
                self.assertEqual(self.source(code, **variables), "none")
        self.assert_fails(self.code(boxed % one_with('profile: "default"')),
                          "Denied", "`profile:`")
        self.assertEqual(self.lookups, [])
        self.assertEqual(self.source(f"_ = {ONE}\n{boxed % ONE}", **self.pod),
                         "none")


class Renewal(KeyTest):
    def test_all_requests_share_one_lookup_for_each_expiry(self):
        self.objects.update({f"t/{n:03}": b"1\n" for n in range(200)})
        due = {"/b/t/050", "/b/t/100", "/b/t/150"}

        def expiring(request):
            with self.lock:
                if request.path in due and self.is_current(request):
                    due.remove(request.path)
                    self.expire()
                return self.guarded(request)
        self.server.answer = expiring
        self.assert_prints(f'_ = {ONE}\nhttp.files("s3://b/t/*") | count',
                           "200", **self.container)
        self.assertEqual([it.headers["authorization"] for it in self.lookups],
                         [f"HIDDEN+{n}" for n in (1, 2, 3, 4)])

    def test_keys_are_renewed_without_a_refusal(self):
        self.expiration = time.strftime("%FT%T.5+02:00",
                                        time.gmtime(time.time() + 7203))
        self.environment.update(self.pod)
        self.start("-c", f"while ({ONE}) == 1: sys.sleep(50ms)")
        shell.eventually(lambda: len(self.lookups) > 1)
        self.assertEqual(form_of(self.lookups[1])["WebIdentityToken"],
                         "HIDDEN+1")

    def test_keys_that_stay_expired_are_an_error(self):
        self.expire()
        self.assert_fails(self.code(ONE, **VARIABLES), "has expired")
        self.assertEqual(len(self.server.requests), 1)
        self.is_current = lambda _: self.expire()
        self.assert_fails(self.code(ONE, **self.pod), "has expired")

    def test_a_renewal_does_not_change_the_source(self):
        self.configure(written("config"))
        self.is_current = lambda _: self.configure("")
        self.assert_fails(self.code(ONE, **self.instance), "no longer select")
        self.assertEqual(self.lookups, [])


class Options(KeyTest):
    def test_one_flow_uses_two_providers(self):
        other = f"localhost:{self.server.server_port}"
        self.configure(f"[profile p]\nendpoint_url = http://{other}\n"
                       + written("p"))
        self.assert_ok(self.code(
            'f = http.files\nf("s3://b/a")'
            ' | http.save("s3://b/c.txt", profile: "p")', **VARIABLES))
        self.assertEqual(
            {(it.method == "GET", signer_of(it), it.headers["host"] == other)
             for it in self.server.requests},
            {(True, "set_1", False), (False, "p_1", True)})

    def test_headers_go_with_the_requests_that_accept_them(self):
        kms = "x-amz-server-side-encryption"
        self.assert_ok(self.code(
            'for n in [54, 55, 63, 9000000]: [repeat("x", n)] | http.save('
            f'"s3://b/c.txt", headers: ["{kms}": "aws:kms", '
            '"X-Amz-Request-Payer": "requester"])', **VARIABLES))
        self.assertEqual(len(self.objects["c.txt"]), 9_000_001)
        for it in self.server.requests:
            self.assertIn("x-amz-request-payer", it.headers["authorization"])
            self.assertEqual(kms in it.headers, "uploadId" not in it.path)

    def test_an_upload_begins_again_after_a_conflict(self):
        usual, conflicts = self.with_uploads, [409]

        def with_conflict(request):
            if request.method == "POST" and "uploadId" in request.path \
                    and conflicts:
                self.pieces.clear()
                return error(conflicts.pop(), "ConditionalRequestConflict")
            return usual(request)
        self.with_uploads = with_conflict
        self.assert_ok(self.code(
            '[repeat("x", 999)] | flatMap(x => [x for _ in 0..20_000]) | '
            'http.save("s3://b/large.txt")', **VARIABLES))
        self.assertEqual((conflicts, len(self.objects["large.txt"])),
                         ([], 20_000_000))

    def test_headers_for_a_url(self):
        self.source(f'http.files("{self.url}/b/a", '
                    'headers: ["Authorization": "x"]) | count')
        self.assertEqual(self.server.requests[-1].headers["authorization"],
                         "x")

    def test_wrong_options_are_explained(self):
        for options, said in [('headers: ["Range": "x"]', "leave it out"),
                              (r'headers: ["a": "x\ny"]', "line break"),
                              ('headers: ["a": "", "A": ""]', "twice"),
                              ('profile: "typo"', "`typo`, but neither")]:
            self.assert_fails(self.code(one_with(options)), "ValueError", said)
        self.configure("s3 =\n  addressing_style = typo")
        self.assert_fails(self.code(ONE), "auto, path or virtual")
        self.assertEqual(self.server.requests, [])

    def test_a_bucket_can_be_part_of_the_host_name(self):
        host = f"localhost:{self.server.server_port}"
        self.configure("s3 =\n  addressing_style = virtual")
        self.server.answer = lambda it: self.usual(
            it._replace(path="/b" + it.path))
        self.source(AWS_ENDPOINT_URL="http://" + host)
        self.assertEqual(self.server.requests[-1].headers["host"], "b." + host)


if __name__ == "__main__":
    unittest.main()
