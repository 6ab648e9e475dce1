#!/usr/bin/python3
"""Tables and JSON in and out, against Python's own csv and json."""
import csv
import io
import json
import os
import random
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402


def random_cell(rng):
    alphabet = ["a", "b", ",", '"', "\n", "\r\n", " ", "ä", "\t", "\\", "0", ";"]
    return "".join(rng.choice(alphabet) for _ in range(rng.randrange(8 if rng.random() < 0.95 else 30_000)))


def random_json(rng, levels):
    kind = rng.randrange(9 if levels else 7)
    if kind == 7:
        return [random_json(rng, levels - 1) for _ in range(rng.randrange(4))]
    if kind == 8:
        return {random_cell(rng): random_json(rng, levels - 1) for _ in range(rng.randrange(4))}
    return [None, True, False, rng.randrange(-2**63, 2**63), rng.uniform(-1e6, 1e6), random_cell(rng), 0][kind]


def shell_escaped(text):
    return text.replace("\\", "\\\\").replace("\t", "\\t").replace("\n", "\\n").replace("\r", "\\r")


def m31_text(text):
    return json.dumps(text, ensure_ascii=False)


def m31_float(number):
    return str(number).replace("inf", "Float.inf")


def random_rows(rng, count):
    """Objects that have some of the keys, in any order."""
    keys = ["id", "a b", "c,d", 'say "e"', "", "ß", "tab\there", "7"]
    return [{key: random_cell(rng) for key in rng.sample(keys, rng.randrange(1, len(keys)))} for _ in range(count)]


def columns_of(rows):
    return list(dict.fromkeys(key for row in rows for key in row))


