"""Members that keep the blocks of a shared store, on machines made of
namespaces, and what a test can see of those blocks."""
import json
import re

import agents
import machines
import seeds
import shared_store
import shell

BLOCK_BYTES = 64 * 262_120
LONG_GRACE_S = 600
WHERE = """for path in fs.list(%s):
  for block in fs.where(path): print(path, block.nodes)"""
DIFFERING = """files = host.list("corpus/*")
print([f for f in files if fs.readBytes(f) != host.readBytes(f)])"""


def shared(code):
    return "m31sh", "--store", "shared", "-c", code


def store(*words):
    return "m31sh", "store", *words, "--store", "shared"


class Holder(machines.Machine):
    """A member whose agent waits for `grace_s` in place of ten minutes."""

    def __init__(self, test, name, grace_s):
        super().__init__(test, name)
        self.prefix.append(f"M31_STORE_GRACE={grace_s}")
        self.blocks = self.home / ".local/share/m31/shared" / name / "blocks"

    def block_files(self):
        """Returns the whole blocks on this member's disk."""
        try:
            return sorted(path for path in self.blocks.glob("*/*-*-*")
                          if path.parent.name != "incoming")
        except FileNotFoundError:  # A folder was removed meanwhile.
            return self.block_files()

    def throttle(self):
        """Slows down what this machine sends, so that copying can be seen."""
        machines.sh("tc qdisc add dev eth0 root tbf rate 24mbit burst 64kb"
                    " latency 50ms", self.as_root)

    def unthrottle(self):
        machines.sh("tc qdisc del dev eth0 root", self.as_root)

    def make_file(self, path, size):
        """Writes a local file of random bytes, and returns its path."""
        file = self.home / path
        file.parent.mkdir(exist_ok=True)
        file.write_bytes(seeds.generator(path, size).randbytes(size))
        return file

    def store_files(self, pattern="corpus/*", options=""):
        status, _, err = self.run(
            *shared(f'fs.import(files("{pattern}"){options})'))
        self.test.assertEqual((status, err), (0, ""))

    def holders(self, pattern="/**"):
        """Returns the list of the holders of each block."""
        lines = self.output(*shared(WHERE % json.dumps(pattern))).splitlines()
        return [json.loads(line.partition(" ")[2]) for line in lines]

    def assert_reads_corpus(self):
        self.test.assertEqual(self.output(*shared(DIFFERING)), "[]")

    def status(self):
        return "".join(self.run("m31d", "store", "status")[1:])

    def readiness(self):
        return self.run("m31d", "status", "--ready")

    def await_status(self, pattern):
        return poll(self.status, lambda said: re.search(pattern, said),
                    pattern)

    def await_health(self):
        """Waits until the status shows neither a problem nor any copying."""
        poll(lambda: self.run("m31d", "store", "status"),
             lambda done: done[0] == 0 and "being copied" not in done[1],
             "a healthy store")


class HolderTest(agents.AgentTest):
    def create(self, grace_s, **options_by_name):
        """Starts members with these options, and returns them."""
        self.grace_s, self.members = grace_s, {}
        first, *others = [self.add(name, *options.split())
                          for name, options in options_by_name.items()]
        first.output("m31d", "store", "init")
        shared_store.await_replicas(
            lambda: first.run("m31d", "store", "status")[1], 3,
            len(others) > 2)
        return first, *others

    def add(self, name, *options):
        member = Holder(self, name, self.grace_s)
        options = ("--listen", "0.0.0.0", *options)
        if self.members:
            member.join(next(iter(self.members.values())), *options)
        else:
            member.start_agent(*options)
        self.members[name] = member
        return member


def flip_a_byte(path, offset=1000):
    with open(path, "r+b") as file:
        file.seek(offset)
        byte = file.read(1)[0]
        file.seek(offset)
        file.write(bytes([byte ^ 1]))


def poll(look, is_wanted, what):
    """Repeats a look that starts a process, until it sees what is wanted."""
    seen = None

    def has_come():
        nonlocal seen
        seen = look()
        return is_wanted(seen) or shell.let_time_pass(0.1)
    agents.eventually(has_come, lambda: f"{what}, but it is\n{seen}")
    return seen
