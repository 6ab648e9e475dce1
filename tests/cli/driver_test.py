#!/usr/bin/python3
"""./m31 installs packages and takes none off the machine.

dpkg-query and apt-get are scripts of the test's own: nothing is installed.
"""
import os
import shutil
import subprocess
import tempfile
import textwrap
import unittest

SOURCE_DIR = os.environ.get("M31_SOURCE_DIR") or os.path.dirname(
    os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

# Only libzip-dev is missing.
DPKG_QUERY = """
    case $* in *libzip-dev*) exit 1 ;; esac
    printf installed
"""
# What it needs excludes SciPy.
APT_GET = """
    echo "$*" >>"$ASKED"
    case $* in
      *--no-remove*) echo 'E: remove is disabled' >&2; exit 100 ;;
      *-s*) echo 'Remv python3-scipy [1.10]'; echo 'Inst libzip-dev (1.7)' ;;
    esac
"""


# simdjson and LMDB are missing, and apt has all packages but $UNKNOWN.
OTHER_DPKG_QUERY = """
    case $* in *libsimdjson-dev* | *liblmdb-dev*) exit 1 ;; esac
    printf installed
"""
OTHER_APT_GET = """
    case $* in *"$UNKNOWN"*) exit 100 ;; *" -s "* | -s*) exit ;; esac
    echo "$*" >>"$ASKED"
"""
OTHER_APT_CACHE = """
    [ "$2" = "$UNKNOWN" ] || echo "  Candidate: 4:1.0-1"
"""
# apt closes its status descriptor for the scripts of packages, and so does
# sudo with all but the first three.
PRINTING_APT_GET = """
    case $* in *" -s "* | -s*) exit ;; esac
    echo "$*" >>"$ASKED"
    for word; do
      case $word in APT::Status-Fd=*)
        eval "echo pmstatus:a:50.0:b >&${word#*=}; exec ${word#*=}>&-" ;;
      esac
    done
    echo 'Updating symlinks'
"""
# It tells its version, and builds nothing.
CMAKE = '[ "$1" = --version ] && echo "cmake version {}"'


class Packages(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="m31-driver-")
        self.addCleanup(folder.cleanup)
        self.folder = folder.name
        self.program("g++", "echo 16.1.0")
        self.program("cmake", CMAKE.format("4.4.0"))

    def program(self, name, text):
        path = os.path.join(self.folder, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write("#!/bin/sh\n" + textwrap.dedent(text))
        os.chmod(path, 0o755)

    def build(self, **variables):
        self.program("sudo", 'exec "$@" 3>&-')
        asked = os.path.join(self.folder, "asked")
        path = self.folder + os.pathsep + os.environ["PATH"]
        done = subprocess.run(
            [os.path.join(SOURCE_DIR, "m31"), "build"], text=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, check=False,
            env={**os.environ, "PATH": path, "ASKED": asked, "CXX": "",
                 **variables})
        with open(asked, "a+", encoding="utf-8") as file:
            file.seek(0)
            return done, file.read().splitlines()

    def test_nothing_is_removed_and_the_package_in_the_way_is_named(self):
        self.program("dpkg-query", DPKG_QUERY)
        self.program("apt-get", APT_GET)
        done, asked = self.build()
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn("have to remove python3-scipy", done.stdout)
        for call in asked:
            words = call.split()
            if "install" in words:
                self.assertTrue({"-s", "--no-remove"} & set(words), call)

    def test_without_root_optional_packages_are_left_out(self):
        self.program("dpkg-query", DPKG_QUERY)
        self.program("apt-get", APT_GET)
        self.program("id", "echo 1000")
        # This PATH has no sudo.
        tools = os.path.join(self.folder, "tools")
        os.mkdir(tools)
        for name in ("dirname", "uname", "sed", "tr", "grep", "sort"):
            os.symlink(shutil.which(name), os.path.join(tools, name))
        for name in ("dpkg-query", "apt-get", "id", "g++", "cmake"):
            os.symlink(f"../{name}", os.path.join(tools, name))
        done, asked = self.build(PATH=tools)
        self.assertIn("are left out: libzip-dev", done.stdout)
        self.assertEqual(asked, [])

    def test_the_script_of_a_package_can_print(self):
        self.program("dpkg-query", DPKG_QUERY)
        self.program("apt-get", PRINTING_APT_GET)
        self.program("id", "echo 1000")
        done, asked = self.build()
        self.assertEqual(len([call for call in asked if " install " in call]),
                         1, asked)
        self.assertNotIn("pmstatus", done.stdout)

    def build_on_ubuntu(self, unknown="nothing"):
        """Returns the output, and the calls of apt-get that install."""
        self.program("dpkg-query", OTHER_DPKG_QUERY)
        self.program("apt-get", OTHER_APT_GET)
        self.program("apt-cache", OTHER_APT_CACHE)
        self.program("os-release", 'ID=ubuntu\nPRETTY_NAME="Ubuntu 24.04"')
        done, asked = self.build(
            M31_OS_RELEASE=os.path.join(self.folder, "os-release"),
            UNKNOWN=unknown)
        return done.stdout, [call for call in asked if " install " in call]

    def test_another_distribution_is_first_told_what_is_needed(self):
        said, installs = self.build_on_ubuntu()
        self.assertRegex(said, r"(?s)this is Ubuntu 24.04.* static .*"
                               "required.* liblmdb-dev .*m31: installing")
        self.assertRegex(installs[0], "liblmdb-dev libsimdjson-dev$")

    def test_an_optional_package_that_is_not_offered_is_left_out(self):
        said, installs = self.build_on_ubuntu(unknown="libsimdjson-dev")
        self.assertIn("does not offer libsimdjson-dev", said)
        self.assertRegex(installs[0], "recommends liblmdb-dev$")

    def test_nothing_is_installed_if_a_required_package_is_not_offered(self):
        said, installs = self.build_on_ubuntu(unknown="liblmdb-dev")
        self.assertIn("cannot install: liblmdb-dev", said)
        self.assertEqual(installs, [])

    def test_nothing_is_installed_if_a_tool_is_too_old_or_missing(self):
        for name, script, message in (
                ("cmake", CMAKE.format("4.3.10"),
                 "needs CMake 4.4 or later, and `cmake` is 4.3.10"),
                ("g++", "echo 9.5.0",
                 "needs GCC 16 or later, and `g++` is 9.5.0"),
                ("g++", "exit 127", "and `g++` is missing")):
            self.program(name, script)
            said, installs = self.build_on_ubuntu()
            self.assertIn(message, said)
            self.assertEqual(installs, [])

    def test_a_later_version_is_compared_as_a_number(self):
        self.program("cmake", CMAKE.format("4.10.0"))
        self.assertEqual(len(self.build_on_ubuntu()[1]), 1)


if __name__ == "__main__":
    unittest.main()
