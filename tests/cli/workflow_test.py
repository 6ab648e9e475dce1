#!/usr/bin/python3
"""A whole project of tasks: dry runs, intermediate files, and random edits
after which the outputs have to equal those of a run from nothing."""
import os
import pathlib
import shutil
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import jail  # noqa: E402
import seeds  # noqa: E402
import shell  # noqa: E402

ROUNDS = int(os.environ.get("M31_TEST_ROUNDS") or 30)
# Each has a command, its inputs, its outputs and its options.
TASKS = [
    ("cat src/*/* | mark > all", "src", "all", "intermediate: True"),
    ("sort -u all > sorted", "all", "sorted", "intermediate: True"),
    ("mkdir -p parts/d; for w in $(cat sorted); do cp sorted parts/d/$w; done",
     "sorted", "parts", "jail: False"),
    ("cat title all | tee report | wc -l > count", "title all", "report count",
     "")]
JOB = "".join(
    f'print(sh.task("{command}", split("{reads}"), split("{writes}"), '
    f"{options}).ran)\n" for command, reads, writes, options in TASKS)
PARTS = """
sh.task("echo a > d/a", [], ["d/a"], intermediate: True)
sh.task("echo b > d/b", [], ["d/b"], intermediate: True)
sh.task("mkdir -p d/e/f; echo c > d/e/c", [], ["d/e"], intermediate: True)
"""


def outputs_in(folder):
    paths = [folder / "report", folder / "count", *folder.glob("parts/**/*")]
    return {str(path.relative_to(folder)): path.read_text() for path in paths
            if path.is_file() and not path.name.startswith("note")}


