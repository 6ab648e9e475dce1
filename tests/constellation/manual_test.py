#!/usr/bin/python3
"""The transcripts of the manual, typed on three machines.

In what a command prints, `...` is any text, and a NAME_LIKE_THIS is a word
that later commands use. After a command with `&`, its first line is awaited.
"""
import pathlib
import re
import subprocess
import unittest

import agents
import machines
import shell

NAME = r"\b[A-Z]+_[A-Z]+\b"


def commands(page):
    """(machine, command, output)"""
    for block in re.findall(r"^```console\n(.*?)^```", page, re.M | re.S):
        parts = re.split(r"^(\w+)\$ (.*)\n", block, flags=re.M)
        yield from zip(parts[1::3], parts[2::3], parts[3::3])


@unittest.skipUnless(shell.RELEASE, "its programs compute for too long")
class Manual(agents.AgentTest):
    def test_constellation(self):
        self.type_page("constellation.md")

    def test_members(self):
        self.type_page("members.md")

    def test_machines(self):
        self.type_page("machines.md")

    def type_page(self, file):
        page = pathlib.Path(shell.SOURCE_DIR, "docs", file).read_text()
        hosts = {name: machines.Machine(self, name)
                 for name in ("laptop", "big", "old")}
        for name in ("big", "old"):
            hosts[name].serve_ssh(hosts["laptop"])
        for name, text in re.findall(r"^```text (\S+)\n(.*?)^```", page,
                                     re.M | re.S):
            (hosts["laptop"].home / name).write_text(text)
        words = {}
        for host, command, expected in commands(page):
            command = re.sub(NAME, lambda name: words[name[0]], command)
            stays = command.endswith("&")
            process = hosts[host].start(
                "bash", "-c", command.rstrip("&"), stderr=subprocess.STDOUT)
            output = process.stdout.readline() if stays else \
                process.communicate(timeout=120 * shell.PATIENCE)[0]
            pattern = re.sub(NAME, r"(?P<\g<0>>\\S+)", re.escape(expected))
            found = re.fullmatch(re.sub(r"(\\\.){3}(\\ )*", ".*", pattern),
                                 output)
            self.assertTrue(found, f"{host}$ {command}\n{output}")
            words.update(found.groupdict())
        self.assertTrue(list(commands(page)))


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
