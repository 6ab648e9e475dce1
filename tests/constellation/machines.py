"""Machines made of namespaces, on a network of the test's own. Each has its
host name, address, uptime and home, and may have an ssh server.

Nothing is skipped where namespaces are missing: the test fails.
"""
import os
import pathlib
import subprocess
import sys

import agents
import shell

# `./m31 test ci` unpacks Debian's packages of servers here.
SERVERS = pathlib.Path(shell.SOURCE_DIR, "build", "servers")


def sshd_command(host_key, *options):
    settings = ("StrictModes no", "PidFile none", "PasswordAuthentication no",
                "Subsystem sftp internal-sftp", *options)
    return [SERVERS / "usr/sbin/sshd", "-D", "-f", "/dev/null", "-h", host_key,
            *(word for each in settings for word in ("-o", each))]


def isolate():
    """Starts this test anew in namespaces, with which all it made ends."""
    if "M31_TEST_ISOLATED" not in os.environ:
        os.environ["M31_TEST_ISOLATED"] = "1"
        os.environ["PATH"] += ":/usr/sbin:/sbin"
        os.execvp("unshare", [
            "unshare", "--map-root-user", "--net", "--pid", "--mount-proc",
            "--kill-child", "sh", "-c", '"$@"; exit', "sh", sys.executable,
            *sys.argv])
    sh("ip link set lo up; ip link add name lan type bridge;"
       " ip link set lan up; ip address add 10.31.0.254/24 dev lan")


def sh(script, prefix=()):
    subprocess.run([*prefix, "sh", "-ec", script], check=True,
                   stdout=subprocess.DEVNULL)


class Machine:
    count = 0

    def __init__(self, test, name):
        Machine.count += 1
        self.test, self.name = test, name
        self.ip = f"10.31.0.{Machine.count}"
        self.home = pathlib.Path(test.path(name))
        for folder in (".ssh", "run"):
            (self.home / folder).mkdir(0o700, parents=True)
        (self.home / ".passwd").write_text(
            f"user:x:1000:1000::{self.home}:/bin/sh\n")
        with open(test.path("hosts"), "a") as hosts:
            hosts.write(f"{self.ip} {name}\n")
        holder = self.keep(subprocess.Popen(
            ["unshare", "--net", "--uts", "--mount", "--time", "--kill-child",
             "--monotonic", str(100_000 * Machine.count), "sh", "-c",
             "echo $$; exec sleep inf"], stdout=subprocess.PIPE, text=True))
        pid = holder.stdout.readline().strip()
        self.as_root = ["nsenter", "--target", pid, "--net", "--uts",
                        "--mount", "--time", f"--wdns={self.home}"]
        self.prefix = [
            *self.as_root, "unshare", "--map-user=1000", "--map-group=1000",
            "env", "-i", f"HOME={self.home}", "LANG=C.UTF-8",
            f"XDG_RUNTIME_DIR={self.home}/run",
            f"PATH={shell.BUILD_DIR}:/usr/bin:/usr/sbin"]
        sh(f"ip link add name v{pid} type veth peer name eth0 netns {pid};"
           f" ip link set v{pid} master lan up")
        sh(f"hostname {name}; ip link set lo up; ip link set eth0 up;"
           f" ip address add {self.ip}/24 dev eth0;"
           " mount --bind .passwd /etc/passwd; mount -t tmpfs none /etc/ssh;"
           " mount --bind ../hosts /etc/hosts", self.as_root)

    def keep(self, process):
        self.test.addCleanup(process.__exit__, None, None, None)
        self.test.addCleanup(process.kill)
        return process

    def start(self, *command, **options):
        options = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE,
                   "stderr": subprocess.PIPE, **options}
        return self.keep(subprocess.Popen([*self.prefix, *command], text=True,
                                          **options))

    def run(self, *command):
        """(status, output, errors)"""
        process = self.start(*command)
        out, err = process.communicate(timeout=60 * shell.PATIENCE)
        return process.returncode, out, err

    def output(self, *command):
        status, out, err = self.run(*command)
        self.test.assertEqual(status, 0, err)
        return out.strip()

    def complaint(self, *command):
        status, out, err = self.run(*command)
        self.test.assertIn(status, (1, 2), out + err)
        return err

    def start_agent(self, *arguments):
        self.agent = self.test.agent("--cores", "1", *arguments,
                                     prefix=self.prefix)
        return self

    def invite(self, *arguments):
        return self.output("m31d", "invite", *arguments)

    def join(self, inviter, *arguments):
        self.start_agent("--join", inviter.invite(), *arguments)
        self.agent.await_log(f"nodes: {inviter.name} is ready")
        return self

    def join_as_shell(self, inviter, *arguments):
        self.output("m31d", "join", inviter.invite(*arguments))
        return self

    def network_bytes(self):
        counts = self.output("grep", "eth0", "/proc/net/dev").split()
        return int(counts[1]) + int(counts[9])

    def agent_for(self, client, *arguments):
        self.run("m31d", "admit", client.run("m31d", "key")[1].strip())
        return self.test.agent("--listen", "0.0.0.0", "--cores", "1",
                               *arguments, prefix=self.prefix)

    def serve_ssh(self, client, *options):
        identity = client.home / ".ssh/id_ed25519.pub"
        if not identity.exists():
            sh("ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519; umask 077;"
               " echo StrictHostKeyChecking accept-new > .ssh/config",
               client.prefix)
        sh(f"umask 077; chmod 700 .; cat {identity} > .ssh/authorized_keys;"
           " ssh-keygen -q -t ed25519 -N '' -f .ssh/host", self.prefix)
        sh("sysctl net.ipv4.ip_unprivileged_port_start=0", self.as_root)
        self.sshd = self.start(
            *sshd_command(self.home / ".ssh/host", *options),
            stderr=subprocess.DEVNULL)
        agents.eventually(lambda: client.run("ssh", self.name, "true")[0] == 0)

    def cut(self, other):
        """What this one sends to the other is lost, and nobody is told."""
        sh(f"ip neighbour replace {other.ip} lladdr 02:00:00:00:00:01"
           " dev eth0", self.as_root)

    def heal(self):
        sh("ip neighbour flush dev eth0 nud all", self.as_root)
