#!/usr/bin/python3
"""The module `db` over real PostgreSQL and MariaDB servers, whose time zones
and date styles are not the usual ones."""
import pathlib
import signal
import unittest

import database_servers
from databases_test import NUMBERS, AnyDatabase, durable, helpers_of, shell

PASSWORD = database_servers.PASSWORD
EIGHT = 'time.Time(at: 474800h, zone: "UTC")'  # on 1 March 2024


class AnyServer(AnyDatabase):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.kind()
        cls.addClassCleanup(cls.server.stop)

    def setUp(self):
        super().setUp()
        self.server.clear()
        self.sql, self.address = self.server.sql, self.server.address()
        self.environment[self.server.password_variable] = PASSWORD
        self.environment["HOME"] = self.folder

    def forget_password(self):
        del self.environment[self.server.password_variable]

    def use_proxy(self, cuts):
        proxy = database_servers.CuttingProxy(self.server.port, cuts)
        self.addCleanup(proxy.close)
        self.address = self.server.address(proxy.port) + "?sslmode=disable"

    def await_no_connections(self):
        shell.eventually(lambda: not self.server.busy_connections(),
                         "the server has ended the query")

    def test_the_types_of_the_server_arrive_and_can_be_copied(self):
        columns = [f"c{i} {kind}" for i, (kind, _, _) in enumerate(self.types)]
        values = ", ".join(literal for _, literal, _ in self.types)
        self.sql(f"""create table t ({", ".join(columns)});
            create table copy ({", ".join(columns)});
            insert into t values ({values});
            insert into t (c0) values (null)""")
        self.assertEqual(
            self.printed('for row in db.table(shop, "t"):\n'
                         "  for value in values(row): print(show(value))")
            .splitlines(),
            [shown for *_, shown in self.types] + ["None"] * len(self.types))
        self.printed('db.table(shop, "t") | db.save(shop, "copy", "append")')
        self.assertEqual(self.sql("select * from copy"),
                         self.sql("select * from t"))
        self.printed('db.table(shop, "t") | db.save(shop, "new")')
        self.assertEqual(self.count("new"), 2)

    def test_a_cut_connection_is_an_error_and_never_a_shorter_table(self):
        self.printed(NUMBERS.format(50_000) + ' | db.save(shop, "t")')
        for limit in 10, 5000, 100_000, 700_000:
            self.use_proxy(lambda _, size, limit=limit: size > limit)
            self.assert_raises('db.query(shop, "select * from t") | count',
                               "IoError")

    def test_a_connection_that_the_server_ends_is_an_error(self):
        process = self.start("-c", self.program(
            f'for row in db.query(shop, "{self.endless}"): print(row)'))
        process.stdout.readline()
        self.server.end_connection(self.server.busy_connections()[0])
        self.assertIn(b"IoError", process.communicate()[1])

    def test_a_lost_answer_to_the_commit_is_unknown(self):
        self.sql("create table t (n integer)")
        self.use_proxy(lambda sent, _: b"commit" in sent)
        self.assert_raises('[{n: 1}] | db.save(shop, "t", mode: "append")',
                           "Unknown", "may or may not")

    def test_take_ends_the_query_while_the_program_goes_on(self):
        process = self.start("-c", self.program(
            f'print(db.query(shop, "{self.endless}") | take(2) | count)\n'
            "sys.sleep(1h)"))
        self.assertEqual(process.stdout.readline(), b"2\n")
        self.await_no_connections()

    def test_a_signal_ends_a_query_that_has_no_rows_yet(self):
        for number in signal.SIGINT, signal.SIGTERM, signal.SIGKILL:
            process = self.start("-c", self.program(
                f'db.query(shop, "{self.sleeping}") | count'))
            shell.eventually(lambda: self.sql(self.sleepers))
            process.send_signal(number)
            self.await_no_connections()

    def test_tls_is_used_and_verified(self):
        self.address = self.server.address(host="localhost") + "?sslmode="
        check = f'db.query(shop + MODE, "{self.cipher}") | list | show'
        trusted = f'"verify-full&sslrootcert={self.server.certificate}"'
        for mode in '"prefer"', '"require"', trusted:
            self.assertIn("TLS_", self.printed(check.replace("MODE", mode)))
        self.assertNotIn("TLS_",
                         self.printed(check.replace("MODE", '"disable"')))
        self.assert_raises(check.replace("MODE", '"verify-full"'), "certif")

    def test_a_wrong_password_or_address_says_what_to_do(self):
        count = 'db.query(shop, "select 1") | count'
        self.assert_raises(count.replace("shop", 'shop + "2"'), "shop2")
        self.forget_password()
        self.assert_raises(count, "Denied", self.server.password_variable)
        self.address = self.server.address(database_servers.free_port())
        self.assert_raises(count, "IoError", "cannot connect", self.address)

    def test_a_password_is_in_no_argument_message_trace_or_lineage(self):
        self.forget_password()
        self.write("pw", PASSWORD)
        self.write("url", self.address.replace("@", f":{PASSWORD}@"))
        self.sql("create table t (n integer); insert into t values (1)")
        start = ('pw, url = sys.secretFile("pw"), sys.secretFile("url")\n'
                 'plain = host.read("url")\n')
        done = self.run_code(start + """
db.table(shop, "t", password: pw) | fs.save("/a.csv")
db.table(url, "t") | fs.save("/b.csv")
db.table(plain, "t") | fs.save("/c.csv")
for name in ["a", "b", "c"]: print(fs.lineage("/\\(name).csv"))
trace(() => db.table(url, "t") | count)
try: db.table(plain + "2", "t") | count
catch e: print(e.message)
db.table(url, "nosuch") | count""", "--trace=all")
        self.assert_fails(done, "nosuch")
        self.assertIn(self.address, done.text)
        self.assertNotIn(PASSWORD, done.text + done.complaint)
        process = self.start("-c", self.program(
            start + f'db.query(url, "{self.sleeping}") | count'))
        shell.eventually(lambda: self.sql(self.sleepers))
        for file in "cmdline", "environ":
            self.assertNotIn(PASSWORD.encode(), pathlib.Path(
                f"/proc/{helpers_of(process)[0]}/{file}").read_bytes())
        process.terminate()
        self.await_no_connections()

    def test_a_password_is_in_no_checkpoint(self):
        self.forget_password()
        self.start_agent()
        self.write("pw", PASSWORD)
        self.assertEqual(self.output(self.program(
            'pw = sys.secretFile("pw")\n'
            'db.query(shop, "select 1", password: pw) | count')), "1")
        self.kill_session()
        for file in pathlib.Path(self.folder).glob("*/**/*"):
            if file.is_file():
                self.assertNotIn(PASSWORD.encode(), file.read_bytes(), file)

    def test_a_sandbox_that_chooses_its_address_gets_no_credentials(self):
        self.assert_raises(
            'sandbox({db}).run(at => db.query(at, "select 1") | count, '
            "[shop])", "Denied")


