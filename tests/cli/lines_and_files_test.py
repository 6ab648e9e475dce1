#!/usr/bin/python3
"""Lines pass unchanged from the files that were meant to the output."""
import gzip
import os
import random
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import jail  # noqa: E402
import shell  # noqa: E402

PIECES = [b"\t", b"\\", b"\\n", b"\\t", b'"', b" ", b"a", b"b", b"\0",
          b"\x1b[0m", "\u00e4".encode(), b"\xff", b"D:\\in", b"\rx"]


class Lines(shell.ShellTest):
    def test_they_come_out_byte_for_byte(self):
        for seed in range(12):
            rng = random.Random(seed)
            # Binary data is recognised by the beginning of a file.
            lines = [b"text " * 120] + [
                b"".join(rng.choices(PIECES, k=rng.randint(0, 4)))
                for _ in range(rng.choice([5, 200, 5000]))]
            self.write("a.log", b"".join(line + b"\n" for line in lines))
            for ending, expected in [
                    ("sort", sorted(lines)), ("reverse", lines[::-1]),
                    ("distinct", list(dict.fromkeys(lines))), ("list", lines),
                    ("list | distinct", list(dict.fromkeys(lines)))]:
                done = self.assert_ok(self.code(f'files("a.log") | {ending}'))
                self.assertEqual(done.out.split(b"\n"), expected + [b""],
                                 (seed, ending))

    def test_cells_and_tsv_are_still_escaped(self):
        self.assertEqual(self.run_shell("--tsv", "-c", '["a\\tb"]').text,
                         "a\\tb\n")
        self.assert_prints('[("a\\tb", 1)]', "a\\tb\t1")


class Input(shell.ShellTest):
    def test_a_list_of_paths_keeps_its_order(self):
        for name in "a1.txt", "a[1].txt", "b.txt":
            self.write(name, name)
        self.assert_prints('files(["b.txt", "a[1].txt", "?.txt"])',
                           "b.txt\na[1].txt\nb.txt")
        self.assert_fails(self.code('files(["b.txt", "nope"])'), "nope")
        self.assert_fails(self.code("files(sys.args())"), "is empty")

    def test_a_sandbox_checks_each_path_of_a_list(self):
        granted, other = self.write("a", "1\n"), self.write("b", "2\n")
        run = (f'sandbox({{host: host.only("{granted}")}})'
               '.run(paths => files(paths) | count, [%s])')
        self.assert_prints(run % f'["{granted}", "{granted}"]', "2")
        self.assert_fails(self.code(run % f'["{granted}", "{other}"]'),
                          "Denied", other)

    def test_folders_that_hold_the_data_are_named(self):
        os.makedirs(self.path("out/part"))
        self.write("out/part/0.csv", "n\n1\n")
        self.assert_fails(self.code('files("out/*") | count'), "out/part/")
        self.write("out/_SUCCESS", "")
        done = self.assert_ok(self.code('files("out/*") | count'))
        self.assertIn('"out/*/**" matches the files', done.complaint)
        self.assert_prints('files("out/*/**") | count', "2")
        self.write("out/1.csv", "n\n1\n")
        for pattern in "out/*", "out/**":
            self.assertEqual(self.code(f'files("{pattern}") | count').err, b"")

    def into(self, mode, processors, code, **options):
        with open(self.path("z.log"), mode) as output:
            process = self.start("--processors", processors, "-c", code,
                                 stdout=output, **options)
            _, said = process.communicate(timeout=60 * shell.PATIENCE)
        self.assertEqual(process.returncode, 0, said)
        with open(self.path("z.log"), "rb") as output:
            return output.read().count(b"\n"), said.decode()

    @unittest.skipIf(shell.ATTACHED, "another process has the output")
    def test_a_program_does_not_read_what_it_prints(self):
        self.write("a.log", "error\n" * 100000)
        self.environment["M31_SPLIT_BYTES"] = "50000"
        code = 'files("*.log") | filter(l => "error" in l) | take(900000)'
        for processors in "1", "2":
            self.assertEqual(self.into("wb", processors, code), (100000, ""))
            count, said = self.into("ab", processors, code)
            self.assertEqual(count, 300000)
            self.assertIn("z.log is also the output", said)
        with open(self.path("z.log"), "rb") as same:
            count, _ = self.into("ab", "1", "stdin | take(900000)", stdin=same)
        self.assertEqual(count, 600000)


