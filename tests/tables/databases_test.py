#!/usr/bin/python3
"""The module `db` over SQLite. `AnyDatabase` has the tests that
database_servers_test.py repeats with PostgreSQL and MariaDB. The answers are
checked with each system's own client."""
import contextlib
import json
import os
import pathlib
import signal
import sqlite3
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).parents[1] / "constellation"))
import agents  # noqa: E402
import durable  # noqa: E402
import kernel_client  # noqa: E402
import seeds  # noqa: E402
import shell  # noqa: E402

TYPED = r"""rows = [
  {id: 1, text: "", big: Int.MIN, real: 0.1 + 0.2, yes: True, raw: b"\x00\xff",
   day: time.Date(2024, 2, 29), span: 90min + 1us,
   at: time.parse("2024-03-01T10:30:00.123456+02:00"), ids: [1, 2],
   tree: {a: [1.5, None], b: "x"}},
  {id: 2, text: None, big: None, real: None, yes: None, raw: None, day: None,
   span: None, at: None, ids: None, tree: None}]
"""
AWKWARD = ["it's", 'a "b"', "back\\slash\\", "\\N", "NULL", "", " a ", "%s ?",
           "$1 $$", "a\tb\nc\r", "'; drop table t; --", "/* é😀", "007", "1e5",
           "2024-01-01", "{a,b}", "\\'", "`x` [y]", "# z"]
NUMBERS = "(0..{}) | map(n => {{n, text: \"row \\(n)\"}})"


def helpers_of(process):
    return [pid for each in (process.pid, *agents.children_of(process.pid))
            for pid in agents.children_named(each, "m31-db")]


