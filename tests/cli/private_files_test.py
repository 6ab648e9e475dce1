#!/usr/bin/python3
"""The jail and sandboxes cannot use M31's own files, and links do not lead
out of `host.only`."""
import contextlib
import os
import sqlite3
import sys
import threading
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import jail  # noqa: E402
import shell  # noqa: E402

OWN = ["state/m31/constellation/key", "state/m31/history", "data/m31/note",
       "run/m31/note"]
CREDENTIALS = ["home/.ssh/id", "home/.aws/credentials", "home/.pgpass",
               "home/.netrc", "home/.kube/config", "home/.docker/config.json"]
READS = ["host.read(P)", "host.readBytes(P)", "files(P) | list",
         "files([P]) | list", "files(P, follow: True) | take(1) | list",
         "host.size(P)", 'host.sql(P, "select 1")', "sys.secretFile(P)"]
WRITES = ['host.write(P, "x")', 'host.append(P, "x")', '["x"] | host.save(P)',
          'host.write(P, files("shared/file"))']


class FilesTest(shell.ShellTest):
    def setUp(self) -> None:
        super().setUp()
        self.environment.update(HOME=self.path("home"), TOKEN="marker",
                                XDG_RUNTIME_DIR=self.path("run"))
        for name in *OWN, *CREDENTIALS, "outside/file", "shared/file":
            os.makedirs(os.path.dirname(self.path(name)), 0o700, True)
            self.write(name, "open\n" if "shared" in name else "marker\n")

    def link(self, name: str, target: str) -> str:
        os.symlink(target, self.path(name))
        return name

    def contents(self, name: str) -> str:
        with open(self.path(name)) as file:
            return file.read()

    def assert_denied(self, grant: str, uses: list[str],
                      paths: list[str]) -> None:
        calls = [use.replace("P", f'"{path}"')
                 for use in uses for path in paths]
        done = self.assert_ok(self.code(
            f"box = sandbox({{host: {grant}, sys}})\n" + "".join(
                f'try: box.run(() => (_ = {call}; None))\n'
                f'catch e: print({i}, reflect(e).type)\n'
                for i, call in enumerate(calls))))
        said = dict(line.split() for line in done.text.splitlines())
        self.assertEqual([call for i, call in enumerate(calls)
                          if "Denied" not in said.get(str(i), "")], [])


class Host(FilesTest):
    def test_private_files_are_denied(self) -> None:
        paths = [*OWN, *CREDENTIALS, "~/.ssh/id", "/proc/self/environ",
                 "/proc/thread-self/environ", "/proc/self/mem",
                 "/proc/self/cwd/" + OWN[0], self.link("key", OWN[0]),
                 self.link("folder", "state") + "/m31/history"]
        self.assert_denied("host", READS, paths)
        self.assert_denied("host", WRITES + ["host.remove(P)"], OWN)
        self.assert_denied("host", ['host.rename(P, "moved")'],
                           ["state", "state/m31", OWN[0]])
        self.assert_denied("host.readonly()", ["files(P) | list"],
                           ["*/m31/history", "state", "/proc/self/env*"])

    def test_listings_leave_them_out(self) -> None:
        self.assert_prints(
            'print(sandbox({host}).run(() => (host.list("s*/**"), '
            'host.ls("s*/*") | map(.path))))',
            '(["shared/file"], ["shared/file"])')

    def test_the_session_and_a_slice_can_read_them(self) -> None:
        self.assert_prints(
            f'f = () => host.read("{OWN[1]}").trim()\n'
            "print(f(), sys.slice(nodes: 0).run(f))", "marker marker")


