#!/usr/bin/python3
"""Workbooks, SQL and Parquet, beside other programs' readers and writers."""
import contextlib
import datetime
import json
import os
import signal
import sqlite3
import sys
import unittest
import zipfile

import openpyxl

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import jail  # noqa: E402
import shell  # noqa: E402

READ = 'host.readBytes("a.xlsx") | xlsx'
ROWS = r"""rows = [{n: 1, x: 2.5, yes: True, day: time.date(2026, 3, 1),
  at: time.at(2026, 3, 1, 12, 30), "a \"b\"": t, gap: None}
  for t in ["=1+1", "<r>&</r>", " _x0041_\r\n\u{1}日 "]]
"""


def relations(**targets):
    return "<Relationships>" + "".join(
        f'<Relationship Id="r{kind}" Type="t/{kind}" Target="{to}"/>'
        for kind, to in targets.items()) + "</Relationships>"


def sheet(rows, more=""):
    return f"<worksheet><sheetData>{rows}</sheetData>{more}</worksheet>"


# As Excel writes: shared and rich texts, built-in formats, styled blanks.
EXCEL = {
    "_rels/.rels": relations(officeDocument="xl/workbook.xml"),
    "xl/_rels/workbook.xml.rels": relations(
        a="b.xml", b="/xl/a.xml", styles="s.xml", sharedStrings="t.xml"),
    "xl/workbook.xml": '<workbook><workbookPr date1904="1"/><sheets>'
    '<sheet name="One" r:id="ra"/><sheet name="Two" r:id="rb"/></sheets>'
    "</workbook>",
    "xl/s.xml": '<styleSheet><numFmt numFmtId="164" formatCode="[Red]0&quot;'
    'days&quot;"/><cellStyleXfs><xf numFmtId="14"/></cellStyleXfs><cellXfs>'
    '<xf numFmtId="164"/><xf numFmtId="14"/><xf numFmtId="20"/></cellXfs>'
    "</styleSheet>",
    "xl/t.xml": "<sst><si><r><t>a</t></r><r><t>b</t></r><rPh><t>x</t></rPh>"
    "</si></sst>",
    "xl/b.xml": sheet(
        '<row r="2"><c r="B2" t="s"><v>0</v></c><c t="s"><v>0</v></c><c>'
        '<v>2026</v></c></row><row><c r="B3" s="1"><v>1</v></c><c r="D3">'
        '<f>1+2</f><v>3</v></c></row><row><c r="C4" s="2"><v>0.5</v></c>'
        '<c t="e"><v>#N/A</v></c></row><row r="99"><c r="Z99" s="1"/></row>',
        '<mergeCells><mergeCell ref="B3:B4"/></mergeCells>'),
    "xl/a.xml": sheet('<row><c t="inlineStr"><is><t>n</t></is></c></row>'
                      '<row><c t="b"><v>1</v></c></row>')}


