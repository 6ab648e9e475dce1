"""Kubernetes' real API server, scheduler and controllers, in the namespaces
of `machines.isolate`, and a test that has a namespace in them."""
import base64
import http.client
import itertools
import json
import os
import pathlib
import ssl
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "constellation"))
import agents  # noqa: E402
import machines  # noqa: E402
import shell  # noqa: E402

PROGRAMS = pathlib.Path(shell.SOURCE_DIR, "build/kubernetes/bin")
MANIFESTS = pathlib.Path(shell.SOURCE_DIR, "packaging/kubernetes")
needs_kubernetes = unittest.skipUnless((PROGRAMS / "kubectl").exists(),
                                       "needs kubernetes")
ETCD = "http://127.0.0.1:2379"


def poll(look, what="", patience_s=90):
    """Each look starts a process, and the cluster's own delays are long."""
    for _ in range(4 * patience_s * shell.PATIENCE):
        if value := look():
            return value
        shell.let_time_pass(0.25)
    raise AssertionError(f"in vain: {what() if callable(what) else what}")


class ControlPlane:
    def __init__(self, *options):
        self.temporary = tempfile.TemporaryDirectory(prefix="m31-k8s-")
        self.folder = pathlib.Path(self.temporary.name)
        self.options, self.processes = options, {}
        machines.sh(f"""cd {self.folder}
            openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 \
              -nodes -subj /CN=test -keyout key.pem -out cert.pem \
              -addext subjectAltName=IP:127.0.0.1,DNS:localhost 2>&1
            openssl pkey -in key.pem -pubout -out public.pem""")
        (self.folder / "tokens").write_text(
            "admin,admin,1,system:masters\nuser,user,2\n")
        self.trust = ssl.create_default_context(
            cafile=self.folder / "cert.pem")
        self.admin = self.folder / "admin.conf"
        self.admin.write_text(self.configuration("admin"))
        self.serve("etcd", "--data-dir=etcd", "--unsafe-no-fsync",
                   f"--listen-client-urls={ETCD}",
                   f"--advertise-client-urls={ETCD}")
        self.start_api_server()
        common = ("--kubeconfig=admin.conf", "--leader-elect=false",
                  "--secure-port=0")
        self.serve("kube-scheduler", *common)
        self.serve("kube-controller-manager", *common,
                   "--root-ca-file=cert.pem", "--kube-api-qps=200",
                   "--service-account-private-key-file=key.pem",
                   f"--flex-volume-plugin-dir={self.folder}/flex",
                   "--controllers=*,-node-lifecycle-controller")

    def configuration(self, user, namespace="default", host="127.0.0.1"):
        certificate = base64.b64encode((self.folder / "cert.pem").read_bytes())
        return json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {
                "server": f"https://{host}:6443",
                "tls-server-name": "localhost",
                "certificate-authority-data": certificate.decode()}}],
            "users": [{"name": "test", "user": {"token": user}}],
            "contexts": [{"name": "test", "context": {
                "cluster": "test", "user": "test", "namespace": namespace}}]})

    def serve(self, program, *arguments):
        with open(self.folder / f"{program}.log", "a") as log:
            self.processes[program] = subprocess.Popen(
                [PROGRAMS / program, *arguments], cwd=self.folder, env={},
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def start_api_server(self):
        self.serve(
            "kube-apiserver", f"--etcd-servers={ETCD}", "--cert-dir=.",
            "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none", "--token-auth-file=tokens",
            "--tls-cert-file=cert.pem", "--tls-private-key-file=key.pem",
            "--authorization-mode=RBAC",
            "--disable-admission-plugins=TaintNodesByCondition",
            "--service-account-issuer=https://localhost:6443",
            "--service-account-key-file=public.pem",
            "--service-account-signing-key-file=key.pem",
            "--kubelet-preferred-address-types=Hostname",
            "--service-cluster-ip-range=192.0.2.0/24", *self.options)
        log = self.folder / "kube-apiserver.log"
        poll(lambda: self.request("GET", "/readyz") is not None,
             lambda: log.read_text()[-3000:])

    def stop(self, program):
        self.processes[program].kill()
        self.processes.pop(program).wait()

    def end(self):
        for program in list(self.processes):
            self.stop(program)
        self.temporary.cleanup()

    def request(self, method, path, body=None):
        """Returns None if it has failed."""
        kind = "merge-patch+json" if method == "PATCH" else "json"
        connection = http.client.HTTPSConnection(
            "127.0.0.1", 6443, timeout=30, context=self.trust)
        try:
            connection.request(method, path, body and json.dumps(body), {
                "Authorization": "Bearer admin",
                "Content-Type": f"application/{kind}"})
            response = connection.getresponse()
            return response.read() if response.status < 300 else None
        except (OSError, http.client.HTTPException):
            return None
        finally:
            connection.close()

    def items(self, path):
        answer = self.request("GET", path)
        return None if answer is None else json.loads(answer)["items"]


class ClusterTest(agents.AgentTest):
    """Its shell has only the shipped Role, in a `restricted` namespace."""
    plane = None
    numbers = itertools.count(1)

    def setUp(self):
        super().setUp()
        self.namespace = f"test-{next(self.numbers)}"
        os.mkdir(self.path("bin"))
        os.symlink(PROGRAMS / "kubectl", self.path("bin/kubectl"))
        self.environment.update(
            HOME=self.folder, PATH=self.path("bin") + ":/usr/bin:/bin",
            KUBECONFIG=self.write(
                "user.conf", self.plane.configuration("user", self.namespace)))
        self.admin("create", "namespace", self.namespace)
        self.admin("label", "namespace", self.namespace,
                   "pod-security.kubernetes.io/enforce=restricted")
        self.admin("create", "-f", MANIFESTS / "role.yaml")
        self.admin("create", "rolebinding", "m31", "--role=m31", "--user=user")
        poll(lambda: self.objects("serviceaccounts"), "the default account")

    def admin(self, *words, text=None):
        done = subprocess.run(
            [PROGRAMS / "kubectl", "-n", self.namespace, *words], input=text,
            env={"HOME": str(self.plane.folder),
                 "KUBECONFIG": str(self.plane.admin)},
            capture_output=True, text=True, timeout=600, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def objects(self, kind, group="api/v1"):
        return self.plane.items(f"/{group}/namespaces/{self.namespace}/{kind}")

    def await_nothing_left(self):
        poll(lambda: self.objects("pods") == []
             and self.objects("jobs", "apis/batch/v1") == [],
             lambda: self.admin("get", "jobs,pods"))
