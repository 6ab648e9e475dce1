#!/usr/bin/python3
"""Paths that name a descriptor, and addresses that are given in place of a
path."""
import os
import pathlib
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

WRITERS = [
    '["c"] | host.save("{}")',
    'host.write("{}", "c\\n")',
    'host.append("{}", "c\\n")',
    'host.write("{}", ["c"] | spread)',
]


class SpecialPaths(shell.ShellTest):
    @unittest.skipIf(shell.ATTACHED, "the session has other descriptors")
    def test_a_redirected_descriptor_keeps_its_earlier_output(self):
        for path in (
            "/dev/stdout",
            "/dev/stderr",
            "/dev/fd/5",
            "/proc/self/fd/1",
        ):
            for writer in WRITERS:
                for redirection, kept in (">>", "old\n"), (">", ""):
                    log = pathlib.Path(self.write("log", "old\n"))
                    code = (
                        f'print("a"); print("b"); {writer.format(path)};'
                        ' print("d")'
                    )
                    subprocess.run(
                        [
                            "sh",
                            "-c",
                            f'"$0" -c "$1" {redirection} log 2>&1 5>&1',
                            shell.SHELL,
                            code,
                        ],
                        cwd=self.folder,
                        env=self.environment,
                        timeout=60 * shell.PATIENCE,
                        check=True,
                    )
                    self.assertEqual(
                        log.read_text(), kept + "a\nb\nc\nd\n", code
                    )

    def test_an_address_in_place_of_a_path_causes_a_warning(self):
        self.write("a.txt", "a")
        for call in [
            *WRITERS[1:],
            'host.read("{}")',
            'fs.write("{}", "c")',
            'fs.import(files("a.txt"), "{}")',
        ]:
            done = self.code(call.format("s3://bucket/out"))
            self.assertEqual(
                done.complaint.count("s3:// is used as a path"), 1, call
            )
        self.assertEqual(
            self.assert_ok(self.code('fs.write("/pages/http://a", "c")')).err,
            b"",
        )

    def test_a_save_refuses_an_address(self):
        for module in "host", "fs":
            self.assert_fails(
                self.code(f'["c"] | {module}.save("s3://bucket/out")'),
                "ValueError", "not an address", "`http.save`",
            )

    def test_import_names_the_real_obstacle(self):
        self.write("a.txt", "a")
        self.assert_prints('fs.import(files("a.txt", on: "here"))',
                           "/a.txt\t1\tstored")
        for source in 'files("a.txt", on: "here")', "stdin":
            self.assert_fails(
                self.code(f"source = {source}\nfs.import(source)"),
                "directly from `files(..)`",
                "has to be written in its call",
                "fs.save",
            )


if __name__ == "__main__":
    unittest.main()
