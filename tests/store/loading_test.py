#!/usr/bin/python3
"""Rows of CSV and JSON are stored in few transactions, and fail one by one."""
import unittest

from verify import shell

SPACE = "fs.addSpace({key: {id: Int}, value: {city: String}})\n"
LOAD = 'for row in files("rows.csv") | csv: fs.put(row)\n'
LOAD_JSON = 'for row in files("rows.jsonl") | json: fs.put(row)\n'
FUNCTION = f"fn load():\n  {LOAD}"


class Loading(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.write("rows.csv", "id,city\n" + "".join(
            f"{i},Oslo\n" for i in range(60)))
        self.write("rows.jsonl", "".join(
            '{"city": "Oslo", "id": %d}\n' % i for i in range(60)))

    def test_rows_share_one_transaction(self):
        # The changes of one flush have the same stamp.
        for load in (LOAD, LOAD_JSON, FUNCTION + "load()",
                     FUNCTION + "sandbox({fs, host}).run(load)",
                     LOAD.replace("put", "invoke"),
                     LOAD.replace("put", "delete")):
            with self.subTest(load):
                self.assert_prints(
                    f'{SPACE}changes = fs.watch("id")\n{load}\n'
                    "stamps = [changes.recv().stamp for _ in 0..60]\n"
                    "stamps[0] > 0 and stamps[0] == stamps[59]", "True")

    def test_a_bad_row_raises_at_its_own_call(self):
        self.write("rows.jsonl", '{"id": 1}\n{"id": "x"}\n{"id": 2}\n[3]\n'
                   '{"id": 4, "town": ""}\n{"city": ""}\nnull\n{"id": 5}\n')
        self.assert_prints(
            SPACE + 'for row in files("rows.jsonl") | json:\n'
            "  try: fs.put(row)\n  catch e: print(e.message)\n"
            'print(fs.space("id") | map(.id) | list)',
            "id: expected Int, found String\n"
            "fs.put needs a record, not List[Any]\n"
            "no space has the attributes id, town\n"
            "space id: the key id is missing\n"
            "fs.put needs a record, not None\n[1, 2, 5]")

    def test_rows_before_an_uncaught_error_are_kept(self):
        self.write("rows.jsonl", '{"id": 1}\n{"id": "x"}\n{"id": 2}\n')
        self.assert_fails(self.code(SPACE + LOAD_JSON), "TypeError")
        self.assert_prints('fs.count("id")', "1")

    def test_typed_and_untyped_writes_keep_their_order(self):
        self.assert_prints(
            SPACE + 'fs.put({id: 1, city: "early"})\n' + LOAD
            + 'fs.put({id: 2, city: "late"}); fs.delete({id: 3})\n'
            "print([fs.get({id})?.city for id in 1..4])",
            '["Oslo", "late", None]')

    def test_each_row_is_a_version_also_on_a_branch(self):
        self.write("rows.csv", "id,city\n1,a\n2,x\n1,b\n1,c\n")
        self.assert_prints(
            "fs.setDefaults({versioning: True})\n" + SPACE + FUNCTION
            + 'sandbox({fs: fs.branch("b"), host}).run(load)\n'
            'print(fs.count("id"))\nload()\n'
            "rows = fs.history({id: 1}, provenance: True) | list\n"
            "print(rows | map(h => h.record?.city), rows[0].function)",
            '0\n["c", "b", "a"] load')

    def test_restrictions_and_transactions_apply(self):
        self.assert_fails(self.code(
            SPACE + FUNCTION + "sandbox({fs: fs.readonly(), host}).run(load)"),
            "Denied")
        self.assert_fails(self.code(
            'rows = files("rows.csv") | csv | list\nfn load():\n'
            "  for row in rows: fs.put(row)\n"
            '  assert isEmpty(rows)\nfs.atomic(load)'), "isEmpty")
        self.assert_prints('fs.count("id")', "0")

    def test_missing_cells_are_none_unless_a_string_fits(self):
        self.write("rows.csv", "id,km,open,day,note\n1,,,,\n"
                   "2,2,true,2026-01-02,a\n3,NA,NA,NA,NA\n")
        space = ("fs.addSpace({key: {id: Int}, value: {km: Float?,"
                 " open: Bool?, day: time.Date?, note: String?}})\n")
        show = 'print(fs.space("id") | map(r => (r.km, r.note)) | list)'
        for reader in 'csv | dropColumns(["day", "open"])', "csv | typed":
            self.assert_prints(
                space + LOAD.replace("| csv", "| " + reader) + show,
                '[(None, None), (2.0, "a"), (None, "NA")]')
        self.write("rows.csv", "id\n1\nNA\n")
        self.assert_fails(self.code(LOAD), "id: expected Int, found None")

    def test_nested_json_gets_the_types_of_the_space(self):
        self.write("rows.jsonl", '{"id": 1, "tags": ["a"], "km": 2, "n": null,'
                   ' "at": {"y": 2, "x": 1}}\n{"id": 2, "tags": [[]]}\n')
        self.assert_fails(self.code(
            "type At = {x: Int, y: Int}\n"
            "fs.addSpace({key: {id: Int}, value: {tags: List[String],"
            " km: Float?, n: Int?, at: At}})\n" + LOAD_JSON),
            "an element of tags: expected String")
        self.assert_prints(
            'print(fs.get(["id": 1]))',
            '{id: 1, tags: ["a"], km: 2.0, n: None, at: At(x: 1, y: 2)}')


if __name__ == "__main__":
    unittest.main()
