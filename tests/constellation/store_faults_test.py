#!/usr/bin/python3
"""The shared store is linearizable while its members fail.

Each of five members has a client that reads, increments and writes with a
condition. The test gives the clients their commands and times the answers, so
the history has one clock. M31_TEST_SECONDS=3600 injects faults for an hour
instead of 20 s, and M31_SEED chooses other faults.
"""
import collections
import contextlib
import itertools
import math
import os
import re
import shutil
import signal
import subprocess
import threading
import time
import unittest

import agents
import linearizable
import machines
import seeds
import shell
import store_group
from linearizable import CONFLICT, OK, REFUSED, UNKNOWN, Operation

SECONDS = float(os.environ.get("M31_TEST_SECONDS") or 20)
IS_LONG = SECONDS >= 120
PAUSE_S = 0.4 if IS_LONG else 0.05
# A client gives up after about 10 s, and a silent voter is due to be replaced
# after a minute. Only a long run has time for faults that outlast these.
HOLDS_S = [0.1, 0.5, 1.5, 2.5] * 10 + ([5, 5, 12, 12, 18] if IS_LONG else [])
LONGEST_HOLD_S = 70
# The space `kept` has a history, which shows the writer of every version.
KEYS = [(space, number) for space in ("plain", "kept") for number in (0, 1)]
SPACES = """
fs.addSpace({key: {plain: Int}, value: {n: Int, writer: Int},
             opts: {failures: 2}})
fs.addSpace({key: {kept: Int}, value: {n: Int, writer: Int},
             opts: {failures: 2, versioning: True}})
"""
CALLS = """
fn call_SPACE(verb: String, SPACE: Int, writer: Int, version: Int) -> String:
  if verb == "read":
    found = fs.get({SPACE})
    return "\\(found?.n ?? 0) \\(found?.writer ?? 0)"
  if verb == "increment":
    r = fs.invoke({SPACE, n: Int.incr, writer})
    return "\\(r.n) \\(r.writer)"
  r = fs.put({SPACE, n: version + 1, writer}, version: version)
  "\\(r.n) \\(r.writer)"
"""
CLIENT = SPACES + "".join(CALLS.replace("SPACE", space)
                          for space in ("plain", "kept")) + """
print("ready")
for line in stdin | lines:
  w = line.split()
  call = if w[1] == "plain": call_plain else: call_kept
  numbers = [Int.parse(w[i]) for i in 2..5]
  try: print("ok", call(w[0], numbers[0], numbers[1], numbers[2]))
  catch (e: Conflict): print("conflict", e.message)
  catch (e: Unknown): print("unknown", e.message)
  catch (e: StoreError): print("refused", e.message)
"""
HISTORY = """for each in fs.history({kept: NUMBER}):
  print(each.version, each.record?.n, each.record?.writer)"""


class Client:
    """A long-running m31sh, and the thread that gives it commands."""
    ids = itertools.count(1)

    def __init__(self, member, history, hurry):
        self.name, self.history, self.hurry = member.name, history, hurry
        self.rng = seeds.generator("client", member.name, len(history))
        self.versions = dict.fromkeys(KEYS, 0)
        self.last_write_began = -math.inf
        self.is_stopping, self.failure = False, None
        self.process = member.start("m31sh", "--store", "shared", "-c", CLIENT,
                                    stderr=subprocess.STDOUT)
        self.thread = threading.Thread(target=self.work, daemon=True)
        self.thread.start()

    def work(self):
        try:
            if (line := self.process.stdout.readline()) != "ready\n":
                raise AssertionError(line)
            while not self.is_stopping:
                self.call(self.rng.choice(["read", "increment", "put"]),
                          self.rng.choice(KEYS))
                self.hurry.wait(self.rng.uniform(0, 2 * PAUSE_S))
        except Exception as error:
            self.process.kill()
            self.failure = f"{error!r}\n{self.process.stdout.read()}"

    def call(self, verb, key):
        id, known = next(self.ids), self.versions[key]
        began = time.monotonic()
        print(verb, *key, id, known, file=self.process.stdin, flush=True)
        line = self.process.stdout.readline()
        ended = time.monotonic()
        outcome, _, rest = line.partition(" ")
        version = writer = None
        if outcome == OK:
            version, writer = map(int, rest.split())
        elif outcome == CONFLICT:
            version = int(re.search(r"has version (\d+), not", rest)[1])
        elif not (outcome == REFUSED if verb == "read" else outcome == UNKNOWN
                  or outcome == REFUSED and "nothing was written" in rest):
            raise AssertionError(f"{verb} {key} was answered with: {line}")
        self.history.append(Operation(
            key, began, ended, outcome, None if verb == "read" else id,
            known if verb == "put" else None, version, writer or None,
            self.name))
        if version is not None:
            self.versions[key] = version
        if outcome == OK and verb != "read":
            self.last_write_began = began

    def check(self):
        if self.failure:
            raise AssertionError(f"the client on {self.name}: {self.failure}")

    def await_write(self, since):
        agents.eventually(
            lambda: self.check() or self.last_write_began > since,
            f"the client on {self.name} writes again")

    def stop(self):
        self.is_stopping = True
        agents.eventually(lambda: not self.thread.is_alive(),
                          f"the client on {self.name} gets its answer")
        self.check()
        out, _ = self.process.communicate(timeout=60 * shell.PATIENCE)
        if self.process.returncode != 0:
            raise AssertionError(f"the client on {self.name} failed: {out}")


