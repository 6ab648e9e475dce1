#!/usr/bin/python3
"""The embedded store from outside: several shells over one, places where none can be, and programs that use none."""
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402

SPACE = 'fs.addSpace({key: "word", value: {freq: Int}, opts: {partitions: 4}})\n'
COUNT_UP = SPACE + 'for i in 0..%d: fs.invoke({word: "w\\(i %% %d)", freq: Int.incr})\n'
TABLE = SPACE + 'fs.space("word") | map(r => (r.word, r.freq))'


def under_strace(environment):
    """A leak cannot be looked for in a process that is traced."""
    return {**environment, "ASAN_OPTIONS": environment.get("ASAN_OPTIONS", "") + ":detect_leaks=0"}


class Store(shell.ShellTest):
    def table(self):
        return shell.table_of(self.assert_ok(self.code(TABLE)).out)

    def test_what_one_shell_stores_the_next_reads(self):
        self.assert_ok(self.code(COUNT_UP % (1000, 7)))
        expected = {b"w%d" % i: sum(1 for k in range(1000) if k % 7 == i) for i in range(7)}
        self.assertEqual(self.table(), expected)
        self.assert_ok(self.code(COUNT_UP % (7, 7)))
        self.assertEqual(self.table(), {word: count + 1 for word, count in expected.items()})

    def test_it_holds_nothing_that_was_only_read(self):
        self.write("secret.txt", "password=hunter2-0123456789-0123456789\n" * 3000)
        self.assert_ok(self.code('n = host.read("secret.txt") | lines | count\n'
                                 'fs.addSpace({key: "k", value: {n: Int}})\n'
                                 'for i in 0..200: fs.put({k: "k\\(i)", n})\n'
                                 'fs.write("/a", repeat("x", 5000))'))
        with open(self.path("data/m31/store/data.mdb"), "rb") as file:
            self.assertEqual(file.read().count(b"hunter2"), 0)

    def test_search_by_key_and_by_attribute(self):
        self.assert_ok(self.code(COUNT_UP % (10, 4)))
        done = self.assert_ok(self.run_shell("--tsv", "-c", SPACE + 'fs.search({word: "w1"}) | map(r => r.freq)'))
        self.assertEqual(done.text, "3\n")
        done = self.assert_ok(self.run_shell("--tsv", "-c", SPACE + "fs.search({freq: 2}) | map(r => r.word) | sort"))
        self.assertEqual(done.text, "w2\nw3\n")
        self.assertEqual(self.assert_ok(self.code(SPACE + 'fs.search({word: "none"}) | count')).text, "0\n")

    def test_put_and_get(self):
        self.assert_ok(self.code(SPACE + 'fs.put({word: "pi", freq: 3})'))
        self.assertEqual(self.assert_ok(self.code(SPACE + 'fs.get({word: "pi"})?.freq')).text, "3\n")

    def test_two_shells_at_once_lose_nothing(self):
        rounds = 3_000 // min(shell.SLOW, 10)
        self.assert_ok(self.code(SPACE))
        running = [self.start("-c", COUNT_UP % (rounds, 5)) for _ in range(3)]
        for process in running:
            _, err = process.communicate(timeout=120 * shell.PATIENCE)
            self.assertEqual(process.returncode, 0, err)
        self.assertEqual(sum(self.table().values()), 3 * rounds)

    def test_a_shell_that_reads_the_files_of_its_own_store(self):
        """As a backup does, or a search through the home folder; others open the store meanwhile."""
        code = SPACE + """
fs.invoke({word: "long", freq: Int.incr}).freq
files("%s/*") | sh("wc -c", jail: False) | count
host.write("%s", "")
total = 1
while not host.exists("%s"):
  for _ in 0..20: fs.invoke({word: "long", freq: Int.incr}).freq
  total += 20
total""" % (self.path("data/m31/store"), self.path("ready"), self.path("stop"))
        first = self.start("-c", code)
        shell.eventually(lambda: os.path.exists(self.path("ready")) or first.poll() is not None, "the first shell is ready")
        count = SPACE + 'for _ in 0..20: fs.invoke({word: "short", freq: Int.incr}).freq'
        for _ in range(10):
            self.assert_ok(self.code(count))
        self.write("stop", "")
        out, err = first.communicate(timeout=60 * shell.PATIENCE)
        self.assertEqual(first.returncode, 0, err)
        self.assertEqual(self.table(), {b"long": int(out), b"short": 200})

    def test_a_pipe_of_two_shells_over_one_store(self):
        self.assert_ok(self.code(SPACE))
        writer = self.start("-c", COUNT_UP % (20, 5) + '"done"')
        reader = self.start("-c", SPACE + 'stdin | freq\nfs.space("word") | map(r => r.freq) | sum', stdin=writer.stdout)
        out, err = reader.communicate(timeout=60 * shell.PATIENCE)
        self.assertEqual(reader.returncode, 0, err)
        self.assertEqual(out.strip(), b"20")

    def test_a_stopped_shell_holds_nobody_up(self):
        self.assert_ok(self.code(SPACE))
        forever = SPACE + 'print("begun")\nwhile True: fs.invoke({word: "spin", freq: Int.incr})'
        for _ in range(5):
            stopped = self.start("-c", forever)
            self.assertEqual(stopped.stdout.readline(), b"begun\n")
            shell.let_time_pass(0.2)
            stopped.send_signal(signal.SIGTSTP)
            shell.let_time_pass(0.1)
            done = self.code(COUNT_UP % (100, 5), timeout_s=20)
            stopped.send_signal(signal.SIGCONT)
            stopped.kill()
            self.assert_ok(done)

    def test_directory_that_cannot_be_written(self):
        if os.geteuid() == 0:
            where = "/proc/m31-cannot-be-made"  # root may write anywhere else
        else:
            where = self.path("locked")
            os.mkdir(where, 0o500)
        done = self.run_shell("-c", SPACE + 'fs.put({word: "a", freq: 1})', XDG_DATA_HOME=where)
        self.assert_fails(done, where)

    def test_a_file_where_the_store_should_be(self):
        where = self.write("plain", "no folder")
        done = self.run_shell("-c", SPACE, XDG_DATA_HOME=where)
        self.assert_fails(done, "plain")

    def test_a_damaged_store_is_refused_and_left_alone(self):
        self.assert_ok(self.code(COUNT_UP % (10, 5)))
        found = [os.path.join(place, name) for place, _, names in os.walk(self.path("data")) for name in names
                 if name == "data.mdb"]
        self.assertEqual(len(found), 1)
        with open(found[0], "wb") as file:
            file.write(b"this is no store" * 1000)
        done = self.code(TABLE)
        self.assert_clean(done)
        self.assertEqual(done.status, 1, done.complaint)
        with open(found[0], "rb") as file:
            self.assertEqual(file.read(), b"this is no store" * 1000)

    def test_a_different_space_of_the_same_name_is_an_error(self):
        self.assert_ok(self.code(SPACE))
        done = self.code('fs.addSpace({key: "word", value: {freq: String}})')
        self.assert_clean(done)
        self.assertIn(done.status, (1, 2))
        self.assertIn("freq", done.complaint)

    def test_a_one_liner_that_uses_no_store_opens_none(self):
        for code in ("1 + 2", "stdin | words | lower | freq | top(10)"):
            trace = self.path("trace")
            subprocess.run(["strace", "-f", "-e", "trace=%file", "-o", trace, shell.SHELL, "-c", code], input=b"a b a\n",
                           cwd=self.folder, env=under_strace(self.environment), stdout=subprocess.DEVNULL,
                           timeout=60 * shell.PATIENCE, check=True)
            with open(trace, encoding="utf-8") as file:
                text = file.read()
            self.assertNotIn(".mdb", text)
            self.assertNotIn("libcurl", text)
            self.assertFalse(os.path.exists(self.path("data")))

    def test_ill_typed_record_is_refused(self):
        self.assert_refused(self.code(SPACE + 'fs.put({word: "a", freq: "many"})'), "freq")


