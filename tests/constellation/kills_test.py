#!/usr/bin/python3
"""Figure 2 is exact on agents, whichever of them dies.

M31_TEST_RUNS=20 repeats the run with kills.
"""
import collections
import json
import os
import unittest

import agents
import crawl
import seeds
import shell


def spans_of_otlp(path):
    with open(path) as file:
        resources = [each for line in file
                     for each in json.loads(line)["resourceSpans"]]
    return {span["spanId"]: {
        "kind": next(each["value"]["stringValue"]
                     for each in span["attributes"]
                     if each["key"] == "m31.kind"),
        "parent": span.get("parentSpanId"),
        "start": int(span["startTimeUnixNano"]),
        "end": int(span["endTimeUnixNano"]),
        "causes": [link["spanId"] for link in span.get("links", [])]}
        for resource in resources for scope in resource["scopeSpans"]
        for span in scope["spans"]}


class Figure2(crawl.CrawlTest):
    def test_on_one_agent_and_on_three(self):
        self.agent(prefix=agents.FOREIGN)
        for more in (0, 2):
            for _ in range(more):
                self.agent()
            self.crawl("--connect")
            ran, _, stayed, *_ = self.crawl("--connect", "--place=away")
            self.assertGreater(ran, 9 * stayed + 20)

    def kill_and_replace(self, running, rng, times):
        for _ in range(times):
            shell.let_time_pass(2)
            victim = rng.choice(agents.eventually(
                lambda: [each for each in running if each.computing()]))
            victim.kill()
            running[running.index(victim)] = self.agent()

    @unittest.skipUnless(shell.RELEASE, "torment moves few turns")
    def test_its_spans_form_one_causal_tree(self):
        running = [self.agent() for _ in range(3)]
        *_, lost, _ = self.crawl(
            "--connect", "--place=agents", "--spans", self.path("run.jsonl"),
            meanwhile=lambda: self.kill_and_replace(
                running, seeds.generator(1), 3))
        spans = spans_of_otlp(self.path("run.jsonl"))
        roots = [span for span in spans.values() if not span["parent"]]
        self.assertEqual([span["kind"] for span in roots], ["fibril"])
        kinds = collections.Counter(span["kind"] for span in spans.values())
        self.assertEqual(kinds["lost"], lost)
        self.assertGreater(lost, 0)
        self.assertGreater(kinds["receive"], 10)
        for span in spans.values():
            # A parent that always starts earlier rules out a cycle.
            if span["parent"]:
                self.assertLessEqual(spans[span["parent"]]["start"],
                                     span["start"])
            if span["kind"] == "receive":
                cause, = (spans[each] for each in span["causes"])
                self.assertEqual(cause["kind"], "send")
                self.assertLessEqual(cause["end"], span["start"])

    def test_while_agents_are_killed(self):
        running = [self.agent() for _ in range(5)]

        def kill_and_replace():
            self.kill_and_replace(running, rng, 10 if shell.RELEASE else 2)

        for seed in range(int(os.environ.get("M31_TEST_RUNS", 1))):
            rng = seeds.generator(seed)
            place = ("agents", "away", "auto")[seed % 3]
            ran, _, _, lost, _ = self.crawl(
                "--connect", "--place", place, seed=seed,
                meanwhile=kill_and_replace)
            print(f"--place={place}: exact; {ran} turns ran, {lost} were lost")
            if shell.RELEASE:
                self.assertGreater(lost, 0)


if __name__ == "__main__":
    unittest.main()
