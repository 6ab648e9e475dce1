"""Network namespaces that are connected by links of 1 Gbit/s.

They belong to a user namespace of their own, so the benchmark needs no
privileges and does not change the network of the host.
"""
import contextlib
import os
import subprocess

SHAPE = "tc qdisc add dev {} root tbf rate 1gbit burst 256kb latency 20ms"
UNSHARE = ("unshare", "--map-root-user", "--net")
ENVIRONMENT = {"PATH": os.environ["PATH"] + ":/usr/sbin:/sbin"}
SHAPE_LOOPBACK = "ip link set lo up mtu 1500; " + SHAPE.format("lo")


def on_shaped_loopback(*command):
    """Returns a command line that runs the command in a new namespace, whose
    loopback interface has the rate and the MTU of the other links."""
    return ["env", f"PATH={ENVIRONMENT['PATH']}", *UNSHARE, "sh", "-ec",
            SHAPE_LOOPBACK + '; exec "$@"', "sh", *command]


def obstacle():
    """Returns why this machine cannot make the network, or None if it can."""
    tried = subprocess.run(
        on_shaped_loopback("sh", "-ec", "ip link add name lan type bridge;"
                           " ip link add name one type veth peer name two"),
        capture_output=True, text=True)
    if tried.returncode == 0:
        return None
    return tried.stderr.strip() or f"exit status {tried.returncode}"


def entering(pid):
    return ["nsenter", "--target", str(pid), "--user", "--net",
            "--preserve-credentials"]


def configure(pid, script):
    subprocess.run([*entering(pid), "sh", "-ec", script], check=True,
                   env=ENVIRONMENT)


class Network(contextlib.ExitStack):
    """A bridge with one namespace for each host. Every link is shaped in
    both directions."""

    def __init__(self):
        super().__init__()
        self.pids, self.addresses = {}, {}
        self.bridge = self.new_namespace(*UNSHARE)
        configure(self.bridge,
                  "ip link add name lan type bridge; ip link set lan up")

    def new_namespace(self, *command):
        """Returns the id of a process that keeps the namespace alive until
        its input is closed."""
        keeper = self.enter_context(subprocess.Popen(
            [*command, "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE,
            stdout=subprocess.PIPE))
        keeper.stdout.readline()
        return keeper.pid

    def add_host(self, name):
        pid = self.new_namespace(*entering(self.bridge), "unshare", "--net")
        self.pids[name] = pid
        self.addresses[name] = f"10.31.0.{len(self.pids)}"
        configure(self.bridge,
                  f"ip link add name v{pid} type veth peer name eth0"
                  f" netns {pid}; ip link set v{pid} master lan up; "
                  + SHAPE.format(f"v{pid}"))
        configure(pid, "ip link set lo up; ip link set eth0 up; ip address add"
                       f" {self.addresses[name]}/24 dev eth0; "
                  + SHAPE.format("eth0"))

    def prefix(self, name):
        """Returns the words that make a command run on the host."""
        return entering(self.pids[name])

    def bytes_sent(self, name):
        with open(f"/proc/{self.pids[name]}/net/dev") as file:
            row, = (line for line in file if "eth0:" in line)
        return int(row.split(":")[1].split()[8])
