#!/usr/bin/python3
"""share/examples/job_queue runs durably on three members, while it is edited
and loses a machine."""
import pathlib
import shutil
import unittest

import agents
import machines
import moving
import shared_store
import shell

EXAMPLE = pathlib.Path(shell.SOURCE_DIR, "share/examples/job_queue")
STORE_PLUGINS = ('for name in host.list("plugins/*.m31"): '
                 'fs.write("/m31/" + name, host.read(name))')


@shared_store.needs_release
class JobQueue(moving.MovingTest):
    def in_program(self, *command):
        return self.laptop.output("env", "-C", self.program, *command)

    def on_store(self, code):
        return self.in_program("m31sh", "--store", "shared", "-c", code)

    def edit(self, module, old, new):
        text = (self.program / module).read_text()
        self.assertIn(old, text)
        (self.program / module).write_text(text.replace(old, new))

    def add_jobs(self, numbers, plugin, text='"\\(n)"'):
        self.on_store(f'import jobs\nfor n in {numbers}: '
                      f'jobs.add(n, "{plugin}", {text})')

    def await_all_done(self):
        agents.eventually(lambda: self.stored(
            'fs.space("job") | filter(r => "Waiting" in show(r.state)) | count'
        ).strip() == "0", self.log)

    def log(self):
        return self.laptop.run("m31sh", "sessions", "--log", "work")[1]

    def test_each_job_is_done_once_and_the_log_explains_each_retry(self):
        self.program = self.laptop.home / "queue"
        shutil.copytree(EXAMPLE, self.program)
        (self.program / "plugins/spin.m31").write_text(
            "fn run(text: String) -> String:\n  while True: None\n  text\n")
        self.on_store(STORE_PLUGINS)
        owner = self.members[1]
        start = self.shell_at(owner, "main.m31")
        self.assertIn("started: 0 of 0", self.in_program(*start))
        self.add_jobs("0..10", "square")
        self.add_jobs("[10]", "square", '"ten"')
        self.await_all_done()

        self.edit("jobs.m31", "Done(result: String)",
                  "Done(result: String) | Failed(why: String)")
        self.edit("workers.m31", 'jobs.Done("failed: \\(e.message)")',
                  "jobs.Failed(e.message)")
        self.assertIn("started: 0 of 11", self.in_program(*start))
        self.add_jobs("[11]", "spin")
        self.await_all_done()
        log = self.log()
        self.assertRegex(log, r"\[stopped \d+ fibrils of the previous run]")
        self.assertEqual(log.count('ValueError: '), 2, log)
        self.assertEqual(log.count("plugins/square.m31:1)"), 2, log)
        self.assertEqual(log.count("LimitExceeded"), 2, log)

        self.add_jobs("12..400", "shout")
        self.kill(owner)
        self.add_jobs("400..410", "square")
        self.await_all_done()
        rows = self.on_store("""import jobs
for r in fs.space("job"):
  match r.state:
    jobs.Done(result) => print(r.runs, split(result, ":")[0])
    _ => print(r.runs, "Failed")""").splitlines()
        self.assertEqual(rows, [f"1 {result}" for result in [
            *(n * n for n in range(10)), "failed", "Failed",
            *(f"{n}!" for n in range(12, 400)),
            *(n * n for n in range(400, 410))]], self.log())


if __name__ == "__main__":
    if shell.RELEASE:
        machines.isolate()
    unittest.main()
