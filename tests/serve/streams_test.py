#!/usr/bin/python3
"""Published channels, and functions that return a stream."""
import json
import resource
import unittest

import serving
import shell

EVENTS = """to, events = chan({n: Int, text: String})
s = net.serve({to, events})
for line in stdin:
  asked = split(line, " ") | map(n => Int.parse(n))
  for n in 0..asked[0]: to.send({n, text: repeat("x", asked[1])})
  print("sent")"""
STREAMS = """
fn checked(n: Int, bad: Int):
  if n == bad: raise ValueError("bad \\(n)")
  {n, text: "a\\nb"}
fn upto(n: Int, bad: Int = -1): 0..n | spread | map(i => checked(i, bad))
fn endless(): 0..1_000_000_000_000 | spread | map(n => repeat("x", 1000))
net.serve({upto, endless, sys}).wait()"""
AS_EVENTS = {"Accept": "text/event-stream"}


def number_in(event):
    return json.loads(event[0].removeprefix("data: "))["n"]


class Events(serving.ServeTest):
    def test_a_thousand_readers_see_the_same_order(self):
        most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(most, 4096), most))
        served = self.serve(EVENTS)
        readers = [served.open("/events") for _ in range(1000)]
        writers = [served.connect(
            served.head("/to", f"Content-Length: {len(body)}", method="POST")
            + body) for n in range(20)
            for body in [b'{"n": %d, "text": ""}' % n]]
        self.assertEqual(set(map(serving.status_of, writers)), {204})
        orders = {tuple(number_in(serving.next_event(each)) for _ in writers)
                  for each in readers}
        self.assertEqual([sorted(each) for each in orders], [list(range(20))])

    def test_a_reader_that_stalls_is_dropped_and_holds_up_nobody(self):
        served = self.serve(EVENTS)
        stalled = served.open("/events")
        reader = served.open("/events")
        for _ in range(10):
            print("500 4000", file=served.process.stdin, flush=True)
            self.assertEqual([number_in(serving.next_event(reader))
                              for _ in range(500)], list(range(500)))
        self.assertRaises((serving.http.client.IncompleteRead,
                           ConnectionResetError), stalled.read)

    def test_a_message_is_checked_and_a_closed_channel_is_stale(self):
        served = self.serve("""fn relay_one():
  to, messages = chan(Int)
  out, events = chan(Int)
  s = net.serve({to, events})
  out.send(messages.recv())
  out.close()
  s
relay_one().wait()""")
        reader = served.open("/events")
        self.assertEqual(served.post("/to", "7").json["detail"],
                         'message: expected Int, found "7"')
        self.assertEqual(served.get("/to").status, 405)
        self.assertEqual(served.post("/to", 7).status, 204)
        self.assertEqual(reader.read(),
                         b":\n\ndata: 7\n\nevent: end\ndata: null\n\n")
        self.assertEqual(served.get("/events").problem, (410, "Stale"))
        shell.eventually(lambda: served.post("/to", 8).status == 410)


class Streams(serving.ServeTest):
    def test_the_formats(self):
        served = self.serve(STREAMS)
        rows = [{"n": n, "text": "a\nb"} for n in range(3000)]
        lines = served.get("/upto?n=3000").text.splitlines()
        self.assertEqual(list(map(json.loads, lines)), rows)
        self.assertEqual(served.get("/upto?n=3000&fmt=json").json, rows)
        self.assertEqual(served.get("/upto?n=0&fmt=json").json, [])
        self.assertEqual(served.get("/upto?n=2&fmt=csv").text,
                         'n,text\n0,"a\nb"\n1,"a\nb"\n')
        self.assertEqual(served.get("/upto?n=1", **AS_EVENTS).text,
                         ':\n\ndata: {"n":0,"text":"a\\nb"}\n\n'
                         "event: end\ndata: null\n\n")

    def test_a_stream_that_fails_does_not_look_complete(self):
        served = self.serve(STREAMS)
        self.assertEqual(served.get("/upto?n=9&bad=0").problem,
                         (400, "ValueError"))
        self.assertRaises(serving.http.client.IncompleteRead, served.get,
                          "/upto?n=9000&bad=8000")
        self.assertRegex(served.get("/upto?n=9000&bad=8000", **AS_EVENTS).text,
                         r'event: failure\ndata: .*"bad 8000"}\n\n$')

    def test_the_header_of_csv_names_every_column(self):
        self.write("t.csv", "a,b\n1,2\n")
        self.write("t.jsonl", '{"a": 1}\n{"a": 2, "b": 3}\n')
        served = self.serve("""fn declared(): [{n: 1}] | spread | take(0)
fn read(): files("t.csv") | csv | filter(r => r.a > 1)
fn uneven(): files("t.jsonl") | json
net.serve({declared, read, uneven}).wait()""")
        self.assertEqual(served.get("/declared?fmt=csv").text, "n\n")
        self.assertEqual(served.get("/read?fmt=csv").text, "a,b\n")
        self.assertEqual(served.get("/read?fmt=json").json, [])
        self.assertRaises(serving.http.client.IncompleteRead, served.get,
                          "/uneven?fmt=csv")

    def test_a_stream_waits_for_its_reader_and_ends_when_that_leaves(self):
        served = self.serve(STREAMS)
        before = len(served.get("/fibril").json)
        client = served.connect(served.head("/endless"))
        seen = []

        def has_come_to_rest():
            seen.append(sorted(row["state"] for row in
                               served.get("/fibril").json))
            return "waits for net.drain" in seen[-1] and \
                seen[-20:] == seen[-1:] * 20

        shell.eventually(has_come_to_rest, lambda: seen[-1])
        client.close()
        shell.eventually(lambda: len(served.get("/fibril").json) == before)


if __name__ == "__main__":
    unittest.main()
