#!/usr/bin/python3
"""The build: which files are compiled together, what its id covers, and what
is built for a test."""
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402
import targets  # noqa: E402

PROJECT = f"""cmake_minimum_required(VERSION 4.4)
project(batches LANGUAGES NONE)
include({shell.SOURCE_DIR}/cmake/batches.cmake)
m31_batch_group(joined cold c/ d/)
set(M31_BATCH_FILES_MAX 12)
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
        for number in shell.one_in(5, range(30)):
            self.add(f"b/new_{number}.cc")
            after = self.batches()
            self.assertEqual(len(before - after), 1)
            self.assertCountEqual(
                [name for _, names in after for name in names], self.files)
            for _, names in after:
                self.assertEqual(len(set(map(os.path.dirname, names))), 1)
                self.assertLessEqual(len(names), 12)
            before = after

    def test_the_folders_of_a_group_are_one_batch(self):
        for name in ("a/x.cc", "c/x.cc", "d/y.cc"):
            self.add(name)
        self.assertEqual(dict(self.batches()), {
            "a.cc": {"a/x.cc"}, "joined.cc": {"c/x.cc", "d/y.cc"}})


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


class OptionalParts(unittest.TestCase):
    def test_parts_without_their_libraries_are_left_out_with_a_notice(self):
        build = self.enterContext(tempfile.TemporaryDirectory())
        said = subprocess.check_output(
            ["cmake", "-G", "Ninja", "-B", build, "-S", shell.SOURCE_DIR,
             "-DCMAKE_DISABLE_FIND_PACKAGE_simdjson=ON", "-DASMJIT_ARCHIVE=",
             "-DGO=", "-DM31_DUCKDB_FOLDER=" + build], text=True,
            env={**os.environ, "PKG_CONFIG_LIBDIR": build})
        notices = "\n".join(re.findall("Left out: (.*), which needs", said))
        for part in ("xlsx", "HTTP", "net.serve", "JSON", "Jupyter",
                     "machine code", "shared store", "DuckDB"):
            self.assertIn(part, notices)
        commands = output_of("ninja", "-t", "commands", "m31_programs",
                             cwd=build)
        self.assertEqual(set(re.findall(r" -o (m31\S*)", commands)),
                         {"m31sh", "m31d", "m31-duck", "m31-jail"})
        self.assertIn("interpreted_only.cc", commands)


class Targets(unittest.TestCase):
    def setUp(self):
        # ctest would overwrite the log of the run that this test is part of.
        self.build = self.enterContext(tempfile.TemporaryDirectory())
        for each in pathlib.Path(shell.BUILD_DIR).iterdir():
            if each.name != "Testing" and not each.name.startswith("."):
                pathlib.Path(self.build, each.name).symlink_to(each)

    def test_a_test_builds_only_what_it_runs(self):
        for name, expected in {
                "^lint/": set(),
                "^store/key_test": {"m31_tests_store"},
                "^cli/pipes_test": {"m31sh"},
                "^store/together_test": {"m31sh", "m31_tests_store"}}.items():
            self.assertEqual(targets.needed(self.build, "-R", name), expected)

    def test_the_quick_tier_builds_every_program_without_planted_bugs(self):
        def links(*names):
            commands = output_of("ninja", "-t", "commands", *names,
                                 cwd=self.build)
            return set(re.findall(r" -o (\S+)", commands))

        built = links(*targets.needed(self.build, "-L", "quick"))
        self.assertEqual(built, links("all"))
        self.assertEqual([each for each in built if "planted" in each], [])

    def test_every_test_file_is_registered(self):
        names = output_of("ctest", "-N", cwd=self.build).split()
        files = {str(path.relative_to(targets.TESTS).with_suffix(""))
                 for ending in ("cc", "py")
                 for path in targets.TESTS.rglob(f"*_test.{ending}")}
        # That script runs other tests.
        self.assertEqual(files - set(names), {"constellation/attached_test"})


if __name__ == "__main__":
    unittest.main()
