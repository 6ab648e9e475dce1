#!/usr/bin/python3
"""Parquet and DuckDB where no jail can be created."""
import os
import pathlib
import subprocess
import unittest

from delta_tables import Table
from parquet_test import (COUNT, SAVE_MANY, SAVE_INPUT, WithDuckDB, shell,
                          writer_of)
import container


class InContainer(WithDuckDB):
    def launch(self, code, stdin=subprocess.PIPE, **variables):
        process = subprocess.Popen(
            [*container.PREFIX, shell.SHELL, "-c", code], cwd=self.folder,
            env=self.environment | variables, stdin=stdin,
            stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def code(self, code, **options):
        process = self.launch(code, **options)
        out, err = process.communicate(timeout=60 * shell.PATIENCE)
        return shell.Done(process.returncode, out, err)

    def test_files_are_saved_and_read_from_every_source(self):
        self.assert_ok(self.code(SAVE_MANY))
        total = str(sum(range(COUNT)))
        self.duck("copy (select sum(n) from 't.parquet') to 'sum.csv'")
        self.assertIn(total, pathlib.Path(self.path("sum.csv")).read_text())
        self.assert_ok(self.code(
            'files("t.parquet") | parquet'
            ' | fs.save("/k.parquet", by: .k, parts: True)'))
        for source in 'files("t.parquet")', 'fs.files("/k.parquet")', "stdin":
            with open(self.path("t.parquet"), "rb") as file:
                self.assert_prints(source + " | parquet | sumBy(.n)", total,
                                   stdin=file)
        self.write("empty", "")
        self.assert_fails(self.code('files("empty") | parquet'),
                          "not a Parquet file")

    def test_reading_needs_no_duckdb(self):
        table = Table(self, "t", {"n": "long"})
        table.commit(table.add("a", "from range(5) t(n)", deleted=[1, 2]))
        table.checkpoint()
        for name, total in ("t/a.parquet", "10"), ("t", "7"):
            flow = f'files("{name}") | parquet | sumBy(.n)'
            for code in flow, f"sandbox({{host}}).run(() => {flow})":
                self.assert_prints(code, total, M31_DUCKDB="/none.so")

    def test_the_writer_has_a_filter_of_its_own(self):
        process = self.launch(SAVE_INPUT)
        writer = writer_of(process)

        def filters(pid):
            status = pathlib.Path(f"/proc/{pid}/status").read_text()
            return int(status.partition("Seccomp_filters:")[2].split()[0])
        shell.eventually(lambda: filters(writer) == filters(process.pid) + 1,
                         "the writer confines itself")

    def test_the_memory_limit_of_a_sandbox_applies_to_reading(self):
        self.duck("copy (select repeat(unnest(['a', 'z']), 50_000_000) s)"
                  " to 't.parquet'")
        self.assert_fails(self.code(
            "sandbox({host}, limits: {memory: 30mib}).run(() => "
            'files("t.parquet") | parquet | filter(r => r.s == "m") | count)'
        ), "LimitExceeded")

    def test_programs_and_queries_only_leave_the_jail_on_request(self):
        query = 'duck.query([{n: 1}, {n: 2}], "select sum(n) s from rows"%s)'
        for code in 'sh("true")', query % "":
            self.assert_fails(self.code(code), "jail: False")
        os.mkdir(scratch := self.path("scratch"))
        self.assert_prints(query % ", jail: False" + " | map(.s)", "3",
                           TMPDIR=scratch)
        self.assertEqual(os.listdir(scratch), [])


if __name__ == "__main__":
    unittest.main()
