#!/usr/bin/python3
"""What is installed below a prefix, and the Debian package."""
import glob
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

import first_parquet_line

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = os.environ.get("M31_BUILD_DIR", str(ROOT / "build/release"))
sys.path.insert(0, str(ROOT / "tests/support"))
from shell import eventually  # noqa: E402

# What is typed before Tab, and the word that it ends in afterwards.
COMPLETED = [("m31sh --inter", "--interactive"), ("m31sh sess", "sessions"),
             ("m31sh --dump by", "bytecode"), ("m31sh fmt --ch", "--check"),
             ("m31sh check scr", "script.m31"), ("m31d inv", "invite"),
             ("m31d invite --only w", "work"),
             ("m31d store rec", "recover"), ("m31sh store bac", "backup"),
             ("m31d store grant --rea", "--read-only"),
             ("m31-kernel --ins", "--install")]


class Installed(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.home = cls.enterClassContext(tempfile.TemporaryDirectory("é"))
        cls.prefix = pathlib.Path(cls.home, ".local")
        cls.output("cmake", "--install", BUILD, "--prefix", cls.prefix)
        pathlib.Path(cls.home, "script.m31").touch()

    @classmethod
    def output(cls, *command, **options):
        done = subprocess.run(
            command, cwd=cls.home, text=True, capture_output=True, check=False,
            env={"HOME": cls.home, "LANG": "C.UTF-8",
                 "PATH": f"{cls.prefix}/bin:/usr/bin:/bin"}, **options)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout + done.stderr

    def test_programs_find_their_parts(self):
        self.assertEqual(self.output("m31sh", "-c", 'sh("echo a")'), "a\n")
        script = self.prefix / "share/m31/examples/scripts/topwords.m31"
        self.assertEqual(self.output(script, input="a A"), "a\t2\n")

    def test_python_finds_the_package_and_the_shell(self):
        self.assertEqual(self.output(
            "python3", "-c", "import m31; print(m31.connect().run('6 * 7'))"),
            "42\n")

    def test_duckdb_comes_with_its_licence(self):
        printed = self.output("m31sh", "-c", first_parquet_line.PROGRAM)
        self.assertEqual(printed.strip(), first_parquet_line.OUTPUT)
        licence = self.prefix / "share/doc/m31/LICENSE.duckdb"
        self.assertIn("DuckDB Foundation", licence.read_text())

    def test_jupyter_and_systemd_are_told_the_place(self):
        listed = json.JSONDecoder().raw_decode(
            self.output("jupyter-kernelspec", "list", "--json"))[0]
        self.assertEqual(listed["kernelspecs"]["m31"]["spec"]["argv"][0],
                         f"{self.prefix}/bin/m31-kernel")
        extension = self.prefix / "share/jupyter/labextensions/jupyterlab-m31"
        self.assertTrue((extension / "package.json").is_file())
        unit = self.prefix / "share/systemd/user/m31d.service"
        self.assertIn(f'ExecStart="{self.prefix}/bin/m31d"', unit.read_text())

    def test_the_apparmor_profile_names_the_installed_jail(self):
        profile = self.prefix / "share/apparmor/extra-profiles/m31-jail"
        self.assertEqual(profile.read_text(), self.output(
            self.prefix / "libexec/m31/m31-jail", "--apparmor-profile"))

    def test_man(self):
        for name, word in [("m31sh", "--attach"), ("m31d", "--seconds"),
                           ("m31-kernel", "--prefix")]:
            page = self.output("man", "--warnings", name)
            self.assertIn(word, page)
            self.assertNotRegex(page, r"\bwarning\b")

    def test_fish(self):
        for typed, word in COMPLETED:
            found = self.output("fish", "-c", "complete -C $argv[1]", typed)
            self.assertEqual(found.split()[0], word)

    def completes(self, shell, setup):
        def tmux(*words):
            return self.output("tmux", "-S", shell[0], "-f/dev/null", *words)

        def await_line(end):
            eventually(
                lambda: tmux("capture-pane", "-p").rstrip().endswith(end),
                f"the screen ends with {end!r}")

        tmux("new-session", "-d", *shell)
        self.addCleanup(tmux, "kill-server")
        tmux("send-keys", setup + "; PS1='ready '", "Enter")
        await_line("\nready")
        for typed, word in COMPLETED:
            tmux("send-keys", "C-u", typed, "Tab")
            await_line(" " + word)

    def test_bash(self):
        self.completes(["bash", "--norc"],
                       ". /usr/share/bash-completion/bash_completion")

    def test_zsh(self):
        self.completes(["zsh", "-f"],
                       "fpath+=(~/.local/share/zsh/site-functions); "
                       "autoload compinit; compinit -uD")

    def test_lintian_finds_no_error_in_the_package(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.output("cpack", "--config", BUILD + "/CPackConfig.cmake", "-B",
                    folder, "-D", "CPACK_DEBIAN_COMPRESSION_TYPE=gzip",
                    umask=0o022)
        package, = glob.glob(folder + "/*.deb")
        self.output("lintian", "--fail-on", "error", package)
        self.assertNotIn("postrm", self.output("dpkg", "--info", package))
        self.assertIn("libzmq5", self.output("dpkg", "-f", package, "Depends"))


if __name__ == "__main__":
    unittest.main()
