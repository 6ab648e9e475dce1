#!/usr/bin/python3
"""The demo. It runs Figure 2 of the Andromeda paper on five local agents, which keep the shared
store, and kills one of them on the way. Then it runs the word count as a
one-liner on them, first over local files, and then over stored files that are
larger than any agent's disk. Every count is checked against the classical Unix pipeline.
At last, the agents exchange a large summary and save it.

    demo.py --build DIR      DIR holds m31sh and m31d; M31_CORPUS names a folder of texts to use instead of this machine's
"""
import argparse
import collections
import os
import re
import subprocess
import sys
import threading
import time

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import books as texts  # noqa: E402
import cluster  # noqa: E402
import figure2  # noqa: E402
import mirror  # noqa: E402

TIME_LIMIT_S = 600
AGENTS = ["alpha", "beta", "gamma", "delta", "epsilon"]
ON_AGENTS = ["--connect", "--place", "agents", "--trace=nodes"]
STATUS_CODE = "fs.status() | map(s => (s.copies, s.state))"
SHARDS_CODE = ('fs.shards("word")'
               ' | flatMap(s => [(n, s.records ?? 0) for n in s.nodes])')
# The mirror answers as slowly as a server on the web, so that there is time to kill an agent.
MIRROR_DELAY_MS = 150
ONE_LINER = 'files("shelf/*.txt") | words | lower | freq'
ONE_LINER_BYTES = 600e6
STORED_LINE = 'fs.files("/corpus/*.txt") | words | lower | freq | top(10)'
IMPORT_CODE = 'fs.import(files("corpus/*.txt"))'
WHERE_CODE = ('fs.list("/corpus/*.txt") | flatMap(fs.where)'
              ' | flatMap(b => [(n, b.end - b.begin) for n in b.nodes])')
CORPUS_FILES = 12
SUMMARY_LINE = 'files("visits.csv") | csv | summarizeBy(.user, g => {visits: len(g)}) | fs.save("/users.csv", parts: True)'
CORPUS_BYTES = 1.25 * (cluster.DISK_MB << 20)
LETTERS_PIPELINE = r"tr -cs A-Za-z '\n' | tr A-Z a-z | grep . | sort | uniq -c"


class Progress:
    """One line that is written over on a terminal; elsewhere a line every few seconds."""

    def __init__(self):
        self.on_terminal = sys.stdout.isatty()
        self.last_s = 0.0

    def show(self, text, last=False):
        now_s = time.monotonic()
        if self.on_terminal:
            sys.stdout.write(f"\r\033[K{text}" + ("\n" if last else ""))
            sys.stdout.flush()
        elif last or now_s - self.last_s > 3:
            print(text, flush=True)
            self.last_s = now_s


def megabytes(count):
    return f"{count / 1e6:.1f} MB"


def most_frequent(table, count):
    return sorted(table.items(), key=lambda row: (-row[1], row[0]))[:count]


def check(expected, table, pipeline):
    """Prints the most frequent words, and ends the demo unless every count is the expected one."""
    for word, count in most_frequent(table, 5):
        print(f"  {count:>12,}  {word.decode('utf-8', 'replace')}")
    wrong = figure2.differences(expected, table)
    for word, want, got in wrong[:10]:
        print(f"  {word.decode('utf-8', 'replace')}: expected {want}, but counted {got}")
    if wrong:
        raise SystemExit(f"FAILED: {len(wrong)} of {len(expected)} words have a wrong count.")
    print(f"CHECKED: all {len(expected):,} words and their {sum(expected.values()):,} occurrences agree with {pipeline}.\n")


def start_mirror(books):
    server = mirror.Mirror(books, delay_ms=MIRROR_DELAY_MS)
    server.served = set()
    server.record = lambda path, status: server.served.add(path)
    for index in range(len(books)):
        server.zip_of(index)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server


def watch_crawl(process, server, agents):
    """Shows the progress, and kills an agent, if possible while it is computing."""
    progress, began_s = Progress(), time.monotonic()
    total = len(server.books) + server.pages_count
    while True:
        has_ended = process.poll() is not None
        elapsed_s = time.monotonic() - began_s
        line = f"  {len(server.served)} of {total} documents fetched, {elapsed_s:.1f} s"
        if len(agents.agents) == len(AGENTS) and len(server.served) > total / 3 and not has_ended:
            if victims := agents.computing() or (AGENTS if len(server.served) > total * 2 / 3 else []):
                agents.kill(victims[0])
                progress.show(f"{line}: killed the agent {victims[0]} with SIGKILL", last=True)
        progress.show(line, last=has_ended)
        if has_ended:
            return
        if elapsed_s > TIME_LIMIT_S:
            process.kill()
        time.sleep(0.005)


