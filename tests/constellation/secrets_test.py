#!/usr/bin/python3
"""A sealed marker appears nowhere, with and without agents.

Each program handles a secret and a plain value in the same ways. The plain
value has to be found in every place that is searched, which shows that the
search would also find the secret.
"""
import contextlib
import glob
import json
import os
import pathlib
import re
import socket
import subprocess
import sys
import threading
import unittest

import agents
import durable
import kernel_client
import seeds
import shell

sys.path += [os.path.join(agents.TESTS, each) for each in ("serve", "tty")]
import serving  # noqa: E402
import terminal  # noqa: E402

SECRET, PLAIN = b"qzsealed7731qz", b"qzplain4410qz"
SOURCES = """
fromFile = sys.secretFile("secret.txt", label: "file")
fromVariable = sys.secretEnv("SEALED")
plain = host.read("plain.txt")
secret = fromFile.zip(fromVariable).map((a, b) => a + "," + b)
both: List[Any] = [secret, plain]
"""
# The functions on the secret warn, raise and compute for several slices.
USES = """
fn attempt(f):
  try: print(f())
  catch e: print(e)
fn busy(text: String) -> String:
  n = 0
  for i in 0..ROUNDS: n = (n + i) % 7
  "\\(text)\\(n)"
fn hold(values: List[Any]) -> String:
  _ = PARENT.recv() + 1
  busy(show(values))
fn guest(s: sys.Secret[String]): s.map(busy).map(t => csv("\\(t);b\\n1;2"))
fn work():
  print(both, "\\(secret)", reflect(secret))
  print(sandbox({}).run(guest, [secret]).map(len).reveal("the rows"))
  attempt(() => secret.map(t => Int.parse(t)).reveal("an error"))
  attempt(() => secret.map(t => raise errors.KeyError(t)).reveal("another"))
  to, back = sys.spawn(hold, [both])
  print(sys.inspect(back))
  to.send(1)
  print(back.recv(), sys.reveals())
  for value in both:
    attempt(() => toJson([value]))
    attempt(() => fs.put({entry: "a", held: value}))
    attempt(() => fs.write("/file", value))
    attempt(() => host.append("written.txt", value))
    attempt(() => sh(raw("echo $SEALED " + value), jail: False))
    attempt(() => record(sandbox({})).run(() => value))
fs.addSpace({key: "entry", value: {held: Any}, opts: {versioning: True}})
work()
trace(() => len(busy(show(both))) + secret.map(busy).map(len).reveal("traced"))
profile(() => secret.map(busy).map(len).reveal("profiled"))
for value in both: _ = sys.spawn(() => Int.parse(value), [], name: "\\(value)")
for value in both: _ = spawn secret.map(t => Int.parse(t)).reveal("unheard")
sys.sleep(20ms)
""".replace("ROUNDS", str(400_000 // shell.SLOW ** 3))
FAILS = 'Int.parse(show(both) + show(secret.map(Int.parse).error()))\n'


class Tap:
    """Stands for an agent under another name, and keeps what it is sent."""

    def __init__(self, path, agent_path):
        self.agent_path, self.sent = agent_path, bytearray()
        self.listener = socket.socket(socket.AF_UNIX)
        self.listener.bind(path)
        self.listener.listen()
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                near, far = self.listener.accept()[0], socket.socket(
                    socket.AF_UNIX)
                far.connect(self.agent_path)
                for ends in (near, far, self.sent), (far, near, bytearray()):
                    threading.Thread(target=self.carry, args=ends,
                                     daemon=True).start()

    @staticmethod
    def carry(source, target, kept):
        with contextlib.suppress(OSError), source:
            while more := source.recv(1 << 16):
                kept += more
                target.sendall(more)
            target.shutdown(socket.SHUT_WR)


def bytes_below(*patterns):
    return b"".join(pathlib.Path(path).read_bytes() for pattern in patterns
                    for path in glob.glob(pattern, recursive=True)
                    if os.path.isfile(path))


class Secrets(durable.DurableTest, serving.ServeTest):
    def setUp(self):
        super().setUp()
        self.write("secret.txt", SECRET)
        self.write("plain.txt", PLAIN)

    def assert_only_plain(self, places):
        for place, content in places.items():
            with self.subTest(place):
                self.assertIn(PLAIN, content)
                self.assertNotIn(SECRET, content)

    def tapped_agent(self):
        self.agent("--local", "1", "--cores", "1", "--name", "far")
        path, = glob.glob(self.path("**/far*.socket"), recursive=True)
        tap = Tap(os.path.join(os.path.dirname(path), "tap.socket"), path)
        self.addCleanup(tap.listener.close)
        return tap

    def places_of_script(self, *options):
        self.write("a.m31", SOURCES + USES + FAILS)
        done = self.run_shell(*options, "--spans", "spans.json", "a.m31",
                              SEALED=SECRET.decode())
        self.assert_fails(done, "is not a valid Int")
        self.assertIn("the rows", done.text)
        self.assertNotIn("separated by", done.complaint)
        return {"output": done.out, "errors": done.err,
                "store": bytes_below(self.path("data/**")),
                "spans": bytes_below(self.path("spans.json")),
                "file": bytes_below(self.path("written.txt"))}

    def test_a_script(self):
        self.assert_only_plain(self.places_of_script())

    def test_a_script_whose_turns_are_on_an_agent(self):
        tap = self.tapped_agent()
        places = self.places_of_script("--connect", "local:tap",
                                       "--place=away")
        self.assert_only_plain({**places, "agent": bytes(tap.sent)})

    def test_a_call_on_an_agent_is_refused(self):
        tap = self.tapped_agent()
        done = self.run_shell("--connect", "local:tap", "-c", SOURCES + """
node = sys.agents()[0].name
fn serve(inbox: Receiver[Any], outbox: Sender[Int]):
  for value in inbox: outbox.send(1)
for value in reverse(both):
  try: print(sys.on(node, () => len(show(value))))
  catch e: print(e.message)
to, back = sys.resident(serve, on: node)
for value in both: to.send(value)
print(back.recv())""", SEALED=SECRET.decode())
        self.assertRegex(self.assert_ok(done).text,
                         r"^15\n.*or a secret of the shell.*\n1\n$")
        self.assertRegex(done.complaint, "was dropped, because.*a secret")
        self.assert_only_plain({"agent": bytes(tap.sent)})

    def test_the_provenance_and_the_log_are_the_same_on_an_agent(self):
        self.start_agent()
        code = SOURCES + """
fn guest(s: sys.Secret[String]):
  n = 0
  for i in 0..1000: n += i
  print(s, reflect(s).labels)
  s.map(words).map(all => len(all) + n)
made = sandbox({print}).run(guest, [secret])
print(made.reveal("a count"), (spawn made.reveal("again"))[1].recv())
print(reflect(made).provenance)
print(sys.reveals() | map(r => {...r, when: None}))"""
        home = self.assert_ok(self.code(code, SEALED="a"))
        away = self.assert_ok(self.on_agents(code, "away", SEALED="a"))
        self.assertGreater(agents.turn_counts(away.complaint)[0], 5)
        self.assertIn('"step 4": "map <lambda> at -c:12', home.text)
        varying = r"\d{4}-\d\d-\d\dT[\d:]+Z|/fibril/\w+"
        self.assertEqual(re.sub(varying, "", home.text),
                         re.sub(varying, "", away.text))

    def test_the_prompt_and_its_history(self):
        screen = terminal.Terminal(self.folder)
        self.addCleanup(screen.close)
        screen.line('word = sys.secretAsk("word? ", label: "word")')
        screen.wait("\nword?")
        shell.eventually(lambda: "-echo" in subprocess.check_output(
            ["stty", "-F", screen.tmux("display", "-p", "#{pane_tty}").strip(),
             "-a"], text=True).split(), "the echo is turned off")
        screen.run(SECRET.decode())
        for line in (f'plain = "{PLAIN.decode()}"', "word", "[word]", ":names",
                     ":results", 'word.map(Int.parse).reveal("an error")'):
            screen.run(line)
        self.assertEqual(screen.run('word.map(len).reveal("a test")')[1][-1],
                         str(len(SECRET)))
        self.assert_only_plain({
            "screen": "\n".join(screen.all_lines()).encode(),
            "history": bytes_below(self.path("tmux.state/**"))})

    def test_a_notebook(self):
        home = kernel_client.Home()
        self.addCleanup(home.remove)
        kernel = kernel_client.Kernel(home, SEALED=SECRET.decode())
        self.addCleanup(kernel.stop)
        cells = [f'shell.cd("{self.folder}")', SOURCES, USES, "secret", "both",
                 "[{secret, plain}]", "secret?", FAILS]
        outputs = [kernel.run(cell) for cell in cells]
        self.assertEqual(outputs[2][0]["status"], "ok", outputs[2])
        self.assert_only_plain({
            "notebook": json.dumps(outputs, default=str).encode()})

    def test_published_answers(self):
        self.environment["SEALED"] = SECRET.decode()
        served = self.serve(SOURCES + """
fn item(i: Int) -> Any: both[i]
fn shown(): show(both)
fn items(): spread(both)
fn stolen(): secret.reveal("theft")
fn idle(values: List[Any]): PARENT.recv() + len(values)
held = spawn idle(both)
server = net.serve({item, items, shown, stolen, sys})
for line in stdin: print(sys.fibrils() | filter(f => f.name == "idle")
                         | map(.uri) | join(""))""")
        answers = {target: served.get(target) for target in (
            "/item?i=0", "/item?i=1", "/items", "/shown", "/stolen",
            "/fibril", served.say(""), "/top")}
        self.assertEqual([each.status for each in answers.values()],
                         [403, 200, 403, 200, 403, 200, 200, 200])
        self.assert_only_plain({"answers": b"".join(
            each.body for each in answers.values())})

    def test_a_checkpoint_has_only_the_labels(self):
        self.start_agent(SEALED=SECRET.decode())
        # The store is encrypted, so its size shows what has been saved.
        size = 6_000_000
        for name, marker in ("secret.txt", SECRET), ("plain.txt", PLAIN):
            noise = seeds.generator(name).randbytes(size // 2)
            self.write(name, marker + noise.hex().encode())

        def stored_bytes():
            return len(bytes_below(self.path("data/**/data.mdb")))
        self.assertEqual(self.output(
            'secret = sys.secretFile("secret.txt", label: "file")\n'
            'key = sys.secretEnv("SEALED"); same = {secret}\n'
            'secret.map(len).reveal("a test")'), str(size + len(SECRET)))
        self.assertLess(stored_bytes(), size / 2)
        self.output('plain = host.read("plain.txt")')
        self.assertGreater(stored_bytes(), size / 2)
        self.kill_session()
        self.assertEqual(self.output(
            'print(secret, secret == same.secret, len(plain), '
            'host.env("SEALED", "hidden"))'),
            f"<secret file> True {size + len(PLAIN)} hidden")
        self.assert_fails(self.cell('secret.reveal("a test")'), "Stale",
                          "the secret file was not saved")
        self.assertEqual(self.output(
            'sys.secretEnv("SEALED").map(len).reveal("a test")'),
            str(len(SECRET)))


if __name__ == "__main__":
    unittest.main()
