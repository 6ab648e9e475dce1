#!/usr/bin/python3
"""Every `as in` example of docs/reference/library.md runs and succeeds.

Each has its own folder with sample files, its own store and its own terminal.
example.org and S3 are replaced by a server on loopback. library_test.py runs
the examples that state a result.
"""
import concurrent.futures
import contextlib
import gzip
import http.server
import os
import pathlib
import re
import shutil
import sqlite3
import subprocess
import sys
import tempfile
import threading
import unittest
import zipfile

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "support"))
sys.path.insert(0, os.path.join(HERE, "..", "..", "packaging"))
import jail  # noqa: E402
import library_page  # noqa: E402
import shell  # noqa: E402

TEXT = "to be or not to be\n"
SALES = "city,amount\nOslo,3\nLima,4\n"
TRIPS = "city,year,km,fare\nOslo,2026,120,9.5\nLima,2025,4,2.5\n"
FILES = {"notes.txt": TEXT, "corpus/a.txt": TEXT, "data/a.txt": TEXT,
         "logs/a.log": "error: disk\nok\n", "sales/a.csv": SALES,
         "trips/a.csv": TRIPS,
         "bin/vi": "#!/bin/sh\ntest -t 0 && test -t 1\n"}
INPUT = '{"status": 500}\n{"status": 200}\n'
# An example that matches the pattern runs after this program.
SETUP = {
    r"a\.xlsx": 'host.write("a.xlsx", toXlsx({Sales: [{n: 1}]}))',
    r"from 'a\.parquet'": 'host.write("a.parquet", duck.toParquet([{n: 1}]))',
    r"trips/\*\.parquet":
        'files("trips/*.csv") | csv | host.save("trips/a.parquet")',
    r"out/\*/trips":
        'files("trips/*.csv") | csv | host.save("out/trips.csv", by: .year)',
    r"fs\.files": 'fs.import(files("corpus/*.txt"))',
    r"fs\.(at|branch|history)\(.*task":
        'fs.setDefaults({versioning: True})\n'
        'fs.addSpace({key: "task", value: {due: Int, done: Bool}})',
    r"fs\.labels?\(": 'fs.write("/corpus/a.txt", "", labels: {topic: "a"})',
    r"fs\.(?!addSpace|put).*(task|due|done)":
        'fs.addSpace({key: "task", value: {due: Int, done: Bool}})\n'
        'fs.put({task: "milk", due: 3, done: True})',
    r"fs\.put": 'fs.addSpace({key: "task", value: {due: Int, done: Bool}})',
}
LISTING = ("<ListBucketResult><IsTruncated>false</IsTruncated><Contents>"
           "<Key>2026/a.csv.gz</Key><Size>{}</Size><ETag>\"1\"</ETag>"
           "</Contents></ListBucketResult>")


def reason_to_skip(code):
    """Returns why an example is only type-checked, or None."""
    if re.search(r"\bcomm\.", code):
        return "it needs a notebook's page"
    if "python.input" in code:
        return "it needs a session that Python has opened"
    uses_duck = "duck." in code or ".parquet" in code
    if uses_duck and not shell.HAS_DUCKDB:
        return "it needs DuckDB, which this build has left out"
    if ("duck." in code or jail.is_wanted(code)) and not jail.is_here(
            shell.SHELL):
        return "this machine has no jail"
    return None


class Site(http.server.BaseHTTPRequestHandler):
    """Serves a web page, and an S3 bucket with one object."""

    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        packed = gzip.compress(SALES.encode(), mtime=0)
        if self.path.endswith("?uploads"):
            body = b"<UploadId>1</UploadId>"
        elif "list-type" in self.path:
            body = LISTING.format(len(packed)).encode()
        elif self.path.endswith(".gz"):
            body = packed
        else:
            body = b'<a href="/items">Items</a>'
        self.send_response(404 if self.path.endswith("/trips.parquet")
                           else 200)
        self.send_header("Content-Type", "text/html")
        self.send_header("Content-Length", str(len(body)))
        self.send_header("ETag", '"1"')
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    do_HEAD = do_POST = do_PUT = do_DELETE = do_GET

    def log_message(self, *_):
        pass


