#!/usr/bin/python3
"""Published functions, values, the store and the session, by real clients."""
import re
import unittest
import urllib.request

import pandas

import serving

SHOP = """
prices = ["pen": 2.5, "ink": 7.0]
## The price of n items.
fn price(item: String, n: Int = 1) -> Float: n * prices[item]
fn between(low: Int, high: Int = low + 2, note: String? = None):
  {low, high, note}
table = [{n, name: "é,\\"\\(n)\\"\\n", half: n / 2} for n in 0..2500]
s = net.serve({price, between, table, prices, twice: (x: Float) => 2 * x})
table = []
s.wait()"""
LOG = """
fs.addSpace({key: "log", value: {day: time.Date, level: String}})
for n in 0..250:
  fs.put({log: "e \\(n)/&", day: time.date(2013, 12, 1) + n,
          level: if n % 5 == 0: "error" else: "info"})
fs.addSpace({key: "secret", value: {says: String}})
fs.put({secret: "a", says: "HIDDEN"})
fs.write("/secret.txt", "HIDDEN")
fs.write("/public/a.txt", "open")
"""


def next_link(answer):
    found = re.fullmatch(r'<(.*)>; rel="next"', answer.headers["Link"] or "")
    return found and found[1]


class Functions(serving.ServeTest):
    def test_curl_urllib_and_pandas(self):
        served = self.serve(SHOP)
        url, header = served.url, "Authorization: Bearer " + served.token
        self.assertEqual(
            self.curl("-H", header, url + "/price?item=pen&n=2").stdout,
            "5.0\n")
        self.assertEqual(self.curl("-H", header, "--json", '{"item": "ink"}',
                                   url + "/price").stdout, "7.0\n")
        urllib.request.install_opener(
            urllib.request.build_opener(urllib.request.ProxyHandler({})))
        with urllib.request.urlopen(
                f"{url}/twice?x=4&token={served.token}") as response:
            self.assertEqual(response.read(), b"8.0\n")
        frame = pandas.read_csv(
            f"{url}/table?fmt=csv&n.ge=500&limit=5000&token={served.token}")
        self.assertEqual(frame.to_dict("records"), [
            {"n": n, "name": f'é,"{n}"\n', "half": n / 2}
            for n in range(500, 2500)])

    def test_arguments_are_checked_and_defaults_are_computed(self):
        served = self.serve(SHOP)
        self.assertEqual(served.get("/between?low=1").json,
                         {"low": 1, "high": 3, "note": None})
        self.assertEqual(
            served.post("/between", {"note": "x", "high": 0, "low": 1}).json,
            {"low": 1, "high": 0, "note": "x"})
        for query, detail in (
                ("item=pen&n=two", 'n: expected Int, found "two"'),
                ("n=2", "item: expected String, but it is missing"),
                ("item=a&item=b", "item: it is given twice"),
                ("item=a&m=1",
                 "price has no parameter `m`; it takes item, n")):
            answer = served.get("/price?" + query)
            self.assertEqual((answer.status, answer.json["detail"]),
                             (400, detail))

    def test_a_form_as_the_body_is_refused_with_advice(self):
        answer = self.serve(SHOP).get("/price", body="item=pen")
        self.assertEqual(answer.problem, (400, "BadData"))
        self.assertIn("as a JSON object, or in the query", answer.text)

    def test_calls_that_arrive_together_get_their_own_answers(self):
        served = self.serve("""fn f(n: Int) -> Int:
  if n % 3 == 1: raise ValueError(show(n))
  if n % 12 == 8: sys.sleep(1h)
  n
net.serve({f}).wait()""")
        with serving.stopped(served.server_pid()):
            clients = [served.connect(served.head(f"/f?n={n}"))
                       for n in range(60)]
        for n, client in enumerate(clients):
            if n % 12 != 8:
                answer = serving.answer_of(client).json
                self.assertEqual(
                    int(answer["detail"]) if n % 3 == 1 else answer, n)

    def test_a_value_stays_as_it_was_and_comes_in_pages(self):
        served = self.serve(SHOP)
        self.assertEqual(served.get("/prices").json, {"pen": 2.5, "ink": 7})
        self.assertEqual(served.post("/prices", {}).status, 405)
        query, sizes = "", []
        while query is not None:
            answer = served.get("/table" + query)
            sizes.append((answer.json[0]["n"], len(answer.json)))
            query = next_link(answer)
        self.assertEqual(sizes, [(0, 1000), (1000, 1000), (2000, 500)])
        answer = served.get("/table?limit=2500", method="HEAD")
        self.assertEqual((answer.status, answer.body), (200, b""))

    def test_a_browser_gets_a_plot_as_a_picture(self):
        served = self.serve("""fn chart(label: String): bar([label: 1, "b": 2])
net.serve({chart}).wait()""")
        page = served.get("/chart?label=%3Cscript%3E", Accept="text/html").text
        self.assertRegex(page, r"(?s)<svg .*&lt;script&gt;.*</svg>")
        self.assertNotIn("<script", page)

    def test_a_get_only_reads(self):
        served = self.serve("""
fn keep(text: String): fs.write("/kept", text)
fn save(): host.write("saved", "x")
fn run(): sh("printf ran", jail: True)
fn fetch(): http.req("http://127.0.0.1:1/").status
fn free(): sh("true", jail: False)
fn kept(): fs.read("/kept")
net.serve({keep, save, run, fetch, free, kept}).wait()""")
        for target in ("/keep?text=a", "/save", "/run", "/fetch"):
            answer = served.get(target)
            self.assertEqual((*answer.problem, answer.headers["Allow"]),
                             (405, "WrongMethod", "POST"), target)
        self.assertEqual(served.get("/kept").status, 404)
        self.assertEqual(served.post("/keep", {"text": "b"}).status, 204)
        self.assertEqual(served.get("/kept").json, "b")
        self.assertEqual(served.post("/free", {}).problem, (403, "Denied"))

    def test_a_get_is_denied_if_a_post_would_not_help(self):
        served = self.serve("""
fn guarded() -> Int: raise errors.Denied("members only")
net.serve({guarded}).wait()""")
        self.assertEqual(served.get("/guarded").problem, (403, "Denied"))

    def test_calls_run_on_agents(self):
        self.agent()
        served = self.serve(SHOP.replace("s.wait()", """
for _ in stdin: print(sys.nodes()[1].turns)"""), "--connect", "local",
                            "--place", "agents")
        before = int(served.say(""))
        for n in range(20):
            self.assertEqual(served.get(f"/price?item=ink&n={n}").json, 7 * n)
        self.assertGreaterEqual(int(served.say("")), before + 20)


