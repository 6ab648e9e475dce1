#!/usr/bin/python3
"""`fs.lineage` in one shell: which reads count, and what it must not show."""
import getpass
import http.server
import json
import os
import pathlib
import subprocess
import threading
import unittest

from verify import shell
from prompts import Prompt  # It is found once verify has been imported.

INPUTS = 'for n in ["a", "b", "c"]: fs.write("/in/\\(n)", "\\(n)\\n")\n'
ALL = ["/in/a", "/in/b", "/in/c"]
EACH_OWN = {"/out/in/a": ["/in/a"], "/out/in/b": ["/in/b"],
            "/out/in/c": ["/in/c"]}
PATHS = 'fs.write("/paths", join(fs.list("/in/*"), "\\n"))\n'
PUT = 'each(t => fs.write("/out/" + t[0..1], t))'
STASH = 'fn stash(t: String, p: String) -> String: (fs.write(p, t); t)\n'
# Its result has other inputs than its file.
STEP = ('fn step(t: String, p: String, more = "") -> String:\n'
        '  fs.write("/out" + p, t)\n'
        '  more + fs.read(p)\n')
MAYBE = [path + "?" for path in ALL + ["/paths"]]
# Each program writes below /out, and these are the direct inputs of its files.
# A question mark follows those that are only possible.
PROGRAMS = [
    ('fs.files("/in/[ab]") | lines | fs.save("/out/x")\n'
     'fs.files("/in/c") | lines | fs.save("/out/y")',
     {"/out/x": ["/in/a", "/in/b"], "/out/y": ["/in/c"]}),
    ('t = fs.read("/in/a"); u = fs.read("/in/b"); fs.write("/out/x", t)\n'
     't = fs.read("/in/c"); fs.write("/out/y", t + u)\n'
     'fs.write("/out/z", "constant")',
     {"/out/x": ["/in/a"], "/out/y": ["/in/b", "/in/c"], "/out/z": []}),
    ('fn load(p): fs.files(p) | lines | list\n'
     'fn export(s, t): (s | fs.save("/out/x"); t | fs.save("/out/y"))\n'
     'export(load("/in/a"), load("/in/b"))',
     {"/out/x": ["/in/a"], "/out/y": ["/in/b"]}),
    ('for p in fs.list("/in/*"): fs.files(p) | lines | fs.save("/out" + p)',
     EACH_OWN),
    ('fs.list("/in/*") | each(p => fs.write("/out" + p, fs.read(p)))',
     EACH_OWN),
    ('_ = fs.list("/in/*") | parallel(p => fs.write("/out" + p, fs.read(p)))',
     EACH_OWN),
    ('fn copy(p: String):\n'
     '  t = if p == "/in/b": fs.read(p) else: join(fs.files(p) | lines, "")\n'
     '  fs.write("/out" + p, t)\n'
     'for p in fs.list("/in/*"): copy(p)', EACH_OWN),
    ('fn put(p: String, t: String): fs.write("/out" + p, t)\n'
     '_ = sys.gather([spawn put(p, fs.read(p)) for p in fs.list("/in/*")])',
     EACH_OWN),
    ('fn load(p: String) -> String: fs.read(p)\n'
     'for p in fs.list("/in/*"):\n'
     '  fs.write("/out" + p, sys.spawn(load, [p])[1].recv())', EACH_OWN),
    ('head = fs.read("/in/a")\n'
     'for p in ["/in/b", "/in/c"]:\n'
     '  t = fs.read(p)\n'
     '  for i in 0..2: fs.write("/out\\(p)\\(i)", head + t)',
     {"/out/in/b0": MAYBE[:2], "/out/in/b1": MAYBE[:2],
      "/out/in/c0": MAYBE[:3:2], "/out/in/c1": MAYBE[:3:2]}),
    ('seen: List[String] = []\n'
     'for p in fs.list("/in/*"):\n'
     '  seen.append(fs.read(p))\n'
     '  fs.write("/out" + p, join(seen, ""))',
     {"/out/in/a": ALL[:1], "/out/in/b": MAYBE[:2], "/out/in/c": MAYBE[:3]}),
    ('last = ""\n'
     'for p in ["/in/a", "/in/b"]:\n'
     '  fs.write("/out" + p, last)\n'
     '  last = fs.read(p)',
     {"/out/in/a": [], "/out/in/b": ["/in/a"]}),
    ('for l in fs.files("/in/[ab]") | lines: fs.write("/out/" + l, l)',
     {"/out/a": MAYBE[:2], "/out/b": MAYBE[:2]}),
    ('fs.list("/in/*") | map(fs.read) | ' + PUT,
     {"/out/a": MAYBE[:3], "/out/b": MAYBE[:3], "/out/c": MAYBE[:3]}),
    ('[fs.read("/in/a"), fs.read("/in/b")] | ' + PUT,
     {"/out/a": MAYBE[:2], "/out/b": MAYBE[:2]}),
    (PATHS + 'fs.files("/paths") | lines | map(fs.read) | ' + PUT,
     {"/out/a": [MAYBE[0], MAYBE[3]], "/out/b": MAYBE[:2] + MAYBE[3:],
      "/out/c": MAYBE}),
    ('for w in fs.list("/in/*") | spread | map(fs.read) | window(2):\n'
     '  fs.write("/out/" + w[1][0..1], w[0] + w[1])',
     {"/out/b": MAYBE[:2], "/out/c": MAYBE[:3]}),
    ('_ = ["/in/a", "/in/b"] | fold("", (last, p) => (\n'
     '  fs.write("/out" + p, last); fs.read(p)))',
     {"/out/in/a": [], "/out/in/b": ["/in/a"]}),
    ('fn grow(all: String, paths: List[String]) -> String:\n'
     '  if isEmpty(paths): return all\n'
     '  more = all + fs.read(paths[0])\n'
     '  fs.write("/out" + paths[0], more)\n'
     '  grow(more, drop(paths, 1))\n'
     '_ = grow("", ["/in/a", "/in/b"])',
     {"/out/in/a": ALL[:1], "/out/in/b": MAYBE[:2]}),
    ('fs.list("/in/*") | parallel(p => fs.read(p)) | fs.save("/out/x")',
     {"/out/x": ALL}),
    # All calls of a pipeline begin at the same place in the source.
    ('fs.files("/in/a") | lines | parallel(l => l + fs.read("/in/b"))'
     ' | fs.save("/out/x")', {"/out/x": ALL[:2]}),
    ('t = fs.read("/in/a")\n'
     'lines(t) | parallel(l => l + fs.read("/in/b")) | fs.save("/out/x")',
     {"/out/x": ALL[:2]}),
    ('fs.files("/in/a") | lines | parallel(l => l + "!", resume: "r")'
     ' | fs.save("/out/x")', {"/out/x": ALL[:1]}),
    ('t = fs.read("/in/a")\n'
     '[("/out/x", t), ("/out/y", t)] | each(fs.write)',
     {"/out/x": ALL[:1], "/out/y": ALL[:1]}),
    ('[("/out" + p, fs.read(p)) for p in ["/in/a", "/in/b"]] | each(fs.write)',
     {"/out/in/a": MAYBE[:2], "/out/in/b": MAYBE[:2]}),
    (STASH + '_ = fs.read("/in/a") | stash("/out/x") | stash("/out/y")',
     {"/out/x": ALL[:1], "/out/y": ALL[:1]}),
    (STASH + 'for p in ["/in/a", "/in/b"]:\n'
     '  _ = fs.read(p).stash("/out\\(p)0").stash("/out\\(p)1")',
     {"/out/in/a0": ["/in/a"], "/out/in/a1": ["/in/a"],
      "/out/in/b0": ["/in/b"], "/out/in/b1": ["/in/b"]}),
    (STASH + 'keep = (t: String, p: String) => stash(t, p)\n'
     '_ = fs.read("/in/a") | keep("/out/x") | keep("/out/y")',
     {"/out/x": ALL[:1], "/out/y": ALL[:1]}),
    (STEP + '_ = "" | step("/in/a") | step("/in/b")',
     {"/out/in/a": [], "/out/in/b": ["/in/a"]}),
    (STEP + 'c = fs.read("/in/c")\n'
     '_ = c | step("/in/a", fs.read("/in/b")) | step("/in/b")',
     {"/out/in/a": MAYBE[1:3], "/out/in/b": MAYBE[:3]}),
    ('fn hop(p: String) -> String:\n'
     '  fs.write("/out" + p, p)\n'
     '  "/in/b" + fs.read(p)[0..0]\n'
     '_ = ["/in/a"] | map(hop) | map(hop)',
     {"/out/in/a": [], "/out/in/b": ["/in/a"]}),
    ('fn copy(keep: fn(String) -> Bool):\n'
     '  fs.list("/in/*") | filter(keep)'
     ' | each(p => fs.write("/out" + p, fs.read(p)))\n'
     'copy(p => p != "")', EACH_OWN),
    ('fn copy(p: String): fs.write("/out" + p, fs.read(p))\n'
     'fs.list("/in/*") | spread | filter(p => p != "") | each(copy)',
     EACH_OWN),
    ('fn put(t: String, paths: List[String]) -> Int:\n'
     '  if isEmpty(paths): return 0\n'
     '  fs.write(paths[0], t)\n'
     '  put(t, drop(paths, 1))\n'
     '_ = put(fs.read("/in/a"), ["/out/x", "/out/y"])',
     {"/out/x": ALL[:1], "/out/y": ALL[:1]}),
    ('fs.files("/in/a") | lines | map(l => l + fs.read("/in/b"))'
     ' | fs.save("/out/x")', {"/out/x": ALL[:2]}),
    ('stop = fs.files("/in/a") | lines | list\n'
     'kept: List[String] = []\n'
     'for w in fs.files("/in/b") | lines:\n'
     '  if w in stop: continue\n'
     '  kept.append(w)\n'
     'kept | fs.save("/out/x")', {"/out/x": ALL[:2]}),
    ('t = fs.read("/in/a")\n'
     'try: t = fs.read("/missing")\n'
     'catch e: None\n'
     'fs.write("/out/x", t)', {"/out/x": ["/in/a"]}),
    ('fn keep(): (fs.write("/out/x", String(PARENT.recv())); True)\n'
     'unused = fs.read("/in/a")\n'
     'tx, rx = sys.spawn(keep, [])\n'
     'tx.send(fs.read("/in/b"))\n'
     '_ = rx.recv()', {"/out/x": ["/in/b"]}),
    ('suffix = fs.read("/in/c")\n'
     'fn finish(t: String): fs.write("/out/x", t + suffix)\n'
     'finish(fs.read("/in/a"))', {"/out/x": ALL[::2]}),
    ('fn copy(): fs.write("/out/x", fs.read("/in/b"))\n'
     'unused = fs.read("/in/a")\n'
     'sandbox({fs}).run(copy)', {"/out/x": ["/in/b"]}),
]
DIRECT = """fn direct(p: String):
  rows = fs.lineage(p)
  sort([rows[i].path + (if i in rows[0].possible: "?" else: "")
        for i in rows[0].inputs])
print(toJson([p: direct(p) for p in fs.list("/out/**")]))"""


