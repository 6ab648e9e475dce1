#!/usr/bin/python3
"""`parquet` reads the files of old and unusual writers, and refuses damaged
files without allocating the sizes that they claim."""
import datetime
import gzip
import math
import os
import sys
import unittest

import parquet_bytes as pb
from parquet_bytes import (
    BYTE_ARRAY, I64, INT32, INT64, OPTIONAL, REPEATED, REQUIRED, Chunk, group,
    int32s, leaf, packed, page, sized)

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

ROWS = 'files("t.parquet") | parquet'
READ_ALL = ROWS + """ | count(r => show(r) != "")"""
NUMBER = leaf("a", INT32)
STRING = leaf("a", BYTE_ARRAY, converted="UTF8")
THREE = page(3, int32s(1, 2, 3))
HUGE = 2**31 - 1


def column(field, rows, *pages, footer=(), **options):
    return pb.file([field], (rows, Chunk(*pages, **options)), footer=footer)


def time(distance):
    return f'time.Time(at: {distance}, zone: "UTC")'


class Crafted(shell.ShellTest):
    def assert_shows(self, data, stages, expected):
        self.write("t.parquet", data)
        self.assert_prints(f"{ROWS}{stages} | list | show", expected)

    def assert_cells(self, data, expected):
        self.assert_shows(data, " | map(.a)", expected)

    def assert_unreadable(self, data, *said):
        self.write("t.parquet", data)
        self.assert_fails(self.code(READ_ALL),
                          "parquet: cannot read t.parquet: ", *said)


