#!/usr/bin/python3
"""A local or stored table is read in one version while it is saved again."""
import os
import subprocess
import unittest

from racing_saves import race, shell

needs_duckdb = unittest.skipUnless(shell.HAS_DUCKDB, "needs duckdb")


class Local(shell.ShellTest):
    def assert_notices_later_saves(self, ending, options):
        def save(keys):
            return (f"0..{keys} | map(k => {{k, v: {keys}}})"
                    f' | host.save("out/t.{ending}", by: .k{options})\n')
        # After two saves, a file system may have reused the first inodes.
        for later in save(2), save(4), save(3) * 2:
            self.assert_fails(self.code(
                f'{save(3)}listed = files("out")\n{later}'
                f"listed | {ending} | sumBy(.v)"), "saved again")

    def test_parts_that_were_replaced_are_not_read(self):
        self.assert_notices_later_saves("csv", ", parts: True")

    def test_files_with_keys_that_were_replaced_are_not_read(self):
        for rule in "False", "True":
            self.assert_notices_later_saves("csv", f", replace: {rule}")

    @needs_duckdb
    def test_parquet_parts_that_were_replaced_are_not_read(self):
        self.assert_notices_later_saves("parquet", ", parts: True")

    def test_a_kill_before_the_rename_adds_no_rows(self):
        os.mkdir(self.path("t"))
        self.write("t/a.txt", "old\n")
        kill = "--inject=/^rename:error=EIO:signal=KILL"
        # On NFS, a file without a name cannot be linked.
        for faults in [kill], [kill, "--inject=linkat:error=EPERM"]:
            done = subprocess.run(
                ["strace", "-f", *faults, shell.SHELL, "-c",
                 '["new"] | host.save("t/a.txt")'], cwd=self.folder,
                env=self.environment, capture_output=True)
            self.assertIn(b"killed by SIGKILL", done.stderr)
            self.assert_prints('files(["t", "t/*"])', "old\nold")

    def test_only_a_save_of_all_its_keys_completes_a_failed_one(self):
        def save(keys):
            return self.code(f"{keys} | map(k => {{k, v: 1}})"
                             ' | host.save("t/rows.csv", by: .k,'
                             " replace: False)")
        os.makedirs(self.path("t/k=3/rows.csv"))
        self.assert_fails(save([1, 2, 3]), "k=3")
        os.rmdir(self.path("t/k=3/rows.csv"))
        self.assert_ok(save([1, 4]))
        self.assert_fails(self.code('files("t")'), "only some of the files")
        self.write("t/note", "a")
        self.assertEqual(self.code('files("t/*")').text, "a\n")
        self.assert_ok(save([0, 1, 2, 3]))
        self.assert_prints('files("t/*/*") | csv | count', "5")

    def test_saves_with_different_first_keys_take_turns(self):
        self.assert_prints("""fn save(v: Int):
  rows = ([v] + list(300..400)) | map(k => {k, v})
  rows | host.save("t/r.csv", by: .k, replace: False)
for _ in 0..10:
  _ = [1, 2] | parallel(save, jobs: 2)
  print(files("t/k=3*/*") | csv | countBy(.v) | len)""", "\n".join("1" * 10))

    def test_logs_may_still_grow_and_be_replaced(self):
        os.makedirs(self.path("logs/day=1"))
        for name in "logs/day=1/a", "logs/b":
            self.write(name, "old\n")
        self.assert_prints("""listed = files("logs")
host.append("logs/day=1/a", "more\\n"); host.write("logs/b", "new\\n")
listed""", "new\nold\nmore")


class Races(shell.ShellTest):
    def test_local_parts(self):
        race(self, 'host.save("t.csv", by: .k, parts: True)',
             'files("t.csv") | csv')

    @needs_duckdb
    @shell.long_case
    def test_local_parquet_by_a_pattern(self):
        race(self, 'host.save("t.parquet", by: .k, parts: True)',
             'files("t.parquet/*/*") | parquet')

    @shell.long_case
    def test_local_files_with_keys(self):
        race(self, 'host.save("t/rows.csv", by: .k)', 'files("t") | csv',
             keys="5")

    def test_the_store_refuses_no_read(self):
        for options, keys in ("", "5"), (", parts: True", "2 + v % 5"):
            self.assertEqual(0, race(
                self, f'fs.save("/t/rows.csv", by: .k{options})',
                'fs.files("/t") | csv', keys=keys))
            self.assert_prints('_ = fs.remove("/t/**"); len(fs.list("/**"))',
                               "0")


if __name__ == "__main__":
    unittest.main()
