#!/usr/bin/python3
"""`--connect k8s:N` with the real kubectl and control plane."""
import json
import os
import pathlib
import re
import signal
import subprocess
import unittest

import control_plane
from control_plane import PROGRAMS, agents, poll, shell
from stand_in_node import StandInTest
import exchanges
import kernel_client
from prompts import Prompt

TWO = "k8s:2 --image m31 --memory 1GB"
NAMES = "print(sys.agents() | map(a => (a.name, a.cores)))"
ALL_READY = """while count(sys.agents(), a => a.state == "ready") < 2:
  sys.sleep(50ms)
"""
# It works in rounds, so that faults come at any moment of all three kinds.
ROUNDS = exchanges.WORK + """round = 0
while not host.exists("stop"):
  flow = files("t.csv") | csv | filter(r => work(3000) == 0) |
    sumBy(.city, .km)
  groups = files("t.csv") | csv | groupBy(.user) |
    map((user, rows) => (user, rows[-1].id + work(3000))) | list
  tasks = 0..4 | parallel(i => sh.task(
    "sort t.csv | cksum > sum\\(i) # \\(round)", ["t.csv"], ["sum\\(i)"],
    jail: False ON).node, retries: 5)
  sums = [host.read("sum\\(i)") for i in 0..4]
  print(sha256(show((flow, groups, sums))), sort(uniq(tasks)))
  round += 1
"""
HOSTILE = 'x", "command": ["touch", "/tmp/$(HOME)"]}\n- a: `b` #'