class Lists(Crafted):
    # These are the levels of [[1, 2], [], None, [3]] with required items.
    ITEMS = page(5, int32s(1, 2, 3), [2, 2, 1, 0, 2], [0, 1, 0, 0, 0])
    RECORDS = "[[{x: 1}, {x: 2}], [], None, [{x: 3}]]"

    def assert_list(self, repeated, pages, expected, converted="LIST"):
        field = group("a", OPTIONAL, repeated, converted=converted)
        self.assert_cells(pb.file([field], (4, *pages)), expected)

    def test_a_repeated_primitive_is_the_item(self):
        self.assert_list(leaf("element", INT32, REPEATED), [self.ITEMS],
                         "[[1, 2], [], None, [3]]")

    def test_a_repeated_group_of_several_fields_is_the_item(self):
        self.assert_list(
            group("element", REPEATED, leaf("x", INT32), leaf("y", INT32)),
            [self.ITEMS] * 2,
            "[[{x: 1, y: 1}, {x: 2, y: 2}], [], None, [{x: 3, y: 3}]]")

    def test_a_repeated_group_of_one_repeated_field_is_the_item(self):
        items = page(7, int32s(1, 2, 3, 4), [3, 3, 3, 1, 0, 2, 3],
                     [0, 2, 1, 0, 0, 0, 1])
        self.assert_list(
            group("array", REPEATED, leaf("array", INT32, REPEATED),
                  converted="LIST"),
            [items], "[[[1, 2], [3]], [], None, [[], [4]]]")
        self.assert_list(
            group("bag", REPEATED, leaf("x", INT32, REPEATED)), [items],
            "[[{x: [1, 2]}, {x: [3]}], [], None, [{x: []}, {x: [4]}]]")

    def test_a_group_named_as_by_avro_or_thrift_is_the_item(self):
        for name in "array", "a_tuple":
            self.assert_list(group(name, REPEATED, leaf("x", INT32)),
                             [self.ITEMS], self.RECORDS)

    def test_the_field_of_any_other_group_is_the_item(self):
        for name in "bag", "b_tuple":
            self.assert_list(group(name, REPEATED, leaf("x", INT32)),
                             [self.ITEMS], "[[1, 2], [], None, [3]]")
        self.assert_list(
            group("element", REPEATED, leaf("x", INT32, OPTIONAL)),
            [page(5, int32s(1, 3), [3, 2, 1, 0, 3], [0, 1, 0, 0, 0])],
            "[[1, None], [], None, [3]]")

    def test_repeated_fields_without_an_annotation(self):
        items = page(4, int32s(1, 2, 3), [1, 1, 0, 1], [0, 1, 0, 0])
        self.assert_cells(column(leaf("a", INT32, REPEATED), 3, items),
                          "[[1, 2], [], [3]]")
        self.assert_cells(
            column(group("a", REPEATED, leaf("x", INT32)), 3, items),
            "[[{x: 1}, {x: 2}], [], [{x: 3}]]")
        self.assert_list(leaf("x", INT32, REPEATED), [self.ITEMS],
                         "[{x: [1, 2]}, {x: []}, None, {x: [3]}]", None)

    def test_map_key_value(self):
        values = page(5, int32s(7, 9), [3, 2, 1, 0, 3], [0, 1, 0, 0, 0])
        for outer, inner in ("MAP", "MAP_KEY_VALUE"), ("MAP_KEY_VALUE", None):
            self.assert_list(
                group("map", REPEATED, leaf("k", INT32),
                      leaf("v", INT32, OPTIONAL), converted=inner),
                [self.ITEMS, values], "[[1: 7, 2: None], [:], None, [3: 9]]",
                outer)

    def test_a_map_without_values_is_a_list_of_its_keys(self):
        self.assert_list(group("key_value", REPEATED, leaf("key", INT32)),
                         [self.ITEMS], "[[1, 2], [], None, [3]]", "MAP")

    def test_lists_continue_in_the_next_page(self):
        repetitions = [0, 1, 1, 1, 1, 0, 0, 1, 1]
        for size in 1, 2, 3, 5:
            pages = []
            for first in range(0, 9, size):
                levels = repetitions[first:first + size]
                pages.append(page(
                    len(levels), int32s(*range(first, first + len(levels))),
                    [1] * len(levels), levels))
            data = pb.file([leaf("a", INT32, REPEATED), leaf("n", INT32)],
                           *[(3, Chunk(*pages), THREE)] * 2)
            self.assert_cells(data, str([[0, 1, 2, 3, 4], [5], [6, 7, 8]] * 2))
            self.assert_shows(data, " | filter(r => r.n == 3) | map(.a)",
                              str([[6, 7, 8]] * 2))

    def test_bit_packed_levels(self):
        field = group("a", OPTIONAL, leaf("x", INT32, REPEATED),
                      converted="LIST")
        body = (pb.bit_packed([0, 1, 0, 0, 0] * 3, 1)
                + pb.bit_packed([2, 2, 1, 0, 2] * 3, 2) + int32s(1, 2, 3) * 3)
        self.assert_cells(
            column(field, 12, page(15, body, level_encoding=pb.BIT_PACKED)),
            str([[1, 2], [], None, [3]] * 3))

    def test_bit_packed_levels_that_span_bytes(self):
        field = leaf("a", INT32, OPTIONAL)
        for _ in range(4):
            field = group("a", OPTIONAL, field)
        levels = [0, 1, 2, 3, 4, 5, 5, 3, 1, 4, 2]
        cells = ["{a: " * min(level, 4) + ("7" if level == 5 else "None")
                 + "}" * min(level, 4) for level in levels]
        self.assert_cells(
            column(field, 11, page(11, pb.bit_packed(levels, 3) + int32s(7, 7),
                                   level_encoding=pb.BIT_PACKED)),
            f"[{', '.join(cells)}]")


