#!/usr/bin/python3
"""Delta tables with deletion vectors and with column mapping."""
import json
import unittest

from delta_tables import Table, inline_vector, removal, struct, z85
from delta_test import DeltaTest, seeds, shell
from flow_agents import FlowAgentTest, bytes_that_agents

FIELDS = {"n": "long", "s": "string", "k": "long"}
BLOCK = 1 << 16  # A container of a Roaring bitmap covers this many rows.
SIZES = [4 * BLOCK + 100, 30_000, 3000, 50, 20]


def rows_from(first, count):
    return (f"select n, 's' || n % 10 s "
            f"from range({first}, {first + count}) t(n)")


def with_vectors(test, name):
    """Returns a table with each kind of vector and of container. Its `kept`
    lists the column `n` of the remaining rows."""
    chance = seeds.generator("deletion vectors")
    table = Table(test, name, FIELDS, ["k"])
    # The containers are an array, a bitmap, runs, a full run and an array.
    mixed = {0, BLOCK - 1, *chance.sample(range(BLOCK), 300),
             *chance.sample(range(BLOCK, 2 * BLOCK), 40_000),
             *range(2 * BLOCK + 5, 2 * BLOCK + 30_000),
             *range(3 * BLOCK - 70, 4 * BLOCK), SIZES[0] - 1}
    files = [(mixed, table.stored_vector),
             (range(1, SIZES[1], 3), table.stored_vector),
             (range(10, 2000), lambda rows: table.stored_vector(rows, "ab")),
             ([0, 7, 49], inline_vector), ([], list)]
    table.kept, actions = [], []
    for k, (deleted, store) in enumerate(files):
        first = sum(SIZES[:k])
        actions.append(table.add(f"k={k}/a", rows_from(first, SIZES[k]),
                                 store(deleted), {"k": str(k)}))
        table.kept += [first + row for row in range(SIZES[k])
                       if row not in deleted]
    table.commit(*actions)
    return table


def with_mapping(test, mode):
    """Returns a table whose columns were renamed, swapped, dropped and added
    after its first file was written. It has the rows of MAPPED_ROWS."""
    def fields(key, a, b, x, extra, nested):
        return {"n": ("long", 1, "col-1"), key: ("string", 2, "city"),
                a: ("long", 3, "a"), b: ("long", 4, "b"),
                "p": (struct({x: ("long", 6, "col-6"), **nested}), 5, "col-5"),
                "ps": ({"type": "array", "containsNull": True, "elementType":
                        struct({x: ("long", 9, "col-9")})}, 8, "col-8"),
                **extra}

    def add(n, city, extra, nested):
        return table.add(
            f"city={city}/a",
            f'select {n}::long "col-1", {n}0::long a, {n}00::long b, '
            f"{{'col-6': {n}1::long, 'col-{nested}': 'inner'}} \"col-5\", "
            f"[{{'col-9': {n}2::long}}] \"col-8\", 'outer' \"col-{extra}\"",
            keys={"city": city},
            ids=f"{{'col-1': 1, a: 3, b: 4, 'col-{extra}': {extra}, 'col-5': "
            f"{{__duckdb_field_id: 5, 'col-6': 6, 'col-{nested}': {nested}}}, "
            "'col-8': {__duckdb_field_id: 8, element: {'col-9': 9}}}")
    table = Table(test, mode, fields(
        "city", "a", "b", "x", {"note": ("string", 10, "col-10")},
        {"y": ("string", 7, "col-7")}), ["city"], mode)
    table.commit(add(1, "Rome", 10, 7))
    table.commit(table.schema(fields(
        "town", "b", "a", "x 2", {"note": ("string", 11, "col-11")},
        {"y": ("string", 12, "col-12")}), ["town"]))
    table.commit(add(2, "Oslo", 11, 12))
    return table


MAPPED_ROWS = [
    {"n": 1, "town": "Rome", "b": 10, "a": 100, "p": {"x 2": 11, "y": None},
     "ps": [{"x 2": 12}], "note": None},
    {"n": 2, "town": "Oslo", "b": 20, "a": 200, "p": {"x 2": 21, "y": "inner"},
     "ps": [{"x 2": 22}], "note": "outer"}]


