#!/usr/bin/python3
"""A durable job joins, groups, sorts and saves on three members, while its
process is killed and its machine is lost."""
import pathlib
import signal
import unittest

import agents
import durable
import exchanges
import machines
import moving
import shared_store
import shell

# A write waits for a checkpoint, so every restart finds one that has the
# running cell. Otherwise the shell might just send the cell again.
JOB = ('fs.write("/NAME.begun", "")\n'
       + exchanges.SLOW_JOIN.replace('files("', 'fs.files("/')
       + ' | sortBy(row => row[0]) | fs.save("/NAME.csv", parts: True)')


@shared_store.needs_release
class Exchanges(moving.MovingTest):
    settings = {"M31_TABLE_KEYS": "50", "M31_SPLIT_BYTES": str(exchanges.ROWS)}
    # Other members keep the depots of a killed session for this long. The
    # default is as long as `eventually` waits.
    options = ("--forget-after", "5")

    def saved(self, name):
        return self.stored(f'fs.files("/{name}.csv") | lines')

    def any_member(self, has_come):
        return any(has_come(each.agent.pid) for each in self.members)

    def survives(self, name, has_come, harm):
        agents.eventually(lambda: not self.any_member(exchanges.depots_of),
                          "the depots of the last job have ended")
        run = self.laptop.start(*self.shell_at(
            self.first, "--place", "agents", "-c", JOB.replace("NAME", name)))
        agents.eventually(lambda: self.any_member(has_come), name)
        harm()
        complaints = run.communicate(timeout=120 * shell.PATIENCE)[1]
        self.assertEqual(run.returncode, 0, complaints)
        self.assertRegex(complaints, "from its checkpoint of .*; output since")
        self.assertTrue(self.saved(name) == self.saved("plain"))

    def test_the_result_is_that_of_a_plain_session(self):
        table = pathlib.Path(self.first.home, "t.csv")
        table.write_text(exchanges.trips(exchanges.ROWS), encoding="utf-8")
        self.first.output(
            "m31sh", "--store", "shared", "-c",
            f'fs.write("/t.csv", host.read("{table}"))\n'
            + JOB.replace("NAME", "plain").replace("0..steps", "0..0"))
        self.assertGreater(len(self.saved("plain")), exchanges.ROWS)
        for name, has_come in exchanges.PHASES_OF_JOIN.items():
            self.survives(name, has_come, lambda: durable.signal_sessions(
                str(self.first.home), signal.SIGKILL))
        self.survives("moved", exchanges.reducers_of,
                      lambda: self.kill(self.first))


if __name__ == "__main__":
    if shell.RELEASE:
        machines.isolate()
    unittest.main()