class Types(Crafted):
    def assert_values(self, *cases):
        """Each case is a field, one stored value, and how it is shown."""
        fields, values, cells = zip(*cases)
        self.assert_shows(
            pb.file(fields, (1, *(page(1, value) for value in values))), "",
            "[{" + ", ".join(f"{field[0][4]}: {cell}" for field, cell
                             in zip(fields, cells)) + "}]")

    def test_converted_types_without_logical_types(self):
        minus_1, long = int32s(-1), packed("q", -1500)
        self.assert_values(*(
            (leaf(converted.lower(), physical, converted=converted), *rest)
            for converted, physical, *rest in [
                ("UTF8", BYTE_ARRAY, sized("é".encode()), '"é"'),
                ("JSON", BYTE_ARRAY, sized(b"[1, null]"), "[1, None]"),
                ("BSON", BYTE_ARRAY, sized(b"ab"), 'b"ab"'),
                ("ENUM", BYTE_ARRAY, sized(b"RED"), '"RED"'),
                ("DATE", INT32, minus_1,
                 "time.Date(year: 1969, month: 12, day: 31)"),
                ("TIME_MILLIS", INT32, int32s(1500), "1500ms"),
                ("TIME_MICROS", INT64, packed("q", 1500), "1500us"),
                ("TIMESTAMP_MILLIS", INT64, long, time("-1500ms")),
                ("TIMESTAMP_MICROS", INT64, long, time("-1500us")),
                ("UINT_8", INT32, int32s(255), "255"),
                ("UINT_16", INT32, int32s(65535), "65535"),
                ("UINT_32", INT32, minus_1, "4294967295"),
                ("UINT_64", INT64, minus_1 * 2, '"18446744073709551615"'),
                ("INT_8", INT32, minus_1, "-1"),
                ("INT_16", INT32, minus_1, "-1"),
                ("INT_32", INT32, minus_1, "-1"),
                ("INT_64", INT64, long, "-1500")]))

    def test_intervals(self):
        field = leaf("a", pb.FIXED, converted="INTERVAL", more={2: 12})
        self.assert_cells(
            column(field, 2, page(2, int32s(0, 1, 3_600_000, 14, 3, 0))),
            '[25h, "1 year 2 months 3 days"]')

    def test_int96(self):
        def stored(year, month, day, ns):
            julian = datetime.date(year, month, day).toordinal() + 1_721_425
            return packed("q", ns) + int32s(julian)
        last = 86_400 * 10**9 - 1
        for moment, cell in {
                (1970, 1, 1, 123_456_789): time("123456789ns"),
                (1969, 12, 31, last): time("-1ns"),
                (1900, 1, 1, 0): time("-25567d"),
                (9999, 12, 31, last): '"9999-12-31T23:59:59.999999999"',
                (1, 1, 1, 1): '"0001-01-01T00:00:00.000000001"'}.items():
            self.assert_values((leaf("a", pb.INT96), stored(*moment), cell))

    def test_decimals_as_byte_arrays(self):
        def stored(number, size):
            return number.to_bytes(size, "big", signed=True)
        small = [stored(1250, 2), stored(-5, 1), stored(128, 2),
                 stored(-129, 9), stored(0, 1), stored(-100, 16)]
        for precision, values, cells in [
                (9, small, "[12.50, -0.05, 1.28, -1.29, 0.00, -1.00]"),
                (38, small, "[12.50, -0.05, 1.28, -1.29, 0.00, -1.00]"),
                (38, [stored(1 - 10**38, 16)], f"[-{'9' * 36}.99]"),
                (60, [stored(1 - 10**60, 26), stored(1250, 2)],
                 f"[-{'9' * 58}.99, 12.5]")]:
            field = leaf("a", BYTE_ARRAY, converted="DECIMAL",
                         more={7: 2, 8: precision})
            self.assert_cells(column(field, len(values), page(
                len(values), sized(*values))), cells)

    def test_unknown_logical_types_are_read_as_stored(self):
        unknown = {10: {2555: {1: "a parameter", 2: [1, 2]}}}
        self.assert_values(
            (leaf("a", BYTE_ARRAY, more=unknown), sized(b"x"), 'b"x"'),
            (leaf("b", INT32, more=unknown), int32s(7), "7"),
            (leaf("c", BYTE_ARRAY, converted="UTF8", more=unknown),
             sized(b"x"), '"x"'))

    def test_strings_are_not_checked_for_utf8(self):
        self.assert_shows(column(STRING, 1, page(1, sized(b"a\xff"))),
                          " | map(r => len(r.a))", "[2]")

    def test_repeated_names_get_a_number(self):
        self.assert_shows(
            pb.file([NUMBER] * 2, (1, page(1, int32s(1)), page(1, int32s(2)))),
            "", "[{a: 1, a2: 2}]")


