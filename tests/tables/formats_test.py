#!/usr/bin/python3
"""Workbooks, SQL and Parquet, beside other programs' readers and writers."""
import contextlib
import datetime
import os
import signal
import sqlite3
import sys
import unittest
import zipfile

import openpyxl

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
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
    def book(self, first=EXCEL["xl/b.xml"]):
        with zipfile.ZipFile(self.path("a.xlsx"), "w", 8) as archive:
            for name, text in {**EXCEL, "xl/b.xml": first}.items():
                archive.writestr(name, text)

    def test_of_libreoffice(self):
        os.symlink(HERE + "/libreoffice.xlsx", self.path("a.xlsx"))
        self.assert_prints(READ + " | toCsv", "region,day,amount,twice\n"
                           "Zürich,2026-01-31,2.5,5\nZürich,2026-02-01,,0")
        self.assert_prints(READ + '("Times") | print',
                           "[{at: 2026-01-31T12:30:15Z, done: True}]")

    def test_of_excel(self):
        self.book()
        self.assert_prints(READ + " | toCsv", "ab,ab2,2026\n"
                           "1904-01-02,,3\n1904-01-02,12h,#N/A")
        self.assert_prints(READ + '("Two") | print', "[{n: True}]")
        self.assert_fails(self.code(READ + '("two")'), "there are One, Two")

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
        self.assert_fails(self.code('duck.query("select 1")', M31_DUCKDB="/"),
                          "npm install --prefix")

    def test_a_module_of_that_name_comes_first(self):
        self.write("duck.m31", "fn say(): 7")
        self.assert_prints("import duck\nduck.say()", "7")


if __name__ == "__main__":
    unittest.main()
