#!/usr/bin/python3
"""Writes archives, good and hostile, into a folder: make_archives.py FOLDER"""
import gzip
import os
import random
import struct
import sys
import zipfile
import zlib


def archive(path, entries, compression=zipfile.ZIP_DEFLATED):
    with zipfile.ZipFile(path, "w", compression) as out:
        for name, data in entries:
            out.writestr(name, data)


def central(name, checksum, packed, size, offset):
    """The entry of a central directory for a deflated file."""
    return struct.pack("<IHHHHHHIIIHHHHHII", 0x02014b50, 20, 20, 0, 8, 0, 0, checksum, packed, size, len(name), 0, 0, 0, 0, 0,
                       offset) + name


def overlapping(path, count, size):
    """Each of `count` entries is the same packed bytes: much comes of little, though no single file is out of proportion to the whole."""
    packer = zlib.compressobj(9, zlib.DEFLATED, -15)
    packed = packer.compress(bytes(size)) + packer.flush()
    name, checksum = b"a", zlib.crc32(bytes(size))
    local = struct.pack("<IHHHHHIIIHH", 0x04034b50, 20, 0, 8, 0, 0, checksum, len(packed), size, len(name), 0) + name + packed
    directory = b"".join(central(b"%d" % i, checksum, len(packed), size, 0) for i in range(count))
    end = struct.pack("<IHHHHIIH", 0x06054b50, 0, 0, min(count, 0xffff), min(count, 0xffff), len(directory), len(local), 0)
    open(path, "wb").write(local + directory + end)


def main(folder):
    def at(name):
        return os.path.join(folder, name)

    archive(at("two.zip"), [("b.txt", b"first"), ("folder/", b""), ("a.txt", b"second\n"), ("c.txt", "c\u0153ur\0".encode())])
    archive(at("stored.zip"), [("a.txt", b"as it is")], zipfile.ZIP_STORED)
    archive(at("empty.zip"), [])
    link = zipfile.ZipInfo("link")
    link.create_system = 3
    link.external_attr = 0o120777 << 16
    archive(at("link.zip"), [("a.txt", b"text\n"), (link, b"/etc/passwd")])
    archive(at("same-name.zip"), [("a", b"1"), ("b", b"2")])
    whole = open(at("two.zip"), "rb").read()
    with open(at("same-name.zip"), "rb") as same:
        data = same.read().replace(b"b", b"a")
    open(at("same-name.zip"), "wb").write(data)
    open(at("truncated.zip"), "wb").write(whole[:len(whole) // 2])
    archive(at("damaged.zip"), [("a.txt", random.Random(1).randbytes(1000))], zipfile.ZIP_STORED)
    data = bytearray(open(at("damaged.zip"), "rb").read())
    data[200] ^= 0xff
    open(at("damaged.zip"), "wb").write(data)
    archive(at("bomb.zip"), [("zeros", bytes(100 << 20))])
    overlapping(at("overlapping.zip"), 20_000, 1_000_000)
    # It says that it holds ten bytes.
    data = open(at("bomb.zip"), "rb").read()
    open(at("lying.zip"), "wb").write(data.replace(struct.pack("<I", 100 << 20), struct.pack("<I", 10)))
    archive(at("nested.zip"), [(f"{i}.zip", data) for i in range(10)])
    archive(at("hundred-thousand.zip"), [(f"{i}.txt", b"x") for i in range(100_000)], zipfile.ZIP_STORED)
    # 65,536 members of nothing, and then some.
    open(at("members.gz"), "wb").write(gzip.compress(b"") * 100_000 + gzip.compress(b"end"))
    archive(at("many.zip"), [(f"{i}.txt", b"x") for i in range(70_000)], zipfile.ZIP_STORED)
    # Large, but not out of proportion to what it came from.
    archive(at("repeated.zip"), [("pi.txt", b"pi is a word, pi is\n" * 1_000_000)])
    with open(at("one.gz"), "wb") as out:
        out.write(gzip.compress(b"one\n") + gzip.compress(b"two") + bytes(64))
    open(at("truncated.gz"), "wb").write(gzip.compress(random.Random(1).randbytes(10_000))[:5000])
    open(at("bomb.gz"), "wb").write(gzip.compress(bytes(100 << 20)))
    packed = zlib.compressobj(9, zlib.DEFLATED, -15)
    raw = packed.compress(b"text") + packed.flush()
    # The checksum is wrong.
    open(at("damaged.gz"), "wb").write(b"\x1f\x8b\x08\0\0\0\0\0\0\3" + raw + struct.pack("<II", 12345, 4))


if __name__ == "__main__":
    main(sys.argv[1])
