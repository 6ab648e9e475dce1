#!/usr/bin/python3
"""The tables of machines and links agree with the system, and `m31sh top`
shows a constellation."""
import contextlib
import json
import os
import pathlib
import queue
import re
import signal
import socket
import threading
import time
import unittest

import agents
import machines
import shell
from shell import eventually

MIB = 1 << 20
REPORTED = """while sys.machines() | any(m => m.age == None): sys.sleep(10ms)
"""
MACHINES = REPORTED + "sys.machines() | map(m => {...m, age: None})"
CRUNCH = """fn crunch() -> Int:
  total = 0
  while total >= 0:
    for i in 0..5_000_000: total = (total + i) % 1000003
    sys.sleep(1ms)
  total
sys.gather([spawn crunch() for _ in 0..6])"""


def proc_field(file, name):
    text = pathlib.Path("/proc", file).read_text()
    found = re.search(rf"^{name}\s*: *(.*)", text, re.M)
    return found and found[1]


def meminfo_bytes(name):
    return 1024 * int(proc_field("meminfo", name).split()[0])


def in_mounts(script):
    """Returns a prefix that runs a command after these mounts."""
    return ["unshare", "--mount", "sh", "-ec", script + '; exec "$@"', "sh"]


# Hides the limits of the container in which the test may run.
WITHOUT_GROUPS = in_mounts("mount -t tmpfs none /sys/fs/cgroup")


class DelayingRelay:
    """Forwards one connection, and holds back all bytes for a time."""

    def __init__(self, test, target, delay_s):
        self.target, self.delay_s = target, delay_s
        self.listener = test.enterContext(
            socket.create_server(("10.31.0.254", 0)))
        self.address = "%s:%d" % self.listener.getsockname()
        self.in_thread(self.accept)

    def in_thread(self, function, *arguments):
        def until_closed():
            with contextlib.suppress(OSError):
                function(*arguments)
        threading.Thread(target=until_closed, daemon=True).start()

    def accept(self):
        ends = self.listener.accept()[0], socket.create_connection(self.target)
        for source, sink in (ends, ends[::-1]):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            held = queue.Queue()
            self.in_thread(self.read, source, held)
            self.in_thread(self.write, held, sink)

    def read(self, source, held):
        with source:
            while data := source.recv(1 << 16):
                held.put((time.monotonic() + self.delay_s, data))

    def write(self, held, sink):
        while True:
            due, data = held.get()
            shell.let_time_pass(max(0, due - time.monotonic()))
            sink.sendall(data)


class WatchingTest(agents.AgentTest):
    def local_agent(self, name, *arguments, prefix=()):
        return self.agent("--local", "1", "--name", name, *arguments,
                          prefix=prefix)

    def value(self, code):
        done = self.run_shell("--connect", "local", "--json", "-c", code)
        return json.loads(self.assert_ok(done).text)

    def rows(self):
        return {row["name"]: row for row in self.value(MACHINES)}

    def shows(self, read, pattern):
        return eventually(lambda: re.search(pattern, read(), re.M), read)


