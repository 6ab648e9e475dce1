#!/usr/bin/python3
"""Eight shells against a model, each killed again and again."""
import concurrent.futures
import json
import random
import subprocess
import threading
import unittest

from verify import shell

SPACES = """
fs.addSpace({key: {id: Int}, value: {owner: Int, n: Int},
             opts: {versioning: True}})
fs.addSpace({key: "shared", value: {marks: List[Int]}})
"""
SERVER = SPACES + """
fn rows(found): found | map(r => [r.id, r.n]) | list
fn mark(n: Int):
  while True:
    seen = fs.version({shared: ""})
    marks = fs.get({shared: ""})?.marks ?? []
    try: return fs.put({shared: "", marks: marks + [n]}, version: seen)
    catch (e: Conflict): None
fn answer(verb: String, owner: Int, id: Int, n: Int) -> Any:
  match verb:
    "put" => for i in id..id + 150: fs.put({id: i, owner, n})
    "add" => for i in id..id + 50: fs.invoke({id: i, owner, n: Int.incr})
    "clear" => for i in id..id + 100: fs.delete({id: i})
    "delete" => fs.delete({id})
    "create" =>
      try: fs.put({id, owner, n}, version: 0).n
      catch (e: Conflict): "conflict"
    "mark" => mark(n).marks[-1]
    "search" => rows(fs.search({owner, n: n..n + 5}))
    "count" => fs.count({owner, n: 0..=n})
    _ => rows(fs.space("id") | filter(r => r.n >= n and r.owner == owner))
for line in stdin:
  parts = split(line)
  numbers = parts[1..] | map(Int.parse)
  print(toJson(answer(parts[0], numbers[0], numbers[1], numbers[2])))
"""
VERBS = "put add clear delete create mark search count filter".split()


def listed(rows, wanted=lambda n: True):
    return [[key, n] for key, n in sorted(rows.items()) if wanted(n)]


def modelled(rows, verb, key, n):
    """The rows afterwards, and the answer."""
    def without(keys):
        return {k: v for k, v in rows.items() if k not in keys}
    return {
        "put": lambda: (rows | dict.fromkeys(range(key, key + 150), n), None),
        "add": lambda: (rows | {k: rows.get(k, 0) + 1
                                for k in range(key, key + 50)}, None),
        "clear": lambda: (without(range(key, key + 100)), None),
        "delete": lambda: (without([key]), key in rows),
        "create": lambda: ({key: n} | rows, "conflict" if key in rows else n),
        "mark": lambda: (rows, n),
        "search": lambda: (rows, listed(rows, lambda v: n <= v < n + 5)),
        "count": lambda: (rows, sum(v <= n for v in rows.values())),
        "filter": lambda: (rows, listed(rows, lambda v: v >= n)),
    }[verb]()


def ask(process, *words):
    process.stdin.write(" ".join(map(str, words)).encode() + b"\n")
    line = process.stdout.readline()
    if not line.endswith(b"\n"):
        raise BrokenPipeError(process.stderr.read())
    return json.loads(line)


class Shells(shell.ShellTest):
    def client(self, owner):
        """The marks that were acknowledged."""
        chance, marks = random.Random(owner), []
        rows = after = {}
        for left in reversed(range(12 if shell.RELEASE else 3)):
            process = self.start("-c", SERVER, stdin=subprocess.PIPE,
                                 bufsize=0)
            found = dict(ask(process, "filter", owner, 0, 0))
            self.assertIn(found, (rows, after))
            rows = found
            killer = threading.Timer(chance.random() / 20, process.kill)
            try:
                for step in range(10**6 if left else 0):
                    if step == 10:
                        killer.start()
                    verb = chance.choice(VERBS)
                    key = owner * 1000 + chance.randrange(600)
                    n = chance.randrange(10**15 if verb == "mark" else 40)
                    after, expected = modelled(rows, verb, key, n)
                    self.assertEqual(ask(process, verb, owner, key, n),
                                     expected, verb)
                    rows = after
                    marks += [n] * (verb == "mark")
            except BrokenPipeError as said:
                self.assertEqual(process.wait(), -9, said)
        return marks

    def test_what_was_acknowledged_is_there_once(self):
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            told = sum(pool.map(self.client, range(8)), [])
        marks = json.loads(
            self.run_shell("store", "export", "shared").text)["marks"]
        self.assertEqual(len(marks), len(set(marks)))
        self.assertLessEqual(set(told), set(marks))
        self.assert_ok(self.run_shell("store", "check"))


if __name__ == "__main__":
    unittest.main()