def crawl(run, server, agents):
    print("1. Figure 2 of the Andromeda paper crawls the mirror, unzips each text, and counts its words into the shared store.")
    print("$ m31sh --connect --place agents --store shared share/examples/figure2.m31")
    with open(os.path.join(run.folder.name, "stdout"), "w+", errors="replace") as out, \
            open(os.path.join(run.folder.name, "stderr"), "w+", errors="replace") as err:
        process = run.start(*ON_AGENTS, "--store", "shared",
                            stdout=out, stderr=err)
        watch_crawl(process, server, agents)
        out.seek(0)
        err.seek(0)
        answer, trace = out.read(), err.read()
    if process.returncode != 0:
        raise SystemExit(f"{trace}FAILED: m31sh ended with status {process.returncode}.")
    ran, lost = cluster.reported(trace, r"([1-9]\d*) turns ran on agents.* (\d+) were lost")
    print(f"  The agents finished {ran} turns. Turns that were lost and run again: {lost}.")
    expected = texts.words_of_all(server.books)
    if answer.split() != ["pi", str(expected[b"pi"])]:
        raise SystemExit(f"FAILED: the program should have counted {expected[b'pi']} times \"pi\", but printed: {answer}")
    print(f"  The program prints how often \"pi\" occurs: {expected[b'pi']}. A second m31sh reads the whole store:")
    table, why = run.table()
    if table is None:
        raise SystemExit(f"{why}FAILED: m31sh could not read the store with: {figure2.TABLE_CODE}")
    check(expected, table, "tr -s | sort | uniq -c")


def show_copies(run):
    """Waits until the restarted agent's replica has caught up."""
    deadline_s = time.monotonic() + TIME_LIMIT_S
    while True:
        done = run.ask(STATUS_CODE)
        if done.stdout.split() == [b"3", b"ok"]:
            break
        if done.returncode != 0 or time.monotonic() > deadline_s:
            said = (done.stdout + done.stderr).decode("utf-8", "replace")
            raise SystemExit(f"{said}FAILED: the store lacks a copy.")
        time.sleep(0.1)
    print("The agent is restarted. Each record has 3 copies, so "
          "fs.status() reports the figure's `failures: 2` as ok.")
    records = dict.fromkeys(AGENTS, 0)
    for line in run.ask(SHARDS_CODE).stdout.decode().splitlines():
        name, count = line.split()
        records[name] += int(count)
    shares = ", ".join(f"{name} {count:,}" for name, count in records.items())
    print(f"The words are spread over the agents: {shares}.\n")


def letter_counts(text, copies):
    """Returns the counts of the classical pipeline for copies of a text."""
    once = subprocess.run(["sh", "-c", LETTERS_PIPELINE], input=text, stdout=subprocess.PIPE, check=True,
                          env={**os.environ, "LC_ALL": "C"}).stdout
    return {word: copies * count for word, count in texts.parse_uniq(once).items()}


def run_line(run, code, *options):
    """Returns the output and the errors of a program that has to succeed."""
    done = subprocess.run([run.shell, *options, "-c", code], cwd=run.folder.name, env=run.environment,
                          stdin=subprocess.DEVNULL, capture_output=True, timeout=TIME_LIMIT_S, check=False)
    trace = done.stderr.decode("utf-8", "replace")
    if done.returncode != 0:
        raise SystemExit(f"{trace}FAILED: m31sh ended with status {done.returncode}.")
    return done.stdout, trace


def link_copies(run, folder, text, copies):
    """Many links to one file make an input that is worth distributing, without filling the disk."""
    shelf = os.path.join(run.folder.name, folder)
    os.mkdir(shelf)
    with open(os.path.join(run.folder.name, f"{folder}.txt"), "wb") as file:
        file.write(text)
    for number in range(copies):
        os.symlink(file.name, os.path.join(shelf, f"{number:04}.txt"))


def count_words(run, text):
    copies = min(round(ONE_LINER_BYTES / len(text)), 2000) + 1
    link_copies(run, "shelf", text, copies)
    print(f"2. One line counts the words of {copies} copies of the ASCII texts, {megabytes(copies * len(text))} in all.")
    print(f"$ m31sh --connect --place agents -c '{ONE_LINER}'", flush=True)
    began_s = time.monotonic()
    table, trace = run_line(run, ONE_LINER, *ON_AGENTS)
    (traffic,) = cluster.reported(trace, r"in a flow, (.* read .*)")
    print(f"  It took {time.monotonic() - began_s:.1f} s: {traffic}.")
    check(letter_counts(text, copies), figure2.parse_table(table), "tr -cs A-Za-z | sort | uniq -c")


