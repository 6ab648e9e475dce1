"""A small Parquet writer for files that no current program writes.

A Thrift struct is a dict from the field numbers of parquet.thrift to values.
Arguments named `header`, `meta`, `footer` and `more` replace fields of such a
struct, and the value None removes a field.
"""
import dataclasses
import gzip
import itertools
import struct
import zlib

BOOLEAN, INT32, INT64, INT96, FLOAT, DOUBLE, BYTE_ARRAY, FIXED = range(8)
REQUIRED, OPTIONAL, REPEATED = range(3)
PLAIN, PLAIN_DICTIONARY, RLE, BIT_PACKED = 0, 2, 3, 4
DELTA_BINARY_PACKED, DELTA_LENGTH_BYTE_ARRAY, DELTA_BYTE_ARRAY = 5, 6, 7
UNCOMPRESSED, SNAPPY, GZIP, LZO, BROTLI, HADOOP_LZ4, ZSTD, LZ4_RAW = range(8)
CONVERTED = {name: number for number, name in enumerate("""
    UTF8 MAP MAP_KEY_VALUE LIST ENUM DECIMAL DATE TIME_MILLIS TIME_MICROS
    TIMESTAMP_MILLIS TIMESTAMP_MICROS UINT_8 UINT_16 UINT_32 UINT_64 INT_8
    INT_16 INT_32 INT_64 JSON BSON INTERVAL""".split())}


# ---- Thrift's compact protocol

class I64(int):
    """Other integers are written as an i32."""


@dataclasses.dataclass
class Raw:
    """A value that is already encoded, with the number of its type."""
    kind: int
    data: bytes


def varint(number):
    data = bytearray()
    while number > 127:
        data.append(number & 127 | 128)
        number >>= 7
    return bytes([*data, number])


def zigzag(number):
    return varint(2 * number if number >= 0 else -2 * number - 1)


def encoded(value):
    match value:
        case Raw():
            return value
        case bool():
            return Raw(1 if value else 2, b"")
        case int():
            return Raw(6 if isinstance(value, I64) else 5, zigzag(value))
        case str():
            return encoded(value.encode())
        case bytes():
            return Raw(8, varint(len(value)) + value)
        case list():
            items = list(map(encoded, value))
            kind = items[0].kind if items else 12
            head = (bytes([len(items) << 4 | kind]) if len(items) < 15
                    else bytes([0xf0 | kind]) + varint(len(items)))
            return Raw(9, head + b"".join(item.data for item in items))
    return Raw(12, thrift(value))


def thrift(fields):
    data, last = b"", 0
    for number in sorted(fields):
        if fields[number] is not None:
            value, step = encoded(fields[number]), number - last
            data += (bytes([step << 4 | value.kind]) if step < 16
                     else bytes([value.kind]) + zigzag(number)) + value.data
            last = number
    return data + b"\0"


# ---- Schemas, each a list of elements in preorder

def leaf(name, physical, repetition=REQUIRED, converted=None, more=()):
    return [{1: physical, 3: repetition, 4: name,
             6: CONVERTED.get(converted), **dict(more)}]


def group(name, repetition, *parts, converted=None, more=()):
    return [{3: repetition, 4: name, 5: len(parts),
             6: CONVERTED.get(converted), **dict(more)},
            *itertools.chain(*parts)]


def leaves(elements, path=()):
    """Consumes one field, and yields the path and the type of its leaves."""
    element = next(elements)
    path = [*path, element[4]]
    if 1 in element:
        yield path[1:], element[1]
    for _ in range(element.get(5, 0)):
        yield from leaves(elements, path)


# ---- Values and levels

def packed(code, *numbers):
    return struct.pack(f"<{len(numbers)}{code}", *numbers)


def int32s(*numbers):
    return packed("i", *numbers)


def sized(*strings):
    return b"".join(int32s(len(string)) + string for string in strings)


def run(count, number):
    return varint(count << 1) + bytes([number])


def runs(numbers):
    """Returns the RLE encoding, which is the same for widths of 1 to 8."""
    return b"".join(run(len(list(same)), number)
                    for number, same in itertools.groupby(numbers))


