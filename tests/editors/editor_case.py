"""Runs Neovim with the configuration that the manual shows."""
import json
import os
import pathlib
import re
import subprocess
import sys
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "support"))
import shell  # noqa: E402

ROOT = HERE.parents[1]
EXAMPLES = sorted(map(str, ROOT.glob("share/examples/**/*.m31")))
NEOVIM = ROOT / "build/neovim/bin/nvim"
needs_neovim = unittest.skipUnless(NEOVIM.exists(), "needs nvim")


class EditorCase(shell.ShellTest):
    def setUp(self):
        super().setUp()
        installed = pathlib.Path(self.folder, ".local/share/m31")
        installed.mkdir(parents=True)
        (installed / "editors").symlink_to(ROOT / "editors")
        manual = (ROOT / "docs/guides/editors.md").read_text()
        os.makedirs(self.path("config/nvim"))
        self.write("config/nvim/init.lua",
                   re.search(r"```lua\n(.*?)```", manual, re.S)[1])
        self.environment.pop("VIMINIT", None)
        self.environment.pop("NVIM_APPNAME", None)
        self.environment.update(
            HOME=self.folder,
            PATH=f"{os.path.abspath(shell.BUILD_DIR)}:{os.environ['PATH']}")

    def json_from(self, *command, **environment):
        done = subprocess.run(
            command, cwd=self.folder, env={**self.environment, **environment},
            stdin=subprocess.DEVNULL, capture_output=True, text=True,
            timeout=240 * shell.PATIENCE)
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout)

    def in_neovim(self, lua, *paths):
        """Opens each file, and returns what the Lua code returns for it. The
        code can use the global names of neovim.lua."""
        self.assertTrue(paths)
        job = {"lua": lua, "paths": paths,
               "timeout_ms": 30_000 * shell.PATIENCE}
        return self.json_from(
            NEOVIM, "--headless", "-n", "-S", HERE / "neovim.lua",
            EDITOR_JOB=self.write("job.json", json.dumps(job)))