class Killed(shell.ShellTest):
    """Shells that write side by side are killed at random moments. M31_OTHER_SHELL may name another release's program to write beside."""

    def test_nothing_that_was_acknowledged_is_missing(self):
        seed = seeds.SEED
        rng = random.Random(seed)
        programs = [shell.SHELL, os.environ.get("M31_OTHER_SHELL") or shell.SHELL]
        self.assert_ok(self.code(SPACE))
        acknowledged, total = {}, 0
        rounds = int(os.environ.get("M31_TEST_KILLS") or 4)
        for number in range(rounds):
            writers = {}
            for i in range(4):
                word = f"{number}/{i}"
                code = SPACE + f"""
while True:
  fs.invoke({{word: "all", freq: Int.incr}}).freq
  print(fs.invoke({{word: "{word}", freq: Int.incr}}).freq)"""
                with open(self.path("said"), "wb") as said:
                    writers[word] = subprocess.Popen([programs[i % 2], "-c", code], env=self.environment, stdout=said,
                                                     stderr=subprocess.PIPE), open(self.path("said"), "rb")
                os.unlink(self.path("said"))
            if number % 2:  # in the other rounds they may be killed while they start
                shell.eventually(lambda: any(os.fstat(said.fileno()).st_size for _, said in writers.values()), "a writer writes")
            shell.let_time_pass(rng.uniform(0.05, 0.6) * min(shell.SLOW, 10))
            for writer, _ in rng.sample(list(writers.values()), len(writers)):
                self.assertIsNone(writer.poll(), f"seed {seed}")
                writer.kill()
                shell.let_time_pass(rng.uniform(0, 0.05))
            for word, (writer, said) in writers.items():
                with writer, said:
                    acknowledged[word] = sum(line.endswith(b"\n") for line in said)
                total += acknowledged[word]
            stored = shell.table_of(self.assert_ok(self.code(TABLE)).out)
            for word, count in acknowledged.items():
                self.assertLessEqual(count, stored.get(word.encode(), 0), f"{word}, seed {seed}")
            self.assertLessEqual(total, stored.get(b"all", 0), f"seed {seed}")
        self.assertGreater(total, 0)
        if rounds > 4:
            print(f"{rounds} rounds, {4 * rounds} shells killed, {total} acknowledged, none missing")