class Workbooks(shell.ShellTest):
    def book(self, first=EXCEL["xl/b.xml"], others=(), slash="/"):
        parts = {**EXCEL, "xl/b.xml": first, **dict(others)}
        with zipfile.ZipFile(self.path("a.xlsx"), "w", 8) as archive:
            for name, text in parts.items():
                archive.writestr(name.replace("/", slash), text)

    def save(self, rows, formats=()):
        book = openpyxl.Workbook()
        for row in rows:
            book.active.append(row)
        for cell, code in zip(book.active[2] if formats else (), formats):
            cell.number_format = code
        book.save(self.path("a.xlsx"))

    def test_of_libreoffice(self):
        os.symlink(HERE + "/libreoffice.xlsx", self.path("a.xlsx"))
        self.assert_prints(READ + " | toCsv", "region,day,amount,twice\n"
                           "Zürich,2026-01-31,2.5,5\nZürich,2026-02-01,,0")
        self.assert_prints(READ + '("Times") | print',
                           "[{at: 2026-01-31T12:30:15Z, done: True}]")

    def test_of_excel(self):
        self.book()
        self.assert_prints(READ + " | toCsv", "ab,ab2,2026\n"
                           "1904-01-02,,3\n1904-01-02,12h,")
        self.assert_prints(READ + '("Two") | print', "[{n: True}]")
        self.assert_fails(self.code(READ + '("two")'), "there are One, Two")

    def test_a_number_format_never_changes_a_value(self):
        time = "2026-01-05T18:00:00Z"
        expected = {"#,##0.00 USD": 46027.75, "0.0 h": 46027.75,
                    "General;d": 46027.75, '0 "days"': 46027.75,
                    "yyyy-mm-dd": time, "mmm": time, "h:mm": time,
                    "[$-409]m/d/yy h:mm:ss.000 AM/PM;@": time,
                    "[h]:mm": "46027d 18h"}
        self.save([list(expected), [46027.75] * len(expected)], expected)
        self.assert_prints(f"for _, x in first({READ}): print(x)",
                           "\n".join(map(str, expected.values())))

    def test_a_day_among_times_is_its_midnight(self):
        self.save([["at"], [datetime.date(2026, 1, 5)],
                   [datetime.datetime(2026, 1, 6, 12)],
                   [datetime.datetime(9999, 12, 31, 23, 59)]])
        self.assert_prints(READ + " | map(.at) | max",
                           "9999-12-31T23:59:00.000Z")
        self.assert_prints(READ + " | take(2) | map(.at) | deltas | last",
                           "1d 12h")
        self.assertEqual(self.code(READ).complaint, "")

    def test_it_reports_the_titles_that_it_skips(self):
        names, rows = ["item", "n"], [["pen", 1], ["ink", 2]]
        for table, count, said in [
                ([names] + rows, 2, ""),
                ([["Sales"], names] + rows, 2, "in row 2, below `Sales`"),
                ([["Made:", "today"], [], names] + rows, 2, "in row 3"),
                ([["Sales"], ["item", 2024, 2025]] + rows, 2, "in row 2"),
                ([["item"], ["pen", 1, "x"], ["ink", 2, "y"]], 2, ""),
                ([["n"], [1], [2, "checked", "Ada"], [3]], 3, ""),
                ([names] + rows + [[]] + rows, 4, ""),
                ([names] + rows + [names] + rows, 4, "")]:
            with self.subTest(table):
                self.save(table)
                done = self.assert_ok(self.code(READ + " | count"))
                self.assertEqual(int(done.text), count)
                self.assertIn(said, done.complaint)
                self.assertEqual(bool(said), bool(done.complaint))

    def test_a_doubtful_sheet_names_an_option_that_works(self):
        names, rows = ["item", "n"], [["pen", 1], ["ink", 2]]
        for table, option in [
                (rows, "header: False"),
                ([names, [None, "kg"]] + rows, "units: True"),
                ([names] + rows + [["Total", 3]], "footer: 1"),
                ([names] + rows + [["Sum", 3], [], ["By us"]], "footer: 2"),
                ([names] + rows + [[], ["Source: us"]], "footer: 1")]:
            with self.subTest(table):
                self.save(table)
                self.assert_fails(self.code(READ), f"`{option}`")
                self.assert_prints(
                    f"print({READ}({option}) | map(r => toJson(values(r))))",
                    r'["[\"pen\",1]", "[\"ink\",2]"]')
        self.save([names, ["pen", "=1+1"]])
        self.assert_fails(self.code(READ), "in B2 were never calculated")

    def test_of_other_writers(self):
        cells = ('<c t="inlineStr"><v>7</v><is><t>B-7</t></is></c>'
                 '<c t="str"><v>_xD83D__xDE00__xD83D_</v></c>'
                 '<c t="d"><v>2026-01-05</v></c><c t="b"><v>false</v></c>'
                 '<c r="$E$2"><v> 1234567890123456789 </v></c>')
        parts = {
            "xl/_rels/workbook.xml.rels": relations(
                a="./../xl/%62.xml", chartsheet="c.xml", styles="none.xml"),
            "xl/workbook.xml": '<workbook><sheet name="Chart" '
            'r:id="rchartsheet"/><sheet name="One" r:id="ra"/></workbook>'}
        self.book(sheet(f"<row/><row>{cells}</row>"), parts, slash="\\")
        self.assert_prints(
            f"for _, x in first({READ}(skip: 0)): print(x)",
            "B-7\n😀\ufffd\n2026-01-05\nFalse\n1234567890123456789")
        self.assert_fails(self.code(READ + '("Chart")'), "is a chart")

    def test_every_float_and_string_comes_back(self):
        self.assert_prints(r"""rows = [{x: x, s: s}
  for x in [0.1 + 0.2, 1.7976931348623157e308, 5e-324, 2.5]
  for s in ["_x0041\u{1}", "a\u{FFFF}\u{0}b", "_xNUMB_1", "<t>_xNUMB_"]]
host.write("a.xlsx", toXlsx(["a\u{1}": rows]))
host.readBytes("a.xlsx") | xlsx("a\u{1}") | (read => read == rows)""", "True")
        cell = openpyxl.load_workbook(self.path("a.xlsx")).active["A2"]
        self.assertEqual(cell.value, 0.1 + 0.2)

    def test_there_and_back(self):
        self.assert_prints(
            ROWS + f'host.write("a.xlsx", toXlsx(rows)); ({READ}) == rows',
            "True")
        row = openpyxl.load_workbook(self.path("a.xlsx")).active[2]
        self.assertEqual(row[4].value, datetime.datetime(2026, 3, 1, 12, 30))
        self.assertEqual((row[5].value, row[5].data_type), ("=1+1", "s"))
        self.assert_fails(self.code('toXlsx([{a: repeat("x", 40000)}])'),
                          "row 1, column `a`")

    @unittest.skipUnless(shell.RELEASE, "takes too long")
    @shell.long_case
    def test_200000_rows(self):
        self.assert_prints(
            'rows = [{n: n, x: n / 8, s: "r\\(n)", d: time.date(2000, 1, 1) '
            "+ n} for n in 0..200000]; xlsx(toXlsx(rows)) == rows", "True")

    def test_cut_and_hostile(self):
        cell = '<c r="{}"><v>1</v></c>'.format
        for text in [
                '<!DOCTYPE a [<!ENTITY b "c">]><a>&b;</a>', "<a><b>",
                sheet(cell("A0")), sheet(cell("ZZZZZZZ1")),
                sheet(cell("A1") + cell("XFD1048576")),
                sheet('<c r="A1" t="s"><v>7</v></c>'),
                sheet(" " * (80 << 20))]:
            with self.subTest(text[:70]):
                self.book(text)
                self.assert_fails(self.code(READ), "BadData: xlsx")
        self.book()
        for size in (900, 10, 0):
            os.truncate(self.path("a.xlsx"), size)
            self.assert_fails(self.code(READ), "BadData: xlsx")