class Jobs(StandInTest):
    def connected(self, address, code, **options):
        return self.run_shell("--connect", address, "-c", code, **options)

    def start_waiting(self, address, code='print("up"); sys.sleep(1h)'):
        return self.start("--connect", address, "-c", code, text=True)

    def await_line(self, pipe, text):
        lines = []
        while text not in (line := pipe.readline()):
            lines.append(line)
            self.assertTrue(line, f"no {text!r} in {lines}")
        return line

    def test_agents_run_in_pods_that_go_with_the_shell(self):
        done = self.assert_ok(self.run_shell(
            "--connect", "k8s:2 --image=m31 --cores 3",
            "--connect", "k8s:1 --image stock", "-c", NAMES +
            '; print(sh("id -u; echo $HOME", jail: False, on: "k8s-3"))'))
        self.assertEqual(
            done.text.split("\n")[:3],
            ['[("k8s-1", 3), ("k8s-2", 3), ("k8s-3", 1)]', "1000",
             "/var/lib/m31"])
        self.await_nothing_left()

    def test_a_shell_in_a_pod_needs_only_its_service_account(self):
        self.admin("create", "rolebinding", "own", "--role=m31",
                   f"--serviceaccount={self.namespace}:default")
        os.mkdir(self.path("account"))
        self.write("account/token", self.admin("create", "token", "default"))
        self.write("account/namespace", self.namespace)
        self.write("account/ca.crt",
                   (self.plane.folder / "cert.pem").read_text())
        place = "/run/secrets/kubernetes.io/serviceaccount"
        self.wrap_kubectl(
            "unset KUBECONFIG\nexport KUBERNETES_SERVICE_HOST=127.0.0.1 "
            "KUBERNETES_SERVICE_PORT=6443\nexec unshare --mount sh -ec '"
            f"mount -t tmpfs none /run; mkdir -p {place}; mount --bind "
            f"""{self.path("account")} {place}; exec "$@"' sh""")
        self.assertEqual(self.assert_ok(self.connected(TWO, NAMES)).text,
                         '[("k8s-1", 1), ("k8s-2", 1)]\n')
        self.await_nothing_left()

    def wrap_kubectl(self, start):
        os.unlink(self.path("bin/kubectl"))
        os.chmod(self.write("bin/kubectl", f"#!/bin/sh\n{start} "
                            f'{PROGRAMS}/kubectl "$@"\n'), 0o755)

    def test_a_watch_that_keeps_failing_is_reported(self):
        self.wrap_kubectl('case $* in *--watch*) echo no route >&2; exit 1;; '
                          "esac\nexec")
        self.assertIn("cannot watch the pods: no route",
                      self.connected(TWO, "1").complaint)
        self.await_nothing_left()

    def test_a_person_has_time_to_sign_in(self):
        self.wrap_kubectl(
            "case $* in *create*) echo Enter the code ABCD >&2\nuntil [ -e "
            f"{self.path('signed')} ]; do sleep 0.1; done;; esac\nexec")
        process = self.start_waiting(TWO)
        self.await_line(process.stderr, "Enter the code ABCD")
        self.write("signed", "")
        self.await_line(process.stdout, "up")

    def test_the_job_is_deleted_despite_a_kuberc(self):
        os.mkdir(self.path(".kube"))
        self.write(".kube/kuberc", json.dumps({
            "apiVersion": "kubectl.config.k8s.io/v1beta1",
            "kind": "Preference", "defaults": [{
                "command": "delete",
                "options": [{"name": "interactive", "default": "true"}]}]}))
        self.assert_ok(self.connected(f"{TWO} --lease 3000", "1"))
        self.await_nothing_left()

    def test_other_containers_do_not_keep_a_lost_pod(self):
        self.write("pod.yaml", json.dumps({
            "apiVersion": "v1", "kind": "Pod", "spec": {"containers": [
                {"name": "main"},
                {"name": "log", "image": "m31", "securityContext": {
                    "allowPrivilegeEscalation": False,
                    "capabilities": {"drop": ["ALL"]}}}]}}))
        process = self.start_waiting(f"{TWO} --pod pod.yaml")
        self.await_line(process.stdout, "up")
        sidecar, = self.objects("pods")[0]["spec"]["initContainers"]
        self.assertEqual(sidecar["restartPolicy"], "Always")
        # A mesh adds an ordinary container, with which the pod keeps running.
        pod = self.await_pods(2)[0]
        self.plane.request("PATCH", pod.path + "/status", {"status": {
            "containerStatuses": [
                {**pod.reported["containerStatuses"][0], "ready": False,
                 "state": {"terminated": {"exitCode": 137}}},
                {**pod.reported["containerStatuses"][0], "name": "mesh"}]}})
        poll(pod.is_deleted.is_set, "the deletion of the pod")

    def test_work_survives_lost_pods_and_a_restart_of_the_api_server(self):
        self.write("t.csv", "id,user,city,km\n" + "".join(
            f"{i},u{i * 7919 % 5000},c{i % 9},{'' if i % 13 == 0 else i % 50}"
            "\n" for i in range(exchanges.ROWS)))
        alone = self.start("--processors=1", "-c", ROUNDS.replace(" ON", ""),
                           text=True)
        expected = alone.stdout.readline().split()[0]
        alone.kill()
        self.environment.update(M31_TABLE_KEYS="50",
                                M31_SPLIT_BYTES=str(exchanges.ROWS))
        log = pathlib.Path(self.path("errors"))
        with log.open("w") as errors:
            process = self.start(
                "--connect", TWO, "--place", "agents", "--trace=nodes", "-c",
                ROUNDS.replace(" ON", ", on: sys.agents()"), text=True,
                stderr=errors)

        def await_round_on_both():
            while True:
                line = process.stdout.readline()
                self.assertEqual(line.split()[:1], [expected],
                                 log.read_text()[-3000:])
                if "k8s-1" in line and "k8s-2" in line:
                    return

        await_round_on_both()
        for harm in (lambda pods: self.delete(pods[0]),
                     lambda _: self.restart_api_server(),
                     lambda pods: self.delete(*pods)):
            harm(self.await_pods(2))
            self.await_pods(2)
            for _ in range(3):
                await_round_on_both()
        self.write("stop", "")
        rest, _ = process.communicate(timeout=60 * shell.PATIENCE)
        self.assertLessEqual({line.split()[0] for line in rest.splitlines()},
                             {expected})
        errors = log.read_text()
        self.assertEqual(process.returncode, 0, errors[-3000:])
        self.assertRegex(errors, r"k8s-1: its pod m31-\S+ was deleted")
        self.assertRegex(errors, r"grouping .* 2 agents: [1-9]\S* .B went")
        self.await_nothing_left()

    def restart_api_server(self):
        self.plane.stop("kube-apiserver")
        self.plane.start_api_server()

    def test_a_notebook_connects(self):
        home = kernel_client.Home()
        self.addCleanup(home.remove)
        kernel = kernel_client.Kernel(home, **{
            name: self.environment[name]
            for name in ("PATH", "KUBECONFIG", "XDG_RUNTIME_DIR")})
        self.addCleanup(kernel.stop)
        kernel.run("fn square(n: Int): n * n")
        kernel.run(f":connect {TWO}\n")
        self.assertEqual(agents.printed(
            kernel, ALL_READY + 'print(sys.on("k8s-2", () => square(3)))'),
            "9\n")
        kernel.stop()
        self.await_nothing_left()

    def test_no_pod_is_left_however_the_shell_ends(self):
        pending = "k8s:2 --image m31 --cores 999"
        for address in TWO, pending:
            for number in signal.SIGINT, signal.SIGKILL:
                with self.subTest(address=address, signal=number):
                    process = self.start_waiting(address)
                    if address == pending:
                        self.assertIn("Insufficient cpu", self.await_line(
                            process.stderr, "no node has room"))
                    else:
                        self.await_line(process.stdout, "up")
                    process.send_signal(number)
                    self.await_nothing_left()

    def test_a_lost_link_ends_the_job_and_its_return_makes_another(self):
        self.wrap_kubectl(f"[ ! -e {self.path('cut')} ] || exit 1\nexec")
        prompt = Prompt(self.start(
            "--connect", f"{TWO} --lease 6", "--connect",
            "k8s:1 --image m31 --cores 999 --lease 6", "-i",
            stdin=subprocess.PIPE, stderr=subprocess.STDOUT))
        first = self.await_pods(2)
        shell.let_time_pass(8)
        self.assertEqual(self.running_pods(), first)
        self.write("cut", "")
        self.await_nothing_left()
        os.unlink(self.path("cut"))
        self.await_pods(2)
        ask = 'try: sys.on("k8s-1", () => 6 * 7) catch e: 0'
        poll(lambda: re.search(r"\b42$", prompt.run(ask), re.M))

    def test_refusals_are_explained(self):
        def complaint(address=TWO):
            done = self.connected(address, "print(1)")
            self.assertEqual((done.status, done.out), (1, b""), done.complaint)
            self.await_nothing_left()
            return done.complaint

        self.assertIn('(ErrImagePull: failed to pull image "missing"',
                      complaint("k8s:2 --image missing"))
        self.assertIn("cannot create resource",
                      complaint(f"{TWO} --namespace default"))
        self.assertIn("no-such", complaint(f"{TWO} --context no-such"))
        self.write("root.yaml", "apiVersion: v1\nkind: Pod\nspec:\n"
                   "  securityContext: {runAsUser: 0}\n")
        self.assertIn("violates PodSecurity",
                      complaint(f"{TWO} --pod root.yaml"))
        role = json.loads(self.admin("get", "role", "m31", "-o", "json"))
        for rule, verbs, said in [(0, ["create", "get", "delete"], "patch"),
                                  (1, ["get"], "list"),
                                  (2, ["list"], "create")]:
            rules = [dict(each) for each in role["rules"]]
            rules[rule]["verbs"] = verbs
            self.admin("patch", "role", "m31", "-p",
                       json.dumps({"rules": rules}))
            self.assertRegex(complaint(),
                             f"cannot ({said}|get) resource .*Role")
        self.admin("create", "quota", "small", "--hard=requests.memory=100Mi")
        poll(lambda: self.objects("resourcequotas")[0]["status"])
        self.assertIn("exceeded quota: small", complaint())
        os.unlink(self.path("bin/kubectl"))
        if not any(os.path.exists(f"{folder}/kubectl")
                   for folder in ("/usr/bin", "/bin")):
            self.assertIn("cannot run kubectl", complaint())

    def test_a_pod_that_runs_out_of_memory_is_named(self):
        process = self.start_waiting(TWO)
        self.await_line(process.stdout, "up")
        self.await_pods(2)[1].exceed_memory()
        self.assertRegex(self.await_line(process.stderr, "OOMKilled"),
                         "k8s-2: .* limit of 1Gi: raise --memory")

    def test_a_template_and_text_reach_the_pod_as_they_are(self):
        self.write("my pod.yaml", json.dumps({
            "apiVersion": "v1", "kind": "Pod",
            "metadata": {"name": "mine", "annotations": {"note": HOSTILE}},
            "spec": {"nodeSelector": {"gpu": "yes"}, "containers": [{
                "name": "main", "env": [{"name": "A", "value": "b"}],
                "resources": {"limits": {"cpu": "2"}}}]}}))
        image = HOSTILE.replace("\n", " ")
        self.start_waiting(f"k8s:1 --pod 'my pod.yaml' --image '{image}'")
        pod, = poll(lambda: self.objects("pods"))
        container, = pod["spec"]["containers"]
        self.assertEqual(
            (pod["metadata"]["annotations"]["note"], container["image"],
             pod["spec"]["nodeSelector"], container["env"][0],
             container["resources"]["requests"], container["command"][0]),
            (HOSTILE, image, {"gpu": "yes"}, {"name": "A", "value": "b"},
             {"cpu": "2", "memory": "2Gi"}, "sh"))
        for text, said in [("kind: [", "cannot read the file of --pod"),
                           ("apiVersion: v1\nkind: Service", "the kind Pod"),
                           ("apiVersion: v1\nkind: Pod\nspec: {nodeSelecter:"
                            " {a: b}}", "unknown field")]:
            self.write("bad.yaml", text)
            self.assertIn(said, self.connected(f"{TWO} --pod bad.yaml",
                                               "1").complaint)


if __name__ == "__main__":
    control_plane.machines.isolate()
    unittest.main()