needs_servers = unittest.skipUnless(database_servers.IS_UNPACKED,
                                    "needs databases")


@needs_servers
class Postgres(AnyServer, durable.DurableTest):
    kind = database_servers.Postgres
    endless = "select generate_series(1, 1e12) as n"
    sleeping = "select pg_sleep(3600)"
    sleepers = "select 1 from pg_stat_activity where wait_event = 'PgSleep'"
    cipher = "select cipher from pg_stat_ssl where pid = pg_backend_pid()"
    types = [
        ("text", "''", '""'),
        ("varchar(9)", "E'a\\tb\\\\N'", r'"a\tb\\N"'),
        ("bool", "false", "False"),
        ("smallint", "-32768", "-32768"),
        ("bigint", "9223372036854775807", "9223372036854775807"),
        ("numeric(10, 2)", "-0.10", "-0.10"),
        ("numeric", "1234567890123456789012345678901234567890.123",
         "1234567890123456789012345678901234567890.123"),
        ("numeric", "'NaN'", "Float.nan"),
        ("float8", "1e-300", "1e-300"),
        ("float8", "'-infinity'", "-Float.inf"),
        ("date", "'0001-01-01'", "time.Date(year: 1, month: 1, day: 1)"),
        ("timestamp", "'9999-12-31 23:59:59.999999'",
         '"9999-12-31T23:59:59.999999"'),
        ("timestamptz", "'2024-03-01 10:00+02'", EIGHT),
        ("time", "'10:30:00.5'", "37800500ms"),
        ("interval", "'-22 hours'", "-22h"),
        ("interval", "'1 month'", '"1 mon"'),
        ("bytea", "'\\x00ff'", r'b"\x00\xff"'),
        ("jsonb", """'{"a": [1, null]}'""", '["a": [1, None]]'),
        ("jsonb", "'[12345678901234567890]'", '"[12345678901234567890]"'),
        ("int[]", "'{{1,2},{null,4}}'", "[[1, 2], [None, 4]]"),
        ("text[]", r"""'{"a,b","NULL",NULL,"\"\\"}'""",
         r'["a,b", "NULL", None, "\"\\"]'),
        ("uuid", "'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'",
         '"a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"'),
        ("int4range", "'[1,5)'", '"[1,5)"')]

    def test_replacing_refuses_to_delete_the_rows_of_another_table(self):
        self.sql("""create table t (n int primary key);
            insert into t values (1);
            create table u (n int references t on delete cascade);
            insert into u values (1)""")
        self.assert_raises('[{n: 1}] | db.save(shop, "t", mode: "replace")',
                           "would also change `u`")
        self.assertEqual(self.count("u"), 1)


