"""What the tests of durable sessions share: their programs, and a test case
with one agent."""
import contextlib
import os
import signal
import subprocess
import threading

import agents
import mirror
import shell

# Six fibrils send random numbers through a channel to two that store them.
# Only a consistent checkpoint keeps all three tallies equal. The senders
# stop halfway until the file `gate` exists.
PIPELINE = """
fs.addSpace({key: "tally", value: {count: Int, sum: Int}})
fn note(tally: String, n: Int):
  fs.invoke({tally, count: Int.incr, sum: Int.incr(n)})
fn produce(out: Sender[Int], count: Int, gate: String) -> Int:
  total = 0
  for i in 0..count:
    while i == count // 2 and not host.exists(gate): sys.sleep(5ms)
    n = random.int(0, 1000000)
    note("sent", n)
    out.send(n)
    total += n
  total
fn consume(numbers: Receiver[Int]):
  for n in numbers: note("received", n)
fn run(count: Int, gate: String):
  out, numbers = chan(Int)
  consumers = [spawn consume(numbers) for _ in 0..2]
  total = sys.gather([spawn produce(out, count, gate) for _ in 0..6]) | sum
  out.close()
  sys.gather(consumers)
  tallies = fs.space("tally") | map(r => (r.count, r.sum)) | list
  print(tallies == [(6 * count, total), (6 * count, total)])
"""


class HeldMirror(mirror.Mirror):
    """Holds back the second half of its books until it is opened."""

    def __init__(self, books, **options):
        super().__init__(books, **options)
        self.is_open = threading.Event()

    def zip_of(self, index):
        if index >= len(self.books) // 2:
            self.is_open.wait()
        return super().zip_of(index)


class Gate:
    """A file whose first reader waits. The `with` block begins once there is
    one, and later readers find an empty file."""

    def __init__(self, path):
        self.path = path
        os.mkfifo(path)

    def open_if_awaited(self):
        with contextlib.suppress(OSError):
            return os.open(self.path, os.O_WRONLY | os.O_NONBLOCK)

    def __enter__(self):
        self.writer = agents.eventually(self.open_if_awaited, "it is read")
        os.remove(self.path)
        os.close(os.open(self.path, os.O_CREAT))

    def __exit__(self, *_):
        os.close(self.writer)


def session_processes(folder):
    """Returns the processes of the sessions whose home is below a folder."""
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        if agents.status_of(pid, "Name") != "m31d-session":
            continue
        with contextlib.suppress(OSError), \
                open(f"/proc/{pid}/environ", "rb") as file:
            if b"=" + folder.encode() in file.read():
                found.append(int(pid))
    return found


def signal_sessions(folder, number=signal.SIGKILL):
    """Returns the processes that got the signal."""
    pids = session_processes(folder)
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)
    return pids


def await_end(pids):
    agents.eventually(lambda: all(agents.status_of(pid, "State") in ("", "Z")
                                  for pid in pids), "a session's process ends")


class DurableTest(agents.AgentTest):
    def setUp(self):
        super().setUp()
        self.addCleanup(signal_sessions, self.folder)

    def start_agent(self, prefix=(), **environment):
        self.own_agent = self.agent(
            "--local", "1", "--cores", "1",
            prefix=("env", "-C", self.folder, *prefix), **environment)

    def arguments(self, code, name="work"):
        return "--attach", name, "--durable", "-c", code

    def cell(self, code, name="work"):
        return self.run_shell(*self.arguments(code, name))

    def output(self, code, name="work"):
        return self.assert_ok(self.cell(code, name)).text.strip()

    def stored(self, code):
        """Asks another shell, which sees only what has been committed."""
        return self.code(code).text.strip()

    def kill_session(self):
        await_end(agents.eventually(lambda: signal_sessions(self.folder),
                                    "the session has a process"))

    def reboot(self, number=signal.SIGKILL):
        self.own_agent.kill()
        await_end(signal_sessions(self.folder, number))
        self.start_agent()

    def use_other_build(self):
        self.own_agent.kill()
        await_end(signal_sessions(self.folder))
        self.own_agent = self.agent(
            prefix=("sh", "-c", f'shift; exec {self.other_build("m31d")} "$@"',
                    "sh"))
        other_shell = self.other_build("m31sh")

        def run(code):
            done = subprocess.run(
                [other_shell, *self.arguments(code)], env=self.environment,
                stdin=subprocess.DEVNULL, capture_output=True, check=False,
                timeout=60 * shell.PATIENCE)
            return shell.Done(done.returncode, done.stdout, done.stderr)

        return run

    def finish(self, process):
        out, err = process.communicate(timeout=120 * shell.PATIENCE)
        self.assertEqual(process.returncode, 0, err)
        return out.decode(), err.decode()
