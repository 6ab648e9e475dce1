#!/usr/bin/python3
"""Spans as Chrome JSON and OTLP, and metrics in the format of Prometheus.

M31_UPDATE=1 rewrites the files in golden/.
"""
import collections
import json
import os
import unittest

import exporting
import agents
import shell

CALLERS_TRACE = "0af7651916cd43dd8448eb211c80319c"
CALLERS_SPAN = "b7ad6b7169203331"
DOUBLING = """fn double(): PARENT.send(2 * PARENT.recv())
fn ask() -> Int:
  workers = [spawn double() for _ in 0..5]
  for to, _ in workers: to.send(21)
  sys.sleep(1ms)
  sum([from.recv() for _, from in workers])
"""
RECORDED = DOUBLING + "spans = sys.spans(() => ask())"


def ns(microseconds):
    return round(microseconds * 1000)


def place_of(event):
    return event["pid"], event["tid"], event["ts"]


class GoldenTest(exporting.ExportTest):
    def assert_golden(self, name, text):
        path = exporting.HERE / "golden" / name
        if os.environ.get("M31_UPDATE"):
            path.write_text(text, encoding="utf-8")
        self.assertEqual(text, path.read_text(encoding="utf-8"))


class Spans(GoldenTest):
    def events(self, name="perfetto.json"):
        """Returns the events of the Chrome JSON, by their phase."""
        events = collections.defaultdict(list)
        for event in json.loads(self.read(name))["traceEvents"]:
            events[event["ph"]].append(event)
        return events

    def otlp(self, name="otlp.jsonl"):
        (line,) = self.read(name).splitlines()
        return exporting.otlp_spans(line)

    def assert_exported(self, spans):
        ids = {span["id"] for span in spans}
        causes = sorted((span["cause"], span["id"]) for span in spans
                        if span["cause"] in ids)
        self.assert_perfetto(spans, causes)
        exported = self.otlp()
        known = {span["spanId"] for span in exported}
        self.assertEqual((len(exported), len(known)), (len(ids), len(ids)))
        links = [link["spanId"] for span in exported
                 for link in span.get("links", [])]
        self.assertEqual(len(links), len(causes))
        parents = {span["parentSpanId"] for span in exported
                   if "parentSpanId" in span}
        self.assertLessEqual({*links, *parents}, {*known, CALLERS_SPAN})

    def assert_perfetto(self, spans, causes):
        events = self.events()
        nodes = {each["pid"]: each["args"]["name"] for each in events["M"]
                 if each["name"] == "process_name"}
        self.assertCountEqual(
            [each["args"]["id"] for each in events["X"] + events["b"]],
            [span["id"] for span in spans])
        self.assertEqual(
            {each["args"]["id"]: nodes[each["pid"]] for each in events["X"]
             if each["cat"] == "turn"},
            {span["id"]: span["node"] for span in spans
             if span["kind"] == "turn"})
        self.assertEqual([each["id2"] for each in events["b"]],
                         [each["id2"] for each in events["e"]])
        idle_from = collections.Counter()
        for each in events["X"]:
            if each["dur"]:
                begin = ns(each["ts"])
                self.assertLessEqual(idle_from[each["tid"]], begin)
                idle_from[each["tid"]] = begin + ns(each["dur"])
        places = {each["args"]["id"]: place_of(each) for each in events["X"]}
        starts = {each["id"]: place_of(each) for each in events["s"]}
        self.assertEqual(len(events["s"]), len(causes))
        self.assertCountEqual(
            [(starts[each["id"]], place_of(each)) for each in events["f"]],
            [(places[cause], places[effect]) for cause, effect in causes])

    def test_made_up_spans_match_the_golden_files(self):
        self.assert_exported(self.export(exporting.MADE_UP))
        for name in ("perfetto.json", "otlp.jsonl"):
            self.assert_golden(name, self.read(name) + "\n")

    def test_a_long_run_is_written_in_short_lines(self):
        self.assert_ok(self.run_shell(
            "--spans", "run.jsonl", "-c",
            "fn f(): 1\nlen(sys.gather([spawn f() for _ in 0..1000]))"))
        lines = self.read("run.jsonl").splitlines()
        self.assertLess(max(map(len, lines)), 1 << 20)
        spans = [each for line in lines for each in exporting.otlp_spans(line)]
        self.assertEqual([each["name"] for each in spans].count("f"), 1000)
        self.assertLessEqual({each.get("parentSpanId") for each in spans},
                             {each["spanId"] for each in spans} | {None})

    def test_a_thread_is_added_only_for_turns_that_overlap(self):
        self.export(exporting.MADE_UP)
        tids = {each["args"]["id"]: each["tid"] for each in self.events()["X"]}
        self.assertNotEqual(tids[2], tids[4])
        self.assertEqual([tids[13], tids[14]], [tids[2], tids[9]])
        self.assertEqual(tids[7], tids[4], "a send is inside its turn")

    def test_names_stay_text(self):
        self.export(exporting.MADE_UP)
        for exported in (self.events()["X"], self.otlp()):
            self.assertIn('split a "b" \\ </c>\n\x01é.csv',
                          [each["name"] for each in exported])

    def test_any_selection_can_be_exported(self):
        for selection in ("filter(s => False)", "reverse", "last(4)",
                          'filter(s => s.kind != "receive")',
                          'filter(s => s.kind != "fibril")'):
            with self.subTest(selection):
                self.assert_exported(
                    self.export(f"{exporting.MADE_UP} | {selection}"))

    def test_a_request_continues_the_trace_of_its_caller(self):
        self.export(exporting.MADE_UP)
        continued = {span["name"]: span for span in self.otlp()
                     if span["traceId"] == CALLERS_TRACE}
        self.assertCountEqual(continued, ["answer", "turn answer",
                                          "send /chan/7", "call fs.get"])
        self.assertEqual(continued["answer"]["parentSpanId"], CALLERS_SPAN)
        self.assertEqual(
            [span["links"] for span in self.otlp() if "links" in span],
            [[{"traceId": CALLERS_TRACE,
               "spanId": continued["send /chan/7"]["spanId"]}]])

    def test_each_recording_is_one_tree_in_a_trace_of_its_own(self):
        traces = set()
        for options in ((), self.three_agents()):
            spans = self.export(RECORDED, *options)
            self.assert_exported(spans)
            self.assertEqual(len(self.events()["f"]), 10)
            exported = self.otlp()
            self.assertEqual(
                sum("parentSpanId" not in span for span in exported), 1)
            traces |= {span["traceId"] for span in exported}
        self.assertEqual(len(traces), 2)
        self.assertGreater(len({span["node"] for span in spans}), 1)

    def test_the_option_chooses_the_format_by_the_name_of_the_file(self):
        script = self.write("ask.m31", DOUBLING + "print(ask())")
        for name in ("run.json", "run.jsonl"):
            done = self.assert_ok(self.run_shell("--spans", name, script))
            self.assertEqual(done.text, "210\n")
        self.assertEqual(len(self.events("run.json")["f"]), 10)
        self.assertEqual(
            sum(span["name"] == "double" for span in self.otlp("run.jsonl")),
            5)


