#!/usr/bin/python3
"""Bytes pass through external programs unchanged, wherever they come from and
wherever they go."""
import gzip
import os
import pathlib
import random
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

PROGRAMS = [
    "cat",
    "gzip -n",
    "gzip | gzip -d",
    "tr a-m n-z",
    "base64",
    "tail -c +3",
    "head -c 70001",
    "tac",
    "dd bs=777 2>/dev/null",
]
STAGES = ['sh("{}", jail: False)', 'sh.lines("{}", jail: False, timeout: 1h)']
# Each sink leaves the bytes in the file `out` or on standard output.
SINKS = [
    "{}",
    "s = {}\ns",
    "fn f(): {}\nf()",
    "{} | stdout",
    'host.write("out", {})',
    '{} | host.save("out")',
    '{} | host.save("out.gz")\nsh("gzip -d out.gz", jail: False)\nNone',
    '{} | fs.save("/out")\nstdout(fs.readBytes("/out"))',
    '{} | sh("exec cat > out", jail: False)',
]
SOURCES = [
    "stdin",
    'files("in*")',
    '(fs.import(files("in*"), "/{0}"); fs.files("/{0}/*"))',
]


def random_data(chance):
    size = chance.choice([0, 1, 100, 65536, 200_000, 2_500_000]) // shell.SLOW
    pieces = [
        b"\r\n",
        b"\n",
        b"\r",
        b"\0",
        b"\xef\xbb\xbf",
        b"\xff\xfe",
        b"\x1f\x8b",
        b"word",
        chance.randbytes(size),
    ]
    return b"".join(chance.sample(pieces, len(pieces)))


class ProgramBytes(shell.ShellTest):
    def written(self, code, given=b""):
        out = pathlib.Path(self.path("out"))
        out.unlink(missing_ok=True)
        done = self.assert_ok(self.code(code, stdin=given))
        return out.read_bytes() if out.exists() else done.out

    def test_random_chains_write_what_bash_writes(self):
        for seed in range(
            int(os.environ.get("M31_TEST_ROUNDS") or len(SINKS) * len(SOURCES))
        ):
            chance = random.Random(seed)
            files = [random_data(chance) for _ in range(3)]
            for number, data in enumerate(files):
                self.write(f"in{number}", data)
            chain = chance.choices(PROGRAMS, k=chance.randint(1, 3))
            expected = subprocess.run(
                ["bash", "-c", " | ".join(["cat in*", *chain])],
                cwd=self.folder,
                capture_output=True,
                check=True,
            ).stdout
            source = SOURCES[seed // len(SINKS) % len(SOURCES)].format(seed)
            code = SINKS[seed % len(SINKS)].format(
                " | ".join(
                    [
                        source,
                        *(
                            chance.choice(STAGES).format(program)
                            for program in chain
                        ),
                    ]
                )
            )
            with self.subTest(seed=seed, code=code):
                self.assertTrue(
                    self.written(code, b"".join(files)) == expected
                )

    def test_text_and_empty_output_are_unchanged_too(self):
        for data in b"", b"one\r\ntwo":
            for sink in SINKS:
                with self.subTest(data=data, sink=sink):
                    self.assertEqual(
                        self.written(
                            sink.format('stdin | sh("cat", jail: False)'), data
                        ),
                        data,
                    )

    def test_binary_output_that_is_returned_whole_is_unchanged(self):
        self.write("in", b"\0a\r\nb\xff")
        for sink in (
            "{}",
            "{} | stdout",
            'host.write("out", {})',
            '{} | host.save("out")',
        ):
            self.assertEqual(
                self.written(sink.format('sh("cat in", jail: False)')),
                b"\0a\r\nb\xff",
                sink,
            )
        self.assertEqual(
            self.written('sh("printf text", jail: False)'), b"text\n"
        )

    def test_only_text_files_are_separated_by_a_newline(self):
        for files, expected in [
            ([b"a", b"\xe4", b"c"], b"a\n\xe4\nc"),
            ([b"a", b"\0", b"c"], b"a\0c"),
            ([b"\0", b"", b"b", b"c"], b"\0bc"),
        ]:
            paths = ", ".join(
                f'"{self.write(str(number), data)}"'
                for number, data in enumerate(files)
            )
            self.assertEqual(
                self.written(f'files([{paths}]) | sh("cat", jail: False)'),
                expected,
            )
            self.assertEqual(
                self.written(f"files([{paths}]) | stdout"), expected
            )

    def test_lines_are_still_written_as_lines(self):
        self.write("in.gz", gzip.compress(b"a\r\nb"))
        for flow in (
            'files("in.gz")',
            'files("in.gz") | sh("zcat", jail: False) | lines',
            (
                'files("in.gz") | sh("zcat; echo; echo c", jail: False) |'
                ' filter(l => l != "c")'
            ),
        ):
            for sink in "{}", 'host.write("out", {})', '{} | host.save("out")':
                self.assertEqual(self.written(sink.format(flow)), b"a\nb\n")

    def test_a_failed_program_leaves_the_old_file(self):
        old = pathlib.Path(self.write("out", "old"))
        for sink in 'host.write("out", {})', '{} | host.save("out")':
            self.assert_fails(
                self.code(
                    sink.format(
                        'stdin | sh("seq 400000; exit 3", jail: False)'
                    )
                ),
                "status 3",
            )
            self.assertEqual(old.read_text(), "old")

    def test_compressing_twice_is_an_error(self):
        done = self.code(
            'stdin | sh("gzip", jail: False) | host.save("out.gz")', stdin=b"a"
        )
        self.assert_fails(done, "already compressed")


if __name__ == "__main__":
    unittest.main()
