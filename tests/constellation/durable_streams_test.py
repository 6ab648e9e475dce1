#!/usr/bin/python3
"""A loop over a stream goes on at its item after a restart."""
import gzip
import json
import os
import unittest

import durable
import shell
from delta_tables import Table

COUNT = 30_000 // shell.SLOW
# The program kills its own session, so the call always ends with Unknown.
LOOP = """digest = ""
n = 0
for item in SOURCE:
  n += 1
  digest = sha256(digest + show(item))
  if n in [1, %d]:
    try: sh("COMMAND", jail: False)
    catch (e: errors.Unknown): print("restarted")
print(n, digest)""" % (COUNT // 2)


class Streams(durable.DurableTest):
    def setUp(self):
        super().setUp()
        self.start_agent()
        lines = "".join(f"{n} é\r\n" for n in range(COUNT))
        self.write("plain.txt", lines)
        self.write("utf16.txt", lines.encode("utf-16"))
        self.write("packed.gz", gzip.compress(lines.encode()))
        self.write("rows.json", "".join(json.dumps({"id": n}) + "\n"
                                        for n in range(COUNT)))
        for part in range(3):
            self.write(f"{part}.csv", "id,name\n" + "".join(
                f'{n},"two\nlines {part}"\n' for n in range(COUNT // 3)))

    def run_with_kills(self, source, before="true"):
        return self.cell(LOOP.replace("SOURCE", source)
                         .replace("COMMAND", f"{before}; kill -9 $PPID"))

    def test_a_live_source_is_not_silently_read_again(self):
        for number, source in enumerate([
                'sh.lines("yes", jail: False)',
                '1..9999 | sh.lines("cat", jail: False)']):
            done = self.cell(f"""fn read():
  for item in {source}: _ = sh("kill -9 $PPID", jail: False)
read()""", name=f"work{number}")
            self.assert_fails(done, "Unknown", "restarted")

    def check(self, *sources):
        for source in sources:
            with self.subTest(source):
                expected = self.assert_ok(self.code(LOOP.replace(
                    "SOURCE", source).replace("COMMAND", "true"))).text
                done = self.assert_ok(self.run_with_kills(source))
                self.assertIn("restarted\n", done.text)
                self.assertEqual(done.text.replace("restarted\n", ""),
                                 expected)

    def test_files(self):
        self.check('files("plain.txt") | words', 'files("utf16.txt") | upper',
                   'files("packed.gz") | lines', 'files("rows.json") | json',
                   'files("*.csv") | csv')

    def test_a_restored_stream_stays_in_its_sandbox(self):
        os.mkdir(self.path("shared"))
        self.write("shared/a", "line\n" * 2_000_000)
        self.output(f"""sender, receiver = chan(Int, 1)
fn read(gate: Receiver[Int]):
  n = 0
  for line in files("shared/a"):
    if n == 0: (PARENT.send("begun"); _ = gate.recv())
    n += 1
  PARENT.send("all")
fn guest(gate: Receiver[Int]):
  try: read(gate)
  catch e: PARENT.send(show(e))
box = sandbox({{host: host.only("{self.folder}/shared/**")}})
_, back = box.spawn(guest, [receiver]); back.recv()""")
        # The file keeps its identity, but leaves the granted folder.
        os.rename(self.path("shared/a"), self.path("a"))
        os.symlink(self.path("a"), self.path("shared/a"))
        self.kill_session()
        self.assertIn("does not grant",
                      self.output("sender.send(1); back.recv()"))

    def test_the_folder_of_an_agent_is_private(self):
        self.agent("--local", "1", "--data", self.path("disk"))
        read = 'sandbox({host}).run(() => host.exists("%s"))'
        with open(self.path("state/m31/stores")) as file:
            folder = os.path.dirname(file.read().split("\0")[0])
        for name in "replica/data.mdb", "blocks", "shards", "replaced-3/a":
            self.assert_fails(self.code(read % f"{folder}/{name}"), "private")
        self.assert_prints(read % f"{folder}/notes", "False")

    def test_followed_files(self):
        self.check(*(f'files("{name}", follow: True){stage} | take({count})'
                     for name, stage, count in [
                         ("plain.txt", "", COUNT),
                         ("rows.json", " | json", COUNT),
                         ("plain.txt", " | words", COUNT)]))

    @unittest.skipUnless(shell.HAS_DUCKDB, "needs duckdb")
    def test_parquet(self):
        self.assert_ok(self.code("""for n in 0..3:
  files("\\(n).csv") | csv | map(r => {...r, k: n})
    | host.save("t/a.parquet", by: "k", replace: False)
files("*.csv") | csv | fs.save("/a.parquet")"""))
        rows = 'files("t/*/a.parquet") | parquet'
        self.check(rows, f"{rows} | map(.id)", f"{rows} | sortBy(.id)",
                   f"{rows} | filter(r => r.k > 0 and r.id > 99)",
                   f"{rows} | filter(r => r.id != 7) | map(.name)",
                   'fs.files("/a.parquet") | parquet')
        self.assert_fails(self.run_with_kills(rows, "touch t/k=2/a.parquet"),
                          "Unknown: ", "has changed since it was opened")

    @unittest.skipUnless(shell.HAS_DUCKDB, "needs duckdb")
    def test_the_rows_of_a_query_are_kept_but_not_resumed(self):
        query = 'duck.query("from range(9000)", jail: False)'
        self.check(f"list({query})")
        self.assert_fails(self.run_with_kills(query), "Unknown", "restarted")

    def test_a_stage_that_follows_the_columns_of_a_map(self):
        self.check('files("*.csv") | csv | map(r => {...r, k: 1}) | '
                   'dropColumns(["name"])')

    def test_functions_of_streams(self):
        self.check(
            'files("*.csv") | csv | map(r => r.id) | filter(n => n % 3 > 0)',
            'files("plain.txt") | drop(7) | flatMap(l => [l, l]) | take(999)')

    def test_results_that_are_read_once(self):
        self.check(*(f'files("*.csv") | csv | {steps}' for steps in (
            '(rows => sortBy(rows, .id)) | dropColumns(["name"])',
            "reverse | fillMissing({id: 0})", "uniqBy(r => (r.id, r.name))",
            'joinBy(files("0.csv") | csv, .id)',
            "summarizeBy(r => (r.id, r.name), g => {n: len(g)})",
            "groupBy(.id) | values | flatMap(rows => reverse(rows))",
            "columns(t => {...t, sum: cumulative(t.id)})")))

    def test_reductions_of_fields_are_split(self):
        self.own_agent.kill()
        self.own_agent = self.agent(
            "--local", "1", "--cores", "2", M31_SPLIT_BYTES="2000",
            prefix=("env", "-C", self.folder))
        # One core reads the first 64 KiB.
        self.write("t.csv", "k,n,note\n" + f"a,1,{'x' * 200}\nb,2,\n" * 1000)
        for end in ["countBy(.k)", "sumBy(.k, .n)", "sumBy(.k, .n) | top(1)",
                    'count({k: "a"})']:
            with self.subTest(end):
                flow = f'files("t.csv") | csv | {end}'
                self.assertEqual(self.output(flow), self.stored(flow))
                self.assertRegex(self.output(f"explain({flow}, run: True)"),
                                 r"[1-9]\d* splits")

    def test_the_store(self):
        self.assert_ok(self.code(f"""fs.write("/a.txt", host.read("plain.txt"))
fs.addSpace({{key: {{id: Int}}, value: {{n: Int}}}})
for id in 0..{COUNT}: fs.put({{id, n: 2 * id}})"""))
        self.check('fs.files("/a.txt")', 'fs.space("id")',
                   'fs.space("i" + "d")', 'fs.space("id") | sortBy(r => -r.n)')

    @unittest.skipUnless(shell.HAS_DUCKDB, "needs duckdb")
    def test_the_files_of_a_delta_table_keep_what_its_log_says(self):
        self.assert_ok(self.code(
            'host.mkdir("t/_delta_log"); host.save([{n: 1}], "t/a.parquet")'))
        fields = [{"name": name, "type": "long"} for name in "kn"]
        self.write(f"t/_delta_log/{0:020}.json", json.dumps({
            "protocol": {"minReaderVersion": 1},
            "metaData": {"schemaString": json.dumps({"fields": fields}),
                         "partitionColumns": ["k"]},
            "add": {"path": "a.parquet", "partitionValues": {"k": "7"}}}))
        done = self.cell("""listed = files("t")
try: sh("kill -9 $PPID", jail: False)
catch (e: errors.Unknown): print(listed | parquet | list)""")
        self.assertEqual(done.text, "[{k: 7, n: 1}]\n", done.complaint)

    @unittest.skipUnless(shell.HAS_DUCKDB, "needs duckdb")
    def test_deletion_vectors_and_column_mapping(self):
        table = Table(self, "t", {"n": ("long", 1, "c1")}, mapping="name")
        rows = f"from range({COUNT}) t(c1)"
        table.commit(
            table.add("a", rows, deleted=range(0, COUNT, 3)),
            table.add("b", rows, table.stored_vector(range(1, COUNT, 2))))
        self.check('files("t") | parquet',
                   'files("t") | parquet | filter(r => r.n > 9) | map(.n)')

    def test_a_file_that_has_changed_is_not_read_on(self):
        self.assert_fails(
            self.run_with_kills('files("*.csv") | csv', "echo >> 2.csv"),
            "Unknown: ", "2.csv has changed since it was opened")

    def test_the_output_of_a_program_cannot_be_read_again(self):
        self.assert_fails(
            self.run_with_kills('files("plain.txt") | sh("cat") | lines'),
            "warning: a fibril holds a stream that cannot be read again",
            "Unknown: ")


if __name__ == "__main__":
    unittest.main()