class Page(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Length", "2")
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(b"x\n")

    do_HEAD = do_GET


class Lineage(shell.ShellTest):
    def run_code(self, code):
        return self.assert_ok(self.code(code)).text

    def rows(self, path, box=None):
        call = f'toJson(fs.lineage("{path}"))'
        if box:
            call = f"sandbox({box}).run(() => {call})"
        return json.loads(self.run_code(f"print({call})"))

    def summary(self, path, box=None):
        return [(row["kind"], row["path"].replace(self.folder, ""),
                 row["changed"], row["inputs"])
                for row in self.rows(path, box)]

    def test_only_the_reads_that_reach_a_write_are_its_inputs(self):
        self.run_code(INPUTS)
        for program, expected in PROGRAMS:
            with self.subTest(program):
                self.run_code(f'_ = fs.remove("/out/**")\n{program}')
                self.assertEqual(json.loads(self.run_code(DIRECT)), expected)

    def test_an_import_leaves_its_inputs_to_the_save_of_its_report(self):
        self.write("a.txt", "text")
        self.run_code('fs.import(files("*.txt")) | fs.save("/report.json")')
        self.assertEqual(self.summary("/report.json"),
                         [("stored", "/report.json", False, [1]),
                          ("local", "/a.txt", False, [])])

    def test_variables_lead_back_to_earlier_cells(self):
        self.run_code(INPUTS)
        prompt = Prompt(self.start("-i", stdin=subprocess.PIPE,
                                   stderr=subprocess.STDOUT))
        for cell in ['t = fs.files("/in/a") | lines | list',
                     'other = fs.read("/in/c")',
                     'n = 1',
                     'u = t | take(n)',
                     't = fs.files("/in/b") | lines | list',
                     'u | fs.save("/out/first")',
                     't = [show(Int.parse(fs.read("/in/c")))]',
                     't | fs.save("/out/failed")',
                     't = fs.files("/in/c") | lines | list',
                     ':undo',
                     't | fs.save("/out/undone")',
                     'fs.read("/in/c")',
                     'fs.write("/out/result", _)',
                     'fs.write("/out/numbered", _12)',
                     't.append(other)',
                     't | fs.save("/out/changed")']:
            prompt.run(cell)
        self.assertEqual(json.loads(self.run_code(DIRECT)), {
            "/out/first": ["/in/a"], "/out/failed": ["/in/b"],
            "/out/undone": ["/in/b"], "/out/result": ["/in/c"],
            "/out/numbered": ["/in/c"], "/out/changed": ALL[1:]})
        self.assertEqual(self.rows("/out/first")[0]["code"].split("\n"), [
            't = fs.files("/in/a") | lines | list', "n = 1",
            "u = t | take(n)", 'u | fs.save("/out/first")'])

    def test_changes_are_marked_and_removed_steps_are_remembered(self):
        self.write("raw.csv", "n\n1\n")
        script = self.write("steps.m31", """_ = fs.import(files("raw.csv"))
fn double(r): {n: 2 * r.n}
fs.files("/raw.csv") | csv | map(double) | fs.save("/tmp.csv")
fs.files("/tmp.csv") | csv | fs.save("/done.csv")
""")
        self.assert_ok(self.run_shell(script))
        chain = [("stored", "/done.csv", [1]), ("stored", "/tmp.csv", [2]),
                 ("stored", "/raw.csv", [3]), ("local", "/raw.csv", [])]

        def assert_changed(*marks):
            self.assertEqual(self.summary("/done.csv"), [
                (kind, path, mark, inputs)
                for (kind, path, inputs), mark in zip(chain, marks)])

        assert_changed(False, False, False, False)
        self.run_code('fs.write("/raw.csv", fs.read("/raw.csv"))')
        assert_changed(False, False, False, False)
        self.run_code('_ = fs.remove("/tmp.csv")')
        self.write("raw.csv", "n\n22\n")
        assert_changed(False, True, False, True)
        self.run_code('_ = fs.import(files("raw.csv"))')
        assert_changed(False, True, True, True)
        step = self.rows("/done.csv")[1]
        self.assertEqual((step["version"], step["source"], step["code"]), (
            "1", "steps.m31:3", 'fn double(r): {n: 2 * r.n}\nfs.files('
            '"/raw.csv") | csv | map(double) | fs.save("/tmp.csv")'))
        self.assertEqual(step["author"].split("@")[0], getpass.getuser())
        self.assert_ok(self.run_shell("store", "check"))

    def test_many_files_are_recorded_as_their_pattern(self):
        os.mkdir(self.path("logs"))
        for i in range(300):
            self.write(f"logs/{i}.csv", f"k,n\n{i},1\n")
        self.run_code('files("logs/*.csv") | csv'
                      ' | fs.save("/t.csv", by: .k, parts: True)\n'
                      'fs.files("/t.csv") | csv | fs.save("/all.csv")')
        self.assertEqual(self.summary("/all.csv"), [
            ("stored", "/all.csv", False, [1]),
            ("stored", "/t.csv", False, [2]),
            ("local", "/logs/*.csv", False, [])])
        self.assertEqual(self.summary("/t.csv")[0],
                         ("stored", "/t.csv", False, [1]))
        self.assertIn('fs.save("/t.csv"', self.rows("/t.csv")[0]["code"])
        self.write("logs/new.csv", "k,n\n")
        self.run_code('_ = fs.remove("/t.csv/k=7/*")')
        self.assertEqual([(row["version"], row["changed"])
                          for row in self.rows("/all.csv")[1:]],
                         [("300 files", True)] * 2)

    def test_what_does_not_fit_is_marked_or_found_again(self):
        self.run_code("""for i in 0..300: fs.write("/many/\\(i)", "\\(i)")
[fs.read(p) for p in fs.list("/many/*")] | fs.save("/wide")
fs.write("/step/0", "")
for i in 1..300: fs.write("/step/\\(i)", fs.read("/step/\\(i - 1)") + "x")
[{k: i, t: fs.read("/wide")[0..1] + fs.read("/step/299")} for i in 0..400] |
  fs.save("/parts.csv", by: .k, parts: True)""")
        kinds = [row["kind"] for row in self.rows("/wide")]
        self.assertEqual(kinds, ["stored"] * 201 + ["unknown"])
        self.assertEqual([row["path"] for row in self.rows("/step/299")],
                         [f"/step/{i}" for i in range(299, -1, -1)])
        for part in self.run_code('fs.list("/parts.csv/k=9*/*")').split():
            self.assertEqual([row["path"] for row in self.rows(part)[1:3]],
                             ["/wide", "/step/299"])

    def test_no_credential_is_stored(self):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Page)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        host = f"127.0.0.1:{server.server_port}"
        self.run_code(f"""salt = "hunter1"  # hunter2
a = http.req("http://me:hunter3@{host}/a?key=hunter4").text()
b = http.files("http://{host}/b?sig=hunter5") | lines | list
c = sh("TOKEN=hunter6 echo hunter7", jail: False) | lines | list
fs.write("/x", sha256("\\(salt)hunter8\\(a)" + join(b + c, "")) +
         show(len(b"hunter9")))""")
        rows = self.rows("/x")
        self.assertEqual([(row["kind"], row["path"]) for row in rows[1:]],
                         [("url", f"http://{host}/a"),
                          ("url", f"http://{host}/b"), ("program", "echo")])
        self.assertIn('sha256("\\(salt)…\\(a)" + join(b + c, ""))',
                      rows[0]["code"])
        self.assertNotIn("hunter", json.dumps(rows))
        self.assertNotIn(b"hunter", pathlib.Path(
            self.path("data/m31/store/data.mdb")).read_bytes())

    def test_a_sandbox_sees_only_what_it_may_read(self):
        self.write("local", "l")
        self.run_code("""fs.addSpace({key: "word"}); _ = fs.put({word: "w"})
fs.write("/open/first", "f")
fs.write("/closed/pay", fs.read("/open/first") + host.read("local"))
fs.write("/open/sum", fs.read("/closed/pay") + show(fs.count({word: "w"})))
fs.write("/open/copy", fs.read("/open/sum"))""")
        only = '{fs: fs.only("/open/*")}'
        self.assertEqual(self.summary("/open/copy", only), [
            ("stored", "/open/copy", False, [1]),
            ("stored", "/open/sum", False, [2]), ("hidden", "", None, [])])
        self.assertNotRegex(json.dumps(self.rows("/open/copy", only)),
                            "closed|word")
        self.assertEqual(
            [row[:2] for row in self.summary("/open/sum", "{fs}")],
            [("stored", "/open/sum"), ("stored", "/closed/pay"),
             ("space", "word"), ("stored", "/open/first"), ("hidden", "")])
        self.assert_fails(self.code(
            f'sandbox({only}).run(() => fs.lineage("/closed/pay"))'), "Denied")
        self.assert_fails(self.code('fs.lineage("/nothing")'), "NotFound")

    def test_tasks_are_steps_of_the_files_that_they_have_made(self):
        self.write("in.txt", "b\na\n")
        self.run_code("""
sh.task("KEY=hunter1 sort -r in.txt > mid.txt", ["in.txt"], ["mid.txt"])
sh.task("mkdir -p out; sed 's/hunter2//' mid.txt | tee out/a", ["mid.txt"],
        ["out"])
_ = fs.import(files("out/a"))
files("mid.txt") | lines | fs.save("/read")""")
        self.write("in.txt", "c\n")
        self.assertEqual(self.summary("/out/a"), [
            ("stored", "/out/a", False, [1]), ("local", "/out/a", False, [2]),
            ("local", "/mid.txt", False, [3]), ("local", "/in.txt", True, [])])
        self.assertEqual([row["code"] for row in self.rows("/out/a")[1:]],
                         ["mkdir -p out; sed … mid.txt | tee …",
                          "… sort -r in.txt > mid.txt", ""])
        self.assertEqual(len(self.rows("/read")), 3)
        self.write("mid.txt", "edited\n")
        self.run_code('files("mid.txt") | lines | fs.save("/read")')
        self.assertEqual(self.rows("/read")[1]["inputs"], [])


if __name__ == "__main__":
    unittest.main()
