#!/usr/bin/python3
"""The StatefulSet of packaging/kubernetes, under a stream of writes."""
import json
import shutil
import signal
import subprocess
import threading
import unittest

import control_plane
from control_plane import MANIFESTS, poll, shell
from stand_in_node import StandInTest

SPACE = 'fs.addSpace({key: {n: Int}}); '
WRITER = SPACE + """n = FIRST
while True:
  n += 1
  _ = fs.put({n})
  print(n)
  sys.sleep(20ms)"""


class Members(StandInTest):
    def install(self):
        for number in range(5):
            self.admin("create", "-f", "-", text=json.dumps({
                "apiVersion": "v1", "kind": "PersistentVolume",
                "metadata": {"name": f"{self.namespace}-{number}"},
                "spec": {"capacity": {"storage": "10Gi"},
                         "accessModes": ["ReadWriteOnce"],
                         "hostPath": {"path": "/unused"}}}))
        self.admin("create", "secret", "generic", "m31",
                   "--from-literal=secret=" + "0123456789abcdef" * 4)
        self.admin("apply", "-f", "-", text=(MANIFESTS / "members.yaml")
                   .read_text().replace("image: IMAGE", "image: m31"))
        self.await_rollout()
        self.assertIn("3 copies", self.on(0, "m31d", "store", "init"))

    def logs(self):
        def log_of(pod):
            status = pod.execute("m31d", "status", "--ready")
            return (f"== {pod.about['name']}\n"
                    + (pod.folder / "log").read_text()[-2500:]
                    + (status.stderr if status else ""))
        return "".join(map(log_of, self.running_pods()))

    def await_rollout(self, count=3):
        def is_done():
            whole, = self.objects("statefulsets", "apis/apps/v1")
            status = whole["status"]
            return (status.get("observedGeneration")
                    == whole["metadata"]["generation"]
                    and len(pods := self.running_pods()) == count
                    and all(pod.is_ready() for pod in pods)
                    and all(status.get(field) == count for field in
                            ("replicas", "readyReplicas", "updatedReplicas")))
        poll(is_done, self.logs)

    def on(self, number, *command):
        return self.admin("exec", f"m31-{number}", "--", *command)

    def shared(self, number, code, *options):
        return self.assert_ok(self.run_shell(
            "--connect", f"k8s:pod/m31-{number}", "--store", "shared",
            *options, "-c", code)).text

    def write_until_told(self):
        """A writer ends with its pod, and another then starts elsewhere."""
        for attempt in range(1, 100_000):
            if self.is_over.wait(0.1):
                return
            self.writer = self.start(
                "--connect", f"k8s:pod/m31-{attempt % 3}", "--store", "shared",
                "-c", WRITER.replace("FIRST", str(attempt * 1_000_000)),
                stderr=subprocess.DEVNULL)
            for line in self.writer.stdout:
                self.acknowledged.append(int(line))
                if self.is_over.is_set():
                    self.writer.kill()

    def await_more_writes(self):
        count = len(self.acknowledged)
        poll(lambda: len(self.acknowledged) > count + 10, self.logs)

    def test_no_acknowledged_write_is_lost_and_a_session_continues(self):
        self.install()
        self.shared(0, '"x".repeat(3000000) | lines | fs.save("/large")')
        durable = ("--attach", "work", "--durable")
        self.shared(0, "kept = 41", *durable)
        self.acknowledged, self.is_over = [], threading.Event()
        writing = threading.Thread(target=self.write_until_told, daemon=True)
        writing.start()
        self.addCleanup(self.is_over.set)

        def restart_in_turn():
            self.admin("rollout", "restart", "statefulset/m31")

        def wipe_the_first():
            pod = self.running_pods()[0]
            volume = self.node.volume(self.namespace, "home-m31-0")
            wiped = volume.rename(f"{volume}-{pod.about['uid']}")
            kill(pod)
            shutil.rmtree(wiped)

        def lose_all():
            kill(*self.running_pods())

        def kill(*pods):
            for pod in pods:
                self.plane.request("DELETE", pod.path)
            for pod in pods:
                pod.signal(signal.SIGKILL)
            poll(lambda: not any(pod.prefix for pod in pods))

        for number, harm in enumerate((restart_in_turn, wipe_the_first,
                                       lose_all)):
            self.await_more_writes()
            harm()
            self.await_rollout()
            self.assertEqual(
                self.shared(1, "kept += 1; print(kept)", *durable),
                f"{42 + number}\n")
        self.await_more_writes()
        self.is_over.set()
        writing.join(60 * shell.PATIENCE)
        stored = self.shared(0, SPACE + 'fs.space("n") | map(.n)').split()
        self.assertEqual(set(self.acknowledged) - set(map(int, stored)), set())
        self.assertEqual(self.shared(0, 'len(fs.read("/large"))'), "3000001\n")
        status = self.on(2, "m31d", "store", "status")
        self.assertEqual(status.count("ready"), 3, status)

    def test_five_members_shrink_to_three_and_grow_again(self):
        self.install()
        for _ in range(2):
            self.admin("scale", "statefulset/m31", "--replicas=5")
            self.await_rollout(5)
            self.shared(4, 'for i in 0..9:'
                        ' fs.write("/f\\(i)", "x".repeat(1000000))')
            for number in 4, 3:
                self.on(number, "m31d", "leave")
            self.admin("scale", "statefulset/m31", "--replicas=3")
            self.await_rollout()
            self.assertEqual(len(self.on(0, "m31d", "status").splitlines()), 4)
            self.assertEqual(
                self.shared(0, 'fs.list("/f*") | map(p => len(fs.read(p)))'
                            ' | sum'), "9000000\n")


if __name__ == "__main__":
    control_plane.machines.isolate()
    unittest.main()
