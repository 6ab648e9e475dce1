#!/usr/bin/python3
"""Agents from a real Slurm."""
import json
import os
import shlex
import signal
import unittest

import agents
import crawl
import machines
import shell
import slurm

WAIT = 'print("up"); stdin | count'
# Prints the node and the cores of each agent.
PLACES = """print(sys.agents() | map(n =>
  "\\(host.env("SLURMD_NODENAME", on: n.name)):\\(n.cores)") | sort)"""
NAMES = 'sys.agents() | filter(n => n.state == "ready") | map(.name)'


class Slurm(crawl.CrawlTest):
    def setUp(self):
        super().setUp()
        self.cluster = slurm.Cluster(self)

    def begin(self, connect, code, *options):
        return self.cluster.start("m31sh", "--connect", connect, *options,
                                  "-c", code)

    def await_line(self, stream, pattern):
        for line in stream:
            if pattern in line:
                return line
        self.fail(f"it ended without {pattern}")

    def occupy(self, *options):
        """Returns a job that has every core until its input ends."""
        job = self.cluster.start("srun", "-u", "-N3", "-n3", "-c4", *options,
                                 "sh", "-c", "echo up; exec cat")
        self.assertEqual(job.stdout.readline(), "up\n")
        return job

    def test_agents_have_their_jobs_cores_and_end_with_the_shell(self):
        self.assertEqual(self.cluster.output(
            "m31sh", "--connect", "slurm:2", "--slurm-args", "-c 3", "-c",
            'print([(n.name, n.cores) for n in sys.agents()])\n'
            'sh.each("echo $SLURM_JOB_ID") | map(.output) | distinct | count'),
            '[("slurm-1", 3), ("slurm-2", 3)]\n2')
        agents.eventually(lambda: not self.cluster.jobs())

    def test_no_job_is_left_however_the_shell_ends(self):
        self.cluster.complaint("m31sh", "--connect", "slurm:2", "-c", "1 // 0")
        self.assertEqual(self.cluster.jobs("-t", "PENDING,RUNNING"), [])
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGKILL):
            process = self.begin("slurm:2", WAIT)
            self.assertEqual(process.stdout.readline(), "up\n")
            self.assertEqual(len(self.cluster.jobs("-t", "RUNNING")), 2)
            process.send_signal(number)
            agents.eventually(lambda: not self.cluster.jobs())

    def test_a_pending_job_is_shown_with_its_reason_and_is_cancelled(self):
        other = self.occupy()
        for number in (signal.SIGINT, signal.SIGTERM):
            process = self.begin("slurm:1", "1")
            self.assertRegex(
                self.await_line(process.stderr, "(Resources)"),
                r"^m31sh: waiting for slurm-1: job \d+ is pending")
            process.send_signal(number)
            agents.eventually(lambda: not self.cluster.jobs())
        process = self.begin("slurm:1", NAMES)
        self.await_line(process.stderr, "is pending")
        other.stdin.close()
        self.assertEqual(process.stdout.read(), "slurm-1\n")

    def test_a_preempted_agent_changes_no_result_and_comes_back(self):
        process = self.begin("slurm:1", agents.COUNT + f"""
work = [spawn count(3s) for _ in 0..2]
while sys.agents()[0].turns == 0: sys.sleep(10ms)
print("up")
print(sys.gather(work))
stdin | count
while isEmpty({NAMES}): sys.sleep(10ms)
sh("echo back", on: "slurm-1").trim()""", "--place", "agents")
        self.assertEqual(process.stdout.readline(), "up\n")
        urgent = self.occupy("-p", "urgent")
        self.assertRegex(
            self.await_line(process.stderr, "submitted again"),
            "^m31sh: slurm-1 was lost .*: 1 of at most 3 times")
        self.assertEqual(process.stdout.readline(), "[True, True]\n")
        urgent.stdin.close()
        process.stdin.close()
        self.assertEqual(process.stdout.read(), "back\n")

    def test_a_job_is_submitted_again_at_most_three_times(self):
        process = self.begin("slurm:1", f"""for _ in stdin:
  while isEmpty({NAMES}): sys.sleep(10ms)
  print("up")""")
        for expected in ("1 of", "2 of", "3 of", "is not submitted again"):
            print(file=process.stdin, flush=True)
            self.assertEqual(process.stdout.readline(), "up\n")
            self.cluster.output("scancel", "-n", "m31")
            self.assertIn(expected, self.await_line(process.stderr, "lost"))
        agents.eventually(lambda: not self.cluster.jobs())

    def test_inside_an_allocation_each_task_is_an_agent(self):
        self.assertEqual(self.cluster.output(
            "salloc", "-N2", "-n4", "-c2", "--mem=2000", "m31sh", "--connect",
            "slurm:", "-c", 'print(sys.agents() | map(.cores))\n'
            'sh.each("echo $SLURM_JOB_ID") | map(.output) | distinct | count'),
            "[2, 2, 2, 2]\n1")

    def assert_places(self, job, expected, *options):
        printed = self.cluster.output(*shlex.split(job), "m31sh", "--connect",
                                      "slurm:", *options, "-c", PLACES)
        self.assertEqual(json.loads(printed), expected.split())

    def test_agents_use_all_cores_of_whole_nodes(self):
        self.assert_places("salloc -N2 --exclusive", "n1:4 n2:4")
        self.assert_places("salloc -N2 --ntasks-per-node=2 --exclusive",
                           "n1:2 n1:2 n2:2 n2:2")
        self.assert_places("salloc -N2 --exclusive", "n1:3 n2:3",
                           "--slurm-args", "-c 3")

    def test_agents_start_inside_an_interactive_step(self):
        self.assert_places("srun -w n1 -c4", "n1:4")
        # As with --pty, only the first task runs the shell.
        first = """sh -c '[ $SLURM_PROCID != 0 ] || exec "$@"' sh"""
        self.assert_places(f"srun -w n1,n2 --ntasks-per-node=2 -c2 {first}",
                           "n1:2 n1:2 n2:2 n2:2")

    def test_a_session_inside_an_allocation_starts_the_other_agents(self):
        self.assert_places("salloc -N3 --exclusive", "n2:4 n3:4", "--attach")

    def test_agents_start_without_an_exported_environment(self):
        (self.cluster.home / "job.m31").write_text(
            'print(host.env("WHO", on: "slurm-1"))')
        m31sh = os.path.join(shell.BUILD_DIR, "m31sh")
        exports = " ".join(each for each in self.cluster.prefix
                           if each.startswith(("PATH=", "LD_LIBRARY_PATH=")))
        self.cluster.output(
            "sbatch", "--wait", "--export=NONE", "-o", "printed", "-e", "log",
            "--wrap",
            f"WHO=job {exports} {m31sh} --connect slurm: job.m31")
        self.assertEqual((self.cluster.home / "printed").read_text(), "job\n")

    def test_an_attached_session_gets_further_jobs(self):
        self.assertEqual(self.cluster.output(
            "m31sh", "--connect", "slurm:3", "--attach", "-c",
            'sh.each("echo $SLURM_JOB_ID", on: sys.nodes()) | map(.output)'
            " | distinct | count"), "3")
        agents.eventually(lambda: not self.cluster.jobs())

    def test_a_wrong_request_gives_one_sentence(self):
        self.assertRegex(
            self.cluster.complaint("m31sh", "--connect", "slurm:3",
                                   "--slurm-args", "-p nope", "-c", "1"),
            r"\Am31sh: slurm: .*partition.*nope.*sinfo.*\n\Z")

    @unittest.skipUnless(shell.RELEASE, "its programs compute for too long")
    def test_figure_2_is_exact(self):
        # The shell stays beside the web server, and its srun is the cluster's.
        srun = shlex.join([*self.cluster.prefix, "srun"])
        os.chmod(self.write("srun", f'#!/bin/sh\nexec {srun} "$@"\n'), 0o755)
        self.environment["PATH"] = self.folder + ":" + os.environ["PATH"]
        ran, *_ = self.crawl("--connect", "slurm:3", "--place=away")
        self.assertGreater(ran, 20)


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
