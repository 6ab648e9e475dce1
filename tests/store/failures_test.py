#!/usr/bin/python3
"""What the machine refuses is an error with a reason; the session goes on."""
import pathlib
import struct
import subprocess
import unittest

from verify import shell
import jail

SPACE = """
fs.addSpace({key: {id: Int}, value: {n: Int, text: String},
             opts: {versioning: True}})
"""
FILL = SPACE + """
kept = 0
try:
  while True: kept = fs.put({id: kept, text: repeat("x", %d)}).id + 1
catch (e: StoreError): print(e.message)
print(kept > 0 and fs.count({n: 0..1}) == kept)
"""


class Failures(shell.ShellTest):
    def script(self, script, code):
        """Runs sh in a mount namespace, with m31sh as $0 and code as $1."""
        jail.require()
        return subprocess.run(
            ["unshare", "-rm", "sh", "-c", script, shell.SHELL, code],
            cwd=self.folder, env=self.environment, text=True, check=False,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            timeout=60 * shell.PATIENCE).stdout

    def test_a_full_disk(self):
        said = self.script(
            'mkdir data; mount -t tmpfs -o size=2m none data; "$0" -c "$1"\n'
            '"$0" store backup data/b; ls data; "$0" store check',
            FILL % 50000)
        self.assertRegex(said, "^cannot write to the store.*(no space|full).*"
                         "\nTrue\n.*data/b: No space.*\nm31\n.* is sound")

    def test_a_store_takes_no_room_in_advance_on_a_nearly_full_disk(self):
        said = self.script(
            'mkdir data; mount -t tmpfs -o size=4m none data; "$0" -c "$1"\n'
            'head -c 1000000 /dev/zero >data/other && echo it fits',
            'fs.addSpace({key: {id: Int}, value: {text: String}})\n'
            'for id in 0..45: _ = fs.get({id: fs.put({id,'
            ' text: repeat("x", 50000)}).id})')
        self.assertEqual(said, "it fits\n")

    def test_a_read_only_folder(self):
        self.assert_ok(self.code(SPACE + "for id in 0..1500: fs.put({id})"))
        said = self.script(
            'mount --bind data data; mount -o remount,bind,ro data\n'
            '"$0" -c "$1"; "$0" store backup b\n'
            '"$0" store restore --replace b 2>&1 | sort',
            "try: fs.delete({id: 1})\ncatch (e: StoreError): print(e.message)"
            "\nfs.count({n: 0..1})")
        self.assertRegex(said, "^cannot write.*Read-only.*\n1500\nb is sound.*"
                         "\nm31sh: cannot write.*Read-only")

    @unittest.skipIf(shell.SANITIZED, "sanitizers want all address space")
    @shell.long_case
    def test_a_map_that_cannot_grow(self):
        said = self.script('ulimit -v 1000000; "$0" -c "$1"', FILL % 4000000)
        self.assertRegex(said, "not enough address space.*\nTrue\n$")

    def test_the_files_of_another_version(self):
        self.assert_ok(self.code(SPACE))
        path = pathlib.Path(self.path("data/m31/store/data.mdb"))
        data = path.read_bytes()
        for layout, head, ours, why in (
                (">cQ", b"f", 2, "use the newer program"),
                ("<II", 0xbeefc0de, 1, "version of LMDB")):
            other = data.replace(struct.pack(layout, head, ours),
                                 struct.pack(layout, head, 9))
            path.write_bytes(other)
            done = self.code("try: fs.delete({id: 1})\n"
                             "catch (e: StoreError): print(e.message)\n1 + 1")
            self.assertRegex(done.text, why + ".*\n2\n")
            self.assert_fails(self.run_shell("store", "check"), why)
            self.assertEqual(path.read_bytes(), other)

    @unittest.skipIf(shell.SANITIZED, "sanitizers want to be loaded first")
    def test_a_clock_that_went_back(self):
        step = SPACE + """
_ = fs.delete({id: 1})
fs.put({id: 1}, version: 0)
fs.write("/a", "\\(fs.version({id: 1}))")
print(display(time.now())[0..4], fs.ls("/a")[0].stored[0..4], fs.read("/a"))
"""
        said = self.script(
            "export DONT_FAKE_MONOTONIC=1\nfor year in 2036 2001 1999; do "
            'faketime $year-06-01 "$0" -c "$1"; done; "$0" store check', step)
        self.assertRegex(said, "^2036 2036 1\n2001 2036 3\n1999 2036 5\n"
                         ".* is sound")


if __name__ == "__main__":
    unittest.main()
