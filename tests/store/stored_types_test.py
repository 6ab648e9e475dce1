#!/usr/bin/python3
"""The store compares declared types by their structure, and a sum type may
gain cases at its end."""
import pathlib
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import shell  # noqa: E402

OLD = "type State = Waiting() | Done(seconds: Int)\n"
NEW = OLD.replace("\n", " | Failed(why: String)\n")
SPACE = ('fs.addSpace({key: "job", value: {state: State, past: List[State?]}, '
         "opts: {versioning: True}})\n")
STATES = 'print(fs.space("job") | map(r => (r.state, r.past)) | list)'


class StoredTypes(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.assert_ok(self.code(
            OLD + SPACE + 'fs.put({job: "a", state: Done(42), past: [None]})'))

    def add_failed_job(self):
        self.assert_ok(self.code(
            NEW + SPACE + 'fs.put({job: "b", state: Failed("x"), '
            'past: [Failed("y"), Waiting()]})'))

    def test_old_records_are_read_and_found_with_the_new_type(self):
        self.add_failed_job()
        self.assert_prints(
            NEW + SPACE + STATES + "\n"
            "print(fs.search({state: Done(42)}) | map(.job),"
            ' fs.search({state: Failed("x")}) | map(.job))',
            '[(Done(seconds: 42), [None]), '
            '(Failed(why: "x"), [Failed(why: "y"), Waiting()])]\n["a"] ["b"]')
        self.assertIn("sound", self.run_shell("store", "check").text)

    def test_an_older_program_only_fails_when_it_reads_a_new_case(self):
        self.add_failed_job()
        self.assert_prints(
            OLD + SPACE + 'fs.put({job: "c", state: Done(1), past: []})\n'
            'print(fs.get({job: "a"})?.state == Done(42))', "True")
        self.assert_fails(self.code(OLD + SPACE + STATES),
                          "StoreError", "State.Failed")

    def test_a_type_may_move_into_a_module(self):
        self.write("queue.m31", OLD)
        self.assert_prints(
            "import queue\n" + SPACE.replace("State", "queue.State") +
            'fs.put({job: "b", state: queue.Waiting(), past: [queue.Done(1)]})'
            '\nprint(fs.get({job: "a"})?.state == queue.Done(42))', "True")
        self.assert_prints(OLD + SPACE + 'print(fs.get({job: "b"})?.past)',
                           "[Done(seconds: 1)]")

    def test_other_changes_are_refused_with_both_declarations(self):
        self.add_failed_job()
        for other in ["Done(seconds: Int) | Waiting()",
                      "Waiting() | Done(seconds: Float)",
                      "Waiting() | Done(seconds: Int) | Lost()"]:
            self.assert_fails(
                self.code(f"type State = {other}\n" + SPACE), "StoreError",
                NEW[5:-1], other, "gain cases at its end")

    def test_new_cases_survive_alterations_and_backups(self):
        self.add_failed_job()
        self.assert_ok(self.code(
            'fs.tag("before")\nfs.alterSpace("job", {add: {n: Int}, '
            'rename: {state: "now"}, drop: ["past"]})'))
        self.assert_ok(self.run_shell("store", "backup", "backup"))
        self.assert_ok(self.run_shell("store", "restore", "backup",
                                      "--replace"))
        self.assert_prints('print(fs.get({job: "b"}))',
                           '{job: "b", now: Failed(why: "x"), n: 0}')
        self.assert_prints(
            NEW + SPACE + 'sandbox({fs: fs.at("before")})'
            '.run(() => fs.get({job: "b"})?.past) | show',
            '[Failed(why: "y"), Waiting()]')


if __name__ == "__main__":
    unittest.main()
