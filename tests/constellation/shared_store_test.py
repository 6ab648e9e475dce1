#!/usr/bin/python3
"""The shared store as its operators see it, on machines made of namespaces.
The tests run at the same time. With the name of a test, only that one runs."""
import pathlib
import re
import shutil
import struct
import sys
import unittest

import agents
import machines
import protocol
import seeds
import shared_store
import shell
from shared_store import crash

PORT = ("--listen", "0.0.0.0")
SPACE = 'fs.addSpace({key: "counter", value: {n: Int}, opts: {failures: %d}})'
ADD = 'fs.invoke({counter: "c", n: Int.incr}).n'
GET = 'fs.get({counter: "c"})?.n'
STATE = 'fs.status() | filter(s => s.space == "counter")' \
    " | map(s => (s.copies, s.state))"
STRICT = 'fs.addSpace({key: "safe%d", value: {n: Int},' \
    " opts: {failures: %d, strict: True}})"
# It leaves out the start of the shell, which a busy machine prolongs.
TIMED = """began = clock.ticks()
try: print(%s)
catch (e: StoreError): print(e.message)
print((clock.ticks() - began) / 1s)"""
WRITER = """while not host.exists("stop"):
  print(fs.invoke({counter: "w", n: Int.incr}).n)
  sys.sleep(20ms)"""


def shared(code, *options):
    return "m31sh", "--store", "shared", *options, "-c", code


def store(*words):
    return "m31sh", "store", *words, "--store", "shared"


def data_of(machine):
    return machine.home / ".local/share/m31/shared" / machine.name


def separate(some, others):
    for one in some:
        for other in others:
            one.cut(other)
            other.cut(one)


class Writer:
    """A shell that keeps incrementing a counter, and must never fail."""

    def __init__(self, machine):
        self.machine, self.test = machine, machine.test
        self.path = machine.home / "written"
        with open(self.path, "w") as output:
            self.process = machine.start(*shared(WRITER), stdout=output)
        self.await_progress()

    def values(self):
        return [int(each) for each in self.path.read_text().split()]

    def await_progress(self):
        before = len(self.values())
        agents.eventually(lambda: len(self.values()) > before + 2
                          or self.process.poll() is not None, "writes go on")
        if self.process.poll() is not None:
            self.test.fail(self.process.stderr.read())

    def finish(self):
        """Checks that each acknowledged write was made exactly once."""
        self.await_progress()
        (self.machine.home / "stop").touch()
        _, err = self.process.communicate(timeout=60 * shell.PATIENCE)
        self.test.assertEqual((self.process.returncode, err), (0, ""))
        values = self.values()
        self.test.assertEqual(values, list(range(1, len(values) + 1)))
        self.test.assertEqual(
            self.machine.output(*shared('fs.get({counter: "w"})?.n')),
            str(len(values)))