def has_namespaces():
    return shutil.which("unshare") and subprocess.run(["unshare", "-rpfm", "true"], stderr=subprocess.DEVNULL, check=False).returncode == 0


@unittest.skipUnless(has_namespaces(), "needs namespaces")
class Elsewhere(shell.ShellTest):
    """Stores of other containers, on small disks, and where nothing can be written."""

    def inside(self, script, *arguments, **environment):
        """Runs a script of sh in a mount namespace: what it mounts is seen by nobody else, and goes with it."""
        done = subprocess.run(["unshare", "-rm", "sh", "-euc", script, shell.SHELL, *arguments], cwd=self.folder, check=False,
                              env={**self.environment, **environment}, stdin=subprocess.DEVNULL, capture_output=True,
                              timeout=60 * shell.PATIENCE)
        return shell.Done(done.returncode, done.stdout, done.stderr)

    def test_a_second_container_is_told_why_it_cannot_share(self):
        container = ["unshare", "-rpf", "--mount-proc", shell.SHELL, "-c"]  # where each m31sh is process 1
        hold = SPACE + f"""
fs.invoke({{word: "a", freq: Int.incr}}).freq
host.write("{self.path("ready")}", "")
while not host.exists("{self.path("stop")}"): sys.sleep(20ms)
fs.invoke({{word: "a", freq: Int.incr}}).freq"""
        with subprocess.Popen([*container, hold], env=self.environment, stdout=subprocess.PIPE) as first:
            shell.eventually(lambda: os.path.exists(self.path("ready")) or first.poll() is not None, "the first shell is ready")
            second = subprocess.run([*container, SPACE + 'fs.invoke({word: "a", freq: Int.incr}).freq'], env=self.environment,
                                    stderr=subprocess.PIPE, check=False, timeout=60 * shell.PATIENCE)
            self.write("stop", "")
            self.assertEqual(first.communicate()[0], b"2\n")
        self.assertEqual(second.returncode, 1)
        self.assertIn(b"in use by another container", second.stderr)
        self.assertEqual(self.table(), {b"a": 2})

    def table(self):
        return shell.table_of(self.assert_ok(self.code(TABLE)).out)

    def test_a_disk_that_is_full_is_an_error_and_serves_when_it_has_room(self):
        """From no free page to enough of them: wherever the first use stops, nothing is left that spoils the store."""
        done = self.inside("""
mkdir disk; mount -t tmpfs -o size=512k none disk
export XDG_DATA_HOME="$PWD/disk"
for free in 0 1 2 4 7 8 9 10 11 12 13 14 16 20; do
  rm -rf disk/*; mkdir -p disk/m31/store
  head -c 1000000 /dev/zero > disk/filler 2>/dev/null || true
  truncate -s $((($(stat -c %s disk/filler) / 4096 - free) * 4096)) disk/filler
  "$0" -c "$1"
  rm disk/filler
  "$0" -c 'fs.write("/a", "there is room"); print(fs.read("/a"))'
done""", """
said = "stored"
try: fs.write("/a", repeat("x", 100_000))
catch (e: StoreError): said = "refused"
print(said)""")
        self.assert_ok(done)
        self.assertEqual(done.text, "refused\nthere is room\n" * 14)

    def test_a_store_that_can_only_be_read(self):
        self.assert_ok(self.code(COUNT_UP % (3000, 1500) + 'fs.write("/notes/a.txt", "a note")'))
        for script in ('mount --bind data data; mount -o remount,bind,ro data; exec "$0" -c "$1"',
                       'chmod -R a-w data; exec setpriv --bounding-set=-all --inh-caps=-all "$0" -c "$1"'):
            done = self.inside(script, SPACE + """
print(fs.get({word: "w1"})?.freq, fs.search({freq: 2}) | count, fs.space("word") | count)
print(fs.read("/notes/a.txt"), fs.ls("/") | map(.path), fs.files("/notes/*") | lines)
try: fs.invoke({word: "w1", freq: Int.incr}).freq
catch (e: StoreError): print(e.message)
try: fs.write("/notes/b.txt", "b")
catch (e: StoreError): print(e.message)
print(fs.get({word: "w1"})?.freq)""")
            self.assert_ok(done)
            lines = done.text.splitlines()
            self.assertEqual(lines[:2] + lines[4:], ["2 1500 1500", 'a note ["/notes/a.txt"] ["a note"]', "2"])
            for line in lines[2:4]:
                self.assertRegex(line, "cannot write to the store in .*: (Read-only file system|Permission denied)")
            subprocess.run(["chmod", "-R", "u+w", self.path("data")], check=True)