class Sql(shell.ShellTest):
    def test_values_come_back_and_texts_stay_texts(self):
        self.assert_prints(ROWS + 'sql(rows, "select * from rows") == rows',
                           "True")
        self.assert_prints("""sql([{a: 1}], "select ?", ["'; --"])""", "'; --")

    def test_times_are_compared_by_their_instants(self):
        self.write("a.csv", "n,at\n1,2026-10-25T02:40:00+02:00\n"
                   "2,2026-10-25T00:40:00.5Z\n3,2026-10-25T02:10:00+01:00\n"
                   "4,2026-10-25T01:10:00Z\n")
        for query, expected in [
                ("select n from rows order by at, n", "1 2 3 4"),
                ("select n from rows group by n order by max(at) collate "
                 "instant, n", "1 2 3 4"),
                ("select n from rows group by n order by max(at), n",
                 "1 2 3 4"),
                ("select at from rows where n = 2", "2026-10-25T00:40:00.5Z"),
                ("select count(distinct at) from rows", "3"),
                ("select count(*) from rows group by at", "1 1 2"),
                ("select count(*) from rows a join rows b using (at)", "6"),
                ("select n from rows where at = '2026-10-25 01:10'", "3 4"),
                ("select min(at) from rows", "2026-10-25T02:40:00+02:00")]:
            with self.subTest(query):
                done = self.code(
                    f'files("a.csv") | csv | typed | sql("{query}")')
                self.assertEqual(done.text.split(), expected.split())
                self.assertEqual(done.complaint, "")

    def test_values_keep_their_types(self):
        self.assert_prints(
            "rows = [{d: 90min, day: time.date(2026, 1, 5), id: 1, ID: 2}]\n"
            'last = sql(rows, "select max(day) as day from rows")[0].day\n'
            'print(sql(rows, "select * from rows") == rows, last + 1)',
            "True 2026-01-06")

    def test_cells_are_found_as_they_were_spelt(self):
        self.assert_prints(
            r'a = csv("zip,paid,day\n02139,true,1.10.2025\n10001,false,'
            r"""30.9.2025") | typed; b = [{zip: 10001}]
for where in ["paid", "paid = 'true'", "day > '30.9.2025'", "zip = 10001",
              "zip in (select zip from b)"]:
  print(len({a, b} | sql("select * from a where " + raw(where))))""",
            "1\n1\n1\n1\n1")

    def test_localtime_is_that_of_the_session(self):
        code = ("""sql([{n: 1}], "select time('2024-07-01', 'localtime')")""")
        self.assert_prints(code, "02:00:00", TZ="Europe/Berlin")
        done = self.code(f"sandbox({{print}}).run(() => {code})",
                         TZ="Asia/Tokyo")
        self.assertIn("is UTC", done.complaint)

    def database(self, script):
        with contextlib.closing(sqlite3.connect(self.path("a b?.db"))) as db:
            db.executescript(script)
        return lambda query: self.code(
            f'host.sql("a b?.db", {json.dumps(query)})')

    def test_a_schema_may_use_json_and_double_quotes(self):
        query = self.database(
            """create table t(body, "unit price");
            create index i on t(json_extract(body, '$.k'));
            create view v as select "word" as w from t;
            insert into t values ('{"k": "a"}', 3)""")
        self.assertEqual(query("select w from v").text, "word\n")
        done = query("""select "unit price" from t where body->>'k' = "a" """)
        self.assertEqual(done.text, "3\n")
        self.assertIn("write 'a'", done.complaint)
        self.assert_fails(query('select sum("unit prize") from t'),
                          "no such column: unit prize")

    def test_a_database_in_wal_mode_is_left_as_it_was(self):
        query = self.database("pragma journal_mode = wal; create table t(n);"
                              "insert into t values (1)")
        self.assertEqual(query("select sum(n) from t").text, "1\n")
        self.assertEqual([name for name in os.listdir(self.folder)
                          if ".db" in name], ["a b?.db"])
        with contextlib.closing(sqlite3.connect(self.path("a b?.db"))) as db:
            db.executescript("insert into t values (2)")
            self.assertEqual(query("select sum(n) from t").text, "3\n")

    def test_sums_are_those_of_sumby(self):
        self.assert_prints(
            r'o = csv("k,n\na,1\nb,\na,2.5\nb,4"); c = [{k: "a"}, {k: "b"}]; '
            '({o, c} | sql("select k, sum(n) s from o join c using (k) '
            'group by k") | sumBy(.k, .s)) == sumBy(o, .k, .n)', "True")

    def test_a_file_is_only_read_and_only_where_granted(self):
        with contextlib.closing(sqlite3.connect(self.path("a.db"))) as db:
            db.executescript("create table t(n); insert into t values (7)")
        query = 'host.sql("a.db", "select n from t where n = ?", [7])'
        self.assert_prints(f"sandbox({{host: host.readonly()}})"
                           f".run(() => {query})", "7")
        self.assert_fails(self.code('sandbox({host: host.only("/none/**")})'
                                    f".run(() => {query})"), "Denied")
        self.assert_fails(self.code('host.sql("b.db", "")'), "NotFound")
        for text in ("attach 'a.db' as b", "vacuum into 'b.db'", "select ?",
                     "delete from t", "select 1; select 2", "select m from t"):
            for code in (f'host.sql("a.db", "{text}")', "sandbox({}).run(() "
                         f'=> sql({{t: [{{n: 1}}]}}, "{text}"))'):
                self.assert_fails(self.code(code), "BadData: sql")
        self.assertFalse(os.path.exists(self.path("b.db")))

    def test_control_c_ends_a_query(self):
        process = self.start(
            "-c", 'print(1); sql([{a: 1}], "with t(n) as (select 1 union all '
            'select n from t) select count(*) from t")')
        process.stdout.readline()
        shell.let_time_pass(0.3)
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(60 * shell.PATIENCE), 130)


class Duck(shell.ShellTest):
    def test_says_how_to_install_it(self):
        jail.require()
        self.assert_fails(self.code('duck.query("select 1")', M31_DUCKDB="/"),
                          "npm install --prefix")

    def test_says_why_a_library_does_not_load(self):
        jail.require()
        path = self.write("broken.so", "x")
        self.assert_fails(self.code('duck.query("select 1")', M31_DUCKDB=path),
                          "broken.so cannot be loaded", "file too short")

    def test_a_module_of_that_name_comes_first(self):
        self.write("duck.m31", "fn say(): 7")
        self.assert_prints("import duck\nduck.say()", "7")


if __name__ == "__main__":
    unittest.main()
