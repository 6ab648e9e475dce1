#!/usr/bin/python3
"""Flows over stored files run on the members that hold them. The tests run at
the same time. With the name of a test, only that one runs."""
import collections
import contextlib
import gzip
import itertools
import json
import os
import re
import signal
import subprocess
import sys
import unittest

import agents
import machines
import seeds
import shared_store
import shell
import wide_table
from block_holders import BLOCK_BYTES, LONG_GRACE_S, HolderTest, flip_a_byte
from flow_agents import bytes_that_agents

MB = 1_000_000
WORDS = 'fs.files("/corpus/*.txt") | words | lower | freq'
COUNT_IN_THE_SHELL = ("cat corpus/*.txt | tr -s ' ' '\\n' | tr A-Z a-z"
                      " | sort -S 1G | uniq -c")
CITIES = ["Oslo", "Lima", "Bern", "Kyiv", "Doha"]


def lines_of_prose():
    """Returns lines in which 30,000 words occur by Zipf's law."""
    rng = seeds.generator("prose")
    words = ["".join(rng.choices("etaoinshrdlcumwT", k=2 + rank % 7))
             for rank in range(30_000)]
    weights = list(itertools.accumulate(1 / (1 + n) for n in range(30_000)))
    return [" ".join(rng.choices(words, cum_weights=weights, k=12)) + "\n"
            for _ in range(30_000)]


def orders(count):
    """Yields rows whose notes have line ends, commas and quotes."""
    rng = seeds.generator("orders")
    for number in range(count):
        note = "\n".join(f'item {n}, "fragile", {"x" * rng.randrange(90)}'
                         for n in range(1 + number % 9))
        yield {"id": number, "city": rng.choice(CITIES),
               "amount": rng.randrange(1000), "note": note}


def as_csv(rows):
    return "id,city,amount,note\n" + "".join(
        '{id},{city},{amount},"{0}"\n'.format(
            row["note"].replace('"', '""'), **row) for row in rows)


def as_json_lines(rows):
    return "".join(json.dumps(row) + "\n" for row in rows)


def mappers_of(member):
    return [pid for pid in agents.children_of(member.agent.process.pid)
            if agents.status_of(pid, "Name") == "m31d-stored"]