class DeletionVectors(DeltaTest, FlowAgentTest):
    def questions(self, kept):
        """Maps the end of each flow to its result."""
        second = range(SIZES[0], SIZES[0] + SIZES[1])
        return {
            "count": len(kept), "sumBy(.n)": sum(kept),
            "count(r => r.k == 1)": sum(n in second for n in kept),
            'filter(r => r.s == "s3") | sumBy(.n)':
            sum(n for n in kept if n % 10 == 3),
            "filter(r => 100000 <= r.n < 170000) | count":
            sum(100_000 <= n < 170_000 for n in kept),
            "filter(r => r.n == 0) | count": 0,
            "map(.n) | take(70000) | last": kept[69_999]}

    def check(self, source, kept, *arguments, **options):
        questions = self.questions(kept)
        done = self.assert_ok(self.run_shell(*arguments, "-c", "\n".join(
            f"print({source} | parquet | {end})" for end in questions),
            **options))
        self.assertEqual(dict(zip(questions, map(int, done.text.split()))),
                         questions, (source, arguments, options))
        return done.complaint

    def small_table(self):
        table = Table(self, "t", {"n": "long"})
        self.first = table.add("a", "from range(6) t(n)")
        table.commit(self.first)
        return table

    def assert_rows(self, numbers):
        self.assert_prints('print(files("t") | parquet | count)\n'
                           'files("t") | parquet | map(.n) | list | show',
                           f"{len(numbers)}\n{numbers}")

    def test_the_encoder_matches_the_example_of_z85(self):
        self.assertEqual(z85(bytes.fromhex("864FD26FB559F75B")), "HelloWorld")

    def test_exactly_the_deleted_rows_are_left_out(self):
        kept = with_vectors(self, "t").kept
        done = self.assert_ok(self.code('files("t") | parquet | map(.n)',
                                        M31_DUCKDB="/none.so"))
        self.assertTrue(list(map(int, done.text.split())) == kept)
        self.assertEqual(done.complaint, "")
        for cores, split, typed in [("1", "0", "off"), ("1", "0", "on"),
                                    ("2", "9000", "on"), ("4", "70000", "on")]:
            self.check('files("t")', kept, "--processors", cores,
                       M31_SPLIT_BYTES=split, M31_TYPED=typed)

    def test_from_a_checkpoint_in_each_kind_of_source(self):
        table = with_vectors(self, "t")
        table.checkpoint()
        for source in self.sources("t") + self.sources("t", "/*/*.parquet"):
            self.assertEqual(self.check(source, table.kept), "")

    def test_agents_leave_them_out(self):
        kept = with_vectors(self, "t").kept
        self.local("a", M31_DUCKDB="/none.so")
        far = self.without_login("far")
        runs = [(source, "local") for source in self.sources("t")]
        for source, connect in [*runs, ('files("t")', far.address)]:
            trace = self.check(source, kept, "--connect", connect,
                               "--place=agents", "--trace=nodes",
                               M31_SPLIT_BYTES="100000")
            self.assertGreater(bytes_that_agents("read|decoded", trace), 0,
                               (source, trace))

    def test_a_later_commit_replaces_a_vector(self):
        table, before = self.small_table(), None
        for step, deleted in enumerate([[1], [1, 4], [0], range(6), []]):
            vector = (table.stored_vector(deleted) if step % 2 else deleted)
            after = table.add("a", deleted=vector)
            actions = [removal(before or self.first), after]
            table.commit(*actions[::-1 if step % 2 else 1])
            self.assert_rows([n for n in range(6) if n not in deleted])
            if step == 1:
                table.checkpoint()
                self.assert_rows([0, 2, 3, 5])
            before = after

    def test_an_error_names_its_row_in_the_file(self):
        table = self.small_table()
        table.commit(removal(self.first), table.add("a", deleted=[0, 2]))
        flow = 'files("t") | parquet | sumBy(r => 12 // (r.n - %d))'
        self.assert_prints(flow % 2, "10")
        self.assert_fails(self.code(flow % 4), "a.parquet, row 5")

    def test_a_vector_that_cannot_be_read_is_an_error(self):
        table = self.small_table()
        stored, inline = table.stored_vector([1, 3]), inline_vector([1, 3])
        path = table.vector_file()
        sound = path.read_bytes()
        flow = 'files("t") | parquet | '

        def assert_refused(vector, said):
            table.log(2).write_text(json.dumps(table.add("a", None, vector)))
            for end in "count", "sumBy(.n)":
                self.assert_fails(self.code(flow + end), said)
        for vector, said in [
                (stored | {"storageType": "p", "pathOrInlineDv":
                           path.as_uri()}, "absolute paths"),
                (stored | {"pathOrInlineDv": "../t" +
                           stored["pathOrInlineDv"]}, "absolute paths"),
                (stored | {"sizeInBytes": 9}, "size"),
                (stored | {"offset": 999}, "cannot read"),
                (stored | {"cardinality": 3}, "deletion vector"),
                (inline | {"sizeInBytes": 999}, "cannot read"),
                (inline | {"pathOrInlineDv": "~" * 45}, "Z85"),
                (inline | {"pathOrInlineDv": "0" * 45}, "deletion vector")]:
            with self.subTest(vector):
                assert_refused(vector, said)
        # This changes the last deleted row from 3 to 4.
        path.write_bytes(sound[:-6] + b"\4" + sound[-5:])
        assert_refused(stored, "checksum")
        path.write_bytes(sound[:-5])
        assert_refused(stored, "cannot read")
        path.unlink()
        assert_refused(stored, path.name)

    def test_a_damaged_vector_never_crashes(self):
        table, chance = self.small_table(), seeds.generator("damaged vectors")
        sound = inline_vector([1, *range(BLOCK, BLOCK + 99), 9 * BLOCK])
        for _ in shell.one_in(5, range(40)):
            text = list(sound["pathOrInlineDv"])
            text[chance.randrange(len(text))] = chance.choice("01az#")
            table.log(2).write_text(json.dumps(table.add(
                "a", None, sound | {"pathOrInlineDv": "".join(text)})))
            done = self.code('files("t") | parquet | sumBy(.n)')
            self.assert_clean(done)
            self.assertIn(done.status, (0, 1))

    def test_a_sandbox_has_to_grant_the_file_of_vectors(self):
        table = self.small_table()

        def read(*patterns):
            granted = json.dumps([self.path(each) for each in patterns])
            return self.code(
                f"sandbox({{host: host.only({granted})}}).run(() => "
                f'files("{table.root}/*.parquet") | parquet | sumBy(.n))',
                M31_DUCKDB="/none.so")
        narrow = "t/*.parquet", "t/_delta_log/**"
        self.assertEqual(self.assert_ok(read(*narrow)).text, "15\n")
        table.commit(removal(self.first),
                     table.add("a", deleted=table.stored_vector([5])))
        self.assertEqual(self.assert_ok(read("**")).text, "10\n")
        self.assert_fails(read(*narrow), "does not grant")

    def test_the_files_are_not_imported_without_their_log(self):
        table = self.small_table()
        table.commit(removal(self.first), table.add("a", deleted=[5]))
        self.assert_fails(self.code('fs.import(files("t"))'),
                          "without its log")
        self.assert_prints('_ = fs.import(files("t/**"))\n'
                           'fs.files("/t") | parquet | sumBy(.n)', "10")


