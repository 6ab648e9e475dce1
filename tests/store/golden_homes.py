"""A test case that unpacks the homes of agents which a release has written.

The members have saved their addresses, so a test needs its own network."""
import os
import pathlib
import re
import socket
import sys
import tarfile

TESTS = pathlib.Path(__file__).resolve().parent.parent
sys.path.append(str(TESTS / "constellation"))
import agents  # noqa: E402
import durable  # noqa: E402
import shared_store  # noqa: E402

RELEASES = TESTS / "store/golden"
HOMES = ("a", "b", "c", "fresh", "solo")


class HomesTest(durable.DurableTest):
    golden: pathlib.Path  # This folder contains the archive.
    archive = "stores.tar.xz"
    address: str  # The number of a home replaces its `{}`.

    def setUp(self):
        super().setUp()
        self.environment = {"PATH": os.environ["PATH"], "TZ": "UTC"}
        self.root = pathlib.Path(self.folder)
        with tarfile.open(self.golden / self.archive) as archive:
            archive.extractall(self.root)
        for home in HOMES:
            (self.root / home / "run").mkdir(0o700, parents=True)
        for state in self.root.glob("*/.local/state/m31/constellation"):
            self.move_to_this_machine(state)

    def move_to_this_machine(self, state):
        data = state / "data"
        data.write_text(data.read_text().replace("ROOT", self.folder))
        machine = socket.gethostname().split(".")[0][:32]
        for sessions in state.glob("sessions/golden"):
            sessions.rename(sessions.with_name(machine))
        store = self.path("solo/.local/share/m31/store").encode()
        for ticket in state.glob("sessions/*/*.ticket"):
            ticket.write_bytes(ticket.read_bytes().replace(
                b"\x05STORE", bytes([len(store)]) + store))

    def of(self, home):
        return {"HOME": self.path(home),
                "XDG_RUNTIME_DIR": self.path(home + "/run")}

    def m31sh(self, home, *arguments):
        return self.assert_ok(self.run_shell(*arguments, **self.of(home))).text

    def start_member(self, home, *options):
        address = self.address.format(HOMES.index(home) + 1)
        agent = self.agent(
            "--name", home, "--cores", "1", "--listen", address,
            "--advertise", address, *options, **self.of(home))
        self.addCleanup(shared_store.crash, agent)
        return agent

    def await_three_members(self):
        def status():
            return self.m31d("store", "status", **self.of("a")).stdout

        def have_caught_up():
            table = status()
            ready = re.findall(r"(leader|voter) +ready +0 ", table)
            return len(ready) == 3 and "being copied" not in table
        agents.eventually(have_caught_up, status)

    def start_three_members(self):
        members = {home: self.start_member(home) for home in "abc"}
        self.await_three_members()
        return members

    def assert_replicas_are_kept(self):
        self.await_three_members()
        self.assertEqual(list(self.root.glob("**/replaced-*")), [])

    def assert_replicas_are_kept_and_equal(self):
        self.assert_replicas_are_kept()
        self.assertEqual(len({
            self.m31sh(home, "store", "export", "--store", self.path(
                f"{home}/.local/share/m31/shared/{home}/replica"))
            for home in "abc"}), 1, "the replicas differ")

    def restore_to_new_shared_store(self, *agent_options, options=()):
        self.start_member("fresh", *agent_options)
        self.assertEqual(
            self.m31d("store", "init", **self.of("fresh")).returncode, 0)
        self.m31sh("fresh", "store", "restore", "--store", "shared", *options,
                   "backup.mdb")