class WorkflowTest(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.top = pathlib.Path(self.folder)
        self.project = self.top / "project"
        self.notes = set()
        for name in "project/src/a/1", "project/title", "disk/1":
            self.put(self.top / name, "first\n")
        self.change_tool("x")
        self.environment["PATH"] = f"{self.top}/bin:{os.environ['PATH']}"

    def put(self, path, text):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def change_tool(self, word):
        self.put(self.top / "bin/mark", f"#!/bin/sh\nsed s/^/{word}/\n")
        (self.top / "bin/mark").chmod(0o755)

    def begin(self, *options, job=JOB):
        return subprocess.Popen(
            [shell.SHELL, *options, "-c", job], cwd=self.project, text=True,
            env=self.environment, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def run_job(self, *options, job=JOB):
        """Returns the numbers of the tasks that have run."""
        with self.begin(*options, job=job) as run:
            self.printed, self.said = run.communicate(
                timeout=60 * shell.PATIENCE)
        self.assertEqual(run.returncode, 0, self.said)
        return [i for i, ran in enumerate(self.printed.split())
                if ran == "True"]

    def remove(self, *names):
        subprocess.run(["rm", "-rf", *names], cwd=self.project, check=True)

    @unittest.skipIf(shell.ATTACHED, "a session has no dry run")
    def test_a_dry_run_lists_what_is_out_of_date(self):
        self.assertEqual(self.run_job("--dry-tasks"), [])
        self.assertEqual(self.said.count("it has not run before"), 4)
        self.assertEqual(sorted(os.listdir(self.project)), ["src", "title"])
        self.run_job()
        self.remove("all")
        self.run_job("--dry-tasks")
        self.assertEqual(self.said, "")
        self.put(self.project / "title", "second\n")
        self.run_job("--dry-tasks")
        self.assertEqual(self.said.splitlines(), [
            "sh.task: would make all, because all is missing",
            "sh.task: would make report, because title has changed"])
        self.change_tool("y")
        self.run_job("--dry-tasks")
        self.assertIn("parts, because sorted would be made first", self.said)
        self.assertEqual(self.run_job(), [0, 1, 2, 3])

    def test_intermediate_files_are_only_made_when_they_are_needed(self):
        self.run_job()
        self.remove("all", "sorted")
        self.project = self.project.rename(self.top / "renamed")
        self.assertEqual((self.run_job(), self.said), ([], ""))
        self.remove("parts")
        self.assertEqual(self.run_job(), [2])
        self.assertEqual(self.said.count("making"), 3)
        self.assertEqual(outputs_in(self.project), self.from_nothing())

    def test_a_folder_is_not_read_without_its_intermediate_files(self):
        job = ('sh.task("echo a > d/a", writes: ["d/a"], intermediate: True)\n'
               'sh.task("ls d > report", reads: ["d"], writes: ["report"])\n'
               'host.remove("d/a")')
        for _ in range(2):
            self.run_job(job=job)
            self.assertEqual((self.project / "report").read_text(), "a\n")

    def test_a_listing_does_not_omit_deleted_intermediate_files(self):
        patterns = ["d/*", "./d/?", "*/{a,c}", "**/c", "d/**", "d/a", "d/*.x",
                    "../project/d/*/*", f"{self.project}/d/[ab]"]
        job = PARTS + "".join(f'print(host.list("{each}"))\n'
                              for each in patterns)
        self.run_job(job=job)
        listed = self.printed
        self.remove("d/a", "d/e")
        self.run_job(job=job)
        self.assertEqual((self.printed, self.said), (listed, ""))
        for reader in ('files("d/*")', 'files("d")', 'files(["d/b", "d/a"])',
                       'host.read("d/a")'):
            self.run_job(job=PARTS + f"try: _ = {reader}\n"
                         "catch (e: NotFound): print(e.message)")
            self.assertIn("d/a, because this intermediate file", self.printed)
        self.run_job(job=PARTS + 'host.remove("d/a"); files("d/*") | count')
        self.assertEqual(self.printed, "1\n")

    @unittest.skipIf(shell.ATTACHED, "a session has no dry run")
    def test_a_dry_run_warns_if_the_script_lists_an_output(self):
        self.run_job("--dry-tasks", job=PARTS + 'host.list("src/*/*")')
        self.assertNotIn("warning", self.said)
        self.run_job("--dry-tasks", job=PARTS + 'host.list("d/*")')
        self.assertRegex(self.said, "this dry run has not made .*d/a")

    def test_a_file_from_a_run_under_another_name_does_not_stay(self):
        job = 'sh.task("mkdir -p parts; cd parts; touch %s", [], ["parts"])'
        for name, files in ("one", "a"), ("two", "a b"), ("one", "a"):
            self.project = self.project.rename(self.top / name)
            self.run_job(job=job % files)
        self.assertEqual(os.listdir(self.project / "parts"), ["a"])

    def test_many_tasks_may_need_one_deleted_file(self):
        job = (r'sh.task(": > a", [], ["a"], intermediate: True)' "\n"
               r'0..40 | parallel(i => sh.task("cp a d/\(i)", ["a"], '
               r'["d/\(i)"], jail: False), jobs: 8) | count')
        self.run_job(job=job)
        self.remove("a", "d")
        self.run_job(job=job)
        self.assertEqual(self.said.count("making a again"), 1)

    def from_nothing(self):
        """Runs the commands without M31, on a copy of the sources."""
        fresh = self.top / "fresh"
        shutil.rmtree(fresh, ignore_errors=True)
        shutil.copytree(self.project / "src", fresh / "src")
        shutil.copy(self.project / "title", fresh)
        subprocess.run(["sh", "-ec", "\n".join(task[0] for task in TASKS)],
                       cwd=fresh, env=self.environment, check=True)
        return outputs_in(fresh)

    def change_something(self, rng):
        word, here = rng.choice("pqr"), self.project
        made = sorted(outputs_in(here))
        match rng.randrange(9):
            case 0:
                name = rng.choice(["title", "../disk/1", "src/a/1"])
                self.put(here / name, word + "\n")
            case 1:
                self.put(here / "src/b" / word, word + "\n")
            case 2:
                self.remove(rng.choice(["src/b", "src/c", "src/link"]))
            case 3:
                self.remove("src/link")
                (here / "src/link").symlink_to(
                    rng.choice([self.top / "disk", "../../disk", "a"]))
            case 4 if (here / "src/b").exists():
                self.remove("src/c")
                (here / "src/b").rename(here / "src/c")
            case 5:
                self.project = here.rename(self.top / word)
            case 6:
                self.remove(*rng.sample(["all", "sorted", *made], 2))
            case 7:
                name = f"note{len(self.notes)}"
                self.notes.add(name)
                self.put(here / rng.choice(["parts", "parts/d"]) / name,
                         name)
            case _:
                self.change_tool(word)

    def kill_a_run(self, rng):
        with self.begin() as run:
            for _ in range(rng.randint(1, 3)):
                run.stderr.readline()
            shell.let_time_pass(rng.uniform(0, 0.015))
            run.kill()

    def test_any_history_gives_the_outputs_of_a_run_from_nothing(self):
        rng = seeds.generator("workflow")
        for number in range(ROUNDS):
            for _ in range(rng.randint(1, 3)):
                self.change_something(rng)
                if rng.random() < 0.4:
                    self.kill_a_run(rng)
            self.run_job()
            self.assertEqual(outputs_in(self.project), self.from_nothing(),
                             f"in round {number}: {self.said}")
            self.assertEqual(
                {path.read_text()
                 for path in self.project.glob("parts/**/note*")}, self.notes)
            self.assertEqual((self.run_job(), self.said), ([], ""))


def setUpModule():
    jail.require()


if __name__ == "__main__":
    unittest.main()