@shared_store.needs_release
class SharedStore(agents.AgentTest):
    def machine(self, name):
        return machines.Machine(self, name)

    def members(self, *names):
        """Starts a constellation in which each member has an open port."""
        first = self.machine(names[0]).start_agent(*PORT)
        return first, *(self.machine(name).join(first, *PORT)
                        for name in names[1:])

    def create(self, machine, failures=1):
        self.assertIn("the shared store was created",
                      machine.output("m31d", "store", "init"))
        machine.output(*shared(SPACE % failures))

    def status(self, machine):
        return machine.run("m31d", "store", "status")[1]

    def await_replicas(self, machine, voters, learners=0):
        return shared_store.await_replicas(
            lambda: self.status(machine), voters, learners)

    def await_output(self, machine, command, pattern):
        """Repeats a command until its output or its errors match."""
        said = ""

        def matches():
            nonlocal said
            shell.let_time_pass(0.1)
            said = "".join(machine.run(*command)[1:])
            return re.search(pattern, said)
        agents.eventually(matches, lambda: f"{pattern} in\n{said}")

    def test_one_five_two_members_with_one_port(self):
        self.grow_and_shrink(
            (), "^5\tdegraded: tolerates 0 failures of 2; only 1 member has an"
            " open port, so another needs --listen\n")

    def test_one_five_two_members_with_two_ports(self):
        self.grow_and_shrink(
            PORT, "^5\tdegraded: tolerates 1 failure of 2; only 2 members have"
            " an open port, so another needs --listen\n")

    def grow_and_shrink(self, options_of_second, state_of_five):
        a = self.machine("a").start_agent()
        self.assertIn("create it with `m31d store init`",
                      a.complaint(*shared("fs.spaces()")))
        self.create(a, failures=2)
        self.assertIn("exists already", a.complaint("m31d", "store", "init"))
        self.assertEqual(a.output(*shared(STATE)),
                         "1\tdegraded: tolerates 0 failures of 2")
        writer = Writer(a)
        joined = []
        for name, voters, learners in [("b", 1, 1), ("c", 3, 0),
                                       ("d", 3, 1), ("e", 5, 0)]:
            options = options_of_second if name == "b" else ()
            joined.append(self.machine(name).join(a, *options))
            self.await_replicas(a, voters, learners)
            writer.await_progress()
        b, c, d, e = joined
        self.await_output(e, shared(STATE), state_of_five)
        self.assertIn("--listen", e.complaint("m31d", "store", "status"))
        self.assertEqual(e.output(*shared(ADD)), "1")

        e.output("m31d", "leave")
        self.await_replicas(a, 3, 1)
        writer.await_progress()
        b.output("m31d", "remove", "d")
        self.await_replicas(a, 3)
        writer.await_progress()
        crash(c.agent)
        self.assertNotIn("still counts", a.run("m31d", "remove", "c")[2])
        self.await_replicas(a, 1, 1)
        writer.finish()
        self.await_output(b, shared(STATE), "^2\tdegraded: tolerates 0 ")
        self.assertEqual(b.output(*shared(GET)), "1")
        for former in (d, e):
            former.complaint(*shared(GET))

    def test_a_minority_refuses_and_heals(self):
        a, b, c = self.members("a", "b", "c")
        self.create(a)
        self.await_replicas(a, 3)
        self.assertEqual(a.output(*shared(ADD)), "1")
        separate([a], [b, c])
        self.await_output(a, ("m31d", "store", "status"),
                          "there is no quorum without (b, c|c, b): ")
        refused = [a.start(*shared(TIMED % code)) for code in (ADD, GET)]
        self.assertEqual(b.output(*shared(ADD)), "2")
        why = "no quorum: 1 of 3 voters answers (b, c are silent)"
        for each, message in zip(refused,
                                 [why + "; nothing was written", why]):
            out, err = each.communicate(timeout=60 * shell.PATIENCE)
            self.assertEqual(out.splitlines()[:-1], [message], err)
            self.assertLess(float(out.split()[-1]), 10 * shell.PATIENCE)
        stale = [a.start(*shared(GET, "--consistency", "local")), a.start(
            *shared('fs.get({counter: "c"}, consistency: "local")?.n'))]
        for each in stale:
            self.assertEqual(each.communicate(timeout=60 * shell.PATIENCE),
                             ("1\n", ""))
        for each in (a, b, c):
            each.heal()
        self.await_replicas(a, 3)
        self.assertEqual(a.output(*shared(ADD)), "3")

    def test_disks_that_are_wiped_or_withheld(self):
        a, b, c = self.members("a", "b", "c")
        d = self.machine("d").join(a, "--disk", "0")
        self.create(a)
        self.await_replicas(d, 3)
        self.assertEqual(shared_store.replicas_in(self.status(a))["d"],
                         ("-", "no-disk"))
        a.output(*shared(STRICT % (1, 1)))
        self.assertIn("strict", a.complaint(*shared(STRICT % (2, 2))))
        writer = Writer(d)

        # A member whose disk was wiped gets all the data again.
        self.assertEqual(a.output(*shared(ADD)), "1")
        crash(c.agent)
        shutil.rmtree(data_of(c))
        writer.await_progress()
        copy = "sending a snapshot of [0-9]+ bytes to c\n"
        before = len(re.findall(copy, f"{a.agent}{b.agent}"))
        c.start_agent()
        agents.eventually(
            lambda: len(re.findall(copy, f"{a.agent}{b.agent}")) > before,
            "the leader sends a new copy")
        self.await_replicas(d, 3)
        self.assertEqual(c.output("m31sh", "--store", data_of(c) / "replica",
                                  "-c", GET), "1")

        # A member that opts out hands its vote to one that opts in.
        self.assertFalse((data_of(d) / "replica/data.mdb").exists())
        for machine, options in [(d, ("--disk", "1GB", "--data",
                                      d.home / "disk")), (c, ("--disk", "0"))]:
            machine.agent.process.terminate()
            machine.agent.process.wait()
            machine.start_agent(*options)
            writer.await_progress()
        self.await_output(a, ("m31d", "store", "status"), r"\nc +- +no disk")
        self.await_replicas(a, 3)
        self.assertTrue((d.home / "disk/replica/data.mdb").exists())
        writer.finish()

    def test_a_leader_that_is_stopped_hands_over(self):
        members = dict(zip("abc", self.members("a", "b", "c")))
        self.create(members["a"])
        leader = members.pop(self.await_replicas(members["a"], 3))
        heir, third = members.values()
        # Without the third, the heir can only win while the leader still runs.
        crash(third.agent)
        self.await_output(heir, ("m31d", "store", "status"),
                          f"{third.name} is silent: start its agent")
        self.assertEqual(heir.output(*shared(ADD)), "1")
        before = str(heir.agent).count("this replica leads")
        leader.agent.process.terminate()
        self.assertEqual(leader.agent.process.wait(), 0)
        agents.eventually(
            lambda: str(heir.agent).count("this replica leads") > before,
            heir.agent)

    def test_rights(self):
        a = self.machine("a").start_agent(*PORT)
        self.create(a)
        guest = self.machine("guest")
        key = guest.output("m31d", "key")
        address = f"m31://a/{a.output('m31d', 'key')}"
        self.assertIn("key", guest.complaint(
            *shared(GET, "--connect", address)))
        a.output("m31d", "admit", key, "guest")
        runner = self.machine("runner").join_as_shell(a, "--only", "run")
        for total, machine, options in [(1, guest, ("--connect", address)),
                                        (2, runner, ())]:
            self.check_rights(a, machine, options, total)
        a.output("m31d", "store", "grant", "runner")
        for command in [store("backup", "stolen.mdb"), store("export"),
                        ("m31d", "store", "grant", key),
                        ("m31d", "store", "recover", "--force")]:
            self.assertIn("only a member with the roles run and work",
                          runner.complaint(*command))
        self.assertFalse((data_of(runner) / "replica").exists())
        self.assertIn("is not a member, a key, or the name of an admitted key",
                      a.complaint("m31d", "store", "grant", "nobody"))

    def test_an_agent_that_ssh_starts_has_the_rights_of_its_machine(self):
        a, laptop = self.machine("a").start_agent(), self.machine("laptop")
        self.create(a)
        a.serve_ssh(laptop)
        for total, options in [("1", ()), ("2", ("--attach",))]:
            self.assertEqual(laptop.output(
                *shared(ADD, "--connect", "ssh:a"), *options), total)
        self.assertEqual(a.output(*shared(GET)), "2")

    def check_rights(self, owner, machine, options, total):
        key = machine.output("m31d", "key")

        def assert_denied(code, why):
            logged = f"refused a request: the key {key[:12]} {why}"
            before = str(owner.agent).count(logged)

            def is_refused_and_logged():
                status, out, err = machine.run(*shared(code, *options))
                self.assertEqual((status in (1, 2), out), (True, ""), err)
                self.assertIn(f"{why} the shared store: on a member, run"
                              f" `m31d store grant {key}`", err)
                return str(owner.agent).count(logged) > before
            # An agent logs only so many lines a second, and drops the rest.
            agents.eventually(is_refused_and_logged, owner.agent)

        def grant(*flags):
            owner.output("m31d", "store", "grant", machine.name, *flags)

        read = SPACE % 1 + "\n" + GET
        for code in [read, GET, ADD, 'fs.list("/*")', 'fs.write("/a", "b")']:
            assert_denied(code, "may not use")
        grant()
        self.assertEqual(machine.output(*shared(ADD, *options)), str(total))
        grant("--read-only")
        self.assertIn(f"\n{machine.name} may only read", self.status(owner))
        self.assertEqual(machine.output(*shared(read, *options)), str(total))
        for code in [ADD, 'fs.write("/a", "b")', 'fs.tag("t")']:
            assert_denied(code, "may only read")
        grant("--undo")
        assert_denied(read, "may not use")
        self.assertEqual(owner.output(*shared(GET)), str(total))
        self.assertEqual(owner.output(*shared('len(fs.list("/*"))')), "0")

    def test_malformed_and_oversized_frames_are_refused(self):
        agent = self.agent("--local", "1", "--name", "a", "--cores", "1")
        self.assert_ok(self.run_shell(*shared(SPACE % 0 + "\n" + ADD)[1:]))
        build = self.m31d("--version").stdout.split()[1].encode()
        link = protocol.Link(self.enterContext(
            protocol.connect(self.path("m31/a.socket"))), build)
        describe = (7, 0, 8)  # the attempt, any generation, and the question
        malformed = "refused a request that is malformed"
        noise = seeds.generator("store frames").randbytes(1000)
        cases = [(protocol.framed(frame), malformed) for frame in [
            protocol.encode(99, *describe),
            protocol.encode(1, *describe, 0),
            protocol.encode(1, 7, 0, 100),
            protocol.encode(1, 7, 0, 1, 1, 1, 1, 1 << 40),
            b"\x01", b"\xff" * 20, b"\x00" + noise]]
        cases += [(struct.pack("<I", size), "refused an oversized message")
                  for size in ((128 << 20) + 1, (1 << 32) - 1)]
        self.assertEqual(self.first_reaction(
            link, protocol.framed(protocol.encode(1, *describe))),
            protocol.TUNNEL_DATA)
        for sent, logged in cases:
            before = str(agent).count(logged)
            self.assertEqual(self.first_reaction(link, sent), protocol.CLOSE)
            agents.eventually(lambda: str(agent).count(logged) > before, agent)
        self.assertNotRegex(str(agent), "m31-store (was killed|ended)")
        self.assert_prints(ADD, "2", M31_STORE="shared")

    def first_reaction(self, link, sent):
        """Sends bytes through a new tunnel to the store. Returns whether data
        comes back or the tunnel is closed."""
        tunnel = 2 * link.sent + 1
        link.socket.settimeout(30 * shell.PATIENCE)
        for fields in [(protocol.OPEN, tunnel,
                        protocol.SERVICES.index("store"), b""),
                       (protocol.TUNNEL_DATA, tunnel, sent)]:
            link.send(protocol.encode(protocol.TUNNELS, *fields))
        while True:
            message = protocol.Reader(link.receive(with_tunnels=True))
            if (message.number() == protocol.TUNNELS
                    and (kind := message.number()) in (protocol.TUNNEL_DATA,
                                                       protocol.CLOSE)
                    and message.number() == tunnel):
                return kind

    def test_a_store_moves_in_and_out(self):
        a, b, c = self.members("a", "b", "c")
        a.output("m31sh", "-c", """
fs.addSpace({key: "book", value: {pages: Int}, opts: {versioning: True}})
for pages in 0..300: fs.put({book: "b" + show(pages % 100), pages})
fs.tag("first")
fs.delete({book: "b1"})
fs.label({book: "b2"}, {shelf: 4})
sandbox({fs: fs.branch("draft")}).run(() => fs.put({book: "b3", pages: 0}))
fs.write("/large", 0..400_000 | map(show) | join(" "), labels: {kind: "text"})
""")
        exported = a.output("m31sh", "store", "export")
        for field in ("history", "tag", "branch", "labels", "base64"):
            self.assertIn(f'"{field}":', exported)
        a.output("m31sh", "store", "backup", "mine.mdb")
        a.output(*store("restore", "mine.mdb"))
        self.await_replicas(a, 3)
        self.assertIn("--replace", a.complaint(*store("restore", "mine.mdb")))
        crash(a.agent)
        self.assertTrue(b.output(*store("export")) == exported)
        self.assertIn("the shared store is sound", b.output(*store("check")))
        self.assertRegex(b.output(*store("stats")), r"book\s+99\b")
        c.output(*store("backup", "all.mdb"))
        c.output("m31sh", "store", "restore", "all.mdb")
        self.assertTrue(c.output("m31sh", "store", "export") == exported)
        c.output("m31sh", "-c", 'fs.put({book: "new", pages: 1})')

    def test_recovery_and_the_return_of_the_old_majority(self):
        a, b, c = self.members("a", "b", "c")
        self.create(a)
        self.await_replicas(a, 3)
        for flags in [(), ("--force",)]:
            self.assertIn("has a quorum, and needs no recovery",
                          c.complaint("m31d", "store", "recover", *flags))
        self.assertEqual(a.output(*shared(ADD)), "1")
        self.await_output(c, ("m31sh", "--store", data_of(c) / "replica",
                              "-c", GET), "^1\n")
        crash(c.agent)
        self.assertEqual(a.output(*shared(ADD)), "2")
        crash(a.agent)
        crash(b.agent)
        c.start_agent()
        status, out, err = c.run("m31d", "store", "recover")
        self.assertEqual(status, 1)
        self.assertIn("the most advanced replica that answers is c;", out)
        self.assertIn("nothing was changed", err)
        self.assertIn("recovered, with 1 copy",
                      c.output("m31d", "store", "recover", "--force"))
        c.output(*shared('fs.invoke({counter: "c", n: Int.incr(100)})'))
        for old in (a, b):
            old.start_agent()
        for old in (a, b):
            old.agent.await_log("recovered at .*; its former state was moved")
        self.await_replicas(c, 3)
        self.assertEqual(a.output(*shared(GET)), "101")
        aside = "m31sh", "--store", data_of(a) / "replaced-1", "-c"
        self.assertEqual(a.output(*aside, GET), "2")
        self.assertIn("StoreError", a.complaint(*aside, ADD))

    def test_two_stores_stay_apart_until_one_is_chosen(self):
        a, b = self.members("a", "b")
        separate([a], [b])
        for init, other in [(a.start("m31d", "store", "init"), "b"),
                            (b.start("m31d", "store", "init"), "a")]:
            _, err = init.communicate(timeout=60 * shell.PATIENCE)
            self.assertEqual(init.returncode, 0, err)
            self.assertIn(f"warning: {other} does not answer", err)
        for each in (a, b):
            each.heal()
        for each, other in [(a, "b"), (b, "a")]:
            self.await_output(each, ("m31d", "store", "status"),
                              f"{other} keeps another store than {each.name}")
            each.output(*shared(f'fs.write("/from", "{each.name}")'))
        read = 'fs.read("/from")'
        for each in (a, b):
            self.assertEqual(each.output(*shared(read)), each.name)
        b.output("m31d", "store", "recover", "--force")
        self.await_replicas(a, 1, 1)
        for each in (a, b):
            self.assertEqual(each.output(*shared(read)), "b")
        self.assertEqual(a.output("m31sh", "--store",
                                  data_of(a) / "replaced-1", "-c", read), "a")

    def test_two_builds_take_turns(self):
        members = self.members("a", "b", "c")
        laptop = self.machine("laptop").join_as_shell(members[0])
        self.create(laptop)
        self.await_replicas(laptop, 3)
        other = self.other_build("m31d")
        self.other_build("m31-store")
        writer = Writer(laptop)
        for program in (other, agents.AGENT):
            for each in members:
                each.agent.process.terminate()
                self.assertEqual(each.agent.process.wait(), 0)
                writer.await_progress()
                each.agent = self.agent(
                    "--cores", "1", prefix=(*each.prefix, *instead(program)))
                self.await_replicas(laptop, 3)
                writer.await_progress()
            self.assertEqual(
                laptop.output("m31d", "status").count(" other build "),
                3 if program == other else 0)
        writer.finish()

    def test_a_missing_helper_is_explained(self):
        alone = pathlib.Path(shutil.copy(agents.AGENT, self.folder))
        a = self.machine("a")
        self.agent("--cores", "1", prefix=(*a.prefix, *instead(alone)))
        self.assertRegex(a.complaint("m31d", "store", "init"),
                         r"a cannot start \S+/m31-store: No such file .* Go ")
        self.assertEqual(a.output("m31sh", "--connect", "a", "-c", "1"), "1")


def instead(program):
    """Returns a prefix that runs this program in place of the usual m31d."""
    return "sh", "-c", 'shift; exec "$0" "$@"', program


if __name__ == "__main__":
    if not sys.argv[1:]:
        sys.exit(shared_store.run_tests_concurrently())
    machines.isolate()
    unittest.main()
