#!/usr/bin/python3
"""A durable session drops a space and loads a table across a restart."""
import unittest

import durable

LOAD = """fs.addSpace({key: "id"})
fs.dropSpace("id")
fs.addSpace({key: {id: Int}, value: {n: Int}, opts: {versioning: True}})
for row in files("rows.csv") | csv:
  fs.put(row)
  if row.id == 1000:
    try: sh("kill -9 $PPID", jail: False)
    catch (e: errors.Unknown): None
versions = [fs.history({id}) | list for id in 0..2000]
print(all(versions, v => len(v) == 1),
      len(versions | map(v => show(v[0].at)) | freq) < 20)"""


class Loads(durable.DurableTest):
    def test_each_row_is_written_once_in_few_transactions(self):
        self.start_agent()
        self.write("rows.csv", "id,n\n" + "".join(
            f"{i},1\n" for i in range(2000)))
        self.assertEqual(self.output(LOAD), "True True")


if __name__ == "__main__":
    unittest.main()