class Only(FilesTest):
    def setUp(self) -> None:
        super().setUp()
        self.grant = f'host.only("{self.folder}/shared/**")'

    def test_a_link_does_not_lead_out(self) -> None:
        paths = [self.link("shared/far", "../outside/file"),
                 self.link("shared/new", "../outside/new"),
                 self.link("shared/door", "../outside") + "/file"]
        paths += [self.path(each) for each in paths]
        self.assert_denied(self.grant, READS + WRITES, paths)
        self.assert_denied(
            self.grant, ["host.remove(P)", "host.mkdir(P)", "host.ls(P)",
                         'host.rename(P, "shared/moved")',
                         'host.rename("shared/file", P, replace: True)',
                         "[{k: 1}] | host.save(P + \"s/part-*.csv\")"],
            ["shared/door/file"])
        self.assert_denied(self.grant, ["files(P) | list"],
                           ["shared/f*", "shared/*/file", "shared"])
        self.assertEqual(os.listdir(self.path("outside")), ["file"])
        self.assertEqual(self.contents("outside/file"), "marker\n")

    def test_relative_paths_and_links_inside(self) -> None:
        self.link("shared/near", "file")
        self.link("shared/door", "../outside")
        self.assert_prints(f"""
fn work():
  host.mkdir("shared/a/b")
  host.write("shared/near", "one ")
  host.append("./shared/near", "two")
  host.rename("shared/file", "shared/a/b/c")
  print(files("shared/a/*/c") | list, host.list("shared/*/file"))
  host.remove("shared/door")
sandbox({{host: {self.grant}, print}}).run(work)""", '["one two"] []')
        self.assertEqual(sorted(os.listdir(self.path("shared"))),
                         ["a", "near"])
        self.assert_denied(
            self.grant, ["host.list(P)"],
            ["outside/file", "shared/../outside/*", "{/etc,shared}/*"])

    def test_a_grant_may_be_written_with_a_link(self) -> None:
        grant = self.path(self.link("alias", "shared"))
        self.assert_prints(
            f'print(sandbox({{host: host.only("{grant}/**")}}).run(() => '
            'files(["alias/file", "shared/f*"]) | list))', '["open", "open"]')

    def switch_link(self) -> None:
        """Keeps changing shared/door between a granted folder and another."""
        os.mkdir(self.path("shared/inner"))
        self.write("shared/inner/file", "open\n")
        self.link("shared/door", "inner")
        is_over = threading.Event()

        def switch() -> None:
            while not is_over.is_set():
                for target in "../outside", "inner":
                    os.rename(self.path(self.link("shared/next", target)),
                              self.path("shared/door"))
        switcher = threading.Thread(target=switch)
        switcher.start()
        self.addCleanup(switcher.join)
        self.addCleanup(is_over.set)

    def outcomes(self, rounds: int, *calls: str) -> set[str]:
        """Returns the different results and errors of the calls."""
        attempts = "".join(f"    try: print({call})\n    catch e: print(e)\n"
                           for call in calls)
        done = self.assert_ok(self.code(
            f"fn work():\n  for i in 0..{rounds}:\n{attempts}"
            f"sandbox({{host: {self.grant}, print, sh, fs}}).run(work)"))
        return set(done.text.splitlines())

    def test_a_link_that_changes_meanwhile(self) -> None:
        self.switch_link()
        self.assertNotIn("marker", str(self.outcomes(
            1000, 'host.read("shared/door/file")',
            'files("shared/door/file") | list',
            'host.write("shared/door/new", "")',
            'host.append("shared/door/log", "")')))
        self.assertEqual(os.listdir(self.path("outside")), ["file"])

    def test_listings_while_a_link_changes(self) -> None:
        self.write("outside/marker", "")
        os.utime(self.path("outside/file"), (0, 0))
        self.switch_link()
        found = self.outcomes(
            1000, 'host.list("shared/door/*")', 'files("shared/*/m*") | count',
            'host.ls("shared/door/*") | map(.size)',
            'host.size("shared/door/file")', 'host.mtime("shared/door/file")',
            'host.exists("shared/door/" + "marker")')
        self.assertFalse(found & {"7", "[7]", "[7, 0]", "True"})
        self.assertEqual([line for line in found if "1970-" in line
                          or ("marker" in line and "`" not in line)], [])

    def test_a_query_while_a_link_changes(self) -> None:
        self.switch_link()
        for folder, value in ("outside", "marker"), ("shared/inner", "open"):
            path = self.path(folder + "/db")
            with contextlib.closing(sqlite3.connect(path)) as database:
                database.execute(f"create table t as select '{value}' as v")
        query = 'host.sql("shared/%s/db", "select v from t")[0].v'
        self.assertEqual(self.outcomes(1, query % "inner"), {"open"})
        self.assertNotIn("marker", self.outcomes(1000, query % "door"))

    def test_saves_while_a_link_changes(self) -> None:
        os.makedirs(self.path("outside/t/k=old"))
        self.write("outside/t/k=old/a.csv", "marker\n")
        before = sorted(os.walk(self.path("outside")))
        self.switch_link()
        saves = ['[{k: i, n: 1}] | host.save("shared/%s/t/a.csv", by: .k, '
                 "replace: True)",
                 '[{n: i}] | host.save("shared/%s/p.csv", parts: True)']
        self.outcomes(200, *(save % "door" for save in saves))
        self.assertEqual(sorted(os.walk(self.path("outside"))), before)
        self.assertEqual(
            self.outcomes(2, *(save % "inner" for save in saves)), {"None"})
        self.assert_prints('host.list("shared/inner/t/*/*")',
                           "shared/inner/t/k=1/a.csv")
        self.assert_prints('files("shared/inner/p.csv") | csv', "1")

    def test_a_task_while_a_link_changes(self) -> None:
        jail.require()
        self.switch_link()
        task = ('sh.task("echo \\(i) > shared/%s/d/o", '
                'writes: ["shared/%s/d/o"]).ran')
        self.outcomes(200, task.replace("%s", "door"))
        self.assertEqual(os.listdir(self.path("outside")), ["file"])
        self.assertEqual(self.outcomes(2, task.replace("%s", "new")), {"True"})

    def test_a_task_replaces_a_folder_only_as_a_whole(self) -> None:
        jail.require()
        task = ('sh.task("mkdir shared/d; touch shared/d/%d", '
                'writes: ["shared/d"]).ran')
        for name in 0, 1:
            self.assertEqual(self.outcomes(1, task % name), {"True"})
        self.write("shared/d/other", "")
        self.assertIn("also has other files", str(self.outcomes(1, task % 2)))
        self.assertEqual(sorted(os.listdir(self.path("shared/d"))),
                         ["1", "other"])


