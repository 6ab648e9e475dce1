#!/usr/bin/python3
"""The transcripts of the manual, typed on three or more machines. After a
command with `&`, its first line is awaited. `sudo poweroff` is not run, but
kills those commands on its machine."""
import re
import subprocess
import unittest

import agents
import machines
import shared_store
import shell
import transcripts


@unittest.skipUnless(shell.RELEASE, "its programs compute for too long")
class Manual(agents.AgentTest):
    def test_constellation(self):
        self.type_page("docs/guides/constellation.md")

    def test_members(self):
        self.type_page("docs/operating/members.md")

    def test_machines(self):
        self.type_page("docs/operating/machines.md")

    def test_workflows(self):
        self.type_page("docs/guides/workflows.md")

    def test_shared_store(self):
        self.type_page("docs/operating/shared-store.md", "nas", "new", "guest")

    def test_large_files(self):
        self.type_page("docs/operating/large-files.md", "nas")

    def test_spread_spaces(self):
        store = transcripts.read_page("docs/operating/shared-store.md")
        self.type_page("docs/operating/spread-spaces.md", "nas",
                       before=store.partition("## Use the store")[0])

    def test_readme(self):
        self.type_page("README.md")

    def test_first_table(self):
        self.type_page("docs/learning/first-table.md")

    def test_cookbook(self):
        self.type_page("docs/learning/cookbook.md")

    def test_publishing(self):
        self.type_page("docs/guides/publishing.md", without="THE_TOKEN")

    def type_page(self, file, *more_hosts, without=None, before=""):
        page = before + transcripts.read_page(file)
        hosts = {name: machines.Machine(self, name)
                 for name in ("laptop", "big", "old", *more_hosts)}
        for name in ("big", "old"):
            hosts[name].serve_ssh(hosts["laptop"])
        transcripts.prepare(page, hosts["laptop"].home)
        words, background = {}, {name: [] for name in hosts}
        for host, command, expected in transcripts.commands(page):
            if without and without in command:
                continue
            if command == "sudo poweroff":
                for process in background[host]:
                    shared_store.kill_with_descendants(process)
                continue
            command = re.sub(transcripts.NAME, lambda name: words[name[0]],
                             command)
            stays = command.endswith("&")
            process = hosts[host or "laptop"].start(
                "bash", "-c", command.rstrip("&"), stderr=subprocess.STDOUT)
            if stays:
                background[host or "laptop"].append(process)
            output = process.stdout.readline() if stays else \
                process.communicate(timeout=120 * shell.PATIENCE)[0]
            found = transcripts.match(expected, output)
            self.assertTrue(found, f"{host}$ {command}\n{output}")
            words.update(found.groupdict())
        self.assertTrue(list(transcripts.commands(page)))


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
