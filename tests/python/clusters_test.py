#!/usr/bin/python3
"""Agents on real clusters of Ray and Dask, in a network that has only the
loopback interface. Their workers cannot import the package `m31`."""
import concurrent.futures
import logging
import os
import pathlib
import signal
import sys
import unittest
from unittest import mock

import python_case
from python_case import m31, processes, shell

ISOLATED = ["unshare", "--map-root-user", "--net", "--pid", "--mount-proc",
            "--kill-child", "sh", "-c", 'ip link set lo up && "$@"', "sh"]
LINES = 1_500_000
FLOW = """fn slow(n: Int): (for _ in 0..200: n = (n * n + 1) % 1000003); n % 5
files("numbers") | lines | countBy(l => slow(Int.parse(l)))"""
VARIABLE = '''python.function("os", "getenv", pure: True, jail: False,
  on: sys.agents())("%s")'''


def parent_of(pid):
    status = pathlib.Path(f"/proc/{pid}/stat").read_text()
    return int(status.rpartition(")")[2].split()[1])


def mapper_seconds(agent):
    """Returns the processor time of an agent's own processes."""
    children = [child for each in pathlib.Path(f"/proc/{agent}/task").iterdir()
                for child in (each / "children").read_text().split()]
    return sum(map(shell.process_s, children))


@unittest.skipUnless(python_case.HAS_PACKAGES, "needs python-packages")
class Clusters(python_case.PythonTest):
    def setUp(self):
        super().setUp()
        self.enterContext(mock.patch.object(sys, "path", [
            each for each in sys.path
            if each != str(python_case.ROOT / "python")]))
        self.write("numbers", "".join(f"{n}\n" for n in range(LINES)))

    def agents(self):
        found = processes(self.folder, b"m31d\0--stdio")
        return [each for each in found if parent_of(each) not in found]

    def assert_works_and_survives(self, session, lose_worker):
        expected = self.connect().run(FLOW)
        ready = '[n.cores for n in sys.agents() if n.state == "ready"]'
        shell.eventually(lambda: session.run(ready) == [1, 1, 1])
        agents = self.agents()
        self.assertEqual(len(agents), 3)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            flow = pool.submit(session.run, FLOW)
            shell.eventually(lambda: min(map(mapper_seconds, agents)) > 0.1,
                             "all agents work on the flow")
            self.assertFalse(flow.done())
            lose_worker(agents[0])
            self.assertEqual(flow.result(), expected)
        shell.eventually(lambda: set(self.agents()) - set(agents)
                         and session.run(ready) == [1, 1, 1], "a new agent")
        self.assertEqual(len(set(session.run(
            'sys.agents() | map(n => python.function("model.py", '
            '"WORKER.upper", on: n)())'))), 3)
        session.close()
        self.await_no(b"m31d")
        self.await_no()

    def test_ray(self):
        os.environ.update(RAY_USAGE_STATS_ENABLED="0", RAY_TMPDIR=self.folder,
                          RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER="0")
        import ray.cluster_utils
        cluster = ray.cluster_utils.Cluster()
        self.addCleanup(cluster.shutdown)
        for cores in 0, 2, 2, 2:
            cluster.add_node(num_cpus=cores, num_gpus=cores,
                             node_ip_address="127.0.0.1",
                             include_dashboard=False)
        ray.init(address=cluster.address)
        self.addCleanup(ray.shutdown)
        session = self.connect(ray=True, cores=1, place="agents")
        shell.eventually(lambda: ray.available_resources().get("CPU") == 3)
        self.assert_works_and_survives(session, lambda agent: os.kill(
            parent_of(parent_of(agent)), signal.SIGKILL))  # a whole node
        shell.eventually(lambda: ray.available_resources().get("CPU") == 4)
        ray.shutdown()
        with m31.connect(ray=cluster.address, gpus=1) as session:
            self.assertEqual(session.run("sys.agents() | map(.cores)"), [2, 2])
            self.assertEqual(session.run(VARIABLE % "OMP_NUM_THREADS"), "1")
            self.assertIn(session.run(VARIABLE % "CUDA_VISIBLE_DEVICES"),
                          ["0", "1"])
        self.assertFalse(ray.is_initialized())
        ray.init(address=cluster.address,
                 runtime_env={"env_vars": {"OMP_NUM_THREADS": "2"}})
        with m31.connect(ray=True) as session:
            self.assertEqual(session.run(VARIABLE % "OMP_NUM_THREADS"), "2")
        with self.assertRaisesRegex(m31.SessionEnded, "enough GPUs"):
            m31.connect(ray=True, gpus=3)

    def test_dask(self):
        import dask
        import distributed
        # Nothing may wait until Dask gives up on a dead worker.
        self.enterContext(
            dask.config.set({"distributed.comm.timeouts.connect": "1h"}))
        # Its default looks up the route to a public address.
        distributed.utils._get_ip = lambda *_, **__: "127.0.0.1"
        client = self.enterContext(distributed.Client(
            n_workers=3, threads_per_worker=1, host="127.0.0.1",
            dashboard_address=None, silence_logs=logging.CRITICAL))
        session = self.connect(dask=client, place="agents")

        def retirable():
            return client.sync(client.scheduler.workers_to_close, n=3)
        shell.eventually(lambda: not retirable(), "all workers count as busy")
        self.assertEqual(client.submit(abs, -2).result(), 2)
        self.assert_works_and_survives(
            session, lambda agent: os.kill(parent_of(agent), signal.SIGKILL))
        shell.eventually(lambda: len(retirable()) == 3, "all workers are free")
        self.assertNotIn("m31", str(client.run(
            lambda dask_worker: list(dask_worker.handlers))))
        self.assertEqual(client.submit(abs, -1).result(), 1)


if __name__ == "__main__":
    python_case.restart_with_packages(*ISOLATED)
    unittest.main(warnings="ignore")  # Ray leaves files open.