class Metrics(GoldenTest):
    def scrape(self, served):
        answer = served.get("/metrics")
        self.assertEqual(answer.status, 200, answer.text)
        self.assertRegex(answer.headers["Content-Type"], "^text/plain")
        return exporting.samples_of(answer.text)

    def test_made_up_rows_match_the_golden_file(self):
        text = self.made_up_metrics()
        samples = exporting.samples_of(text)
        self.assertEqual(
            samples['m31_fibrils{function="parse",state="waiting"}'], 998)
        self.assertEqual(
            [series for series in samples if "m31_node_load" in series],
            ['m31_node_load{node="here"}', 'm31_node_load{node="old"}'])
        self.assert_golden("metrics.txt", text)

    def test_the_smallest_functions_share_a_label(self):
        samples = exporting.samples_of(self.made_up_metrics(150))
        away = [series for series in samples if "m31_fibrils_away" in series]
        self.assertEqual(len(away), 101)
        self.assertEqual(samples['m31_fibrils_away{function="<other>"}'], 51)
        self.assertIn('m31_fibrils_away{function="f52"}', away)
        self.assertEqual(
            sum(value for series, value in samples.items()
                if series.startswith("m31_fibrils{")), 1000 + sum(range(151)))

    def test_a_session_reports_its_node_and_its_fibrils(self):
        done = self.assert_ok(self.code("""fn idle(): PARENT.recv() + 1
idlers = [spawn idle() for _ in 0..7]
host.write("metrics.txt", sys.metrics())
for to, _ in idlers: to.send(1)"""))
        self.assert_clean(done)
        samples = exporting.samples_of(self.read("metrics.txt"))
        self.assertEqual(samples['m31_node_up{node="here"}'], 1)
        self.assertEqual(samples["m31_turns_lost_total"], 0)
        self.assertTrue(0 < samples['m31_node_memory_free_bytes{node="here"}']
                        <= samples['m31_node_memory_bytes{node="here"}'])
        self.assertEqual(
            sum(value for series, value in samples.items()
                if series.startswith('m31_fibrils{function="idle"')), 7)

    def test_the_route_needs_the_token_and_counts_requests(self):
        served = self.serve("net.serve({sys, answer: 42}).wait()")
        self.assertEqual(served.get("/metrics", Authorization="").status, 401)
        for _ in range(3):
            served.get("/answer")
        samples = self.scrape(served)
        self.assertEqual(samples['m31_node_up{node="here"}'], 1)
        self.assertEqual(
            samples['m31_http_requests_total{route="/answer",status="200"}'],
            3)

    def test_the_route_only_exists_if_sys_is_published(self):
        served = self.serve("net.serve({answer: 42}).wait()")
        self.assertEqual(served.get("/metrics").status, 404)

    def test_counters_never_fall_while_a_named_agent_restarts(self):
        self.restart_agent("--connect", "local:local", up_when_killed=0)

    def test_counters_never_fall_while_a_discovered_agent_restarts(self):
        self.restart_agent("--connect", up_when_killed=None)

    def restart_agent(self, *connect, up_when_killed):
        agent = self.agent()
        served = self.serve(
            agents.SPIN + "busy = spawn spin()\nnet.serve({sys}).wait()",
            *connect, "--place=agents")
        counters = {}

        def value_of(series):
            samples = self.scrape(served)
            for each in counters.keys() & samples.keys():
                self.assertGreaterEqual(samples[each], counters[each], each)
            counters.update((each, value) for each, value in samples.items()
                            if each.split("{")[0].endswith("_total"))
            return samples.get(series)

        def await_more(series):
            before = value_of(series) or 0
            shell.eventually(lambda: (value_of(series) or 0) > before, series)

        turns = 'm31_node_turns_total{node="local"}'
        up = 'm31_node_up{node="local"}'
        for _ in range(2):
            await_more(turns)
            agent.kill()
            shell.eventually(lambda: value_of(up) == up_when_killed, up)
            agent = self.agent()
            await_more('m31_link_sent_bytes_total{from="here",to="local"}')
        await_more(turns)


if __name__ == "__main__":
    unittest.main()