class ColumnMapping(DeltaTest, FlowAgentTest):
    def read(self, source, stages="", **options):
        return json.loads(self.assert_ok(self.code(
            f"{source} | parquet {stages} | sortBy(.n) | toJson",
            **options)).text)

    def test_columns_have_the_names_of_the_last_schema(self):
        for mode in "name", "id":
            table = with_mapping(self, mode)
            for source in self.sources(mode):
                self.assertEqual(self.read(source), MAPPED_ROWS, source)
            table.checkpoint()
            rows = self.read(f'files("{mode}")', M31_DUCKDB="/none.so")
            self.assertEqual(rows, MAPPED_ROWS)
            self.assertEqual(list(rows[0]), list(MAPPED_ROWS[0]))

    def test_filters_use_those_names(self):
        for mode in "name", "id":
            with_mapping(self, mode)
            for test, n in [("r.a == 100", 1), ("r.b > 10", 2),
                            ('r.town == "Rome"', 1), ('r.note == "outer"', 2),
                            ("r.note == None", 1), ('r.p["x 2"] == 21', 2)]:
                self.assertEqual(
                    self.read(f'files("{mode}")', f"| filter(r => {test})"),
                    [MAPPED_ROWS[n - 1]], test)
            self.assert_fails(self.code(
                f'files("{mode}") | parquet | map(.city) | list'), "city")

    def test_only_the_mode_decides_between_names_and_ids(self):
        fields = {"n": ("long", 1, "x"), "m": ("long", 2, "y")}
        for mode, row in ("name", {"n": 5, "m": 6}), ("id", {"n": 6, "m": 5}):
            table = Table(self, mode, fields, mapping=mode)
            table.commit(table.add("a", "select 5::long x, 6::long y",
                                   ids="{x: 2, y: 1}"))
            self.assertEqual(self.read(f'files("{mode}")',
                                       f"| filter(r => r.n == {row['n']})"),
                             [row])

    def test_agents_map_columns_and_leave_out_deleted_rows(self):
        self.local("a", M31_DUCKDB="/none.so")
        for mode in "name", "id":
            table = Table(self, mode, {"n": ("long", 1, "m"),
                                       "m": ("long", 2, "n")}, mapping=mode)
            table.commit(table.add(
                "a", "select i m, i % 2 n from range(100000) t(i)",
                range(0, 100_000, 5), ids="{m: 1, n: 2}"))
            for source in self.sources(mode):
                done = self.assert_ok(self.on_agents(
                    source + " | parquet | filter(r => r.m == 1) | sumBy(.n)",
                    M31_SPLIT_BYTES="50000"))
                self.assertEqual(int(done.text), sum(
                    n for n in range(1, 100_000, 2) if n % 5))
                self.assertGreater(bytes_that_agents(
                    "read|decoded", done.complaint), 0, done.complaint)

    def test_the_files_are_not_imported_without_their_log(self):
        with_mapping(self, "name")
        self.assert_fails(self.code('fs.import(files("name"))'),
                          "without its log")


if __name__ == "__main__":
    unittest.main()
