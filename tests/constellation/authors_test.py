#!/usr/bin/python3
"""A version names the node that wrote it, wherever the code has run."""
import unittest

import durable

WRITER = """
fs.addSpace({key: "item", value: {n: Int}, opts: {versioning: True}})
fn load(item: String):
  fs.put({item, n: 1})
  PARENT.send(1)
_ = sys.spawn(load, ["tea"])[1].recv()
print(reflect(load).fingerprint)
"""
READER = """for h in fs.history({item: "tea"}, provenance: True):
  print(h.node, h.function, h.fingerprint)
"""


class Authors(durable.DurableTest):
    def test_a_turn_on_an_agent_and_a_durable_session(self):
        self.agent("--local", "1", "--cores", "1", "--name", "far",
                   prefix=("env", "-C", self.folder))
        fingerprint = self.assert_ok(self.code(WRITER)).text.strip()
        self.assert_ok(self.on_agents(WRITER, "away"))
        self.output(WRITER)
        rows = [line.split() for line in self.stored(READER).splitlines()]
        self.assertEqual([row[1:] for row in rows],
                         3 * [["load", fingerprint]])
        self.assertEqual([row[0].startswith("far") for row in rows],
                         [True, True, False])


if __name__ == "__main__":
    unittest.main()
