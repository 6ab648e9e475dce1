#!/usr/bin/python3
"""The process that decodes Parquet files for a session."""
import os
import pathlib
import signal
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import parquet_test  # noqa: E402
import jail  # noqa: E402
import shell  # noqa: E402


def decoders_below(pid):
    found = []
    for children in pathlib.Path(f"/proc/{pid}/task").glob("*/children"):
        try:
            for child in children.read_text().split():
                name = pathlib.Path(f"/proc/{child}/comm").read_text()
                found += [int(child)] if name == "m31-duck\n" else []
                found += decoders_below(child)
        except (FileNotFoundError, ProcessLookupError):
            pass
    return found


class Decoder(parquet_test.WithDuckDB):
    def setUp(self):
        super().setUp()
        self.assert_ok(self.code(
            '[{a: 1, b: 2}] | host.save("t.parquet")\n'
            '[{a: 3}, {a: 4}] | host.save("u.parquet")'))

    def serve(self, code):
        self.process = self.start(
            "-c", code, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=subprocess.PIPE)

    def ask(self, line):
        self.process.stdin.write(line.encode() + b"\n")
        self.process.stdin.flush()
        return self.process.stdout.readline().decode().strip()

    def serve_sums(self):
        self.serve("for name in stdin: print(try: files(name) | parquet | "
                   "sumBy(.a) catch e: e.message)")

    def test_one_confined_process_reads_all_files(self):
        jail.require()
        self.serve_sums()
        self.assertEqual(self.ask("t.parquet"), "1")
        decoder, = decoders_below(self.process.pid)
        self.assertEqual(self.ask("u.parquet"), "7")
        self.assertEqual(decoders_below(self.process.pid), [decoder])
        status = pathlib.Path(f"/proc/{decoder}/status").read_text()
        self.assertIn("Seccomp:\t2", status)
        self.assertNotEqual(os.readlink(f"/proc/{decoder}/ns/net"),
                            os.readlink("/proc/self/ns/net"))
        self.process.communicate()
        self.assertFalse(os.path.exists(f"/proc/{decoder}"))

    def test_outside_the_jail_it_cannot_open_a_file(self):
        def sized(contents):
            return len(contents).to_bytes(4, "little") + contents

        def answer(job, tag, contents):
            return subprocess.run(
                [os.path.join(shell.BUILD_DIR, "m31-duck"),
                 f"--{job}-confined", "0", str(1 << 31)],
                cwd=self.folder, capture_output=True, timeout=60,
                input=tag + sized(contents)).stdout

        def written(selected):
            table = b"\1\1a\1\0\0\0" + bytes([len(selected)]) + selected
            return answer("write", b"\x09" + sized(b"") + b"\x0b",
                          sized(table))
        # A FileOrder to open a file of 99 bytes gets `wanted_bytes` for them.
        order = b"\0\x09t.parquet\0\0\0\x63" + bytes(6)
        self.assertIn(b"\4\3\0\0\0\0\0\x63", answer("read", b"\1", order))
        self.assertIn(b"PAR1", written(b"c0"))
        self.assertIn(b"No files found", written(b"(from 't.parquet')"))

    def test_it_is_replaced_after_an_error_or_its_death(self):
        self.write("bad.parquet", b"PAR1")
        self.serve_sums()
        self.assertIn("cannot read bad.parquet", self.ask("bad.parquet"))
        self.assertEqual(self.ask("t.parquet"), "1")
        os.kill(decoders_below(self.process.pid)[-1], signal.SIGKILL)
        shell.eventually(lambda: not decoders_below(self.process.pid))
        self.assertEqual(self.ask("u.parquet"), "7")

    def test_with_many_cores_each_mapper_has_its_own(self):
        self.duck("copy (from range(200000) t(a)) to 'many.parquet' "
                  "(row_group_size 4096)")
        self.environment["M31_SPLIT_BYTES"] = "30000"
        for cores, counts in (2, [1]), (4, range(2, 14)):
            self.process = self.start(
                "--processors", str(cores), "-c",
                'for name in stdin: print(files(name) | parquet | sumBy(.a))',
                stdin=subprocess.PIPE, stdout=subprocess.PIPE)
            self.assertEqual(self.ask("many.parquet"), str(sum(range(200000))))
            self.assertIn(len(decoders_below(self.process.pid)), counts)
            self.process.communicate()

    def test_a_crash_names_the_file(self):
        self.assert_ok(self.code(
            '0..600 | spread | map(i => {s: repeat("ab", 50000)}) | '
            'host.save("long.parquet")'))
        self.serve('for i, row in enumerate(files("long.parquet") | parquet):'
                   '\n  if i == 0: (print(len(row.s)); print(count(stdin)))')
        self.assertEqual(self.ask(""), "100000")
        os.kill(decoders_below(self.process.pid)[0], signal.SIGSEGV)
        self.assertIn(b"cannot read long.parquet",
                      self.process.communicate()[1])

    def test_a_request_leaves_nothing_behind(self):
        os.mkdir(self.path("below"))
        os.rename(self.path("u.parquet"), self.path("below/t.parquet"))
        self.assert_prints(
            'print(files("t.parquet") | parquet | sumBy(.a))\n'
            'print(files("t.parquet") | parquet | list)\n'
            '[{a: 5}] | host.save("t.parquet")\n'
            'print(files("t.parquet") | parquet | sumBy(.a))\n'
            'shell.cd("below")\nfiles("t.parquet") | parquet | sumBy(.a)',
            "1\n[{a: 1, b: 2}]\n5\n7")


if __name__ == "__main__":
    unittest.main()
