#!/usr/bin/python3
"""A durable session on a shared store survives the loss of its machine.

M31_TEST_SECONDS=600 repeats Figure 2 under each fault for so long.
"""
import collections
import os
import pathlib
import re
import subprocess
import sys
import threading
import time
import unittest

import agents
import books as texts
import durable
import figure2
import figure2_test
import kernel_client
import machines
import mirror
import moving
import seeds
import shared_store
import shell

SECONDS = float(os.environ.get("M31_TEST_SECONDS") or 0)
BRIDGE = "10.31.0.254"
# Two owners would send the same number, or send their numbers in turns.
COUNTER = """fn count():
  for n in 0..10**9:
    try: http.req("URL/count/\\(n)", method: "POST")
    catch (e: errors.Unknown): continue
    sys.sleep(50ms)
counter = spawn count()"""


class Handler(mirror.Handler):
    def do_POST(self):
        self.server.counted.append((int(self.path.rpartition("/")[2]),
                                    self.client_address[0]))
        self.answer(b"", "text/plain")


class Library(durable.HeldMirror):
    """A mirror that all machines reach."""

    def __init__(self):
        super().__init__([], page_books=4)
        self.RequestHandlerClass = Handler
        self.counted = []

    def server_bind(self):
        self.server_address = (BRIDGE, 0)
        super().server_bind()

    def book_link(self, index):
        return super().book_link(index).replace("127.0.0.1", BRIDGE)

    def shelve(self, books):
        self.books, self.zips = books, {}
        self.is_open.clear()