class Machines(WatchingTest):
    def test_the_rows_agree_with_proc_and_with_the_affinity(self):
        usable = os.sched_getaffinity(0)
        self.local_agent("all", "--label", "gpu,ssd", prefix=WITHOUT_GROUPS)
        self.local_agent("one", prefix=["taskset", "-c", str(min(usable))])
        rows = self.rows()
        self.assertEqual(set(rows), {"here", "all", "one"})
        row = rows["all"]
        self.assertEqual((row["state"], row["labels"]),
                         ("ready", ["gpu", "ssd"]))
        self.assertEqual(row["cpu"], proc_field("cpuinfo", "model name"))
        self.assertEqual(row["threads"], len(usable))
        self.assertIn(row["cores"], range(1, len(usable) + 1))
        self.assertEqual(row["memory"], meminfo_bytes("MemTotal"))
        self.assertIn(row["free"], range(1, row["memory"]))
        self.assertEqual((rows["one"]["cores"], rows["one"]["threads"]),
                         (1, 1))

    def test_free_memory_and_load_follow_proc(self):
        meminfo = "MemTotal: 8388608 kB\nMemAvailable: %d kB\n"
        self.write("meminfo", meminfo % 4194304)
        self.write("loadavg", "3.07 2.00 1.00 1/100 1\n")
        self.local_agent("big", prefix=[*WITHOUT_GROUPS, *in_mounts(
            f"cd {self.folder}; mount --bind meminfo /proc/meminfo;"
            " mount --bind loadavg /proc/loadavg")])
        row = self.rows()["big"]
        self.assertEqual((row["memory"], row["free"], row["load"]),
                         (8192 * MIB, 4096 * MIB, 3.07))
        watcher = self.start("--connect", "local", "-c", REPORTED + """
print("reported")
while sys.machines()[1].free != 2048 * 1024 * 1024: sys.sleep(10ms)""")
        watcher.stdout.readline()
        self.write("meminfo", meminfo % 2097152)
        self.assertEqual(watcher.wait(30 * shell.PATIENCE), 0)

    def test_the_quota_of_a_real_control_group_counts(self):
        own = re.search(r"^\d+:cpu(?:,cpuacct)?:(.*)",
                        pathlib.Path("/proc/self/cgroup").read_text(), re.M)
        parent = own and "/sys/fs/cgroup/cpu" + own[1]
        if not parent or not os.access(parent, os.W_OK):
            self.skipTest("this user cannot create a group of version 1")
        group = pathlib.Path(parent, os.path.basename(self.folder))
        group.mkdir()
        self.addCleanup(group.rmdir)
        self.addCleanup(eventually,
                        lambda: not (group / "cgroup.procs").read_text())
        (group / "cpu.cfs_quota_us").write_text("80000")
        self.local_agent("box", prefix=[
            "sh", "-ec", f'echo 0 > {group}/cgroup.procs; exec "$@"', "sh"])
        row = self.rows()["box"]
        self.assertEqual((row["cores"], row["threads"]), (1, 1))

    def test_the_limits_in_the_files_of_a_control_group_count(self):
        files = {"memory.max": 2048 * MIB, "memory.current": 512 * MIB,
                 "cpu.max": "50000 100000",
                 "memory/memory.limit_in_bytes": 2048 * MIB,
                 "memory/memory.usage_in_bytes": 512 * MIB,
                 "cpu/cpu.cfs_quota_us": 50000,
                 "cpu/cpu.cfs_period_us": 100000}
        for name, value in files.items():
            path = pathlib.Path(self.path("groups"), name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(f"{value}\n")
        self.local_agent("box", prefix=in_mounts(
            f"mount --bind {self.path('groups')} /sys/fs/cgroup"))
        row = self.rows()["box"]
        self.assertEqual(
            (row["cores"], row["threads"], row["memory"], row["free"]),
            (1, 1, 2048 * MIB, min(1536 * MIB, row["free"])))

    def test_a_probe_measures_the_bandwidth(self):
        self.local_agent("big")
        before, after = self.value("""[sys.links()[0], sys.probe("big")]
          | map(l => {to: l.to, bandwidth: l.bandwidth, sent: l.sent})""")
        self.assertEqual((before["bandwidth"], after["to"]), (None, "big"))
        self.assertGreater(after["bandwidth"], 0)
        self.assertGreaterEqual(after["sent"] - before["sent"], 8 * MIB)

    def test_a_sandbox_sees_no_paths_and_cannot_probe(self):
        self.local_agent("big")
        outside, inside = self.value(REPORTED + """
fn paths(): sys.disks() | map(.path)
[paths(), sandbox({sys}).run(paths)]""")
        self.assertRegex(outside[0], "^/")
        self.assertEqual(set(inside), {""})
        for call in ('sys.probe("big")', "sys.top()"):
            self.assert_fails(self.run_shell(
                "--connect", "local", "-c",
                f"sandbox({{sys}}).run(() => {call})"), "Denied")

    def test_top_reports_a_stopped_session(self):
        script = self.start(self.write("idle.m31", "sys.sleep(1h)"))

        def frame():
            return self.run_shell("top", "idle.m31").text

        self.shows(frame, r"^main +1 .* sys\.sleep")
        script.send_signal(signal.SIGSTOP)
        eventually(lambda: agents.status_of(script.pid, "State") == "T")
        self.assert_fails(self.run_shell("top"), "does not answer")
        script.send_signal(signal.SIGCONT)
        self.shows(frame, r"^main +1 ")

    def test_top_names_the_slow_node(self):
        self.local_agent("big", "--cores", "1")
        slow = self.local_agent("old", "--cores", "1")
        script = self.start("--connect", "local", "--place", "agents", "-c",
                            CRUNCH)

        def signal_turns(number):
            for pid in agents.children_of(slow.pid):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, number)

        def frame_after_a_stop():
            signal_turns(signal.SIGSTOP)
            shell.let_time_pass(0.3)
            text = self.run_shell("top", str(script.pid)).text
            signal_turns(signal.SIGCONT)
            shell.let_time_pass(0.03)
            return text

        self.shows(frame_after_a_stop, r"^old is slow: its turns get \d+ %")


