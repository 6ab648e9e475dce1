#!/usr/bin/python3
"""The image of `./m31 image` in real containers, under the policy
`restricted`."""
import json
import subprocess
import time
import unittest

import control_plane
from control_plane import poll
from real_node import RealNode

ROWS = 200_000
SECURITY = {"allowPrivilegeEscalation": False, "readOnlyRootFilesystem": True,
            "runAsNonRoot": True, "runAsUser": 123456,
            "capabilities": {"drop": ["ALL"]},
            "seccompProfile": {"type": "RuntimeDefault"}}
SAVE = f"""0..{ROWS} | map(i => {{city: "c\\(i % 3)", fare: i % 100}}) |
  host.save("trips.parquet", parts: True)
"""
SUMS = 'files("trips.parquet") | parquet | sumBy(.city, .fare)'
EXPECTED = {f"c{city}": sum(i % 100 for i in range(city, ROWS, 3))
            for city in range(3)}
FACTS = ('print(sh("id -u; grep -E \'Seccomp:|CapEff\' /proc/self/status;'
         ' touch /opt/x 2>&1; true", jail: False, on: "k8s-1"))')
# The orphan's parent ends at once, so the first process has to reap it.
ORPHAN = """sh("sleep 1 >/dev/null 2>&1 &", jail: False); sys.sleep(5s)
print(sh("grep -l '^State:.Z' /proc/*/status | wc -l", jail: False).trim())
sys.sleep(1h)"""


class RealPods(control_plane.ClusterTest):
    @classmethod
    def setUpClass(cls):
        cls.plane = control_plane.ControlPlane()
        cls.addClassCleanup(cls.plane.end)
        cls.node = RealNode(cls.plane)
        cls.addClassCleanup(cls.node.end)
        cls.node.await_readiness()

    def address(self, options=""):
        return f"k8s:1 --image {self.node.image} {options}"

    def create_pod(self, name, *arguments):
        self.admin("create", "-f", "-", text=json.dumps({
            "apiVersion": "v1", "kind": "Pod", "metadata": {"name": name},
            "spec": {"restartPolicy": "Never",
                     "terminationGracePeriodSeconds": 3000,
                     "volumes": [{"name": "w", "emptyDir": {}}],
                     "containers": [{
                         "name": "c", "image": self.node.image,
                         "args": arguments, "securityContext": SECURITY,
                         "volumeMounts": [
                             {"name": "w", "mountPath": path}
                             for path in ("/var/lib/m31", "/tmp")]
                     }]}}))

    def await_log(self, name, lines):
        def log():
            pod, = self.objects("pods")
            text = pod["status"]["phase"] != "Pending" and self.admin("logs",
                                                                      name)
            return text and text.count("\n") >= lines and text.splitlines()
        return poll(log, lambda: self.admin("describe", "pods"), 300)

    def test_an_agent_runs_a_flow_over_parquet_without_privileges(self):
        self.assert_ok(self.code(SAVE))
        done = self.assert_ok(self.run_shell(
            "--connect", self.address(), "--place", "agents", "-c",
            f"{FACTS}\nprint(toJson({SUMS}))\nexplain({SUMS}, run: True)",
            timeout_s=600))
        self.assertRegex(done.text, "^1000\nCapEff:\t0+\nSeccomp:\t2\n"
                         ".*Read-only file system\n")
        self.assertEqual(json.loads(done.text.split("\n")[5]), EXPECTED)
        self.assertIn("k8s-1", done.text)
        self.assertNotIn("is being copied", done.complaint)
        self.await_nothing_left()

    def test_the_shell_works_as_any_user_and_as_the_first_process(self):
        self.create_pod("shell", "m31sh", "-c",
                        f"{SAVE}print(toJson({SUMS}))\n{ORPHAN}")
        sums, zombies = self.await_log("shell", 2)
        self.assertEqual((json.loads(sums), zombies), (EXPECTED, "0"))
        self.assertRegex(self.admin(
            "exec", "shell", "--", "m31sh", "-c", 'try: _ = http.req('
            '"https://127.0.0.1:1/")\ncatch e: print(e.message)'),
            "refused|connect to")
        self.admin("delete", "pod", "shell", "--timeout=120s")

    def test_the_agent_ends_on_sigterm_as_the_first_process(self):
        self.create_pod("agent", "m31d")
        self.assertIn("is ready", self.await_log("agent", 1)[0])
        self.admin("delete", "pod", "agent", "--timeout=120s")

    def test_a_pod_that_runs_out_of_memory_is_explained(self):
        process = self.start(
            "--connect", self.address("--memory 100MB"), "-c",
            'try: _ = sh("head -c 900M /dev/zero | sort",'
            ' jail: False, on: "k8s-1")\ncatch e: print("lost")\n'
            "sys.sleep(1h)", text=True, stderr=subprocess.STDOUT)
        lost_at = None
        for line in process.stdout:
            lost_at = lost_at or "lost" in line and time.monotonic()
            if "OOMKilled" in line:
                break
        self.assertIn("at its limit of 100Mi: raise --memory", line)
        print(f"the cause came {time.monotonic() - lost_at:.1f} s later")
        process.kill()
        self.await_nothing_left()

    def test_an_image_that_cannot_be_pulled_is_explained(self):
        done = self.run_shell("--connect", "k8s:1 --image localhost/none:1",
                              "-c", "1", timeout_s=300)
        self.assertRegex(done.complaint, "(ErrImagePull|ImagePullBackOff): ")
        self.await_nothing_left()


if __name__ == "__main__":
    control_plane.machines.isolate()
    unittest.main()