@shared_store.needs_release
class Moves(moving.MovingTest):
    def owner(self, library):
        address = agents.eventually(lambda: library.counted)[-1][1]
        return next(each for each in self.members if each.ip == address)

    def one_run(self, library, fault, rng, expected):
        """Returns the seconds for which the session stood still."""
        books = [book for _ in range(2)
                 for book in figure2_test.small_books(rng.getrandbits(32))]
        expected.update(texts.words_of_all(books))
        library.shelve(books)
        program = pathlib.Path(figure2.PROGRAM).read_text().replace(
            "//gutenberg.org", f"http://{BRIDGE}:{library.port}")
        owner, pi = self.owner(library), 'fs.get({word: "pi"})?.freq ?? 0'
        before = self.stored(pi).strip() or "0"
        crawl = self.laptop.start(*self.shell_at(owner, "-c", program))
        agents.eventually(lambda: self.stored(pi).strip() not in ("", before)
                          or crawl.poll() is not None, "a book is counted")
        if crawl.poll() is not None:
            self.fail(f"the crawl ended early: {crawl.communicate()}")
        if rng.random() < 0.5:
            library.is_open.set()
        shell.let_time_pass(rng.uniform(0, 0.02))
        repair, began = fault(owner), time.monotonic()
        library.is_open.set()
        agents.eventually(lambda: self.owner(library) is not owner,
                          "the session goes on elsewhere")
        pause_s = time.monotonic() - began
        repair()
        out, err = crawl.communicate(timeout=60 * shell.PATIENCE)
        self.assertEqual(crawl.returncode, 0, err)
        self.assertEqual(out.split()[-2:], ["pi", str(expected[b"pi"])])
        table = figure2.parse_table(self.laptop.start(
            "m31sh", "--store", "shared", "-c", figure2.TABLE_CODE
        ).stdout.buffer.read())
        self.assertEqual(figure2.differences(expected, table), [])
        self.await_voters()
        return pause_s

    def check_figure_2(self, fault):
        library = Library()
        threading.Thread(target=library.serve_forever, daemon=True).start()
        status, _, notes = self.laptop.run(*self.shell_at(
            self.first, "-c",
            COUNTER.replace("URL", f"http://{BRIDGE}:{library.port}")))
        self.assertEqual(status, 0, notes)
        self.assertIn("work is durable; it can move to beta, gamma", notes)
        expected, pauses = collections.Counter(), []
        until = time.monotonic() + SECONDS
        while not pauses or time.monotonic() < until:
            pauses.append(self.one_run(
                library, fault, seeds.generator(len(pauses)), expected))
        # A stopped owner may still make the one call that its last checkpoint
        # had allowed, so the order is that of the numbers.
        counted = sorted(library.counted)
        self.assertEqual(len(counted), len(dict(counted)))
        self.assertEqual(len(pauses), sum(
            a[1] != b[1] for a, b in zip(counted, counted[1:])))
        print(f"{len(pauses)} runs were exact; the session went on after "
              f"{min(pauses):.1f} to {max(pauses):.1f} s")

    def test_the_owner_is_killed(self):
        self.check_figure_2(self.kill)

    def test_the_owner_is_stopped(self):
        self.check_figure_2(self.stop)

    def test_the_owner_is_cut_off(self):
        self.check_figure_2(self.cut_off)

    def test_a_notebook_follows_and_old_fibrils_keep_off_the_new_machine(self):
        machines.sh(f"mount --bind {self.path('hosts')} /etc/hosts")
        joined = self.m31d("join", self.first.invite("--login"))
        self.assertEqual(joined.returncode, 0, joined.stderr)
        home = kernel_client.Home()
        self.addCleanup(home.remove)
        subprocess.run(
            [kernel_client.KERNEL, "--install", "--connect", "alpha",
             *moving.DURABLE], env=home.environment, check=True)
        kernel = kernel_client.Kernel(
            home, name="m31-work",
            **{name: value for name, value in self.environment.items()
               if name.startswith("XDG_")})
        self.addCleanup(kernel.stop)
        agents.printed(kernel, """answer = 42
fn late():
  PARENT.recv() + 0
  try: PARENT.send(sh("hostname"))
  catch (e: errors.IoError): PARENT.send(e.message)
to, back = sys.spawn(late, [])""")
        self.kill(self.first)
        self.assertRegex(agents.printed(
            kernel, 'to.send(1); print(answer, sh("hostname"), back.recv())'),
            r"^42 (beta|gamma)\n the session has moved")

    def test_a_member_without_the_key_cannot_adopt(self):
        self.laptop.output(*self.shell_at(self.first, "-c", 'x = "unread"'))
        for each in self.members[1:]:
            for ticket in each.home.rglob("work.ticket"):
                ticket.unlink()
        repair = self.kill(self.first)
        shell.let_time_pass(12)
        self.assertIn("does not have its key", self.laptop.complaint(
            *self.shell_at(self.members[1], "-c", "x")))
        for path in self.members[1].data.rglob("*.mdb"):
            self.assertNotIn(b"unread", path.read_bytes())
        repair()
        self.await_voters()
        self.assertEqual(
            self.laptop.output(*self.shell_at(self.first, "-c", "x")),
            "unread")

    def test_without_a_quorum_a_write_waits_and_says_why(self):
        self.laptop.output(*self.shell_at(self.first, "-c", """x = 1
fs.addSpace({key: "k", value: {n: Int}})"""))
        repairs = [self.kill(each) for each in self.members[1:]]
        process = self.laptop.start(*self.shell_at(
            self.first, "-c", 'fs.invoke({k: "a", n: Int.incr}).n + x'))
        while not re.search("cannot be saved.*(quorum|majority|voters)",
                            process.stderr.readline()):
            self.assertIsNone(process.poll())
        for repair in repairs:
            repair()
        self.assertEqual(process.communicate()[0], "2\n")
        self.assertEqual(self.stored('fs.get({k: "a"})?.n'), "1\n")


if __name__ == "__main__":
    if not any(each.startswith("Moves.") for each in sys.argv):
        sys.exit(shared_store.run_tests_concurrently())
    if shell.RELEASE:
        machines.isolate()
    unittest.main()