@shared_store.needs_release
class StoredFlows(HolderTest):
    def start_members(self, names, options="", *invitation):
        """The shell runs on a further machine, which holds nothing."""
        first, *_ = self.create(LONG_GRACE_S, **dict.fromkeys(names, options))
        self.laptop = machines.Machine(self, "laptop")
        self.laptop.join_as_shell(first, *invitation)
        self.corpus = first.home / "corpus"
        self.corpus.mkdir()
        return first

    def command(self, code):
        return "m31sh", "--connect", "a", "--store", "shared", "-c", code

    def network_bytes(self):
        """Each byte is counted by the machines at both of its ends."""
        return sum(each.network_bytes()
                   for each in (self.laptop, *self.members.values())) // 2

    def output_within(self, bytes_max, code):
        before = self.network_bytes()
        output = self.laptop.output(*self.command(code))
        self.assertLess(self.network_bytes() - before, bytes_max, code)
        return output

    def harm_during(self, victim, code, harm=shared_store.crash):
        """Returns the output of a run in which the victim had a mapper when
        it was harmed. A run that ends too soon for that is repeated."""
        for _ in range(20):
            run = self.laptop.start(*self.command(code))
            agents.eventually(
                lambda: mappers_of(victim) or run.poll() is not None)
            run.send_signal(signal.SIGSTOP)
            is_in_time = run.poll() is None and mappers_of(victim)
            if is_in_time:
                harm(victim.agent)
            run.send_signal(signal.SIGCONT)
            output, errors = run.communicate(timeout=60 * shell.PATIENCE)
            self.assertEqual(run.returncode, 0, errors)
            if is_in_time:
                return output.strip()
        return self.fail(f"{victim.name} never had a mapper")

    def test_a_persisted_table_stays_at_the_holders(self):
        a = self.start_members("abc")
        rows = list(orders(100_000))
        size = (self.corpus / "o.csv").write_text(as_csv(rows))
        a.store_files()
        answer = self.output_within(size / 10, (
            't = fs.files("/corpus/o.csv") | csv | sys.persist\n'
            'u = t | filter(r => r.city != "Oslo")\n'
            "u | sumBy(r => len(r.note))"))
        self.assertEqual(int(answer), sum(
            len(row["note"]) for row in rows if row["city"] != "Oslo"))

    def test_a_fibril_runs_near_the_files_of_a_stream(self):
        a = self.start_members("abc")
        (self.corpus / "a.txt").write_text("word\n" * 1_000_000)
        a.store_files()
        self.laptop.output(*self.command(
            'fs.place("/corpus/*", {failures: 0, on: "c"})'))
        agents.eventually(lambda: self.laptop.output(*self.command(
            'print(fs.where("/corpus/a.txt") | flatMap(.nodes))')) == '["c"]')
        *command, code = self.command(
            'sys.spawn(() => 1, [], near: fs.files("/corpus/*"), '
            'name: "close")[1].recv()')
        trace = self.laptop.run(*command[:-1], "--trace=fibril", "-c", code)[2]
        self.assertRegex(trace, r"close#\w+ runs on c\n")

    def test_a_program_runs_at_the_holders(self):
        a = self.start_members("abc", "--allow-login", "--login")
        prose, rng = lines_of_prose(), seeds.generator("logs")
        lines = rng.choices(prose, k=700_000)
        (self.corpus / "1.txt").write_text("".join(lines[:600_000]))
        (self.corpus / "2.txt").write_text("".join(lines[600_000:]))
        a.store_files()
        (self.laptop.home / "tag.py").write_text(
            "import sys\nfor line in sys.stdin: print(line[:2] * 9)")
        counts = collections.Counter(line[:2] * 9 for line in lines)
        expected = "\n".join(f"{tag}\t{n}" for tag, n in counts.most_common(3))
        code = ('fs.files("/corpus/*") | sh.map("python3 tag.py", '
                'reads: ["tag.py"]) | freq | top(3)')
        self.assertEqual(self.output_within(sum(map(len, lines)) / 50, code),
                         expected)
        victim = self.members[a.holders()[0][-1]]
        self.assertEqual(self.harm_during(victim, code), expected)

    @unittest.skipUnless(shell.HAS_DUCKDB, "needs duckdb")
    def test_holders_decode_parquet_without_a_login(self):
        a = self.start_members("abcd")
        size = wide_table.write(str(self.corpus / "t.parquet"), 2 * MB)
        a.store_files()
        code = 'fs.files("/corpus/*")' + wide_table.SUMS
        expected = str(sum(range(2 * MB)))
        self.assertEqual(self.output_within(size / 20, code), expected)
        self.assertEqual(
            self.harm_during(self.members[a.holders()[0][-1]], code), expected)
        _, output, trace = self.laptop.run(
            "m31sh", "--trace=nodes", *self.command(code)[1:])
        self.assertEqual(output.strip(), expected)
        self.assertGreater(bytes_that_agents("read", trace), 0.9 * size, trace)

    def test_parts_in_blocks_replace_a_folder_at_once(self):
        self.start_members("abc")
        self.laptop.prefix.append("M31_PART_BYTES=1")
        output = self.laptop.output(*self.command("""
fn save(count: Int):
  rows = 0..count | spread | map(n => {n, s: repeat("x", 200000)})
  fs.save(rows, "/o.csv", parts: True)
save(121)
_ = spawn save(61)
seen = 21
while seen == 21: seen = len(fs.list("/o.csv/*"))
print(seen, fs.files("/o.csv") | csv | sumBy(.n))"""))
        self.assertEqual(output, f"11 {sum(range(61))}")

    def test_two_writers_never_mix_their_parts(self):
        self.start_members("abc")
        code = """for _ in 0..40:
  0..%d | map(k => {k, v: %d}) | fs.save("/o.csv", by: .k, parts: True)
  print(fs.files("/o.csv") | csv | countBy(.v))"""
        for writer in [self.laptop.start(*self.command(code % (keys, keys)))
                       for keys in (2, 5)]:
            output, errors = writer.communicate()
            self.assertEqual(writer.returncode, 0, errors)
            self.assertLessEqual(set(output.splitlines()),
                                 {"[2: 2]", "[5: 5]"})

    def test_a_corpus_that_fits_on_no_member_is_counted_where_it_lies(self):
        a = self.start_members("abcde", "--disk 64MB")
        prose, rng = lines_of_prose(), seeds.generator("corpus")
        # There is one large file, and books of which some are very short.
        for number, lines in enumerate([600_000, *[15_000, 900, 25_000] * 13]):
            (self.corpus / f"{number:02}.txt").write_text(
                "".join(rng.choices(prose, k=lines)))
        size = sum(path.stat().st_size for path in self.corpus.iterdir())
        self.assertGreater(size, 64 * MB)
        a.store_files()
        counted = subprocess.check_output(
            COUNT_IN_THE_SHELL, shell=True, cwd=a.home, text=True,
            env={"LC_ALL": "C"}).split()
        counts = dict(zip(counted[1::2], map(int, counted[::2])))

        def check(output):
            self.assertEqual(json.loads(output), counts)

        whole = f"print(toJson({WORDS}))"
        check(self.output_within(size / 50, whole))
        top = self.output_within(size / 50, f"{WORDS} | top(10)")
        self.assertEqual(
            re.findall(r"\d+", top),
            [str(count) for count in sorted(counts.values())[:-11:-1]])

        plan = self.output_within(size / 50, f"explain({WORDS})")
        self.assertIn("on the members that hold the files", plan)
        self.assertIn("only results cross the network", plan)
        holders = a.holders()[0]
        self.assertRegex(plan, rf"parts +/corpus/00.txt \(.*\): on "
                               rf"{holders[0]} or {holders[1]}\n")

        victim = self.members[holders[-1]]
        before = self.network_bytes()
        check(self.harm_during(victim, whole))
        self.assertLess(self.network_bytes() - before, size / 4)
        check(self.output_within(size / 50, whole))
        self.assertNotRegex(self.laptop.output(
            *self.command(f"explain({WORDS})")), rf"(on|or) {victim.name}\b")

    def test_a_slice_counts_stored_files_on_its_own_members(self):
        a = self.start_members("abcd")
        # Four files share a block, and every member has to get some blocks.
        for number in range(48):
            (self.corpus / f"{number}.txt").write_text("a rose\n" * 600_000)
        a.store_files()
        for limits in "", ", time: 60s, memory: 500mb":
            output = self.laptop.output(*self.command(
                f"sys.slice(nodes: 2{limits}).run(() => ("
                'print(sys.nodes() | map(.name) | join(" ")); '
                f"print(explain({WORDS}, run: True)); print({WORDS})))"))
            members = set(output.splitlines()[0].split()) & set("abcd")
            readers = set(re.findall(r"splits? on (\w+)", output))
            self.assertEqual(len(members), 2, output)
            self.assertEqual(readers, members, output)
            self.assertIn('["a": 28800000, "rose": 28800000]', output)

    def test_records_that_cross_the_borders_of_blocks_are_read_once(self):
        a = self.start_members("abcd")
        rows = list(orders(120_000))
        texts = {"csv": as_csv(rows), "json": as_json_lines(rows)}
        for reader, text in texts.items():
            self.assertGreater(len(text), 2 * BLOCK_BYTES)
            (self.corpus / f"orders.{reader}").write_text(text)
        a.store_files()
        sums = collections.Counter()
        for row in rows:
            sums[row["city"]] += row["amount"] + len(row["note"])

        def flow(reader):
            return (f'print(toJson(fs.files("/corpus/orders.{reader}") |'
                    f" {reader} | sumBy(.city, r => r.amount + len(r.note))))")

        def check():
            for reader, text in texts.items():
                output = self.output_within(len(text) / 50, flow(reader))
                self.assertEqual(list(json.loads(output).items()),
                                 list(sums.items()))

        check()
        selection = ('fs.files("/corpus/orders.csv") | csv'
                     " | filter(r => r.id % 9973 == 0) | map(.id)")
        self.assertEqual(self.output_within(MB, selection).split(),
                         [str(n) for n in range(0, len(rows), 9973)])
        victim = self.members[a.holders()[1][-1]]
        self.assertEqual(json.loads(self.harm_during(victim, flow("csv"))),
                         sums)
        check()

    def test_unusual_files_give_what_one_core_gives(self):
        a = self.start_members("abc")
        rows = list(orders(56_000))
        text = as_json_lines(rows)
        # This record reaches beyond the chunk that two blocks share.
        border = text.rindex("\n", 0, BLOCK_BYTES - 1000) + 1
        long = as_json_lines([{**rows[0], "note": "y" * MB}])
        files = {"long.json": text[:border] + long + text[border:],
                 "bad.json": text + '{"city": }\n' + long,
                 "crlf.csv": as_csv(rows).replace("\n", "\r\n"),
                 "p0.json": "", "p1.json": text[:-1], "p2.json": long}
        for name, content in files.items():
            (self.corpus / name).write_bytes(content.encode())
        (self.corpus / "wide.csv").write_text(as_csv(rows[:30_000]), "utf-16")
        for number in range(3):
            (self.corpus / f"{number}.gz").write_bytes(gzip.compress(
                as_json_lines(rows[number::9]).encode(), 0))
        a.store_files()

        for pattern, reader in [
                ("long.json", "json"), ("bad.json", "json"),
                ("crlf.csv", "csv"), ("p*", "json"), ("wide.csv", "csv"),
                ("*.gz", "json")]:
            with self.subTest(pattern):
                code = f'files("%s{pattern}") | {reader} | countBy(.city)'
                stored = self.laptop.run(
                    *self.command("fs." + code % "/corpus/"))
                local = a.run("m31sh", "--processors", "1", "-c",
                              code % "corpus/")
                self.assertEqual(stored[:2], local[:2])
                self.assertEqual(re.findall(r"line [\d,]+", stored[2]),
                                 re.findall(r"line [\d,]+", local[2]))
                self.assertEqual(stored[0] != 0, pattern == "bad.json")

    def test_a_holder_is_confined_and_only_costs_time_if_it_hangs(self):
        a = self.start_members("abc")
        (self.corpus / "one.txt").write_text("to be or not\n" * 3 * MB)
        a.store_files()
        victim = self.members[a.holders()[0][0]]

        def stop_mappers(_):
            for pid in mappers_of(victim):
                with contextlib.suppress(ProcessLookupError):
                    # The field is empty once the process has ended.
                    agents.eventually(
                        lambda: agents.status_of(pid, "Seccomp") != "0",
                        "the mapper confines itself")
                    os.kill(pid, signal.SIGSTOP)

        output = self.harm_during(victim, f"print(toJson({WORDS}))",
                                  stop_mappers)
        self.assertEqual(json.loads(output),
                         dict.fromkeys(["be", "not", "or", "to"], 3 * MB))

    def test_a_damaged_copy_is_never_counted(self):
        a = self.start_members("abc")
        for name, lines in (("one", MB), ("two", MB // 2)):
            (self.corpus / f"{name}.txt").write_text("to be or not\n" * lines)
        a.store_files()
        copies = sorted((copy for member in self.members.values()
                         for copy in member.block_files()),
                        key=lambda copy: copy.stat().st_size)
        # Both copies of the smaller file are damaged, and one of the larger.
        for copy in copies[:3]:
            flip_a_byte(copy, 3 * MB)
        output = self.laptop.output(
            *self.command(f"print(toJson({WORDS.replace('*', 'one')}))"))
        self.assertEqual(json.loads(output),
                         dict.fromkeys(["be", "not", "or", "to"], MB))
        self.assertIn("cannot read /corpus/two.txt",
                      self.laptop.complaint(*self.command(WORDS)))


if __name__ == "__main__":
    if not sys.argv[1:]:
        sys.exit(shared_store.run_tests_concurrently())
    machines.isolate()
    unittest.main()