class Pages(Crafted):
    WORDS = (pb.dictionary_page(2, sized(b"x", b"y")),
             pb.indices_page(1, 0), pb.indices_page(1))
    MANY = page(200, int32s(*range(200)))

    def test_a_dictionary_page_offset_of_0(self):
        self.assert_cells(column(NUMBER, 3, THREE, meta={11: I64(0)}),
                          "[1, 2, 3]")
        for offset in I64(0), None:
            self.assert_cells(
                column(STRING, 3, *self.WORDS, meta={9: I64(4), 11: offset}),
                '["y", "x", "y"]')

    def test_a_chunk_size_without_the_header_of_the_dictionary(self):
        for last in pb.indices_page(1), pb.indices_page(*[0, 1] * 20):
            chunk = Chunk(*self.WORDS[:2], last)
            chunk.meta[7] = I64(len(chunk.data) - len(chunk.stored[0][0]))
            rows = 2 + last.entries
            with self.subTest(rows=rows):
                self.assert_shows(
                    pb.file([STRING], *[(rows, chunk)] * 2,
                            footer={6: "parquet-mr version 1.2.8"}),
                    ' | filter(r => r.a == "y") | map(r => 1)',
                    str([1] * 2 * (1 + (last.entries + 1) // 2)))

    def test_empty_pages_and_row_groups(self):
        field = leaf("a", INT32, OPTIONAL)
        empty = page(0, b"", [])
        for codec in pb.UNCOMPRESSED, pb.GZIP:
            chunk = Chunk(empty, page(2, int32s(1), [1, 0]), empty,
                          pb.page_v2(b"", [], 0), pb.page_v2(b"", [0], 1),
                          pb.page_v2(int32s(2), [1], 0), empty, codec=codec)
            self.assert_cells(
                pb.file([field], (0, empty), (4, chunk), (0, empty)),
                "[1, None, None, 2]")

    def test_an_empty_dictionary(self):
        self.assert_cells(
            column(leaf("a", INT32, OPTIONAL), 2, pb.dictionary_page(0, b""),
                   page(2, b"\0", [0, 0], encoding=pb.PLAIN_DICTIONARY)),
            "[None, None]")

    def test_an_uncompressed_page_in_a_compressed_chunk(self):
        self.assert_cells(
            column(leaf("a", INT32, OPTIONAL), 3,
                   pb.page_v2(int32s(1), [0, 1], 1, more={7: False}),
                   pb.page_v2(b"", [0], 1), codec=pb.GZIP, compress=bytes),
            "[None, 1, None]")

    def test_unknown_fields_and_index_pages_are_skipped(self):
        later = {99: {1: [{1: True}], 2: "x" * 40_000, 3: I64(-1)}}
        self.assert_cells(
            column(NUMBER, 3, pb.Page({1: 1, 6: {}}, b"index"),
                   page(3, THREE.body, header=later), meta=later,
                   footer=later), "[1, 2, 3]")

    def test_concatenated_gzip_members(self):
        def compress(data):
            return b"".join(map(gzip.compress, (data[:5], b"", data[5:])))
        self.assert_cells(
            column(NUMBER, 200, self.MANY, codec=pb.GZIP, compress=compress),
            str(list(range(200))))

    def test_each_framing_of_hadoop_lz4(self):
        frame = pb.hadoop_frame
        for name, compress in {
                "one frame": frame,
                "two frames": lambda data: frame(data[:9]) + frame(data[9:]),
                "two blocks": lambda data: frame(data[:301], data[301:]),
                "no frame": pb.lz4_block}.items():
            with self.subTest(name):
                self.assert_cells(
                    column(NUMBER, 200, self.MANY, codec=pb.HADOOP_LZ4,
                           compress=compress), str(list(range(200))))

    def test_checksums(self):
        for codec in pb.UNCOMPRESSED, pb.GZIP:
            self.assert_cells(
                column(STRING, 3, *self.WORDS, codec=codec, has_crc=True),
                '["y", "x", "y"]')
        for data, part in [
                (column(NUMBER, 3, THREE, has_crc=True), THREE.body),
                (column(STRING, 3, *self.WORDS, has_crc=True), sized(b"y"))]:
            self.assert_unreadable(data.replace(part, part[:-1] + b"z"),
                                   "BadData", "checksum")

    def test_a_checksum_of_0_is_ignored(self):
        self.assert_cells(
            column(NUMBER, 3, page(3, THREE.body, header={4: 0})),
            "[1, 2, 3]")

    def test_unsupported_features_are_named(self):
        self.assert_unreadable(pb.file([NUMBER], (3, THREE), magic=b"PARE"),
                               "BadData", "encrypted")
        self.assert_unreadable(column(NUMBER, 3, THREE, codec=pb.LZO),
                               "BadData", "LZO")


class Statistics(Crafted):
    """Bounds that cannot be trusted must not cause a group to be skipped."""

    def assert_kept(self, field, values, statistics, conditions):
        data = column(field, len(values), page(len(values), b"".join(values)),
                      meta={12: statistics},
                      footer={7: [{1: {}}] if 5 in statistics else None})
        for condition, cells in conditions.items():
            with self.subTest(statistics=statistics, condition=condition):
                self.assert_shows(
                    data, f" | filter(r => {condition}) | map(.a)", cells)

    def test_signed_bounds_of_strings(self):
        values = [b"a", b"z", "é".encode()]
        self.assert_kept(
            STRING, list(map(sized, values)), {1: values[1], 2: values[2]},
            {'r.a == "a"': '["a"]', 'r.a > "z"': '["é"]'})

    def test_signed_bounds_of_unsigned_integers(self):
        values = [int32s(1), int32s(5), int32s(-1)]
        self.assert_kept(
            leaf("a", INT32, converted="UINT_32"), values,
            {1: values[1], 2: values[2]},
            {"r.a == 1": "[1]", "r.a > 5": "[4294967295]"})
        self.assert_kept(
            leaf("a", INT64, converted="UINT_64"),
            [packed("q", 1), packed("q", 5), packed("q", -1)],
            {1: packed("q", 5), 2: packed("q", -1)},
            {"r.a == 1": "[1]", "r.a > 5": '["18446744073709551615"]'})

    def test_signed_bounds_of_decimals(self):
        values = [b"\0\x01", b"\0\x7f", b"\0\x80"]
        self.assert_kept(
            leaf("a", pb.FIXED, converted="DECIMAL", more={2: 2, 7: 0, 8: 4}),
            values, {1: values[1], 2: values[2]},
            {"r.a == 1": "[1]", "r.a > 127": "[128]"})

    def test_nan_as_a_bound(self):
        for physical, code in (pb.FLOAT, "f"), (pb.DOUBLE, "d"):
            nan, one, two = (packed(code, x) for x in (math.nan, 1, 2))
            for bounds in ({5: nan, 6: one}, {5: two, 6: nan},
                           {1: nan, 2: nan}):
                self.assert_kept(
                    leaf("a", physical), [nan, one, two], bounds,
                    {"r.a > 1.5": "[2.0]", "r.a < 1.5": "[1.0]"})

    def test_bounds_leave_out_nan_and_the_sign_of_zero(self):
        zero = packed("d", 0)
        self.assert_kept(
            leaf("a", pb.DOUBLE), [packed("d", x) for x in (-0.0, math.nan)],
            {3: I64(0), 5: zero, 6: zero},
            {"r.a != 0.0": "[Float.nan]", "r.a <= -0.0": "[-0.0]"})

    def test_a_missing_count_of_nulls_is_not_0(self):
        self.assert_shows(
            column(leaf("a", INT32, OPTIONAL), 2, page(2, int32s(1), [1, 0]),
                   meta={12: {5: int32s(1), 6: int32s(1)}}),
            " | filter(r => r.a != 1) | map(.a)", "[None]")


class HugeClaims(Crafted):
    PEAK_BYTES_MAX = 200 * 10**6

    def assert_refused_cheaply(self, files):
        for name, data in files.items():
            with self.subTest(name):
                self.write("t.parquet", data)
                done, peak_bytes = self.measured(READ_ALL)
                self.assert_fails(done)
                self.assertRegex(done.complaint, "(BadData|LimitExceeded): "
                                 "parquet: cannot read t.parquet: ")
                if not shell.SANITIZED:
                    self.assertLess(peak_bytes, self.PEAK_BYTES_MAX)

    def measured(self, code):
        process = self.start("-c", code)

        def ending():
            pid, status, usage = os.wait4(process.pid, os.WNOHANG)
            return pid and (status, usage)
        status, usage = shell.eventually(ending, "the shell ends")
        process.returncode = os.waitstatus_to_exitcode(status)
        return (shell.Done(process.returncode, *process.communicate()),
                usage.ru_maxrss * 1024)

    def test_footers(self):
        def with_footer(fields):
            return column(NUMBER, 3, THREE, footer=fields)
        sound = with_footer({})
        endless = pb.Raw(9, b"\xfc" + pb.varint(HUGE))
        deep = NUMBER
        for _ in range(200):
            deep = group("a", REQUIRED, deep)
        self.assert_refused_cheaply({
            "size": sound[:-8] + int32s(HUGE) + b"PAR1",
            "negative size": sound[:-8] + int32s(-1) + b"PAR1",
            "elements": with_footer({2: endless}),
            "row groups": with_footer({4: endless}),
            "unknown list": with_footer({99: endless}),
            "unknown booleans": with_footer(
                {99: pb.Raw(9, b"\xf1" + pb.varint(HUGE))}),
            "string": with_footer({6: pb.Raw(8, pb.varint(HUGE))}),
            "children": with_footer({2: [{4: "schema", 5: HUGE}, *NUMBER]}),
            "nested structs": with_footer(
                {99: pb.Raw(12, b"\x1c" * 10**6 + bytes(10**6 + 1))}),
            "nested columns": column(deep, 3, THREE),
            "offset": column(NUMBER, 3, THREE, meta={9: I64(2**62)}),
            "width": column(leaf("a", pb.FIXED, more={2: HUGE}), 3, THREE),
            "digits": column(leaf("a", INT32, converted="DECIMAL",
                                  more={7: HUGE, 8: HUGE}), 3, THREE)})

    def test_pages(self):
        def claiming(header, **options):
            return column(NUMBER, 3, page(3, THREE.body, header=header),
                          **options)
        # The second size is just within the limit for a page.
        for size in HUGE, 2**30 - 1:
            self.assert_refused_cheaply({
                f"{size} stored": claiming({2: size, 3: size}),
                f"{size} in a huge chunk": claiming({2: size, 3: size},
                                                    meta={7: I64(2**40)}),
                f"{size} in a string": column(
                    STRING, 1, page(1, int32s(size) + b"x")),
                f"{size} in levels": column(
                    leaf("a", INT32, OPTIONAL), 1,
                    pb.page_v2(int32s(1), [1], 0, more={5: size})),
                **{f"{size} with codec {codec}": claiming(
                    {2: size}, codec=codec, compress=compress)
                   for codec, compress in {
                       pb.GZIP: gzip.compress, pb.LZ4_RAW: pb.lz4_block,
                       pb.HADOOP_LZ4: pb.hadoop_frame,
                       pb.SNAPPY: lambda data: pb.varint(size) + b"\0x",
                       pb.ZSTD: bytes, pb.BROTLI: bytes}.items()}})

    def test_dictionaries(self):
        def with_dictionary(field, count, *indices):
            return column(field, 1, pb.dictionary_page(count, sized(b"")),
                          pb.indices_page(*indices))
        self.assert_refused_cheaply({
            "numbers": with_dictionary(NUMBER, HUGE, 0),
            "strings": with_dictionary(STRING, HUGE, 0),
            "negative": with_dictionary(STRING, -1, 0),
            "index": with_dictionary(STRING, 1, 255),
            "missing": column(STRING, 1, pb.indices_page(0))})

    def test_level_runs(self):
        def with_levels(repetition, *levels):
            return column(leaf("a", INT32, repetition), 1,
                          page(HUGE, sized(*levels)))
        one_row = pb.run(1, 0) + pb.run(HUGE - 1, 1)
        self.assert_refused_cheaply({
            "values that are missing": with_levels(OPTIONAL, pb.run(HUGE, 1)),
            "bits that are missing": with_levels(OPTIONAL, pb.varint(HUGE)),
            "level": with_levels(OPTIONAL, pb.run(HUGE, 255)),
            "size": column(leaf("a", INT32, OPTIONAL), 1,
                           page(1, int32s(HUGE) + pb.run(1, 0))),
            "list of nulls": column(
                group("a", REPEATED, leaf("x", INT32, OPTIONAL)), 1,
                page(HUGE, sized(one_row, pb.run(HUGE, 1)))),
            "list of one number": column(
                leaf("a", INT32, REPEATED), 1,
                pb.dictionary_page(1, int32s(7)),
                page(HUGE, sized(one_row, pb.run(HUGE, 1)) + b"\1"
                     + pb.run(HUGE, 0), encoding=pb.PLAIN_DICTIONARY))})

    def test_a_list_that_repeats_a_long_string(self):
        count = 100_000
        self.assert_refused_cheaply({"10 GB": column(
            leaf("a", BYTE_ARRAY, REPEATED, "UTF8"), 1,
            pb.dictionary_page(1, sized(b"x" * 100_000)),
            page(count, b"\1" + pb.run(count, 0), [1] * count,
                 [0] + [1] * (count - 1), encoding=pb.PLAIN_DICTIONARY))})

    def test_delta_encodings(self):
        def deltas(block, count, first):
            """All values equal the first."""
            return (pb.varint(block) + b"\1" + pb.varint(count)
                    + pb.zigzag(first) + b"\0\0" * (count > 1))
        self.assert_refused_cheaply({
            "count": column(NUMBER, 1000, page(
                1000, deltas(128, HUGE, 0), encoding=pb.DELTA_BINARY_PACKED)),
            "length": column(STRING, 1, page(
                1, deltas(128, 1, HUGE), encoding=pb.DELTA_LENGTH_BYTE_ARRAY)),
            "empty strings": column(STRING, 1, page(
                HUGE, deltas(2**31, HUGE, 0),
                encoding=pb.DELTA_LENGTH_BYTE_ARRAY)),
            "prefix": column(STRING, 1, page(
                1, deltas(128, 1, HUGE) + deltas(128, 1, 0),
                encoding=pb.DELTA_BYTE_ARRAY))})

    def test_row_counts(self):
        self.assert_refused_cheaply({
            "group": column(NUMBER, HUGE, THREE),
            "64 bits": column(NUMBER, 2**62, THREE),
            "negative": column(NUMBER, -1, THREE),
            "chunk": column(NUMBER, HUGE, THREE, meta={5: I64(HUGE)}),
            "page": column(NUMBER, HUGE, page(HUGE, THREE.body)),
            "booleans": column(leaf("a", pb.BOOLEAN), HUGE, page(HUGE, b"x")),
            "lists": column(leaf("a", INT32, REPEATED), HUGE,
                            page(1, int32s(1), [1], [0]),
                            meta={5: I64(HUGE)})})


if __name__ == "__main__":
    unittest.main()