class Network(WatchingTest):
    def setUp(self):
        super().setUp()
        self.big = machines.Machine(self, "big").start_agent("--label", "gpu")
        self.laptop = machines.Machine(self, "laptop").join_as_shell(
            self.big, "--login")

    def value(self, code, connect="big"):
        return json.loads(self.laptop.output(
            "m31sh", "--connect", connect, "--json", "-c", code))

    def test_each_machine_has_its_rows(self):
        old = machines.Machine(self, "old").join(self.big)
        eventually(lambda: set(self.rows()) == {"here", "big", "old"})
        rows = self.rows()
        self.assertEqual((rows["big"]["labels"], rows["old"]["labels"]),
                         (["gpu"], []))
        for row in rows.values():
            self.assertEqual(row["cpu"], proc_field("cpuinfo", "model name"))
            self.assertIn(row["memory"],
                          range(1, meminfo_bytes("MemTotal") + 1))
        space = os.statvfs(self.folder)
        self.assertEqual(
            {disk["node"]: (disk["path"], disk["size"])
             for disk in self.value(REPORTED + "sys.disks()")},
            {name: (str(machine.home), space.f_blocks * space.f_frsize)
             for name, machine in (("here", self.laptop), ("big", self.big),
                                   ("old", old))})
        self.assertCountEqual(
            self.value("sys.links() | map(l => [l.from, l.to, l.state])"),
            [["here", "big", "ready"], ["here", "old", "ready"]])

    def test_the_age_of_a_stopped_agent_grows(self):
        agent = self.big.agent
        code = REPORTED + """
fn age(): sys.machines()[1].age ?? 0s
print("reported")
while age() < 4s or sys.machines()[1].state == "ready": sys.sleep(10ms)
print("old")
while age() > 2s or sys.machines()[1].state != "ready": sys.sleep(10ms)
print("fresh")"""
        watcher = self.laptop.start("m31sh", "--connect", "big", "-c", code)
        self.assertEqual(watcher.stdout.readline(), "reported\n")
        os.kill(agent.pid, signal.SIGSTOP)
        self.assertEqual(watcher.stdout.readline(), "old\n")
        os.kill(agent.pid, signal.SIGCONT)
        self.assertEqual(watcher.stdout.readline(), "fresh\n")

    def test_a_delayed_link_shows_its_delay(self):
        far = machines.Machine(self, "far")
        address = far.agent_for(self.laptop).address
        port, key = re.fullmatch(r"m31://[^:/]+(?::(\d+))?/(.*)",
                                 address).groups("3131")
        relay = DelayingRelay(self, (far.ip, int(port)), 0.05)
        code = REPORTED + "toInt((sys.links()[0].roundTrip ?? 0s) / 1ms)"
        self.assertGreaterEqual(
            self.value(code, f"m31://{relay.address}/{key}"), 100)
        eventually(lambda: self.value(code, f"m31://{far.ip}:{port}/{key}")
                   < 100)

    def test_top_shows_which_shell_has_turns_on_a_machine(self):
        self.laptop.start("m31sh", "--connect", "big", "--place", "agents",
                          "-c", agents.SPIN + "(spawn spin())[1].recv()")
        guest = machines.Machine(self, "guest").join_as_shell(self.big)
        text = self.shows(
            lambda: guest.output("m31sh", "top", "--connect", "big"),
            r"^big +laptop\b.* 1$").string
        self.assertRegex(text, r"\nbig +ready +1 ")

    def test_looking_into_a_session_needs_a_login(self):
        self.addCleanup(self.big.run, "m31sh", "sessions", "--end", "work")
        self.laptop.output("m31sh", "--connect", "big", "--attach", "work",
                           "-c", "fn secret(): sys.sleep(1h)\n"
                           "worker = spawn secret()")
        top = ("m31sh", "top", "--connect", "big", "--attach")
        self.assertRegex(self.laptop.output(*top, "work"), r"\nsecret +1 ")
        self.assertIn("no session is called other",
                      self.laptop.complaint(*top, "other"))
        guest = machines.Machine(self, "guest").join_as_shell(self.big)
        status, out, err = guest.run(*top, "work")
        self.assertEqual((status, out), (1, ""))
        self.assertIn("login", err)


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