class AnyDatabase:
    """A subclass sets `address`, and has `sql`, which returns rows of text."""

    def run_code(self, code, *options):
        return self.run_shell(*options, "-c", self.program(code))

    def program(self, code):
        return f'shop = "{self.address}"\n{code}'

    def printed(self, code, *options):
        return self.assert_ok(self.run_code(code, *options)).text.strip()

    def value(self, code):
        return json.loads(self.printed(f"print(toJson({code}))"))

    def assert_raises(self, code, *said):
        self.assert_fails(self.run_code(code), *said)

    def count(self, table="t"):
        return int(self.sql(f'select count(*) from "{table}"')[0][0])

    def test_the_values_of_a_program_make_a_round_trip(self):
        printed = self.printed(TYPED + """rows | db.save(shop, "t")
for row in db.table(shop, "t") | sortBy(.id): print(row)""").splitlines()
        self.assertEqual(printed, [
            '{id: 1, text: "", big: -9223372036854775808, '
            'real: 0.30000000000000004, yes: True, raw: b"\\x00\\xff", '
            'day: 2024-02-29, span: 1h 30min 1us, '
            'at: 2024-03-01T08:30:00.123456Z, ids: [1, 2], '
            'tree: ["a": [1.5, None], "b": "x"]}',
            "{id: 2, text: None, big: None, real: None, yes: None, raw: None, "
            "day: None, span: None, at: None, ids: None, tree: None}"])
        self.assertEqual(self.sql("select id from t where text is null"),
                         [("2",)])

    def test_decimals_of_a_file_keep_their_digits(self):
        self.write("in.csv", "id,price\n1,0.10\n2,12345678901234567890.12\n")
        self.assertEqual(
            self.printed("""files("in.csv") | csv | db.save(shop, "t")
db.query(shop, "select * from t order by id")""", "--csv"),
            "id,price\n1,0.10\n2,12345678901234567890.12")

    def test_values_stay_text(self):
        rng = seeds.generator("awkward")
        texts = AWKWARD + ["".join(rng.choices(AWKWARD, k=3))
                           for _ in range(9)]
        self.write("texts.json", json.dumps(texts))
        saved, echoed, quoted, found = self.value(r"""(
  texts: List[String] = json(host.read("texts.json"));
  [{n, text} for n, text in enumerate(texts)] | db.save(shop, "t");
  (db.table(shop, "t") | sortBy(.n) | map(.text) | list,
   [first(db.query(shop, "values (\(text))") | map(r => values(r)[0]))
    for text in take(texts, 19)],
   [first(db.query(shop, "select '<\(text)>' as v") | map(.v))
    for text in take(texts, 19)],
   db.query(shop, "select n from t where text in (\(texts))") | count))""")
        self.assertEqual(saved, texts)
        self.assertEqual(echoed, AWKWARD)
        self.assertEqual(quoted, [f"<{each}>" for each in AWKWARD])
        self.assertEqual(found, len(texts))

    def test_names_stay_names(self):
        names = [each for each in AWKWARD
                 if each.strip() == each != "" and each.isascii()]
        table = 'x"; drop table t; --'
        self.sql("create table t (n integer)")
        self.write("in.json", json.dumps([table, [dict.fromkeys(names, 1)]]))
        self.assertEqual(self.value("""(
  given = json(host.read("in.json")); name: String = given[0];
  rows: List[Any] = given[1]; rows | db.save(shop, name);
  db.table(shop, name) | list)"""), [dict.fromkeys(names, 1)])
        self.assertEqual(self.count(), 0)

    def test_an_empty_list_matches_nothing(self):
        self.sql("create table t (n integer); insert into t values (1), (2)")
        self.assertEqual(self.value(r"""(none: List[Int] = [];
  (db.query(shop, "select * from t where n in (\(none))") | count,
   db.query(shop, "select * from t where n not in (\(none))") | count))"""),
                         [0, 2])

    def test_each_mode_of_a_save(self):
        def after(rows, options):
            self.printed(f'{rows} | db.save(shop, "t", {options})')
            saved = self.sql("select * from t order by 1")
            return " ".join(map("".join, saved))
        self.assertEqual(after('[{id: 1, v: "a"}]', 'key: "id"'), "1a")
        self.assert_raises('[{id: 2, v: "b"}] | db.save(shop, "t")',
                           "already exists", '"replace"')
        self.assertEqual(after('[{v: "b", id: 2}]', 'mode: "append"'), "1a 2b")
        self.assertEqual(
            after('[{id: 2, v: "c"}, {id: 3, v: "d"}, {id: 3, v: "e"}]',
                  'mode: "upsert"'), "1a 2c 3e")
        self.assertEqual(after('[{id: 7, v: "z"}]', 'mode: "replace"'), "7z")
        self.assertEqual(
            after('db.table(shop, "t") | map(r => {...r, id: r.id + 1})',
                  'mode: "replace"'), "8z")
        self.assert_raises(
            '[{id: 9, v: "y"}, {id: 8, v: "x"}] | '
            'db.save(shop, "t", mode: "append")', "ValueError")
        self.assertEqual(self.count(), 1)

    def test_a_failing_source_leaves_the_old_table(self):
        self.printed('[{n: 1}] | db.save(shop, "t")')
        for table, mode in ("t", "replace"), ("new", "create"):
            self.assert_raises(
                "(0..200000) | map(n => {n: n // (199999 - n)}) | "
                f'db.save(shop, "{table}", mode: "{mode}")', "DivideByZero")
        self.assertEqual(self.count(), 1)
        self.assertEqual(self.value("db.columns(shop) | map(.table)"), ["t"])

    def test_a_killed_save_leaves_the_old_table_or_the_new_one(self):
        rng, rows = seeds.generator("kills"), 100_000
        code = (NUMBERS.format(rows) +
                ' | db.save(shop, "t", mode: "replace")')
        for number in signal.SIGKILL, signal.SIGINT, signal.SIGKILL, 0:
            self.printed(NUMBERS.format(3) +
                         ' | db.save(shop, "t", mode: "replace")')
            process = self.start("-c", self.program(code))
            shell.let_time_pass(rng.uniform(0.05, 0.4))
            victims = helpers_of(process) + [process.pid] * bool(number)
            for pid in victims:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, number or signal.SIGKILL)
            process.communicate()
            durable.await_end(victims)
            self.assertIn(self.count(),
                          (rows,) if process.returncode == 0 else (3, rows))

    def test_a_helper_that_dies_during_a_read_is_an_error(self):
        self.printed(NUMBERS.format(400_000) + ' | db.save(shop, "t")')
        process = self.start("-c", self.program(
            'for row in db.table(shop, "t"): print(row)'))
        process.stdout.readline()
        os.kill(helpers_of(process)[0], signal.SIGKILL)
        _, said = process.communicate()
        self.assertEqual(process.returncode, 1, said)

    def test_a_query_changes_nothing(self):
        self.sql("create table t (n integer); insert into t values (1)")
        for statement in "delete from t", "drop table t":
            self.assert_raises(f'db.query(shop, "{statement}") | count',
                               "only reads")
        self.assert_raises('db.query(shop, "select 1; delete from t") | count',
                           "ValueError")
        self.assertEqual(self.count(), 1)
        self.printed(r'db.run(shop, "delete from t where n = \(1)")')
        self.assertEqual(self.count(), 0)

    def test_mistakes_say_what_to_do(self):
        self.sql("create table t (n integer)")
        for code, *said in [
            ('db.table(shop, "tt") | count', "NotFound", "db.columns"),
            ('db.query(shop, "select nosuch from t") | count', "nosuch"),
            ('db.query(shop, "selec 1") | count', "ValueError", "syntax"),
            ('[{m: 1}] | db.save(shop, "t", mode: "append")', "no column `m`"),
            ('[{n: 1.5}] | db.save(shop, "t", mode: "append")', "`round`"),
            ('[{n: 1}] | db.save(shop, "t", mode: "upsert")', "primary key"),
            ('db.table("shop.db", "t") | count', "sqlite:PATH"),
        ]:
            with self.subTest(code):
                self.assert_raises(code, *said)

    def test_a_sandbox_needs_db_and_keeps_to_its_addresses(self):
        self.sql("create table t (n integer); insert into t values (1)")
        read = 'fn read(at: String): db.table(at, "t") | count\n'
        self.assert_refused(
            self.run_code(read + "sandbox({host, http}).run(read, [shop])"),
            "uses `db`")
        only = read + "box = sandbox({db: db.only(shop)})\n"
        self.assertEqual(self.printed(only + "box.run(read, [shop])"), "1")
        for other in 'shop + "2"', '"sqlite:other.db"', '"sqlite::memory:"':
            self.assert_raises(only + f"box.run(read, [{other}])", "Denied")

    def test_rows_feed_a_flow_on_agents(self):
        self.start_agent()
        self.write("in.csv", "n,x\n" + "".join(
            f"{i % 5},{i}\n" for i in range(50_000)))
        self.printed(NUMBERS.format(5) + ' | db.save(shop, "t")')
        self.printed("""files("in.csv") | csv | joinBy(db.table(shop, "t"), .n)
  | sumBy(.text, .x) | db.save(shop, "totals")""",
                     "--connect", "local", "--place", "agents")
        self.assertEqual(
            self.sql("select * from totals order by 1"),
            [(f"row {n}", str(sum(range(n, 50_000, 5)))) for n in range(5)])

    def test_a_durable_session_does_not_repeat_a_save(self):
        self.start_agent()
        self.sql("create table t (n integer)")
        gate = durable.Gate(self.path("gate"))
        process = self.start(*self.arguments(self.program("""
try: files("gate") | lines | map(n => {n: 1}) | db.save(shop, "t", "append")
catch (e: errors.Unknown): print("unknown")""")))
        with gate:
            self.kill_session()
        self.assertEqual((self.finish(process)[0], self.count()),
                         ("unknown\n", 0))