@contextlib.contextmanager
def killed(members, with_helper):
    for each in members:
        each.kill(with_helper)
    yield
    for each in members:
        each.start_agent()


@contextlib.contextmanager
def stopped(pids):
    store_group.send(signal.SIGSTOP, pids)
    yield
    store_group.send(signal.SIGCONT, pids)


@contextlib.contextmanager
def cut(pairs):
    for sender, receiver in pairs:
        sender.cut(receiver)
    yield
    for sender in {sender for sender, _ in pairs}:
        sender.heal()


def between(one_side, other_side):
    return [*itertools.product(one_side, other_side),
            *itertools.product(other_side, one_side)]


@unittest.skipUnless(shell.RELEASE, "the replicas must keep up in real time")
class Faults(store_group.GroupTest):
    # Each fault gets its victim and the other members in a random order, and
    # returns a context in which the fault lasts.
    def kill_agent(self, victim, _):
        return killed([victim], with_helper=False)

    def kill_both(self, victim, _):
        return killed([victim], with_helper=True)

    def kill_helper(self, victim, _):
        store_group.send(signal.SIGKILL, victim.helpers())
        return contextlib.nullcontext()

    def kill_majority(self, victim, others):
        return killed([victim, *others[:self.rng.randint(2, 4)]], True)

    def stop_helper(self, victim, _):
        return stopped(victim.helpers())

    def stop_agent(self, victim, _):
        return stopped([victim.agent.pid,
                        *self.rng.choice([[], victim.helpers()])])

    def partition(self, victim, others):
        count = self.rng.randint(0, 1)
        return cut(between([victim, *others[:count]], others[count:]))

    def cut_one_way(self, victim, others):
        return cut(self.rng.choice([[(victim, each) for each in others],
                                    [(each, victim) for each in others]]))

    def cut_some(self, victim, others):
        return cut(self.rng.sample(
            list(itertools.permutations([victim, *others], 2)), 7))

    @contextlib.contextmanager
    def wipe(self, victim, _):
        store_group.await_end(victim.kill(with_helper=True))
        shutil.rmtree(victim.data)
        yield
        victim.start_agent()

    @contextlib.contextmanager
    def leave(self, victim, others):
        # A machine that has left has no right to use the store.
        self.clients.pop(victim).stop()
        victim.output("m31d", "leave")
        yield
        victim.output("m31d", "--join", others[0].invite())
        self.await_five_voters()
        self.start_client(victim)

    TRANSIENT = (kill_agent, kill_both, kill_helper, stop_helper, stop_agent,
                 partition, cut_one_way, cut_some)
    # These destroy a copy, which is only safe while the others are complete.
    DESTRUCTIVE = (wipe, leave)

    def start_client(self, member):
        self.clients[member] = Client(member, self.history, self.hurry)
        self.clients[member].await_write(time.monotonic())

    def await_progress(self):
        now = time.monotonic()
        for client in self.clients.values():
            client.await_write(now)
        self.slowest = max(self.slowest,
                           (time.monotonic() - now, self.journal[-1]))

    def inject(self, fault, victim, hold_s):
        others = self.rng.sample(self.members, len(self.members))
        others.remove(victim)
        self.faults[fault.__name__] += 1
        self.leaders_hit += victim is self.leader()
        self.journal.append(
            f"{fault.__name__} of {victim.name} for {hold_s} s from "
            f"{time.strftime('%T', time.gmtime())} ({time.monotonic():.3f})")
        return fault(self, victim, others)

    def one_round(self, fault):
        rng = self.rng
        hold_s = rng.choice(HOLDS_S)
        if SECONDS >= 10 * LONGEST_HOLD_S and rng.random() < 0.005:
            hold_s = LONGEST_HOLD_S
        victim, second = rng.sample(self.members, 2)
        wants_leader, is_double = rng.random() < 0.6, rng.random() < 0.3
        second_fault = rng.choice(self.TRANSIENT)
        if fault in self.DESTRUCTIVE:
            self.await_five_voters()
        if wants_leader or not self.leaders_hit:
            victim = agents.eventually(self.leader, "a leader is elected")
        with contextlib.ExitStack() as lasting:
            # The clients work without pauses when the fault strikes, so that
            # it meets requests that are under way.
            self.hurry.set()
            shell.let_time_pass(0.03)
            lasting.enter_context(self.inject(fault, victim, hold_s))
            self.hurry.clear()
            if is_double and fault in self.TRANSIENT and second is not victim:
                lasting.enter_context(
                    self.inject(second_fault, second, hold_s))
            shell.let_time_pass(hold_s)
        # Otherwise the next fault strikes while the store is recovering.
        if rng.random() < 0.5:
            self.await_progress()

    def run_faults(self):
        kinds = [*self.TRANSIENT, *self.DESTRUCTIVE, Faults.kill_majority]
        deadline = time.monotonic() + SECONDS
        while True:
            for fault in self.rng.sample(kinds, len(kinds)):
                self.one_round(fault)
                for client in self.clients.values():
                    client.check()
                if time.monotonic() > deadline:
                    return

    def read_final_state(self):
        reader = Client(self.members[0], self.history, self.hurry)
        reader.await_write(time.monotonic())
        reader.is_stopping = True
        reader.thread.join()
        for key in KEYS:
            reader.call("read", key)
            self.assertEqual(self.history[-1].outcome, OK)
        reader.stop()
        for key in KEYS:
            if key[0] != "kept":
                continue
            rows = sorted(
                tuple(map(int, line.split())) for line in
                self.members[0].output(
                    "m31sh", "--store", "shared", "-c",
                    HISTORY.replace("NUMBER", str(key[1]))).splitlines())
            self.assertEqual(
                [row[:2] for row in rows],
                [(n + 1, n + 1) for n in range(reader.versions[key])])
            # Each row is like a read that may have happened at any time.
            self.history += [
                Operation(key, -math.inf, math.inf, version=version,
                          writer=writer) for version, _, writer in rows]

    def test_histories_are_linearizable(self):
        self.rng = seeds.generator("faults")
        self.history, self.clients, self.hurry = [], {}, threading.Event()
        self.faults, self.leaders_hit = collections.Counter(), 0
        self.journal, self.slowest = [], (0, "")
        with self.logs_on_failure():
            try:
                for member in self.members:
                    self.start_client(member)
                self.await_five_voters()
                self.run_faults()
                self.await_five_voters()
                self.await_progress()
                for client in self.clients.values():
                    client.stop()
                outcomes = collections.Counter(
                    each.outcome for each in self.history)
                self.read_final_state()
                linearizable.check(self.history)
                self.assert_sound_and_equal()
            except Exception:
                print(f"The faults of M31_SEED={seeds.SEED} were:",
                      *self.journal, sep="\n", flush=True)
                raise
        print(f"linearizable: {outcomes.total()} operations "
              f"({listed(outcomes)}) in {SECONDS:.0f} s, under "
              f"{self.faults.total()} faults, {self.leaders_hit} of them at "
              f"the leader ({listed(self.faults)}); the slowest recovery "
              f"took {self.slowest[0]:.1f} s, after {self.slowest[1]}")


def listed(counts):
    return ", ".join(f"{count} {name.replace('_', ' ')}"
                     for name, count in sorted(counts.items()))


if __name__ == "__main__":
    if shell.RELEASE:
        machines.isolate()
    unittest.main()