class Jail(FilesTest):
    def setUp(self) -> None:
        jail.require()
        super().setUp()

    def found_by(self, call: str) -> list[str]:
        paths = " ".join(map(self.path, [*OWN, *CREDENTIALS, "outside/file"]))
        call = call.replace("GREP", f"grep -ls marker {paths} || true")
        done = self.assert_ok(self.code(f"print({call})"))
        return done.text.replace(self.folder + "/", "").split()

    def test_what_programs_and_tasks_find(self) -> None:
        for call in ('sh("GREP")', 'sh.lines("GREP") | join(" ")',
                     'sh.task("touch o; GREP", writes: ["o"]).output'):
            self.assertEqual(self.found_by(call),
                             [*CREDENTIALS, "outside/file"])
            call = call.replace("GREP", "GREP; true")
            self.assertEqual(
                self.found_by(f"sandbox({{sh, host, fs}}).run(() => {call})"),
                ["outside/file"])
        self.assertEqual(len(self.found_by('sh("GREP", jail: False)')),
                         len([*OWN, *CREDENTIALS, "outside/file"]))

    def test_a_hidden_script_or_working_folder(self) -> None:
        self.write(OWN[1], "echo marker | cat\n")
        done = self.code(f'print(sh.run("sh {OWN[1]}", strict: True))\n'
                         'shell.cd("state/m31")\nprint(sh.run("cat history"))')
        self.assertNotIn("marker", self.assert_ok(done).text)

    def test_a_task_in_a_hidden_folder(self) -> None:
        self.assert_prints(
            'shell.cd("state/m31")\n_ = sh.task("echo made > o", '
            'writes: ["o"])\nprint(host.read("o"))', "made")

    def test_a_store_in_the_working_folder(self) -> None:
        done = self.run_shell("--store", ".", "-c", """
fs.write("/note", "marker")
print(sh("cat shared/file; grep -ls marker data.mdb || true").trim())
print(sh.task("cat shared/file > o", reads: ["shared"], writes: ["o"]).output)
sandbox({host}).run(() => host.readBytes("data.mdb"))""")
        self.assert_fails(done, "Denied", "private")
        self.assertEqual(done.text.split(), ["open"])

    def test_the_stores_of_other_sessions(self) -> None:
        write = 'fs.write("/note", "marker")'
        self.assert_ok(self.run_shell("--store", "./one", "-c", write))
        self.assert_ok(self.code(write, M31_STORE=self.path("two")))
        grep = 'sh("grep -ls marker */data.mdb || true", jail: %s) | lines'
        self.assert_prints(f"print({grep % True} | count, "
                           f"{grep % False} | count)", "0 2")
        self.assert_denied("host", READS, ["one/data.mdb", "two/data.mdb"])

    def test_a_sandbox_has_a_minimal_environment(self) -> None:
        self.assert_prints("""
f = () => sh("echo $TOKEN,$GIVEN,${PATH:+path}", env: {GIVEN: "1"}).trim()
print(f(), sys.slice(nodes: 0).run(f), sandbox({sh}).run(f))
all = () => sh.run("cat /proc/*/environ").output
print("marker" in sandbox({sh}).run(all))""",
                           "marker,1,path marker,1,path ,1,path\nFalse")


if __name__ == "__main__":
    unittest.main()