class Sqlite(AnyDatabase, durable.DurableTest):
    def setUp(self):
        super().setUp()
        self.address = "sqlite:" + self.path("shop.db")

    def sql(self, text):
        *changes, last = text.split("; ")
        file = sqlite3.connect(self.path("shop.db"), timeout=60,
                               isolation_level=None)
        with contextlib.closing(file):
            file.executescript(";".join(changes))
            return [tuple(map(str, row)) for row in file.execute(last)]

    def test_a_value_of_another_type_than_its_column_arrives_as_it_is(self):
        self.sql("create table t (n integer, d date); insert into t values "
                 "(1, '2024-01-02'), ('many', 'soon'), (2.5, 7), "
                 "(x'00', null)")
        self.assertEqual(
            self.printed('print(db.table(shop, "t") | list)'),
            '[{n: 1, d: 2024-01-02}, {n: "many", d: "soon"}, {n: 2.5, d: 7}, '
            '{n: b"\\x00", d: None}]')

    def test_a_file_that_is_missing_or_no_database(self):
        count = 'db.table(shop, "t") | count'
        self.assert_raises(count, "NotFound", "path")
        self.assertFalse(os.path.exists(self.path("shop.db")))
        self.write("shop.db", "id,name\n" * 100)
        self.assert_raises(count, "not a database")

    def test_take_ends_an_endless_query(self):
        self.assertEqual(self.value(
            'db.query("sqlite::memory:", "with recursive c(n) as (select 1 '
            'union all select n + 1 from c) select n from c") '
            "| take(2) | map(.n) | list"), [1, 2])

    def test_a_sandbox_cannot_reach_other_files_through_sql(self):
        for statement in ("attach 'other.db' as o", "vacuum into 'other.db'"):
            self.assert_raises("sandbox({db: db.only(shop)}).run(at => "
                               f'db.run(at, "{statement}"), [shop])', "attach")
        self.assertFalse(os.path.exists(self.path("other.db")))
        self.assert_raises('sandbox({db}).run(() => db.run("sqlite:.bashrc", '
                           '"create table t (n)"))', "Denied", ".db")

    def test_a_missing_library_names_its_package(self):
        self.write("libpq.so.5", "")
        self.assert_fails(
            self.code('db.table("postgresql:///shop", "t") | count',
                      LD_LIBRARY_PATH=self.folder), "apt install libpq5")

    def test_a_name_of_the_program_hides_the_capability(self):
        self.write("db.m31", "fn open(): 7\n")
        self.assert_prints("import db\nprint(db.open())", "7")
        self.assert_prints("db = {rows: 3}\nfn f(db): db + 1\n"
                           "print(db.rows, f(1))", "3 2")

    def test_a_notebook_completes_tables_and_columns(self):
        if not os.path.exists(kernel_client.KERNEL):
            self.skipTest("needs the Jupyter kernel")
        self.sql("create table orders (region text, total integer); "
                 "insert into orders values ('north', 5)")
        home = kernel_client.Home()
        self.addCleanup(home.remove)
        kernel = kernel_client.Kernel(home)
        self.addCleanup(kernel.stop)
        self.assertEqual(agents.printed(kernel, self.program(
            'print(db.table(shop, "orders") | sumBy(.total))')), "5\n")
        for text, wanted in [
                ('db.table(shop, "or', "orders"),
                ('db.table(shop, "orders") | map(.re', "region"),
                ('db.query(shop, "select to', "total")]:
            matches = kernel.client.complete(text, reply=True)
            self.assertIn(wanted, "".join(matches["content"]["matches"]))


if __name__ == "__main__":
    unittest.main()
