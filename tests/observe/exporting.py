"""What the tests of exports and metrics share: programs that produce them,
and parsers for their formats."""
import json
import os
import pathlib
import re
import shutil
import sys
import threading

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "serve"))
import serving  # noqa: E402
import figure2  # noqa: E402
import figure2_test  # noqa: E402
import mirror  # noqa: E402
import shell  # noqa: E402

ON_THREADS = ("turn", "lost", "split", "send", "receive")
SAVE = """
host.write("spans.json", toJson([{s.id, s.parent, s.kind, s.node, s.cause}
                                 for s in spans]))
host.write("perfetto.json", sys.toPerfetto(spans))
host.write("otlp.jsonl", sys.toOtlp(spans))
"""
MADE_UP = "import made_up_spans\nspans = made_up_spans.recording()"
MADE_UP_METRICS = r"""import metrics
fn node(name: String, state: String, age: Duration?):
  {name, state, age, cores: 8, memory: 16gb, free: 2gb, load: 0.25, slots: 8,
   running: 3, turns: 70}
fn link(to: String, via: String, roundTrip: Duration?, bandwidth: Int?):
  {from: "here", to, via, roundTrip, bandwidth, sent: 100, received: 20,
   reconnects: 1}
fn work(function: String, fibrils: Int):
  {function, fibrils, running: 1, ready: 0, waiting: fibrils - 1, memory: 10,
   time: 1500ms, away: 1}
odd = "a\"b\\c\nd" + text(unhex("ff"))
nodes = [node("here", "ready", 0s), node(odd, "connecting..", None),
         node("old", "unreachable: no route", 9s)]
links = [link("old", "tcp", 400us, 5mb), link("old", "ssh", 1s, None),
         link(odd, "tcp", None, None)]
rows = [work("parse", 900), work("parse", 100)]
rows += [work("f\(n)", n) for n in 1..=MORE]
requests = [{route: "/price", status: each, count: 2}
            for each in [200, 404, 200]]
text = metrics._exposition(nodes, links, rows, 4)
host.write("metrics.txt", text + metrics._requestMetrics(requests))
"""
SAMPLE = r'(\w+)(\{(?:\w+="(?:[^"\\\n]|\\["\\n])*",?)+\})? (\S+)'


def samples_of(exposition):
    """Returns the value of each series. Fails on a malformed line, on a series
    that appears twice, and on one that does not follow its HELP and TYPE."""
    assert exposition.endswith("\n"), exposition[-200:]
    samples = {}
    described = declared = None
    for line in exposition[:-1].split("\n"):
        if found := re.fullmatch(r"# HELP (\w+) .+", line):
            described = found[1]
        elif found := re.fullmatch(r"# TYPE (\w+) (gauge|counter)", line):
            declared = found[1]
            assert (found[2] == "counter") == declared.endswith("_total"), line
        else:
            found = re.fullmatch(SAMPLE, line)
            assert found and found[1] == described == declared, line
            series = found[1] + (found[2] or "")
            assert series not in samples, line
            samples[series] = float(found[3])
    return samples


def otlp_spans(request):
    return [span for resource in json.loads(request)["resourceSpans"]
            for scope in resource["scopeSpans"] for span in scope["spans"]]


class ExportTest(serving.ServeTest):
    def read(self, name):
        return pathlib.Path(self.path(name)).read_text(encoding="utf-8")

    def export(self, code, *options):
        """Runs code that defines `spans`, and returns them. Their exports are
        then in perfetto.json and otlp.jsonl."""
        shutil.copy(HERE / "made_up_spans.m31", self.folder)
        self.assert_ok(self.run_shell(*options, "-c", code + SAVE))
        return json.loads(self.read("spans.json"))

    def made_up_metrics(self, more_functions=0):
        # A program cannot call the private functions of the library, but it
        # can call those of a copy.
        shutil.copy(
            os.path.join(shell.SOURCE_DIR, "share", "m31", "sys_metrics.m31"),
            self.path("metrics.m31"))
        self.assert_ok(
            self.code(MADE_UP_METRICS.replace("MORE", str(more_functions))))
        return self.read("metrics.txt")

    def three_agents(self):
        """Starts them, and returns the options of a shell that uses them."""
        for _ in range(3):
            self.agent()
        return "--connect", "--place=away"

    def figure2(self):
        """Returns the program, with a local mirror as its seed."""
        server = mirror.Mirror(figure2_test.small_books(1))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        run = figure2.Run(shell.SHELL, server.port)
        self.addCleanup(run.close)
        return pathlib.Path(run.program).read_text()