class Store(serving.ServeTest):
    def test_a_space_is_queried_and_its_pages_join_to_all_of_it(self):
        served = self.serve(LOG + 'net.serve({fs: fs.only("log")}).wait()')
        recent = served.get("/fs/log?since=2014-01-01&fmt=JSON").json
        self.assertEqual(sorted(row["log"] for row in recent),
                         sorted(f"e {n}/&" for n in range(31, 250)))
        self.assertEqual(served.get("/fs/log/e%2031%2F%26").json, {
            "log": "e 31/&", "day": "2014-01-01", "level": "info"})
        for condition in ("", "level=error&", "since=2014-03-01&"):
            query, rows = f"?{condition}limit=7", []
            while query:
                answer = served.get("/fs/log" + query)
                rows += answer.json
                query = next_link(answer)
            self.assertEqual(rows, served.get("/fs/log?" + condition).json)
        self.assertEqual(served.post("/fs/log", {}).status, 405)

    def test_no_spelling_of_a_path_leaves_what_is_published(self):
        served = self.serve(LOG + """
net.serve({fs: fs.only(["log", "/public/**"])}).wait()""")
        self.assertEqual(served.get("/fs/public/a.txt").text, "open")
        missing = served.get("/fs/nothing").text
        for start in ("/fs/", "/fs//", "/fs///", "/fs/%2f", "/fs/log/../",
                      "/fs/public/../", "/fs/public/%2e%2e/", "/fs/./",
                      "/fs/public%2f..%2f", "/fs/public/%252e%252e/",
                      "/fs/public/..\\", "/fs/log%00", "/%66s/", "/fs/../fs/"):
            for end in ("secret", "secret/a", "secret.txt", "%73ecret", "",
                        "*", "secret?says=HIDDEN"):
                answer = served.get(start + end)
                self.assertNotIn("HIDDEN", answer.text, start + end)
                if "secret" not in end:
                    self.assertNotIn("secret", answer.text, start + end)
                self.assertIn(answer.status, (200, 400, 404), start + end)
        for target in ("/fs/secret", "/fs/secret?x=1", "/fs/secret/a",
                       "/fs/secret.txt"):
            self.assertEqual(served.get(target).text, missing)

    def test_a_large_file_arrives_whole(self):
        data = bytes(range(256)) * 20_000
        self.write("large", data)
        served = self.serve("""fs.import(files("large"), under: "/in")
net.serve({fs}).wait()""")
        self.assertTrue(served.get("/fs/in/large").body == data)


class Session(serving.ServeTest):
    PROGRAM = """fn idle(secret: String): PARENT.recv() + len(secret)
box = sandbox({})
to, from = box.spawn(idle, ["HIDDEN"])
s = net.serve({sys})
for _ in stdin:
  to.send(1)
  print(from.recv())"""

    def test_every_name_resolves_until_it_has_ended(self):
        served = self.serve(self.PROGRAM)
        self.assertEqual(served.get("/net/node=here").json["name"], "here")
        for kind in ("/fibril", "/chan", "/sandbox"):
            listed = served.get(kind)
            self.assertNotIn("HIDDEN", listed.text)
            for uri in set(re.findall(r"/(?:chan|sandbox|fibril)/[\w@]+",
                                      listed.text)):
                self.assertEqual(served.get(uri).json["uri"], uri)
        uri = served.get("/fibril?name=idle").json[0]["uri"]
        self.assertEqual(served.say(""), "7")
        serving.shell.eventually(lambda: served.get(uri).status == 410)

    def test_a_name_from_another_session_is_stale(self):
        first, second = self.serve(self.PROGRAM), self.serve(self.PROGRAM)
        for kind in ("/chan", "/sandbox"):
            uri = first.get(kind).json[0]["uri"]
            self.assertEqual(second.get(uri).problem, (410, "Stale"))
            self.assertEqual(second.get(uri.split("@")[0]).status, 200)

    def test_names_survive_a_migration(self):
        pool = [self.agent("--local", "1", "--cores", "1", "--name", name)
                for name in "abc"]
        served = self.serve(serving.agents.SPIN + """
_, from = spawn spin()
net.alias("spinner", sys.inspect(from).uri)
s = net.serve({sys})
for _ in stdin: print(net.get("/name/spinner").uri)
from.recv()""", "--connect", "local", "--place", "agents")
        uri, seen = served.say(""), ["here"]
        for _ in range(2):
            seen.append(serving.shell.eventually(lambda: (
                node := served.get(uri).json["node"]) not in seen and node))
            self.assertEqual(served.get("/node/" + seen[-1]).json["name"],
                             seen[-1])
            pool["abc".index(seen[-1])].kill()
        self.assertEqual(served.say(""), uri)


if __name__ == "__main__":
    unittest.main()