@needs_servers
class Mariadb(AnyServer, durable.DurableTest):
    kind = database_servers.Mariadb
    endless = "select seq from seq_1_to_1000000000000"
    sleeping = "select sleep(3600)"
    sleepers = ("select 1 from information_schema.processlist "
                "where state = 'User sleep'")
    cipher = "show status like 'Ssl_cipher'"
    types = [
        ("text", "''", '""'),
        ("varchar(9)", "'é😀\\0'", '"é😀\\x00"'),
        ("bool", "false", "False"),
        ("bigint unsigned", "18446744073709551615", '"18446744073709551615"'),
        ("int unsigned", "4294967295", "4294967295"),
        ("decimal(65, 3)", "-1234567890123456789012345678901234567890.120",
         "-1234567890123456789012345678901234567890.12"),
        ("double", "1e-300", "1e-300"),
        ("date", "'0000-00-00'", '"0000-00-00"'),
        ("datetime", "'0000-00-00 00:00:00'", '"0000-00-00 00:00:00"'),
        ("datetime(6)", "'9999-12-31 23:59:59.999999'",
         '"9999-12-31T23:59:59.999999"'),
        ("timestamp null", "'2024-03-01 13:45:00'", EIGHT),
        ("time", "'-100:30:00'", "-6030min"),
        ("year", "2024", "2024"),
        ("bit(9)", "b'100000001'", "257"),
        ("blob", "x'00ff'", r'b"\x00\xff"'),
        ("json", """'{"a":[1,null]}'""", '["a": [1, None]]'),
        ("enum('a', 'b')", "'b'", '"b"'),
        ("set('a', 'b')", "'a,b'", '"a,b"')]

    def test_a_table_without_transactions_is_refused(self):
        self.sql("create table t (n integer) engine MyISAM")
        self.assert_raises('[{n: 1}] | db.save(shop, "t", mode: "append")',
                           "no transactions")

    def test_the_server_gets_no_local_file(self):
        self.sql("create table t (line text)")
        self.write("private.txt", "private\n")
        self.assert_raises("db.run(shop, \"load data local infile "
                           "'private.txt' into table t\")", "local")
        self.assertEqual(self.count(), 0)


if __name__ == "__main__":
    unittest.main()
