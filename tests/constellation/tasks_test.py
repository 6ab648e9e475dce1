#!/usr/bin/python3
"""`sh.task` on machines that share no folder, through ssh and on Slurm."""
import json
import unittest

import agents
import machines
import seeds
import shared_store
import shell
import slurm

FILES = 100 // shell.SLOW
JOB = r"""
fn step(command: Code, from, to):
  sh.task("\(command) \(sh.path(from)) > \(sh.path(to))", reads: from,
          writes: [to], on: sys.agents())
tasks = host.list("*.txt") | parallel(f => [
  step("sort", [f], "sorted/\(f)"),
  step("cksum", ["sorted/\(f)", "reference"], "sums/\(f)"),
  step("tac", ["sums/\(f)"], "reversed/\(f)")]) | flatten
tasks.append(step("cat", host.list("reversed/*"), "all"))
print(toJson([t.writes[0]: t.node for t in tasks if t.ran]))
"""
TIDY = r"""
for n in ["a", "b"]:
  sh.task("echo \(n) > d/\(n)", [], ["d/\(n)"], intermediate: True, on: n)
parts = host.list("d/*")
sh.task("cat d/* > all", parts, ["all"], on: "a")
for part in parts: host.remove(part)
"""
# It only ends on machines that lack the file `stuck`.
STUCK = ('sh.task("echo a > out; test -e ~/stuck && sleep 1000; echo b >> out"'
         ', writes: ["out"], on: sys.agents()%s).node')


class Tasks(agents.AgentTest):
    def start_hosts(self, names):
        self.laptop = machines.Machine(self, "laptop")
        self.hosts = {name: machines.Machine(self, name) for name in names}
        for host in self.hosts.values():
            host.serve_ssh(self.laptop)
            machines.sh(f"mount -t tmpfs none {self.laptop.home}",
                        host.as_root)
        self.shell = ("m31sh", "--connect",
                      ",".join("ssh:" + name for name in names), "-c")

    def write_inputs(self, home):
        (home / "reference").write_bytes(
            seeds.generator("reference").randbytes(5_000_000))
        for number in range(FILES):
            (home / f"-it's {number}.txt").write_text(f"{number}\nb\na\n")

    def test_a_job_of_three_steps(self):
        self.start_hosts("abc")
        laptop = self.laptop
        self.write_inputs(laptop.home)
        laptop.output(*self.shell, "1")
        before = laptop.network_bytes()
        ran = json.loads(laptop.output(*self.shell, JOB))
        self.assertEqual(len(ran), 3 * FILES + 1)
        self.assertEqual(set(ran.values()), set("abc"))
        self.assertLess(laptop.network_bytes() - before, 5 * 5_000_000)
        self.assertEqual(laptop.output("cat", "all"), laptop.output(
            "sh", "-c", 'for f in sorted/./*; do cksum reference "$f"; done'))
        self.assertEqual(laptop.run(*self.shell, JOB), (0, "{}\n", ""))

        name = "-it's 3.txt"
        (laptop.home / name).write_text("a\nb\n3\n")
        self.assertEqual(list(json.loads(laptop.output(*self.shell, JOB))),
                         ["sorted/" + name])
        (laptop.home / name).write_text("new\n")
        _, output, errors = laptop.run(*self.shell, JOB)
        chain = [folder + name for folder in
                 ("", "sorted/", "sums/", "reversed/")] + ["all"]
        self.assertEqual(list(json.loads(output)), chain[1:])
        self.assertEqual(errors.splitlines(), [
            f"sh.task: making {made} again, because {read} has changed"
            for read, made in zip(chain, chain[1:])])

    def test_deleted_intermediate_files_and_a_dry_run(self):
        self.start_hosts("ab")
        laptop = self.laptop
        self.assertEqual(laptop.run(*self.shell, TIDY), (0, "", ""))
        self.assertEqual(laptop.run(*self.shell, TIDY), (0, "", ""))
        (laptop.home / "all").unlink()
        errors = laptop.run("m31sh", "--dry-tasks", *self.shell[1:], TIDY)[2]
        self.assertEqual(errors.count("would make"), 3, errors)
        self.assertNotIn("NotFound", errors)
        self.assertEqual(laptop.run(*self.shell, TIDY)[2].count("making"), 3)
        self.assertEqual(laptop.output("cat", "all"), "a\nb")

    def lose_agent_during(self, code):
        self.start_hosts("ab")
        victim = self.hosts["a"]
        (victim.home / "stuck").touch()
        run = self.laptop.start(*self.shell, code)
        agents.eventually(lambda: list(
            victim.home.glob(".cache/m31-tasks/.m31-task-*/*/out")))
        self.assertFalse((self.laptop.home / "out").exists())
        shared_store.kill_with_descendants(victim.sshd)
        return run.communicate(timeout=60 * shell.PATIENCE)

    def test_a_lost_task_runs_on_another_node(self):
        output, errors = self.lose_agent_during(STUCK % "")
        self.assertEqual(output, "b\n", errors)
        self.assertIn("continues on another node", errors)
        self.assertEqual((self.laptop.home / "out").read_text(), "a\nb\n")

    def test_without_the_jail_it_runs_at_most_once(self):
        _, errors = self.lose_agent_during(STUCK % ", jail: False")
        self.assertIn("Unknown", errors)
        self.assertFalse((self.laptop.home / "out").exists())

    def test_missing_tools_and_damaged_copies(self):
        self.start_hosts("ab")
        (self.hosts["b"].home / "tool").symlink_to("/bin/cp")
        (self.laptop.home / "src").mkdir()
        (self.laptop.home / "src/in").write_text("sound")
        task = ('sh.task("%s", reads: ["src"], writes: ["out"], '
                "on: sys.agents()%s).node")
        _, output, errors = self.laptop.run(
            *self.shell, task % ("~/tool -r src out", ""))
        self.assertEqual(output, "b\n", errors)
        self.assertRegex(errors, "on a: .*not found")
        self.assertRegex(self.laptop.complaint(
            *self.shell, task % ("echo bad > src/in; false", ", jail: False")),
            "on a: .*status 1")
        self.laptop.output(*self.shell, task % ("cp -r src out", ""))
        self.assertEqual((self.laptop.home / "out/in").read_text(), "sound")

    def test_on_slurm_shared_inputs_are_not_copied(self):
        cluster = slurm.Cluster(self)
        self.write_inputs(cluster.home)
        command = "m31sh", "--connect", "slurm:3", "-c", JOB
        self.assertEqual(set(json.loads(cluster.output(*command)).values()),
                         {"slurm-1", "slurm-2", "slurm-3"})
        kept = cluster.home.glob(".cache/m31-tasks/*/data")
        self.assertLess(max(each.stat().st_size for each in kept), 100_000)
        self.assertEqual(cluster.output(*command), "{}")


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
