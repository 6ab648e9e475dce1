"""A test case for golden homes whose stores have the records of tasks, and
whose sessions have the service `sales`, which buy.m31 has called twice.

The folder `project` of the archive has the files of the tasks."""
import pathlib
import subprocess

import golden_homes
import shell

# The record of a task contains the absolute paths of its files.
IN_PROJECT = ["unshare", "--mount", "sh", "-ec",
              'mount --bind project /mnt; cd /mnt; exec "$@"', "sh"]


class TasksTest(golden_homes.HomesTest):
    task_outputs: tuple[str, ...]  # expected.txt ends with these files.

    def setUp(self):
        super().setUp()
        if any(pathlib.Path(each).resolve().is_relative_to("/mnt")
               for each in (self.golden, shell.SHELL, self.folder)):
            self.skipTest("a mount on /mnt would hide the test's own files")

    def expected(self, name):
        return (self.golden / name).read_text(encoding="utf-8")

    def script(self, home, store, name, *options):
        return self.m31sh(home, "--store", store, *options, self.golden / name)

    def script_in_project(self, home, store, name, *options):
        return subprocess.check_output(
            [*IN_PROJECT, shell.SHELL, "--store", store, *options,
             self.golden / name],
            cwd=self.folder, env={**self.environment, **self.of(home)},
            stdin=subprocess.DEVNULL, encoding="utf-8",
            timeout=60 * shell.PATIENCE)

    def assert_whole(self, home, store, *options):
        """All tasks are reused, and run again when their inputs change."""
        self.m31sh(home, "store", "check", "--store", store)
        printed = self.script_in_project(home, store, "look.m31", *options)
        printed += self.script_in_project(home, store, "tasks.m31")
        with open(self.root / "project/fruit.txt", "ab") as fruit:
            fruit.write(b"apple\n")
        printed += self.script_in_project(home, store, "tasks.m31")
        for name in self.task_outputs:
            printed += (self.root / "project" / name).read_text()
        self.assertEqual(printed, self.expected("expected.txt"))
        self.m31sh(home, "store", "check", "--store", store)

    def assert_service_has_its_state(self, home, store):
        """buy.m31 prints the stock in the service's state, and the sales in
        the store."""
        self.assertEqual(self.script(home, store, "buy.m31"), "91 9\n")
