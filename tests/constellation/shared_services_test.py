#!/usr/bin/python3
"""Members see one system: its services, its sessions and its store.

M31_TEST_SECONDS=600 repeats the faults for so long.
"""
import concurrent.futures
import itertools
import os
import pathlib
import sys
import time
import unittest

import agents
import machines
import moving
import seeds
import shared_store
import shell

SECONDS = float(os.environ.get("M31_TEST_SECONDS") or 0)
# Every tenth call is also counted in the store.
COUNTER = """fs.addSpace({key: "name", value: {n: Int}})
fn tally(total: Int, mark: String) -> (Int, (String, Int)):
  if total % 10 == 9: fs.invoke({name: "tens", n: Int.incr})
  (total + 1, (mark, total + 1))
_ = net.service("counter", tally, state: 0)"""
LOOKUP = 'net.lookup("/service/counter", Service[String, (String, Int)])'
CALL = LOOKUP + '.call("")[1]'
CLIENT = f"""counter = {LOOKUP}
fn calls(who: String):
  for n in 0..10**9:
    if host.exists("../enough"): break
    mark, total = counter.call("\\(who) \\(n)")
    assert(mark == "\\(who) \\(n)")
    print(total)
    sys.sleep(5ms)
_ = sys.gather([spawn calls("\\(sys.args()) \\(i)") for i in 0..4])"""
RESIDENT = """fs.addSpace({key: "name", value: {n: Int}})
fn reader(inbox: Receiver[String], outbox: Sender[Int]):
  for path in inbox:
    fs.invoke({name: "a", n: Int.incr(fs.files(path) | lines | count)})
    outbox.send(0)
s, r = sys.resident(reader, on: "beta")
fs.put({name: "a", n: 1})
s.send("/held.txt")
print(r.recv() + (fs.get({name: "a"})?.n ?? 0))
for _ in 0..3:
  sys.on("gamma", () => (fs.invoke({name: "a", n: Int.incr}); None))
print(fs.get({name: "a"})?.n)"""


class Client:
    """A shell that keeps calling, and the times of its answers."""

    def __init__(self, machine):
        self.process = machine.start("m31sh", "-c", CLIENT, machine.name)
        self.totals, self.times = [], []

    def listen(self):
        for line in self.process.stdout:
            self.totals.append(int(line))
            self.times.append(time.monotonic())

    def longest_pause_s(self):
        return max(b - a for a, b in itertools.pairwise(self.times))


