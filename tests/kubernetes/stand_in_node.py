"""Stands in for a kubelet. A pod is its first container's command, in
namespaces of its own, with its volumes, an address and a name in /etc/hosts.

It has no images or limits. The image `m31` has this build on its PATH, the
image `missing` cannot be pulled, and any other is this machine without M31.
"""
import base64
import contextlib
import itertools
import json
import os
import re
import shlex
import signal
import subprocess
import threading

import control_plane
from control_plane import agents, machines, shell
from exec_server import API_SERVER_OPTION, in_background, serve_exec

NUMBERS = itertools.count()
PULL_ERROR = {"reason": "ErrImagePull",
              "message": 'failed to pull image "missing": not found'}


class Pod:
    def __init__(self, node, item):
        self.node, self.about, self.spec = node, item["metadata"], item["spec"]
        self.container = self.spec["containers"][0]
        self.path = "/api/v1/namespaces/{namespace}/pods/{name}".format(
            **self.about)
        self.address = f"10.31.0.{next(NUMBERS) % 250 + 1}"
        self.folder = node.plane.folder / self.about["uid"]
        self.folder.mkdir()
        self.pid = self.prefix = self.reported = None
        self.reason, self.is_deleted = "Error", threading.Event()
        self.variables = {
            "PATH": "/mnt/m31:" * (self.container["image"] == "m31")
            + "/usr/bin:/bin"}
        for each in self.container.get("env", []):
            self.variables[each["name"]] = self.value_of(each)

    def value_of(self, variable):
        source = variable.get("valueFrom", {})
        if "fieldRef" in source:
            field = source["fieldRef"]["fieldPath"].split(".")[1]
            return self.about.get(field, "")
        if "resourceFieldRef" in source:
            return self.container["resources"]["requests"]["cpu"]
        return variable.get("value", "")

    def folder_of(self, name):
        volume, = (each for each in self.spec["volumes"]
                   if each["name"] == name)
        claim = volume.get("persistentVolumeClaim")
        folder = (self.node.volume(self.about["namespace"], claim["claimName"])
                  if claim else self.folder / name)
        folder.mkdir(exist_ok=True)
        if "secret" in volume:
            path = self.path.rpartition("pods")[0] + "secrets/"
            secret = self.node.plane.request(
                "GET", path + volume["secret"]["secretName"])
            for key, value in json.loads(secret)["data"].items():
                (folder / key).write_bytes(base64.b64decode(value))
        return folder

    def setup_script(self):
        """The volumes may hide their own sources, so those go to /mnt."""
        mounts = self.container.get("volumeMounts", [])
        sources = {"m31": shell.BUILD_DIR} | {
            f"v{i}": self.folder_of(each["name"])
            for i, each in enumerate(mounts)}
        return "\n".join([
            f"read -r go; hostname {self.about['name']}",
            "ip link set lo up; ip link set eth0 up",
            f"ip address add {self.address}/24 dev eth0",
            f"mount --bind {self.node.hosts} /etc/hosts",
            "mount -t tmpfs none /mnt",
            *(f"mkdir /mnt/{name}; mount --bind {shlex.quote(str(source))}"
              f" /mnt/{name}" for name, source in sources.items()),
            "mount -t tmpfs none /var/lib; mount -t tmpfs none /run",
            *(f"mkdir -p {each['mountPath']};"
              f" mount --bind /mnt/v{i} {each['mountPath']}"
              for i, each in enumerate(mounts)),
            f"cd {self.container['workingDir']}; echo started",
            'exec "$@" >&2'])

    def report(self, phase, state, is_ready=False):
        status = {
            "phase": phase, "podIP": self.address,
            "conditions": [{"type": "PodScheduled", "status": "True"},
                           {"type": "Ready", "status": str(is_ready)}],
            "containerStatuses": [{
                "name": self.container["name"], "imageID": "",
                "image": self.container["image"], "ready": is_ready,
                "restartCount": 0, "state": state}]}
        if status != self.reported and self.node.plane.request(
                "PATCH", self.path + "/status", {"status": status}):
            self.reported = status

    def start(self):
        as_user = ["unshare", "--map-user=1000", "--map-group=1000", "env",
                   "-i", *map("=".join, self.variables.items())]
        words = [re.sub(r"\$\((\w+)\)", lambda name: self.variables[name[1]],
                        word) for word in
                 self.container["command"] + self.container.get("args", [])]
        with open(self.folder / "log", "a") as log:
            process = subprocess.Popen(
                ["unshare", "--net", "--uts", "--pid", "--mount-proc",
                 "--kill-child", "sh", "-ec", self.setup_script(), "sh",
                 *as_user, *words], stdin=subprocess.PIPE,
                stdout=subprocess.PIPE, stderr=log)
        self.pid, = agents.eventually(lambda: agents.children_of(process.pid))
        machines.sh(f"ip link add name v{self.pid} type veth peer name eth0"
                    f" netns {self.pid}; ip link set v{self.pid} master lan"
                    " up")
        with process.stdin, process.stdout:
            process.stdin.write(b"\n")
            process.stdin.flush()
            process.stdout.readline()
        self.prefix = ["nsenter", "--target", str(self.pid), "--net", "--uts",
                       "--mount", "--pid",
                       f"--wdns={self.container['workingDir']}", *as_user]
        return process

    def execute(self, *command):
        """Returns None if the container has ended, as it can at any time."""
        prefix = self.prefix
        return prefix and subprocess.run(
            [*prefix, *command], capture_output=True, text=True,
            stdin=subprocess.DEVNULL, check=False)

    def is_ready(self):
        probe = self.container.get("readinessProbe")
        if not probe:
            return True
        result = self.execute(*probe["exec"]["command"])
        return result is not None and result.returncode == 0

    def signal(self, number):
        with contextlib.suppress(ProcessLookupError, TypeError):
            os.kill(self.pid, number)

    def exceed_memory(self):
        self.reason = "OOMKilled"
        self.signal(signal.SIGKILL)

    def run_container(self):
        process = self.start()
        pause_s = 1 if "readinessProbe" in self.container else 0.1
        while process.poll() is None:
            self.report("Running", {"running": {}}, self.is_ready())
            if self.is_deleted.wait(pause_s):
                self.signal(signal.SIGTERM)
                with contextlib.suppress(subprocess.TimeoutExpired):
                    process.wait(self.spec["terminationGracePeriodSeconds"])
                self.signal(signal.SIGKILL)
                process.wait()
        self.prefix = None
        return process.returncode if process.returncode >= 0 else 137

    def run(self):
        if self.container["image"] == "missing":
            self.report("Pending", {"waiting": PULL_ERROR})
            self.is_deleted.wait()
            code = 137
        else:
            code = self.run_container()
        while self.spec["restartPolicy"] == "Always" \
                and not self.is_deleted.wait(1):
            code = self.run_container()
        while not self.node.is_ending and self.about["uid"] in self.node.known:
            self.report("Failed" if code else "Succeeded", {
                "running": None, "waiting": None,
                "terminated": {"exitCode": code, "reason": self.reason}})
            if self.is_deleted.is_set():
                self.node.plane.request("DELETE", self.path, {
                    "gracePeriodSeconds": 0,
                    "preconditions": {"uid": self.about["uid"]}})
            shell.let_time_pass(0.2)