class Additions(shell.ShellTest):
    SPACE = 'fs.addSpace({key: "page", value: {hits: Int}})\nfn more(by: Int) -> Int: Int.incr(by)\nup = True\n'

    def test_one_that_would_overwrite_the_attribute_is_refused(self):
        for code in ('fs.invoke({page: "a", hits: if up: Int.incr(5) else: Int.decr(5)})',
                     'fs.invoke({page: "a", hits: Int.incr(5) * 2})',
                     'fs.invoke({page: "a", hits: more(5)})',
                     'fs.invoke({...{page: "a"}, hits: Int.incr(5)})',
                     'r = {page: "a", hits: Int.incr(5)}; fs.invoke(r)'):
            with self.subTest(code):
                self.assert_refused(self.code(self.SPACE + code), "this would overwrite the attribute")

    def test_its_amount_can_be_chosen_and_its_result_stored(self):
        self.assert_prints(self.SPACE + """fs.put({page: "a", hits: 10})
r = fs.invoke({page: "a", hits: Int.incr(if up: 5 else: -5)})
fs.invoke({page: "b", hits: r.hits}).hits""", "15")


class SystemCalls(shell.ShellTest):
    @unittest.skipIf(shell.ATTACHED, "it would count those of the link")
    def test_a_million_local_messages_make_few(self):
        rounds = 1_000_000 if shell.RELEASE else 2_000
        code = ("fn feed(s: Sender[Int], n: Int):\n  for i in 0..n: s.send(i)\n  s.close()\n"
                f"s, r = chan(Int)\nsys.spawn(feed, [s, {rounds}])\ns.close()\ntotal = 0\nfor x in r: total += x\ntotal")
        traces = self.path("traces")
        os.mkdir(traces)
        done = subprocess.run(["strace", "-ff", "-o", os.path.join(traces, "thread"), shell.SHELL, "--processors", "1", "-c", code],
                              cwd=self.folder, env=under_strace(self.environment), stdout=subprocess.PIPE,
                              timeout=300 * shell.PATIENCE, check=True)
        self.assertEqual(int(done.stdout), rounds * (rounds - 1) // 2)
        # The thread that ends time slices wakes every millisecond and reads another thread's clock. Those calls
        # depend on how long the machine takes, not on the number of messages.
        tick = re.compile(r"futex\(.* ETIMEDOUT |clock_gettime\(0x")
        calls = 0
        for name in os.listdir(traces):
            with open(os.path.join(traces, name), encoding="utf-8") as file:
                lines = file.readlines()
            is_main = lines[0].startswith("execve(")
            calls += sum(is_main or not tick.match(line) for line in lines)
        self.assertGreater(calls, 0)
        if shell.RELEASE:
            self.assertLess(calls, 1_000)


if __name__ == "__main__":
    unittest.main()