class Exchange(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.seed = seeds.SEED
        self.rng = random.Random(self.seed)

    def say(self):
        return f"seed {self.seed}"

    def test_csv_is_read_as_python_reads_it(self):
        for ends in ("\n", "\r\n"):
            rows = [[random_cell(self.rng).replace("\r\n", "\n") or "x" for _ in range(3)] for _ in range(200)]
            text = io.StringIO()
            writer = csv.writer(text, lineterminator=ends)
            writer.writerow(["k", "v", "w"])
            writer.writerows(rows)
            data = text.getvalue().encode()
            done = self.assert_ok(self.run_shell("--json", "-c", "stdin | csv({v: String, k: String}) | list", stdin=data))
            self.assertEqual([[r["k"], r["v"]] for r in json.loads(done.out)], [row[:2] for row in rows], self.say())

    def test_csv_is_written_as_python_reads_it(self):
        rows = [{"a": random_cell(self.rng), "b": str(i)} for i in range(100)]
        done = self.assert_ok(self.run_shell("--csv", "-c", "stdin | json({a: String, b: String}) | list",
                                        stdin="".join(json.dumps(row) + "\n" for row in rows).encode()))
        table = list(csv.DictReader(io.StringIO(done.out.decode(), newline="")))
        self.assertEqual(table, rows, self.say())

    def test_columns_are_those_of_all_rows(self):
        for count in (1, 5, 300):
            rows = random_rows(self.rng, count)
            names = columns_of(rows)
            expected = [{name: row.get(name, "") for name in names} for row in rows]
            data = "".join(json.dumps(row) + "\n" for row in rows).encode()
            for options, code in ((["--csv"], "stdin | json"), ([], "toCsv(stdin | json)")):
                done = self.assert_ok(self.run_shell(*options, "-c", code, stdin=data))
                table = csv.DictReader(io.StringIO(done.out.decode(), newline=""))
                self.assertEqual(list(table), expected, self.say())
                self.assertEqual(table.fieldnames, names, self.say())
            done = self.assert_ok(self.run_shell("--tsv", "-c", "stdin | json | list", stdin=data))
            lines = [line.split("\t") for line in done.out.decode().split("\n")[:-1]]
            self.assertEqual([[shell_escaped(row[name]) for name in names] for row in expected], lines, self.say())

    def test_a_table_comes_back(self):
        for form in ("csv", "tsv"):
            rows = [{"n": self.rng.randrange(-9, 9), "x": self.rng.choice([0.5, -1e300, float("inf"), float("-inf")]),
                     "t": random_cell(self.rng), "b": self.rng.random() < 0.5} for _ in range(200)]
            code = (f"type Row = {{n: Int, x: Float, t: String, b: Bool}}\nrows = data(stdin | join(\"\\n\"))\n"
                    f"back = {form}(to{form.capitalize()}(rows), {{n: Int, x: Float, t: String, b: Bool}})\n(len(back), back == rows)")
            text = ", ".join(f'{{n: {row["n"]}, x: {m31_float(row["x"])}, t: {m31_text(row["t"])}, b: {row["b"]}}}' for row in rows)
            done = self.assert_ok(self.code(code, stdin=f"[{text}]".encode()))
            self.assertEqual(done.text, "200\tTrue\n", self.say())

    def test_texts_come_back(self):
        for form in ("csv", "tsv"):
            for names in (["#id", 'say "e"', "a;b"], ["only"], ['"q"', "b"], ["sep=;", "x"]):
                rows = [{name: random_cell(self.rng).replace("0", "o") for name in names} for _ in range(50)]
                rows.append({name: '"x"' for name in names})
                code = f"stdin | join(\"\\n\") | json | to{form.capitalize()} | {form}"
                # The lines of a random cell can look like whole rows.
                code += "(quotes: True)" if form == "tsv" and len(names) > 1 else ""
                done = self.assert_ok(self.run_shell("--json", "-c", code, stdin=json.dumps(rows).encode()))
                back = json.loads(done.out)
                if form == "tsv":  # For `cut` and its like, an empty string has no quotes, so it comes back as None.
                    back = [{name: "" if cell is None else cell for name, cell in row.items()} for row in back]
                self.assertEqual(back, rows, self.say())

    def test_rows_of_a_stream_find_their_columns(self):
        data = b'{"a":1}\n{"b":2,"a":3}\n{"a":4}\n'
        self.assertEqual(self.assert_ok(self.code("stdin | json", stdin=data)).text, "1\n3\t2\n4\t\n")

    def test_keys_that_rows_do_not_share_make_no_columns(self):
        data = "".join(f'{{"key {i}":{i}}}\n' for i in range(20_000)).encode()
        done = self.run_shell("--csv", "-c", "stdin | json", stdin=data)
        self.assertEqual((done.status, done.out), (1, b""))
        self.assertIn("more than 10000 different columns; save them as .jsonl, or use --json", done.complaint)
        done = self.assert_ok(self.run_shell("--csv", "-c", "stdin | json | list", stdin=data))
        rows = list(csv.reader(io.StringIO(done.out.decode())))
        self.assertEqual([json.loads(row[0]) for row in rows], [{f"key {i}": i} for i in range(20_000)])

    def test_json_comes_back(self):
        values = [random_json(self.rng, 4) for _ in range(200 if shell.SLOW == 1 else 20)]
        text = "".join(json.dumps(value, ensure_ascii=self.rng.random() < 0.5) + "\n" for value in values).encode()
        done = self.assert_ok(self.code("for x in stdin | json: print(toJson(x))", stdin=text))
        self.assertEqual([json.loads(line) for line in done.out.decode().splitlines()], values, self.say())

    def test_each_form_of_a_value(self):
        code = '[{a: 1, b: "x,y"}, {a: 2, b: "z"}]'
        for form, expected in (("--json", b'[{"a":1,"b":"x,y"},{"a":2,"b":"z"}]\n'), ("--csv", b'a,b\n1,"x,y"\n2,z\n'),
                               ("--tsv", b"1\tx,y\n2\tz\n"), ("--m31", b'[{a: 1, b: "x,y"}, {a: 2, b: "z"}]\n')):
            self.assertEqual(self.assert_ok(self.run_shell(form, "-c", code)).out, expected)

    def test_what_has_no_form_fails(self):
        done = self.run_shell("--json", "-c", "Float.inf")
        self.assertEqual(done.status, 1)
        self.assertIn("JSON cannot represent Float.inf", done.complaint)

    def test_a_wrong_json_value_is_named_with_its_file(self):
        self.write("a.json", '[\n {"n": 1},\n {"n": 2}\n]')
        self.write("b.json", '{"n": 3}\n{\n "n": "x"\n}\n')
        self.assert_prints('files("a.json") | json({n: Int}) | map(.n) | sum', "3")
        self.assert_fails(self.code('files("?.json") | json({n: Int}) | count'), "b.json, line 2, column `n`: expected Int")
        self.write("a.json", '{"n": 1}\n[{"n": 1},\n')
        for code in ('files("?.json") | json | count', 'files("?.json") | json({n: Int}) | count'):
            self.assert_fails(self.code(code), "a.json, line 2", "the input ends in the middle of a value")

    def test_who_counts_rows_in_a_list_is_told(self):
        done = self.code("stdin | json | count({n: 1})", stdin=b'[{"n": 1}]\n')
        self.assert_fails(done, "`json | flatten` to get its items")

    def test_an_array_of_objects_is_not_written_as_one_row(self):
        for end in ("toCsv", "toTsv", 'host.save("a.csv")', 'host.save("a.tsv")'):
            with self.subTest(end):
                self.assert_fails(self.code(f"stdin | json | {end}", stdin=b'[{"n": 1}]\n'), "add `| flatten`")
                self.assert_ok(self.code(f"stdin | json | flatten | {end}", stdin=b'[{"n": 1}]\n'))

    def test_a_wrong_row_is_named(self):
        done = self.code("stdin | csv({n: Int}) | map(.n) | sum", stdin=b"n\n1\ntwo\n")
        self.assertEqual(done.status, 1)
        self.assertIn("row 2: column `n`: expected Int, found \"two\"", done.complaint)


if __name__ == "__main__":
    unittest.main()
