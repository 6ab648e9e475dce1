#!/usr/bin/python3
"""The calls that a turn's own node makes, and the increments that turns
return."""
import collections
import gzip
import http.server
import io
import os
import random
import signal
import subprocess
import threading
import unittest
import zipfile

import agents
import shared_store
from agents import children_named, eventually

NOISE = random.Random(1).randbytes(1 << 20).hex()
# The text is still alive after the call, so a shell that makes the call has
# to send it.
SPAWN = """fn work(arg: String) -> String:
  text = %s
  "\\(len(text.split("a")))"
try: print(sys.spawn(work, [%s])[1].recv())
catch e: print(e.message)
"""
PIECES = f"{len(NOISE.split('a'))}\n"
HELPER = "m31d-turn-calls"


def zipped(text):
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("book.txt", text)
    return packed.getvalue()


class Server(http.server.ThreadingHTTPServer):
    """Counts its requests. The first one for /held waits for `release`."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.requests = collections.Counter()
        self.release = threading.Event()

    def handle_error(self, *_):
        pass


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_GET(self):
        self.server.requests[self.path] += 1
        if self.path == "/held" and self.server.requests[self.path] == 1:
            self.server.release.wait()
        self.send_response(404 if self.path == "/missing" else 200)
        self.send_header("Content-Length", len(NOISE))
        self.send_header("Edition", "second")
        self.end_headers()
        self.wfile.write(NOISE.encode())

    do_POST = do_GET


class TurnCallTest(agents.AgentTest):
    def run_on_agent(self, code, *options, connect="local"):
        """Returns the output, and the bytes that the shell has sent."""
        done = self.run_shell("--connect", connect, "--place", "agents",
                              "--trace=nodes", *options, "-c", code)
        self.assertEqual(done.status, 0, done.complaint)
        return done.text, agents.turn_counts(done.complaint)[-1]


class Parsing(TurnCallTest):
    def test_an_archive_is_unpacked_where_its_fibril_runs(self):
        self.agent()
        self.write("a.zip", zipped(100 * NOISE[:10_000]))
        code = """fn work(archive: Bytes) -> Int:
  [len(jam.unzip(archive).split("a")) for _ in 0..3] | sum
print(sys.spawn(work, [host.readBytes("a.zip")])[1].recv())"""
        text, sent = self.run_on_agent(code)
        self.assertEqual(int(text), 3 * (100 * NOISE[:10_000].count("a") + 1))
        self.assertLess(sent, 200_000)

    def test_results_and_errors_are_those_of_the_shell(self):
        self.agent()
        self.write("a.zip", zipped("one two"))
        self.write("b.gz", gzip.compress(b"three"))
        code = """fn work(a: Bytes, b: Bytes) -> String:
  page = http.Response("http://a.test/b/", 200, "text/html",
                       b"<a href='c'>c</a>")
  said = [jam.unzip(a), jam.read(a, "book.txt"),
          show(jam.members(a) | map(.size)), jam.gunzip(b), show(page.urls())]
  for bad in [() => jam.unzip(b), () => jam.read(a, "none"),
              () => jam.gunzip(b + b"tail")]:
    try: said.append(bad())
    catch e: said.append(e.message)
  join(said, "\\n")
files = [host.readBytes("a.zip"), host.readBytes("b.gz")]
print(sys.spawn(work, [files[0], files[1]])[1].recv())"""
        here, there = self.code(code), self.on_agents(code)
        self.assertIn('three\n["http://a.test/b/c"]', here.text)
        self.assertEqual(there.text, here.text)
        self.assertIn("followed by unexpected bytes", there.text)

    def test_a_stream_of_archives_outlasts_checkpoints(self):
        self.agent()
        self.write("a.zip", zipped(NOISE))
        code = """fn work(a: Bytes) -> Int:
  spread(0..2_000_000) | take(150) | map(_ => len(jam.unzip(a))) | sum
