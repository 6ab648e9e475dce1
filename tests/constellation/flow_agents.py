"""What the tests of flows on agents share."""
import contextlib
import os
import re
import socket
import threading

import agents
import shell


def traffic(trace):
    """Returns which agents have read files by themselves, and which were
    sent blocks, as --trace=nodes reports it."""
    lines = "".join(re.findall(r"^nodes: in a flow, .*\n", trace, re.M))
    return (set(re.findall(r"(\S+) read [^,]* itself", lines)),
            set(re.findall(r"(\S+) was sent", lines)))


def bytes_that_agents(verbs, trace):
    """Adds up the sizes after these verbs in the report of --trace=nodes."""
    units = {"B": 1, "kB": 1e3, "MB": 1e6, "GB": 1e9}
    return sum(float(number) * units[unit] for number, unit
               in re.findall(rf" (?:{verbs}) ([\d.]+) (\w?B)", trace))


def mappers_of(agent):
    return [pid for name in ("m31d-splits", "m31d-blocks")
            for pid in agents.children_named(agent.pid, name)]


class FlowAgentTest(agents.AgentTest):
    def local(self, name, cores=1, **options):
        """Starts an agent of this user, which therefore allows logins."""
        return self.agent("--name", name, "--cores", str(cores), **options)

    def without_login(self, name, cores=1):
        """Starts an agent that admits the shell's key only to compute."""
        if shell.cached("SANITIZE") == "thread":
            self.skipTest("ThreadSanitizer cannot see the locks of libzmq")
        own = {"XDG_STATE_HOME": self.path(name + "-state"),
               "XDG_RUNTIME_DIR": self.path(name + "-run")}
        os.mkdir(own["XDG_RUNTIME_DIR"], 0o700)
        self.m31d("admit", self.m31d("key").stdout[:64], **own)
        return self.agent("--name", name, "--cores", str(cores), "--listen",
                          "127.0.0.1:0", **own)

    def tapped(self, name, seconds_per_megabyte=0):
        """Starts a local agent behind a relay. Returns a bytearray, to which
        everything that the shell sends to it is added."""
        hidden = self.path(name + "-run")
        os.mkdir(hidden, 0o700)
        self.local(name, XDG_RUNTIME_DIR=hidden)
        (socket_name,) = [each for each in os.listdir(hidden + "/m31")
                          if each.endswith(".socket")]
        os.makedirs(self.path("m31"), 0o700, exist_ok=True)
        listener = socket.create_server(self.path("m31/" + socket_name),
                                        family=socket.AF_UNIX)
        self.addCleanup(listener.close)
        self.addCleanup(listener.shutdown, socket.SHUT_RDWR)
        sent = bytearray()

        def copy(source, target, kept):
            with contextlib.suppress(OSError):
                while data := source.recv(1 << 16):
                    if kept is not None:
                        kept += data
                        shell.let_time_pass(
                            seconds_per_megabyte * len(data) / 1e6)
                    target.sendall(data)
            with contextlib.suppress(OSError):
                target.shutdown(socket.SHUT_RDWR)

        def relay():
            with contextlib.ExitStack() as stack, contextlib.suppress(OSError):
                while True:
                    near = stack.enter_context(listener.accept()[0])
                    far = stack.enter_context(socket.socket(socket.AF_UNIX))
                    far.connect(f"{hidden}/m31/{socket_name}")
                    for ends in ((near, far, sent), (far, near, None)):
                        threading.Thread(target=copy, args=ends).start()

        threading.Thread(target=relay).start()
        return sent