def import_corpus(run):
    print(f"$ m31sh --store shared -c '{IMPORT_CODE}'", flush=True)
    began_s = time.monotonic()
    run_line(run, IMPORT_CODE, "--store", "shared")
    took_s = time.monotonic() - began_s
    held = collections.Counter()
    for row in run_line(run, WHERE_CODE)[0].decode().splitlines():
        name, size = row.split()
        held[name] += int(size)
    shares = ", ".join(f"{name} {megabytes(held[name])}" for name in AGENTS)
    print(f"  It took {took_s:.1f} s. Each block has two copies: {shares}.")


def count_stored_words(run, text):
    size = int(CORPUS_BYTES / CORPUS_FILES)
    text = (text * (size // len(text) + 1))[:size]
    link_copies(run, "corpus", text, CORPUS_FILES)
    print(f"3. The shared store takes {megabytes(CORPUS_FILES * size)} of "
          f"text, although each agent has --disk {cluster.DISK_MB}MB.")
    import_corpus(run)
    options = ("--connect", "--store", "shared")
    print(f"$ m31sh {' '.join(options)} -c '{STORED_LINE}'", flush=True)
    began_s = time.monotonic()
    table, trace = run_line(run, STORED_LINE, *options, "--trace=nodes")
    print(f"  It took {time.monotonic() - began_s:.1f} s.")
    shares = re.search(r"^nodes: in a flow, (.* read .* itself)", trace, re.M)
    if not shares:
        raise SystemExit(f"{trace}FAILED: no agent has read its own blocks.")
    print(f"  The agents counted their own blocks: {shares[1]}.")
    expected = most_frequent(letter_counts(text, CORPUS_FILES), 10)
    check(dict(expected), figure2.parse_table(table),
          "tr -cs A-Za-z | sort | uniq -c | sort -rn | head")


def save_large_summary(run):
    users = [f"u{n * n % 2_000_003}" for n in range(1_500_000)]
    with open(os.path.join(run.folder.name, "visits.csv"), "w", encoding="ascii") as file:
        file.write("\n".join(["user", *users, ""]))
    print("4. The agents exchange a million groups, and write the result into the shared store themselves.")
    print(f"$ m31sh --connect --place agents -c '{SUMMARY_LINE}'", flush=True)
    began_s = time.monotonic()
    _, trace = run_line(run, SUMMARY_LINE, *ON_AGENTS)
    stages = [cluster.reported(trace, f"in an exchange, ({activity} [^:]*)")[0] for activity in ("grouping", "sorting", "saving")]
    print(f"  It took {time.monotonic() - began_s:.1f} s: {', '.join(stages)}.")
    rows, _ = run_line(run, 'fs.files("/users.csv") | csv | map(r => "\\(r.user) \\(r.visits)")')
    if rows.decode().splitlines() != [f"{user} {count}" for user, count in collections.Counter(users).items()]:
        raise SystemExit("FAILED: the parts differ from the counts of Python.")
    print("CHECKED: the parts hold the rows of Python's Counter, in the same order.\n")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", required=True)
    build = os.path.abspath(parser.parse_args().build)

    books = [book for book in texts.all_books() if os.environ.get("M31_CORPUS") or texts.is_prose(book[1])]
    server = start_mirror(books)
    print(f"A mirror on this machine serves {len(books)} zipped texts, {megabytes(sum(len(data) for _, data in books))}, in place of gutenberg.org.")
    run = figure2.Run(os.path.join(build, "m31sh"), server.port)
    run.environment["XDG_RUNTIME_DIR"] = run.folder.name
    run.environment["M31_STORE"] = "shared"
    run.environment.pop("M31_CONSTELLATION", None)
    with run.folder, cluster.Cluster(build, run.environment) as agents:
        for name in AGENTS:
            agents.start(name)
        print(f"Five agents run on this machine, with one core each: {', '.join(AGENTS)}.\n")
        crawl(run, server, agents)
        for name in set(AGENTS) - set(agents.agents):
            agents.start(name)
        show_copies(run)
        text = b"".join(data + b"\n" for _, data in books if data.isascii())
        count_words(run, text)
        count_stored_words(run, text)
        save_large_summary(run)
    print("To try the prompt, run build/release/m31sh. docs/learning/tour.md is an introduction.")
    return 0


if __name__ == "__main__":
    sys.exit(main())
