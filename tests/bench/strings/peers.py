"""The same programs in Python; the argument names one."""
import json
import re
import sys


def most(counts):
    return "%s %d" % min(counts.items(), key=lambda each: (-each[1], each[0]))


def strhash():
    seen, state = {}, 42
    for _ in range(5_000_000):
        state = (state * 1103515245 + 12345) % 2147483648
        key = f"key-{state // 65536 % 5000}"
        seen[key] = seen.get(key, 0) + 1
    print(len(seen), most(seen))


def knucleotide():
    parts, state = [], 42
    for _ in range(1_000_000):
        state = (state * 3877 + 29573) % 139968
        parts.append("acgt"[(state >= 42000) + (state >= 70000)
                            + (state >= 98000)])
    text = "".join(parts)
    for length in range(1, 7):
        counts = {}
        for i in range(len(text) - length + 1):
            piece = text[i:i + length]
            counts[piece] = counts.get(piece, 0) + 1
        print(f"{length}: {len(counts)} kinds, most {most(counts)}")


def wordcount():
    counts, words = {}, re.compile("[A-Za-z]+").findall
    for line in open("books.txt"):
        for word in words(line):
            key = word.lower()
            counts[key] = counts.get(key, 0) + 1
    print(len(counts), counts["the"])


def counters():
    hits, sent = {}, {}
    for line in open("access.log"):
        parts = line.split(" ")
        key = f"{parts[2]} {parts[3]}"
        hits[key] = hits.get(key, 0) + 1
        sent[parts[0]] = sent.get(parts[0], 0) + int(parts[4])
    print(len(hits), len(sent), max(sent.values()))


def reshape():
    encode = json.JSONEncoder(separators=",:").encode
    print(sum(len(encode({"id": e["id"], "who": e["user"]["name"], "tags":
                          len(e["tags"]), "total": e["price"] * e["count"]}))
              for e in map(json.loads, open("events.json"))))


def report():
    out = []
    for i in range(2_000_000):
        out.append(f"item {i}: {i * 7 % 1000} of {i % 13}\n")
    print(len("".join(out)))


def join():
    users = [(f"user{i}", f"city{i % 100}") for i in range(100_000)]
    orders = [(f"user{i * 7919 % 120_000}", i % 500) for i in range(10**6)]
    by_name, by_city = {u[0]: u for u in users}, {}
    for user, amount in orders:
        if user in by_name:
            by_city.setdefault(by_name[user][1], []).append(amount)
    print(len(by_city), sum(by_city["city7"]))


def twokeys():
    rows = [(i, f"city{i * 31 % 1000}", i * 7919 % 10007)
            for i in range(500_000)]
    rows.sort(key=lambda r: (r[1], -r[2]))
    print(rows[0][0], rows[-1][0])


globals()[sys.argv[1]]()