class Node:
    def __init__(self, plane):
        self.plane, self.is_ending = plane, False
        self.pods, self.known = {}, set()
        self.hosts = plane.folder / "hosts"
        self.hosts.write_text("127.0.0.1 localhost\n")
        self.server = serve_exec(
            plane.folder, lambda *key: self.pods[key].prefix)
        plane.request("POST", "/api/v1/nodes", {
            "metadata": {"name": "stand-in"},
            "status": {
                "capacity": {"cpu": "32", "memory": "64Gi", "pods": "110"},
                "addresses": [{"type": "Hostname", "address": "localhost"}],
                "daemonEndpoints": {"kubeletEndpoint": {"Port": 10250}},
                "conditions": [{"type": "Ready", "status": "True"}]}})
        self.follower = in_background(self.follow)

    def volume(self, namespace, claim):
        return self.plane.folder / f"volume-{namespace}-{claim}"

    def publish_names(self):
        # The file is mounted, so it has to be rewritten in place.
        with open(self.hosts, "r+") as hosts:
            hosts.write("".join(
                f"{pod.address} {name}.{pod.spec['subdomain']}.{space}.svc\n"
                for (space, name), pod in self.pods.items()
                if "subdomain" in pod.spec).ljust(4096, "\n"))

    def follow(self):
        while not self.is_ending:
            shell.let_time_pass(0.2)
            items = self.plane.items(
                "/api/v1/pods?fieldSelector=spec.nodeName%3Dstand-in")
            if items is None:
                continue
            self.known = {item["metadata"]["uid"] for item in items}
            for pod in self.pods.values():
                if pod.about["uid"] not in self.known:
                    pod.is_deleted.set()
            for item in items:
                self.take(item)

    def take(self, item):
        about = item["metadata"]
        key = about["namespace"], about["name"]
        if key not in self.pods or self.pods[key].about["uid"] != about["uid"]:
            self.pods[key] = Pod(self, item)
            self.publish_names()
            in_background(self.pods[key].run)
        if "deletionTimestamp" in about:
            self.pods[key].is_deleted.set()

    def end(self):
        self.is_ending = True
        self.follower.join()
        for pod in self.pods.values():
            pod.is_deleted.set()
            pod.signal(signal.SIGKILL)
        agents.eventually(
            lambda: not any(pod.prefix for pod in self.pods.values()))
        self.server.shutdown()
        self.server.server_close()


@control_plane.needs_kubernetes
class StandInTest(control_plane.ClusterTest):
    @classmethod
    def setUpClass(cls):
        cls.plane = control_plane.ControlPlane(API_SERVER_OPTION)
        cls.addClassCleanup(cls.plane.end)
        cls.node = Node(cls.plane)
        cls.addClassCleanup(cls.node.end)

    def running_pods(self):
        """Returns those of this test, in the order of their names."""
        return [pod for (space, _), pod in sorted(list(self.node.pods.items()))
                if space == self.namespace and pod.prefix
                and not pod.is_deleted.is_set()]

    def await_pods(self, count):
        control_plane.poll(lambda: len(self.running_pods()) == count,
                           lambda: self.admin("get", "pods"))
        return self.running_pods()

    def delete(self, *pods):
        for pod in pods:
            self.assertTrue(self.plane.request("DELETE", pod.path))
        agents.eventually(lambda: not any(pod.prefix for pod in pods))