print(sys.spawn(work, [host.readBytes("a.zip")])[1].recv())"""
        done = self.on_agents(code)
        self.assertEqual(done.text, f"{150 * len(NOISE)}\n", done.complaint)
        self.assertEqual(agents.turn_counts(done.complaint)[1:4], (0, 0, 0))


class Fetching(TurnCallTest):
    def setUp(self):
        super().setUp()
        self.server = Server()
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        self.addCleanup(self.server.server_close)
        self.addCleanup(self.server.shutdown)
        self.addCleanup(self.server.release.set)

    def fetch(self, call, path="/a", user=""):
        port = self.server.server_port
        return SPAWN % (call, f'"http://{user}127.0.0.1:{port}{path}"')

    def assert_fetched_by(self, who, code, *options, **connect):
        self.server.requests.clear()
        text, sent = self.run_on_agent(code, *options, **connect)
        self.assertEqual(text, PIECES)
        self.assertEqual(self.server.requests.total(), 1)
        self.assertEqual("agent" if sent < 100_000 else "shell", who, code)

    def test_only_plain_requests_leave_the_shell_and_only_on_request(self):
        self.agent()
        plain = "http.req(arg).text()"
        self.assert_fetched_by("shell", self.fetch(plain))
        for who, code in [
            ("agent", self.fetch(plain)),
            ("agent", self.fetch("http.get(arg, timeout: 50s).text()")),
            ("shell", self.fetch('http.get(arg, {key: "k"}).text()')),
            ("shell", self.fetch('http.post(arg, "").text()')),
            ("shell", self.fetch(plain, path="/a?key=k")),
            ("shell", self.fetch(plain, user="me:k@")),
        ]:
            self.assert_fetched_by(who, code, "--fetch", "agents")

    def test_headers_and_errors_are_those_of_the_shell(self):
        self.agent()
        for code in [
            self.fetch('(http.req(arg).header("edition") ?? "") + "aa"'),
            self.fetch("http.req(arg).text()", path="/missing"),
        ]:
            self.assertEqual(self.run_on_agent(code, "--fetch", "agents")[0],
                             self.assert_ok(self.code(code)).text)

    def test_an_agent_without_logins_makes_no_request(self):
        own = self.m31d("key", XDG_STATE_HOME=self.path("shell")).stdout
        agent = self.agent("--name", "a", "--cores", "1", "--listen",
                           "127.0.0.1:0")
        self.assertEqual(self.m31d("admit", own.strip()).returncode, 0)
        self.environment["XDG_STATE_HOME"] = self.path("shell")
        self.assert_fetched_by("shell", self.fetch("http.req(arg).text()"),
                               "--fetch", "agents", connect=agent.address)

    def start_held_request(self):
        process = self.start(
            "--connect", "local", "--place", "agents", "--fetch", "agents",
            "-c", self.fetch("http.req(arg).text()", path="/held"),
            stdin=subprocess.DEVNULL, text=True)
        eventually(lambda: self.server.requests, "the request")
        return process

    def test_the_shell_takes_over_from_a_killed_call_process(self):
        agent = self.agent()
        process = self.start_held_request()
        os.kill(children_named(agent.pid, HELPER)[0], signal.SIGKILL)
        self.assertEqual(process.communicate()[0], PIECES)

    def test_an_interrupt_ends_the_request_and_its_process(self):
        agent = self.agent()
        process = self.start_held_request()
        process.send_signal(signal.SIGINT)
        process.communicate()
        eventually(lambda: not children_named(agent.pid, HELPER), "its end")
        self.assertEqual(self.server.requests.total(), 1)

    def test_a_wrong_word_is_refused(self):
        done = self.run_shell("--fetch", "all", "-c", "1")
        self.assertEqual(done.status, 2)
        self.assertIn("write shell or agents", done.complaint)


class StoredFiles(TurnCallTest):
    @shared_store.needs_release
    def test_a_turn_reads_the_present_file_of_the_shells_store(self):
        self.agent()
        self.write("noise", NOISE)
        read = SPAWN % ("fs.read(arg)", '"noise"')
        self.run_on_agent('fs.import(files("noise"))', "--store", "shared")
        text, sent = self.run_on_agent(read, "--store", "shared")
        self.assertEqual(text, PIECES)
        self.assertLess(sent, 100_000)
        self.assertIn("no stored file /noise", self.run_on_agent(read)[0])
        replaced = 'fs.write("/noise", "a a")\n' + read
        self.assertEqual(self.run_on_agent(replaced, "--store", "shared")[0],
                         "3\n")


class Increments(TurnCallTest):
    COUNT = """fs.addSpace({key: "word", value: {n: Int},
             opts: {versioning: %s}})
fn count(book: Int):
  for i in 0..3000: fs.invoke({word: "w\\(i)", n: Int.incr(book)})
  PARENT.send(1)
%s
_ = sys.gather([spawn count(book) for book in 1..41])
print(fs.space("word") | sumBy(.n), fs.version({word: "w7"}))
"""

    def check(self, versioning, before, after, expected):
        self.agent("--local", "1", "--cores", "4")
        code = self.COUNT % (versioning, before) + after
        for store, place in ("here", "auto"), ("there", "agents"):
            done = self.run_shell("--store", self.path(store), "--connect",
                                  "local", "--place", place, "-c", code)
            self.assertEqual(done.text, f"{3000 * 820} 40\n{expected}",
                             done.complaint)

    def test_each_flush_is_a_version(self):
        self.check(False, "", "", "")

    def test_a_watcher_sees_each_flush(self):
        self.check(False, 'changes = fs.watch({word: "w7"})',
                   "print([changes.recv().after?.n for _ in 0..40] | last)",
                   "820\n")

    def test_the_history_has_each_flush(self):
        self.check(True, "", 'print(fs.history({word: "w7"}) | count)', "40\n")


if __name__ == "__main__":
    unittest.main()
