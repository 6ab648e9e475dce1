#!/usr/bin/python3
"""The build: which files are compiled together, and what its id covers."""
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

PROJECT = f"""cmake_minimum_required(VERSION 3.25)
project(batches LANGUAGES NONE)
include({shell.SOURCE_DIR}/cmake/batches.cmake)
file(GLOB sources */*.cc)
m31_batches(sources)
m31_remove_stale_batches()
"""


def output_of(*command, cwd=shell.SOURCE_DIR):
    return subprocess.check_output(command, cwd=cwd, text=True)


class Batches(unittest.TestCase):
    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.root = pathlib.Path(folder)
        (self.root / "CMakeLists.txt").write_text(PROJECT)
        self.files = set()

    def add(self, name):
        (self.root / name).parent.mkdir(exist_ok=True)
        (self.root / name).touch()
        self.files.add(name)

    def batches(self):
        output_of("cmake", "-G", "Ninja", "-B", "build", cwd=self.root)
        return {(unit.name, frozenset(re.findall('"(.*)"', unit.read_text())))
                for unit in self.root.glob("build/generated/batches/*")}

    def test_a_new_file_changes_one_batch_of_its_folder(self):
        for number in range(90):
            self.add(f"{'abc'[number % 3]}/old_{number}.cc")
        before = self.batches()
        for number in range(30):
            self.add(f"b/new_{number}.cc")
            after = self.batches()
            self.assertEqual(len(before - after), 1)
            self.assertCountEqual(
                [name for _, names in after for name in names], self.files)
            for _, names in after:
                self.assertEqual(len(set(map(os.path.dirname, names))), 1)
                self.assertLessEqual(len(names), 12)
            before = after


class BuildId(unittest.TestCase):
    def test_other_time_zones_give_another_id(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        generated = os.path.join(shell.BUILD_DIR, "generated")
        command = output_of("ninja", "-C", shell.BUILD_DIR, "-t", "commands",
                            "-s", "generated/build_id.cc")
        command = command.replace(f"{generated}/build_id.cc", f"{folder}/id")
        command = command.replace(f"{generated}/zones.cc", f"{folder}/zones")

        def id_with(zones):
            (folder / "zones").write_text(zones)
            output_of("sh", "-c", command)
            return re.search('return "(.*)"', (folder / "id").read_text())[1]

        zones = pathlib.Path(generated, "zones.cc").read_text()
        self.assertIn(id_with(zones), output_of(shell.SHELL, "-c", ":info"))
        renamed = zones.replace("Europe/Kyiv", "Europe/Kyyv")
        self.assertNotEqual(id_with(renamed), id_with(zones))


if __name__ == "__main__":
    unittest.main()