class Output(shell.ShellTest):
    def read(self, name):
        with open(self.path(name), "rb") as file:
            return file.read()

    def test_a_stream_is_written_even_to_the_file_that_it_reads(self):
        for count in 0, 30, 300000:
            self.write("a", "".join(f"{i}\n" for i in range(count)))
            self.assert_ok(self.code(
                'host.write("a", files("a") | map(l => l + "\\t"))'))
            self.assertEqual(self.read("a").decode(),
                             "".join(f"{i}\t\n" for i in range(count)))

    def test_an_error_leaves_the_old_file_and_nothing_else(self):
        os.mkdir(self.path("out"))
        self.write("out/a", "old")
        self.write("n", "1\n" * 300000 + "x\n")
        self.assert_fails(self.code(
            'host.write("out/a", files("n") | map(l => show(Int.parse(l))))'))
        self.assertEqual(self.read("out/a"), b"old")
        self.assertEqual(os.listdir(self.path("out")), ["a"])
        self.assert_fails(self.code('host.write("no/a", files("n"))'),
                          "NotFound", "no/a")

    def test_a_sandbox_restricts_where_a_stream_is_written(self):
        source = self.write("n", "1\n" * 300000)
        for grant in "host.readonly()", f'host.only("{source}")':
            self.assert_fails(self.code(
                f"sandbox({{host: {grant}}}).run(() => "
                f'host.write("{self.path("b")}", files("{source}")), [])'),
                "Denied")
        self.assertFalse(os.path.exists(self.path("b")))

    def test_plain_text_under_the_name_of_compressed_data(self):
        jail.require()
        for code in ['host.write("a.gz", "x")', 'host.append("a.zst", "x")',
                     'host.write("a.gz", 0..999999 | spread | map(show))',
                     'host.write("a.xz", ["x"])', 'fs.write("/a.bz2", "x")']:
            self.assert_fails(self.code(code), "ValueError", "not compressed")
        self.assertFalse(os.path.exists(self.path("a.gz")))
        self.write("a.gz", gzip.compress(b"x"))
        done = self.code('host.write("b.gz", host.read("a.gz"))')
        self.assertEqual((done.err, self.read("b.gz")),
                         (b"", self.read("a.gz")))
        done = self.code('host.write("c.gz", "x" | sh("gzip"))')
        self.assertEqual((done.err, gzip.decompress(self.read("c.gz"))),
                         (b"", b"x"))


class StandardErrorOfPrograms(shell.ShellTest):
    COMMAND = '"echo out; echo oops >&2"'

    def test_it_is_shown_after_success(self):
        jail.require()
        for code in [f"sh({self.COMMAND})", f"stdin | sh({self.COMMAND})",
                     f"sh({self.COMMAND}, timeout: 1h)",
                     f"sandbox({{sh, print}}).run(() => sh({self.COMMAND}),"
                     " [])"]:
            done = self.assert_ok(self.code(code))
            self.assertEqual((done.text, done.complaint), ("out\n", "oops\n"))

    def test_it_comes_between_what_is_printed(self):
        jail.require()
        process = self.start("-c", f"print(1)\n_ = sh({self.COMMAND})\n2",
                             stderr=subprocess.STDOUT)
        self.assertEqual(process.stdout.read(), b"1\noops\n2\n")

    def test_it_is_not_shown_twice_or_without_permission(self):
        jail.require()
        for code in [f"sh.run({self.COMMAND}).errors",
                     f"sandbox({{sh}}).run(() => sh({self.COMMAND}), [])"]:
            self.assertEqual(self.assert_ok(self.code(code)).complaint, "")
        done = self.code('sh("echo o${none}ops >&2; exit 1")')
        self.assertEqual(done.complaint.count("oops"), 1)

    def test_only_the_end_of_a_flood_is_kept(self):
        jail.require()
        done = self.assert_ok(self.code('sh("seq 1000000 >&2")'))
        self.assertIn("bytes of standard error are not shown", done.complaint)
        self.assertTrue(done.err.endswith(b"\n1000000\n"))
        self.assertLess(len(done.err), 1100000)


if __name__ == "__main__":
    unittest.main()