def write_samples(folder):
    for name, text in FILES.items():
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(text)
    (folder / "bin/vi").chmod(0o755)
    (folder / "notes.txt.gz").write_bytes(gzip.compress(TEXT.encode()))
    with zipfile.ZipFile(folder / "notes.zip", "w") as archive:
        archive.writestr("notes.txt", TEXT)
    with contextlib.closing(sqlite3.connect(folder / "shop.db")) as database:
        database.executescript("create table orders as select 7 as id")


def run_at_terminal(code, folder, environment):
    """Runs a program whose /dev/tty is a new pseudo-terminal."""
    keyboard, terminal = os.openpty()
    try:
        os.write(keyboard, b"Ada\n")
        # A session leader acquires the first terminal that it opens.
        return subprocess.run(
            ["/bin/sh", "-c", 'exec 3<>"$0" "$@"', os.ttyname(terminal),
             shell.SHELL, "-c", code],
            cwd=folder, env=environment, input=INPUT, capture_output=True,
            encoding="utf-8", errors="replace", start_new_session=True,
            timeout=30 * shell.PATIENCE)
    finally:
        os.close(keyboard)
        os.close(terminal)


class Examples(unittest.TestCase):
    def setUp(self):
        self.scratch = self.enterContext(tempfile.TemporaryDirectory())
        self.samples = pathlib.Path(tempfile.mkdtemp(dir=self.scratch))
        write_samples(self.samples)
        server = self.enterContext(
            http.server.ThreadingHTTPServer(("127.0.0.1", 0), Site))
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        self.addCleanup(server.shutdown)
        self.address = f"//127.0.0.1:{server.server_port}"

    def environment(self, home):
        kept = {name: value for name, value in os.environ.items()
                if re.match(r"M31_|LD_|\w+SAN_", name)}
        return dict(
            kept, HOME=home, XDG_RUNTIME_DIR=home, TZ="UTC", PAGER="true",
            PATH=f"{home}/bin:/usr/bin:/bin",
            AWS_ENDPOINT_URL="http:" + self.address, AWS_REGION="us-east-1",
            AWS_ACCESS_KEY_ID="test", AWS_SECRET_ACCESS_KEY="test",
            API_KEY="test", **shell.NO_METADATA)

    def problem_of(self, code):
        if set(re.findall(r"//([^/\"\s]+)", code)) - {"example.org", "bucket"}:
            return "examples may only use //example.org and s3://bucket"
        if re.search(r"(?<!s3:)//bucket", code):
            return "`bucket` is not a host"
        home = tempfile.mkdtemp(dir=self.scratch)
        shutil.copytree(self.samples, home, dirs_exist_ok=True)
        setup = [program for pattern, program in SETUP.items()
                 if re.search(pattern, code)]
        local = re.sub(r"(https?:)?//example\.org", self.address, code)
        for program in setup + [local]:
            done = run_at_terminal(program, home, self.environment(home))
            if done.returncode or "warning:" in done.stderr:
                return f"status {done.returncode}: {done.stderr}"
        return None

    def test_every_example_succeeds(self):
        codes = {example.code for module in library_page.read_library()
                 for entry in module.entries for comment in entry.comments
                 for example in comment.examples if example.how == "as in"}
        runnable = []
        for code in sorted(codes):
            if reason := reason_to_skip(code):
                print(f"not run, because {reason}: {code}")
            else:
                runnable.append(code)
        self.assertGreater(len(runnable), 80)
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            problems = zip(runnable, pool.map(self.problem_of, runnable))
            failures = [f"{code}\n  {why}" for code, why in problems if why]
        self.assertFalse(failures, "\n" + "\n".join(failures))
        print(f"{len(runnable)} of {len(codes)} examples ran")

    def test_the_rule_can_fail(self):
        self.assertIn("NotFound", self.problem_of('host.read("missing")'))
        self.assertIn("may only use", self.problem_of('"//a.invalid"'))


if __name__ == "__main__":
    unittest.main()
