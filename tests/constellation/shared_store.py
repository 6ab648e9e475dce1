"""What the end-to-end tests of the shared store have in common."""
import concurrent.futures
import contextlib
import os
import signal
import subprocess
import sys
import unittest

import agents

needs_release = unittest.skipUnless(
    agents.shell.RELEASE, "elections need programs that run at full speed")


def replicas_in(table):
    """Maps each name in `m31d store status` to its part and its state."""
    rows = [line.replace("no disk", "no-disk").split()
            for line in table.splitlines()[1:] if " may " not in line]
    return {row[0]: (row[1], row[2]) for row in rows}


def await_replicas(status, voters, learners=0):
    """Waits until the store has a leader and this many replicas, which are
    all ready. `status` returns the table. Returns the name of the leader."""
    table = ""

    def leader():
        nonlocal table
        table = status()
        seated = {name: row for name, row in replicas_in(table).items()
                  if row[0] != "-"}
        wanted = ["leader", *["learner"] * learners, *["voter"] * (voters - 1)]
        if sorted(seated.values()) == [(part, "ready") for part in wanted]:
            return min(seated, key=seated.get)
        agents.shell.let_time_pass(0.1)  # Each look starts a process.
        return None
    return agents.eventually(
        leader, lambda: f"{voters} voters and {learners} learners\n{table}")


def descendants(pid):
    return [each for child in agents.children_of(pid)
            for each in (child, *descendants(child))]


def crash(agent):
    """Kills an agent together with its replica. A replica that outlived its
    agent would hand over its leadership."""
    kill_with_descendants(agent.process)


def kill_with_descendants(process):
    doomed = [process.pid, *descendants(process.pid)]
    for number in (signal.SIGSTOP, signal.SIGKILL):
        for pid in doomed:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)
    process.wait()
    agents.eventually(
        lambda: all(agents.status_of(pid, "State") in ("", "Z")
                    for pid in doomed), "the processes of an agent end")


def run_tests_concurrently():
    """Runs each test of the main module in a process of its own, all at the
    same time, because they mostly wait. Returns the exit status."""
    def run(name):
        return subprocess.run(
            [sys.executable, sys.argv[0], name], stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True, check=False)

    suites = unittest.defaultTestLoader.loadTestsFromName("__main__")
    names = [test.id().removeprefix("__main__.")
             for suite in suites for test in suite]
    failed = 0
    with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
        for name, done in zip(names, pool.map(run, names)):
            print(f"{name}: {done.stdout}", flush=True)
            failed += done.returncode != 0
    print(f"{len(names) - failed} passed, {failed} failed")
    return 1 if failed else 0