def bit_packed(levels, width):
    bits = "".join(f"{level:0{width}b}" for level in levels)
    return bytes(int(bits[first:first + 8].ljust(8, "0"), 2)
                 for first in range(0, len(bits), 8))


def lz4_block(data):
    """Returns a block that consists of literals."""
    if len(data) < 15:
        return bytes([len(data) << 4]) + data
    full, rest = divmod(len(data) - 15, 255)
    return b"\xf0" + b"\xff" * full + bytes([rest]) + data


def hadoop_frame(*pieces):
    return struct.pack(">I", sum(map(len, pieces))) + b"".join(
        struct.pack(">I", len(block)) + block
        for block in map(lz4_block, pieces))


# ---- Pages, chunks and files

@dataclasses.dataclass
class Page:
    """The body is not compressed yet. The levels of version 2 never are."""
    header: dict
    body: bytes
    entries: int = 0
    levels: bytes = b""

    def stored(self, compress, has_crc):
        """Returns the header and the rest."""
        data = self.levels + compress(self.body)
        crc, = struct.unpack("<i", packed("I", zlib.crc32(data)))
        return thrift({2: len(self.levels + self.body), 3: len(data),
                       4: crc if has_crc else None, **self.header}), data


def page(entries, values, definitions=None, repetitions=None, *,
         encoding=PLAIN, level_encoding=RLE, header=()):
    levels = [sized(runs(each)) for each in (repetitions, definitions)
              if each is not None]
    return Page({1: 0, 5: {1: entries, 2: encoding, 3: level_encoding,
                           4: level_encoding}, **dict(header)},
                b"".join(levels) + values, entries)


def page_v2(values, definitions, nulls, more=()):
    """Returns a page of an optional column that is not in a list."""
    entries, levels = len(definitions), runs(definitions)
    return Page({1: 3, 8: {1: entries, 2: nulls, 3: entries, 4: PLAIN,
                           5: len(levels), 6: 0, **dict(more)}},
                values, entries, levels)


def dictionary_page(count, values):
    return Page({1: 2, 7: {1: count, 2: PLAIN_DICTIONARY}}, values)


def indices_page(*indices):
    return page(len(indices), b"\x08" + runs(indices),
                encoding=PLAIN_DICTIONARY)


class Chunk:
    def __init__(self, *pages, codec=UNCOMPRESSED, compress=None,
                 has_crc=False, meta=()):
        compress = compress or (gzip.compress if codec == GZIP else bytes)
        self.pages, self.codec, self.meta = pages, codec, dict(meta)
        self.stored = [each.stored(compress, has_crc) for each in pages]
        self.data = b"".join(itertools.chain(*self.stored))

    def described(self, path, physical, offset):
        has_dictionary = 7 in self.pages[0].header
        dictionary_size = sum(map(len, self.stored[0])) * has_dictionary
        return {2: I64(offset), 3: {
            1: physical, 2: [PLAIN, RLE], 3: path, 4: self.codec,
            5: I64(sum(each.entries for each in self.pages)),
            6: I64(len(self.data)), 7: I64(len(self.data)),
            9: I64(offset + dictionary_size),
            11: I64(offset) if has_dictionary else None, **self.meta}}


def file(fields, *groups, footer=(), magic=b"PAR1"):
    """Each row group is its number of rows, followed by a chunk for each
    leaf. A single page can take the place of a chunk."""
    schema = group("schema", None, *fields)
    columns = list(leaves(iter(schema)))
    data, described = magic, []
    for rows, *chunks in groups:
        first, descriptions = len(data), []
        for chunk, column in zip(chunks, columns, strict=True):
            chunk = chunk if isinstance(chunk, Chunk) else Chunk(chunk)
            descriptions.append(chunk.described(*column, len(data)))
            data += chunk.data
        described.append(
            {1: descriptions, 2: I64(len(data) - first), 3: I64(rows)})
    end = thrift({1: 1, 2: schema, 3: I64(sum(each[0] for each in groups)),
                  4: described, **dict(footer)})
    return data + end + int32s(len(end)) + magic