@shared_store.needs_release
class OneSystem(moving.MovingTest):
    def in_session(self, code):
        return self.laptop.output(*self.shell_at(self.first, "-c", code))

    def guest(self, name, *arguments):
        return machines.Machine(self, name).join_as_shell(self.first,
                                                          *arguments)

    def owner(self):
        name = self.stored('net.get("/service/counter").node').strip()
        return next((m for m in self.members if m.name == name), None)

    def await_answers(self, clients):
        for each in clients:
            enough = len(each.totals) + 20
            agents.eventually(lambda: len(each.totals) > enough
                              or each.process.poll() is not None)
            if each.process.poll() is not None:
                self.fail(each.process.stderr.read())

    def start_clients(self):
        self.shells += [self.guest("desk"), self.guest("tablet")]
        clients = [Client(each) for each in self.shells]
        pool = concurrent.futures.ThreadPoolExecutor()
        return clients, [pool.submit(each.listen) for each in clients]

    def finish_clients(self, clients, listening):
        """Returns their answers, of which none is repeated or skipped."""
        self.write("enough", "")
        for each, heard in zip(clients, listening):
            heard.result(60 * shell.PATIENCE)
            self.assertEqual(each.process.wait(), 0)
        totals = sorted(total for each in clients for total in each.totals)
        self.assertTrue(totals == list(range(1, len(totals) + 1)))
        return totals

    def test_each_call_counts_once_while_all_members_are_upgraded(self):
        self.in_session("""fn tally(total: Int, mark: String):
  (total + 1, (mark, total + 1))
_ = net.service("counter", tally, state: 0)""")
        for program in "m31d", "m31sh", "m31-store":
            folder = pathlib.Path(self.other_build(program)).parent
        clients, listening = self.start_clients()
        for member in self.members:
            self.await_answers(clients)
            start = self.kill(member)
            member.prefix = [*member.prefix, f"PATH={folder}:/usr/bin",
                             "sh", "-c", 'exec "${0##*/}" "$@"']
            self.assertIn("0" * 12, member.output("m31d", "-V"))
            start()
            self.await_voters()
        # Nobody has attached, and yet an upgraded member can adopt it.
        self.await_answers(clients)
        self.kill(agents.eventually(self.owner))
        self.await_answers(clients)
        print(len(self.finish_clients(clients, listening)), "calls were exact")

    def test_each_call_counts_once_while_its_machine_fails(self):
        self.in_session(COUNTER)
        clients, listening = self.start_clients()
        faults, moves = (self.kill, self.stop, self.cut_off), 0
        until = time.monotonic() + SECONDS
        while moves < len(faults) or time.monotonic() < until:
            self.await_answers(clients)
            owner = agents.eventually(self.owner)
            repair = faults[moves % len(faults)](owner)
            agents.eventually(lambda: self.owner() not in (None, owner))
            self.await_answers(clients)
            repair()
            self.await_voters()
            moves += 1
        totals = self.finish_clients(clients, listening)
        self.assertEqual(int(self.stored('fs.get({name: "tens"})?.n')),
                         len(totals) // 10)
        self.assertEqual(int(self.stored(CALL)), len(totals) + 1)
        print(f"{len(totals)} calls were exact in {moves} moves; the longest "
              f"pause was {max(c.longest_pause_s() for c in clients):.1f} s")

    def test_the_session_checks_each_caller(self):
        self.in_session(COUNTER)
        guest, beta = self.guest("guest", "--only", "run"), self.members[1]
        self.assertRegex(guest.complaint("m31sh", "-c", CALL),
                         "Denied: .* cannot be looked up: .*m31d store grant")
        self.first.output("m31d", "store", "grant", "guest")
        self.assertRegex(guest.complaint("m31sh", "-c", CALL),
                         "Denied: .* guest may not call .* lacks the role")
        self.assertEqual(beta.output("m31sh", "-c", CALL), "1")
        self.in_session(COUNTER.replace("0)", '10, allow: ["guest"])'))
        self.assertRegex(beta.complaint("m31sh", "-c", CALL),
                         "Denied: .* beta may not call .* is not listed")
        self.assertEqual(guest.output(self.other_build("m31sh"), "-c", CALL),
                         "11")
        self.assertEqual(self.laptop.output("m31sh", "-c", CALL), "12")

    def test_top_shows_each_member_the_sessions_that_it_may_see(self):
        self.in_session(COUNTER)
        self.laptop.complaint("m31sh", "--connect", "beta", "--attach", "job",
                              "--durable", "-c", "[1][2]")
        for viewer, owner in (self.laptop, "alpha"), (self.first, "here"):
            page = viewer.output("m31sh", "top")
            self.assertRegex(page, r"beta:job has failed: .*IndexError")
            self.assertRegex(page, rf"{owner}:work +idle, durable")
            self.assertRegex(page, rf"/service/counter +{owner}:work +0 ")
        self.assertRegex(self.laptop.output("m31sh", "top", "work"),
                         r"(?s)^session work .*\ncounter ")
        page = self.members[2].output("m31sh", "top")
        self.assertRegex(page, r"(?s)alpha:work +idle.*/service/counter")
        self.assertNotRegex(page, "beta:job|addSpace")
        self.assertIn("2 agents may have more sessions", page)
        guest = self.guest("guest", "--only", "run")
        self.assertNotIn(":work", guest.output("m31sh", "top"))

    def test_a_resident_reads_its_members_blocks_and_shares_records(self):
        beta, lines = self.members[1], 300_000
        text = seeds.generator().randbytes(50 * lines).hex("\n", 50)
        (beta.home / "held.txt").write_text(text)
        beta.output("m31sh", "--store", "shared", "-c", """
fs.place("/held.txt", {failures: 2})
fs.write("/held.txt", host.read("held.txt"))""")
        before = [each.network_bytes() for each in (self.laptop, beta)]
        self.assertEqual(self.laptop.output(
            "m31sh", "--connect", "alpha", "--store", "shared", "-c", RESIDENT
        ).split(), [str(lines + 1), str(lines + 4)])
        for each, start in zip((self.laptop, beta), before):
            moved = each.network_bytes() - start
            print(f"{each.name} moved {moved} bytes of {len(text)}")
            self.assertLess(moved, len(text) // 30)
        self.assertRegex(self.laptop.complaint(
            "m31sh", "--connect", "alpha", "-c", RESIDENT),
            "Denied: .*--store shared")


if __name__ == "__main__":
    if not any(each.startswith("OneSystem.") for each in sys.argv):
        sys.exit(shared_store.run_tests_concurrently())
    if shell.RELEASE:
        machines.isolate()
    unittest.main()
